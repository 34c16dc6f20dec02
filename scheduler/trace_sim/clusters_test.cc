// The trace simulator with GPUs, racks, faults and a site's own files.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "scheduler/trace_sim/formats.h"
#include "scheduler/trace_sim/json_traces.h"
#include "scheduler/trace_sim/machine.h"
#include "scheduler/trace_sim/packing.h"
#include "scheduler/trace_sim/simulate.h"

namespace xce::sched {
namespace {

using testing::HasSubstr;

// Each row is "submission, duration, GPUs".
Trace gpu_trace(const std::string& rows) {
  return parse_trace("submission_time,duration,num_gpu\n" + rows, "t.csv").value();
}

SimOptions gpu_hosts(uint32_t hosts) {
  SimOptions options;
  options.host_list = equal_hosts(hosts, 64, 8);
  return options;
}

std::string refusal_of(const std::string& text) {
  return std::string(parse_trace(text, "t").status().message());
}

TEST(GpuTrace, FreeGpusOnTwoHostsDoNotMakeAWholeHost) {
  const SimResult r = simulate(gpu_trace("0,100,5\n0,100,5\n0,100,6\n0,1,17\n"), gpu_hosts(2));
  EXPECT_EQ(r.impossible, 1U);
  EXPECT_DOUBLE_EQ(r.max_wait_s, 100);
  EXPECT_DOUBLE_EQ(r.gpu_utilization, 0.5);
  EXPECT_DOUBLE_EQ(r.gpu_utilization_with_backlog, 10.0 / 16);
}

TEST(GpuTrace, CountsJobsOnMoreRacksThanTheyNeed) {
  SimOptions options = gpu_hosts(4);
  put_into_racks(2, &options.host_list);
  options.hide_racks = true;
  const SimResult r = simulate(gpu_trace("0,100,8\n1,100,16\n500,10,24\n"), options);
  EXPECT_EQ(r.racks, 2U);
  EXPECT_EQ(r.multi_host, 2U);
  EXPECT_EQ(r.scattered, 1U);
}

TEST(GpuTrace, StrictBlocksMakeAJobWaitForOneRack) {
  SimOptions options = gpu_hosts(6);
  put_into_racks(3, &options.host_list);
  const Trace trace = gpu_trace("0,100,16\n0,100,16\n0,100,16\n");
  SimResult r = simulate(trace, options);
  EXPECT_EQ(r.scattered, 1U);
  EXPECT_DOUBLE_EQ(r.max_wait_s, 0);
  options.block_size = 3;
  r = simulate(trace, options);
  EXPECT_EQ(r.scattered, 0U);
  EXPECT_DOUBLE_EQ(r.max_wait_s, 100);
}

TEST(GpuTrace, AFaultLosesTheWorkSinceTheLastCheckpoint) {
  SimOptions options = gpu_hosts(1);
  options.faults = parse_faults(R"([{"node_id": "x", "event_time": 1, "event_type": "fault_end"},
      {"node_id": "x", "event_time": 0.5, "event_type": "fault_start"}])",
                                "f")
                       .value();
  const Trace day = gpu_trace("0,86400,8\n");
  SimResult r = simulate(day, options);
  EXPECT_EQ(r.interruptions, 1U);
  EXPECT_DOUBLE_EQ(r.lost_gpu_hours, 12 * 8);
  EXPECT_EQ(r.makespan_s, 48 * 3600);
  options.checkpoint_s = int64_t{5} * 3600;
  r = simulate(day, options);
  EXPECT_DOUBLE_EQ(r.lost_gpu_hours, 2 * 8);
  EXPECT_EQ(r.makespan_s, 38 * 3600);
}

TEST(GpuTrace, AnEarlyEndIsAnErrorOfTheEstimate) {
  Trace trace = gpu_trace("0,100,8\n1,100,8\n");
  trace.jobs[0].estimate_s = 400;
  SimOptions options = gpu_hosts(1);
  options.estimate_samples = 10;
  const SimResult r = simulate(trace, options);
  EXPECT_EQ(r.estimates, 1U);
  EXPECT_DOUBLE_EQ(r.mean_estimate_error_s, 300);
}

TEST(Packing, StopsAtTheDemandAndDropsWhatDoesNotFit) {
  const Machine machine(equal_hosts(10, 64, 8), 1);
  const PackingResult r = pack(gpu_trace("0,1,3\n"), machine, 1.2, 1).value();
  EXPECT_EQ(r.placed, 20U);
  EXPECT_EQ(r.dropped, 12U);
  EXPECT_NEAR(r.gpus, 0.75, 1e-9);
  EXPECT_FALSE(pack(gpu_trace("0,1,3\n"), Machine(equal_hosts(1, 1), 1), 1.2, 1).ok());
}

TEST(Formats, ReadsAlibabasTasksAsSpreadsheetsSaveThem) {
  const Trace trace = parse_trace(
                          "\xef\xbb\xbf"
                          "cpu_milli;memory_mib;num_gpu;gpu_milli;creation_time;deletion_time\r\n"
                          "\"3152\";100;1;460;5;25\r\n",
                          "t")
                          .value();
  EXPECT_EQ(trace.units_per_cpu, 1000U);
  EXPECT_EQ(trace.jobs.at(0).run_s, 20);
  EXPECT_EQ(trace.jobs.at(0).request->cpus, 3152U);
  EXPECT_EQ(trace.jobs.at(0).request->gres[0].fraction_ppm, 460'000U);
}

TEST(Formats, PacksAListWithoutTimesAndWithAChoiceOfModels) {
  const Trace trace = parse_trace(
                          "cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec\n"
                          "1000,1,1,1000,T4|P100|T4\n",
                          "t")
                          .value();
  EXPECT_FALSE(trace.has_times);
  const Machine machine(parse_trace_hosts("sn,cpu_milli,memory_mib,gpu,model\n"
                                          "a,9000,9,1,T4\nb,9000,9,1,P100\nc,9000,9,2,V100\n",
                                          "h")
                            .value(),
                        trace.units_per_cpu);
  EXPECT_DOUBLE_EQ(pack(trace, machine, 1.0, 1).value().gpus, 0.5);
}

TEST(Formats, ReplaysASitesHistoryWithMoreHosts) {
  const std::string job = R"({"cpus": 4, "gres": {"gpu": 2}, "submit_time": "2027-01-01T00:00:00Z",
      "start_time": "2027-01-01T01:00:00Z", "end_time": "2027-01-01T01:01:00.250Z"})";
  const Trace trace =
      parse_trace(R"({"jobs": [{"start_time": null},)" + job + "," + job + "]}", "h").value();
  EXPECT_EQ(trace.no_run_time, 1U);
  SimOptions options;
  options.host_list =
      parse_trace_hosts(R"({"hosts": [{"name": "a", "cpus": 8, "gres": {"gpu:t4": 2}}]})", "h")
          .value();
  EXPECT_DOUBLE_EQ(simulate(trace, options).max_wait_s, 60);
  add_copies(1, &options.host_list);
  EXPECT_DOUBLE_EQ(simulate(trace, options).max_wait_s, 0);
}

TEST(Formats, AReplayedJobKeepsItsRackToItself) {
  const std::string job = R"({"exclusive_racks": true, "submit_time": "2027-01-01T00:00:00Z",
      "start_time": "2027-01-01T01:00:00Z", "end_time": "2027-01-01T01:01:00Z"})";
  SimOptions options;
  options.host_list = {{"a", "rack1", 8}, {"b", "rack1", 8}};
  const Trace trace = parse_trace(R"({"jobs": [)" + job + "," + job + "]}", "h").value();
  EXPECT_DOUBLE_EQ(simulate(trace, options).max_wait_s, 60);
}

TEST(Formats, WarnsOfTotalsAndOfSeparatorsOfThousands) {
  const auto warnings = [](const std::string& text) { return parse_trace(text, "t")->warnings; };
  const std::string header = "job_id,submission_time,duration,num_gpu\n";
  EXPECT_THAT(warnings(header + "a,1,1.200,3\n"), testing::IsEmpty());
  EXPECT_THAT(warnings(header + "a,1,2,1.200\nTotal,1,2,3\n"),
              testing::ElementsAre(HasSubstr("t:3: this row looks like a total"),
                                   HasSubstr("t:2: a number such as 1.200")));
  EXPECT_THAT(warnings("submission_time;duration;num_gpu\n1;0.200;3\n1;1.200;3\n"),
              testing::ElementsAre(HasSubstr("t:3: a number such as 1.200")));
  std::vector<std::string> of_hosts;
  EXPECT_TRUE(
      parse_trace_hosts("sn;cpu_milli;memory_mib;gpu\na;8000;262.144;0\n", "h", &of_hosts).ok());
  EXPECT_THAT(of_hosts, testing::ElementsAre(HasSubstr("h:2: a number such as 1.200")));
}

TEST(Formats, ErrorsNameThePlaceAndTheCause) {
  EXPECT_THAT(refusal_of("submission_time,duration,num_gpu\n1,2,3\n1,x,3\n"),
              HasSubstr("t line 3: duration is not a number"));
  EXPECT_THAT(refusal_of("a,b\n1,2\n"), HasSubstr("no column submission_time"));
  EXPECT_THAT(refusal_of(R"({"jobs": [{"start_time": "noon"}]})"),
              HasSubstr("t item 1: start_time is not a time"));
  EXPECT_THAT(refusal_of(std::string(1000, '[')), HasSubstr("nested too deeply"));
  EXPECT_THAT(refusal_of("\x1f\x8b\x08"), HasSubstr("t is compressed; decompress it with gunzip"));
  EXPECT_THAT(refusal_of("[\n{]"), HasSubstr("t:2: invalid JSON"));
  EXPECT_EQ(parse_trace_hosts(R"([{"name": "a", "cpus": "8"}])", "h").status().message(),
            "h item 1: cpus must be a number, without quotes");
  EXPECT_EQ(parse_trace_hosts("[{}]", "h").status().message(), "h item 1: name is missing");
  EXPECT_FALSE(parse_trace_hosts(R"([{"name": "a"}, {"name": "a"}])", "h").ok());
}

}  // namespace
}  // namespace xce::sched
