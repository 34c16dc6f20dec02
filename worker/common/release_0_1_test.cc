#include "worker/common/release_0_1.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "model/wire/codec.h"

namespace xce::worker {
namespace {

using Fields = std::vector<std::pair<std::string, std::string>>;
using Texts = std::vector<std::string>;

Record record_with(const Fields& fields) {
  Record record;
  for (const auto& [name, value] : fields) record.add(name, value);
  return record;
}

// The first field of a name counts, so `first` overrides the rest.
ShepherdSpec decode_old_spec(Fields first) {
  const Fields rest = {{"job", "17"},         {"array", "15"},         {"array_index", "2"},
                       {"attempt", "3"},      {"step_of", "0"},        {"name", "solve"},
                       {"user", "alice"},     {"host", "n2"},          {"node_list", "n2,n5"},
                       {"has_script", "1"},   {"arg", "one"},          {"arg", "two words"},
                       {"env", "A=1"},        {"work_dir", "/w"},      {"env", "XCE_GRES_GPU=0,3"},
                       {"cpus", "4"},         {"stdout_path", "%x.o"}, {"memory_mb", "100"},
                       {"leased", "1"},       {"time_limit_s", "60"},  {"lease_epoch", "9"},
                       {"run_as", "1"},       {"uid", "1000"},         {"group", "27"},
                       {"cgroup", "/parent"}, {"warn_signal", "10"},   {"kill_wait_ms", "5000"}};
  first.insert(first.end(), rest.begin(), rest.end());
  ShepherdSpec spec;
  EXPECT_TRUE(decode_spec(record_with(first).encode(), &spec));
  return spec;
}

TEST(WorkerFiles01, ReadsTheSpecOfAJob) {
  const ShepherdSpec spec = decode_old_spec({});
  const Job& job = spec.job;
  EXPECT_EQ(dir_name(job.id, job.attempt), "17.3");
  EXPECT_EQ(output_path(job, ""), "/w/xce-15_2.out");
  EXPECT_EQ(output_path(job, job.spec.stdout_path.get()), "/w/solve.o");
  EXPECT_EQ(hosts_of(job), (Texts{"n2", "n5"}));
  EXPECT_EQ(job.spec.step, nullptr);
  EXPECT_EQ(job.spec.cpus, 4u);
  EXPECT_EQ(job.spec.memory_mb, 100u);
  EXPECT_EQ(job.spec.time_limit_s, 60u);
  EXPECT_EQ(job.spec.warn_signal, 10);
  EXPECT_EQ(spec.args, (Texts{"one", "two words"}));
  EXPECT_EQ(spec.env, (Texts{"A=1", "XCE_GRES_GPU=0,3"}));
  EXPECT_EQ(spec.gpus, (std::vector<uint32_t>{0, 3}));
  EXPECT_EQ(spec.cgroups, Texts{"/parent"});
  EXPECT_TRUE(spec.has_script && spec.leased() && spec.run_as);
  EXPECT_EQ(spec.uid, 1000u);
  EXPECT_EQ(spec.groups, std::vector<uint32_t>{27});
}

TEST(WorkerFiles01, ReadsTheSpecOfAStep) {
  const Job job = decode_old_spec({{"step_of", "12"}, {"step_attempt", "2"}, {"host", "n5"}}).job;
  ASSERT_NE(job.spec.step, nullptr);
  EXPECT_EQ(dir_name(job.spec.step->job, job.spec.step->attempt), "12.2");
  EXPECT_EQ(hosts_of(job), (Texts{"n2", "n5"}));
  EXPECT_EQ(output_path(job, "/%N"), "/n5");
}

TEST(WorkerFiles01, RefusesAReportOfAnUnknownKind) {
  EXPECT_THROW(report_of_0_1(record_with({{"seq", "1"}, {"kind", "6"}})), wire::CodecError);
}

}  // namespace
}  // namespace xce::worker
