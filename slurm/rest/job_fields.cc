#include "slurm/rest/job_fields.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"
#include "submission/slurm/script_options.h"

namespace xce::slurm::rest {
namespace {

constexpr size_t kMaxFieldWarnings = 1000;

enum class Form {
  kText,
  kCount,        // a number; 0 means that it is not set
  kOptional,     // the same, which the schema wraps in an object
  kAmount,       // a wrapped number for which 0 is a value
  kSwitch,       // becomes "true" or "false"
  kWords,        // a list, which becomes a text with commas
  kOfRequest,    // read by job_request.cc
  kUnsupported,  // refused unless it is empty
};

class FieldReader;
struct JobField;
using ReadField = absl::Status (FieldReader::*)(const JobField& field, const std::string& text);

struct JobField {
  const char* name;
  Form form;
  const char* option = nullptr;  // null, without `read`: another field's reader uses it, or none
  ReadField read = nullptr;      // null: the text is the option's value
};

// What a word in a field stands for.
struct FieldWord {
  std::string_view field;
  const char* word;
  const char* option = nullptr;  // null: it has no effect
  const char* value = nullptr;
};
constexpr FieldWord kFieldWords[] = {
    {"requeue", "true", "requeue"},
    {"requeue", "false", "no-requeue"},
    {"kill_on_node_fail", "true"},
    {"kill_on_node_fail", "false", "no-kill"},
    {"shared", "none", "exclusive"},
    {"shared", "oversubscribe", "oversubscribe"},
    {"shared", "user", "exclusive", "user"},
    {"shared", "mcs", "exclusive", "mcs"},
    {"shared", "topo", "exclusive", "topo"},
    {"exclusive", "true", "exclusive"},
    {"exclusive", "false"},
    {"exclusive", "user", "exclusive", "user"},
    {"exclusive", "mcs", "exclusive", "mcs"},
    {"exclusive", "topo", "exclusive", "topo"},
    {"flags", "KILL_INVALID_DEPENDENCY", "kill-on-invalid-dep", "yes"},
    {"flags", "NO_KILL_INVALID_DEPENDENCY", "kill-on-invalid-dep", "no"},
    {"flags", "GRES_BINDING_ENFORCED", "gres-flags", "enforce-binding"},
    {"flags", "GRES_BINDING_DISABLED", "gres-flags", "disable-binding"},
    {"flags", "SPREAD_JOB", "spread-job"},
    {"flags", "PREFER_MINIMUM_NODE_COUNT", "use-min-nodes"},
    {"flags", "SPREAD_SEGMENTS", "spread-segments"},
    {"flags", "CONSOLIDATE_SEGMENTS", "consolidate-segments"},
    {"flags", "EXPEDITED_REQUEUE", "requeue", "expedite"},
    {"flags", "STEPMGR_ENABLED", "stepmgr"},
    {"flags", "EXACT_TASK_COUNT_REQUESTED"},
    {"flags", "EXACT_CPU_COUNT_REQUESTED"},
    {"flags", "EXACT_MEMORY_REQUESTED"},
    {"flags", "HETEROGENEOUS_JOB"},
};

// The values of the fields that are set, as text.
using FieldTexts = std::map<std::string, std::string>;

// Collects the options of one description.
class FieldReader {
 public:
  FieldReader(const FieldTexts& texts, const FieldContext& context,
              std::vector<json::Note>* warnings)
      : texts_(texts), context_(context), warnings_(warnings) {}

  const Given& given() const { return given_; }

  absl::Status value(const JobField& field, const std::string& text) {
    return take(field, field.option, text.c_str());
  }

  absl::Status flag(const JobField& field, const std::string& text) {
    return text == "true" ? take(field, field.option, nullptr) : absl::OkStatus();
  }

  absl::Status words(const JobField& field, const std::string& text) {
    for (const std::string& word : cli::split_commas(text)) {
      const FieldWord* const found =
          std::find_if(std::begin(kFieldWords), std::end(kFieldWords), [&](const FieldWord& one) {
            return one.field == field.name && absl::EqualsIgnoreCase(one.word, word);
          });
      if (found == std::end(kFieldWords)) {
        return invalid_field(field.name, word.substr(0, 100) + " is not supported");
      }
      if (found->option != nullptr) RETURN_IF_ERROR(take(field, found->option, found->value));
    }
    return absl::OkStatus();
  }

  // Spelled differently in REST.
  absl::Status respelled(const JobField& field, const std::string& text) {
    return value(field, absl::StrReplaceAll(text, {{"TIME=100%", "TIME_LIMIT"},
                                                   {"TIME=", "TIME_LIMIT_"},
                                                   {"%", ""},
                                                   {"INVALID_DEPENDENCY", "INVALID_DEPEND"},
                                                   {"NOT_SET", "none"}}));
  }

  // Seconds since the epoch, or a time as sbatch takes it.
  absl::Status time(const JobField& field, const std::string& text) {
    uint32_t seconds = 0;
    if (!absl::SimpleAtoi(text, &seconds)) return value(field, text);
    const int64_t ahead_s = seconds - context_.now_s;
    return value(field, absl::StrCat(ahead_s < 0 ? "now" : "now+", ahead_s));
  }

  // An infinite priority leaves the choice to the scheduler.
  absl::Status priority(const JobField& field, const std::string& text) {
    return text == kUnlimitedAmount ? absl::OkStatus() : value(field, text);
  }

  // "gres/gpu:2" or "gres/gpu:h100=2", for an option that is only about GPUs.
  absl::Status per_gpu(const JobField& field, const std::string& text) {
    const std::string plain = absl::StrReplaceAll(text, {{"gres/", ""}, {"gres:", ""}, {"=", ":"}});
    if (plain == "gpu") return value(field, "1");
    if (absl::StartsWith(plain, "gpu:") && !absl::StrContains(plain, ',')) {
      return value(field, plain.substr(4));
    }
    return invalid_field(field.name, "only one kind of GPU is supported, as in gres/gpu:2");
  }

  // "2", "2-4" or [2, 4].
  absl::Status node_range(const JobField& field, const std::string& text) {
    const bool is_pair = std::count(text.begin(), text.end(), ',') == 1;
    return value(field, is_pair ? absl::StrReplaceAll(text, {{",", "-"}}) : text);
  }

  absl::Status node_bound(const JobField& field, const std::string&) {
    const std::string least = other("minimum_nodes", "1");
    if (least == "1" && other("maximum_nodes").empty()) return absl::OkStatus();  // no bounds
    return value(field, absl::StrCat(least, "-", other("maximum_nodes", least)));
  }

  // The CPUs of the whole job, which sbatch can only ask for per host.
  absl::Status minimum_cpus(const JobField& field, const std::string& text) {
    uint32_t cpus = 0;
    if (!absl::SimpleAtoi(text, &cpus)) return invalid_field(field.name, "expected a number");
    const uint64_t per_host = (cpus + least_nodes() - 1) / least_nodes();
    if (cpus <= requested_cpus() || per_host <= number("minimum_cpus_per_node")) {
      return absl::OkStatus();
    }
    return value(field, absl::StrCat(per_host));
  }

  absl::Status maximum_cpus(const JobField& field, const std::string& text) {
    uint32_t cpus = 0;
    if (absl::SimpleAtoi(text, &cpus) &&
        cpus >= std::max(requested_cpus(), number("minimum_cpus"))) {
      return absl::OkStatus();
    }
    return invalid_field(field.name, "expected at least the number of CPUs that the job requests");
  }

  absl::Status plane(const JobField& field, const std::string& text) {
    return value(field, "plane=" + text);
  }

  absl::Status switches(const JobField& field, const std::string& text) {
    if (other("wait_for_switch").empty()) return value(field, text);
    const uint64_t wait_s = number("wait_for_switch");
    return value(field, absl::StrCat(text, "@", wait_s / 60, ":", wait_s % 60));
  }

  absl::Status warning_signal(const JobField& field, const std::string& text) {
    std::string whom;
    for (const std::string& word : cli::split_commas(other("kill_warning_flags"))) {
      if (word != "BATCH_JOB" && word != "RESERVATION_JOB") {
        return invalid_field("kill_warning_flags", word.substr(0, 100) + " is not supported");
      }
      whom += word[0];
    }
    return value(field, absl::StrCat(whom, whom.empty() ? "" : ":", text, "@",
                                     other("kill_warning_delay", "60")));
  }

  absl::Status own_user(const JobField& field, const std::string& text) {
    const Submitter& own = context_.submitter;
    if (text == own.user || text == absl::StrCat(own.uid)) return absl::OkStatus();
    return invalid_field(field.name, "to submit for another user, send X-SLURM-USER-NAME");
  }

  absl::Status own_group(const JobField& field, const std::string& text) {
    const Submitter& own = context_.submitter;
    if (text == own.group || text == absl::StrCat(own.gid)) return absl::OkStatus();
    return invalid_field(field.name, "a job runs with the group of your token");
  }

 private:
  absl::Status take(const JobField& field, std::string_view name, const char* text) {
    static const auto* const kOptions = new std::vector<Option>(sbatch_options());
    const auto option = std::find_if(kOptions->begin(), kOptions->end(),
                                     [name](const Option& one) { return one.name == name; });
    if (option == kOptions->end()) return absl::InternalError("sbatch has no such option");
    std::vector<std::string> warnings;
    const absl::Status taken = take_option(*option, text, &given_, &warnings);
    if (!taken.ok()) return invalid_field(field.name, taken.message());
    for (std::string& warning : warnings) {
      warnings_->push_back({std::move(warning), absl::StrCat(context_.place, field.name, "/")});
    }
    return absl::OkStatus();
  }

  std::string other(const char* name, const std::string& otherwise = "") const {
    const auto found = texts_.find(name);
    return found == texts_.end() ? otherwise : found->second;
  }

  // The number that a field begins with, and at least 1. submission_of() reports invalid ones.
  uint64_t number(const char* name) const {
    const std::string text = other(name);
    uint32_t count = 0;
    return absl::SimpleAtoi(text.substr(0, text.find_first_of("-,")), &count) ? std::max(count, 1U)
                                                                              : 1;
  }

  uint64_t least_nodes() const { return std::max(number("nodes"), number("minimum_nodes")); }

  uint64_t requested_cpus() const {
    const uint64_t tasks =
        other("tasks").empty() ? least_nodes() * number("tasks_per_node") : number("tasks");
    return tasks * number("cpus_per_task");
  }

  const FieldTexts& texts_;
  const FieldContext& context_;
  std::vector<json::Note>* const warnings_;
  Given given_;
};

using Reader = FieldReader;

// All fields of versions 0.0.40 to 0.0.46. Each is accepted in every version. If two stand for the
// same option, the later one wins.
constexpr JobField kJobFields[] = {
    // identity
    {"name", Form::kText, "job-name"},
    {"account", Form::kText, "account"},
    {"comment", Form::kText, "comment"},
    {"extra", Form::kText, "extra"},
    {"mcs_label", Form::kText, "mcs-label"},
    {"wckey", Form::kText, "wckey"},
    {"user", Form::kText, nullptr, &Reader::own_user},
    {"user_id", Form::kText, nullptr, &Reader::own_user},
    {"group_id", Form::kText, nullptr, &Reader::own_group},
    // hosts
    {"partition", Form::kText, "partition"},
    {"qos", Form::kText, "qos"},
    {"reservation", Form::kText, "reservation"},
    {"clusters", Form::kText, "clusters"},
    {"cluster_constraint", Form::kText, "cluster-constraint"},
    {"constraints", Form::kText, "constraint"},
    {"prefer", Form::kText, "prefer"},
    {"batch_features", Form::kText, "batch"},
    {"required_nodes", Form::kWords, "nodelist"},
    {"excluded_nodes", Form::kWords, "exclude"},
    {"contiguous", Form::kSwitch, "contiguous", &Reader::flag},
    {"segment_size", Form::kOptional, "segment"},
    {"required_switches", Form::kOptional, "switches", &Reader::switches},
    {"wait_for_switch", Form::kCount},
    {"temporary_disk_per_node", Form::kCount, "tmp"},
    {"reboot", Form::kSwitch, "reboot", &Reader::flag},
    {"delay_boot", Form::kCount, "delay-boot"},
    {"wait_all_nodes", Form::kSwitch, "wait-all-nodes"},
    // size
    {"minimum_nodes", Form::kCount, "nodes", &Reader::node_bound},
    {"maximum_nodes", Form::kCount, "nodes", &Reader::node_bound},
    {"nodes", Form::kText, "nodes", &Reader::node_range},
    {"tasks", Form::kCount, "ntasks"},
    {"tasks_per_node", Form::kCount, "ntasks-per-node"},
    {"tasks_per_socket", Form::kCount, "ntasks-per-socket"},
    {"tasks_per_core", Form::kCount, "ntasks-per-core"},
    {"ntasks_per_tres", Form::kCount, "ntasks-per-gpu"},
    {"cpus_per_task", Form::kCount, "cpus-per-task"},
    {"minimum_cpus_per_node", Form::kCount, "mincpus"},
    {"minimum_cpus", Form::kCount, "mincpus", &Reader::minimum_cpus},
    {"maximum_cpus", Form::kCount, nullptr, &Reader::maximum_cpus},
    {"memory_per_node", Form::kAmount, "mem"},
    {"memory_per_cpu", Form::kOptional, "mem-per-cpu"},
    {"memory_per_tres", Form::kText, "mem-per-gpu", &Reader::per_gpu},
    {"cpus_per_tres", Form::kText, "cpus-per-gpu", &Reader::per_gpu},
    {"tres_per_job", Form::kText, "gpus", &Reader::per_gpu},
    {"tres_per_node", Form::kText, "gres"},
    {"tres_per_socket", Form::kText, "gpus-per-socket"},
    {"tres_per_task", Form::kText, "tres-per-task"},
    {"licenses", Form::kText, "licenses"},
    {"oversubscribe", Form::kSwitch, "oversubscribe", &Reader::flag},
    {"exclusive", Form::kWords, nullptr, &Reader::words},
    {"shared", Form::kWords, nullptr, &Reader::words},
    {"overcommit", Form::kSwitch, "overcommit", &Reader::flag},
    {"core_specification", Form::kCount, "core-spec"},
    {"thread_specification", Form::kCount, "thread-spec"},
    {"sockets_per_node", Form::kCount, "sockets-per-node"},
    {"cores_per_socket", Form::kCount, "cores-per-socket"},
    {"threads_per_core", Form::kCount, "threads-per-core"},
    // binding and tuning
    {"distribution", Form::kText, "distribution"},
    {"distribution_plane_size", Form::kOptional, "distribution", &Reader::plane},
    {"memory_binding", Form::kText, "mem-bind"},
    {"memory_binding_type", Form::kWords, "mem-bind"},
    {"tres_bind", Form::kText, "tres-bind"},
    {"tres_freq", Form::kText, "gpu-freq"},
    {"cpu_frequency", Form::kText, "cpu-freq"},
    {"network", Form::kText, "network"},
    {"profile", Form::kWords, "profile", &Reader::respelled},
    {"account_gather_frequency", Form::kText, "acctg-freq"},
    {"container", Form::kText, "container"},
    {"container_id", Form::kText, "container-id"},
    {"burst_buffer", Form::kText, "bb"},
    {"reserve_ports", Form::kCount, "resv-ports"},
    {"resv_mpi_ports", Form::kCount, "resv-ports"},
    {"oom_kill_step", Form::kCount, "oom-kill-step"},
    // scheduling
    {"time_limit", Form::kAmount, "time"},
    {"time_minimum", Form::kOptional, "time-min"},
    {"begin_time", Form::kOptional, "begin", &Reader::time},
    {"deadline", Form::kCount, "deadline", &Reader::time},
    {"dependency", Form::kText, "dependency"},
    {"hold", Form::kSwitch, "hold", &Reader::flag},
    {"priority", Form::kAmount, "priority", &Reader::priority},
    {"nice", Form::kCount, "nice"},
    {"array", Form::kText, "array"},
    {"requeue", Form::kSwitch, nullptr, &Reader::words},
    {"kill_on_node_fail", Form::kSwitch, nullptr, &Reader::words},
    {"kill_warning_signal", Form::kText, "signal", &Reader::warning_signal},
    {"kill_warning_delay", Form::kAmount},
    {"kill_warning_flags", Form::kWords},
    {"flags", Form::kWords, nullptr, &Reader::words},
    {"hetjob_group", Form::kCount},  // the position in "jobs" decides
    // program, files and mail
    {"script", Form::kOfRequest},
    {"argv", Form::kOfRequest},
    {"environment", Form::kOfRequest},
    {"rlimits", Form::kOfRequest},
    {"current_working_directory", Form::kOfRequest},
    {"standard_input", Form::kText, "input"},
    {"standard_output", Form::kText, "output"},
    {"standard_error", Form::kText, "error"},
    {"open_mode", Form::kWords, "open-mode"},
    {"mail_type", Form::kWords, "mail-type", &Reader::respelled},
    {"mail_user", Form::kText, "mail-user"},
    // what sbatch cannot ask for
    {"admin_comment", Form::kUnsupported},
    {"allocation_node_list", Form::kUnsupported},
    {"allocation_node_port", Form::kUnsupported},
    {"container_type", Form::kUnsupported},
    {"cpu_binding", Form::kUnsupported},
    {"cpu_binding_flags", Form::kUnsupported},
    {"crontab", Form::kUnsupported},
    {"end_time", Form::kUnsupported},
    {"immediate", Form::kUnsupported},
    {"job_id", Form::kUnsupported},
    {"layout", Form::kUnsupported},
    {"max_pids", Form::kUnsupported},
    {"memory_update_delay", Form::kUnsupported},
    {"memory_update_margin", Form::kUnsupported},
    {"minimum_boards_per_node", Form::kUnsupported},
    {"minimum_sockets_per_board", Form::kUnsupported},
    {"power_flags", Form::kUnsupported},
    {"relay_io", Form::kUnsupported},
    {"runtime", Form::kUnsupported},
    {"selinux_context", Form::kUnsupported},
    {"site_factor", Form::kUnsupported},
    {"spank_environment", Form::kUnsupported},
    {"step_id", Form::kUnsupported},
    {"tasks_per_board", Form::kUnsupported},
    {"x11", Form::kUnsupported},
    {"x11_magic_cookie", Form::kUnsupported},
    {"x11_target_host", Form::kUnsupported},
    {"x11_target_port", Form::kUnsupported},
};

bool asks_for_nothing(const JsonRequest& value) {
  if (value.is_structured()) return std::all_of(value.begin(), value.end(), asks_for_nothing);
  return value.is_null() || value == false || value == 0 || value == "";
}

// Returns "" if the field is not set.
absl::StatusOr<std::string> field_text(const JobField& field, const JsonRequest& value) {
  switch (field.form) {
    case Form::kText:
    case Form::kWords: return list_text(value, field.name);
    case Form::kSwitch: return switch_text(value, field.name);
    case Form::kAmount: return amount_text(value, field.name);
    case Form::kCount:
    case Form::kOptional: {
      ASSIGN_OR_RETURN(const std::string text, amount_text(value, field.name));
      return text == "0" || text == kUnlimitedAmount ? "" : text;
    }
    case Form::kUnsupported:
      if (!asks_for_nothing(value)) return invalid_field(field.name, "this field is not supported");
      break;
    case Form::kOfRequest: break;
  }
  return "";
}

json::Kind schema_kind(const JobField& field) {
  const std::string_view name = field.name;
  if (name == "argv" || name == "environment") return json::Kind::kTexts;
  if (name == "rlimits") return json::Kind::kObject;
  switch (field.form) {
    case Form::kCount: return json::Kind::kInteger;
    case Form::kOptional:
    case Form::kAmount: return json::Kind::kOptional;
    case Form::kSwitch: return json::Kind::kBoolean;
    case Form::kWords: return json::Kind::kTexts;
    default: return json::Kind::kText;
  }
}

}  // namespace

absl::StatusOr<Given> options_of_fields(const JsonRequest& description, const FieldContext& context,
                                        std::vector<json::Note>* warnings) {
  FieldTexts texts;
  for (const auto& member : description.items()) {
    const JobField* const field =
        std::find_if(std::begin(kJobFields), std::end(kJobFields),
                     [&member](const JobField& one) { return member.key() == one.name; });
    if (field == std::end(kJobFields)) {
      RETURN_IF_ERROR(warn_of_unknown_field(member.key(), context.place, warnings));
      continue;
    }
    ASSIGN_OR_RETURN(std::string text, field_text(*field, member.value()));
    if (text.size() > kMaxFieldBytes) {
      return invalid_field(field->name, absl::StrCat("the limit is ", kMaxFieldBytes, " bytes"));
    }
    if (!text.empty()) texts[field->name] = std::move(text);
  }
  FieldReader reader(texts, context, warnings);
  for (const JobField& field : kJobFields) {
    const auto text = texts.find(field.name);
    if (text == texts.end() || (field.read == nullptr && field.option == nullptr)) continue;
    const ReadField read = field.read != nullptr ? field.read : &FieldReader::value;
    RETURN_IF_ERROR((reader.*read)(field, text->second));
  }
  RETURN_IF_ERROR(check_memory_options(reader.given()));
  return reader.given();
}

JsonRequest job_fields_schema(JsonRequest* named) {
  JsonRequest schema = JsonRequest::object({{"type", "object"}});
  for (const JobField& field : kJobFields) {
    if (field.form == Form::kUnsupported) continue;
    schema["properties"][field.name] =
        json::schema_of({schema_kind(field)}, json::kLastVersion, named);
  }
  return schema;
}

absl::StatusOr<std::string> scalar_text(const JsonRequest& value, const char* field) {
  if (value.is_null()) return "";
  if (value.is_structured()) return invalid_field(field, "expected a string or a number");
  if (value.is_number_float()) {
    const auto number = value.get<double>();
    const bool is_whole = std::abs(number) < 1e15 && std::floor(number) == number;
    if (is_whole) return absl::StrCat(static_cast<int64_t>(number));
  }
  std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (absl::StrContains(text, '\0')) return invalid_field(field, "contains a null character");
  return text;
}

absl::StatusOr<std::string> list_text(const JsonRequest& value, const char* field) {
  if (!value.is_array()) return scalar_text(value, field);
  std::vector<std::string> words;
  for (const JsonRequest& item : value) {
    ASSIGN_OR_RETURN(words.emplace_back(), scalar_text(item, field));
  }
  return absl::StrJoin(words, ",");
}

absl::StatusOr<std::string> switch_text(const JsonRequest& value, const char* field) {
  ASSIGN_OR_RETURN(std::string text, scalar_text(value, field));
  if (text.empty()) return text;
  bool on = false;
  if (!absl::SimpleAtob(text, &on)) return invalid_field(field, "expected true or false");
  return on ? "true" : "false";
}

absl::StatusOr<std::string> amount_text(const JsonRequest& value, const char* field) {
  if (!value.is_object()) return scalar_text(value, field);
  const auto member = [&value](const char* name) { return value.value(name, JsonRequest()); };
  ASSIGN_OR_RETURN(const std::string infinite, switch_text(member("infinite"), field));
  ASSIGN_OR_RETURN(const std::string set, switch_text(member("set"), field));
  if (infinite == "true") return kUnlimitedAmount;
  if (set == "false") return "";
  return scalar_text(member("number"), field);
}

absl::Status invalid_field(const char* field, absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat(field, ": ", why));
}

absl::Status warn_of_unknown_field(const std::string& name, const std::string& place,
                                   std::vector<json::Note>* warnings) {
  if (warnings->size() >= kMaxFieldWarnings) {
    return absl::InvalidArgumentError(
        absl::StrCat("too many unknown fields: the limit is ", kMaxFieldWarnings));
  }
  const std::string shown = name.substr(0, 100);
  warnings->push_back({"Ignoring unknown field \"" + shown + "\"", place + shown + "/"});
  return absl::OkStatus();
}

}  // namespace xce::slurm::rest
