#include "cli/commands/setup/authority.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <future>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "cli/commands/setup/pool_host.h"
#include "common/base/json_parse.h"
#include "common/base/new_file.h"
#include "common/net/exchange.h"
#include "model/json/json.h"
#include "model/tls/records.h"
#include "model/tls/voucher.h"

namespace xce::cli {
namespace {

class AuthorityTest : public ::testing::Test {
 protected:
  void SetUp() override {
    dir_ = absl::StrCat(getenv("TEST_TMPDIR"), "/XXXXXX");
    ASSERT_NE(mkdtemp(dir_.data()), nullptr);
    ASSERT_TRUE(net::pki_init(dir_).ok());
    const auto own = net::pki_issue(dir_, {Role::kController, "1"});
    ASSERT_TRUE(own.ok()) << own.status();
    const auto port = serve_authority(
        dir_, *own, 0,
        {dir_ + "/ca.key", *HostNames::parse("login[1-2]"), true, /*max_login_hours=*/48});
    ASSERT_TRUE(port.ok()) << port.status();
    address_ = absl::StrCat("127.0.0.1:", *port);
  }
  Token token(int64_t seconds, bool for_login = false) {
    return make_token(dir_, std::time(nullptr) + seconds, for_login).value();
  }
  absl::StatusOr<Signed> join(const std::string& name, const Token& token) {
    key_ = net::pki_new_key().value();
    return join_host(address_, token, name, key_.open);
  }
  // The files of who has that certificate for key_.
  net::TlsFiles files(const Signed& made) {
    const net::TlsFiles out{dir_ + "/ca.crt", dir_ + "/its.crt", dir_ + "/its.key"};
    EXPECT_TRUE(write_new_file(out.cert, made.certificate, 0644).ok());
    EXPECT_TRUE(write_new_file(out.key, key_.secret, 0600).ok());
    return out;
  }

  // The files of a user for whom `signer` vouches, whether or not it may: a voucher of one answer.
  net::TlsFiles vouched(const net::TlsFiles& signer, const net::CertIdentity& user,
                        int life_s = 60) {
    const int folder = open(dir_.c_str(), O_PATH);  // a socket's path must be short
    sockaddr_un local{AF_UNIX};
    const std::string path = absl::StrCat("/proc/self/fd/", folder, "/voucher", folder);
    path.copy(local.sun_path, path.size());
    const int listener = socket(AF_UNIX, SOCK_STREAM, 0);
    EXPECT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&local), sizeof local), 0);
    listen(listener, 1);
    vouchers_.push_back(std::async(std::launch::async, [=] {
      const int fd = accept(listener, nullptr, nullptr);
      const auto who = net::read_applicant(fd, net::receive_line(fd, net::deadline_in(10000)));
      EXPECT_EQ(who->uid, geteuid());
      net::send_line(fd, net::answer_line(net::pki_vouch(signer, user, who->open_key, life_s)));
      close(fd);
      close(listener);
    }));
    return {dir_ + "/ca.crt", net::kVouchers + path, "-"};
  }
  net::TlsFiles issue(Role role, const std::string& name) {
    return net::pki_issue(dir_, {role, name}).value();
  }

  const net::CertIdentity ann_{Role::kUser, "ann", true, 1000, 1000};
  std::vector<std::future<void>> vouchers_;
  std::string dir_, address_;
  net::KeyPair key_;
};

TEST_F(AuthorityTest, AHostJoinsAsAWorkerAndRenewsItsCertificate) {
  const auto made = join("host1", token(60));
  ASSERT_TRUE(made.ok()) << made.status();
  const net::TlsFiles its = files(*made);
  EXPECT_EQ(net::to_string((*net::TlsContext::load(its))->own()), "worker host1");
  EXPECT_FALSE(net::pki_is_due(its.cert).value());
  const auto renewed = renew(address_, its, key_.open);
  ASSERT_TRUE(renewed.ok()) << renewed.status();
  EXPECT_NE(renewed->certificate, made->certificate);
  EXPECT_EQ(net::to_string((*net::TlsContext::load(files(*renewed)))->own()), "worker host1");
}

TEST_F(AuthorityTest, ANameIsFreeAgainOnceItsHostWasRevoked) {
  const auto made = join("host1", token(60));
  ASSERT_TRUE(made.ok()) << made.status();
  const net::TlsFiles its = files(*made);
  const auto thief = join("host1", token(60));
  EXPECT_TRUE(absl::StrContains(thief.status().message(), "for worker host1 already exists"));
  ASSERT_TRUE(net::pki_revoke(dir_, {Role::kWorker, "host1"}).ok());
  EXPECT_FALSE(renew(address_, its, key_.open).ok());
  EXPECT_TRUE(join("host1", token(60)).ok());
}

TEST_F(AuthorityTest, ARevokedCertificateIsNotRenewedAfterItsNameHasJoinedAgain) {
  net::TlsFiles own = issue(Role::kController, "2");
  std::filesystem::create_directory(dir_ + "/machine");  // its revocation list is out of date
  std::filesystem::copy_file(own.ca, dir_ + "/machine/ca.crt");
  own.ca = dir_ + "/machine/ca.crt";
  address_ = absl::StrCat("127.0.0.1:", serve_authority(dir_, own, 0, {}).value());
  net::TlsFiles stolen = files(join("host1", token(60)).value());
  stolen.ca = own.ca;
  ASSERT_EQ(renew(address_, stolen, "").status(), absl::OkStatus());
  ASSERT_TRUE(net::pki_revoke(dir_, {Role::kWorker, "host1"}).ok());
  ASSERT_TRUE(join("host1", token(60)).ok());
  EXPECT_FALSE(renew(address_, stolen, net::pki_new_key()->open).ok());
}

TEST_F(AuthorityTest, ATokenThatIsOverOrMadeUpIsRefused) {
  EXPECT_TRUE(absl::StrContains(join("host1", token(-1)).status().message(), "has expired"));
  Token longer = token(-1);
  longer.until_s += 3600;
  EXPECT_FALSE(join("host1", longer).ok());
  EXPECT_FALSE(join("host\n1", token(60)).ok());
  EXPECT_FALSE(net::pki_has_issued(dir_, {Role::kWorker, "host1"}));
}

TEST_F(AuthorityTest, TheWordOfAControllerOrALoginHostGivesAToken) {
  EXPECT_EQ(log_in(address_, vouched(issue(Role::kController, "2"), ann_)).status(),
            absl::OkStatus());
  EXPECT_EQ(log_in(address_, vouched(issue(Role::kWorker, "login2"), ann_)).status(),
            absl::OkStatus());
  EXPECT_TRUE(absl::StrContains(
      log_in(address_, vouched(issue(Role::kWorker, "node1"), ann_)).status().message(),
      "login_hosts"));
  EXPECT_FALSE(log_in(address_, issue(Role::kWorker, "login1")).ok());
}

TEST_F(AuthorityTest, LoginHostsAndOtherWorkersHaveSeparateTokens) {
  Token of_workers = token(60), of_logins = token(60, /*for_login=*/true);
  EXPECT_TRUE(absl::StrContains(join("login1", of_workers).status().message(), "token --login"));
  EXPECT_TRUE(absl::StrContains(join("host1", of_logins).status().message(), "login_hosts"));
  of_workers.for_login = true;
  EXPECT_FALSE(join("login1", of_workers).ok());
  EXPECT_EQ(join("login1", of_logins).status(), absl::OkStatus());
}

TEST_F(AuthorityTest, RevokingTokensCoversAllEarlierOnesAndAnOldCopyLearnsOfIt) {
  const std::string copy = dir_ + "-copy";
  std::filesystem::copy(dir_, copy);
  for (const char* host : {"host1", "host2"}) {
    const Token of_workers = token(60), of_logins = token(60, /*for_login=*/true);
    ASSERT_EQ(revoke_join_tokens(dir_), absl::OkStatus());
    EXPECT_TRUE(absl::StrContains(join(host, of_workers).status().message(), "was revoked"));
    EXPECT_FALSE(join("login1", of_logins).ok());
    EXPECT_EQ(join(host, token(60)).status(), absl::OkStatus());
  }
  ASSERT_EQ(net::pki_add_records(copy, net::pki_records(dir_).value()), absl::OkStatus());
  EXPECT_EQ(make_token(copy, 7)->secret, make_token(dir_, 7)->secret);
}

TEST_F(AuthorityTest, TheHostOfAPoolGetsNeitherACertificateNorAToken) {
  ASSERT_TRUE(join("login1", token(60, /*for_login=*/true)).ok());  // a name that has both rights
  const auto text = net::make_host_credential(issue(Role::kScheduler, "s"), "a:1", "login1", "k");
  ASSERT_EQ(install_host_certificate(net::parse_host_credential(*text).value(), dir_ + "/host"),
            absl::OkStatus());
  const net::TlsFiles host = worker_files_in(dir_ + "/host");
  EXPECT_EQ(renew(address_, host, key_.open).value().certificate, "");
  EXPECT_TRUE(absl::StrContains(log_in(address_, vouched(host, ann_)).status().message(), "pool"));
  EXPECT_FALSE(renew(address_, vouched(host, ann_), key_.open).ok());
}

TEST_F(AuthorityTest, ATokenLastsAsRequestedUpToTheLimit) {
  const net::TlsFiles controller = issue(Role::kController, "2");
  const auto lifetime_s = [&](uint32_t hours, uint32_t seconds = 0) {
    const std::string token = log_in(address_, vouched(controller, ann_), hours, seconds).value();
    const std::vector<std::string> parts = absl::StrSplit(token, '.');
    std::string text;
    EXPECT_TRUE(absl::WebSafeBase64Unescape(parts.at(1), &text));
    const Json claims = parse_json<Json>(text);
    return claims.at("exp").get<int64_t>() - claims.at("iat").get<int64_t>();
  };
  EXPECT_EQ(lifetime_s(0), 12 * 3600);
  EXPECT_EQ(lifetime_s(1), 3600);
  EXPECT_EQ(lifetime_s(48), 48 * 3600);
  EXPECT_EQ(lifetime_s(1, 1800), 1800);
  EXPECT_FALSE(log_in(address_, vouched(controller, ann_), 1, 3601).ok());
  const absl::Status refused = log_in(address_, vouched(controller, ann_), 49).status();
  EXPECT_TRUE(absl::StrContains(refused.message(), "hours must be between 1 and 48;")) << refused;
  EXPECT_FALSE(absl::StrContains(refused.message(), "--hours"));  // scontrol has no such option
}

TEST_F(AuthorityTest, AStolenLoginHostGetsNeitherRootNorALastingCertificate) {
  const net::TlsFiles stolen = issue(Role::kWorker, "login1");
  issue(Role::kUser, "ann");
  EXPECT_FALSE(log_in(address_, vouched(stolen, {Role::kUser, "root", true, 0, 0})).ok());
  EXPECT_FALSE(renew(address_, vouched(stolen, ann_), net::pki_new_key()->open).ok());
  EXPECT_FALSE(log_in(address_, vouched(stolen, ann_, -1)).ok());
}

TEST_F(AuthorityTest, NobodyElseVouches) {
  for (const Role role : {Role::kUser, Role::kScheduler, Role::kApiserver})
    EXPECT_FALSE(log_in(address_, vouched(issue(role, "login1"), ann_)).ok());
  const int fd = net::dial(address_, net::deadline_in(10000)).value();
  EXPECT_FALSE(net::read_applicant(fd, "key " + absl::Base64Escape("x")).ok())
      << "the kernel names nobody on the network";
  close(fd);
}

}  // namespace
}  // namespace xce::cli
