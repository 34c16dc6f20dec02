// Every field of the schema is in JSON, under the names that the schemas promise; requests are
// understood, or refused with what to do.
#include "model/json/json.h"

#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "model/json/array_description.h"
#include "model/json/pools.h"
#include "model/types/array_spec.h"
#include "model/wire/by_fields.h"
#include "model/wire/testing/fill.h"

namespace xce {
namespace {

// Sets each field of the schema's struct in turn: what `show` makes of it must differ from that of
// nothing. A field that is new is found here without any change, unless it is kept from JSON.
template <typename Struct, typename Show>
void expect_every_field(const std::set<std::string>& hidden, const Show& show) {
  capnp::MallocMessageBuilder nothing;
  const Json empty = show(nothing.initRoot<Struct>().asReader());
  for (const auto field : capnp::Schema::from<Struct>().getFields()) {
    const std::string name = field.getProto().getName().cStr();
    bool seen = false;
    for (uint64_t seed = 0; seed < 50 && !seen; ++seed) {
      capnp::MallocMessageBuilder message;
      auto from = message.initRoot<Struct>();
      wire::Filler(seed, 3, 10).fill(from, name.c_str());
      seen = show(from.asReader()) != empty;
    }
    EXPECT_EQ(seen, hidden.count(name) == 0) << name;
  }
}

template <typename T>
constexpr auto as_json = [](auto from) {
  T value;
  wire::read_fields(from, &value);
  return json_of(value);
};

// An ended task of an array: only such a job has all that a job can have.
Json job_with(wire::Job::Reader from) {
  Job job = wire::read_job(from);
  job.state = from.getState() == wire::JobState::PENDING ? JobState::kFailed : job.state;
  if (job.array_id == 0) job.array_id = 7;
  return json_of(job, true);
}

// With one host. The totals are shown as they are stored.
Json pool_with(const Pool& pool) {
  Policy policy;
  policy.kind = PolicyKind::kPool;
  Pool named = pool;
  named.name += "p";
  policy.pool = named;
  Instance instance;
  instance.phase = InstancePhase::kRunning;
  instance.pool = named.name;
  Host host;
  host.instance_of_pool = instance;
  return pools_json({policy}, {host}, pool.status.counted_ms).at(0);
}
constexpr auto as_pool = [](auto from) { return pool_with(wire::read<Pool>(from)); };

TEST(Json, HasEveryFieldOfAPoolAndAnInstance) {
  expect_every_field<wire::Pool>({}, as_pool);
  expect_every_field<wire::PoolStatus>({}, [](auto from) {
    Pool pool;
    wire::read_fields(from, &pool.status);
    return pool_with(pool);
  });
  expect_every_field<wire::Instance>({"hostKey", "plannedShare"}, as_json<Instance>);
}

TEST(Json, HasEveryFieldOfTheSchema) {
  expect_every_field<wire::Job>(  // of one job
      {"indices", "version", "compatibility", "slurmRules", "behindOthers", "keptMeanings",
       "byVerdict", "restores", "ownArrayId"},
      job_with);
  expect_every_field<wire::JobSpec>({"bodyHash"},
                                    [](auto from) { return json_of(wire::read_spec(from)); });
  expect_every_field<wire::Host>(
      {"instance", "outboxApplied", "unfenced", "completing", "joinedTerm", "lastLaunchFailed",
       "launchEvidence", "launchDrainEndMs"},
      as_json<Host>);
  expect_every_field<wire::HostAttrs>(
      {"bootId", "workerId", "dataDirId", "hasProlog", "hasEpilog", "ownLocation"}, [](auto from) {
        Host host;
        wire::read_fields(from, &host.attrs);
        return json_of(host);
      });
  expect_every_field<wire::Queue>({"graceTimeIsNotice"}, as_json<Queue>);
  expect_every_field<wire::Reservation>({"compatibility"}, as_json<Reservation>);
  expect_every_field<wire::User>({}, as_json<User>);
  expect_every_field<wire::LimitUse>({}, as_json<LimitUse>);
  expect_every_field<wire::ClusterStatus>({"founderId", "restoredMs", "compatibility", "baseRelease"},
                                          as_json<ClusterStatus>);
}

// ---- the schemas --------------------------------------------------------------------------------

void expect_conforms(const Json& value, const Json& schema, const std::string& where) {
  if (value.is_null()) {
    EXPECT_TRUE(schema.value("nullable", false)) << where;
    return;
  }
  const std::string type = schema.value("type", "");
  EXPECT_EQ(type, value.is_object()           ? "object"
                  : value.is_array()          ? "array"
                  : value.is_string()         ? "string"
                  : value.is_boolean()        ? "boolean"
                  : value.is_number_integer() ? "integer"
                  : value.is_number_float()   ? "number"
                                              : "?")
      << where;
  if (value.is_array())
    for (const Json& item : value) expect_conforms(item, schema["items"], where + "[]");
  if (!value.is_object() || !schema.contains("properties")) return;
  for (const auto& [name, member] : value.items()) {
    ASSERT_TRUE(schema["properties"].contains(name)) << where << "." << name;
    expect_conforms(member, schema["properties"][name], where + "." + name);
  }
  for (const Json& name : schema.value("required", Json::array()))
    EXPECT_TRUE(value.contains(name.get<std::string>())) << where << "." << name;
}

template <typename Struct, typename Show>
void expect_described(const char* name, const Show& show) {
  const Json schemas = json_schemas();
  for (uint64_t seed = 0; seed < 50; ++seed) {
    capnp::MallocMessageBuilder message;
    auto from = message.initRoot<Struct>();
    if (seed > 0) wire::Filler(seed, 3, 10).fill(from);
    expect_conforms(show(from.asReader()), schemas[name], name);
  }
}

TEST(Json, AJobWrittenAsTextEqualsItsTree) {
  for (uint64_t seed = 0; seed < 50; ++seed) {
    capnp::MallocMessageBuilder message;
    auto from = message.initRoot<wire::Job>();
    wire::Filler(seed, 3, 10).fill(from);
    Job job = wire::read_job(from.asReader());
    if (seed % 2 == 0) job.spec.name = "a \"b\"\\\n\x7f\xff \xc2\x9b \xe2\x80\xae \xc3\xa9";
    for (const bool full : {false, true}) {
      std::string text;
      append_json_text(job, full, &text);
      EXPECT_EQ(text, json_text(json_of(job, full))) << seed;
    }
  }
}

TEST(Json, TextHasNoControlCharacters) {
  const Json value = "\x1b\u009b\u00a0\u0080";
  EXPECT_EQ(json_text(value), "\"\\u001b\\u009b\u00a0\\u0080\"");
  EXPECT_EQ(Json::parse(json_text(value)), value);
}

TEST(Json, IsAsTheSchemasSay) {
  expect_described<wire::Job>("Job", [](auto from) { return json_of(wire::read_job(from), true); });
  expect_described<wire::Job>("Job",
                              [](auto from) { return json_of(wire::read_job(from), false); });
  expect_described<wire::Host>("Host", as_json<Host>);
  expect_described<wire::Queue>("Queue", as_json<Queue>);
  expect_described<wire::Reservation>("Reservation", as_json<Reservation>);
  expect_described<wire::Pool>("Pool", as_pool);
  expect_described<wire::User>("User", as_json<User>);
  expect_described<wire::ClusterStatus>("Cluster", as_json<ClusterStatus>);
  expect_described<wire::LimitUse>("LimitUse", as_json<LimitUse>);
  expect_described<wire::Job>("Array", [](auto from) {
    ArrayDescription array;
    Job task = wire::read_job(from);
    task.tasks %= 100'001;  // no array is larger
    array.add(task);
    return array.json();
  });
}

// ---- jobs ---------------------------------------------------------------------------------------

Job bare_job() {
  Job job;
  job.id = 17;
  job.spec.name = "sim";
  job.submit_ms = 1000;
  return job;
}

TEST(Json, AJobThatWaits) {
  const Json j = json_of(bare_job(), false);
  EXPECT_EQ(j["id"], 17);
  EXPECT_EQ(j["state"], "PENDING");
  EXPECT_EQ(j["submit_time"], "1970-01-01T00:00:01.000Z");
  EXPECT_TRUE(j["start_time"].is_null());
  EXPECT_TRUE(j["exit_code"].is_null());
  EXPECT_TRUE(j["array_id"].is_null());
  EXPECT_TRUE(j["array_index"].is_null());
  EXPECT_TRUE(j["indices"].is_null());
  EXPECT_TRUE(j["step_of"].is_null());
  EXPECT_EQ(j["tasks"], 1);
  EXPECT_EQ(j["cpus"], 1);
  EXPECT_EQ(j["hosts"], Json::array());
  EXPECT_FALSE(j.contains("script"));
}

TEST(Json, AReasonHasItsCodeAndArgumentsBesideIt) {
  Job job = bare_job();
  job.allocs = {Alloc()};
  job.state = JobState::kFailed;
  job.reason = CodedText("words", "no_such_array", {"7"});
  Json j = json_of(job, true);
  ArrayDescription array;
  array.add(job);
  const Json whole = array.json();
  for (const Json& holder : Json::array({j, j["attempts"].at(0), whole["failures"].at(0)})) {
    EXPECT_EQ(holder.at("reason"), "words");
    EXPECT_EQ(holder.at("reason_code"), "no_such_array");
    EXPECT_EQ(holder.at("reason_arguments").dump(), R"({"array":"7"})");
  }
  job.reason = CodedText("words", "from_a_newer_release", {"a", "b"});
  EXPECT_EQ(json_of(job, false)["reason_arguments"].dump(), R"({"0":"a","1":"b"})");
  job.reason = "words";
  j = json_of(job, false);
  EXPECT_TRUE(j.at("reason_code").is_null());
  EXPECT_EQ(j.at("reason_arguments").dump(), "{}");
}

TEST(Json, AnEndedTaskInFull) {
  Job job = bare_job();
  Alloc alloc;
  alloc.host = "n1";
  alloc.gres = {{"gpu", 2, {0, 3}}};
  job.allocs = {alloc};
  job.array_id = 15;
  job.array_index = 2;
  job.state = JobState::kKilled;
  job.exit_code = 137;
  job.exit_signal = 9;
  job.spec.umask = kUmaskGiven | 027;
  job.spec.body = std::make_shared<const JobBody>(JobBody{"#!/bin/sh\n", {"a", "b c"}, {"A=1"}});
  const Json j = json_of(job, true);
  EXPECT_EQ(j["exit_code"], 137);
  EXPECT_EQ(j["exit_signal"], 9);
  EXPECT_EQ(j["array_id"], 15);
  EXPECT_EQ(j["hosts"], Json::array({"n1"}));
  EXPECT_EQ(j["allocations"][0]["gres"]["gpu"], 2);
  EXPECT_EQ(j["allocations"][0]["gres_indices"]["gpu"], Json::array({0, 3}));
  EXPECT_EQ(j["umask"], "027");
  EXPECT_EQ(j["script"], "#!/bin/sh\n");
  EXPECT_EQ(j["args"], Json({"a", "b c"}));
  std::set<std::string> keys;
  for (const auto& [key, value] : j.items()) EXPECT_TRUE(keys.insert(key).second) << key;
}

TEST(Json, OnlyAJobWithPartsListsItsHostsByPart) {
  Job job;
  EXPECT_FALSE(json_of(job, false).contains("part_hosts"));
  JobOptions options;
  options.parts = {JobPart{1}, JobPart{2}};
  job.spec.options = options;
  job.spec.nodes = 3;
  EXPECT_EQ(json_of(job, false)["part_hosts"].dump(), "[[],[]]");
  job.allocs = {{"c", 1, 0, {}}, {"a", 1, 0, {}}, {"b", 1, 0, {}}};
  EXPECT_EQ(json_of(job, false)["part_hosts"].dump(), R"([["c"],["a","b"]])");
  job.allocs = {{"c", 1, 0, {}}, {"b", 1, 0, {}}};
  AttemptLog log;
  log.dropped_allocs = std::vector<Alloc>{{"a", 1, 0, {}}};
  log.dropped_places = std::vector<uint32_t>{1};
  job.attempts = log;
  EXPECT_EQ(json_of(job, false)["part_hosts"].dump(), R"([["c"],["b"]])");
}

TEST(Json, WaitingTasksOfAnArray) {
  Job job = bare_job();
  job.tasks = 4;
  job.indices = TaskIndices(std::vector<IndexRange>{{1, 3, 1}, {10, 5, 5}});
  const Json j = json_of(job, false);
  EXPECT_EQ(j["tasks"], 4);
  EXPECT_EQ(j["indices"], "1-3,10");
}

TEST(Json, BrokenUtf8IsReplacedRatherThanThrown) {
  Job job = bare_job();
  job.spec.name = "\xff";
  EXPECT_NE(json_text(json_of(job, false)).find("\xef\xbf\xbd"), std::string::npos);
}

TEST(Json, Events) {
  Job job = bare_job();
  job.spec.dependencies = std::vector<Dependency>(300, {DependencyKind::kAfterOk, 5});
  const Json event = json_of(7, Event(job));
  EXPECT_EQ(event["kind"], "job");
  EXPECT_EQ(event["revision"], 7);
  EXPECT_EQ(event["job"]["id"], 17);
  EXPECT_EQ(event["job"]["dependencies"].size(), 100u) << "many streams keep them";
  EXPECT_TRUE(event.value("dependencies_truncated", false));
  EXPECT_FALSE(json_of(7, Event(bare_job())).contains("dependencies_truncated"));
  EXPECT_EQ(json_of(8, Event(JobRemoved{3, 9})),
            Json({{"kind", "job_removed"}, {"revision", 8}, {"id", 3}, {"tasks", 9}}));
  EXPECT_EQ(json_of(8, Event(HostRemoved{"h"}))["name"], "h");
  EXPECT_EQ(json_of(8, Gap{8})["kind"], "gap");
  EXPECT_TRUE(json_of(8, Wakeup{}).is_null());
  EXPECT_TRUE(json_of(8, Event(OutboxApplied{"h", 1})).is_null());
}

// ---- arrays -------------------------------------------------------------------------------------

Job task(uint32_t index, JobState state, int64_t start_ms, int64_t end_ms, int32_t code) {
  Job job;
  job.id = 5 + index;
  job.array_id = 5;
  job.array_index = index;
  job.state = state;
  job.start_ms = start_ms;
  job.end_ms = end_ms;
  job.exit_code = code;
  job.modify_index = index;
  return job;
}

TEST(Array, IsTheSumOfItsTasks) {
  ArraySummary sum;
  EXPECT_TRUE(sum.empty());
  sum.add(task(0, JobState::kCompleted, 2000, 3000, 0));
  sum.add(task(1, JobState::kFailed, 1000, 9000, 3));
  Json got = sum.json();
  EXPECT_EQ(got["state"], "FAILED");
  EXPECT_EQ(got["start_time"], "1970-01-01T00:00:01.000Z");
  EXPECT_EQ(got["end_time"], "1970-01-01T00:00:09.000Z");
  EXPECT_EQ(got["failed"], Json::array({1}));
  EXPECT_EQ(got["failed_truncated"], false);
  EXPECT_EQ(got["exit_codes"], Json({{"0", 1}, {"3", 1}}));
  sum.add(task(2, JobState::kPending, 0, 0, 0));
  sum.add(task(3, JobState::kRunning, 4000, 0, 0));
  got = sum.json();
  EXPECT_EQ(got["state"], "RUNNING");
  EXPECT_TRUE(got["end_time"].is_null()) << "it goes on";
  EXPECT_EQ(got["states"], Json({{"PENDING", 1}, {"RUNNING", 1}, {"COMPLETED", 1}, {"FAILED", 1}}));
  EXPECT_EQ(got["id"], 5);
  EXPECT_EQ(got["modify_index"], 3);
  EXPECT_EQ(got["tasks"], 4);
  sum.add(task(4, JobState::kLost, 0, 4000, 0));
  EXPECT_EQ(sum.json()["exit_codes"], Json({{"0", 1}, {"3", 1}})) << "what never ran has none";
}

TEST(Array, ARowOfManyTasksCountsThemAll) {
  ArraySummary sum;
  sum.add(task(0, JobState::kCompleted, 1, 2, 0));
  EXPECT_EQ(sum.json()["state"], "COMPLETED");
  Job killed = task(1, JobState::kKilled, 0, 3000, 0);
  killed.tasks = 5000;  // of which a list tells the first ranges
  killed.indices = TaskIndices(std::vector<IndexRange>{{1, 3, 1}, {10, 3, 5}, {100, 4000, 1}});
  sum.add(killed);
  const Json got = sum.json();
  EXPECT_EQ(got["tasks"], 5001);
  EXPECT_EQ(got["states"], Json({{"COMPLETED", 1}, {"KILLED", 5000}}));
  ASSERT_EQ(got["failed"].size(), 1000u) << "no more are named";
  EXPECT_EQ(got["failed_truncated"], true);
  for (int i = 0; i < 6; ++i) EXPECT_EQ(got["failed"][i], (std::vector{1, 2, 3, 10, 15, 20})[i]);
  EXPECT_EQ(got["end_time"], "1970-01-01T00:00:03.000Z");
}

TEST(Array, SpecsInWords) {
  EXPECT_EQ(parse_array_spec("5,1,3,1")->indices, (std::vector<uint32_t>{1, 1, 3, 5}));
  EXPECT_EQ(parse_array_spec("0-9:3")->indices, (std::vector<uint32_t>{0, 3, 6, 9}));
  EXPECT_EQ(parse_array_spec("4294967295")->indices, (std::vector<uint32_t>{4294967295}));
  EXPECT_EQ(parse_array_spec("4294967290-4294967295")->indices.size(), 6u);
  EXPECT_EQ(parse_array_spec("1-3%2")->limit, 2u);
  for (const char* text : {"", ",", "a", "3-1", "1-", "-1", "1:2", "0-9:0", "0-9%0", "0-9%",
                           "0-100000", "4294967296", "0-4294967295", "1-2-3", " 1", "+1"})
    EXPECT_FALSE(parse_array_spec(text).ok()) << text;
}

// ---- requests -----------------------------------------------------------------------------------

TEST(Request, ASubmissionOfACommand) {
  const JobSpec spec = read_submission(parse_request(
      R"({"command": ["/bin/sleep", "10"], "env": {"B": "2", "A": "1"}, "cpus": 2, "memory_mb": 64,
          "time_limit_s": 60, "queue": "q", "gres": {"gpu": 1}, "hold": true, "priority": -5,
          "dependencies": [{"kind": "afterok", "job_id": 1}, {"kind": "singleton"}],
          "umask": "027", "name": null, "array": [5, 1, 5]})"));
  EXPECT_EQ(spec.name, "sleep");
  EXPECT_EQ(spec.body->args, (std::vector<std::string>{"/bin/sleep", "10"}));
  EXPECT_EQ(spec.body->env.list(), (std::vector<std::string>{"A=1", "B=2"}));
  EXPECT_EQ(spec.priority, -5);
  EXPECT_EQ(spec.umask, kUmaskGiven | 027);
  EXPECT_EQ(spec.array.get(), (std::vector<uint32_t>{1, 5}));
  ASSERT_EQ(spec.dependencies.size(), 2u);
  EXPECT_EQ(spec.dependencies[0].kind, DependencyKind::kAfterOk);
  EXPECT_EQ(spec.dependencies[0].job, 1u);
  EXPECT_EQ(spec.gres[0].count, 1u);
  // The same request, written otherwise, is the same job; another one is not.
  const auto understood = [](const char* text) {
    return json_of(read_submission(parse_request(text)));
  };
  const Json one = understood(R"({"command": ["sleep", "1"], "env": {"A": "1"}})");
  EXPECT_EQ(understood(R"({"env": ["A=1"], "cpus": 1, "command": ["sleep", "1"]})"), one);
  EXPECT_NE(understood(R"({"command": ["sleep", "2"], "env": {"A": "1"}})"), one);
}

TEST(Request, ASubmissionOfAScriptAndInsideAJob) {
  const JobSpec spec = read_submission(parse_request(
      R"({"script": "#!/bin/sh\necho \u0000", "args": ["x"], "array": "0-2%2", "step_of": 17,
          "step_hosts": ["n1", "n2"]})"));
  EXPECT_EQ(spec.body->script.size(), 16u) << "a script may hold a zero byte";
  EXPECT_EQ(spec.array.get(), (std::vector<uint32_t>{0, 1, 2}));
  EXPECT_EQ(spec.array_limit, 2u);
  ASSERT_NE(spec.step, nullptr);
  EXPECT_EQ(spec.step->job, 17u);
  EXPECT_EQ(spec.step->hosts, (std::vector<std::string>{"n1", "n2"}));
}

std::string refusal(const std::string& text) {
  try {
    read_submission(parse_request(text.c_str()));
    return "";
  } catch (const BadRequest& bad) {
    return bad.what();
  }
}

TEST(Request, RefusalsSayWhatToDo) {
  const std::pair<const char*, const char*> cases[] = {
      {"{", "not valid JSON"},
      {"[]", "must be a JSON object"},
      {R"({"command": [[[[[[[[[[["x"]]]]]]]]]]]})", "more than 8 levels deep"},
      {"null", "must be a JSON object"},
      {"", "nothing to run"},
      {R"({"comand": ["x"], "command": ["y"]})",
       "there is no 'comand' here; the known keys are account, admin_comment, all_memory"},
      {R"({"body_hash": 1, "command": ["y"]})", "there is no 'body_hash'"},
      {R"({"command": "x"})", "command must be a list"},
      {R"({"command": [""]})", "empty"},
      {R"({"command": ["x"], "script": "#!/bin/sh"})", "not both"},
      {R"({"command": ["x"], "args": ["y"]})", "'args' can be used only with 'script'"},
      {R"({"script": "echo"})", "#!"},
      {R"({"command": ["x"], "array": "9-1"})", "neither an index nor a range"},
      {R"({"command": ["x"], "array": "0-200000"})", "more than 100000"},
      {R"({"command": ["x"], "array": []})", "at least one index"},
      {R"({"command": ["x"], "array": [-1]})", "array must be a whole number from 0 to 4294967295"},
      {R"({"command": ["x"], "cpus": 0})", "cpus must be a whole number from 1 to 4294967295"},
      {R"({"command": ["x"], "cpus": 1.5})", "cpus"},
      {R"({"command": ["x"], "cpus": 99999999999})", "cpus"},
      {R"({"command": ["x"], "priority": -2147483649})", "priority"},
      {R"({"command": ["x"], "warn_signal": 65})", "from 0 to 64"},
      {R"({"command": ["x"], "hold": 1})", "hold must be true or false"},
      {R"({"command": ["x"], "umask": "8"})", "octal"},
      {R"({"command": ["x"], "env": ["A"]})", "KEY=VALUE"},
      {R"({"command": ["x"], "env": {"": "v"}})", "KEY=VALUE"},
      {R"({"command": ["x\u0000y"]})", "zero byte"},
      {R"({"command": ["x"], "gres": {"a\u0000": 1}})", "zero byte"},
      {R"({"command": ["x"], "step_hosts": ["n1"]})", "step_of"},
      {R"({"command": ["x"], "work_dir": "tmp"})", "absolute"},
      {R"({"command": ["x"], "dependencies": [{"kind": "afterok"}]})", "job_id"},
      {R"({"command": ["x"], "dependencies": [{"kind": "x", "job_id": 1}]})", "after, afterok"},
  };
  for (const auto& [text, says] : cases)
    EXPECT_NE(refusal(text).find(says), std::string::npos) << text << ": " << refusal(text);
  EXPECT_NE(
      refusal(R"({"script": "#!)" + std::string(1 << 20, 'x') + "\"}").find("the limit is 1048576"),
      std::string::npos);
  EXPECT_NE(refusal(std::string(1 << 20, '[')).find("more than 8 levels deep"), std::string::npos);
  EXPECT_NE(refusal(std::string(17 << 20, ' ')).find("the limit is 16777216"), std::string::npos);
  EXPECT_NE(refusal(R"({"name": ")" + std::string(2000, 'x') + "\"}").find("the limit is 1024"),
            std::string::npos);
}

TEST(Request, AQueueWithCommasNamesSeveral) {
  const JobSpec spec = read_submission(parse_request(R"({"command": ["a"], "queue": "x,y,x"})"));
  EXPECT_EQ(spec.queue, "x");
  EXPECT_EQ(spec.options->queues, (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(read_job_change(parse_request(R"({"queue": "x,y"})")).modify.options->queues.size(), 2U);
  EXPECT_THROW(read_job_change(parse_request(R"({"queue": "x,"})")), BadRequest);
}

TEST(Request, APolicyWithoutTheKeysOf05KeepsTheirValues) {
  const auto replaces_them = [](const char* text) {
    return read_policy_control(parse_request(text)).with_preemption;
  };
  EXPECT_FALSE(replaces_them(R"({"kind": "qos", "name": "high"})"));
  EXPECT_TRUE(replaces_them(R"({"kind": "qos", "name": "high", "preempts": []})"));
}

TEST(Request, FiltersAndChanges) {
  const JobQuery query = read_job_query(parse_request(
      R"({"states": ["PENDING", "running"], "user": "u", "limit": 5, "descending": true,
          "since_time": "2026-01-31T08:00:00Z", "until_time": "2026-02-01T08:00:00+01:00"})"));
  EXPECT_EQ(query.filter.states, 1u << 0 | 1u << 3);
  EXPECT_EQ(query.filter.since_ms, 1769846400000);
  EXPECT_EQ(query.filter.until_ms, 1769929200000);
  EXPECT_EQ(read_job_query(parse_request(R"({"states": ["ended"]})")).filter.states, 0x3e0u);
  EXPECT_THROW(read_job_query(parse_request(R"({"states": ["ODD"]})")), BadRequest);
  EXPECT_THROW(read_job_query(parse_request(R"({"since_time": "yesterday"})")), BadRequest);

  const JobControl job =
      read_job_change(parse_request(R"({"ids": [3], "time_limit_s": 0, "name": "n"})"));
  EXPECT_EQ(job.modify_mask, 6u);
  EXPECT_EQ(job.ids, std::vector<JobId>{3});
  for (const char* bad : {R"({"ids": [3]})", R"({"ids": [3], "user": "u"})", R"({"name": ""})"})
    EXPECT_THROW(read_job_change(parse_request(bad)), BadRequest) << bad;

  const QueueControl queue = read_queue_control(parse_request(
      R"({"action": "update", "name": "q", "max_time_s": 0, "allowed_users": ["ann"],
          "allowed_groups": [], "preemptible": false, "max_running": null, "priority": null})"));
  EXPECT_EQ(queue.mask, 1228u) << "what is not given stays; null lifts a limit";
  EXPECT_EQ(queue.queue.allowed_users, std::vector<std::string>{"ann"});
  for (const char* bad : {R"({"action": "update", "name": "q"})",
                          R"({"action": "update", "name": "q", "default": false})",
                          R"({"action": "create", "priority": 1})",
                          R"({"action": "stop", "name": "q", "priority": 1})",
                          R"({"action": "update", "name": "q", "allowed_users": [""]})"})
    EXPECT_THROW(read_queue_control(parse_request(bad)), BadRequest) << bad;

  EXPECT_EQ(read_limit_control(parse_request(R"({"user": "ann", "jobs": 5, "bytes": 0})")).mask,
            3u);
  EXPECT_EQ(read_limit_control(parse_request(R"({"user": "*", "reset": true})")).mask, 0u);
  EXPECT_THROW(read_limit_control(parse_request(R"({"user": "*"})")), BadRequest);

  const auto host =
      read_json<HostControl>(parse_request(R"({"action": "remove_lost", "name": "h"})"));
  EXPECT_EQ(host.action, HostAction::kRemoveLost);
  EXPECT_EQ(read_json<HostControl>(parse_request(R"({"action": "cancel_reboot"})")).action,
            HostAction::kCancelReboot);
  EXPECT_EQ(read_json<HostControl>(parse_request(R"({"action": "fenced"})")).action,
            HostAction::kFenced);
  EXPECT_THROW(read_json<HostControl>(parse_request(R"({"action": "give_up"})")), BadRequest);
  const auto member = read_json<MemberControl>(parse_request(R"({"action": "transfer", "id": 2})"));
  EXPECT_EQ(member.node_id, 2u);
}

}  // namespace
}  // namespace xce
