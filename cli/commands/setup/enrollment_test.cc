// Joining a machine that already belongs to a cluster.
#include "cli/commands/setup/enrollment.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "cli/commands/setup/settings_tables.h"
#include "common/base/new_file.h"
#include "model/tls/testing/failing_renames.h"
#include "model/tls/testing/test_authority.h"

namespace xce::cli {
namespace {

class SecondJoinTest : public net::TestAuthority {
 protected:
  static MachineFile join_file(const std::string& settings, const std::string& cluster = "A") {
    MachineFile file;
    file.add(kPki + "/ca.crt", cluster);
    file.add(kSettings, settings);
    return file;
  }
  static MachineFile first_controller(const std::string& cluster) {
    MachineFile file = join_file("[controller]\n", cluster);
    for (const char* name : {"/ca.crt", "/ca.key", "/issued.txt", "/ledger.txt"})
      file.add(kAuthority + name, cluster);
    return file;
  }
  absl::Status join(const MachineFile& file) const { return enroll(file, "ctl1", root_); }
  std::string file(const std::string& path) const { return contents(root_ + path); }
  void write(const std::string& path, const std::string& text) const {
    ASSERT_EQ(write_new_file(root_ + path, text, 0644), absl::OkStatus());
  }
};

TEST_F(SecondJoinTest, AddsAWorkerToAControllerWithoutChangingItsSettings) {
  const std::string edited = "masters = \"new\"  # moved\n\n[controller]\nid = 1\n";
  ASSERT_EQ(join(join_file(edited)), absl::OkStatus());
  const MachineFile worker = join_file("masters = \"old\"\n\n[worker]\ncpus = 1\n");
  EXPECT_EQ(check_replaces_nothing(worker, root_), absl::OkStatus());
  ASSERT_EQ(join(worker), absl::OkStatus());
  EXPECT_EQ(file(kSettings), edited + "\n[worker]\ncpus = 1\n");
  EXPECT_TRUE(absl::IsAlreadyExists(check_replaces_nothing(worker, root_)));
}

TEST_F(SecondJoinTest, ReplacesOneRoleKeepsTheOtherAndSavesTheOldSettings) {
  const std::string both = "[worker]\ncpus = 1\n\n[controller]\nid = 1\n";
  ASSERT_EQ(join(join_file(both)), absl::OkStatus());
  ASSERT_EQ(join(join_file("[worker]\n")), absl::OkStatus());
  EXPECT_EQ(file(kSettings), "[worker]\n\n[controller]\nid = 1\n");
  EXPECT_EQ(file(kSettings + ".old"), both);
}

TEST_F(SecondJoinTest, KeepsNoRoleOfAnotherCluster) {
  ASSERT_EQ(join(join_file("[controller]\n")), absl::OkStatus());
  const MachineFile other = join_file("[worker]\n", "B");
  EXPECT_TRUE(absl::IsAlreadyExists(check_replaces_nothing(other, root_)));
  ASSERT_EQ(join(other), absl::OkStatus());
  EXPECT_EQ(file(kSettings), "[worker]\n");
  EXPECT_EQ(file(kSettings + ".old"), "[controller]\n");
}

TEST_F(SecondJoinTest, KeepsTheRecordsOfTheSameAuthority) {
  ASSERT_EQ(join(first_controller("A")), absl::OkStatus());
  for (const char* name : {"/issued.txt", "/ledger.txt", "/ca.crl"})
    write(kAuthority + name, "later");
  ASSERT_EQ(join(first_controller("A")), absl::OkStatus());
  for (const char* name : {"/issued.txt", "/ledger.txt", "/ca.crl"})
    EXPECT_EQ(file(kAuthority + name), "later") << name;
}

TEST_F(SecondJoinTest, DropsTheRecordsOfAnotherAuthorityWhereverItStops) {
  bool finished = false;
  for (int renames = 0; !finished && renames < 12; ++renames) {
    SCOPED_TRACE(renames);
    ASSERT_EQ(join(first_controller("A")), absl::OkStatus());
    write(kAuthority + "/ca.crl", "A");
    finished = net::interrupt_after(renames, [&] { return join(first_controller("B")).ok(); });
    ASSERT_EQ(join(first_controller("B")), absl::OkStatus());
    EXPECT_EQ(file(kAuthority + "/issued.txt") + file(kAuthority + "/ledger.txt"), "BB");
    EXPECT_FALSE(std::filesystem::exists(root_ + kAuthority + "/ca.crl"));
  }
  EXPECT_TRUE(finished);
}

TEST_F(SecondJoinTest, RefusesToOverwriteSettingsThatItCannotRead) {
  ASSERT_EQ(join(join_file("[controller]\n")), absl::OkStatus());
  write(kSettings, std::string(size_t{2} << 20, '#'));
  EXPECT_TRUE(absl::IsOutOfRange(join(join_file("[worker]\n"))));
  EXPECT_EQ(file(kSettings).size(), size_t{2} << 20);
}

TEST(SettingsTables, FindsHeadersAsEditorsWriteThem) {
  for (const char* text : {"[worker]", "a = 1\r\n[worker]\r\n", "\xEF\xBB\xBF[worker]\n",
                           "  [ \"worker\" ]  # jobs\n"})
    EXPECT_EQ(shared_table(text, "[worker]\n"), "worker") << text;
  EXPECT_EQ(shared_table("# [worker]\nhosts = \"[worker]\"\n", "[worker]\n"), "");
  EXPECT_EQ(merge_tables("a = 1", "[worker]"), "a = 1\n\n[worker]\n");
}

}  // namespace
}  // namespace xce::cli
