#include "submission/slurm/submit.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/fit/partitioned_cards.h"
#include "model/text/list_limits.h"
#include "model/text/recovery_options.h"
#include "model/text/variable_list.h"
#include "model/types/array_spec.h"
#include "model/types/cluster_name.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "model/types/mail_events.h"
#include "submission/layout/early_warning.h"
#include "submission/layout/job_layout.h"
#include "submission/layout/job_variables.h"
#include "submission/slurm/container.h"
#include "submission/slurm/environment.h"
#include "submission/slurm/file_names.h"
#include "submission/slurm/heterogeneous.h"
#include "submission/slurm/inherited_cpus.h"
#include "submission/slurm/kv_tags.h"
#include "submission/slurm/racks.h"
#include "submission/slurm/sizes.h"
#include "submission/slurm/when.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

// A job while its options are read, in the order in which they count.
struct Draft {
  const Surroundings& around;
  JobSpec spec = {};
  JobOptions options = {};
  std::vector<std::string> queues = {};
  std::vector<Awaited> awaited = {};
  std::set<std::string> mail_types = {};
  std::string environment = "ALL", more_environment = "";  // of --export and --export-file
  std::string exceeded_limit = "";  // why the last value was refused, if it was too large
};

template <typename Field>
Field& at(Draft& draft, Field JobSpec::*field) {
  return draft.spec.*field;
}
template <typename Field>
Field& at(Draft& draft, Field JobOptions::*field) {
  return draft.options.*field;
}
template <typename Field>
Field& at(Draft& draft, Field Draft::*field) {
  return draft.*field;
}

// Turns an option's value into a part of the job. False: it makes no sense.
using Read = bool (*)(const std::string& text, Draft& draft);

template <auto field>
bool text(const std::string& text, Draft& draft) {
  at(draft, field) = text;
  return true;
}

template <auto field, bool value = true>
bool flag(const std::string&, Draft& draft) {
  at(draft, field) = value;
  return true;
}

template <auto field>
bool number(const std::string& text, Draft& draft) {
  return read_number(text, &at(draft, field));
}

// The first of a list: Slurm chooses among them, XCE has one.
template <auto field>
bool first(const std::string& text, Draft& draft) {
  at(draft, field) = text.substr(0, text.find(','));
  return true;
}

bool read_tmp(const std::string& text, Draft& draft) {
  return read_memory(text, &draft.options.min_tmp_mb);
}

// "2:8:1": sockets, cores and threads. * is any number.
bool read_node_info(const std::string& text, Draft& draft) {
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  uint32_t* const to[] = {&draft.options.min_sockets, &draft.options.min_cores,
                          &draft.options.min_threads};
  for (size_t i = 0; i < parts.size(); ++i)
    if (i == 3 || (parts[i] != "*" && !read_number(parts[i].substr(0, parts[i].find('-')), to[i])))
      return false;
  return true;
}

bool is_list_of(const std::string& text, std::initializer_list<absl::string_view> words) {
  for (const std::string& part : cli::split_commas(absl::AsciiStrToLower(text)))
    if (std::find(words.begin(), words.end(), part) == words.end()) return false;
  return true;
}

bool read_hint(const std::string& text, Draft&) {
  return is_list_of(text, {"compute_bound", "memory_bound", "multithread", "nomultithread"});
}

bool read_licenses(const std::string& text, Draft& draft) {
  draft.options.licenses.clear();
  return read_resources(text, "", &draft.options.licenses);
}

// Which of "rack*2" hosts of several kinds are how many, XCE cannot say.
template <auto field>
bool read_features(const std::string& text, Draft& draft) {
  at(draft, field) = absl::StrJoin(absl::StrSplit(text, ',', absl::SkipEmpty()), "&");
  return text.find('*') == text.npos;
}

bool read_partition(const std::string& text, Draft& draft) {
  draft.queues = cli::split_commas(text);
  return true;
}

bool read_time(const std::string& text, Draft& draft) {
  const auto limit = parse_limit(text);
  if (limit.ok()) draft.spec.time_limit_s = *limit;
  return limit.ok();
}

bool read_min_time(const std::string& text, Draft& draft) {
  const auto limit = parse_limit(text);
  if (limit.ok() && *limit != kUnlimitedS) draft.options.min_time_s = *limit;
  return limit.ok();
}

bool read_deadline(const std::string& text, Draft& draft) {
  const auto when = parse_when(text, draft.around.now_ms, true);
  if (when.ok()) draft.options.deadline_ms = *when;
  return when.ok();
}

bool read_begin(const std::string& text, Draft& draft) {
  const auto when = parse_when(text, draft.around.now_ms, true);
  if (when.ok()) draft.options.begin_ms = *when;
  return when.ok();
}

// "USR1", "USR1@60", "B:USR1@60". "R:" is about reservations that begin late: there are none.
bool read_signal(const std::string& text, Draft& draft) {
  const size_t colon = text.find(':');
  const std::string whom = colon == text.npos ? "" : absl::AsciiStrToUpper(text.substr(0, colon));
  if (whom.find_first_not_of("BR") != whom.npos) return false;
  const size_t at = text.find('@');
  uint32_t before_s = 60;
  if (at != text.npos && !read_number(text.substr(at + 1), &before_s, 0)) return false;
  const size_t from = colon == text.npos ? 0 : colon + 1;
  const auto signal = cli::parse_signal(text.substr(from, at == text.npos ? at : at - from));
  if (!signal.ok()) return false;
  draft.spec.warn_signal = static_cast<uint8_t>(*signal);
  draft.spec.warn_before_s = std::max<uint32_t>(before_s, 1);
  draft.options.warn_to = whom.find('B') == whom.npos ? SignalTo::kSteps : SignalTo::kScript;
  return true;
}

bool read_array(const std::string& text, Draft& draft) {
  draft.spec.array.clear();
  draft.spec.array_limit = 0;
  if (text.empty()) return true;  // templates leave "--array=" behind
  // Slurm overlooks brackets, empty parts, repeated indices and a limit of 0.
  const std::string plain = absl::StrReplaceAll(text, {{"[", ""}, {"]", ""}});
  const size_t percent = std::min(plain.find('%'), plain.size());
  const bool limited = plain.find_first_not_of("%0", percent) != plain.npos;
  auto array = parse_array_spec(absl::StrCat(
      absl::StrJoin(absl::StrSplit(plain.substr(0, percent), ',', absl::SkipEmpty()), ","),
      limited ? plain.substr(percent) : ""));
  if (absl::IsOutOfRange(array.status()))
    draft.exceeded_limit = absl::StrCat("; ", array.status().message());
  if (!array.ok()) return false;
  std::vector<uint32_t>& indices = array->indices;
  std::sort(indices.begin(), indices.end());
  indices.erase(std::unique(indices.begin(), indices.end()), indices.end());
  draft.spec.array = std::move(indices);
  draft.spec.array_limit = array->limit;
  return true;
}

bool read_dependency(const std::string& text, Draft& draft) {
  if (text.empty() || text == "0") return draft.awaited.clear(), true;
  auto awaited = parse_dependencies(text, &draft.options.any_dependency);
  if (absl::IsOutOfRange(awaited.status()))
    draft.exceeded_limit = absl::StrCat("; ", awaited.status().message());
  if (!awaited.ok()) return false;
  draft.awaited = *std::move(awaited);
  return true;
}

bool read_dead_dependency(const std::string& text, Draft& draft) {
  const bool yes = absl::EqualsIgnoreCase(text, "yes");
  draft.options.dead_dependency = yes ? DeadDependency::kEnd : DeadDependency::kWait;
  return yes || absl::EqualsIgnoreCase(text, "no");
}

// A priority of 0 holds a job.
bool read_priority(const std::string& text, Draft& draft) {
  constexpr uint32_t kMost = std::numeric_limits<int32_t>::max();
  uint32_t priority = kMost;
  if (!absl::EqualsIgnoreCase(text, "top") && !read_number(text, &priority, 0)) return false;
  if (priority == 0) draft.spec.hold = true;
  draft.spec.priority = static_cast<int32_t>(std::min(priority, kMost));
  return true;
}

bool read_nice(const std::string& text, Draft& draft) {
  int32_t nice = 100;
  if (!text.empty() && !absl::SimpleAtoi(text, &nice)) return false;
  draft.spec.priority = -std::max(nice, -std::numeric_limits<int32_t>::max());
  return true;
}

bool read_requeue(const std::string& text, Draft& draft) {
  // Values other than "expedite" come from SBATCH_REQUEUE and scontrol.
  if (text == "0" || absl::EqualsIgnoreCase(text, "no")) return true;
  const bool expedite = absl::EqualsIgnoreCase(text, "expedite");
  cli::set_expedite(expedite, &draft.spec);
  draft.options.never_again = false;
  if (!expedite && !text.empty() && text != "1" && !absl::EqualsIgnoreCase(text, "yes"))
    return false;
  return draft.spec.requeue = true;
}
bool read_no_requeue(const std::string&, Draft& draft) {
  cli::set_expedite(false, &draft.spec);
  draft.spec.requeue = false;
  return draft.options.never_again = true;
}
bool read_no_kill(const std::string& text, Draft& draft) {
  cli::set_no_kill(text != "off", &draft.spec);
  return true;
}
template <cli::RecoveryOption option>
bool recovery(const std::string& text, Draft& draft) {
  return cli::read_recovery_option(option, text, &draft.spec).ok();
}

bool read_open_mode(const std::string& text, Draft& draft) {
  draft.options.append = absl::StartsWithIgnoreCase(text, "a");
  draft.options.always_truncate = absl::StartsWithIgnoreCase(text, "t");
  return draft.options.append || draft.options.always_truncate;
}

bool read_chdir(const std::string& text, Draft& draft) {
  // The controllers expand "~/".
  draft.spec.work_dir = absl::StartsWith(text, "~") ? text : absolute(text, draft.around.dir);
  return true;
}

bool read_kv(const std::string& text, Draft& draft) {
  absl::StatusOr<std::vector<std::string>> tags = tags_of_kv(text);
  if (tags.ok()) draft.options.tags = *std::move(tags);
  if (!tags.ok()) draft.exceeded_limit = absl::StrCat("; ", tags.status().message());
  return tags.ok();
}

bool read_mail_type(const std::string& text, Draft& draft) {
  constexpr absl::string_view kTypes[] = {
      "NONE",          "BEGIN",          "END",        "FAIL",       "REQUEUE",
      "ALL",           "INVALID_DEPEND", "STAGE_OUT",  "TIME_LIMIT", "TIME_LIMIT_90",
      "TIME_LIMIT_80", "TIME_LIMIT_50",  "ARRAY_TASKS"};
  const std::vector<std::string> types = cli::split_commas(absl::AsciiStrToUpper(text));
  if (absl::c_linear_search(types, "NONE")) draft.mail_types.clear();
  bool any_is_known = false;  // that is enough for Slurm
  for (const std::string& type : types) {
    if (!absl::c_linear_search(kTypes, type)) continue;
    any_is_known = true;
    draft.mail_types.insert(type);
  }
  return any_is_known;
}

struct Reader {
  const char* option;
  Read read;
  Why refused = Why::kNone;  // Slurm's controller finds it wrong, not its command
};
constexpr Reader kReaders[] = {
    {"account", text<&JobSpec::account>},
    {"comment", text<&JobSpec::comment>},
    {"kv", read_kv},
    {"mail-type", read_mail_type},
    {"mail-user", text<&JobOptions::mail>},
    {"job-name", text<&JobSpec::name>},
    {"partition", read_partition},
    {"qos", text<&JobOptions::qos>},
    {"reservation", first<&JobOptions::reservation>},
    {"constraint", read_features<&JobOptions::features>, Why::kBadFeature},
    {"prefer", read_features<&JobOptions::preferred_features>, Why::kBadFeature},
    {"exclude", text<&JobOptions::refused_hosts>},
    {"tmp", read_tmp},
    {"extra-node-info", read_node_info},
    {"sockets-per-node", number<&JobOptions::min_sockets>},
    {"cores-per-socket", number<&JobOptions::min_cores>},
    {"threads-per-core", number<&JobOptions::min_threads>},
    {"hint", read_hint},
    {"licenses", read_licenses},
    {"time-min", read_min_time},
    {"deadline", read_deadline},
    {"time", read_time},
    {"begin", read_begin},
    {"dependency", read_dependency, Why::kBadDependency},
    {"kill-on-invalid-dep", read_dead_dependency},
    {"hold", flag<&JobSpec::hold>},
    {"priority", read_priority},
    {"nice", read_nice},
    {"signal", read_signal},
    {"array", read_array, Why::kBadArray},
    {"requeue", read_requeue},
    {"no-requeue", read_no_requeue},
    {"no-kill", read_no_kill},
    {"retries", recovery<cli::RecoveryOption::kRetries>},
    {"retry-on", recovery<cli::RecoveryOption::kRetryOn>},
    {"retry-delay", recovery<cli::RecoveryOption::kRetryDelay>},
    {"retry-memory", recovery<cli::RecoveryOption::kRetryMemory>},
    {"grace", recovery<cli::RecoveryOption::kGrace>},
    {"progress-timeout", recovery<cli::RecoveryOption::kProgressTimeout>},
    {"chdir", read_chdir},
    {"input", text<&JobSpec::stdin_path>},
    {"output", text<&JobSpec::stdout_path>},
    {"error", text<&JobSpec::stderr_path>},
    {"open-mode", read_open_mode},
    {"export", text<&Draft::environment>},
    {"export-file", text<&Draft::more_environment>},
};

constexpr uint64_t parts_of(uint64_t all, uint64_t of) { return (all + of - 1) / of; }
constexpr uint32_t narrow(uint64_t n) {
  return static_cast<uint32_t>(std::min<uint64_t>(n, std::numeric_limits<uint32_t>::max()));
}

void settle_mail(Draft& draft) {
  JobOptions& options = draft.options;
  const auto has = [&draft](const char* type) {
    return draft.mail_types.count(type) + draft.mail_types.count("ALL") != 0;
  };
  const bool at_failure = has("FAIL") || has("TIME_LIMIT");
  options.notify_failure_only = at_failure && !has("END");
  if (has("BEGIN")) options.mail_events |= kMailAtStart;
  if (has("REQUEUE")) options.mail_events |= kMailAtRequeue;
  if (has("INVALID_DEPEND")) options.mail_events |= kMailAtDeadDependency;
  for (const MailEvent event : {kMailAt50Percent, kMailAt80Percent, kMailAt90Percent}) {
    if (draft.mail_types.count(absl::StrCat("TIME_LIMIT_", percent_of_time_limit(event))) != 0)
      options.mail_events |= event;
  }
  if (!at_failure && !has("END")) {
    if (options.mail_events == 0) return options.mail.clear();
    options.mail_events |= kNoMailAtEnd;
  }
  if (draft.mail_types.count("ARRAY_TASKS") != 0) options.mail_events |= kMailPerTask;
  // Slurm takes any text for an address, such as the "<your address>" of a template.
  if (options.mail.empty() || options.mail.find_first_of("<>[]{}$%; ") != std::string::npos)
    options.mail = draft.around.user;
}

// What follows from several options together.
void settle(Draft& draft) {
  JobSpec& spec = draft.spec;
  JobOptions& options = draft.options;
  settle_mail(draft);
  if (spec.time_limit_s != 0)
    spec.warn_before_s = layout::slurm_warning_s(spec.warn_before_s, spec.time_limit_s);
  // "-t 60 --deadline=now+1hour" leaves no time to start. Slurm counts in seconds and accepts it.
  const int64_t spare_ms = options.deadline_ms - std::max(options.begin_ms, draft.around.now_ms) -
                           int64_t{spec.time_limit_s} * 1000;
  if (spec.time_limit_s != 0 && options.min_time_s == 0 && std::abs(spare_ms) <= 1000)
    options.min_time_s = spec.time_limit_s - std::min(60U, spec.time_limit_s / 2);
}

// The controllers check the deadline too, but do not say which option contradicts it.
absl::Status check_deadline(const Draft& draft, Why* refused) {
  const JobOptions& options = draft.options;
  if (options.deadline_ms == 0) return absl::OkStatus();
  if (options.begin_ms > options.deadline_ms)
    return absl::InvalidArgumentError("Incompatible begin and deadline time specification");
  const int64_t left_ms = options.deadline_ms - std::max(options.begin_ms, draft.around.now_ms);
  const uint32_t limit_s = draft.spec.time_limit_s == kUnlimitedS ? 0 : draft.spec.time_limit_s;
  const uint32_t least_s = options.min_time_s != 0 ? options.min_time_s : limit_s;
  if (left_ms <= 0 || int64_t{least_s} * 1000 <= left_ms) return absl::OkStatus();
  *refused = Why::kDeadline;
  return absl::InvalidArgumentError(
      absl::StrCat("Invalid ", options.min_time_s != 0 ? "time-min" : "time",
                   " specification: the limit is longer than the time left until the deadline"));
}

// Variables that say what was asked for. Others follow from the hosts: a job has them from there.
std::vector<std::string> variables_of(const Given& given, const Draft& draft,
                                      const layout::Request& request, uint32_t tasks) {
  std::vector<std::string> out = {absl::StrCat("SLURM_SUBMIT_DIR=", draft.around.dir),
                                  absl::StrCat("SLURM_SUBMIT_HOST=", draft.around.host),
                                  absl::StrCat("SLURM_CLUSTER_NAME=", kDefaultClusterName),
                                  absl::StrCat("SLURM_JOB_NAME=", draft.spec.name)};
  const auto add = [&out](const char* name, uint64_t value) {
    if (value != 0) out.push_back(absl::StrCat(name, "=", value));
  };
  add("SLURM_NTASKS", tasks);
  add("SLURM_NPROCS", tasks);
  add("SLURM_NTASKS_PER_NODE", request.tasks_per_node);
  add("SLURM_NTASKS_PER_SOCKET", request.tasks_per_socket);
  add("SLURM_NTASKS_PER_GPU", request.tasks_per_gpu);
  add("SLURM_CPUS_PER_TASK", request.cpus_per_task);
  add("XCE_CPUS_PER_TASK", request.threads_per_cpu > 1 ? draft.spec.cpus : 0);
  add("SLURM_OVERCOMMIT", request.overcommit);
  add("SLURM_DIST_PLANESIZE", request.distribution.plane);
  if (!request.distribution.text.empty())
    out.push_back("SLURM_DISTRIBUTION=" + request.distribution.text);
  if (request.distribution.hosts == layout::Distribution::kArbitrary)
    out.push_back("SLURM_ARBITRARY_NODELIST=" + given.text("nodelist"));
  constexpr const char* kMemory[] = {"", "NODE", "CPU", "GPU"};
  if (request.memory_mb != 0)
    out.push_back(absl::StrCat("SLURM_MEM_PER_", kMemory[request.memory], "=", request.memory_mb));
  if (const std::vector<uint32_t>& array = draft.spec.array; !array.empty()) {
    add("SLURM_ARRAY_TASK_COUNT", array.size());
    out.push_back(absl::StrCat("SLURM_ARRAY_TASK_MIN=", array.front()));
    out.push_back(absl::StrCat("SLURM_ARRAY_TASK_MAX=", array.back()));
    const bool stepped = array.size() > 1 && absl::StrContains(given.text("array"), ":");
    add("SLURM_ARRAY_TASK_STEP", stepped ? array[1] - array[0] : 1);
  }
  if (given.has("open-mode"))
    out.emplace_back(draft.options.append ? "SLURM_OPEN_MODE=a" : "SLURM_OPEN_MODE=t");
  constexpr std::pair<const char*, const char*> kAsGiven[] = {
      {"ntasks-per-core", "SLURM_NTASKS_PER_CORE"},
      {"threads-per-core", "SLURM_THREADS_PER_CORE"},
      {"hint", "SLURM_HINT"},
      {"gpu-bind", "SLURM_GPU_BIND"},
      {"tres-bind", "SLURM_TRES_BIND"},
      {"tres-per-task", "SLURM_TRES_PER_TASK"},
      {"gpus", "SLURM_GPUS"},
      {"gpus-per-node", "SLURM_GPUS_PER_NODE"},
      {"cpus-per-gpu", "SLURM_CPUS_PER_GPU"},
      {"reservation", "SLURM_JOB_RESERVATION"},
      {"dependency", "SLURM_JOB_DEPENDENCY"}};
  for (const auto& [option, name] : kAsGiven)
    if (given.has(option)) out.push_back(absl::StrCat(name, "=", given.text(option)));
  layout::set_cpus_in_tres(request.cpus_per_task, &out);  // which -c may have overridden
  // Slurm also lists the CPUs here, and then refuses steps after a change of SLURM_CPUS_PER_TASK.
  std::string task_gpus;
  for (const Gres& gpus : request.gpus_per_task.value_or(std::vector<Gres>()))
    absl::StrAppend(&task_gpus, task_gpus.empty() ? "" : ",", "gres/", gpus.name, "=", gpus.count);
  const bool is_listed =
      given.has("tres-per-task") && absl::StrContains(given.text("tres-per-task"), "gres/gpu");
  if (!task_gpus.empty() && !is_listed) out.push_back("SLURM_TRES_PER_TASK=" + task_gpus);
  return out;
}

// The largest number of the requested GPUs on one host that the job may use.
uint32_t most_gpus(const layout::Request& request, const Draft& draft) {
  JobSpec spec;
  spec.options = draft.options;
  const auto choice = HostChoice::of(spec, Queue());
  fit::OfferedCards cards;
  for (const Host& host : draft.around.hosts) cards.add(host.attrs.gres);
  const std::string kind = cards.resource_for(
      request.gpus && request.gpus->size() == 1 ? (*request.gpus)[0].name : "gpu");
  uint32_t most = 0;
  HostNames of_queue;
  for (const Queue& queue : draft.around.queues)
    if (draft.queues.empty() ? queue.is_default : queue.name == draft.queues[0])
      of_queue = HostNames::parse(queue.hosts).value_or(HostNames());
  const HostChoice in_queue = choice.value_or(HostChoice()).in_queue_with(of_queue);
  HostJudge judge(in_queue);
  for (const Host& host : draft.around.hosts) {
    if (judge.ways_of(host.attrs).none()) continue;
    uint32_t count = 0;
    for (const Gres& gres : host.attrs.gres) count += is_kind_of(gres.name, kind) ? gres.count : 0;
    most = std::max(most, count);
  }
  return most;
}

// A batch script that gets only part of this environment starts from that of a login.
std::vector<std::string> environment_of(const Given& given, bool batch, Draft& draft) {
  const std::string& choice = draft.environment;
  const bool from_file = given.has("export-file");
  cli::VariableList exported(select_variables(choice, draft.around.environment, false));
  for (const std::string& entry :
       std::vector<std::string>(absl::StrSplit(draft.more_environment, '\0', absl::SkipEmpty())))
    if (entry.find('=') != entry.npos) exported.put(entry);
  std::vector<std::string> out = std::move(exported).take();
  const bool partial = !exports_all(choice) && !absl::EqualsIgnoreCase(choice, "NIL") && !from_file;
  draft.options.login_environment = batch && (partial || given.has("get-user-env"));
  for (const std::string& entry : draft.around.login) {
    if (!draft.options.login_environment || !absl::StartsWith(entry, "PATH="))
      put_variable(entry, &out, false);
    else  // its first directory has these commands
      put_variable("XCE_COMMANDS_DIR=" + entry.substr(5, entry.find(':') - 5), &out);
  }
  if (batch && choice != "ALL") put_variable("SLURM_EXPORT_ENV=" + choice, &out);
  return out;
}

}  // namespace

absl::StatusOr<Submission> submission_of(const Given& given, const Surroundings& around,
                                         Program program, Why* refused) {
  if (given.has(kNextPart))
    return heterogeneous_submission_of(given, around, std::move(program), refused);
  Draft draft{around};
  draft.spec.work_dir = around.dir;
  draft.options.dead_dependency = DeadDependency::kWait;  // as Slurm does, unless told otherwise
  for (size_t i = 0; i < given.options().size(); ++i) {
    const auto& [option, text] = given.options()[i];
    if (is_replaced_range(given, i)) continue;
    for (const Reader& reader : kReaders) {
      if (option != reader.option || reader.read(text, draft)) continue;
      *refused = reader.refused;
      return absl::InvalidArgumentError(
          absl::StrCat(invalid_option(option, text).message(), draft.exceeded_limit));
    }
  }
  RETURN_IF_ERROR(read_container(given, around.environment, around.dir, &draft.options));
  const char* const variables =
      program.of_srun ? "SLURM_" : program.script.empty() ? "SALLOC_" : "SBATCH_";
  RETURN_IF_ERROR(read_rack_options(given, around.environment, variables, &draft.options));
  settle(draft);
  RETURN_IF_ERROR(check_deadline(draft, refused));
  ASSIGN_OR_RETURN(layout::Request request, request_of(given, around.hosts));
  request.of_srun = program.of_srun;
  RETURN_IF_ERROR(gpu_binding_of(given).status());
  request.is_part = around.is_part;
  JobSpec& spec = draft.spec;
  auto sizes = layout::lay_out_job(request, most_gpus(request, draft), &spec, &draft.options);
  if (!sizes.ok()) {
    *refused = Why::kBadResources;
    return sizes.status();
  }
  if (request.exclusive == layout::Request::kOwnHosts)
    sizes->warnings.emplace_back(
        "the value of --exclusive is ignored; no other job can share the hosts, not even yours");

  if (spec.name.empty()) spec.name = program.name;
  const bool batch = !program.script.empty();
  std::vector<std::string> environment = environment_of(given, batch, draft);
  if (!batch && sizes->tasks_per_node != 0) request.tasks_per_node = sizes->tasks_per_node;
  for (const std::string& entry : variables_of(given, draft, request, sizes->tasks))
    put_variable(entry, &environment);
  add_mpirun_options(request, &environment);
  if (batch) {
    ASSIGN_OR_RETURN(draft.options.resource_limits, select_limits(given, around.limits));
  }
  draft.options.create_output_dirs = batch;
  if (!program.typed.empty()) draft.options.command = absolute(program.typed, around.dir);
  draft.options.must_fit = draft.options.slurm = true;
  spec.umask = kUmaskGiven | around.umask;
  spec.options = std::move(draft.options);
  spec.body = std::make_shared<const JobBody>(
      JobBody{std::move(program.script), std::move(program.args), std::move(environment)});
  return Submission{std::move(spec), std::move(draft.queues), std::move(draft.awaited),
                    std::move(sizes->warnings)};
}

std::string absolute(const std::string& path, const std::string& dir) {
  if (path.empty()) return dir;
  return absl::StartsWith(path, "/") ? path : absl::StrCat(dir, "/", path);
}

absl::StatusOr<uint32_t> parse_limit(const std::string& text) {
  for (const char* word : {"UNLIMITED", "INFINITE", "-1", "0"})
    if (absl::EqualsIgnoreCase(text, word)) return kUnlimitedS;
  if (!text.empty() && text.back() == '-') return parse_limit(text + "0");
  if (!text.empty() && text.find_first_not_of("0:-") == text.npos && text[0] == '0')
    return kUnlimitedS;
  if (text.find('.') != text.npos) return absl::InvalidArgumentError("Slurm has no decimal times");
  const bool minutes = text.find_first_not_of("0123456789") == text.npos;
  ASSIGN_OR_RETURN(const uint32_t s, cli::parse_duration_s(minutes ? text + ":00" : text));
  return narrow(parts_of(s, 60) * 60);
}

absl::StatusOr<std::vector<Awaited>> parse_dependencies(std::string_view text, bool* any) {
  constexpr std::pair<const char*, DependencyKind> kKinds[] = {
      {"after", DependencyKind::kAfter},
      {"afterok", DependencyKind::kAfterOk},
      {"afternotok", DependencyKind::kAfterNotOk},
      {"afterany", DependencyKind::kAfterAny},
      {"afterburstbuffer", DependencyKind::kAfterAny},
      {"aftercorr", DependencyKind::kAfterCorr}};
  const absl::Status bad = absl::InvalidArgumentError("no dependency");
  *any = text.find('?') != text.npos;
  if (*any && text.find(',') != text.npos) return bad;
  std::vector<Awaited> out;
  size_t jobs = 0;
  DependencyKind kind = DependencyKind::kAfterAny;  // of a bare id
  bool open = false;                                // a kind needs a job
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find_first_of(",?:", at), text.size());
    std::string piece(text.substr(at, end - at));
    absl::AsciiStrToLower(&piece);
    at = end + 1;
    if (piece == "singleton" && !open) {
      RETURN_IF_ERROR(cli::count_dependencies({}, &jobs));
      out.push_back({DependencyKind::kSingleton});
      continue;
    }
    const auto named = std::find_if(std::begin(kKinds), std::end(kKinds),
                                    [&](const auto& known) { return piece == known.first; });
    if (named != std::end(kKinds)) {
      if (open || end == text.size() || text[end] != ':') return bad;
      kind = named->second;
      open = true;
      continue;
    }
    open = false;
    Awaited next{kind};
    uint32_t minutes = 0;
    const size_t plus = piece.find('+');
    if (plus != piece.npos && !read_number(piece.substr(plus + 1), &minutes, 0)) return bad;
    // Slurm ignores the number after other kinds, where "17+1" is more likely a part of job 17.
    if (kind == DependencyKind::kAfter) next.delay_s = narrow(uint64_t{minutes} * 60);
    ASSIGN_OR_RETURN(next.job, cli::parse_job_ref(piece.substr(0, plus)));
    RETURN_IF_ERROR(cli::count_dependencies(next.job, &jobs));
    out.push_back(std::move(next));
  }
  return out;
}

std::string script_pattern(const std::string& pattern, bool array) {
  if (pattern.find('\\') != pattern.npos)
    return absl::StrReplaceAll(pattern, {{"\\", ""}, {"%", "%%"}});
  if (array) return pattern;
  return absl::StrReplaceAll(pattern, {{"%%", "%%"}, {"%a", "4294967294"}, {"%b", "4"}});
}

void settle_script_files(JobSpec* job) {
  const bool array = !job->array.empty();
  if (job->stdout_path.empty())
    job->stdout_path = std::string(layout::default_output(array));
  // A worker would replace the slashes of a name, but in Slurm they separate directories.
  const std::string name =
      absl::StrContains(job->name, '/') ? absl::StrReplaceAll(job->name, {{"%", "%%"}}) : "%x";
  for (Rare<std::string>* path : {&job->stdin_path, &job->stdout_path, &job->stderr_path})
    *path = absl::StrReplaceAll(script_pattern(*path, array), {{"%%", "%%"}, {"%x", name}});
}

}  // namespace xce::slurm
