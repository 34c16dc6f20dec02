// The schemas of what JSON shows and takes, from the same lists.
#include "model/json/access.h"
#include "model/json/forms.h"
#include "model/json/pools.h"

namespace xce {
namespace {

Json all_required(Json schema) {
  Json names = Json::array();
  for (const auto& [name, property] : schema["properties"].items()) names.push_back(name);
  schema["required"] = std::move(names);
  return schema;
}

template <typename T>
Json written() {
  Json properties = Json::object();
  describe_fields<T>(&properties);
  return all_required(object_schema(std::move(properties)));
}

template <typename T>
Json changes(const std::vector<std::string>& names) {
  Json all = Json::object(), properties = Json::object();
  describe_fields<T>(&all);
  for (const std::string& name : names) properties[name] = all[name];
  return object_schema(std::move(properties));
}

Json type(const char* name, const char* words = "", bool nullable = false) {
  Json out = {{"type", name}};
  if (*words != '\0') out["description"] = words;
  if (nullable) out["nullable"] = true;
  return out;
}

Json list_of(Json items) { return {{"type", "array"}, {"items", std::move(items)}}; }

Json job_schema() {
  Json out = written<Job>();
  Json& properties = out["properties"];
  properties["tasks"] =
      type("integer",
           "number of array tasks that this row represents. Tasks that have not started can be "
           "combined into one row; their job IDs are consecutive, starting at this row's 'id'");
  properties["indices"] = type("string",
                               "array indices of the tasks in this row, such as 2-499; a long list "
                               "is truncated and ends with \"...\"; null for a single job",
                               true);
  properties["hosts"] = list_of(type("string"));
  properties["attempts"] = list_of(written<Attempt>());
  properties["attempts"]["description"] =
      "the job's current attempt and up to 500 earlier ones, of which the last 20 keep their "
      "reason. Job listings and events leave this field empty unless the job has been "
      "restarted";
  properties["lost_time_ms"] =
      type("integer",
           "time lost to restarts, in milliseconds. This includes time spent waiting to restart "
           "and run time that no checkpoint had saved");
  properties["useful_share"] = type("number",
                                    "fraction (0 to 1) of the job's elapsed time that was not lost "
                                    "to restarts. Elapsed time is measured from when the job first "
                                    "started until it ended or last reported progress. Null if the "
                                    "job never started",
                                    true);
  describe_fields<JobSpec>(&properties);
  out = all_required(std::move(out));
  describe_fields<JobBody>(&out["properties"]);  // only of one job
  out["properties"]["env"] = list_of(type("string"));
  Json& part_hosts = out["properties"]["part_hosts"] = list_of(list_of(type("string")));
  part_hosts["description"] =
      "hosts of each part; only in a job with parts. The lists are empty unless the job has all "
      "its hosts";
  return out;
}

Json submission_schema() {
  Json out = changes<JobSpec>({});
  Json& properties = out["properties"];
  describe_fields<JobSpec>(&properties);
  describe_fields<JobBody>(&properties);
  properties["command"] = list_of(type("string"));
  properties["command"]["description"] =
      "program to run and its arguments; set either this or script";
  properties["sheet"] =
      type("string",
           "text of a sample sheet, as CSV or TSV. The job becomes an array with one task per row, "
           "and a column such as 'sample' sets the variable XCE_ROW_SAMPLE");
  properties["array"] = {
      {"description",
       "array indices: \"0-9\", \"1,3,5\", \"0-99%4\" (at most 4 at once), or a list of numbers"},
      {"oneOf", {type("string"), list_of({{"type", "integer"}, {"minimum", 0}})}}};
  return out;
}

Json new_service_schema() {
  Json out = submission_schema();
  Json& properties = out["properties"];
  for (const char* own : {"name", "uid", "gid", "submit_key"}) properties.erase(own);
  properties["replicas"] = type("integer", "number of replicas; default: unchanged, or 1");
  properties["ready_path"] = type(
      "string", "path that a ready replica answers with success; default: it only has to listen");
  properties["allowed_users"] = list_of(type("string"));
  properties["allowed_users"]["description"] =
      "users who may call the service, besides its owner; default: unchanged, or none";
  return out;
}

Json limit_use_schema() {
  Json limits = Json::object();
  describe_fields<Limits>(&limits);
  Json properties = {{"user", type("string", "user name, or \"*\" for the total over all users")}};
  for (const auto& [name, limit] : limits.items()) {
    properties[name] = all_required(object_schema(
        {{"used", type("integer")},
         {"limit", type("integer", "value of the limit; null if there is no limit", true)}}));
    if (limit.contains("description")) properties[name]["description"] = limit["description"];
  }
  return all_required(object_schema(std::move(properties)));
}

template <typename T>
Json policy_schema(const char* kind) {
  Json properties = {{"kind", {{"type", "string"}, {"enum", {kind}}}}};
  describe_fields<T>(&properties);
  properties["modify_index"] = type("integer");
  return all_required(object_schema(std::move(properties)));
}

// As pools_json() writes it.
Json pool_schema() {
  Json phases = Json::object();
  for (const InstancePhase phase : kPoolPhases) phases[name_of(phase)] = type("integer");
  Json instance = {{"host", type("string")},
                   {"state", JsonForm<HostState>::schema({})},
                   {"running_jobs", type("integer")}};
  describe_fields<Instance>(&instance);

  Json out = policy_schema<Pool>("pool");
  Json& status = out["properties"]["status"];
  Json& more = status["properties"];
  more["backing_off"] = type("boolean", "whether the pool starts no host until retry_time");
  more["at_spending_limit"] = type("boolean", "whether a spending limit covers no further host");
  more["phases"] = all_required(object_schema(std::move(phases)));
  more["phases"]["description"] = "number of hosts in each phase";
  more["instances"] = list_of(all_required(object_schema(std::move(instance))));
  status = all_required(std::move(status));
  out["properties"]["modify_index"] =
      type("integer", "increases when the definition or the status changes");
  out["properties"]["definition_digest"] =
      type("string", "changes when the definition changes, but not with the status");
  return all_required(std::move(out));
}

Json array_schema() {
  const Json counts = {{"type", "object"}, {"additionalProperties", {{"type", "integer"}}}};
  Json states = counts, exit_codes = counts, failed = list_of(type("integer"));
  states["description"] = "number of tasks in each state; states without tasks are left out";
  exit_codes["description"] = "number of finished tasks for each exit code";
  failed["description"] = "indices of the tasks that did not succeed, at most 1000";
  Json group = {
      {"cause", type("string", "such as memory, time, launch, cancelled, exit:3 or signal:11")},
      {"tasks", type("integer", "number of tasks")},
      {"indices", type("string", "their array indices, such as 2-4,7")},
      {"reason", type("string", "reason of one of these tasks, as an example")}};
  describe_code("reason", &group);
  Json failures = list_of(all_required(object_schema(std::move(group))));
  failures["description"] = "the tasks that did not succeed, by cause, the largest group first";
  return all_required(object_schema(
      {{"id", type("integer", "ID of the array")},
       {"name", type("string")},
       {"user", type("string")},
       {"queue", type("string")},
       {"state", type("string",
                      "overall state of the array. An unfinished array takes the most active state "
                      "among its tasks, in the order RUNNING, STARTING, SUSPENDED, PENDING, HELD. "
                      "A finished array is COMPLETED if all tasks succeeded; otherwise it takes "
                      "the worst outcome among its tasks")},
       {"tasks", type("integer", "number of tasks that the cluster still has records of")},
       {"limit", type("integer", "maximum number of array tasks running at once; 0: no limit")},
       {"states", states},
       {"submit_time", type("string", "", true)},
       {"start_time", type("string", "when the first task started", true)},
       {"end_time",
        type("string", "when the last task ended; null until all tasks have ended", true)},
       {"exit_codes", exit_codes},
       {"failed", failed},
       {"failed_truncated",
        type("boolean", "true if 'failed' is incomplete; list the array's jobs to get all")},
       {"failures", failures},
       {"modify_index", type("integer", "highest modify_index among the array's tasks")}}));
}

Json notice_properties() {
  Json notice = Json::object();
  describe_code("reason", &notice);
  return {{"notices", list_of(type("string"))},
          {"notice_codes", list_of(all_required(object_schema(std::move(notice))))}};
}

Json with_period_and_notices(const Json& properties) {
  Json out = {{"since_time", type("string", "start of the period that the report covers")},
              {"until_time", type("string", "its end, which is not included")}};
  out.update(notice_properties());
  out.update(properties);
  return out;
}

Json report_schema() {
  Json row = {{"kind", {{"type", "string"}, {"enum", {"usage", "account_total", "total"}}}}};
  for (const char* name : {"account", "parent", "user", "queue"}) row[name] = type("string");
  for (const char* name : {"depth", "jobs", "attempts", "wait_s", "mean_wait_s", "max_wait_s"}) {
    row[name] = type("integer");
  }
  for (const char* name : {"used_s", "failed_s", "preempted_s"}) {
    row[name] = type("object", "seconds by resource, such as cpu, gres/gpu or mem (in MiB)");
    row[name]["additionalProperties"] = type("integer");
  }
  row["pool_cost"] = type("number", "cost of the hosts of pools; used_s has their time as pool/hosts");
  row = all_required(object_schema(std::move(row)));
  return all_required(
      object_schema(with_period_and_notices({{"total", row}, {"rows", list_of(row)}})));
}

// `keys` name a row, and `measures` are its figures with their descriptions.
Json site_report_schema(const std::vector<const char*>& keys, const Json& measures,
                        bool has_attempts, bool has_hosts) {
  const auto figures = [&](Json properties) {
    if (has_attempts) properties["attempts"] = type("integer");
    for (const auto& [name, words] : measures.items()) {
      const std::string text =
          words.get<std::string>() + "; seconds by resource, such as cpu, gres/gpu or mem (in MiB)";
      properties[name] = type("object", text.c_str());
      properties[name]["additionalProperties"] = type("number");
    }
    return all_required(object_schema(std::move(properties)));
  };
  Json row = figures(Json::object());
  for (const char* key : keys) row["properties"][key] = type("string", "only if grouped by it");
  Json out = {{"total", figures(Json::object())}, {"rows", list_of(std::move(row))}};
  if (has_hosts) out["hosts"] = list_of(figures({{"host", type("string")}}));
  out["intervals"] =
      list_of(figures({{"since_time", type("string")}, {"until_time", type("string")}}));
  out["intervals"]["description"] = "the total by hour, or by day for more than eight days";
  return all_required(object_schema(with_period_and_notices(out)));
}

Json utilization_schema() {
  return site_report_schema({"pool", "queue"},
                            {{"capacity_s", "the sum of the other parts"},
                             {"allocated_s", "held by jobs"},
                             {"idle_s", "free for any job"},
                             {"reserved_s", "free, in a reservation"},
                             {"maintenance_s", "free, in a reservation for maintenance"},
                             {"drained_s", "free, on a drained, faulty or rebooting host"},
                             {"down_s", "on an unreachable host"},
                             {"powering_s", "on a host that its pool was starting or stopping"},
                             {"unknown_s", "while no controller served"}},
                            /*has_attempts=*/false, /*has_hosts=*/false);
}

Json efficiency_schema() {
  return site_report_schema({"account", "user", "queue"},
                            {{"allocated_s", "held by attempts while they were measured"},
                             {"used_s", "CPU time, busy GPU time, and peak memory times run time"}},
                            /*has_attempts=*/true, /*has_hosts=*/false);
}

Json failures_schema() {
  return site_report_schema({"account", "user", "queue"},
                            {{"lost_s", "the sum of the causes"},
                             {"host_s", "lost to a failed host or GPU"},
                             {"restart_s", "lost to a requeue or retry"},
                             {"preemption_s", "lost to preemption"},
                             {"failure_s", "lost by jobs that failed or timed out for good"}},
                            /*has_attempts=*/true, /*has_hosts=*/true);
}

Json host_history_schema() {
  Json out = notice_properties();
  out["periods"] = list_of(written<HostPeriod>());
  return all_required(object_schema(std::move(out)));
}

// What a correction and the request for one have in common.
Json correction_properties() {
  Json seconds = type("object", "change in seconds by resource, as in a report; negative: a credit");
  seconds["additionalProperties"] = type("integer");
  return {{"account", type("string", "empty for jobs without an account")},
          {"user", type("string")},
          {"queue", type("string")},
          {"qos", type("string", "QOS whose budgets are corrected too; empty: none")},
          {"seconds", std::move(seconds)},
          {"reason", type("string")},
          {"key", type("string", "a repetition with the same key changes nothing")}};
}

Json correction_schema() {
  Json properties = correction_properties();
  properties["number"] = type("integer");
  properties["time"] = type("string", "when the correction was made");
  properties["author"] = type("string");
  properties["since_time"] = type("string", "start of the corrected period; null: none", true);
  properties["until_time"] = type("string", "its end; null: the time of the correction", true);
  return all_required(object_schema(std::move(properties)));
}

Json new_correction_schema() {
  Json properties = correction_properties();
  for (const char* name : {"month", "year", "since", "until"}) {
    properties[name] = type("string", "the period, as for a report; the default is all time");
  }
  Json out = object_schema(std::move(properties));
  out["required"] = {"user", "queue", "seconds", "reason"};
  return out;
}

}  // namespace

void describe_code(const std::string& name, Json* properties) {
  const std::string of = "stable code of " + name + ", for programs; null if it has none";
  append(properties, name + "_code", type("string", of.c_str(), true));
  Json arguments = type("object", "arguments of that code, by name");
  arguments["additionalProperties"] = type("string");
  append(properties, name + "_arguments", std::move(arguments));
}

Json json_schemas() {
  Json queue = changes<Queue>(queue_change_keys());
  for (const char* list : {"allowed_users", "allowed_groups", "allowed_accounts", "allowed_qos"})
    queue["properties"][list]["format"] = "limit";  // a request may say "all"
  Json new_queue = queue;
  new_queue["properties"]["name"] = {{"type", "string"}, {"minLength", 1}, {"maxLength", 64}};
  new_queue["required"] = {"name"};
  const Json reservation = changes<Reservation>(reservation_change_keys());
  Json new_reservation = reservation;
  new_reservation["properties"]["name"] = new_queue["properties"]["name"];
  new_reservation["required"] = {"name"};
  return {{"Job", job_schema()},
          {"Array", array_schema()},
          {"Host", written<Host>()},
          {"Queue", written<Queue>()},
          {"Reservation", written<Reservation>()},
          {"Association", policy_schema<Association>("association")},
          {"Qos", policy_schema<Qos>("qos")},
          {"License", policy_schema<License>("license")},
          {"Topology", policy_schema<Topology>("topology")},
          {"Pool", pool_schema()},
          {"User", written<User>()},
          {"Access", access_schema()},
          {"Token", written<ApiToken>()},
          {"Service", written<ServiceRecord>()},
          {"NewService", new_service_schema()},
          {"LimitUse", limit_use_schema()},
          {"Report", report_schema()},
          {"Utilization", utilization_schema()},
          {"Efficiency", efficiency_schema()},
          {"Failures", failures_schema()},
          {"HostHistory", host_history_schema()},
          {"Correction", correction_schema()},
          {"NewCorrection", new_correction_schema()},
          {"Cluster", written<ClusterStatus>()},
          {"Submission", submission_schema()},
          {"JobChange", changes<JobSpec>(job_change_keys())},
          {"NewQueue", new_queue},
          {"QueueChange", queue},
          {"NewReservation", new_reservation},
          {"ReservationChange", reservation},
          {"LimitsChange", changes<Limits>(limit_change_keys())}};
}

}  // namespace xce
