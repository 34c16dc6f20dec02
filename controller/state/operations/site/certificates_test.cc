// The log's records of certificates.
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/compat/rules.h"
#include "controller/state/testing/state_testutil.h"
#include "model/access/certificate_record.h"

namespace xce::state {
namespace {

class Certificates : public testing::Test, protected Cluster {
 protected:
  Certificates() : Cluster(kVersion07) {}

  CertificateRecord issued(const std::string& serial) const {
    return {serial, Role::kWorker, "n1", "ab", "", time_ms / 1000 + 86'400, 0};
  }
  static CertificateRecord revocation(const std::string& serial) {
    return {serial, Role::kNone, "", "", "", 0, 1};
  }
  std::string add(const std::vector<CertificateRecord>& records, const Identity& who = root()) {
    return run(who, CertificateControl{records}).message.code();
  }
};

TEST_F(Certificates, ARevocationIsFinal) {
  ASSERT_EQ(add({issued("A1"), revocation("B2")}), "");
  EXPECT_FALSE(is_revoked(state.certificates(), "A1"));
  EXPECT_EQ(add({revocation("A1")}, alice()), "role_required");
  ASSERT_EQ(add({revocation("A1")}), "");
  ASSERT_EQ(add({issued("A1"), issued("B2")}), "");
  EXPECT_TRUE(is_revoked(state.certificates(), "A1"));
  EXPECT_TRUE(is_revoked(state.certificates(), "B2"));
  EXPECT_EQ(state.certificates().at("B2").name, "n1");
}

TEST_F(Certificates, OneInvalidRecordRefusesAll) {
  CertificateRecord two_lines = issued("B2");
  two_lines.name = "n1\nC3";
  for (const CertificateRecord& bad : {two_lines, issued(""), issued("x"), revocation("")})
    EXPECT_EQ(add({issued("A1"), bad}), "invalid_certificate_record");
  EXPECT_EQ(add(std::vector(kMaxRecordsPerWrite + 1, issued("A1"))),
            "too_many_certificate_records");
  EXPECT_TRUE(state.certificates().empty());
}

TEST_F(Certificates, AFullTableDropsOnlyObsoleteRecords) {
  time_ms += int64_t{31} * 86'400'000;  // the first record becomes obsolete
  for (size_t first = 0; first < kMaxCertificateRecords; first += kMaxRecordsPerWrite) {
    std::vector<CertificateRecord> records;
    records.reserve(kMaxRecordsPerWrite);
    for (size_t i = 0; i < kMaxRecordsPerWrite; ++i)
      records.push_back(issued(absl::StrCat(first + i)));
    if (first == 0) records[0].expires_s = 1;
    ASSERT_EQ(add(records), "");
  }
  EXPECT_EQ(add({issued("A1")}), "");
  EXPECT_EQ(state.certificates().count("0"), 0U);
  EXPECT_EQ(add({issued("B2")}), "certificate_table_full");
  EXPECT_EQ(add({revocation("A1")}), "");
}

}  // namespace
}  // namespace xce::state
