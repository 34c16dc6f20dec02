// The options of a submission, and the job that they make. The command line, #XCE lines, the REST
// API, the dashboard and Python all use this table. Reads the clock and the time zone.
#ifndef XCE_SUBMISSION_NATIVE_OPTIONS_H_
#define XCE_SUBMISSION_NATIVE_OPTIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "model/text/parse.h"
#include "model/types/job.h"
#include "submission/inheritance/inheritance.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::cli {

// A dependency as typed; its job may be a task that only the cluster can find.
struct DependencyRef {
  DependencyKind kind = DependencyKind::kAfter;
  JobRef job;
};

// One row of the table in options.cc.
struct SubmitOption {
  // What an option can fill in.
  struct Draft {
    JobSpec* spec;
    std::vector<DependencyRef>* dependencies;
    size_t* awaited_jobs;  // that `dependencies` name
  };
  // Turns a text into a part of the job. InvalidArgument if the text is invalid.
  using Read = std::function<absl::Status(const std::string& text, const Draft& job)>;

  const char* names;  // a short one and the long one, or a flag and its opposite
  const char* type;   // of the value, for --help
  unsigned use;       // see options.cc
  Read read;          // null if the option is applied elsewhere
  const char* help;
  uint32_t changes = 0;  // the JobChange bits of what it can change in a waiting job

  std::string name() const;        // "--cpus"
  std::string other_name() const;  // "-c", the opposite of a flag, or ""
  bool is_flag() const;            // its text is "1", or "" for its opposite
  bool is_repeatable() const;
  // Returns the number of array tasks and awaited jobs that the text names.
  absl::StatusOr<size_t> check(const std::string& text) const;
};

// In the order of --help.
const std::vector<SubmitOption>& submit_options();
// By either of its names; null if there is none.
const SubmitOption* find_submit_option(const std::string& name);
// The long option that a misspelled one most likely means, or "".
std::string nearest_submit_option(const std::string& name);

// Refuses "-n 4" among the words of options, which in Slurm is a number of tasks.
absl::Status check_short_name(const std::vector<std::string>& words);

// What was given, checked but not yet understood: the texts of each option, by its long name.
class SubmitOptions {
 public:
  bool has(const std::string& option) const {
    const auto found = given.find(option);
    return found != given.end() && !found->second.empty();
  }
  std::vector<std::string> texts(const std::string& option) const {
    const auto found = given.find(option);
    return found == given.end() ? std::vector<std::string>() : found->second;
  }
  // Of a flag, which its opposite takes back.
  bool is_on(const std::string& flag) const { return texts(flag) == std::vector<std::string>{"1"}; }
  // Checks the text, and appends it to the option's texts or replaces them.
  absl::Status add(const SubmitOption& option, const std::string& text);

  // A short range takes long to check, even if a later text replaces it. So there is a limit on
  // what all texts name together. add() applies it; call this after repeated merges.
  absl::Status check_named_jobs() const;

  std::map<std::string, std::vector<std::string>> given;

 private:
  friend SubmitOptions merge(const SubmitOptions& over, SubmitOptions under);

  size_t named_jobs_ = 0;
  bool gres_lacks_gpus_ = false;  // merge() has removed them, and need not look again
};

// What of a job the options change: a mask of JobChange.
uint32_t changes_of(const SubmitOptions& options);

// `over` where it says something, `under` elsewhere. Environment variables of both count, those of
// `over` last; so do dependencies. Resources of `over` replace those of `under`.
SubmitOptions merge(const SubmitOptions& over, SubmitOptions under);

// Makes the worker create the directories of output files whose paths name any.
void create_output_dirs(JobSpec* spec);

// A job that is to be submitted.
class Submission {
 public:
  // Takes over the options. InvalidArgument: one makes no sense.
  absl::Status set_options(const SubmitOptions& options);
  // What runs: a script with arguments, or (script empty) a command.
  void set_what(std::string script, std::vector<std::string> args) {
    body_ = {std::move(script), std::move(args), body_.env};
  }
  // One task per row. The caller reads the file that --sheet names.
  void set_sheet(SampleSheet sheet, int header_line) {
    sheet_ = std::move(sheet);
    sheet_header_line_ = header_line;
  }
  int sheet_header_line() const { return sheet_header_line_; }
  // The absolute path of the script's file, so that later changes to that file can be noticed.
  void set_script_path(const std::string& path);
  void set_default_name(const std::string& name);
  // The caller's environment, then what --env gives.
  absl::Status set_environment(const SubmitOptions& options, std::vector<std::string> inherited);
  // A command inside that running job, on these hosts of it (client.capnp's Step): the job's own
  // environment and directory, but for what --env and --workdir say. tasks: it starts some.
  // InvalidArgument: an option that only a job of its own can have was given.
  absl::Status set_step(const SubmitOptions& options, JobId job, std::vector<std::string> hosts,
                        bool tasks = false);
  // Where relative paths begin; the job's working directory unless --workdir says otherwise.
  void set_current_dir(const std::string& dir);
  void set_umask_and_limits(const Inheritance& from) { inherit_umask_and_limits(from, &spec_); }

  const std::vector<DependencyRef>& dependency_refs() const { return dependency_refs_; }
  void add_dependency(DependencyKind kind, JobId job, bool one_task = false) {
    spec_.dependencies.push_back({kind, job, 0, one_task});
  }

  // InvalidArgument: the whole is too large for one request, --array names a missing row, or
  // check_array_output() fails.
  absl::StatusOr<JobSpec> spec() const;

 private:
  JobSpec spec_;  // but for its body
  JobBody body_;
  std::optional<SampleSheet> sheet_;
  int sheet_header_line_ = 0;
  std::vector<DependencyRef> dependency_refs_;
};

}  // namespace xce::cli

#endif  // XCE_SUBMISSION_NATIVE_OPTIONS_H_
