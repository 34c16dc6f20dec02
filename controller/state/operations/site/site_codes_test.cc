// The codes and arguments of refusals about the site, and what the state machine does with a code.
#include <string>
#include <vector>

#include "controller/state/tables/sessions.h"
#include "controller/state/testing/state_testutil.h"
#include "model/codes/oversized.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

Result put_association(Cluster& c, const std::string& user, const Quota& quota = {}) {
  Policy policy;
  policy.association.account = "lab";
  policy.association.user = user;
  policy.association.quota = quota;
  return c.run(root(), PolicyControl{false, policy});
}

Result remove_queue(Cluster& c, const std::string& name) {
  QueueControl control;
  control.action = QueueAction::kRemove;
  control.queue.name = name;
  return c.run(root(), control);
}

TEST(SiteCodes, ARefusalNamesTheMissingRecord) {
  Cluster c(since(kSlurmVersion));
  const Result queue = remove_queue(c, "gpu");
  EXPECT_EQ(queue.status, E_XCE_NOENT);
  EXPECT_EQ(queue.message, code::kQueueNotFound("gpu"));
  EXPECT_EQ(put_association(c, "alice").message, code::kAccountNotFound("lab"));

  ConfigChange change;
  change.remove.qos.emplace_back().name = "high";
  const CodedText qos = c.run(root(), change).message;
  EXPECT_EQ(qos, code::kNoQosToRemove("high"));
  EXPECT_EQ(qos.text(), "there is no qos high to remove");
}

TEST(SiteCodes, AQuotaNamesItsAccountAndUser) {
  Cluster c(since(kSlurmVersion));
  Quota quota;
  quota.max_pending = 1;
  ASSERT_EQ(put_association(c, "").status, 0);
  ASSERT_EQ(put_association(c, "alice", quota).status, 0);
  ASSERT_EQ(c.run(alice(), a_job()).status, 0);
  const Result result = c.run(alice(), a_job());
  EXPECT_EQ(result.status, E_XCE_BUSY);
  EXPECT_EQ(result.why, Why::kAccountLimit);
  EXPECT_TRUE(result.message.is(code::kAccountPendingLimit));
  EXPECT_EQ(argument_of(result.message, "account"), "lab");
  EXPECT_EQ(argument_of(result.message, "user"), "alice");
  EXPECT_EQ(result.message.text(),
            "user alice in account lab has 1 waiting jobs; the limit is 1; wait for some jobs to "
            "start");
}

TEST(SiteCodes, AnArrayThatCanNeverFitIsNotToldToWait) {
  Cluster c(since(kVersion06));
  Quota quota;
  quota.max_submitted = 3;
  ASSERT_EQ(put_association(c, "").status, 0);
  ASSERT_EQ(put_association(c, "alice", quota).status, 0);
  JobSpec array = a_job();
  array.array = std::vector<uint32_t>{1, 2, 3, 4};
  EXPECT_EQ(c.run(alice(), array).message,
            code::kRequestOverAccountSubmitLimit("lab", "alice", "user alice in ", 0, 3, 4));
  array.array = std::vector<uint32_t>{1, 2, 3};
  EXPECT_EQ(c.run(alice(), array).status, 0);
  EXPECT_EQ(c.run(alice(), array).message,
            code::kAccountSubmitLimit("lab", "alice", "user alice in ", 3, 3));
}

TEST(SiteCodes, AShortenedMessageKeepsItsCode) {
  Cluster c;
  const CodedText message = remove_queue(c, std::string(5000, 'q')).message;
  EXPECT_TRUE(message.is(code::kQueueNotFound));
  EXPECT_EQ(message.text().size(), 503U);
  EXPECT_EQ(argument_of(message, "queue"), std::string(503, 'q'));
}

TEST(SiteCodes, AFilterMessageHasItsOwnCode) {
  Cluster c(since(kSlurmVersion));
  c.join_host("n1", 4);
  Command command;
  command.who = alice();
  command.op = a_job();
  command.filter_message = "noted";
  EXPECT_EQ(c.apply({command}).results[0].message, code::kFilterMessage("noted"));
}

TEST(SiteCodes, AResultWeighsTheSameWithAndWithoutItsCode) {
  for (const bool fixed_size : {false, true}) {
    Sessions sessions;
    if (fixed_size) sessions.use_fixed_message_size();
    for (const CodedText& message : {code::kQueueNotFound("gpu"), code::kFilterMessage("")}) {
      Result coded, plain;
      coded.message = message;
      plain.message = message.text();
      EXPECT_EQ(sessions.bytes_of(coded), sessions.bytes_of(plain)) << fixed_size << message;
    }
  }
}

}  // namespace
}  // namespace xce::state
