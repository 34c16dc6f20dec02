// The cluster's version, and the releases that may connect (docs/internals/storage.md).
#include "common/base/version.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/supported_releases.h"
#include "controller/service/testing/fake_replica.h"
#include "controller/service/testing/test_client.h"
#include "controller/state/compat/rules.h"
#include "model/wire/codec.h"
#include "xce/errnox.h"

namespace xce::service::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

std::string release_of(int version) { return version_text(version) + ".1"; }

// A primary whose entries are committed only when the test says so, with two other controllers.
class Stamps : public ::testing::Test {
 protected:
  Stamps() {
    replica_.automatic = false;
    replica_.statuses.push_back(FakeReplica::status_of(2));
    replica_.statuses.push_back(FakeReplica::status_of(3));
    replica_.apply = [this](Index index, std::string_view bytes) {
      const Entry entry = wire::decode_entry(bytes);
      for (const Command& command : entry.commands)
        if (std::holds_alternative<JobSpec>(command.op)) submitted_at_.push_back(state_.version());
      service_.apply(index, bytes);
    };
  }

  void set_third(int version, bool connected) {
    replica_.statuses[2].release = release_of(version);
    replica_.statuses[2].connected = connected;
  }
  void found_at(ClusterVersion version) {
    replica_.propose(wire::encode_entry(Entry{version}), [](const consensus::ProposalResult&) {});
    replica_.commit();
  }
  // Becomes the primary while a submission arrives, and commits until it has been applied.
  void lead_and_submit() {
    service_.role_changed(replica_.view);
    Identity who;
    who.role = Role::kUser;
    who.user = "root";
    Request hello;
    hello.conn = hello.seq = 1;
    hello.client = {1, 1};
    hello.ask = OpCode::kHello;
    hello.who = std::make_shared<const Identity>(who);
    hello.flow = std::make_shared<push::Flow>();
    Request submit = hello;
    submit.seq = 2;
    submit.op_seq = submit.lowest_unanswered = 1;
    submit.ask = OpCode::kJobSubmit;
    JobSpec spec;
    spec.body = std::make_shared<const JobBody>(JobBody{"", {"true"}, {}});
    submit.what = Op(spec);
    service_.take({hello, submit});
    settle();
    EXPECT_THAT(answers_, ElementsAre(Pair(OpCode::kHello, 0), Pair(OpCode::kJobSubmit, 0)));
  }
  void settle() {
    do {
      while (service_.turn()) continue;
    } while (commit());
  }
  ClusterVersion version_after_tick() {
    service_.tick();
    settle();
    return state_.version();
  }

  state::State state_;
  FakeReplica replica_;
  std::vector<ClusterVersion> submitted_at_;  // the cluster's version before each submission
  std::vector<std::pair<OpCode, int>> answers_;
  Service service_{{}, Runner::clock(), &state_, &replica_, [this](std::vector<Outgoing> some) {
                     for (const Outgoing& each : some)
                       if (const auto* const answer = std::get_if<Answer>(&each))
                         answers_.emplace_back(answer->ask, answer->status);
                   }};

 private:
  bool commit() {
    const bool has_entries = replica_.waiting() != 0;
    replica_.commit();
    replica_.pass_barriers(true);
    return has_entries;
  }
};

TEST_F(Stamps, ANewClusterStartsAtThisReleaseWhileAFounderIsDown) {
  set_third(oldest_supported_version(), /*connected=*/false);
  lead_and_submit();
  EXPECT_THAT(submitted_at_, ElementsAre(own_version()));
  EXPECT_EQ(state_.version(), own_version());
}

TEST_F(Stamps, ANewClusterStartsAtTheReleaseOfAnOlderFounder) {
  set_third(oldest_supported_version(), /*connected=*/true);
  lead_and_submit();
  EXPECT_THAT(submitted_at_, ElementsAre(oldest_supported_version()));
}

TEST_F(Stamps, OldDataGetsASupportedVersionBeforeAnyRequestWhileAControllerIsDown) {
  found_at(state::kVersion04);
  set_third(own_version(), /*connected=*/false);
  lead_and_submit();
  EXPECT_THAT(submitted_at_, ElementsAre(oldest_supported_version()));
}

TEST_F(Stamps, AStandbyProposesNothingForOldData) {
  found_at(state::kVersion04);
  service_.role_changed({NodeRole::kFollower, 5, 2, false});
  EXPECT_EQ(version_after_tick(), state::kVersion04);
  EXPECT_THAT(answers_, IsEmpty());
}

TEST_F(Stamps, TheVersionRisesOnceEveryControllerSupportsIt) {
  const ClusterVersion old = oldest_supported_version();
  found_at(old);
  set_third(old, /*connected=*/true);
  lead_and_submit();
  EXPECT_EQ(version_after_tick(), old);
  set_third(own_version(), /*connected=*/false);
  EXPECT_EQ(version_after_tick(), old);
  set_third(own_version() + 1, /*connected=*/true);
  EXPECT_EQ(version_after_tick(), own_version());
  set_third(old, /*connected=*/true);
  EXPECT_EQ(version_after_tick(), own_version()) << "it never falls";
}

std::unique_ptr<Message> greet(TestClient* client, Role role, const std::string& release) {
  client->send_preamble();
  return client->call([&](wire::Request::Builder request) {
    auto hello = request.initOp().initHello();
    hello.setRole(static_cast<wire::Role>(role));
    hello.setName("n1");
    hello.setUser("root");
    hello.setVersion(release);
  });
}

TEST(SupportedReleases, ClientsAndDaemonsBeforeThePreviousReleaseAreRefused) {
  const Harness harness;
  const ClusterVersion oldest = oldest_supported_version();
  for (const auto& [role, name] : {std::pair(Role::kUser, "client"),
                                   {Role::kWorker, "worker"},
                                   {Role::kScheduler, "scheduler"},
                                   {Role::kApiserver, "apiserver"}}) {
    TestClient supported(harness.port());
    EXPECT_EQ(greet(&supported, role, release_of(oldest))->reply().getStatus(), 0) << name;
    for (ClusterVersion version = 1; version < oldest; ++version) {
      TestClient client(harness.port());
      const auto answer = greet(&client, role, release_of(version));
      EXPECT_EQ(answer->reply().getStatus(), E_XCE_AUTH);
      const std::string message = answer->reply().getMessage().cStr();
      EXPECT_THAT(message, HasSubstr(name + (" of release " + version_text(version))));
      EXPECT_THAT(message, HasSubstr("upgrade it to release " + version_text(oldest)));
      EXPECT_TRUE(client.closed());
    }
  }
}

}  // namespace
}  // namespace xce::service::testing
