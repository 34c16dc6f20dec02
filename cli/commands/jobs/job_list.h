// What `xce jobs` and `xce history` have in common: options that select jobs, and a list that is
// printed as it comes. Main thread.
#ifndef XCE_CLI_COMMANDS_JOBS_JOB_LIST_H_
#define XCE_CLI_COMMANDS_JOBS_JOB_LIST_H_

#include <CLI/CLI.hpp>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/commands.h"
#include "cli/commands/jobs/job_selection.h"
#include "cli/commands/jobs/sample_names.h"

namespace xce::cli {

struct JobSelection {
  std::vector<JobRef> refs;
  JobFilter filter;               // newest first, without ids
  Causes causes;
  bool recurring = false;         // only jobs with a schedule
  std::optional<uint64_t> limit;  // rows at most; 0: all
};

// What --help says of some of the options.
struct SelectionHelp {
  const char* state = "only jobs in these comma-separated states, or 'alive' or 'ended'";
  const char *queue = "only jobs in this queue", *host = "only jobs on this host";
};

// Adds the options that fill `filter`, which outlives the command. -s is --state unless it is taken.
void add_filter(CLI::App* command, JobFilter* filter, const SelectionHelp& help = {});
// Adds the options that fill `selection`, which outlives the command.
void add_selection(CLI::App* command, JobSelection* selection, const SelectionHelp& help);

class JobList {
 public:
  using Row = std::function<std::vector<Cell>(const Job&)>;
  // At most `limit` rows (0: any number): a table, or JSON.
  JobList(const Context& context, uint64_t limit, std::vector<Column> columns, Row row)
      : json_(context.json), limit_(limit), table_(std::move(columns)), row_(std::move(row)) {}

  // Adds what one of these filters selects: among the selection's jobs and causes. history: of all
  // jobs that have ended; else of those that the controllers hold in memory.
  absl::Status add(Session& session, const JobFilter& filter, const JobSelection& selection,
                   bool history);
  bool empty() const { return rows_ == 0; }
  // Prints the rest. NotFound: some of the ids are of no job.
  absl::StatusOr<int> finish();

 private:
  bool add(Session& session, const Job& job);  // false: the limit is reached

  const bool json_;
  const uint64_t limit_;
  Table table_;
  const Row row_;
  std::string buffer_;  // of JSON, not printed yet: a million jobs need no memory here
  uint64_t rows_ = 0;
  std::set<JobId> shown_;  // but of the history: a job may end between two filters
  SampleNames samples_;
  bool more_ = false;
  absl::Status missing_;  // names the first ID that is of no job
};

// The user of --mine, until for_caller() puts in the name of the certificate, or else of the login.
inline constexpr char kCaller[] = "(you)";
JobFilter for_caller(JobFilter filter, const Connection& connection);

}  // namespace xce::cli

#endif  // XCE_CLI_COMMANDS_JOBS_JOB_LIST_H_
