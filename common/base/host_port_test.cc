#include "common/base/host_port.h"

#include <gtest/gtest.h>

namespace xce {
namespace {

TEST(HostPort, IsReadAsItIsWritten) {
  for (const char* text : {"a:0", "node4.example:9990", "10.0.0.1:65535", "[fe80::1%eth0]:1"}) {
    std::string host;
    uint16_t port = 7;
    ASSERT_TRUE(parse_host_port(text, &host, &port)) << text;
    EXPECT_EQ(address_text(host, port), text);
  }
}

TEST(HostPort, AnAddressWithoutBracketsIsReadToo) {
  std::string host;
  uint16_t port = 0;
  ASSERT_TRUE(parse_host_port("::1:9990", &host, &port));
  EXPECT_EQ(address_text(host, port), "[::1]:9990");
}

TEST(HostPort, OtherTextIsRefusedAndChangesNothing) {
  std::string host = "kept";
  uint16_t port = 7;
  for (const char* text : {"", "a", "a:", ":1", "a:-1", "a:+1", "a: 1", "a:9x", "a:65536",
                           "a:99999999999", "[::1]", "[::1", "[::1:9990", "[::1]9990", "[]:1"})
    EXPECT_FALSE(parse_host_port(text, &host, &port)) << text;
  EXPECT_EQ(address_text(host, port), "kept:7");
}

}  // namespace
}  // namespace xce
