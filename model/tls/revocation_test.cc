#include <gtest/gtest.h>
#include <openssl/x509.h>

#include <ctime>
#include <filesystem>
#include <fstream>

#include "absl/strings/match.h"
#include "model/tls/pem.h"
#include "model/tls/pki.h"
#include "model/tls/testing/failing_renames.h"
#include "model/tls/testing/test_authority.h"

namespace xce::net {
namespace {

class RevocationTest : public TestAuthority {
 protected:
  // The number of entries in ca.crl, or -1 without that file.
  int listed() const {
    const std::unique_ptr<X509_CRL, decltype(&X509_CRL_free)> crl(
        read_pem<X509_CRL>(ca_ + "/ca.crl", PEM_read_X509_CRL), X509_CRL_free);
    if (crl == nullptr) return -1;
    const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(crl.get());
    return entries == nullptr ? 0 : sk_X509_REVOKED_num(entries);
  }
  int listed_in(int64_t days) const {
    EXPECT_EQ(pki_refresh_revocations(ca_, std::time(nullptr) + days * 86400), absl::OkStatus());
    return listed();
  }

  const CertIdentity host_{Role::kWorker, "host1"};
};

TEST_F(RevocationTest, ListsACertificateUntilItsGracePeriodEnds) {
  const TlsFiles files = pki_issue(ca_, host_, 10).value();
  ASSERT_TRUE(pki_issue(ca_, host_, -kRevocationGraceDays - 1).ok());
  ASSERT_EQ(pki_revoke(ca_, host_).value(), 2);
  EXPECT_EQ(listed(), 1);
  const std::string list = contents(ca_ + "/ca.crl");
  EXPECT_EQ(listed_in(10 + kRevocationGraceDays - 1), 1);
  EXPECT_EQ(contents(ca_ + "/ca.crl"), list) << "an unchanged list is not signed again";
  EXPECT_EQ(listed_in(10 + kRevocationGraceDays + 1), 0);
  EXPECT_TRUE(TlsContext::load(files).ok()) << "an empty list is valid";
  EXPECT_FALSE(pki_has_issued(ca_, host_)) << "the name stays free";
}

TEST_F(RevocationTest, KeepsEntriesOfRelease03ForTheLongestLifetimeAndAfterAWrongClock) {
  record_old_certificates("host1", 3);
  ASSERT_TRUE(pki_revoke(ca_, host_).ok());
  std::filesystem::remove(ca_ + "/ledger.txt");  // release 0.3 has only ca.crl
  EXPECT_EQ(listed_in(kCaDays), 3);
  EXPECT_EQ(listed_in(kCaDays + kRevocationGraceDays + 1), 0);
  EXPECT_EQ(listed_in(0), 3);
}

TEST_F(RevocationTest, RefusesToExceedTheBound) {
  record_old_certificates("many", kMaxRevocations);
  ASSERT_TRUE(pki_revoke(ca_, {Role::kWorker, "many"}).ok());
  ASSERT_TRUE(pki_issue(ca_, host_).ok());
  const absl::Status refused = pki_revoke(ca_, host_).status();
  EXPECT_TRUE(absl::IsResourceExhausted(refused)) << refused;
  EXPECT_TRUE(absl::StrContains(refused.message(), "the limit is 50000")) << refused;
  EXPECT_EQ(listed(), kMaxRevocations);
  EXPECT_TRUE(pki_has_issued(ca_, host_));
}

TEST_F(RevocationTest, TheNextRefreshCompletesAnInterruptedRevocation) {
  ASSERT_TRUE(pki_issue(ca_, host_).ok());
  EXPECT_EQ(listed_in(0), -1);
  EXPECT_FALSE(interrupt_after(0, [&] { return pki_revoke(ca_, host_).ok(); }));
  EXPECT_EQ(listed_in(0), 1);
}

TEST_F(RevocationTest, HalfALineDoesNotHideTheNextCertificate) {
  std::ofstream(ca_ + "/issued.txt", std::ios::app) << "12AB wor";
  std::ofstream(ca_ + "/ledger.txt", std::ios::app) << "issued 17";
  ASSERT_TRUE(pki_issue(ca_, host_, 1).ok());
  ASSERT_TRUE(pki_revoke(ca_, host_).ok());
  EXPECT_EQ(listed(), 1);
  EXPECT_EQ(listed_in(kRevocationGraceDays + 2), 0);
}

}  // namespace
}  // namespace xce::net
