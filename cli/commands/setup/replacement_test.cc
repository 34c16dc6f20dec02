// A machine follows the replacement of its certificate authority.
#include "model/tls/replacement.h"

#include <gtest/gtest.h>

#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands/setup/authority.h"
#include "cli/commands/setup/enrollment.h"
#include "cli/commands/setup/renewal.h"
#include "common/base/new_file.h"
#include "model/tls/testing/failing_renames.h"
#include "model/tls/testing/test_authority.h"

namespace xce::cli {
namespace {

using Step = absl::Status (*)(const std::string&);
constexpr Step kSteps[] = {net::pki_begin_replacement, net::pki_switch_authority,
                           net::pki_finish_replacement};

class ReplacementTest : public net::TestAuthority {
 protected:
  void SetUp() override {
    TestAuthority::SetUp();
    controller_ = install({Role::kController, "1"}, root_ + "/ctl");
    worker_ = install({Role::kWorker, "host1"}, root_ + "/host1");
    address_ = absl::StrCat("127.0.0.1:", serve_authority(ca_, controller_, 0).value());
  }
  net::TlsFiles install(const net::CertIdentity& holder, const std::string& dir) const {
    const net::TlsFiles issued = net::pki_issue(ca_, holder).value();
    net::TlsFiles files{dir + "/ca.crt", dir + "/own.crt", dir + "/own.key"};
    std::filesystem::create_directory(dir);
    std::filesystem::copy(issued.ca, files.ca);
    std::filesystem::copy(issued.cert, files.cert);
    std::filesystem::copy(issued.key, files.key);
    return files;
  }
  bool renew_controller() const { return renew_certificates({root_ + "/ctl", ca_}, false).ok(); }
  bool renew_worker() const {
    return renew_certificates({root_ + "/host1", root_ + "/none", address_}, false).ok();
  }
  std::string lagging() const { return absl::StrJoin(net::pki_progress(ca_)->lagging, ", "); }
  // The controller's side of a new connection, or null if either side refuses.
  std::unique_ptr<net::TlsSession> connect(const net::TlsFiles& files) const {
    const auto own = net::TlsContext::load(files), other = net::TlsContext::load(controller_);
    if (!own.ok() || !other.ok()) return nullptr;
    net::TlsSession client(*own, net::TlsSession::Side::kClient);
    auto server = std::make_unique<net::TlsSession>(*other, net::TlsSession::Side::kServer);
    std::string plain;
    const bool works = server->feed(client.take_output(), &plain).ok() &&
                       client.feed(server->take_output(), &plain).ok() &&
                       server->feed(client.take_output(), &plain).ok();
    return works ? std::move(server) : nullptr;
  }
  void replace() const {
    for (const Step step : kSteps)
      ASSERT_TRUE(step(ca_).ok() && renew_worker() && renew_controller());
  }

  net::TlsFiles controller_, worker_;
  std::string address_;
};

TEST_F(ReplacementTest, ConnectionsWorkWhereverAStepOrARenewalStops) {
  ASSERT_TRUE(net::pki_issue(ca_, {Role::kWorker, "gone"}).ok());
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "gone"}).ok());
  const auto interrupt = [&](int renames, const std::function<bool()>& action) {
    net::interrupt_after(renames, action);
    EXPECT_NE(connect(worker_), nullptr);
    EXPECT_TRUE(renew(address_, worker_, net::pki_new_key()->open).ok());
    EXPECT_TRUE(action());
    EXPECT_NE(connect(worker_), nullptr);
  };
  for (int renames = 0; renames < 8; ++renames) {
    SCOPED_TRACE(renames);
    const std::string old_authority = contents(ca_ + "/ca.crt");
    for (const Step step : kSteps) {
      interrupt(renames, [&] { return step(ca_).ok(); });
      interrupt(renames, [&] { return renew_worker(); });
      interrupt(renames, [&] { return renew_controller(); });
      ASSERT_EQ(lagging(), "");
    }
    EXPECT_EQ(contents(worker_.ca), contents(ca_ + "/ca.crt"));
    EXPECT_FALSE(absl::StrContains(contents(worker_.ca), old_authority));
  }
}

TEST_F(ReplacementTest, ListsTheHoldersOfValidCertificatesThatHaveNotFollowed) {
  ASSERT_TRUE(net::pki_issue(ca_, {Role::kUser, "expired"}, -1).ok());
  for (const Step step : {kSteps[0], kSteps[1]}) {
    ASSERT_TRUE(step(ca_).ok());
    ASSERT_TRUE(renew(address_, worker_, "").ok());  // without saying what it has followed
    EXPECT_EQ(lagging(), "controller 1, worker host1");
    ASSERT_TRUE(renew_worker());
    EXPECT_EQ(lagging(), "controller 1");
    ASSERT_TRUE(renew_controller());
    EXPECT_EQ(lagging(), "");
  }
}

TEST_F(ReplacementTest, ACopyOfTheReplacedAuthorityChangesNoMachine) {
  const std::string copy = root_ + "/copy";
  ASSERT_TRUE(kSteps[0](ca_).ok());
  std::filesystem::copy(ca_, copy, std::filesystem::copy_options::recursive);
  replace();
  const auto files = [this] {
    return contents(controller_.ca) + contents(controller_.cert) + contents(worker_.ca) +
           contents(worker_.cert);
  };
  const std::string before = files();
  const RenewalSettings local{root_ + "/ctl", copy, "", /*is_confirmed=*/false};
  EXPECT_TRUE(absl::IsFailedPrecondition(renew_certificates(local, /*all=*/true).status()));
  const uint16_t port = serve_authority(copy, controller_, 0, {}, [] { return false; }).value();
  const RenewalSettings remote{root_ + "/host1", root_ + "/none", absl::StrCat("127.0.0.1:", port)};
  EXPECT_TRUE(absl::IsFailedPrecondition(renew_certificates(remote, /*all=*/true).status()));
  EXPECT_EQ(files(), before);
}

TEST_F(ReplacementTest, RefusesStepsOutOfOrder) {
  EXPECT_TRUE(absl::IsNotFound(kSteps[0](root_)));
  EXPECT_TRUE(absl::IsFailedPrecondition(kSteps[1](ca_)));
  EXPECT_TRUE(absl::IsFailedPrecondition(kSteps[2](ca_)));
  ASSERT_TRUE(kSteps[0](ca_).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(kSteps[2](ca_)));
  ASSERT_TRUE(kSteps[1](ca_).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(kSteps[0](ca_)));
}

TEST_F(ReplacementTest, EndsTheConnectionsOfTheOldAuthority) {
  const net::TlsFiles old = install({Role::kUser, "ann"}, root_ + "/ann");
  const auto open = connect(old);
  ASSERT_NE(open, nullptr);
  replace();
  EXPECT_NE(open->outdated(**net::TlsContext::load(controller_)), nullptr);
  EXPECT_EQ(connect({worker_.ca, old.cert, old.key}), nullptr);
}

TEST_F(ReplacementTest, KeepsRevocationsUntilTheOldAuthorityEnds) {
  const net::TlsFiles stolen = install({Role::kUser, "ann"}, root_ + "/ann");
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kUser, "ann"}).ok());
  for (const Step step : {kSteps[0], kSteps[1]}) {
    ASSERT_TRUE(step(ca_).ok() && renew_worker() && renew_controller());
    EXPECT_EQ(connect({worker_.ca, stolen.cert, stolen.key}), nullptr);
  }
}

TEST_F(ReplacementTest, DoesNotRenewARevokedCertificateOnTheMachineOfTheAuthority) {
  const std::string revoked = contents(worker_.cert);
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "host1"}).ok());
  ASSERT_TRUE(kSteps[0](ca_).ok() && kSteps[1](ca_).ok());
  ASSERT_TRUE(renew_certificates({root_ + "/host1", ca_}, false).ok());
  EXPECT_EQ(contents(worker_.cert), revoked);
}

TEST_F(ReplacementTest, AMachineDoesNotFollowForAUserOfTheSameName) {
  install({Role::kUser, "root"}, root_ + "/other");
  install({Role::kUser, "root"}, root_ + "/laptop");
  ASSERT_TRUE(kSteps[0](ca_).ok() && renew_worker() && renew_controller());
  ASSERT_TRUE(renew_certificates({root_ + "/other", ca_}, false).ok());
  EXPECT_EQ(lagging(), "user root");
}

TEST_F(ReplacementTest, AnOlderJoinFileIsOfTheSameClusterButCannotBringItsAuthorityBack) {
  const std::string machine = root_ + "/machine", authority = machine + kAuthority;
  MachineFile worker;
  worker.add(kPki + "/ca.crt", contents(ca_ + "/ca.crt"));
  worker.add(kSettings, "[worker]\n");
  MachineFile first = worker;
  first.add(kSettings, "[controller]\n");
  for (const char* name : {"/ca.crt", "/ca.key"})
    first.add(kAuthority + name, contents(ca_ + name));
  ASSERT_EQ(enroll(first, "ctl1", machine), absl::OkStatus());
  ASSERT_TRUE(kSteps[0](authority).ok());
  const std::string both = contents(authority + "/ca.crt");
  ASSERT_TRUE(write_new_file(machine + kPki + "/ca.crt", both, 0644).ok());
  EXPECT_EQ(check_replaces_nothing(worker, machine), absl::OkStatus());
  ASSERT_EQ(enroll(worker, "ctl1", machine), absl::OkStatus());
  EXPECT_EQ(contents(machine + kPki + "/ca.crt"), both);
  EXPECT_TRUE(absl::StrContains(contents(machine + kSettings), "[controller]"));
  ASSERT_TRUE(kSteps[1](authority).ok() && kSteps[2](authority).ok());
  EXPECT_TRUE(absl::IsFailedPrecondition(enroll(first, "ctl1", machine)));
}

TEST_F(ReplacementTest, KeepsAnAuthorityThatAnAdministratorHasAdded) {
  ASSERT_TRUE(net::pki_init(root_ + "/other").ok());
  const std::string other = contents(root_ + "/other/ca.crt");
  ASSERT_TRUE(write_new_file(worker_.ca, other + contents(worker_.ca), 0644).ok());
  replace();
  EXPECT_EQ(contents(worker_.ca), contents(ca_ + "/ca.crt") + other);
}

}  // namespace
}  // namespace xce::cli
