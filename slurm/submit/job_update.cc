#include "slurm/submit/job_update.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "model/types/job_queues.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// A parameter of a job, and the option of sbatch that reads it.
struct JobSetting {
  const char* key;
  const char* option;  // "": it has no effect
  uint32_t changes = 0;
};
constexpr uint32_t kNodes = bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes);
constexpr JobSetting kJobSettings[] = {
    {"Account", "account", bit_of(JobChange::account)},
    {"Comment", "comment", bit_of(JobChange::comment)},
    {"CPUsPerTask", "cpus-per-task", bit_of(JobChange::cpus)},
    {"Constraint", "constraint", bit_of(JobChange::features)},
    {"Dependency", "dependency", bit_of(JobChange::dependencies)},
    {"EligibleTime", "begin", bit_of(JobChange::begin_ms)},
    {"ExcNodeList", "exclude", bit_of(JobChange::refused_hosts)},
    {"Features", "constraint", bit_of(JobChange::features)},
    {"Feature", "constraint", bit_of(JobChange::features)},
    {"Gres", "gres", bit_of(JobChange::gres)},
    {"JobName", "job-name", bit_of(JobChange::name)},
    {"Licenses", "licenses", bit_of(JobChange::licenses)},
    {"MinMemoryCPU", "mem-per-cpu", bit_of(JobChange::memory_per_cpu_mb)},
    {"MinMemoryNode", "mem", bit_of(JobChange::memory_mb)},
    {"Name", "job-name", bit_of(JobChange::name)},
    {"Nice", "nice", bit_of(JobChange::priority)},
    {"NodeList", "nodelist", bit_of(JobChange::wanted_hosts)},
    {"NumCPUs", "cpus-per-task", bit_of(JobChange::cpus)},  // of all tasks: see for_job
    {"NumNodes", "nodes", kNodes},
    {"NumTasks", "ntasks", bit_of(JobChange::tasks)},
    {"Partition", "partition", bit_of(JobChange::queue)},
    {"Priority", "priority", bit_of(JobChange::priority)},
    {"QOS", "qos", bit_of(JobChange::qos)},
    {"ReqNodeList", "nodelist", bit_of(JobChange::wanted_hosts)},
    {"Requeue", "requeue", bit_of(JobChange::requeue)},
    {"Reservation", "reservation", bit_of(JobChange::reservation)},
    {"ReservationName", "reservation", bit_of(JobChange::reservation)},
    {"StartTime", "begin", bit_of(JobChange::begin_ms)},
    {"Time", "time", bit_of(JobChange::time_limit_s)},
    {"TimeLimit", "time", bit_of(JobChange::time_limit_s)},
    {"WCKey", ""},
};

// Sets a parameter that no option of sbatch has in this form. Returns its bit; 0 if it is another.
absl::StatusOr<uint32_t> set_directly(const cli::Setting& setting, JobSpec* to) {
  const auto is = [&setting](const char* key) { return cli::same_word(key, setting.key); };
  const std::string& value = setting.value;
  if (is("ArrayTaskThrottle")) {
    if (absl::SimpleAtoi(value, &to->array_limit)) return bit_of(JobChange::array_limit);
    return absl::InvalidArgumentError("Invalid ArrayTaskThrottle value: " + value);
  }
  if (is("StdOut") || is("StdErr")) {
    if (value.empty()) return absl::InvalidArgumentError(setting.key + " needs a file name");
    (is("StdOut") ? to->stdout_path : to->stderr_path) = value;  // see for_job
    return bit_of(is("StdOut") ? JobChange::stdout_path : JobChange::stderr_path);
  }
  if (is("WorkDir")) {
    if (value.find('/') != 0) return absl::InvalidArgumentError("WorkDir must be an absolute path");
    to->work_dir = value;
    return bit_of(JobChange::work_dir);
  }
  if (!is("AdminComment")) return 0;
  JobOptions options = to->options;
  options.admin_comment = value;
  to->options = std::move(options);
  return bit_of(JobChange::admin_comment);
}

}  // namespace

absl::StatusOr<JobUpdate> JobUpdate::of(const std::vector<cli::Setting>& settings,
                                        const Surroundings& around) {
  JobUpdate update;
  Given given;
  for (cli::Setting setting : settings) {
    JobSpec unused;
    ASSIGN_OR_RETURN(const uint32_t direct, set_directly(setting, &unused));
    update.control_.modify_mask |= direct;
    if (direct != 0) continue;
    if (cli::same_word(setting.key, "TimeLimit+") || cli::same_word(setting.key, "TimeLimit-"))
      setting = {"TimeLimit", setting.key.back() + setting.value};
    const auto known =
        std::find_if(std::begin(kJobSettings), std::end(kJobSettings),
                     [&](const JobSetting& one) { return cli::same_word(one.key, setting.key); });
    if (known == std::end(kJobSettings))
      return absl::UnimplementedError(absl::StrCat(setting.key, "=", setting.value));
    std::string option = known->option, value = setting.value;
    if (option.empty()) continue;
    if (option == "time" && value.find_first_of("+-") == 0 && value != "-1") {
      update.time_sign_ = value[0] == '+' ? 1 : -1;
      value.erase(0, 1);
      const bool is_unlimited = parse_limit(value).value_or(0) == kUnlimitedS;
      if (is_unlimited && value[0] == '0') {  // as a difference, 0 is not unlimited
        update.time_sign_ = 0;
      } else if (is_unlimited && update.time_sign_ < 0) {
        return absl::InvalidArgumentError("Invalid TimeLimit value: " + setting.value);
      }
      update.has_relative_time_ = true;
    }
    if (option == "requeue" && value == "0") option = "no-requeue";
    if (cli::same_word(setting.key, "NumCPUs")) {  // "4", "4-8"
      value.resize(std::min(value.find('-'), value.size()));
      if (!absl::SimpleAtoi(value, &update.all_cpus_) || update.all_cpus_ == 0)
        return absl::InvalidArgumentError("Invalid NumCPUs specification: " + setting.value);
    }
    const bool taken_back = value.empty() && (option == "dependency" || option == "begin");
    if (!taken_back) given.add(option, value);
    update.control_.modify_mask |= known->changes;
  }
  Why why = Why::kNone;
  ASSIGN_OR_RETURN(Submission asked, submission_of(given, around, {}, &why));
  JobSpec& spec = asked.spec;
  if (spec.options->all_memory) {
    return absl::InvalidArgumentError(
        "an update cannot request all of a node's memory; specify an amount, or resubmit the job "
        "with --mem=0");
  }
  set_queues(asked.queues, &spec);
  spec.body = nullptr;
  for (const cli::Setting& setting : settings)
    RETURN_IF_ERROR(set_directly(setting, &spec).status());
  update.holds_ = spec.hold;
  if (spec.hold) update.control_.modify_mask &= ~bit_of(JobChange::priority);
  update.control_.action = JobAction::kModify;
  update.control_.modify = std::move(spec);
  update.awaited_ = std::move(asked.awaited);
  return update;
}

JobControl JobUpdate::for_job(const Job& job) const {
  JobControl control = control_;
  JobSpec& to = control.modify;
  for (Rare<std::string>* const path : {&to.stdout_path, &to.stderr_path})
    *path = script_pattern(path->get());
  const auto will_have = [&](JobChange what, uint32_t given, uint32_t there) {
    return (control.modify_mask & bit_of(what)) != 0 ? given : there;
  };
  const uint64_t per_host = job.spec.options->tasks_per_host;
  if (per_host != 0 && (control.modify_mask & bit_of(JobChange::tasks)) != 0) {
    JobOptions options = to.options;
    options.tasks_given = true;
    to.options = std::move(options);
  } else if (per_host != 0 && (control.modify_mask & kNodes) == kNodes) {
    JobOptions options = to.options;
    options.tasks = static_cast<uint32_t>(std::min<uint64_t>(per_host * to.nodes, UINT32_MAX));
    to.options = std::move(options);
    control.modify_mask |= bit_of(JobChange::tasks);
  }
  if (all_cpus_ != 0) {  // a job without tasks has one a host
    const uint32_t tasks =
        std::max({will_have(JobChange::tasks, to.options->tasks, job.spec.options->tasks),
                  will_have(JobChange::nodes, to.nodes, job.spec.nodes), 1u});
    to.cpus = (all_cpus_ + tasks - 1) / tasks;
  }
  if (has_relative_time_) {
    const uint32_t old_s = job.spec.time_limit_s;
    const int64_t limit = old_s + int64_t{time_sign_} * control_.modify.time_limit_s;
    const bool stays = time_sign_ == 0 || old_s == 0 || old_s == kUnlimitedS;
    to.time_limit_s =
        stays ? old_s : static_cast<uint32_t>(std::clamp<int64_t>(limit, 60, kUnlimitedS));
  }
  return control;
}

}  // namespace xce::slurm
