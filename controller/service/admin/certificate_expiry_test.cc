#include "controller/service/admin/certificate_expiry.h"

#include <string>

#include "gtest/gtest.h"

namespace xce::service {
namespace {

TEST(CertificateExpiry, IsThatOfTheHolderWhoseNewestCertificateEndsFirst) {
  state::CertificateTable table;
  const auto add = [&table](Role role, const char* name, int64_t expires_s, int64_t revoked_s = 0) {
    const std::string serial = std::to_string(table.size());
    table[serial] = {serial, role, name, "", "", expires_s, revoked_s};
  };
  add(Role::kWorker, "n1", 100);
  add(Role::kWorker, "n1", 500);  // renewed
  add(Role::kWorker, "n2", 300);
  add(Role::kWorker, "n2", 900, /*revoked_s=*/1);
  add(Role::kWorker, "removed", 50);
  for (int i = 0; i < 1500; ++i) add(Role::kController, "1", 700);
  const std::map<std::string, Host> hosts = {{"n1", {}}, {"n2", {}}};
  CertificateExpiry expiry;
  expiry.scan(table, hosts);
  EXPECT_TRUE(expiry.earliest_s().empty());
  expiry.scan(table, hosts);
  EXPECT_EQ(expiry.earliest_s(),
            (std::map<Role, int64_t>{{Role::kWorker, 300}, {Role::kController, 700}}));
}

}  // namespace
}  // namespace xce::service
