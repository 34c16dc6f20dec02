#include "model/tls/key_pair.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <future>

#include "model/tls/testing/failing_renames.h"
#include "model/tls/testing/test_authority.h"

namespace xce::net {
namespace {

class KeyPairTest : public TestAuthority {
 protected:
  void SetUp() override {
    TestAuthority::SetUp();
    files_ = pki_issue(ca_, host_).value();
    paths_ = {files_.cert, files_.key};
  }
  PemPair new_pair() {
    const KeyPair key = pki_new_key().value();
    return {pki_certify(ca_, host_, key.open).value(), key.secret};
  }
  absl::Status load() const { return TlsContext::load(files_).status(); }

  const CertIdentity host_{Role::kWorker, "host1"};
  TlsFiles files_;
  PairPaths paths_;
};

TEST_F(KeyPairTest, StaysUsableWhereverAReplacementStops) {
  const CertIdentity ann{Role::kUser, "ann", true, 1000, 1000};
  bool finished = false;
  for (int renames = 0; !finished && renames < 10; ++renames) {
    SCOPED_TRACE(renames);
    finished = interrupt_after(renames, [&] { return pki_issue(ca_, host_).ok(); });
    ASSERT_EQ(load(), absl::OkStatus());
    EXPECT_TRUE(pki_vouch(files_, ann, pki_new_key()->open, 60).ok());
    EXPECT_EQ(repair_key_pair(paths_), absl::OkStatus());
    EXPECT_EQ(contents(files_.key), read_key_pair(paths_)->key) << "the unused key is removed";
  }
  EXPECT_TRUE(finished);
}

TEST_F(KeyPairTest, StaysUsableWhenTwoReplacementsInARowStop) {
  for (const int renames : {2, 1, 1, 2, 2}) {
    EXPECT_FALSE(interrupt_after(renames, [&] { return pki_issue(ca_, host_).ok(); }));
    ASSERT_EQ(load(), absl::OkStatus());
  }
}

TEST_F(KeyPairTest, ConcurrentReplacementsLeaveAMatchingPair) {
  const auto replace_often = [this](const PemPair& pair) {
    for (int i = 0; i < 10; ++i) EXPECT_EQ(replace_key_pair(paths_, pair), absl::OkStatus());
  };
  auto other = std::async(std::launch::async, replace_often, new_pair());
  replace_often(new_pair());
  other.get();
  EXPECT_EQ(load(), absl::OkStatus());
}

TEST_F(KeyPairTest, RefusesANewPairThatDoesNotMatch) {
  EXPECT_TRUE(
      absl::IsInvalidArgument(replace_key_pair(paths_, {new_pair().certificate, new_pair().key})));
  EXPECT_EQ(load(), absl::OkStatus());
}

TEST_F(KeyPairTest, FinishesARenewalOfRelease03FromItsTemporaryFile) {
  for (const char* suffix : {".new", ".new.4711.tmp"}) {
    const PemPair pair = new_pair();
    ASSERT_TRUE(write_new_file(files_.key, pair.key, 0600).ok());
    EXPECT_TRUE(absl::IsDataLoss(repair_key_pair(paths_)));
    ASSERT_TRUE(write_new_file(files_.cert + suffix, pair.certificate, 0644).ok());
    EXPECT_EQ(repair_key_pair(paths_), absl::OkStatus());
    EXPECT_EQ(load(), absl::OkStatus());
    EXPECT_FALSE(std::filesystem::exists(files_.cert + suffix));
  }
}

TEST_F(KeyPairTest, AnInterruptedInitCanBeRepeatedUnlessTheKeyHasSigned) {
  const std::string dir = root_ + "/second";
  EXPECT_FALSE(interrupt_after(1, [&] { return pki_init(dir).ok(); }));
  EXPECT_EQ(pki_init(dir), absl::OkStatus());
  EXPECT_TRUE(pki_issue(dir, host_).ok());
  std::filesystem::remove(dir + "/ca.crt");
  EXPECT_TRUE(absl::IsAlreadyExists(pki_init(dir)));
}

}  // namespace
}  // namespace xce::net
