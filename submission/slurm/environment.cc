#include "submission/slurm/environment.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "model/text/variable_list.h"
#include "submission/layout/job_variables.h"

namespace xce::slurm {
namespace {

// Removes a pair of quotes that encloses the text from `begin` on. Returns whether there was one.
bool unquote(size_t begin, std::string* text) {
  if (begin >= text->size()) return false;
  const char quote = (*text)[begin];
  if ((quote != '"' && quote != '\'') || text->find(quote, begin + 1) != text->size() - 1) {
    return false;
  }
  text->pop_back();
  text->erase(begin, 1);
  return true;
}

// Splits at commas outside quotes. Removes the quotes around a whole piece or a whole value; any
// others are part of the value.
std::vector<std::string> split_quoted(const std::string& text) {
  std::vector<std::string> pieces(1);
  char quote = 0;
  for (const char c : text) {
    if (c == quote) {
      quote = 0;
    } else if (quote == 0 && (c == '"' || c == '\'')) {
      quote = c;
    } else if (quote == 0 && c == ',') {
      pieces.emplace_back();
      continue;
    }
    pieces.back() += c;
  }
  for (std::string& piece : pieces) {
    const size_t equals = piece.find('=');
    if (!unquote(0, &piece) && equals != std::string::npos) unquote(equals + 1, &piece);
  }
  return pieces;
}

}  // namespace

void put_variable(const std::string& entry, std::vector<std::string>* to, bool replace) {
  const std::string key = entry.substr(0, entry.find('=') + 1);
  for (std::string& old : *to) {
    if (!absl::StartsWith(old, key)) continue;
    if (replace) old = entry;
    return;
  }
  to->push_back(entry);
}

bool exports_all(const std::string& choice) {
  const std::vector<std::string> pieces = split_quoted(choice);
  return choice.empty() || std::any_of(pieces.begin(), pieces.end(), [](const std::string& piece) {
           return absl::EqualsIgnoreCase(piece, "ALL");
         });
}

std::vector<std::string> select_variables(const std::string& choice,
                                          const std::vector<std::string>& environment,
                                          bool for_step, bool is_inherited) {
  const bool all = exports_all(choice);
  cli::VariableList offered;
  cli::VariableList selected;
  for (const std::string& entry : environment) {
    if (!absl::StrContains(entry, '=') || (!for_step && layout::describes_slurm_job(entry))) {
      continue;
    }
    offered.put(entry);
    if (all || absl::StartsWith(entry, "SLURM_")) selected.put(entry);
  }
  // sbatch has already applied the list that a step inherits, so the script's changes stay.
  const std::string* const of_job = offered.find("SLURM_EXPORT_ENV");
  const bool keeps =
      for_step && is_inherited && all && of_job && *of_job == "SLURM_EXPORT_ENV=" + choice;
  for (const std::string& piece : split_quoted(choice)) {
    if (keeps && offered.find(piece.substr(0, piece.find('='))) != nullptr) continue;
    const std::string* const entry = absl::StrContains(piece, '=') ? &piece : offered.find(piece);
    if (entry != nullptr) selected.put(*entry);
  }
  return std::move(selected).take();
}

absl::StatusOr<std::string> select_limits(const Given& given, const std::string& limits) {
  const std::string choice = given.text("propagate");
  if (choice.empty() || choice == "ALL") return limits;
  std::string selected;
  if (choice == "NONE") return selected;
  const std::vector<std::string> all = absl::StrSplit(limits, ',');
  for (const std::string& name : split_quoted(choice)) {
    const auto found = std::find_if(all.begin(), all.end(), [&name](const std::string& limit) {
      return absl::StartsWith(limit, name + "=") || absl::StartsWith("RLIMIT_" + limit, name + "=");
    });
    if (found == all.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat("--propagate=", choice.substr(0, 200), " is not valid."));
    }
    if (!absl::StrContains(selected, *found)) {
      absl::StrAppend(&selected, selected.empty() ? "" : ",", *found);
    }
  }
  return selected;
}

}  // namespace xce::slurm
