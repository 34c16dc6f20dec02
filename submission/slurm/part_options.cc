#include "submission/slurm/part_options.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/codes/parts.h"
#include "model/fit/parts.h"

namespace xce::slurm {
namespace {

// clang-format off
constexpr std::string_view kOptionsOfOwnPart[] = {
    "nodes", "ntasks", "ntasks-per-node", "ntasks-per-core", "ntasks-per-socket", "ntasks-per-gpu",
    "cpus-per-task", "cpus-per-gpu", "mincpus", "tres-per-task", "gres", "gpus", "gpus-per-node",
    "gpus-per-task", "partition", "constraint", "nodelist", "relative", "exclusive",
    "oversubscribe", "overcommit", "spread-job", "use-min-nodes", "hint", "cpu-bind", "gpu-bind",
    "tres-bind", "multi-prog", "het-group"};

// Later parts inherit these. Those about the script matter only in the first part, where it runs.
constexpr std::string_view kOptionsForLaterParts[] = {
    "job-name", "mem", "mem-per-cpu", "mem-per-gpu", "distribution", "exact", "whole", "output",
    "error", "input", "open-mode", "chdir", "export", "export-file", "get-user-env", "propagate",
    "preserve-env", "task-prolog", "task-epilog", "mail-type", "mail-user"};
// clang-format on

// Slurm keeps these for each part. Here the job has the first value.
constexpr std::string_view kOptionsWithFirstValue[] = {"time", "time-min", "comment"};

template <size_t kSize>
bool is_among_options(const std::string_view (&list)[kSize], std::string_view option) {
  return std::find(std::begin(list), std::end(list), option) != std::end(list);
}

bool is_for_whole_job(std::string_view option) {
  return !is_only_for_own_part(option) && !is_among_options(kOptionsForLaterParts, option);
}

// The three options for memory replace each other.
std::string_view kind_of_option(std::string_view option) {
  return option == "mem-per-cpu" || option == "mem-per-gpu" ? "mem" : option;
}

// Whether `part` inherits the option if another part has it.
bool passes_to_part(std::string_view option, const Given& part) {
  for (const auto& own : part.options())
    if (kind_of_option(own.first) == kind_of_option(option)) return false;
  return is_among_options(kOptionsForLaterParts, option);
}

// Each option as the first part that has it gives it.
absl::StatusOr<Given> options_of_whole_job(const std::vector<Given>& parts,
                                           std::vector<std::string>* warnings) {
  Given whole;
  std::map<std::string, std::string> chosen;  // by option
  std::set<std::string> differing;
  for (const Given& part : parts) {
    std::map<std::string, std::string> last;
    for (const auto& [option, text] : part.options()) {
      if (!is_for_whole_job(option)) continue;
      last[option] = text;
      if (chosen.count(option) == 0) whole.add(option, text);
    }
    for (const auto& [option, text] : last)
      if (chosen.try_emplace(option, text).first->second != text) differing.insert(option);
  }
  // In Slurm, the other parts would run outside the container.
  for (const char* const option : {"container-image", "container-name"}) {
    const auto lacks = [option](const Given& part) { return !part.has(option); };
    if (whole.has(option) && std::any_of(parts.begin(), parts.end(), lacks))
      warnings->push_back(absl::StrCat("--", option, " applies to all parts"));
  }
  for (const std::string& option : differing) {
    const std::string problem = absl::StrCat("--", option, " applies to all parts");
    if (!is_among_options(kOptionsWithFirstValue, option))
      return absl::InvalidArgumentError(problem + ", so they cannot have different values");
    warnings->push_back(absl::StrCat(problem, "; using ", chosen[option].substr(0, 100)));
  }
  return whole;
}

}  // namespace

bool is_only_for_own_part(std::string_view option) {
  return is_among_options(kOptionsOfOwnPart, option);
}

absl::StatusOr<std::vector<Given>> complete_parts(const std::vector<Given>& parts,
                                                  std::vector<std::string>* warnings,
                                                  bool passes_memory_per_cpu) {
  if (parts.size() > fit::kMaxParts)
    return absl::InvalidArgumentError(code::kTooManyParts(fit::kMaxParts).text());
  ASSIGN_OR_RETURN(const Given whole, options_of_whole_job(parts, warnings));
  std::vector<Given> all;
  for (const Given& part : parts) {
    Given complete = whole;
    if (!all.empty()) {
      for (const auto& [option, text] : all.back().options())
        if (passes_to_part(option, part) && (passes_memory_per_cpu || option != "mem-per-cpu"))
          complete.add(option, text);
    }
    for (const auto& [option, text] : part.options())
      if (!is_for_whole_job(option)) complete.add(option, text);
    complete.words = part.words;
    all.push_back(std::move(complete));
  }
  return all;
}

void pass_options_to_first_part(std::vector<Given>* parts) {
  constexpr std::string_view kOnlyForward[] = {"mem-per-cpu", "mem-per-gpu", "distribution"};
  const Given first = parts->front();
  for (size_t i = 1; i < parts->size(); ++i)
    for (const auto& [option, text] : (*parts)[i].options())
      if (passes_to_part(option, first) && !is_among_options(kOnlyForward, option))
        parts->front().add(option, text);
}

absl::StatusOr<std::vector<uint32_t>> parse_het_groups(const std::string& text) {
  std::set<uint32_t> groups;
  const bool has_brackets = text.size() > 2 && text.front() == '[' && text.back() == ']';
  const std::string list = has_brackets ? text.substr(1, text.size() - 2) : text;
  for (const std::string& range : std::vector<std::string>(absl::StrSplit(list, ','))) {
    const size_t dash = range.find('-');
    uint32_t first = 0, last = 0;
    if (!absl::SimpleAtoi(range.substr(0, dash), &first) ||
        !absl::SimpleAtoi(range.substr(dash == std::string::npos ? 0 : dash + 1), &last) ||
        first > last || last >= fit::kMaxParts)
      return absl::InvalidArgumentError(
          absl::StrCat("Invalid --het-group specification: ", text.substr(0, 200),
                       "; expected numbers below ", fit::kMaxParts, ", such as 0,2-3"));
    for (; first <= last; ++first) groups.insert(first);
  }
  return std::vector<uint32_t>(groups.begin(), groups.end());
}

}  // namespace xce::slurm
