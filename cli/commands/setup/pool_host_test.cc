#include "cli/commands/setup/pool_host.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "cli/commands/setup/machine_file.h"
#include "cli/commands/setup/renewal.h"
#include "common/base/new_file.h"
#include "model/tls/key_pair.h"
#include "model/tls/testing/test_authority.h"

namespace xce::cli {
namespace {

class PoolHostTest : public net::TestAuthority {
 protected:
  static net::HostCredential credential_of(const std::string& ca, const std::string& instance) {
    const net::TlsFiles scheduler = net::pki_issue(ca, {Role::kScheduler, "s"}).value();
    return net::parse_host_credential(
               net::make_host_credential(scheduler, "a:1", "n1", instance).value())
        .value();
  }
  absl::Status join(const net::HostCredential& credential, bool again = false) const {
    return enroll_pool_host(credential, again, root_);
  }
  net::CertIdentity installed() const {
    return net::TlsContext::load(worker_files_in(root_ + kPki)).value()->own();
  }
};

TEST_F(PoolHostTest, KeepsItsKeyForTheSameInstanceOnly) {
  const net::HostCredential first = credential_of(ca_, "first");
  ASSERT_EQ(join(first), absl::OkStatus());
  const std::string key = installed().host_key;
  std::filesystem::remove(root_ + kPki + "/ca.crt");  // as after a crash
  ASSERT_EQ(join(first), absl::OkStatus());
  EXPECT_EQ(installed().host_key, key);
  ASSERT_EQ(join(credential_of(ca_, "second")), absl::OkStatus());
  EXPECT_EQ(installed().instance_key, "second");
  EXPECT_NE(installed().host_key, key);
}

TEST_F(PoolHostTest, KeepsTheOtherSettingsOfTheImage) {
  std::filesystem::create_directories(root_ + "/etc/xce");
  ASSERT_EQ(
      write_new_file(root_ + kSettings,
                     "masters = [\n  \"old:1\",\n]\nmpi = \"pmix\"\n[scheduler]\nname = \"s\"\n"
                     "[worker]\nname = \"image\"\nprolog = \"/p\"\ntls-cert = \"/old\"",
                     0644),
      absl::OkStatus());
  for (const char* instance : {"first", "second"}) {
    ASSERT_EQ(join(credential_of(ca_, instance)), absl::OkStatus());
    EXPECT_EQ(contents(root_ + kSettings), R"(masters = "a:1"
tls_ca = "/etc/xce/pki/ca.crt"
vouchers = "/run/xce/voucher"
mpi = "pmix"
[scheduler]
name = "s"
[worker]
name = "n1"
tls_ca = "/etc/xce/pki/ca.crt"
tls_cert = "/etc/xce/pki/worker.crt"
tls_key = "/etc/xce/pki/worker.key"
prolog = "/p"
)");
  }
}

TEST_F(PoolHostTest, ReplacesAPermanentCertificateOrAnotherClusterOnlyOnRequest) {
  ASSERT_EQ(join(credential_of(ca_, "first")), absl::OkStatus());
  const net::TlsFiles permanent = net::pki_issue(ca_, {Role::kWorker, "n1"}).value();
  const net::TlsFiles own = worker_files_in(root_ + kPki);
  ASSERT_EQ(net::replace_key_pair({own.cert, own.key},
                                  {contents(permanent.cert), contents(permanent.key)}),
            absl::OkStatus());
  ASSERT_EQ(net::pki_init(root_ + "/other"), absl::OkStatus());
  for (const std::string& ca : {ca_, root_ + "/other"}) {
    EXPECT_TRUE(absl::IsAlreadyExists(join(credential_of(ca, "next"))));
    EXPECT_EQ(join(credential_of(ca, ca == ca_ ? "second" : "third"), true), absl::OkStatus());
  }
  EXPECT_EQ(installed().instance_key, "third");
}

TEST_F(PoolHostTest, ItsCredentialIsRenewedUntilItsSchedulerIsRevoked) {
  const net::TlsFiles own = net::pki_issue(ca_, {Role::kController, "1"}).value();
  const auto address_of = [&own](const std::string& dir) {
    return "127.0.0.1:" + std::to_string(serve_authority(dir, own, 0).value());
  };
  const RenewalSettings settings{root_ + kPki, root_ + "/none",
                                 address_of(root_ + "/none") + "," + address_of(ca_)};
  ASSERT_EQ(join(credential_of(ca_, "first")), absl::OkStatus());
  const net::CertIdentity before = installed();
  EXPECT_EQ(renew_certificates(settings, /*all=*/false), absl::StatusOr<int>(0));
  for (int i = 0; i < 2; ++i)
    EXPECT_EQ(renew_certificates(settings, /*all=*/true), absl::StatusOr<int>(1));
  EXPECT_NE(installed().serial, before.serial);
  EXPECT_EQ(installed().instance_key, "first");
  EXPECT_EQ(installed().host_key, before.host_key);
  EXPECT_EQ(net::pki_revoke(ca_, {Role::kScheduler, "s"}).value_or(0), 3);
  EXPECT_FALSE(renew_certificates(settings, /*all=*/true).ok());
}

TEST_F(PoolHostTest, LearnsThatAControllerIsRevoked) {
  const auto address_of = [this](const std::string& name, const std::string& dir) {
    const net::TlsFiles own = net::pki_issue(ca_, {Role::kController, name}).value();
    return "127.0.0.1:" + std::to_string(serve_authority(dir, own, 0).value());
  };
  const std::string stolen = address_of("2", root_ + "/none");
  const std::string both = stolen + "," + address_of("1", ca_);
  ASSERT_EQ(join(credential_of(ca_, "first")), absl::OkStatus());
  ASSERT_TRUE(net::pki_revoke(ca_, {Role::kController, "2"}).ok());
  const net::TlsFiles own = worker_files_in(root_ + kPki);
  EXPECT_TRUE(renew(stolen, own, "").ok());
  EXPECT_EQ(renew_host_certificate(both, root_ + kPki, false), absl::StatusOr<bool>(false));
  EXPECT_FALSE(renew(stolen, own, "").ok());
}

}  // namespace
}  // namespace xce::cli
