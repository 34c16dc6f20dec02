// Values to JSON, with what a struct's members say only together.
#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/base/utf8.h"
#include "model/fit/parts.h"
#include "model/json/forms.h"
#include "model/types/attempt_numbers.h"
#include "model/types/attempts.h"

namespace xce {
namespace {

constexpr size_t kMostFailed = 1000;            // of an array's tasks, by name
constexpr size_t kMostEventDependencies = 100;  // of a job's; the job itself has all

bool ended_after_running(const Job& job) {
  return is_ended(job.state) && (job.start_ms != 0 || job.exit_code != 0);
}

std::string indices_of(const Job& job) {
  return text_of(job.indices.get().part(job.indices_at, job.tasks, kShownRanges), job.tasks);
}

// A summary lists the attempts only if there is more than the job's own fields show.
template <typename To>
void write_attempts(const Job& job, bool full, To* to) {
  Json attempts = Json::array();
  if (full || !job.attempts->earlier.empty())
    attempts = JsonForm<std::vector<Attempt>>::write({}, attempts_of(job));
  append(to, "attempts", std::move(attempts));
  const int64_t known_ms = last_known_ms(job);
  append(to, "lost_time_ms", time_lost_ms(job, known_ms));
  const std::optional<double> share = useful_share(job, known_ms);
  append(to, "useful_share", share ? Json(*share) : Json());
}

Job with_number_for_id(Job job) {
  job.attempt = attempt_number(job);
  return job;
}

template <typename To>
void write_job(const Job& job, bool full, To* to) {
  if (job.attempts->skipped_ids == 0)
    write_fields(job, to);
  else
    write_fields(with_number_for_id(job), to);
  append(to, "tasks", job.tasks);
  append(to, "indices", job.tasks > 1 ? Json(indices_of(job)) : Json());
  Json hosts = Json::array();
  for (const Alloc& alloc : job.allocs) hosts.push_back(alloc.host);
  append(to, "hosts", std::move(hosts));
  if (fit::has_parts(job.spec)) append(to, "part_hosts", Json(fit::hosts_of_parts(job)));
  write_attempts(job, full, to);
  write_fields(job.spec, to);
  if (full) write_fields(job.spec.body == nullptr ? JobBody{} : *job.spec.body, to);
}

template <typename To>
void append_code(const std::string& name, const CodedText& value, To* to) {
  const std::vector<std::string> keys = argument_keys(value);
  Json arguments = Json::object();
  for (size_t i = 0; i < keys.size(); ++i) append(&arguments, keys[i], value.arguments()[i]);
  append(to, name + "_code", value.code().empty() ? Json() : Json(value.code()));
  append(to, name + "_arguments", std::move(arguments));
}

// What an event says beside its kind and revision.
struct EventWriter {
  Json* to;

  Json* begin(const char* kind) {
    (*to)["kind"] = kind;
    return to;
  }
  void named(const char* kind, const std::string& name) { (*begin(kind))["name"] = name; }

  void operator()(const Event& event) { std::visit(*this, event); }
  void operator()(const Job& job) {
    if (job.spec.dependencies.size() <= kMostEventDependencies) {
      (*begin("job"))["job"] = json_of(job, false);
      return;
    }
    Job fewer = job;
    std::vector<Dependency> first = job.spec.dependencies;
    first.resize(kMostEventDependencies);
    fewer.spec.dependencies = std::move(first);
    operator()(fewer);
    (*to)["dependencies_truncated"] = true;
  }
  void operator()(const JobRemoved& removed) {
    (*begin("job_removed"))["id"] = removed.id;
    (*to)["tasks"] = removed.tasks;
  }
  void operator()(const Host& host) { (*begin("host"))["host"] = json_of(host); }
  void operator()(const HostRemoved& removed) { named("host_removed", removed.name); }
  void operator()(const Queue& queue) { (*begin("queue"))["queue"] = json_of(queue); }
  void operator()(const QueueRemoved& removed) { named("queue_removed", removed.name); }
  void operator()(const Reservation& reservation) {
    named("reservation", reservation.name);
    (*to)["reservation"] = json_of(reservation);
  }
  void operator()(const ReservationRemoved& removed) { named("reservation_removed", removed.name); }
  void operator()(const Policy& policy) { (*begin("policy"))["policy"] = json_of(policy); }
  void operator()(const PolicyRemoved& removed) {
    (*begin("policy_removed"))["policy"] = json_of(removed.policy);
  }
  void operator()(const Gap&) { begin("gap"); }
  template <typename Other>
  void operator()(const Other&) {}  // daemons' business
};

}  // namespace

std::vector<std::string> argument_keys(const CodedText& value) {
  std::vector<std::string> keys;
  if (value.arguments().empty()) return keys;
  if (const CodeRow* const row = find_code(value.code()))
    for (const std::string_view name : argument_names(*row)) keys.emplace_back(name);
  while (keys.size() < value.arguments().size()) keys.push_back(std::to_string(keys.size()));
  keys.resize(value.arguments().size());
  return keys;
}

void write_code(const std::string& name, const CodedText& value, Json* to) {
  append_code(name, value, to);
}

void write_code(const std::string& name, const CodedText& value, ObjectText* to) {
  append_code(name, value, to);
}

bool lacks_value(const Job& job, const JsonField& field) {
  if (field.name == "array_index") return job.array_id == 0;
  if (field.name == "exit_code") return !ended_after_running(job);
  return field.name == "exit_signal" && (!is_ended(job.state) || job.exit_signal == 0);
}

template <typename T>
Json json_of(const T& value) {
  return JsonForm<T>::write({}, value);
}
template Json json_of(const Host&);
template Json json_of(const HostPeriod&);
template Json json_of(const Instance&);
template Json json_of(const Queue&);
template Json json_of(const Reservation&);
template Json json_of(const User&);
template Json json_of(const ApiToken&);
template Json json_of(const ServiceRecord&);
template Json json_of(const ClusterStatus&);
template Json json_of(const OutputChunk&);

Json json_of(const Job& job, bool full) {
  Json out = Json::object();
  out.get_ref<Json::object_t&>().reserve(128);  // keys are copied when it grows
  write_job(job, full, &out);
  return out;
}

void append_json_text(const Job& job, bool full, std::string* out) {
  ObjectText object(out);
  write_job(job, full, &object);
  object.close();
}

Json json_of(const JobSpec& spec) {
  Json out = Json::object();
  write_fields(spec, &out);
  if (spec.body != nullptr) write_fields(*spec.body, &out);
  append(&out, "array", spec.array.get());
  return out;
}

Json json_of(const Policy& policy) {
  Json out = {{"kind", name_of(policy.kind)}};
  switch (policy.kind) {
    case PolicyKind::kAssociation: write_fields(policy.association, &out); break;
    case PolicyKind::kQos: write_fields(policy.qos, &out); break;
    case PolicyKind::kLicense: write_fields(policy.license, &out); break;
    case PolicyKind::kTopology: write_fields(policy.topology.get(), &out); break;
    case PolicyKind::kPool: write_fields(policy.pool.get(), &out); break;
    case PolicyKind::kScheduling: write_fields(policy.scheduling.get(), &out); break;
  }
  append(&out, "modify_index", policy.modify_index);
  return out;
}

Json json_of(const LimitUse& use) {
  Json limits = Json::object(), used = Json::object(), out = {{"user", use.user}};
  write_fields(use.limits, &limits);
  write_fields(use.used, &used);
  for (const auto& [name, limit] : limits.items())
    out[name] = Json{{"used", used[name]}, {"limit", limit == 0 ? Json() : limit}};
  return out;
}

Json json_of(const Gres& gres) { return {{"name", gres.name}, {"count", gres.count}}; }

Json json_of(const Submitted& submitted, bool array) {
  return {{"id", submitted.job},
          {"array_id", array ? Json(submitted.job) : Json()},
          {"count", std::max(1U, submitted.count)},
          {"existing", submitted.existing}};
}

Json json_of(Index revision, const Push& push) {
  Json out = {{"kind", nullptr}, {"revision", revision}};
  std::visit(EventWriter{&out}, push);
  return out["kind"].is_null() ? Json() : out;
}

// ---- arrays -------------------------------------------------------------------------------------

void ArraySummary::add(const Job& row) {
  if (empty()) first_ = row;
  tasks_ += row.tasks;
  states_[row.state] += row.tasks;
  modify_index_ = std::max(modify_index_, row.modify_index);
  if (row.start_ms != 0 && (start_ms_ == 0 || row.start_ms < start_ms_)) start_ms_ = row.start_ms;
  if (!is_ended(row.state)) return;
  ended_ += row.tasks;
  end_ms_ = std::max(end_ms_, row.end_ms);
  if (ended_after_running(row)) ++exit_codes_[row.exit_code];
  if (row.state == JobState::kCompleted) return;
  if (row.tasks == 1) failed_.push_back(row.array_index);
  const TaskIndices& indices = row.indices;
  for (uint32_t i = 0; row.tasks > 1 && i < row.tasks && row.indices_at + i < indices.size() &&
                       failed_.size() < kMostFailed;
       ++i)
    failed_.push_back(indices.at(row.indices_at + i));
  failed_.resize(std::min(failed_.size(), kMostFailed));
}

Json ArraySummary::json() const {
  // The first of these that any task is in, is the array's.
  constexpr JobState kLiveliest[] = {JobState::kRunning,  JobState::kStarting, JobState::kSuspended,
                                     JobState::kPending,  JobState::kHeld,     JobState::kLost,
                                     JobState::kTimeout,  JobState::kFailed,   JobState::kKilled,
                                     JobState::kCompleted};
  const auto state = std::find_if(std::begin(kLiveliest), std::end(kLiveliest),
                                  [&](JobState one) { return states_.count(one) > 0; });
  Json states = Json::object(), exit_codes = Json::object();
  for (const auto& [one, tasks] : states_) states[name_of(one)] = tasks;
  for (const auto& [code, tasks] : exit_codes_) exit_codes[std::to_string(code)] = tasks;
  const auto completed = states_.find(JobState::kCompleted);
  const uint64_t failed = ended_ - (completed == states_.end() ? 0 : completed->second);
  const JsonField time{"", kMoment};
  return {{"id", first_.array_id},
          {"name", first_.spec.name},
          {"user", first_.spec.user},
          {"queue", first_.spec.queue},
          {"state", name_of(state == std::end(kLiveliest) ? JobState::kPending : *state)},
          {"tasks", tasks_},
          {"limit", first_.spec.array_limit},
          {"states", states},
          {"submit_time", write_number(time, first_.submit_ms, false)},
          {"start_time", write_number(time, start_ms_, false)},
          {"end_time", write_number(time, ended_ == tasks_ ? end_ms_ : 0, false)},
          {"exit_codes", exit_codes},
          {"failed", failed_},
          {"failed_truncated", failed > failed_.size()},
          {"modify_index", modify_index_}};
}

std::string json_text(const Json& json, bool indented) {
  std::string text = json.dump(indented ? 2 : -1, ' ', false, Json::error_handler_t::replace);
  if (text.find('\xc2') == std::string::npos && text.find('\xe2') == std::string::npos) return text;
  // JSON allows the control characters U+0080 to U+009F and the bidirectional overrides and isolates
  // as they are, but terminals obey them.
  std::string out;
  for (std::string_view rest = text; !rest.empty();) {
    const auto [code_point, bytes] = utf8::decode(rest);  // dump() has replaced invalid bytes
    if (bytes > 1 && (utf8::is_control(code_point) || utf8::is_bidi_override(code_point)))
      absl::StrAppend(&out, "\\u", absl::Hex(code_point, absl::kZeroPad4));
    else
      out += rest.substr(0, bytes);
    rest.remove_prefix(bytes);
  }
  return out;
}

}  // namespace xce
