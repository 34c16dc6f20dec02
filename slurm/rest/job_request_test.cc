#include "slurm/rest/job_request.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::slurm::rest {
namespace {

constexpr int64_t kNowMs = 1796131200500;

absl::StatusOr<JobRequest> read_body(const JsonRequest& body) {
  return read_job_request(body, {"ann", "lab", 1000, 100}, kNowMs);
}

absl::StatusOr<JobRequest> read_fields(const std::string& fields) {
  JsonRequest body = JsonRequest::parse(R"({"job": {"script": "#!/bin/sh\ntrue\n",
      "environment": ["A=1"], "current_working_directory": "/work"}})");
  body["job"].update(JsonRequest::parse("{" + fields + "}"));
  return read_body(body);
}

// The options, or the error.
std::string options_of(const std::string& fields) {
  const auto job = read_fields(fields);
  if (!job.ok()) return std::string(job.status().message());
  return absl::StrJoin(job->given.options(), " ", absl::PairFormatter("="));
}

JobSpec spec_of(const std::string& fields) {
  const JobRequest job = read_fields(fields).value();
  Why why = Why::kNone;
  return submission_of(job.given, job.around, job.program, &why).value().spec;
}

TEST(JobRequest, ReadsNumbersInEveryForm) {
  for (const char* value : {"5", "5.0", R"("5")", R"({"set": true, "number": 5})"}) {
    EXPECT_EQ(options_of(absl::StrCat(R"("time_limit": )", value)), "time=5") << value;
  }
  EXPECT_EQ(options_of(R"("time_limit": {"set": false, "infinite": true})"), "time=UNLIMITED");
  EXPECT_EQ(options_of(R"("time_limit": {"set": false, "number": 0}, "tasks": 0, "qos": "")"), "");
  EXPECT_EQ(spec_of(R"("memory_per_node": "1G")").memory_mb, 1024);
}

TEST(JobRequest, FieldsBecomeOptions) {
  const std::pair<const char*, const char*> cases[] = {
      {R"("nodes": [1, 2])", "nodes=1-2"},
      {R"("maximum_nodes": 3)", "nodes=1-3"},
      {R"("minimum_cpus": 4)", "mincpus=4"},
      {R"("minimum_cpus": 4, "tasks": 4)", "ntasks=4"},
      {R"("tres_per_job": "gres/gpu:h100=2")", "gpus=h100:2"},
      {R"("shared": ["none"], "requeue": false)", "exclusive= no-requeue="},
      {R"("hold": false, "contiguous": "true")", "contiguous="},
      {R"("required_nodes": ["n1", "n2"])", "nodelist=n1,n2"},
      {R"("mail_type": ["END", "TIME=90%"])", "mail-type=END,TIME_LIMIT_90"},
      {R"("kill_warning_signal": "USR1", "kill_warning_flags": ["BATCH_JOB"])", "signal=B:USR1@60"},
      {R"("user_id": "1000", "group_id": "lab", "x11": [], "crontab": {})", ""},
  };
  for (const auto& one : cases) EXPECT_EQ(options_of(one.first), one.second) << one.first;
}

TEST(JobRequest, KeepsTheProgramAndItsSurroundings) {
  const JobSpec spec = spec_of(R"("argv": ["job.sh", "x y"], "environment": {"B": 2},
      "begin_time": 1796131260, "comment": "two\nlines", "rlimits": {"nofile": 64})");
  EXPECT_EQ(spec.body->args, std::vector<std::string>{"x y"});
  EXPECT_EQ(*spec.body->env.begin(), "B=2");
  EXPECT_EQ(spec.work_dir, "/work");
  EXPECT_EQ(spec.options->begin_ms, 1796131260000);
  EXPECT_EQ(spec.comment.get(), "two\nlines");
  EXPECT_EQ(spec.options->resource_limits, "NOFILE=64");
}

TEST(JobRequest, RefusalsNameTheField) {
  for (const std::string field :
       {R"("x11": ["BATCH_NODE"])", R"("reboot": true)", R"("user_id": "root")", R"("hold": "x")",
        R"("flags": ["TEST_NOW_ONLY"])", R"("tres_per_job": "license/a:1")", R"("name": {"a": 1})",
        R"("name": "a\u0000b")", R"("current_working_directory": "here")",
        R"("environment": ["=A"])"}) {
    const std::string name = field.substr(1, field.find('"', 1) - 1);
    EXPECT_TRUE(absl::StartsWith(options_of(field), name + ": ")) << options_of(field);
  }
}

TEST(JobRequest, AVariableWithoutAValueIsEmpty) {
  const JobRequest job = read_fields(R"("environment": ["A=1", "B", "C"])").value();
  EXPECT_EQ(job.around.environment, (std::vector<std::string>{"A=1", "B=", "C="}));
  EXPECT_EQ(job.warnings.size(), 1U);
}

TEST(JobRequest, WarnsOfWhatHasNoEffect) {
  const JobRequest job = read_fields(R"("zork": 1, "script": "#!/bin/sh\n#SBATCH -N2\n")").value();
  EXPECT_TRUE(job.given.options().empty());
  ASSERT_EQ(job.warnings.size(), 2);
  EXPECT_EQ(job.warnings[0].source, "#/script/");
  EXPECT_EQ(job.warnings[1].source, "#/job/zork/");
}

TEST(JobRequest, EveryFieldNamesAnOptionThatSbatchHas) {
  JsonRequest named;
  const JsonRequest fields = job_fields_schema(&named).at("properties");
  EXPECT_GT(fields.size(), 80);
  for (const auto& field : fields.items()) {
    for (const char* value : {"true", "7", R"("gres/gpu:7")"}) {
      const auto job = read_fields(absl::StrCat("\"", field.key(), "\": ", value));
      EXPECT_FALSE(absl::IsInternal(job.status())) << field.key();
    }
  }
}

TEST(JobRequest, SeveralDescriptionsAreOneHeterogeneousJob) {
  const JobRequest job = read_body(JsonRequest::parse(R"({"script": "#!/bin/sh\ntrue\n", "jobs": [
      {"environment": ["A=1"], "current_working_directory": "/work", "cpus_per_task": 2},
      {"nodes": "2"}]})"))
                             .value();
  Why why = Why::kNone;
  const JobSpec spec = submission_of(job.given, job.around, job.program, &why).value().spec;
  ASSERT_EQ(spec.options->parts.size(), 2);
  EXPECT_EQ(spec.options->parts[1].nodes, 2);
}

}  // namespace
}  // namespace xce::slurm::rest
