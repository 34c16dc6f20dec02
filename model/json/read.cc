// Requests from JSON. Strict: a key that is not understood is refused by name.
#include <algorithm>

#include "absl/strings/match.h"
#include "common/base/json_depth.h"
#include "model/codes/fractions.h"
#include "model/json/forms.h"
#include "model/json/pools.h"
#include "model/types/array_spec.h"
#include "model/types/job_queues.h"

namespace xce {

#define XCE_JOB_KEY(member) json_field("JobSpec", #member, false).name,
#define XCE_OPTION_KEY(member) \
  json_field("JobOptions", #member, std::is_same_v<decltype(JobOptions::member), int64_t>).name,
#define XCE_QUEUE_KEY(member) json_field("Queue", #member, false).name,
#define XCE_LIMIT_KEY(member, Name) json_field("Limits", #member, false).name,
#define XCE_RESERVATION_KEY(member) \
  json_field("Reservation", #member, std::is_same_v<decltype(Reservation::member), int64_t>).name,
std::vector<std::string> reservation_change_keys() {
  return {XCE_RESERVATION_CHANGES(XCE_RESERVATION_KEY)};
}
std::vector<std::string> job_change_keys() {
  return {XCE_JOB_CHANGES(XCE_JOB_KEY, XCE_OPTION_KEY)};
}
std::vector<std::string> queue_change_keys() { return {XCE_QUEUE_CHANGES(XCE_QUEUE_KEY)}; }
std::vector<std::string> limit_change_keys() { return {XCE_LIMITS_FIELDS(XCE_LIMIT_KEY)}; }

namespace {

constexpr size_t kMostBytes = 16 << 20;  // of a request
constexpr int kMostDepth = 8;            // of lists and objects in each other

// Reads those of the members that are given; a bit for each, by its place among the names. Null is
// given, too, where it means none.
template <typename T>
uint64_t read_changes(const std::vector<std::string>& names, const JsonRequest& from,
                      JsonReader* in, T* to) {
  uint64_t mask = 0;
  each_json_field(*to, [&](const JsonField& field, auto& member) {
    if constexpr (std::is_same_v<std::decay_t<decltype(member)>, Rare<JobOptions>>) {
      JobOptions options = member;
      mask |= read_changes(names, from, in, &options);
      member = std::move(options);
      return;
    }
    const auto at = std::find(names.begin(), names.end(), field.name);
    if (at == names.end()) return;
    if (in->read_member(field, &member) || (field.is(kNone) && from.contains(field.name)))
      mask |= uint64_t{1} << (at - names.begin());
  });
  return mask;
}

[[noreturn]] void refuse_no_change(const std::vector<std::string>& names) {
  throw BadRequest(code::kNoChangeRequested(absl::StrJoin(names, ", ")));
}

void check_names(const char* key, const std::vector<std::string>& names) {
  if (std::find(names.begin(), names.end(), "") != names.end())
    throw BadRequest(code::kEmptyNameInList(key));
}

template <typename T>
T read_one(const JsonRequest& from, const JsonField& field) {
  JsonReader in(from);
  T value = T();
  in.read_member(field, &value);
  in.finish();
  return value;
}

// "queue" may be a list with commas.
void read_queues(JobSpec* spec) {
  if (spec->queue.find(',') != std::string::npos && !spec->options->queues.empty())
    throw BadRequest(code::kInvalidJsonValue("queue", "must be one name if queues is given"));
  if (!split_queues(spec)) throw BadRequest(code::kEmptyNameInList("queue"));
  check_names("queues", spec->options->queues);
}

// What runs: a command with its arguments, or a script with those for it.
void read_body(JsonReader* in, JobSpec* spec) {
  JobBody body;
  std::vector<std::string> command;
  in->read_fields(&body);
  in->read_member({"command"}, &command);
  if (command.empty() && body.script.empty())
    throw BadRequest(code::kCommandOrScriptMissing());
  if (!command.empty() && !body.script.empty())
    throw BadRequest(code::kCommandWithScript());
  if (!command.empty() && !body.args.empty())
    throw BadRequest(code::kArgsWithCommand());
  if (!command.empty() && command[0].empty())
    throw BadRequest(code::kEmptyProgramName());
  if (!body.script.empty() && !absl::StartsWith(body.script, "#!"))
    throw BadRequest(code::kScriptWithoutInterpreter());
  for (const std::string& pair : body.env)
    if (pair.find('=') == std::string::npos || pair[0] == '=')
      throw BadRequest(code::kMalformedEnvEntry(pair.substr(0, 100)));
  if (!command.empty()) {
    if (spec->name.empty()) spec->name = command[0].substr(command[0].rfind('/') + 1);
    body.args = std::move(command);
  }
  spec->body = std::make_shared<const JobBody>(std::move(body));
}

// "0-99%4" or [0, 1, 5]: the indices, ascending, each once.
void read_array(JsonReader* in, JobSpec* spec) {
  const JsonRequest* const from = in->find("array");
  if (from == nullptr) return;
  std::vector<uint32_t> indices;
  if (from->is_string()) {
    absl::StatusOr<ArraySpec> array = parse_array_spec(from->get<std::string>());
    if (!array.ok()) throw BadRequest(code::kMalformedArray(array.status().message()));
    indices = std::move(array->indices);
    if (spec->array_limit == 0) spec->array_limit = array->limit;
  } else {
    JsonForm<std::vector<uint32_t>>::read({"array"}, *from, &indices);
  }
  if (indices.empty()) throw BadRequest(code::kArrayWithoutIndices());
  std::sort(indices.begin(), indices.end());
  indices.erase(std::unique(indices.begin(), indices.end()), indices.end());
  spec->array = std::move(indices);
}

}  // namespace

JsonReader::JsonReader(const JsonRequest& from, const std::string& what) : from_(from) {
  if (!from.is_object()) throw BadRequest(code::kInvalidJsonValue(what, "must be a JSON object"));
}

const JsonRequest* JsonReader::find(const std::string& key) {
  known_.insert(key);
  const auto it = from_.find(key);
  return it == from_.end() || it->is_null() ? nullptr : &*it;
}

void JsonReader::finish() const {
  for (const auto& [key, value] : from_.items())
    if (known_.count(key) == 0)
      throw BadRequest(code::kUnknownJsonKey(key.substr(0, 100), absl::StrJoin(known_, ", ")));
}

JsonRequest parse_request(const char* text) {
  const std::string_view all = text == nullptr || *text == '\0' ? "{}" : text;
  if (all.size() > kMostBytes)
    throw BadRequest(code::kJsonTooLarge(all.size(), kMostBytes));
  if (is_json_deeper_than(all, kMostDepth)) throw BadRequest(code::kJsonTooDeep(kMostDepth));
  JsonRequest out = JsonRequest::parse(all, nullptr, /*allow_exceptions=*/false);
  if (out.is_discarded()) throw BadRequest(code::kMalformedJson());
  return out;
}

template <typename T>
T read_json(const JsonRequest& from) {
  T to;
  JsonForm<T>::read({"the request"}, from, &to);
  return to;
}
template HostControl read_json(const JsonRequest&);
template HostWeight read_json(const JsonRequest&);
template JobControl read_json(const JsonRequest&);
template MemberControl read_json(const JsonRequest&);
template OutputRequest read_json(const JsonRequest&);
template ApiToken read_json(const JsonRequest&);
template ServiceControl read_json(const JsonRequest&);

void read_gpu_fraction(const JsonRequest& from, JobSpec* to) {
  const double ppm = from.is_number() ? from.get<double>() * kWholeDevicePpm : 0;
  if (ppm < kMinFractionPpm || ppm > kWholeDevicePpm - 1)
    throw BadRequest(code::kGpuFractionOutOfRange());
  std::vector<Gres> gres = to->gres;
  auto gpu = std::find_if(gres.begin(), gres.end(), [](const Gres& g) { return is_gpu(g.name); });
  if (gpu == gres.end()) gpu = gres.insert(gpu, {"gpu", 1});
  gpu->fraction_ppm = to_ppm(from.get<double>());
  to->gres = std::move(gres);
}

JobSpec read_submission(const JsonRequest& from) {
  JsonReader in(from);
  JobSpec spec;
  in.read_fields(&spec);
  read_body(&in, &spec);
  read_array(&in, &spec);
  read_queues(&spec);
  in.finish();
  if (!spec.work_dir.empty() && spec.work_dir[0] != '/' && spec.work_dir[0] != '~')
    throw BadRequest(code::kWorkDirNotAbsolute());
  for (const Dependency& dependency : spec.dependencies)
    if ((dependency.job == 0) != (dependency.kind == DependencyKind::kSingleton))
      throw BadRequest(code::kDependencyJobIdMismatch());
  return spec;
}

void read_spec_fields(const JsonRequest& from, JobSpec* spec) {
  JsonReader in(from);
  in.read_fields(spec);
  read_queues(spec);
  in.finish();
}

JobQuery read_job_query(const JsonRequest& from) {
  JsonReader in(from);
  JobQuery query;
  in.read_fields(&query.filter);
  in.read_member({"stale_ok"}, &query.stale_ok);
  in.finish();
  return query;
}

JobControl read_job_change(const JsonRequest& from) {
  JsonReader in(from);
  JobControl control;
  control.action = JobAction::kModify;
  in.read_member({"ids"}, &control.ids);
  in.read_member({"whole_array"}, &control.whole_array);
  control.modify_mask = read_changes(job_change_keys(), from, &in, &control.modify);
  in.finish();
  if (control.modify_mask == 0) refuse_no_change(job_change_keys());
  read_queues(&control.modify);
  for (const auto& [key, text] :
       {std::pair{"name", &control.modify.name}, {"queue", &control.modify.queue}})
    if (text->empty() && in.find(key) != nullptr)
      throw BadRequest(code::kInvalidJsonValue(key, "must not be empty"));
  return control;
}

QueueControl read_queue_control(const JsonRequest& from) {
  JsonReader in(from);
  QueueControl control;
  in.read_member({"action"}, &control.action);
  in.read_member({"name"}, &control.queue.name);
  const bool settings =
      control.action == QueueAction::kCreate || control.action == QueueAction::kUpdate;
  uint64_t mask = settings ? read_changes(queue_change_keys(), from, &in, &control.queue) : 0;
  if (settings && read_changes({"no_requeue"}, from, &in, &control.queue) != 0)
    mask |= bit_of(QueueChange::requeue);
  in.finish();
  if (control.queue.name.empty()) throw BadRequest(code::kQueueNameMissing());
  check_names("allowed_users", control.queue.allowed_users);
  check_names("allowed_groups", control.queue.allowed_groups);
  if (control.action != QueueAction::kUpdate) return control;
  if (mask == 0) refuse_no_change(queue_change_keys());
  if ((mask & 1 << 5) != 0 && !control.queue.is_default)
    throw BadRequest(code::kDefaultQueueUnset());
  set_changes(mask, &control);
  return control;
}

ReservationControl read_reservation_control(const JsonRequest& from) {
  auto control = read_json<ReservationControl>(from);
  if (control.action != ReservationAction::kUpdate) return control;
  JsonReader in(from);
  control.mask = read_changes(reservation_change_keys(), from, &in, &control.reservation);
  if (control.mask == 0) refuse_no_change(reservation_change_keys());
  return control;
}

LimitControl read_limit_control(const JsonRequest& from) {
  JsonReader in(from);
  LimitControl control;
  bool reset = false;
  in.read_member({"user"}, &control.user);
  in.read_member({"reset"}, &reset);
  control.mask = read_changes(limit_change_keys(), from, &in, &control.limits);
  in.finish();
  if (control.mask == 0 && !reset) refuse_no_change(limit_change_keys());
  if (control.mask != 0 && reset) throw BadRequest(code::kLimitsWithReset());
  return control;
}

PolicyControl read_policy_control(const JsonRequest& from) {
  JsonReader in(from);
  PolicyControl control;
  Policy& policy = control.policy;
  control.complete = true;
  // A program that was written for 0.4 sends none of these, and must not reset them.
  for (const char* key :
       {"guaranteed_cpus", "guaranteed_gpus", "parent_shares", "preempts", "min_run_s"})
    control.with_preemption = control.with_preemption || from.contains(key);
  for (const char* key :
       {"max_gres", "guaranteed_gres", "each_account", "max_gres_per_user", "max_gres_per_account",
        "daily_limit", "monthly_limit", "coordinators"})
    control.with_resource_limits = control.with_resource_limits || from.contains(key);
  for (const char* key : {"job_budgets", "queue_limits", "deny_on_limit", "min_nodes",
                          "min_job_cpus", "min_job_gpus"})
    control.with_job_limits = control.with_job_limits || from.contains(key);
  in.read_member({"remove"}, &control.remove);
  in.read_member({"reset_used"}, &control.reset_used);
  in.read_member({"modify_index"}, &policy.modify_index);
  if (!in.read_member({"kind"}, &policy.kind))
    throw BadRequest(code::kPolicyKindMissing());
  switch (policy.kind) {
    case PolicyKind::kAssociation: in.read_fields(&policy.association); break;
    case PolicyKind::kQos: in.read_fields(&policy.qos); break;
    case PolicyKind::kLicense: in.read_fields(&policy.license); break;
    case PolicyKind::kTopology: {
      Topology topology;
      in.read_fields(&topology);
      policy.topology = std::move(topology);
      break;
    }
    case PolicyKind::kScheduling: {
      Scheduling scheduling;
      in.read_fields(&scheduling);
      policy.scheduling = std::move(scheduling);
      break;
    }
    case PolicyKind::kPool: {
      Pool pool;
      in.read_fields(&pool);
      policy.pool = std::move(pool);
      // The controllers compare only modify_index, which is the stricter condition.
      if (in.find("definition_digest") != nullptr && policy.modify_index == 0)
        refuse({"definition_digest"}, "can be used only with modify_index");
      break;
    }
  }
  in.finish();
  return control;
}

PoolControl read_pool_control(const JsonRequest& from) {
  JsonReader in(from);
  const JsonRequest* const action = in.find("action");
  const auto is = [action](const char* word) { return action != nullptr && *action == word; };
  if (!is("drain") && !is("notice") && !is("adopt") && !is("forget"))
    refuse({"action"}, "must be one of drain, notice, adopt, forget");
  InstanceChange change;
  in.read_fields(&change);
  in.finish();
  if (change.host.empty()) refuse({"host"}, "must not be empty");
  if (is("adopt") == change.pool.empty())
    refuse({"pool"}, "must be given for adopt, and for no other action");
  if (!change.reason.empty() && !is("drain") && !is("notice"))
    refuse({"reason"}, "can be used only with drain and notice");
  return {0, {std::move(change)}};
}

JobId read_id(const JsonRequest& from) { return read_one<JobId>(from, {"id", kFromOne}); }
std::string read_user(const JsonRequest& from) { return read_one<std::string>(from, {"user"}); }
void read_nothing(const JsonRequest& from) { JsonReader(from).finish(); }

}  // namespace xce
