#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "controller/state/testing/state_testutil.h"

namespace xce::state {
namespace {

class PartitionedCards : public Cluster {
 public:
  explicit PartitionedCards(ClusterVersion version = since(kVersion07)) : Cluster(version) {
    join_host("n1", 8, 1000, 1, {{"gpu:mi300x_dpx", 2}});
    join_host("n2", 8, 1000, 1, {{"gpu:mi300x_cpx", 8}});
  }
  std::string stored_type(const std::string& asked) {
    JobSpec spec = with([](JobOptions& o) { o.wait_for_hosts = true; });
    spec.gres = {{asked, 1}};
    return type_of(run(alice(), spec).job);
  }
  std::string type_of(JobId id) const { return job(id).spec.gres.get().at(0).name; }
};

TEST(CardTypes, ARequestForACardGetsPartitionsOnlyIfNoSuchCardIsWhole) {
  PartitionedCards c;
  EXPECT_EQ(c.stored_type("gpu:mi300x"), "gpu:mi300x_cpx");
  for (const std::string kept : {"gpu", "gpu:mi300x_dpx", "gpu:mi300", "gpu:mi250"})
    EXPECT_EQ(c.stored_type(kept), kept);
  c.join_host("n3", 8, 1000, 1, {{"gpu:mi300x", 1}});
  EXPECT_EQ(c.stored_type("gpu:mi300x"), "gpu:mi300x");
}

TEST(CardTypes, GpusPerTaskAndChangesAreResolvedToo) {
  PartitionedCards c;
  const auto per_task = [](JobOptions& options) { options.task_gres = {{"gpu:mi300x", 1}}; };
  const JobId with_tasks = c.run(alice(), Cluster::with(per_task)).job;
  EXPECT_EQ(c.job(with_tasks).spec.options->task_gres.at(0).name, "gpu:mi300x_cpx");
  JobControl change{{c.run(alice(), a_job()).job}, JobAction::kModify};
  change.modify_mask = bit_of(JobChange::gres);
  change.modify.gres = {{"gpu:mi300x", 1}};
  ASSERT_EQ(c.run(alice(), change).status, 0);
  EXPECT_EQ(c.type_of(change.ids[0]), "gpu:mi300x_cpx");
}

TEST(CardTypes, AClusterOf06KeepsTheRequest) {
  EXPECT_EQ(PartitionedCards(kVersion06).stored_type("gpu:mi300x"), "gpu:mi300x");
}

}  // namespace
}  // namespace xce::state
