#include "submission/native/options.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <limits>
#include <set>
#include <string_view>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "common/base/status_macros.h"
#include "common/calendar/calendar.h"
#include "model/codes/parts.h"
#include "model/container/container_options.h"
#include "model/fit/parts.h"
#include "model/tags/tags.h"
#include "model/text/given_variables.h"
#include "model/text/gpu_fraction.h"
#include "model/text/list_limits.h"
#include "model/text/recovery_options.h"
#include "model/text/time_limit.h"
#include "model/text/when.h"
#include "model/types/command.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "model/types/job_queues.h"
#include "submission/native/array_output.h"
#include "submission/native/other_words.h"
#include "submission/native/sample_sheet.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxRequestBytes =
    4 * 1024 * 1024 - 64 * 1024;             // a frame of the protocol, with room for the rest
constexpr size_t kMaxNamedJobs = 1'000'000;  // see SubmitOptions::check_named_jobs()
constexpr int64_t kMax32 = std::numeric_limits<int32_t>::max();

using Draft = SubmitOption::Draft;
using Read = SubmitOption::Read;

enum Use : unsigned {
  kFlag = 1,    // no value: the text is "1", or "" if its opposite takes it back
  kMany = 2,    // may be given again
  kSum = 4,     // of a script and of the command line, both count
  kOwn = 8,     // only a job of its own can have it, no step
  kTasks = 16,  // nor a step without tasks
};

// Sets a field of the job, or of its options.
template <typename Field, typename Value>
void put(const Draft& job, Field JobSpec::*field, Value value) {
  job.spec->*field = std::move(value);
}
template <typename Field, typename Value>
void put(const Draft& job, Field JobOptions::*field, Value value) {
  JobOptions options = job.spec->options;
  options.*field = std::move(value);
  job.spec->options = std::move(options);
}

template <typename Of, typename Field, typename Parse>
Read value(Field Of::*field, Parse parse) {
  return [=](const std::string& text, const Draft& job) {
    ASSIGN_OR_RETURN(const auto parsed, parse(text));
    const auto fits = static_cast<Field>(parsed);
    if (fits != parsed) return absl::InvalidArgumentError("is too large");
    put(job, field, fits);
    return absl::OkStatus();
  };
}

template <typename Of, typename Field>
Read number(Field Of::*field, int64_t least) {
  return value(field,
               [least](const std::string& text) { return parse_number(text, least, kMax32); });
}

template <typename Of, typename Field>
Read text(Field Of::*field) {
  return [field](const std::string& text, const Draft& job) {
    if (text.empty()) return absl::InvalidArgumentError("must not be empty");
    put(job, field, text);
    return absl::OkStatus();
  };
}

template <typename Of>
Read flag(bool Of::*field) {
  return [field](const std::string& text, const Draft& job) {
    put(job, field, !text.empty());
    return absl::OkStatus();
  };
}

// "short", "short,long".
absl::Status read_queues(const std::string& text, const Draft& job) {
  if (text.empty()) return absl::InvalidArgumentError("must not be empty");
  set_queues({text}, job.spec);
  return split_queues(job.spec) ? absl::OkStatus()
                                : absl::InvalidArgumentError("has an empty queue name");
}

// In Slurm, -p selects a partition.
absl::StatusOr<int64_t> parse_priority(const std::string& text) {
  if (text.find_first_not_of("+-.0123456789") == text.npos)
    return parse_number(text, -kMax32, kMax32);
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not a number; to select a queue, use -q ", text));
}

// "2", "2-4".
absl::Status read_nodes(const std::string& text, const Draft& job) {
  ASSIGN_OR_RETURN(const NodeRange nodes, parse_nodes(text));
  job.spec->nodes = nodes.least;
  put(job, &JobOptions::max_nodes, nodes.most == nodes.least ? 0 : nodes.most);
  return absl::OkStatus();
}

// As parse_memory_mb, and also 0, which requests nothing.
absl::StatusOr<uint64_t> parse_memory_request(const std::string& text) {
  const size_t unit = std::min(text.find_first_not_of("0."), text.size());
  const bool zero = absl::StartsWith(text, "0") && text.find_first_of("123456789") == text.npos;
  return zero && parse_memory_mb("1" + text.substr(unit)).ok() ? 0 : parse_memory_mb(text);
}

// Also "all" that a host has.
absl::Status read_memory(const std::string& text, const Draft& job) {
  put(job, &JobOptions::all_memory, text == "all");
  if (text == "all") return absl::OkStatus();
  ASSIGN_OR_RETURN(job.spec->memory_mb, parse_memory_request(text));
  return absl::OkStatus();
}

// "none" takes back what a waiting job asks for.
absl::Status read_gres(const std::string& text, const Draft& job) {
  if (text == "none") return absl::OkStatus();
  std::vector<std::string> whole;
  bool has_fraction = false;
  const std::vector<std::string> parts = split_commas(text);
  RETURN_IF_ERROR(check_resource_kinds(job.spec->gres.size() + parts.size()));
  for (const std::string& part : parts) {
    ASSIGN_OR_RETURN(const std::optional<Gres> fraction, parse_gpu_fraction(part));
    has_fraction = has_fraction || fraction;
    if (fraction)
      job.spec->gres.push_back(*fraction);
    else
      whole.push_back(part);
  }
  if (has_fraction && whole.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto all, parse_gres(has_fraction ? absl::StrJoin(whole, ",") : text));
  for (const auto& [name, count] : all) job.spec->gres.push_back({name, count});
  return absl::OkStatus();
}

// "2", "h100:2", "0", "0.25".
absl::Status read_gpus(const std::string& text, const Draft& job) {
  ASSIGN_OR_RETURN(const std::optional<Gres> fraction, parse_gpu_fraction("gpu:" + text));
  if (fraction) {
    job.spec->gres.push_back(*fraction);
    return absl::OkStatus();
  }
  const size_t colon = text.rfind(':');
  const std::string name = colon == text.npos ? "gpu" : "gpu:" + text.substr(0, colon);
  const auto count = parse_number(text.substr(colon == text.npos ? 0 : colon + 1), 0, kMax32);
  if (!count.ok() || absl::StrContains(name, ',') || !parse_gres(name + ":1").ok())
    return absl::InvalidArgumentError(
        absl::StrCat("'", text, "' is not a valid number of GPUs; examples are 2 and h100:2"));
  if (*count != 0) job.spec->gres.push_back({name, static_cast<uint32_t>(*count)});
  return absl::OkStatus();
}

// "2", "h100:2".
absl::Status read_task_gpus(const std::string& text, const Draft& job) {
  if (parse_gpu_fraction("gpu:" + text).value_or(Gres()))
    return absl::InvalidArgumentError("a fraction of a GPU is per host; request it with --gpus");
  ASSIGN_OR_RETURN(const auto all, parse_gres("gpu:" + text));
  put(job, &JobOptions::task_gres, std::vector<Gres>{{all[0].first, all[0].second}});
  return absl::OkStatus();
}

absl::Status read_total_gpus(const std::string& text, const Draft& job) {
  if (parse_gpu_fraction("gpu:" + text).value_or(Gres()))
    return absl::InvalidArgumentError("a fraction of a GPU is per host; request it with --gpus");
  ASSIGN_OR_RETURN(const auto all, parse_gres("gpu:" + text));
  std::vector<Gres> total;
  total.reserve(all.size());
  for (const auto& [name, count] : all) total.push_back({name, count});
  put(job, &JobOptions::total_gpus, std::move(total));
  return absl::OkStatus();
}

// "nodes=2,cpus=8,gpus=h100:4". Each key is read as the option of that name.
absl::Status read_part(const std::string& text, const Draft& job) {
  constexpr absl::string_view kKeys[] = {"nodes",          "tasks", "cpus", "memory",
                                         "memory-per-cpu", "gpus",  "gres", "gpus-per-task",
                                         "features",       "queue"};
  JobSpec alone;
  std::set<std::string> seen;
  for (const std::string& item : split_commas(text)) {
    const size_t equals = item.find('=');
    const std::string key = item.substr(0, equals);
    if (equals == item.npos || absl::c_find(kKeys, key) == std::end(kKeys))
      return absl::InvalidArgumentError(absl::StrCat(
          "'", item, "' is not KEY=VALUE with one of the keys ", absl::StrJoin(kKeys, ", ")));
    if (!seen.insert(key).second && key != "gres")
      return absl::InvalidArgumentError(absl::StrCat(key, " is given twice"));
    const absl::Status read =
        find_submit_option("--" + key)->read(item.substr(equals + 1), {&alone});
    if (!read.ok()) return absl::InvalidArgumentError(absl::StrCat(key, ": ", read.message()));
  }
  if (seen.empty()) return absl::InvalidArgumentError("must not be empty");
  if (alone.options->max_nodes != 0 || alone.options->all_memory)
    return absl::InvalidArgumentError("a part needs a fixed number of hosts and amount of memory");
  if (seen.count("memory") != 0 && seen.count("memory-per-cpu") != 0)
    return absl::InvalidArgumentError("memory and memory-per-cpu cannot be used together");
  std::vector<JobPart> parts = job.spec->options->parts;
  if (parts.size() == fit::kMaxParts)
    return absl::InvalidArgumentError(code::kTooManyParts(fit::kMaxParts).text());
  parts.emplace_back(fit::as_part(alone)).queue = alone.queue;
  put(job, &JobOptions::parts, std::move(parts));
  return absl::OkStatus();
}

absl::Status read_licenses(const std::string& text, const Draft& job) {
  if (text == "none") return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto all, parse_gres(text));
  std::vector<Gres> licenses = job.spec->options->licenses;
  RETURN_IF_ERROR(check_resource_kinds(licenses.size() + all.size()));
  for (const auto& [name, count] : all) licenses.push_back({name, count});
  put(job, &JobOptions::licenses, std::move(licenses));
  return absl::OkStatus();
}

absl::StatusOr<std::string> check_hosts(const std::string& text) {
  RETURN_IF_ERROR(HostNames::parse(text).status());
  return text;
}

// An empty value, as from an unset variable, would allow any host.
absl::StatusOr<std::string> check_wanted_hosts(const std::string& text) {
  if (text.empty()) return absl::InvalidArgumentError("must not be empty");
  return check_hosts(text);
}

absl::StatusOr<std::string> check_features(const std::string& text) {
  if (text.empty()) return absl::InvalidArgumentError("must not be empty");
  RETURN_IF_ERROR(FeatureRule::parse(text).status());
  return text;
}

// The number of racks that --within allows.
absl::StatusOr<uint32_t> parse_within(const std::string& text) {
  if (text == "rack") return 1;
  return absl::InvalidArgumentError("the only supported value is 'rack'");
}

absl::StatusOr<std::string> check_calendar(const std::string& text) {
  RETURN_IF_ERROR(Calendar::parse(text).status());
  return text;
}

absl::StatusOr<int64_t> parse_begin(const std::string& text) {
  return parse_ahead(text, absl::ToUnixMillis(absl::Now()));
}

// "USR1@30", "script:USR1@30".
absl::Status read_warning(const std::string& text, const Draft& job) {
  SignalTo to = SignalTo::kAll;
  std::string_view rest = text;
  for (const auto& [whom, it] :
       {std::pair<std::string_view, SignalTo>{"script:", SignalTo::kScript},
        std::pair<std::string_view, SignalTo>{"steps:", SignalTo::kSteps}})
    if (rest.substr(0, whom.size()) == whom) {
      rest.remove_prefix(whom.size());
      to = it;
    }
  ASSIGN_OR_RETURN(const Warning warning, parse_warning(rest));
  job.spec->warn_signal = static_cast<uint8_t>(warning.signal);
  job.spec->warn_before_s = warning.before_s;
  put(job, &JobOptions::warn_to, to);
  return absl::OkStatus();
}

absl::Status read_array(const std::string& text, const Draft& job) {
  ASSIGN_OR_RETURN(ArraySpec array, parse_array(text));
  job.spec->array = std::move(array.indices);
  job.spec->array_limit = array.limit;
  return absl::OkStatus();
}

absl::Status read_comment(const std::string& text, const Draft& job) {
  job.spec->comment = text;
  return absl::OkStatus();
}

absl::Status read_tags(const std::string& text, const Draft& job) {
  std::vector<std::string> tags = job.spec->options->tags;
  for (const std::string& tag : split_tags(text)) tags.push_back(tag);
  put(job, &JobOptions::tags, std::move(tags));
  add_default_tags({}, job.spec);
  const CodedText why = check_tags(job.spec->options->tags);
  return why.empty() ? absl::OkStatus() : absl::InvalidArgumentError(why.text());
}

Read after(DependencyKind kind) {
  return [kind](const std::string& text, const Draft& job) {
    if (text == "none") return absl::OkStatus();
    for (const absl::string_view item : absl::StrSplit(text, ',')) {
      if (!absl::StripAsciiWhitespace(item).empty()) continue;
      return absl::InvalidArgumentError(
          "a job ID is empty, as from an unset variable; to wait for no job, write none");
    }
    for (const std::string& part : split_commas(text)) {
      ASSIGN_OR_RETURN(JobRef ref, parse_job_ref(part));
      RETURN_IF_ERROR(count_dependencies(ref, job.awaited_jobs));
      job.dependencies->push_back({kind, std::move(ref)});
    }
    return absl::OkStatus();
  };
}

absl::Status read_singleton(const std::string& text, const Draft& job) {
  if (!text.empty()) job.spec->dependencies.push_back({DependencyKind::kSingleton, 0});
  return absl::OkStatus();
}

Read container(const char* name) {
  return [name](const std::string& text, const Draft& job) {
    JobOptions options = job.spec->options;
    RETURN_IF_ERROR(read_container_option(name, text, &options));
    job.spec->options = std::move(options);
    return absl::OkStatus();
  };
}

Read recovery(RecoveryOption option) {
  return [option](const std::string& text, const Draft& job) {
    return read_recovery_option(option, text, job.spec);
  };
}

Read recovery(void (*set)(bool, JobSpec*)) {
  return [set](const std::string& text, const Draft& job) {
    set(!text.empty(), job.spec);
    return absl::OkStatus();
  };
}

absl::Status check_env(const std::string& text, const Draft&) {
  if (!text.empty() && text[0] != '=') return absl::OkStatus();
  return absl::InvalidArgumentError("expected KEY=VALUE, or KEY alone to copy its current value");
}

absl::Status check_not_empty(const std::string& text, const Draft& /*job*/) {
  return text.empty() ? absl::InvalidArgumentError("must not be empty") : absl::OkStatus();
}

constexpr uint32_t kNodes = bit_of(JobChange::nodes) | bit_of(JobChange::max_nodes);

const std::vector<SubmitOption>& option_table() {
  static const auto* const kOptions = new std::vector<SubmitOption>{
      {"-n,--name", "NAME", 0, text(&JobSpec::name),
       "job name (default: the name of the script or command)", bit_of(JobChange::name)},
      {"-q,--queue", "QUEUE", kOwn, read_queues,
       "queue, or several such as a,b to start in whichever has room (default: the cluster's "
       "default queue)",
       bit_of(JobChange::queue)},
      {"-c,--cpus", "N", kTasks, number(&JobSpec::cpus, 1),
       "CPUs per task, or per host if --tasks is not given", bit_of(JobChange::cpus)},
      {"-N,--nodes", "N[-M]", kTasks, read_nodes, "number of hosts, or a range", kNodes},
      {"--tasks", "N", kTasks, number(&JobOptions::tasks, 1), "total number of parallel tasks",
       bit_of(JobChange::tasks)},
      {"--tasks-per-node", "N", kTasks, number(&JobOptions::tasks_per_host, 1),
       "maximum number of tasks per host"},
      {"-m,--memory", "SIZE", kOwn, read_memory,
       "memory per host, such as 512 (MiB), 2G or 1.5G, or 'all'", bit_of(JobChange::memory_mb)},
      {"--memory-per-cpu", "SIZE", kOwn,
       value(&JobOptions::memory_per_cpu_mb, parse_memory_request),
       "memory per CPU, instead of --memory", bit_of(JobChange::memory_per_cpu_mb)},
      {"--gres", "NAME:N", kMany | kOwn, read_gres,
       "GPUs or other resources per host, such as gpu:1, gpu:h100:2 or gpu:0.25",
       bit_of(JobChange::gres)},
      {"-G,--gpus", "[TYPE:]N", kOwn, read_gpus,
       "GPUs per host, such as 2 or h100:2; the same as --gres gpu:2", bit_of(JobChange::gres)},
      {"--gpus-per-task", "[TYPE:]N", kTasks, read_task_gpus, "GPUs per task"},
      {"--total-gpus", "[TYPE:]N", kOwn, read_total_gpus,
       "GPUs of the whole job, on as few hosts as have them free"},
      {"--cpus-per-gpu", "N", kOwn, number(&JobOptions::cpus_per_gpu, 1),
       "with --total-gpus: CPUs per GPU"},
      {"--memory-per-gpu", "SIZE", kOwn,
       value(&JobOptions::memory_per_gpu_mb, parse_memory_request),
       "with --total-gpus: memory per GPU"},
      {"--part", "KEY=VALUE,...", kMany | kOwn, read_part,
       "one of several groups of hosts that start together, such as nodes=2,gpus=4; the keys are "
       "nodes, tasks, cpus, memory, memory-per-cpu, gpus, gpus-per-task, gres, features and queue"},
      {"--license", "NAME:N", kMany | kOwn, read_licenses,
       "licenses that the job needs, such as matlab:1", bit_of(JobChange::licenses)},
      {"--features", "EXPR", kOwn, value(&JobOptions::features, check_features),
       "required host features, such as intel&(ib|opa); with [rack1|rack2], the job's hosts must "
       "all have rack1 or all have rack2",
       bit_of(JobChange::features)},
      {"--hosts", "LIST", kTasks, value(&JobOptions::wanted_hosts, check_wanted_hosts),
       "hosts that the job must use, such as n[1-3,7]", bit_of(JobChange::wanted_hosts)},
      {"--not-hosts", "LIST", kTasks, value(&JobOptions::refused_hosts, check_hosts),
       "hosts to exclude", bit_of(JobChange::refused_hosts)},
      {"--wait-for-hosts,--no-wait-for-hosts", "", kFlag | kOwn, flag(&JobOptions::wait_for_hosts),
       "accept the job even if the cluster's present hosts could never run it"},
      {"--spread,--no-spread", "", kFlag | kOwn, flag(&JobOptions::spread),
       "spread the tasks over as many hosts as possible"},
      {"--within", "rack", kOwn, value(&JobOptions::max_racks, parse_within),
       "run in one rack; the same as --max-racks 1"},
      {"--max-racks", "N", kOwn, number(&JobOptions::max_racks, 1),
       "maximum number of racks that the job may span"},
      {"--max-racks-wait", "TIME", kOwn, value(&JobOptions::max_racks_wait_s, parse_duration_s),
       "drop --within or --max-racks after the job has waited this long (default: never)"},
      {"--segment", "N", kOwn, number(&JobOptions::segment, 1),
       "divide the hosts into segments of N, each within one rack"},
      {"--spread-segments,--no-spread-segments", "", kFlag | kOwn,
       flag(&JobOptions::spread_segments), "put each segment into a rack of its own"},
      {"--consolidate-segments,--no-consolidate-segments", "", kFlag | kOwn,
       flag(&JobOptions::consolidate_segments), "keep all segments within one group of racks"},
      {"--exclusive-racks,--no-exclusive-racks", "", kFlag | kOwn,
       flag(&JobOptions::exclusive_racks), "do not share racks with other jobs"},
      {"-t,--time", "TIME", 0, value(&JobSpec::time_limit_s, parse_time_limit),
       "time limit, such as 90s, 10m, 2h, 10:00 (MM:SS), 1:00:00 or 1-00:00:00",
       bit_of(JobChange::time_limit_s)},
      {"--warn", "SIG@TIME", 0, read_warning,
       "signal the job before its time limit: USR1@30 sends SIGUSR1 30 seconds before the limit. "
       "Add the prefix 'script:' or 'steps:' to signal only the script or only the steps"},
      {"--begin", "WHEN", kOwn, value(&JobOptions::begin_ms, parse_begin),
       "earliest start time, such as 2h (from now), 18:00, tomorrow or '2026-11-30 14:30'",
       bit_of(JobChange::begin_ms)},
      {"-a,--array", "SPEC", kOwn, read_array,
       "submit a job array with these indices, such as 0-9, 1,3,5, 0-9:2 (step 2) or 0-99%4 (4 at "
       "a time)"},
      {"--sheet", "FILE", kOwn, check_not_empty,
       "submit a job array with one task per row of this CSV or TSV file. A column such as "
       "'sample' becomes the variable XCE_ROW_SAMPLE"},
      {"--array-limit", "N", kOwn, number(&JobSpec::array_limit, 1),
       "maximum number of array tasks that run at a time; the same as %N in --array"},
      {"-p,--priority", "N", kOwn, value(&JobSpec::priority, parse_priority),
       "jobs with a higher priority start first", bit_of(JobChange::priority)},
      {"-i,--input", "PATH", 0, text(&JobSpec::stdin_path), "file for standard input"},
      {"-o,--output", "PATH", 0, text(&JobSpec::stdout_path),
       "file for standard output (default: xce-%j.out); %j is the job ID, %A the array ID, %a the "
       "array index, %x the job name, %u the user, and %{sample} the task's cell in that column of "
       "the sheet"},
      {"-e,--error", "PATH", 0, text(&JobSpec::stderr_path),
       "file for standard error (default: the same file as standard output)"},
      {"--append,--no-append", "", kFlag, flag(&JobOptions::append),
       "append to the output files instead of truncating them"},
      {"-D,--workdir", "DIR", 0, text(&JobSpec::work_dir),
       "working directory (default: the current directory)"},
      {"--env", "KEY=VALUE", kMany | kSum, check_env,
       "set an environment variable; KEY alone copies its current value"},
      {"--export-none,--export-all", "", kFlag, nullptr,
       "do not copy the current environment to the job"},
      {"--rank-variables,--no-rank-variables", "", kFlag, flag(&JobOptions::rank_variables),
       "set RANK, LOCAL_RANK, WORLD_SIZE, MASTER_ADDR and MASTER_PORT for torch.distributed"},
      {"--free-port,--no-free-port", "", kFlag, flag(&JobOptions::free_port),
       "choose a free TCP port; sets PORT, and replaces $PORT in the command's arguments"},
      {"--container-image", "IMAGE", 0, container("container-image"),
       "run in this image: a .sif or .sqsh file, a directory, or [REGISTRY#]IMAGE[:TAG]"},
      {"--container-name", "NAME[:FLAG]", 0, container("container-name"),
       "keep the container on the host under this name, or reuse or join the one that has it; "
       "FLAG is create, exec or no_exec"},
      {"--container-mounts", "SRC:DST[:ro],...", kMany | kSum, container("container-mounts"),
       "bind mounts in the container"},
      {"--container-workdir", "DIR", 0, container("container-workdir"),
       "working directory in the container"},
      {"--container-env", "NAME,...", kMany | kSum, container("container-env"),
       "take these environment variables from the job, even if the image sets them"},
      {"--container-mount-home,--no-container-mount-home", "", kFlag,
       flag(&JobOptions::container_mount_home), "mount your home directory in the container"},
      {"--container-readonly,--container-writable", "", kFlag,
       flag(&JobOptions::container_readonly), "make the container's file system read-only"},
      {"--container-remap-root,--no-container-remap-root", "", kFlag,
       flag(&JobOptions::container_remap_root), "appear as root in the container"},
      {"--container-entrypoint,--no-container-entrypoint", "", kFlag,
       flag(&JobOptions::container_entrypoint), "pass the command to the image's entry point"},
      {"--hold,--no-hold", "", kFlag | kOwn, flag(&JobSpec::hold),
       "hold the job until 'xce release'"},
      {"--requeue,--no-requeue", "", kFlag | kOwn, flag(&JobSpec::requeue),
       "requeue the job if one of its hosts is lost", bit_of(JobChange::requeue)},
      {"--expedite,--no-expedite", "", kFlag | kOwn, recovery(set_expedite),
       "like --requeue, but restart the job within seconds, ahead of pending jobs"},
      {"--no-restart,--allow-restart", "", kFlag | kOwn, flag(&JobOptions::never_again),
       "never restart the job. Unlike --no-requeue, this also overrides the queue's default"},
      {"--no-kill,--kill", "", kFlag | kOwn, recovery(set_no_kill),
       "keep the job running when a host other than the first is lost"},
      {"--retries", "N", kOwn, recovery(RecoveryOption::kRetries),
       "retry the job up to N times if it fails"},
      {"--retry-on", "CODE,...", kOwn, recovery(RecoveryOption::kRetryOn),
       "retry only after these exit codes"},
      {"--retry-delay", "TIME", kOwn, recovery(RecoveryOption::kRetryDelay),
       "delay before the first retry; the delay doubles with each retry"},
      {"--retry-memory", "PERCENT", kOwn, recovery(RecoveryOption::kRetryMemory),
       "if the job runs out of memory, retry it with PERCENT more memory"},
      {"--grace", "TIME", kOwn, recovery(RecoveryOption::kGrace),
       "time between SIGTERM and SIGKILL when the job is stopped (default: the queue's setting, or "
       "30 s)"},
      {"--progress-timeout", "TIME", kOwn, recovery(RecoveryOption::kProgressTimeout),
       "restart the job if this much time passes without a call to 'xce checkpoint' or 'xce "
       "progress'"},
      {"--exclusive,--no-exclusive", "", kFlag | kOwn, flag(&JobSpec::exclusive),
       "do not share hosts with other jobs"},
      {"--after", "ID,...", kMany | kSum | kOwn, after(DependencyKind::kAfter),
       "start after these jobs have started", bit_of(JobChange::dependencies)},
      {"--afterok", "ID,...", kMany | kSum | kOwn, after(DependencyKind::kAfterOk),
       "start after these jobs have succeeded", bit_of(JobChange::dependencies)},
      {"--afternotok", "ID,...", kMany | kSum | kOwn, after(DependencyKind::kAfterNotOk),
       "start after these jobs have failed", bit_of(JobChange::dependencies)},
      {"--afterany", "ID,...", kMany | kSum | kOwn, after(DependencyKind::kAfterAny),
       "start after these jobs have ended", bit_of(JobChange::dependencies)},
      {"--aftercorr", "ID,...", kMany | kSum | kOwn, after(DependencyKind::kAfterCorr),
       "start each array task once the task with the same index in these arrays has succeeded",
       bit_of(JobChange::dependencies)},
      {"--singleton,--no-singleton", "", kFlag | kOwn, read_singleton,
       "run only one of your jobs with this name at a time", bit_of(JobChange::dependencies)},
      {"--submit-key", "KEY", 0, text(&JobSpec::submit_key),
       "idempotency key: repeating a submission with the same key creates no second job"},
      {"--comment", "TEXT", 0, read_comment, "a note to keep with the job",
       bit_of(JobChange::comment)},
      {"--tag", "KEY=VALUE", kMany | kSum | kOwn, read_tags,
       "a tag by which other commands select the job; the jobs that it submits inherit it"},
      {"--mail", "ADDRESS,...", kOwn, text(&JobOptions::mail),
       "send an email when the job, or the whole array, ends"},
      {"--webhook", "URL|NAME", kOwn, text(&JobOptions::webhook),
       "POST the job as JSON to this webhook when it ends"},
      {"--notify-failure-only,--notify-always", "", kFlag | kOwn,
       flag(&JobOptions::notify_failure_only),
       "send the email and call the webhook only on failure"},
      {"--calendar", "TIMES", kOwn, value(&JobOptions::calendar, check_calendar),
       "repeat the job on a cron schedule, such as '0 3 * * mon-fri' or @daily"},
      {"-A,--account", "NAME", 0, text(&JobSpec::account), "account to charge the job to",
       bit_of(JobChange::account)},
      {"--qos", "NAME", kOwn, text(&JobOptions::qos), "quality of service", bit_of(JobChange::qos)},
      {"--reservation", "NAME", kOwn, text(&JobOptions::reservation),
       "run the job in this reservation", bit_of(JobChange::reservation)},
  };
  return *kOptions;
}

bool is_gpu(const std::string& resource) { return resource.substr(0, resource.find(':')) == "gpu"; }

// The texts of --gres without the GPUs.
std::vector<std::string> without_gpus(const std::vector<std::string>& texts) {
  std::vector<std::string> others;
  for (const std::string& list : texts) {
    for (const std::string& part : split_commas(list)) {
      if (!is_gpu(part)) others.push_back(part);
    }
  }
  return others;
}

bool gres_names_gpus(const SubmitOptions& given) {
  const std::vector<std::string> parts = split_commas(absl::StrJoin(given.texts("--gres"), ","));
  return std::any_of(parts.begin(), parts.end(), is_gpu);
}

}  // namespace

std::string SubmitOption::name() const {
  const std::string all = names;
  const size_t comma = all.find(',');
  return comma == std::string::npos || is_flag() ? all.substr(0, comma) : all.substr(comma + 1);
}

std::string SubmitOption::other_name() const {
  const std::string all = names;
  const size_t comma = all.find(',');
  if (comma == std::string::npos) return "";
  return is_flag() ? all.substr(comma + 1) : all.substr(0, comma);
}

bool SubmitOption::is_flag() const { return (use & kFlag) != 0; }
bool SubmitOption::is_repeatable() const { return (use & kMany) != 0; }

absl::StatusOr<size_t> SubmitOption::check(const std::string& text) const {
  JobSpec spec;
  std::vector<DependencyRef> dependencies;
  size_t awaited_jobs = 0;
  if (read) RETURN_IF_ERROR(read(text, {&spec, &dependencies, &awaited_jobs}));
  return spec.array.size() + awaited_jobs;
}

const std::vector<SubmitOption>& submit_options() { return option_table(); }

const SubmitOption* find_submit_option(const std::string& name) {
  static const auto* const kByName = [] {
    auto* const by_name = new std::map<std::string, const SubmitOption*>;
    for (const SubmitOption& option : submit_options())
      by_name->insert({{option.name(), &option}, {option.other_name(), &option}});
    by_name->erase("");
    return by_name;
  }();
  const auto found = kByName->find(name);
  return found == kByName->end() ? nullptr : found->second;
}

std::string nearest_submit_option(const std::string& name) {
  std::vector<std::string> known;
  for (const SubmitOption& option : submit_options()) {
    known.push_back(option.name());
    if (option.is_flag()) known.push_back(option.other_name());
  }
  const std::string hint = hint_for(name.substr(0, 100), known);
  return hint.substr(0, hint.find(' '));
}

absl::Status check_short_name(const std::vector<std::string>& words) {
  for (size_t i = 0; i < words.size(); ++i) {
    absl::string_view name = words[i];
    if (!absl::ConsumePrefix(&name, "-n")) continue;
    if (name.empty() && i + 1 < words.size()) name = words[i + 1];
    if (name.empty() || !absl::c_all_of(name, absl::ascii_isdigit)) continue;
    return absl::InvalidArgumentError(absl::StrCat("-n sets the job's name; write --tasks ", name,
                                                   " for tasks, or --name ", name));
  }
  return absl::OkStatus();
}

absl::Status SubmitOptions::add(const SubmitOption& option, const std::string& text) {
  ASSIGN_OR_RETURN(const size_t jobs, option.check(text));
  named_jobs_ += jobs;
  RETURN_IF_ERROR(check_named_jobs());
  gres_lacks_gpus_ = false;
  std::vector<std::string>& all = given[option.name()];
  if (!option.is_repeatable()) all.clear();
  all.push_back(text);
  return absl::OkStatus();
}

absl::Status SubmitOptions::check_named_jobs() const {
  if (named_jobs_ <= kMaxNamedJobs) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("the arrays and dependencies in these options name too many jobs: the limit is ",
                   kMaxNamedJobs, " in all"));
}

void create_output_dirs(JobSpec* spec) {
  const auto names_dir = [](const std::string& path) {
    return absl::StrContains(path, '/') && !absl::StartsWith(path, "/dev/");
  };
  if (!names_dir(spec->stdout_path) && !names_dir(spec->stderr_path)) return;
  JobOptions options = spec->options;
  options.create_output_dirs = true;
  spec->options = std::move(options);
}

uint32_t changes_of(const SubmitOptions& given) {
  uint32_t changes = 0;
  for (const SubmitOption& option : submit_options())
    if (given.has(option.name())) changes |= option.changes;
  return changes;
}

SubmitOptions merge(const SubmitOptions& over, SubmitOptions under) {
  SubmitOptions out = std::move(under);
  out.named_jobs_ += over.named_jobs_;
  if (over.has("--gpus") && !std::exchange(out.gres_lacks_gpus_, true))
    out.given["--gres"] = without_gpus(out.texts("--gres"));
  if (over.has("--gres")) out.gres_lacks_gpus_ = false;
  if (absl::StrContains(absl::StrJoin(over.texts("--array"), ""), '%'))
    out.given.erase("--array-limit");
  if (gres_names_gpus(over)) out.given.erase("--gpus");
  for (const SubmitOption& option : submit_options()) {
    const std::vector<std::string> texts = over.texts(option.name());
    if (texts.empty()) continue;
    std::vector<std::string>& all = out.given[option.name()];
    if ((option.use & kSum) == 0) all.clear();
    all.insert(all.end(), texts.begin(), texts.end());
  }
  // In each pair, one takes the other's place.
  constexpr const char* kPairs[][2] = {{"--memory", "--memory-per-cpu"},
                                       {"--within", "--max-racks"}};
  for (const auto& pair : kPairs)
    for (int i = 0; i < 2; ++i)
      if (over.has(pair[i]) && !over.has(pair[1 - i])) out.given.erase(pair[1 - i]);
  return out;
}

absl::Status Submission::set_options(const SubmitOptions& given) {
  size_t awaited_jobs = 0;
  const Draft draft{&spec_, &dependency_refs_, &awaited_jobs};
  for (const SubmitOption& option : submit_options())
    for (const std::string& text : given.texts(option.name()))
      if (option.read) RETURN_IF_ERROR(option.read(text, draft));
  if (spec_.time_limit_s != 0 && spec_.warn_before_s >= spec_.time_limit_s)
    return absl::InvalidArgumentError("the time in --warn must be shorter than the time limit");
  if (given.has("--memory") && given.has("--memory-per-cpu"))
    return absl::InvalidArgumentError("--memory and --memory-per-cpu cannot be used together");
  if (given.has("--within") && given.has("--max-racks"))
    return absl::InvalidArgumentError("--within and --max-racks cannot be used together");
  if (given.has("--gpus") && gres_names_gpus(given))
    return absl::InvalidArgumentError("request GPUs with either --gpus or --gres, not both");
  if (given.has("--array-limit") && !given.has("--array") && !given.has("--sheet"))
    return absl::InvalidArgumentError("--array-limit requires --array or --sheet");
  if (given.has("--max-racks-wait") && !given.has("--within") && !given.has("--max-racks"))
    return absl::InvalidArgumentError("--max-racks-wait requires --within or --max-racks");
  if (given.is_on("--notify-failure-only") && !given.has("--mail") && !given.has("--webhook"))
    return absl::InvalidArgumentError("--notify-failure-only requires --mail or --webhook");
  for (const char* const option : {"--nodes", "--cpus"})
    if (given.has("--part") && given.has(option))
      return absl::InvalidArgumentError(
          absl::StrCat(option, " and --part cannot be used together; give it in each part"));
  fit::count_hosts_of_parts(&spec_);
  if (const CodedText why = fit::check_parts(spec_); !why.empty())
    return absl::InvalidArgumentError(why.text());
  create_output_dirs(&spec_);
  return check_container(spec_.options);
}

void Submission::set_script_path(const std::string& path) {
  JobOptions options = spec_.options;
  options.command = path;
  spec_.options = std::move(options);
}

void Submission::set_default_name(const std::string& name) {
  if (spec_.name.empty()) spec_.name = name.substr(name.rfind('/') + 1);
}

absl::Status Submission::set_environment(const SubmitOptions& options,
                                         std::vector<std::string> inherited) {
  if (options.is_on("--export-none")) inherited.clear();
  std::vector<std::string> given;
  for (const std::string& text : options.texts("--env")) {
    if (text.find('=') != std::string::npos) {
      given.push_back(text);
      continue;
    }
    const char* value = std::getenv(text.c_str());
    if (value == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("--env ", text, ": the variable is not set; use ", text, "=VALUE"));
    }
    given.push_back(text + "=" + value);
  }
  body_.env = with_given_variables(std::move(inherited), given);
  return absl::OkStatus();
}

absl::Status Submission::set_step(const SubmitOptions& given, JobId job,
                                  std::vector<std::string> hosts, bool tasks) {
  for (const SubmitOption& option : submit_options())
    if ((option.use & (tasks ? kOwn : kOwn | kTasks)) != 0 && given.has(option.name()))
      return absl::InvalidArgumentError(
          absl::StrCat(option.name(), " applies only to whole jobs; a command inside job ", job,
                       " starts at once and uses that job's resources"));
  spec_.step = std::make_shared<const Step>(Step{job, std::move(hosts)});
  return absl::OkStatus();
}

void Submission::set_current_dir(const std::string& dir) {
  JobOptions options = spec_.options;
  copy_container(spec_.options, dir, &options);
  spec_.options = std::move(options);
  inherit_directory(dir, &spec_);
}

absl::StatusOr<JobSpec> Submission::spec() const {
  JobSpec spec = spec_;
  spec.body = std::make_shared<const JobBody>(body_);
  if (sheet_) RETURN_IF_ERROR(attach_sheet(*sheet_, &spec));
  RETURN_IF_ERROR(check_array_output(spec));
  size_t bytes = body_.script.size() + spec.array.size() * sizeof(uint32_t);
  for (const std::vector<std::string>* texts : {&body_.args, &spec.body->env.list()})
    for (const std::string& text : *texts) bytes += text.size() + 16;
  if (bytes > kMaxRequestBytes) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the script, arguments and environment total ", bytes, " bytes, more than the limit of ",
        kMaxRequestBytes, "; keep data in files, or leave the environment out with --export-none"));
  }
  return spec;
}

}  // namespace xce::cli
