#include "slurm/submit/submit.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "libxce/base/status_macros.h"
#include "libxce/model/host_names.h"
#include "slurm/display/words.h"
#include "slurm/submit/when.h"

namespace xce::slurm {
namespace {

constexpr uint32_t kMaxHosts = 10000;  // that --nodelist may name

// A job while its options are read, in the order in which they count.
struct Draft {
  const Surroundings& around;
  JobSpec spec = {};
  JobOptions options = {};
  std::vector<std::string> queues = {};
  std::vector<Awaited> awaited = {};
  uint32_t nodes = 0, most_nodes = 0;                // 0: not given
  std::vector<Gres> gpus = {};                       // of the whole job
  uint32_t cpus_per_gpu = 0, memory_per_gpu_mb = 0;  // 0: not given
  bool overcommit = false, mails = false;
  std::string environment = "ALL", more_environment = "";  // of --export and --export-file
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

bool read_number(std::string_view text, uint32_t* to, uint32_t least = 1) {
  return !text.empty() && text.find_first_not_of("0123456789") == text.npos &&
         absl::SimpleAtoi(std::string(text), to) && *to >= least;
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

// "2", "2-4"; "1k" is 1024.
bool read_nodes(const std::string& text, Draft& draft) {
  const size_t dash = text.find('-');
  const auto read = [](std::string part, uint32_t* to) {
    const bool k = !part.empty() && absl::ascii_tolower(part.back()) == 'k';
    if (k) part.pop_back();
    if (!read_number(part, to) || *to > 1u << 20) return false;
    *to *= k ? 1024 : 1;
    return true;
  };
  if (!read(text.substr(0, dash), &draft.nodes)) return false;
  draft.most_nodes = draft.nodes;
  return dash == text.npos ||
         (read(text.substr(dash + 1), &draft.most_nodes) && draft.most_nodes >= draft.nodes);
}

bool read_memory(const std::string& text, uint32_t* to) {
  if (text == "0") return true;
  const auto mb = cli::parse_memory_mb(text);
  if (!mb.ok() || *mb > std::numeric_limits<uint32_t>::max()) return false;
  *to = static_cast<uint32_t>(*mb);
  return true;
}

// Of --mem, --mem-per-cpu and --mem-per-gpu the last one counts. 0 is all that a host has.
template <int which>
bool memory(const std::string& text, Draft& draft) {
  uint32_t mb = 0;
  if (!read_memory(text, &mb)) return false;
  draft.spec.memory_mb = which == 0 ? mb : 0;
  draft.options.memory_per_cpu_mb = which == 1 ? mb : 0;
  draft.memory_per_gpu_mb = which == 2 ? mb : 0;
  draft.options.all_memory = mb == 0;
  return true;
}

// "gpu", "gpu:2", "gpu:h100:2", "gres/gpu=2"; "none". A count of 0 takes a resource back.
bool read_resources(const std::string& text, const std::string& kind, std::vector<Gres>* to) {
  if (text == "none") return to->clear(), true;
  for (std::string part : cli::split_commas(text)) {
    part = part.substr(0, part.find_first_of("(@"));  // "(S:0-1)", "@server"
    for (const char* beginning : {"gres/", "gres:", "license/"})
      if (absl::StartsWith(part, beginning)) part.erase(0, std::string_view(beginning).size());
    std::replace(part.begin(), part.end(), '=', ':');
    part.insert(0, kind);
    uint32_t count = 1;
    const size_t colon = part.rfind(':');
    if (colon != part.npos && read_number(part.substr(colon + 1), &count, 0)) part.resize(colon);
    if (part.empty() || part.back() == ':') return false;
    const auto same = [&](const Gres& gres) { return gres.name == part; };
    to->erase(std::remove_if(to->begin(), to->end(), same), to->end());
    if (count > 0) to->push_back({part, count});
  }
  return true;
}

bool read_gres(const std::string& text, Draft& draft) {
  std::vector<Gres> all;
  const bool right = read_resources(text, "", &all);
  draft.spec.gres = std::move(all);
  return right;
}
bool read_gpus(const std::string& text, Draft& draft) {
  draft.gpus.clear();
  return read_resources(text, "gpu:", &draft.gpus);
}
bool read_gpus_per_node(const std::string& text, Draft& draft) {
  std::vector<Gres> all = draft.spec.gres.get();
  const bool right = read_resources(text, "gpu:", &all);
  draft.spec.gres = std::move(all);
  return right;
}
bool read_gpus_per_task(const std::string& text, Draft& draft) {
  draft.options.task_gres.clear();
  return read_resources(text, "gpu:", &draft.options.task_gres);
}
bool read_licenses(const std::string& text, Draft& draft) {
  draft.options.licenses.clear();
  return read_resources(text, "", &draft.options.licenses);
}

// Which of "rack*2" hosts of several kinds are how many, XCE cannot say.
bool read_constraint(const std::string& text, Draft& draft) {
  draft.options.features = text;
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

bool read_begin(const std::string& text, Draft& draft) {
  const auto when = parse_when(text, draft.around.now_ms, true);
  if (when.ok()) draft.options.begin_ms = *when;
  return when.ok();
}

// "USR1", "USR1@60", "B:USR1@60". "R:" is about reservations that begin late: there are none.
bool read_signal(const std::string& text, Draft& draft) {
  const size_t colon = text.find(':');
  const std::string whom = colon == text.npos ? "" : text.substr(0, colon);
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
  auto array = cli::parse_array(text);
  if (!array.ok()) return false;
  draft.spec.array = std::move(array->indices);
  draft.spec.array_limit = array->limit;
  return true;
}

bool read_dependency(const std::string& text, Draft& draft) {
  auto awaited = parse_dependencies(text, &draft.options.any_dependency);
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

bool read_requeue(const std::string&, Draft& draft) {
  draft.options.never_again = false;
  return draft.spec.requeue = true;
}
bool read_no_requeue(const std::string&, Draft& draft) {
  draft.spec.requeue = false;
  return draft.options.never_again = true;
}

bool read_distribution(const std::string& text, Draft&) { return parse_distribution(text).ok(); }

bool read_open_mode(const std::string& text, Draft& draft) {
  draft.options.append = absl::StartsWith(text, "a");
  return draft.options.append || absl::StartsWith(text, "t");
}

bool read_chdir(const std::string& text, Draft& draft) {
  draft.spec.work_dir = absolute(text, draft.around.dir);
  return !text.empty();
}

bool read_mail_type(const std::string& text, Draft& draft) {
  const std::string types = absl::StrCat(",", absl::AsciiStrToUpper(text), ",");
  const auto has = [&types](const char* type) {
    return absl::StrContains(types, absl::StrCat(",", type, ","));
  };
  if (has("NONE")) draft.mails = false;
  if (has("END") || has("ALL")) {
    draft.options.notify_failure_only = false;
    draft.mails = true;
  } else if (!draft.mails && (has("FAIL") || has("TIME_LIMIT"))) {
    draft.mails = draft.options.notify_failure_only = true;
  }
  return true;
}

struct Reader {
  const char* option;
  Read read;
  Why refused = Why::kNone;  // Slurm's controller finds it wrong, not its command
};
constexpr Reader kReaders[] = {
    {"account", text<&JobSpec::account>},
    {"comment", text<&JobSpec::comment>},
    {"mail-type", read_mail_type},
    {"mail-user", text<&JobOptions::mail>},
    {"job-name", text<&JobSpec::name>},
    {"partition", read_partition},
    {"qos", text<&JobOptions::qos>},
    {"reservation", first<&JobOptions::reservation>},
    {"constraint", read_constraint, Why::kBadFeature},
    {"nodelist", text<&JobOptions::wanted_hosts>},
    {"exclude", text<&JobOptions::refused_hosts>},
    {"spread-job", flag<&JobOptions::spread>},
    {"nodes", read_nodes},
    {"ntasks", number<&JobOptions::tasks>},
    {"ntasks-per-node", number<&JobOptions::tasks_per_host>},
    {"cpus-per-task", number<&JobSpec::cpus>},
    {"mem", memory<0>},
    {"mem-per-cpu", memory<1>},
    {"mem-per-gpu", memory<2>},
    {"gres", read_gres, Why::kBadResources},
    {"gpus", read_gpus},
    {"gpus-per-node", read_gpus_per_node},
    {"gpus-per-task", read_gpus_per_task},
    {"cpus-per-gpu", number<&Draft::cpus_per_gpu>},
    {"licenses", read_licenses},
    {"exclusive", flag<&JobSpec::exclusive>},
    {"oversubscribe", flag<&JobSpec::exclusive, false>},
    {"overcommit", flag<&Draft::overcommit>},
    {"distribution", read_distribution},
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
    {"chdir", read_chdir},
    {"input", text<&JobSpec::stdin_path>},
    {"output", text<&JobSpec::stdout_path>},
    {"error", text<&JobSpec::stderr_path>},
    {"open-mode", read_open_mode},
    {"export", text<&Draft::environment>},
    {"export-file", text<&Draft::more_environment>},
};

uint32_t count_of(const std::vector<Gres>& all) {
  uint64_t count = 0;
  for (const Gres& gres : all)
    if (gres.name == "gpu" || absl::StartsWith(gres.name, "gpu:")) count += gres.count;
  return static_cast<uint32_t>(std::min<uint64_t>(count, 1u << 20));
}

constexpr uint64_t parts_of(uint64_t all, uint64_t of) { return (all + of - 1) / of; }
constexpr uint32_t narrow(uint64_t n) {
  return static_cast<uint32_t>(std::min<uint64_t>(n, std::numeric_limits<uint32_t>::max()));
}

// GPUs of the whole job: XCE knows those of a task and those of a host. False: they do not come out
// even.
bool share_gpus(Draft& draft) {
  JobOptions& options = draft.options;
  const bool hosts_known = draft.nodes != 0 && draft.nodes == draft.most_nodes;
  const bool by_task =
      options.tasks != 0 && !hosts_known && count_of(draft.gpus) % options.tasks == 0;
  if (options.tasks != 0 && !by_task) options.max_nodes = draft.spec.nodes;
  std::vector<Gres> each = by_task ? options.task_gres : draft.spec.gres.get();
  for (Gres gres : draft.gpus) {
    const uint32_t parts = by_task ? options.tasks : draft.spec.nodes;
    if (gres.count % parts != 0) return false;
    gres.count /= parts;
    each.push_back(std::move(gres));
  }
  if (by_task)
    options.task_gres = std::move(each);
  else
    draft.spec.gres = std::move(each);
  return true;
}

// What follows from several options together. "": all is well; else the option that is wrong.
std::string settle(Draft& draft) {
  JobSpec& spec = draft.spec;
  JobOptions& options = draft.options;
  // Slurm takes any text for an address, such as the "<your address>" of a template.
  if (!draft.mails)
    options.mail.clear();
  else if (options.mail.empty() || options.mail.find_first_of("<>[]{}$%; ") != std::string::npos)
    options.mail = draft.around.user;
  if (draft.nodes == 0 && !options.wanted_hosts.empty()) {
    const auto wanted = HostNames::parse(options.wanted_hosts);
    if (wanted.ok()) draft.nodes = static_cast<uint32_t>(wanted->expand(kMaxHosts).size());
  }
  spec.nodes = std::max(draft.nodes, 1u);
  if (options.tasks == 0) options.tasks = narrow(uint64_t{spec.nodes} * options.tasks_per_host);
  if (options.tasks != 0) spec.nodes = std::min(spec.nodes, options.tasks);
  if (draft.most_nodes != 0) options.max_nodes = std::max(draft.most_nodes, spec.nodes);
  if (!draft.gpus.empty() && !share_gpus(draft)) return "gpus";

  const uint64_t of_task = count_of(options.task_gres), of_host = count_of(spec.gres);
  const uint64_t tasks = parts_of(std::max(options.tasks, 1u), spec.nodes);  // of a host
  if (draft.cpus_per_gpu != 0 && of_task + of_host != 0)
    spec.cpus = narrow(draft.cpus_per_gpu * (of_task != 0 ? of_task : parts_of(of_host, tasks)));
  if (of_task != 0)
    options.memory_per_cpu_mb += narrow(parts_of(draft.memory_per_gpu_mb * of_task, spec.cpus));
  else
    spec.memory_mb += draft.memory_per_gpu_mb * of_host;
  // Slurm warns at once when the limit is nearer than the warning.
  if (spec.time_limit_s != 0)
    spec.warn_before_s = std::min(spec.warn_before_s, spec.time_limit_s - 1);
  return "";
}

// Variables that say what was asked for. Others follow from the hosts: a job has them from there.
std::vector<std::string> variables_of(const Given& given, const Draft& draft) {
  std::vector<std::string> out = {absl::StrCat("SLURM_SUBMIT_DIR=", draft.around.dir),
                                  absl::StrCat("SLURM_SUBMIT_HOST=", draft.around.host),
                                  absl::StrCat("SLURM_CLUSTER_NAME=", kClusterName),
                                  absl::StrCat("SLURM_JOB_NAME=", draft.spec.name)};
  const auto add = [&out](const char* name, uint64_t value) {
    if (value != 0) out.push_back(absl::StrCat(name, "=", value));
  };
  add("SLURM_NTASKS", draft.options.tasks);
  add("SLURM_NPROCS", draft.options.tasks);
  add("SLURM_MEM_PER_NODE", draft.spec.memory_mb);
  add("SLURM_MEM_PER_CPU", draft.options.memory_per_cpu_mb);
  add("SLURM_OVERCOMMIT", draft.overcommit);
  if (const std::vector<uint32_t>& array = draft.spec.array; !array.empty()) {
    add("SLURM_ARRAY_TASK_COUNT", array.size());
    out.push_back(absl::StrCat("SLURM_ARRAY_TASK_MIN=", array.front()));
    out.push_back(absl::StrCat("SLURM_ARRAY_TASK_MAX=", array.back()));
    out.push_back(
        absl::StrCat("SLURM_ARRAY_TASK_STEP=", array.size() > 1 ? array[1] - array[0] : 1));
  }
  constexpr std::pair<const char*, const char*> kAsGiven[] = {
      {"ntasks-per-node", "SLURM_NTASKS_PER_NODE"},
      {"cpus-per-task", "SLURM_CPUS_PER_TASK"},
      {"gpus", "SLURM_GPUS"},
      {"gpus-per-node", "SLURM_GPUS_PER_NODE"},
      {"gpus-per-task", "SLURM_GPUS_PER_TASK"},
      {"cpus-per-gpu", "SLURM_CPUS_PER_GPU"},
      {"distribution", "SLURM_DISTRIBUTION"},
      {"reservation", "SLURM_JOB_RESERVATION"},
      {"dependency", "SLURM_JOB_DEPENDENCY"}};
  for (const auto& [option, name] : kAsGiven)
    if (given.has(option)) out.push_back(absl::StrCat(name, "=", given.text(option)));
  return out;
}

// Puts KEY=VALUE into the list, once. over: instead of an older value.
void put(const std::string& entry, std::vector<std::string>* to, bool over = true) {
  const std::string key = entry.substr(0, entry.find('=') + 1);
  for (std::string& old : *to) {
    if (!absl::StartsWith(old, key)) continue;
    if (over) old = entry;
    return;
  }
  to->push_back(entry);
}

// Belongs to the job in which the command runs, or to one of its steps.
bool is_of_a_job(const std::string& entry) {
  for (const char* beginning :
       {"ARRAY_",  "CLUSTER_", "CPUS_",       "DISTRIBUTION=", "GPUS",      "GTIDS=",
        "JOB",     "LAUNCH_",  "LOCALID=",    "MEM_PER_",      "NNODES=",   "NODE",
        "NPROCS=", "NTASKS",   "OVERCOMMIT=", "PRIO_",         "PROCID=",   "RESTART_",
        "SRUN_",   "STEP",     "SUBMIT_",     "TASK",          "TOPOLOGY_", "WORKING_CLUSTER="})
    if (absl::StartsWith(entry, absl::StrCat("SLURM_", beginning))) return true;
  return absl::StartsWith(entry, "SLURMD_");
}

// Pieces between commas that are not within quotes; the quotes go.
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
    } else {
      pieces.back() += c;
    }
  }
  return pieces;
}

}  // namespace

absl::StatusOr<Submission> submission_of(const Given& given, const Surroundings& around,
                                         Program program, Why* refused) {
  Draft draft{around};
  draft.spec.work_dir = around.dir;
  draft.options.dead_dependency = DeadDependency::kWait;  // as Slurm does, unless told otherwise
  const auto wrong = [&](const std::string& option) {
    return absl::InvalidArgumentError(
        absl::StrCat("Invalid --", option, " specification: ", given.text(option).substr(0, 200)));
  };
  for (const auto& [option, text] : given.options()) {
    for (const Reader& reader : kReaders) {
      if (option != reader.option || reader.read(text, draft)) continue;
      *refused = reader.refused;
      return wrong(option);
    }
  }
  if (const std::string option = settle(draft); !option.empty()) return wrong(option);

  JobSpec& spec = draft.spec;
  if (spec.name.empty()) spec.name = program.name;
  std::vector<std::string> environment = exported(draft.environment, around);
  for (const std::string& entry :
       std::vector<std::string>(absl::StrSplit(draft.more_environment, '\0', absl::SkipEmpty())))
    if (entry.find('=') != entry.npos) put(entry, &environment);
  for (const std::string& entry : variables_of(given, draft)) put(entry, &environment);
  if (draft.overcommit) draft.options.tasks = draft.options.tasks_per_host = 0;
  if (!program.typed.empty()) draft.options.command = absolute(program.typed, around.dir);
  draft.options.must_fit = draft.options.slurm = true;
  spec.umask = kUmaskGiven | around.umask;
  spec.options = std::move(draft.options);
  spec.body = std::make_shared<const JobBody>(
      JobBody{std::move(program.script), std::move(program.args), std::move(environment)});
  return Submission{std::move(spec), std::move(draft.queues), std::move(draft.awaited)};
}

std::vector<std::string> exported(const std::string& choice, const Surroundings& around) {
  std::vector<std::string> out;
  const auto add = [&](const std::string& beginning) {
    for (const std::string& entry : around.environment)
      if (absl::StartsWith(entry, beginning) && !is_of_a_job(entry)) put(entry, &out);
  };
  add("SLURM_");
  for (const std::string& piece : split_quoted(choice)) {
    if (absl::EqualsIgnoreCase(piece, "ALL")) {
      add("");
    } else if (piece.find('=') != piece.npos) {
      put(piece, &out);
    } else if (!piece.empty() && !absl::EqualsIgnoreCase(piece, "NONE")) {
      add(piece + "=");
    }
  }
  for (const std::string& entry : around.login) put(entry, &out, false);
  return out;
}

absl::StatusOr<bool> parse_distribution(const std::string& text) {
  const std::string hosts = text.substr(0, text.find_first_of(":,"));  // then of sockets and cores
  if (hosts != "" && hosts != "*" && hosts != "block" && hosts != "cyclic")
    return absl::InvalidArgumentError("Invalid --distribution specification: " + text);
  return hosts == "cyclic";
}

std::string absolute(const std::string& path, const std::string& dir) {
  if (path.empty()) return dir;
  return absl::StartsWith(path, "/") ? path : absl::StrCat(dir, "/", path);
}

absl::StatusOr<uint32_t> parse_limit(const std::string& text) {
  for (const char* word : {"UNLIMITED", "INFINITE", "-1", "0"})
    if (absl::EqualsIgnoreCase(text, word)) return kUnlimitedS;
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
  DependencyKind kind = DependencyKind::kAfterAny;  // of a bare id
  bool open = false;                                // a kind needs a job
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find_first_of(",?:", at), text.size());
    std::string piece(text.substr(at, end - at));
    at = end + 1;
    if (piece == "singleton" && !open) {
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
    next.delay_s = narrow(uint64_t{minutes} * 60);
    ASSIGN_OR_RETURN(next.job, cli::parse_job_ref(piece.substr(0, plus)));
    out.push_back(std::move(next));
  }
  return out;
}

std::string script_pattern(const std::string& pattern) {
  if (pattern.find('\\') == pattern.npos) return pattern;
  return absl::StrReplaceAll(pattern, {{"\\", ""}, {"%", "%%"}});
}

}  // namespace xce::slurm
