// The selector knows the parts of limits that are kept for earlier jobs.
#include <gtest/gtest.h>

#include "scheduler/policy/scenario_testutil.h"

namespace xce::sched {
namespace {

class KeptPartsTest : public Scenario {};

TEST_F(KeptPartsTest, AJobTakesAnotherTypeThanTheOneWhoseLimitIsPromised) {
  s.host("large", 8, 1000, {{"gpu:h100", 2}});
  s.host("small", 2, 1000, {{"gpu:h100", 2}});
  Host heavy;
  heavy.attrs.name = "heavy";
  heavy.attrs.cpus = 2;
  heavy.attrs.gres = {{"gpu:l40", 2}};
  heavy.weight = 10;
  heavy.modify_index = ++s.revision;
  s.view.put_host(heavy);
  account("a", [](Association& a) { a.max_gres = {{"gpu:h100", 2}}; });
  const JobId brief = run({8, kMinute});
  const JobId first = submit({8, kHour, "default", "a", {{"gpu:h100", 2}}}).id;
  EXPECT_EQ(s.host_of(run({1, kDay, "default", "a", {{"gpu", 1}}})), "heavy");
  s.end(brief);
  settle();
  EXPECT_TRUE(runs(first));
}

TEST_F(KeptPartsTest, ARangeOfHostsEndsAtThePromisedPartOfALimit) {
  s.host("large", 4);
  for (const char* const name : {"n1", "n2", "n3", "n4"}) s.host(name, 2);
  account("a", [](Association& a) { a.quota.max_cpus = 8; });
  const JobId brief = run({4, kMinute});
  const JobId first = submit({4, kHour, "default", "a"}).id;
  const JobId range =
      submit({2, kDay, "default", "a"}, [](JobOptions& options) { options.max_nodes = 4; });
  settle();
  EXPECT_EQ(s.jobs.at(range).allocs.size(), 2U);
  s.end(brief);
  settle();
  EXPECT_TRUE(runs(first));
}

}  // namespace
}  // namespace xce::sched
