#include "slurm/json/document.h"

#include <gtest/gtest.h>

#include <utility>

namespace xce::slurm::json {
namespace {

constexpr int64_t kNowMs = 1796131200000;

Job running_job() {
  Job job;
  job.id = 17;
  job.spec.name = "caf\xc3\xa9 \"\xff\"\n";
  job.spec.queue = "day";
  job.spec.time_limit_s = 90;
  job.state = JobState::kRunning;
  job.start_ms = kNowMs - 5000;
  job.allocs = {{"n1", 2, 200, {{"gpu", 1}}}};
  return job;
}

JsonRequest parsed(Content content, int version) {
  Document document;
  document.version = version;
  document.content = std::move(content);
  const std::string text = document_text(document);
  JsonRequest value = JsonRequest::parse(text);
  EXPECT_EQ(JsonRequest::parse(indented(text)), value);
  return value;
}

JsonRequest job_json(const Job& job, int version) {
  const Facts facts;
  return parsed(jobs_content({{job, "", &facts}}, version), version).at("jobs").at(0);
}

TEST(JsonDocument, TextCannotControlATerminal) {
  Job job = running_job();
  job.spec.name = "\u009b\u202e\u202c\u2066\u2069\u20ac";
  const Facts facts;
  Document document;
  document.version = kLastVersion;
  document.content = jobs_content({{job, "", &facts}}, kLastVersion);
  EXPECT_NE(document_text(document).find("\"\\u009b\\u202e\\u202c\\u2066\\u2069\u20ac\""),
            std::string::npos);
}

// Every subject with at least one item.
std::vector<Content> sample_contents(int version) {
  const Facts facts;
  const std::vector<JobRow> jobs = rows_of({running_job()}, {}, facts);
  const std::vector<Queue> queues(1);
  const std::vector<Host> hosts(1);
  ClusterStatus cluster;
  cluster.nodes.resize(2);
  std::vector<Content> all = {
      jobs_content(jobs, version),
      job_states_content(jobs, version),
      steps_content(jobs, version),
      accounted_jobs_content(jobs, version),
      cancellation_content({{"17", 17, {2021, "ended"}}}, version),
      {Subject::kSubmission},
      nodes_content(queues, hosts, facts, version),
      node_groups_content(rows_of(queues, hosts, facts), hosts, version),
      partitions_content(queues, hosts, facts, version),
      reservations_content({Reservation()}, hosts, version),
      licenses_content({License()}, version),
      pings_content(cluster, 5, version),
      statistics_content({}, version),
      shares_content({{Json::object(), "lab", "ann", {}}}, version),
      resources_content({tres_named("cpu", 1)}, version),
  };
  for (const Subject subject : {Subject::kAccounts, Subject::kAssociations, Subject::kQos,
                                Subject::kUsers, Subject::kClusters}) {
    all.push_back(accounts_content(subject, {AccountRow()}, true, version));
  }
  return all;
}

void expect_valid(const JsonRequest& value, const JsonRequest& schema, const JsonRequest& named) {
  if (schema.contains("allOf")) return expect_valid(value, schema["allOf"][0], named);
  if (schema.contains("$ref")) {
    const std::string target = schema["$ref"];
    return expect_valid(value, named.at(target.substr(target.rfind('/') + 1)), named);
  }
  const std::string type = schema.at("type");
  ASSERT_EQ(value.type_name(), type == "integer" ? "number" : type) << value;
  if (value.is_array()) {
    for (const JsonRequest& item : value) expect_valid(item, schema.at("items"), named);
  } else if (schema.contains("properties")) {
    EXPECT_EQ(value.size(), schema["properties"].size()) << value;
    for (const auto& key : schema["properties"].items()) {
      expect_valid(value.at(key.key()), key.value(), named);
    }
  }
}

TEST(JsonDocument, EveryDocumentMatchesItsSchemaInEveryVersion) {
  for (int version = kFirstVersion; version <= kLastVersion; ++version) {
    for (const Content& content : sample_contents(version)) {
      JsonRequest named = JsonRequest::object();
      const JsonRequest schema = document_schema(content.subject, version, &named);
      expect_valid(parsed(content, version), schema, named);
    }
  }
}

TEST(JsonDocument, AJobHasTheFormsThatClientsRead) {
  const JsonRequest job = job_json(running_job(), 42);
  EXPECT_EQ(job.at("name"), "caf\xc3\xa9 \"\xef\xbf\xbd\"\n");
  EXPECT_EQ(job.at("job_state").dump(), R"(["RUNNING"])");
  EXPECT_EQ(job.at("time_limit").dump(), R"({"infinite":false,"number":2,"set":true})");
  EXPECT_EQ(job.at("array_task_id").at("set"), false);
  EXPECT_EQ(job.at("job_resources").at("nodes").at("allocation").at(0).at("name"), "n1");
}

TEST(JsonDocument, KeysFollowTheVersion) {
  EXPECT_EQ(job_json(running_job(), 40).at("job_resources").at("nodes"), "n1");
  EXPECT_TRUE(job_json(running_job(), 44).contains("power"));
  EXPECT_FALSE(job_json(running_job(), 45).contains("power"));
  EXPECT_TRUE(job_json(running_job(), 45).contains("container_type"));
  EXPECT_FALSE(job_json(running_job(), 46).contains("container_type"));
  EXPECT_EQ(job_json(running_job(), 46).at("runtime").at("type"), "");
}

TEST(JsonDocument, CompletingFollowsABaseState) {
  Job job = running_job();
  job.desired = Desired::kKill;
  AttemptLog log;
  log.stop = StopCause::kCancelled;
  job.attempts = log;
  EXPECT_EQ(job_json(job, 42).at("job_state").dump(), R"(["CANCELLED","COMPLETING"])");
}

TEST(JsonDocument, AccountingHasTheQueuesBilling) {
  Facts facts;
  facts.billing_weights["day"] = "cpu=1,gres/gpu=10";
  const std::vector<JobRow> rows = {{running_job(), "", &facts}};
  const JsonRequest document = parsed(accounted_jobs_content(rows, 42), 42);
  const JsonRequest& allocated = document.at("jobs").at(0).at("tres").at("allocated");
  const JsonRequest& billing = allocated.at(allocated.size() - 2);  // before the GPUs
  EXPECT_EQ(billing.at("type"), "billing");
  EXPECT_EQ(billing.at("count"), 12);
}

TEST(JsonDocument, AListCanBeWrittenBetweenTheEnds) {
  Document document;
  document.content.subject = Subject::kJobs;
  document.warnings.push_back({"\x01", ""});
  const DocumentEnds ends = document_ends(document);
  EXPECT_EQ(JsonRequest::parse(ends.head + "1,2" + ends.tail).at("jobs").dump(), "[1,2]");
}

TEST(JsonDocument, AReleaseSelectsItsNewestVersion) {
  EXPECT_EQ(version_of({24, 11}), 42);
  EXPECT_EQ(version_of({26, 11}), 46);
  EXPECT_EQ(release_for(46, {24, 11}).number(), 2611);
  EXPECT_EQ(release_for(42, {26, 5}).year, 26);
}

}  // namespace
}  // namespace xce::slurm::json
