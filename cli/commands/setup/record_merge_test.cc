#include "cli/commands/setup/record_merge.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr int64_t kNowS = 1'800'000'000, kYearS = int64_t{365} * 86'400;

CertificateRecord valid(const std::string& serial, const std::string& host,
                        const std::string& renews = "") {
  return {serial, Role::kWorker, host, "ab", renews, kNowS + kYearS, 0};
}

CertificateRecord revoked(CertificateRecord record) {
  record.revoked_s = kNowS;
  return record;
}

// The serial numbers, with "!" after those that are revoked.
std::vector<std::string> serials(const std::vector<CertificateRecord>& records) {
  std::vector<std::string> words;
  words.reserve(records.size());
  for (const auto& one : records) words.push_back(one.serial + (one.revoked_s != 0 ? "!" : ""));
  return words;
}

TEST(RecordMerge, EachSideGetsWhatItLacksAndRevocationsGoFirst) {
  const MissingRecords missing =
      missing_records({valid("1", "a"), valid("2", "b"), revoked(valid("3", "c"))},
                      {revoked(valid("2", "b")), valid("3", "c"), valid("4", "d")}, kNowS);
  EXPECT_THAT(serials(missing.in_directory), ElementsAre("2!", "4"));
  EXPECT_THAT(serials(missing.in_log), ElementsAre("3!", "1"));
}

TEST(RecordMerge, RevokesWhatAnOldCopyHasRenewedForARevokedHolder) {
  const MissingRecords missing =
      missing_records({valid("1", "a"), valid("2", "a", "3"), valid("3", "a", "1")},
                      {revoked(valid("1", "a")), valid("4", "a")}, kNowS);
  EXPECT_THAT(serials(missing.in_directory), ElementsAre("1!", "2!", "3!", "4"));
  EXPECT_THAT(serials(missing.in_log), ElementsAre("2!", "3!"));
}

TEST(RecordMerge, ARevocationInAnOldCopyCoversLaterCertificatesButNotTheNextJoin) {
  const MissingRecords missing =
      missing_records({revoked(valid("1", "a")), valid("3", "a")},
                      {valid("1", "a"), valid("2", "a"), valid("4", "b")}, kNowS);
  EXPECT_THAT(serials(missing.in_log), ElementsAre("1!", "2!", "3"));
}

TEST(RecordMerge, AnObsoleteRevocationStaysInTheDirectory) {
  CertificateRecord old = revoked(valid("1", "a"));
  old.expires_s = kNowS - kYearS;
  const MissingRecords missing = missing_records({old}, {valid("2", "a")}, kNowS);
  EXPECT_THAT(serials(missing.in_directory), ElementsAre("2"));
  EXPECT_THAT(missing.in_log, IsEmpty());
}

}  // namespace
}  // namespace xce::cli
