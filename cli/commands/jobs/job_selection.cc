#include "cli/commands/jobs/job_selection.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "model/failures/failures.h"

namespace xce::cli {
namespace {

constexpr size_t kIdsPerFilter = 500;

absl::StatusOr<std::string> parse_cause(const std::string& text) {
  const size_t colon = text.find(':');
  std::string kind = absl::AsciiStrToLower(text.substr(0, colon));
  if (colon != std::string::npos && kind == "exit") {
    ASSIGN_OR_RETURN(const int64_t code, parse_number(text.substr(colon + 1), 0, 255));
    return absl::StrCat("exit:", code);
  }
  if (colon != std::string::npos && kind == "signal") {
    ASSIGN_OR_RETURN(const uint32_t signal, parse_signal(text.substr(colon + 1)));
    return absl::StrCat("signal:", signal);
  }
  if (colon == std::string::npos && std::count(std::begin(kCauses), std::end(kCauses), kind) != 0) {
    return kind;
  }
  return absl::InvalidArgumentError(absl::StrCat("unknown cause '", text, "'; the causes are ",
                                                 absl::StrJoin(kCauses, ", "),
                                                 ", or a specific one such as exit:3"));
}

absl::StatusOr<Causes> parse_causes(const std::string& text) {
  Causes causes;
  for (const std::string& part : split_commas(text)) {
    ASSIGN_OR_RETURN(const std::string cause, parse_cause(part));
    causes.insert(cause);
  }
  if (causes.empty()) return absl::InvalidArgumentError("must not be empty");
  return causes;
}

}  // namespace

void add_cause_option(CLI::App* command, Causes* causes) {
  add_parsed(command, "--cause", causes, parse_causes,
             "only jobs that failed for these causes, such as memory, time, exit:3 or signal:SEGV",
             "CAUSE,...");
}

absl::StatusOr<std::vector<Job>> records_of(Session& session, const std::vector<Resolved>& named,
                                            const JobFilter& filter, const Causes& causes) {
  JobFilter ascending = filter;
  ascending.descending = false;
  if (!causes.empty() && filter.states == 0) ascending.states = kUnsuccessfulStates;
  std::vector<JobFilter> filters;
  for (const Resolved& one : named) {
    const bool continues = !one.array && !filters.empty() && filters.back().array_id == 0 &&
                           filters.back().ids.size() < kIdsPerFilter;
    if (!continues) filters.push_back(ascending);
    if (one.array) {
      filters.back().array_id = one.id;
    } else {
      filters.back().ids.push_back(one.id);
    }
  }
  std::vector<Job> records;
  std::set<JobId> seen;
  for (const JobFilter& part : filters) {
    RETURN_IF_ERROR(session.all_jobs(part, [&](const Job& record) {
      if (matches(record, part) && has_cause(record, causes) && seen.insert(record.id).second) {
        records.push_back(record);
      }
      return true;
    }));
  }
  return records;
}

}  // namespace xce::cli
