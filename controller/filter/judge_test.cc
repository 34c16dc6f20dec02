#include "controller/filter/judge.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/site_program.h"
#include "controller/filter/protocol.h"
#include "controller/state/operations/commands/control.h"
#include "controller/state/operations/jobs/attempts/recovery.h"
#include "model/json/json.h"
#include "model/types/job_queues.h"

namespace xce::service {
namespace {

using Filter = std::function<std::string(const JsonRequest& input)>;

JobSpec job_of(uint64_t memory_mb, uint32_t retries = 0) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
  spec.memory_mb = memory_mb;
  Recovery recovery;
  recovery.retries = retries;
  recovery.retry_memory_percent = retries == 0 ? 0 : 100;
  spec.recovery = std::move(recovery);
  return spec;
}

Request request_for(Op op) {
  Request request;
  request.who = std::make_shared<const Identity>();
  request.what = std::move(op);
  request.largest_memory_mb = 1000;
  return request;
}

FilterVerdict judge_with(const Filter& filter, Request* request) {
  return judge_request(request, [&filter](const std::string& input, Op* op) {
    return apply_filter_output(filter(JsonRequest::parse(input)), op).value();
  });
}

// It treats all kinds of submissions alike.
Filter above_64_mib(const std::string& answer) {
  return [answer](const JsonRequest& input) {
    return input.at("action") == "submit" && input.at("job").at("memory_mb") > 64 ? answer : "";
  };
}

uint64_t retry_limit_mb(const Request& request) {
  return std::get<JobSpec>(std::get<Op>(request.what)).recovery->retry_memory_limit_mb;
}

TEST(Judge, AFilterThatKnowsNoPartsSeesTheLargest) {
  JobSpec spec = job_of(0);
  JobOptions options;
  options.parts = {{1, 1, 16}, {2, 1, 65, {}, "big"}};
  spec.options = options;
  const auto is_rejected = [&spec](const Filter& filter) {
    Request submission = request_for(spec);
    return judge_with(filter, &submission).rejected;
  };
  EXPECT_TRUE(is_rejected(above_64_mib(R"({"reject": true})")));
  EXPECT_TRUE(is_rejected([](const JsonRequest& input) {
    return input.at("job").at("features") == "big" ? R"({"reject": true})" : "";
  }));
  EXPECT_TRUE(is_rejected(above_64_mib(R"({"set": {"nodes": 1}})")));
  EXPECT_TRUE(is_rejected(above_64_mib(R"({"set": {"memory_per_cpu_mb": 1}})")));
  EXPECT_FALSE(is_rejected(above_64_mib(R"({"set": {"memory_mb": 65, "comment": "seen"}})")));
}

TEST(Judge, ThePartsInEachQueueAreAJobInThatQueue) {
  JobSpec spec = job_of(0);
  spec.queue = "cpu";
  JobOptions options;
  options.parts = {{1, 1, 16}, {2, 1, 65}};
  options.parts[1].queue = "big";
  spec.options = options;
  JobSpec judged;
  const auto is_rejected = [&](const std::string& for_cpu, const std::string& for_big) {
    Request submission = request_for(spec);
    const Filter filter = [&](const JsonRequest& input) {
      const bool is_big = input.at("job").at("queue") == "big";
      EXPECT_EQ(input.at("job").at("memory_mb").get<int>(), is_big ? 65 : 16);
      return is_big ? for_big : for_cpu;
    };
    const bool rejected = judge_with(filter, &submission).rejected;
    judged = std::get<JobSpec>(std::get<Op>(submission.what));
    return rejected;
  };
  const std::string shorten = R"({"set": {"time_limit_s": 60}})";
  EXPECT_TRUE(is_rejected("", R"({"reject": true})"));
  EXPECT_TRUE(is_rejected("", R"({"set": {"queue": "other"}})"));
  EXPECT_TRUE(is_rejected(shorten, R"({"set": {"time_limit_s": 120}})"));
  EXPECT_FALSE(is_rejected(shorten, shorten));
  EXPECT_FALSE(is_rejected("", shorten));
  EXPECT_EQ(judged.time_limit_s, 60U);
  EXPECT_EQ(judged.queue, "cpu");
  ASSERT_EQ(judged.options->parts.size(), 2U);
  EXPECT_EQ(judged.options->parts[1].queue, "big");
}

TEST(Judge, AJobKeepsOnlyTheQueuesInWhichTheFilterTreatsItAlike) {
  const Filter filter = [](const JsonRequest& input) -> std::string {
    const std::string queue = input.at("job").at("queue");
    if (queue == "barred") return R"({"reject": true, "message": "not there"})";
    if (queue == "old") return R"({"set": {"queue": "new"}})";
    return queue == "capped" ? R"({"set": {"time_limit_s": 60}})" : "";
  };
  JobSpec spec = job_of(16);
  set_queues({"barred", "open", "capped", "old"}, &spec);
  Request submission = request_for(spec);
  const FilterVerdict verdict = judge_with(filter, &submission);
  EXPECT_FALSE(verdict.rejected);
  EXPECT_EQ(verdict.message, "the site's submit filter keeps the job out of barred, capped");
  const JobSpec& judged = std::get<JobSpec>(std::get<Op>(submission.what));
  EXPECT_EQ(judged.queue, "open");
  EXPECT_EQ(judged.options->queues, (std::vector<std::string>{"open", "new"}));

  JobControl control{{1}, JobAction::kModify};
  control.modify_mask = bit_of(JobChange::queue);
  set_queues({"open", "barred"}, &control.modify);
  Request change = request_for(control);
  EXPECT_TRUE(judge_with(filter, &change).rejected);
}

TEST(Judge, TheFilterSeesTheLargestMemoryOfARetry) {
  const Filter filter = above_64_mib(R"({"reject": true, "message": "too much"})");
  Request fits = request_for(job_of(16, 2)), exceeds = request_for(job_of(16, 3));
  EXPECT_FALSE(judge_with(filter, &fits).rejected);
  EXPECT_EQ(retry_limit_mb(fits), 64U);
  const FilterVerdict verdict = judge_with(filter, &exceeds);
  EXPECT_TRUE(verdict.rejected);
  EXPECT_EQ(verdict.message, "a retry could get 128 MiB of memory: too much");
}

TEST(Judge, TheFilterNeverSeesItsOwnChanges) {
  const Filter filter = [](const JsonRequest& input) {
    return input.at("job").at("queue") == "express" ? R"({"reject": true})"
                                                    : R"({"set": {"queue": "express"}})";
  };
  Request request = request_for(job_of(16, 2));
  EXPECT_FALSE(judge_with(filter, &request).rejected);
  EXPECT_EQ(std::get<JobSpec>(std::get<Op>(request.what)).queue, "express");
  EXPECT_EQ(retry_limit_mb(request), 64U);
}

TEST(Judge, TheFilterSeesTheChangesOfARequeueAndThenItsJob) {
  JobControl control{{7}, JobAction::kRequeue};
  control.modify_mask = bit_of(JobChange::memory_mb);
  control.modify.memory_mb = 200;
  Request request = request_for(control);
  request.filter_jobs.emplace_back().spec = job_of(16);
  std::string actions;
  const Filter filter = [&actions](const JsonRequest& input) {
    actions += input.at("action").get<std::string>() + " ";
    return "";
  };
  EXPECT_FALSE(judge_with(filter, &request).rejected);
  EXPECT_EQ(actions, "modify submit ");
}

TEST(Judge, AFilterThatLowersMemoryLimitsTheRetries) {
  Request request = request_for(job_of(16, 1000));
  EXPECT_FALSE(judge_with(above_64_mib(R"({"set": {"memory_mb": 50}})"), &request).rejected);
  EXPECT_EQ(retry_limit_mb(request), 50U);
}

TEST(Judge, OneRejectedJobRejectsARequeue) {
  Request request = request_for(JobControl{{7, 8}, JobAction::kRequeue});
  for (const uint64_t memory_mb : {64, 65}) {
    Job& job = request.filter_jobs.emplace_back();
    job.id = 6 + request.filter_jobs.size();
    job.spec = job_of(memory_mb);
  }
  const FilterVerdict verdict = judge_with(above_64_mib(R"({"reject": true})"), &request);
  EXPECT_TRUE(verdict.rejected);
  EXPECT_EQ(verdict.message, "job 8: rejected by the site's submit filter");
}

Request change_of_memory(JobAction action, JobSpec job, uint64_t memory_mb) {
  JobControl control{{7}, action};
  control.modify_mask = bit_of(JobChange::memory_mb);
  control.modify = job_of(memory_mb);
  Request request = request_for(control);
  request.filter_jobs.emplace_back().spec = std::move(job);
  return request;
}

TEST(Judge, ARequeueIsJudgedWithItsChanges) {
  const Filter filter = above_64_mib(R"({"reject": true})");
  Request grows = change_of_memory(JobAction::kRequeue, job_of(50), 500);
  Request shrinks = change_of_memory(JobAction::kRequeue, job_of(500), 50);
  EXPECT_TRUE(judge_with(filter, &grows).rejected);
  EXPECT_FALSE(judge_with(filter, &shrinks).rejected);
}

TEST(Judge, AChangeOfMemoryRenewsTheLimitOfRetries) {
  const Filter filter = above_64_mib(R"({"reject": true})");
  JobSpec job = job_of(10, 1);
  state::set_retry_memory_limit(20, &job);
  for (const JobAction action : {JobAction::kModify, JobAction::kRequeue}) {
    Request fits = change_of_memory(action, job, 30), exceeds = change_of_memory(action, job, 40);
    EXPECT_TRUE(judge_with(filter, &exceeds).rejected);
    EXPECT_FALSE(judge_with(filter, &fits).rejected);
    const JobControl& control = std::get<JobControl>(std::get<Op>(fits.what));
    const JobSpec changed = state::with_changes(job, control.modify, control.modify_mask);
    EXPECT_EQ(changed.recovery->retry_memory_limit_mb, 60U);
  }
}

TEST(Judge, ARequestCannotChooseTheLimitOfRetries) {
  JobSpec job = job_of(10, 1);
  state::set_retry_memory_limit(20, &job);
  Request request = change_of_memory(JobAction::kModify, job, 30);
  JobControl& control = std::get<JobControl>(std::get<Op>(request.what));
  control.ids.push_back(8);  // which the filter has not seen
  state::set_retry_memory_limit(999, &control.modify);
  EXPECT_FALSE(judge_with(above_64_mib(R"({"reject": true})"), &request).rejected);
  EXPECT_EQ(control.modify.recovery->retry_memory_limit_mb, 0U);
}

TEST(Judge, ARejectionCountsWhateverElseIsWrongWithIt) {
  for (const std::string& rest :
       {R"("message": ")" + std::string(100'000, 'x') + "\"",
        R"("message": ")" + std::string(kMaxFilterOutputBytes, 'x') + "\"",
        std::string(R"("message": "a\u0000b")"), std::string("\"message\": \"\xe9\n\""),
        std::string(R"("message": 7)"), std::string(R"("reason": "no")")}) {
    Op op = job_of(1);
    const std::string output =
        ("{" + rest + R"(, "reject": true})").substr(0, kMaxFilterOutputBytes + 1);
    const absl::StatusOr<FilterVerdict> verdict = apply_filter_output(output, &op);
    ASSERT_TRUE(verdict.ok()) << rest.substr(0, 30);
    EXPECT_TRUE(verdict->rejected);
    EXPECT_EQ(verdict->message.find('\0'), std::string::npos);
  }
}

JobSpec job_with_total_gpus() {
  JobSpec spec = job_of(0);
  spec.nodes = 2;
  JobOptions options;
  options.total_gpus = {{"gpu", 6}};
  options.memory_per_gpu_mb = 10;
  spec.options = std::move(options);
  return spec;
}

TEST(JudgeTotalGpus, AJobGetsTheGpusPerHostThatTheFilterHasSeen) {
  for (const char* const answer : {"", "{}", R"({"set": {"comment": "seen"}})"}) {
    Request request = request_for(job_with_total_gpus());
    const auto accept = [answer](const JsonRequest& input) {
      EXPECT_EQ(input["job"]["gres"]["gpu"], 3);
      EXPECT_EQ(input["job"]["memory_mb"], 30);
      return answer;
    };
    EXPECT_FALSE(judge_with(accept, &request).rejected);
    const JobSpec& spec = std::get<JobSpec>(std::get<Op>(request.what));
    EXPECT_TRUE(spec.options->total_gpus.empty());
    EXPECT_EQ(spec.gres.get(), (std::vector<Gres>{{"gpu", 3}}));
    EXPECT_EQ(spec.options->max_nodes, 2U);
    EXPECT_EQ(spec.memory_mb, 30U);
  }
}

TEST(JudgeTotalGpus, AFilterKeepsTheTotalBySettingIt) {
  Request request = request_for(job_with_total_gpus());
  const auto keep = [](const JsonRequest& input) {
    return R"({"set": {"total_gpus": )" + input["job"]["total_gpus"].dump() + "}}";
  };
  EXPECT_FALSE(judge_with(keep, &request).rejected);
  const JobSpec& spec = std::get<JobSpec>(std::get<Op>(request.what));
  EXPECT_EQ(spec.options->total_gpus, (std::vector<Gres>{{"gpu", 6}}));
  EXPECT_TRUE(spec.gres.empty());
  EXPECT_EQ(spec.options->memory_per_gpu_mb, 10U);
}

}  // namespace
}  // namespace xce::service
