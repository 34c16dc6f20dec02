#include "cli/commands/config/config_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "model/configuration/generator_testutil.h"

namespace xce::cli {
namespace {

using testing::HasSubstr;

std::string error_of(const std::string& text) {
  return std::string(read_config_file("f", text).status().message());
}

// Fails when a record has a field for which keys.cc has no key.
TEST(ConfigFile, EverySettingSurvivesWritingAndReading) {
  for (uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    Configuration made = ConfigGenerator(seed).configuration();
    for (Reservation& one : made.reservations)
      one.compatibility = Compatibility::kUnset;  // only the controllers set it
    const std::string text = write_config_file(made).value();
    const auto file = read_config_file("f", text);
    ASSERT_TRUE(file.ok()) << file.status() << "\n" << text;
    each_record_list([&](auto list) {
      const auto &written = made.*list, &read = file->configuration.*list;
      ASSERT_EQ(read.size(), written.size()) << text;
      ASSERT_FALSE(written.empty()) << "the generator lacks a kind of record";
      for (size_t i = 0; i < read.size(); ++i)
        EXPECT_THAT(differing_settings(written[i], read[i]), testing::IsEmpty())
            << record_key(written[i]) << ", seed " << seed;
    });
  }
}

TEST(ConfigFile, AcceptsShorthandsAndWritesOneForm) {
  const auto file = read_config_file("f",
                                     "\xef\xbb\xbf[queues.q]\r\n"
                                     "max_time = '1-12:00:00'\r\n"
                                     "max_running = 'none'\r\n"
                                     "hosts = ['n[1-2]', 'm1']\r\n"
                                     "[accounts.lab]\r\n"
                                     "max_gpus = 0\r\n"
                                     "budget.gpu = 1.5\r\n"
                                     "users = ['ann']\r\n"
                                     "[reservations.r]\r\n"
                                     "hosts = 'n10,n9,n8'\r\n"
                                     "end = 2031-01-01T01:00:00+01:00");
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(write_config_file(file->configuration).value(),
            "[queues.q]\nhosts = \"n[1-2],m1\"\nmax_time = \"1d12h\"\n\n"
            "[accounts.lab]\nmax_gpus = 0\nbudget = { gpu = \"90m\" }\n\n"
            "[accounts.lab.users.ann]\n\n"
            "[reservations.r]\nhosts = \"n[8-10]\"\nend = 2031-01-01T00:00:00Z\n");
}

TEST(ConfigFile, OnlyALimitCanBeUnlimited) {
  const auto file = read_config_file("f",
                                     "[queues.q]\nmax_time = 'unlimited'\nmax_nodes = 'UNLIMITED'\n"
                                     "[qos.a]\nmax_cpus = 'unlimited'\nbudget.cpu = 'unlimited'\n"
                                     "[limits.each_user]\njobs = 'unlimited'\n");
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(write_config_file(file->configuration).value(),
            "[queues.q]\n\n[qos.a]\n\n[limits.each_user]\njobs = \"none\"\n");
  EXPECT_THAT(error_of("[queues.q]\ngrace = 'unlimited'\n"), HasSubstr("f:2: grace: "));
}

TEST(ConfigFile, SizesAreNeverRounded) {
  for (const char* text :
       {"[limits.each_user]\nbytes = \"1.5M\"\n", "[limits.each_user]\nbytes = \"300K\"\n",
        "[limits.each_user]\nbytes = 1000001\n", "[queues.q]\nmemory_per_cpu = \"1332M\"\n",
        "[queues.q]\nmemory_per_cpu = \"1.5G\"\n"})
    EXPECT_EQ(write_config_file(read_config_file("f", text)->configuration).value(), text);
  EXPECT_THAT(error_of("[queues.q]\nmemory_per_cpu = '1.5M'\n"),
              HasSubstr("f:2: memory_per_cpu: the size must be a whole number of MiB"));
  EXPECT_THAT(error_of("[qos.q]\nbudget.cpu = 0.001\n"), HasSubstr("whole number of minutes"));
}

TEST(ConfigFile, AUsersTableAloneDoesNotDefineTheAccount) {
  const auto records = [](const char* text) {
    return read_config_file("f", text)->configuration.associations.size();
  };
  EXPECT_EQ(records("[accounts.lab.users.ann]\n"), 1);
  EXPECT_EQ(records("[accounts.lab]\n[accounts.lab.users.ann]\n"), 2);
  EXPECT_EQ(records("[accounts.lab.users.ann]\n[accounts.lab]\n"), 2);
  EXPECT_EQ(records("[accounts.lab]\nusers = ['ann']\n"), 2);
}

TEST(ConfigFile, EachMistakeNamesItsLine) {
  const std::pair<const char*, const char*> kCases[] = {
      {"\n[queue.a]\n", "f:2: unknown table 'queue'"},
      {"base = '0.6'\n", "f:1: unknown key 'base'; remove it"},
      {"[[queues]]\n", "f:1: expected a table: write [queues.NAME]"},
      {"[queues]\nmax_time = 1\n", "f:2: expected a table"},
      {"[queues.a]\n\nmax_tim = 1\n", "f:3: [queues.a] has no key 'max_tim' (did you mean"},
      {"[queues.a.bcdefg]\n", "put it in quotes"},
      {"[queues.a]\n[queues.a]\n", "f:2: "},
      {"[queues.a]\nmax_time = 'soon'\n", "f:2: max_time: 'soon' is not a valid duration"},
      {"[queues.a]\nmax_running = 0\n", "f:2: max_running: expected a whole number from 1"},
      {"[queues.a]\npriority = 4294967296\n", "f:2: priority: expected a whole number"},
      {"[queues.a]\npriority = '1'\n", "without quotes"},
      {"[queues.a]\nrequeue = 'yes'\n", "f:2: requeue: expected true or false"},
      {"[queues.a]\nallow_users = 'ann'\n", "f:2: allow_users: expected a list"},
      {"[queues.a]\nallow_users = [\n'a',\n1]\n", "f:4: allow_users: expected a string"},
      {"[queues.a]\nhosts = 'n[1-'\n", "f:2: hosts: "},
      {"[queues.a]\nbilling_weights = 'x'\n", "f:2: billing_weights: "},
      {"[qos.a]\nbudget = { cpus = 1 }\n", "f:2: budget: unknown resource 'cpus'"},
      {"[qos.a]\nbudget = { cpu = nan }\n", "f:2: budget: expected a number of hours"},
      {"[accounts.a]\nusers = ['b', 'b']\n", "f:2: account a user b is defined twice"},
      {"[accounts.a]\nusers = 'ann'\n", "f:2: users: expected a list"},
      {"[accounts.a.users.'']\n", "f:1: a name must not be empty"},
      {"[accounts.a.users.b]\nparent = 'c'\n", "f:2: [accounts.a.users.b] has no key 'parent'"},
      {"[pools.p]\nidle = 0\n", "f:2: idle: expected a whole number from 1"},
      {"[pools.p]\nidle = 'none'\n", "f:2: idle: 'none' is not a valid duration"},
      {"[pools.p]\nprice = 0.0000001\n", "f:2: price: a price has at most six decimal places"},
      {"[pools.p]\nprice = -1\n", "f:2: price: "},
      {"[pools.p]\nprice = '1'\n", "f:2: price: expected a number"},
      {"[pools.p]\ngres = 'gpu:8'\n", "f:2: gres: expected a count per resource"},
      {"[pools.p]\nsettings.a = 1\n", "f:2: settings: expected a string"},
      {"[pools.p]\nsettings.'a=b' = ''\n", "f:2: settings: a key must not contain '='"},
      {"[pools.p]\nstatus = 1\n", "f:2: [pools.p] has no key 'status'"},
      {"[limits]\njobs = 1\n", "f:2: [limits] has no key 'jobs'"},
      {"[limits.users.'*']\n", "f:1: invalid user name"},
      {"[reservations.r]\nend = 2031-01-01T00:00:00\n", "f:2: end: expected a date and time with"},
      {"[reservations.r]\nhosts = 'n[1-999999999]'\n", "f:2: hosts: the limit is 10000 hosts"}};
  for (const auto& [text, error] : kCases) EXPECT_THAT(error_of(text), HasSubstr(error));
}

TEST(ConfigFile, RefusesDeepKeysButNotDotsInTexts) {
  std::string dots;
  for (int i = 0; i < 200'000; ++i) dots += "a.";
  EXPECT_THAT(error_of("\n[" + dots + "a]"), HasSubstr("f:2: a key can have at most 16 parts"));
  EXPECT_EQ(error_of("# " + dots + "\n[qos.a]\ndescription = \"\\\"" + dots + "\"\n"), "");
}

TEST(ConfigFile, DoesNotExportWhatItCouldNotRead) {
  Configuration configuration;
  configuration.qos.push_back({"high"});
  configuration.qos[0].description = "caf\xe9";
  EXPECT_THAT(std::string(write_config_file(configuration).status().message()),
              HasSubstr("cannot export qos high"));
}

}  // namespace
}  // namespace xce::cli
