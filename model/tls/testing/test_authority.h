// A test fixture with a certificate authority in a temporary directory.
#ifndef XCE_MODEL_TLS_TESTING_TEST_AUTHORITY_H_
#define XCE_MODEL_TLS_TESTING_TEST_AUTHORITY_H_

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "common/base/files.h"
#include "model/tls/pki.h"

namespace xce::net {

class TestAuthority : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(root_.data()), nullptr);
    ca_ = root_ + "/ca";
    ASSERT_EQ(pki_init(ca_), absl::OkStatus());
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  static std::string contents(const std::string& path) {
    return read_whole_file(path, size_t{16} << 20).value_or("");
  }
  // Records `count` certificates of this worker as release 0.3 did: without their expiry.
  void record_old_certificates(const std::string& worker, size_t count) {
    std::ofstream issued(ca_ + "/issued.txt", std::ios::app);
    for (size_t i = 0; i < count; ++i)
      issued << "7ABCDEF0123456789ABCDEF0" << next_serial_++ << " worker " << worker << "\n";
  }

  std::string root_ = testing::TempDir() + "/pki.XXXXXX";
  std::string ca_;
  int next_serial_ = 10000000;
};

}  // namespace xce::net

#endif  // XCE_MODEL_TLS_TESTING_TEST_AUTHORITY_H_
