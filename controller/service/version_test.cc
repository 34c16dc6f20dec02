// The cluster's version (docs/internals/storage.md), as a controller of the next release raises it.
#include "common/base/version.h"

#include <gtest/gtest.h>

#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "xce/errnox.h"

// Linked before the library, whose own definition then takes no part.
const char xce::kRelease[] = "0.3.0";

namespace xce::service::testing {
namespace {

TEST(Version, RisesWithAnEntryOnceEveryControllerKnowsIt) {
  Harness harness({}, {}, /*release=*/"");
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  // The cluster's version after the next write, with another controller like this.
  const auto version_with = [&](const char* release, bool connected) {
    harness.on_loop([&] {
      std::vector<NodeStatus>& nodes = harness.replica().statuses;
      nodes.resize(2);
      nodes[0].connected = true;
      nodes[0].release = kRelease;
      nodes[1].connected = connected;
      nodes[1].release = release;
      harness.service().tick();
    });
    root.submit("job");
    ClusterVersion version = 0;
    harness.on_loop([&] { version = harness.state().version(); });
    return version;
  };
  EXPECT_EQ(version_with("0.2.7", true), 2);
  EXPECT_EQ(version_with("", true), 2);
  EXPECT_EQ(version_with("0.3.0", false), 2);
  EXPECT_EQ(version_with("0.4.1", true), 3);
  EXPECT_EQ(version_with("0.2.7", true), 3) << "it never falls";
}

TEST(Version, ARequestThatIsTooEarlyIsSentAgainUnlessAControllerIsOld) {
  Harness harness({}, {}, /*release=*/"");
  TestClient root(harness.port());
  ASSERT_EQ(root.hello(Role::kUser, "", "root", 0), 0);
  const auto status_with = [&](const char* release) {
    harness.on_loop([&] {
      harness.replica().statuses.resize(1);
      harness.replica().statuses[0].connected = true;
      harness.replica().statuses[0].release = release;
    });
    const auto with_mail = [](wire::Request::Builder request) {
      request.setOpSeq(1);
      request.setLowestUnanswered(1);
      request.initOp().initJobSubmit().initOptions().setMail("ann");
    };
    return root.call(with_mail)->reply().getStatus();
  };
  EXPECT_EQ(status_with("0.2.7"), E_XCE_INVALID);
  EXPECT_EQ(status_with("0.3.0"), E_XCE_NOMASTER);
}

TEST(Version, AWorkerLosesItsNewerFieldsOnlyIfAControllerIsOld) {
  for (const auto& [release, status] : {std::pair{"0.2.7", 0}, {"0.3.0", int{E_XCE_NOMASTER}}}) {
    Harness harness({}, {}, /*release=*/"");
    TestClient worker(harness.port());
    ASSERT_EQ(worker.hello(Role::kWorker, "n1", "root", 0), 0);
    harness.on_loop([&, release = release] {
      harness.replica().statuses[0].connected = true;
      harness.replica().statuses[0].release = release;
    });
    const auto with_sockets = [](wire::Request::Builder request) {
      request.setOpSeq(1);
      request.setLowestUnanswered(1);
      auto join = request.initOp().initJoin();
      join.setRole(wire::Role::WORKER);
      auto host = join.initHost();
      host.setName("n1");
      host.setCpus(4);
      host.setSockets(2);
    };
    EXPECT_EQ(worker.call(with_sockets)->reply().getStatus(), status) << release;
  }
}

}  // namespace
}  // namespace xce::service::testing
