// Enrollment and renewal of a machine whose files are in a temporary directory.
#include "cli/commands/setup/renewal.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/setup/enrollment.h"
#include "model/tls/key_pair.h"
#include "model/tls/records.h"
#include "model/tls/testing/failing_renames.h"
#include "model/tls/testing/test_authority.h"

namespace xce::cli {
namespace {

class RenewalTest : public net::TestAuthority {
 protected:
  void SetUp() override {
    TestAuthority::SetUp();
    const net::TlsFiles own = net::pki_issue(ca_, {Role::kController, "1"}).value();
    settings_ = {root_ + kPki, root_ + "/no-authority",
                 absl::StrCat("127.0.0.1:", serve_authority(ca_, own, 0).value())};
    worker_ = {root_ + kPki + "/ca.crt", root_ + kPki + "/worker.crt",
               root_ + kPki + "/worker.key"};
  }
  absl::Status join(const std::string& host = "host1") const {
    MachineFile file;
    file.add(kPki + "/ca.crt", contents(ca_ + "/ca.crt"));
    file.add(kSettings, "settings");
    file.add_token(settings_.authority_address, make_token(ca_, std::time(nullptr) + 600).value());
    return enroll(file, host, root_);
  }
  absl::Status load() const { return net::TlsContext::load(worker_).status(); }
  // Leaves the pair as release 0.3 did when it stopped after replacing the key.
  void lose_key() const {
    ASSERT_TRUE(write_new_file(worker_.key, net::pki_new_key()->secret, 0600).ok());
  }
  void revoke_many(size_t count) {
    record_old_certificates("many", count);
    ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "many"}).ok());
  }

  RenewalSettings settings_;
  net::TlsFiles worker_;
};

TEST_F(RenewalTest, WithoutAnAuthorityOnlyANeededRenewalFails) {
  ASSERT_EQ(join(), absl::OkStatus());
  settings_.authority_address.clear();
  EXPECT_EQ(renew_certificates(settings_, /*all=*/false).value_or(-1), 0);
  EXPECT_FALSE(renew_certificates(settings_, /*all=*/true).ok());
}

TEST_F(RenewalTest, AJoinCanBeRepeatedWhereverItStops) {
  bool finished = false;
  for (int renames = 0; !finished && renames < 10; ++renames) {
    SCOPED_TRACE(renames);
    std::filesystem::remove_all(root_ + "/etc");
    const std::string host = absl::StrCat("host", renames);
    finished = net::interrupt_after(renames, [&] { return join(host).ok(); });
    EXPECT_EQ(std::filesystem::exists(worker_.ca), finished) << "it marks a machine as a member";
    if (!finished) {
      ASSERT_EQ(join(host), absl::OkStatus());
    }
    EXPECT_EQ(load(), absl::OkStatus());
    EXPECT_EQ(contents(root_ + kSettings), "settings");
    EXPECT_FALSE(std::filesystem::exists(settings_.pki_dir + "/join.key"));
    EXPECT_TRUE(absl::StrContains(join(host).message(), "already")) << "with another key";
  }
  EXPECT_TRUE(finished);
}

TEST_F(RenewalTest, AnExpiredCertificateNamesTheCommandsThatReplaceIt) {
  ASSERT_EQ(join(), absl::OkStatus());
  const net::KeyPair key = net::pki_parse_key(contents(worker_.key)).value();
  const auto expired = net::pki_certify(ca_, {Role::kWorker, "host1"}, key.open, /*days=*/-1);
  ASSERT_EQ(expired.status(), absl::OkStatus());
  ASSERT_EQ(write_new_file(worker_.cert, *expired, 0644), absl::OkStatus());
  const absl::Status refusal = renew_certificates(settings_, /*all=*/false).status();
  EXPECT_TRUE(absl::StrContains(refusal.message(), "xce join --again")) << refusal;
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "host1"}).ok());
  ASSERT_EQ(join(), absl::OkStatus());
  EXPECT_EQ(renew_certificates(settings_, /*all=*/true).value_or(0), 1);
}

TEST_F(RenewalTest, AnOldCopyRenewsALaterHostAndRecordsWithWhichCertificate) {
  const std::string copy = root_ + "/copy";
  std::filesystem::copy(ca_, copy);
  ASSERT_EQ(join(), absl::OkStatus());
  const std::string first = net::pki_identity_of(worker_.cert)->serial;
  const net::TlsFiles own = net::pki_issue(copy, {Role::kController, "1"}).value();
  settings_.authority_address = absl::StrCat("127.0.0.1:", serve_authority(copy, own, 0).value());
  EXPECT_EQ(renew_certificates(settings_, /*all=*/true).value_or(0), 1);
  const auto records = net::pki_records(copy).value();
  EXPECT_EQ(std::count_if(records.begin(), records.end(),
                          [&first](const auto& record) { return record.renews == first; }),
            1);
  EXPECT_EQ(net::pki_revoke(copy, {Role::kWorker, "host1"}).value_or(0), 2);
}

TEST_F(RenewalTest, AnUnconfirmedCopyTakesNoRevocationFromAMachine) {
  ASSERT_EQ(join(), absl::OkStatus());
  for (const char* name : {"early", "late"})
    ASSERT_TRUE(net::pki_issue(ca_, {Role::kWorker, name}).ok());
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "early"}).ok());
  const std::string copy = root_ + "/copy";
  std::filesystem::copy(ca_, copy);
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "late"}).ok());
  ASSERT_TRUE(renew_certificates(settings_, /*all=*/false).ok());

  const net::TlsFiles own = net::pki_issue(copy, {Role::kController, "1"}).value();
  settings_.authority_address =
      absl::StrCat("127.0.0.1:", serve_authority(copy, own, 0, {}, [] { return false; }).value());
  const std::string before = contents(worker_.cert);
  EXPECT_TRUE(absl::IsFailedPrecondition(renew_certificates(settings_, /*all=*/true).status()));
  EXPECT_EQ(contents(settings_.pki_dir + "/ca.crl"), contents(ca_ + "/ca.crl"));
  EXPECT_NE(contents(worker_.cert), before) << "the controllers may need renewals to start";

  ASSERT_EQ(net::pki_add_records(copy, net::pki_records(ca_).value()), absl::OkStatus());
  EXPECT_EQ(renew_certificates(settings_, /*all=*/true).value_or(0), 1);
  EXPECT_FALSE(net::pki_has_issued(copy, {Role::kWorker, "late"}));
}

TEST_F(RenewalTest, JoiningAnotherClusterDropsTheOldRevocationList) {
  const std::string old_ca = root_ + "/old-authority";
  ASSERT_TRUE(net::pki_init(old_ca).ok());
  ASSERT_TRUE(net::pki_issue(old_ca, {Role::kWorker, "gone"}).ok());
  ASSERT_TRUE(net::pki_revoke(old_ca, {Role::kWorker, "gone"}).ok());
  std::filesystem::create_directories(settings_.pki_dir);
  for (const char* name : {"/ca.crt", "/ca.crl"})
    std::filesystem::copy_file(old_ca + name, settings_.pki_dir + name);
  ASSERT_EQ(join(), absl::OkStatus());
  EXPECT_EQ(load(), absl::OkStatus());
}

TEST_F(RenewalTest, RenewsAgainWhereverARenewalStops) {
  ASSERT_EQ(join(), absl::OkStatus());
  bool finished = false;
  for (int renames = 0; !finished && renames < 10; ++renames) {
    SCOPED_TRACE(renames);
    const std::string old_key = contents(worker_.key);
    finished =
        net::interrupt_after(renames, [&] { return renew_certificates(settings_, true).ok(); });
    ASSERT_EQ(load(), absl::OkStatus());
    EXPECT_EQ(renew_certificates(settings_, true).value_or(-1), 1);
    EXPECT_FALSE(absl::StrContains(contents(worker_.key), old_key));
  }
  EXPECT_TRUE(finished);
}

TEST_F(RenewalTest, ReplacesAMismatchedPairOnTheMachineOfTheAuthority) {
  ASSERT_EQ(join(), absl::OkStatus());
  settings_.authority_dir = ca_;
  lose_key();
  EXPECT_EQ(renew_certificates(settings_, false).value_or(-1), 1);
  EXPECT_EQ(load(), absl::OkStatus());
  lose_key();
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kWorker, "host1"}).ok());
  EXPECT_FALSE(renew_certificates(settings_, false).ok());
}

TEST_F(RenewalTest, ReportsAMismatchedPairElsewhereAndRenewsTheOthers) {
  ASSERT_EQ(join(), absl::OkStatus());
  lose_key();
  const net::TlsFiles issued = net::pki_issue(ca_, {Role::kScheduler, "host1"}).value();
  const std::string stem = settings_.pki_dir + "/z-after-worker";
  std::filesystem::copy(issued.cert, stem + ".crt");
  std::filesystem::copy(issued.key, stem + ".key");
  const absl::Status status = renew_certificates(settings_, true).status();
  EXPECT_TRUE(absl::StrContains(status.message(), "--role worker --name host1")) << status;
  EXPECT_NE(contents(stem + ".crt"), contents(issued.cert));
}

TEST_F(RenewalTest, LeavesACertificateWithoutARoleAloneAndReportsEachDamagedOne) {
  ASSERT_EQ(join(), absl::OkStatus());
  const std::string dir = settings_.pki_dir;
  for (const char* const extension : {".crt", ".key"})
    std::filesystem::copy(absl::StrCat(ca_, "/ca", extension),
                          absl::StrCat(dir, "/web", extension));
  EXPECT_EQ(renew_certificates(settings_, true), absl::StatusOr<int>(1));
  EXPECT_EQ(contents(dir + "/web.crt"), contents(ca_ + "/ca.crt"));
  for (const char* name : {"/a.crt", "/a.key", "/b.crt", "/b.key"})
    ASSERT_EQ(write_new_file(dir + name, "damaged", 0600), absl::OkStatus());
  const absl::Status status = renew_certificates(settings_, true).status();
  for (const char* name : {"/a.", "/b."})
    EXPECT_TRUE(absl::StrContains(status.message(), dir + name)) << status;
}

TEST_F(RenewalTest, JoinsAndRenewsWithTheLongestRevocationList) {
  revoke_many(net::kMaxRevocations);
  ASSERT_EQ(join(), absl::OkStatus());
  ASSERT_EQ(renew_certificates(settings_, true).status(), absl::OkStatus());
  EXPECT_TRUE(contents(settings_.pki_dir + "/ca.crl") == contents(ca_ + "/ca.crl"));
}

TEST_F(RenewalTest, DoesNotSendAListThatTheHostHas) {
  revoke_many(1);
  ASSERT_EQ(join(), absl::OkStatus());
  const std::string list = contents(ca_ + "/ca.crl");
  EXPECT_EQ(renew(settings_.authority_address, worker_, "", "older")->revoked, list);
  EXPECT_EQ(renew(settings_.authority_address, worker_, "", list)->revoked, "");
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(renew_certificates(settings_, false).ok());
    EXPECT_EQ(contents(settings_.pki_dir + "/ca.crl"), list);
  }
}

}  // namespace
}  // namespace xce::cli
