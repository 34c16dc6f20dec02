#include "slurm/rest/update_fields.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"

namespace xce::slurm::rest {
namespace {

absl::StatusOr<JobUpdateRequest> job_update_of(const std::string& fields) {
  return read_job_update(JsonRequest::parse("{" + fields + "}"), "17", 1796131200500);
}

absl::StatusOr<NodeUpdateRequest> node_update_of(const std::string& fields) {
  return read_node_update(JsonRequest::parse("{" + fields + "}"), "n1");
}

JobControl control_of_fields(const std::string& fields) {
  return job_update_of(fields).value().update.for_job({});
}

TEST(UpdateFields, EveryFieldOfAJobHasAnEffectOrAWarning) {
  const JsonRequest examples = JsonRequest::parse(R"({"current_working_directory": "/work",
      "dependency": "afterok:3", "hold": true, "requeue": false, "tres_per_node": "gres/gpu:2"})");
  JsonRequest named;
  const JsonRequest schema = job_update_schema(&named);
  for (const auto& field : schema.at("properties").items()) {
    const std::string& name = field.key();
    if (name == "job_id" || name == "maximum_nodes") continue;  // they need another field
    const auto asked =
        job_update_of('"' + name + "\":" + examples.value(name, JsonRequest("2")).dump());
    ASSERT_TRUE(asked.ok()) << name << ": " << asked.status();
    EXPECT_TRUE(asked->update.for_job({}).modify_mask != 0 || asked->holds ||
                !asked->warnings.empty())
        << name;
  }
}

TEST(UpdateFields, OnlyTheFieldsThatAreSetChange) {
  const JobControl control = control_of_fields(R"("job_id": 17, "name": null, "comment": "",
      "time_limit": {"set": true, "number": 9}, "memory_per_node": {"set": false}, "nice": 0)");
  EXPECT_EQ(control.modify_mask, bit_of(JobChange::time_limit_s) | bit_of(JobChange::comment) |
                                     bit_of(JobChange::priority));
  EXPECT_EQ(control.modify.time_limit_s, 540U);
  EXPECT_EQ(control_of_fields(R"("begin_time": 1800000000)").modify.options->begin_ms,
            int64_t{1800000000} * 1000);
  EXPECT_EQ(
      control_of_fields(R"("minimum_nodes": 2, "maximum_nodes": 3)").modify.options->max_nodes, 3U);
  EXPECT_TRUE(job_update_of(R"("priority": {"infinite": true})").value().releases);
}

TEST(UpdateFields, AJobsFieldThatCannotBeHonoredIsRefused) {
  for (const auto& [fields, start] :
       {std::pair(R"("name": "a", "array_task_id": 0)", "array_task_id:"),
        {R"("name": "a", "job_id": 18)", "job_id:"},
        {R"("job": {"name": "a"})", "job:"},
        {R"("script": "x")", "script:"},
        {R"("time_limit": "+5")", "time_limit:"},
        {R"("begin_time": "now+60")", "begin_time:"},
        {R"("nice": 1, "priority": 5)", "nice:"},
        {R"("hold": false, "priority": 0)", "hold:"},
        {R"("maximum_nodes": 2)", "maximum_nodes:"},
        {R"("name": "a", "time_limit": {"set": true})", "time_limit:"},
        {R"("name": "a", "hold": "")", "hold:"},
        {R"("name": null)", "specify"}}) {
    const absl::Status status = job_update_of(fields).status();
    EXPECT_TRUE(absl::StartsWith(status.message(), start)) << fields << ": " << status;
  }
}

TEST(UpdateFields, AHostsFieldsAreStoredRefusedOrWarnedAbout) {
  const auto down = node_update_of(R"("name": ["n1"], "state": ["DOWN"], "reason": "fan")").value();
  EXPECT_TRUE(down.update.stops_jobs && down.update.reason == "fan" && down.warnings.empty());
  EXPECT_EQ(node_update_of(R"("weight": {"set": true, "number": 7})").value().update.weight, 7U);
  EXPECT_FALSE(node_update_of(R"("weight": 0)").ok());
  EXPECT_EQ(node_update_of(R"("address": ["a"])").value().warnings.size(), 1U);
  EXPECT_EQ(node_update_of(R"("state": "RESUME", "reason": "a")").value().warnings.size(), 1U);
  for (const char* fields :
       {"", R"("state": ["DRAIN"])", R"("state": [], "reason": "a")",
        R"("state": ["IDLE", "DRAIN"])", R"("state": "POWER_UP")",
        R"("state": "RESUME", "name": ["n2"])", R"("state": "RESUME", "weight": 0)"}) {
    EXPECT_FALSE(node_update_of(fields).ok()) << fields;
  }
}

}  // namespace
}  // namespace xce::slurm::rest
