#include "common/base/settings_file.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <fstream>
#include <string>
#include <vector>

namespace xce {
namespace {

class SettingsFileTest : public testing::Test {
 protected:
  SettingsFileTest() : app_("", "xcecd") {
    app_.add_option("--peers", peers_)->envname("XCE_TEST_MASTERS");
    app_.add_option("--data-dir", data_dir_);
    app_.add_option("--cpus", cpus_);
    app_.add_option("--dial", dial_);
    app_.add_option("--features", features_);
    app_.add_option("--memory-mb", memory_mb_);
    app_.add_flag("--limit-cpus", limit_cpus_);
    use_settings_file(&app_, "worker", Masters::kArePeers);
  }
  ~SettingsFileTest() override { ::unsetenv("XCE_TEST_MASTERS"); }
  // Parses the flags with such a file; what is wrong, or "".
  std::string parse(const std::string& file, std::vector<std::string> flags = {}) {
    const std::string path = testing::TempDir() + "/xce-" + std::to_string(::getpid()) + ".toml";
    std::ofstream(path) << file;
    flags.push_back("--config=" + path);
    try {
      app_.parse(flags);
    } catch (const CLI::ParseError& error) {
      ::unlink(path.c_str());
      return error.what();
    }
    ::unlink(path.c_str());
    return "";
  }

  CLI::App app_;
  std::string peers_, data_dir_, features_;
  uint64_t memory_mb_ = 0;
  int cpus_ = 0;
  std::vector<std::string> dial_;
  bool limit_cpus_ = false;
};

TEST_F(SettingsFileTest, ItsTableGivesFlags) {
  EXPECT_EQ(parse("masters = 'a:1,b:2'\n[controller]\nid = 3\n[worker]\ndata_dir = '/d'\ncpus = 4\n"
                  "limit-cpus = true\ndial = ['1=a:1', '2=b:2']\n"),
            "");
  EXPECT_EQ(peers_, "a:1,b:2");
  EXPECT_EQ(data_dir_, "/d");
  EXPECT_EQ(cpus_, 4);
  EXPECT_TRUE(limit_cpus_);
  EXPECT_EQ(dial_, (std::vector<std::string>{"1=a:1", "2=b:2"}));
}

TEST_F(SettingsFileTest, FlagsGoFirstThenTheEnvironmentThenTheTableThenMasters) {
  ::setenv("XCE_TEST_MASTERS", "env:1", 1);
  EXPECT_EQ(parse("masters = 'top:1'\n[worker]\npeers = 'table:1'\ncpus = 4\n", {"--cpus=8"}), "");
  EXPECT_EQ(peers_, "env:1");
  EXPECT_EQ(cpus_, 8);
}

TEST_F(SettingsFileTest, TheTableGoesBeforeMasters) {
  EXPECT_EQ(parse("masters = 'top:1'\n[worker]\npeers = 'table:1'\n"), "");
  EXPECT_EQ(peers_, "table:1");
}

TEST_F(SettingsFileTest, MistakesAreNamedWithTheFileAndTheWayOut) {
  using testing::HasSubstr;
  EXPECT_THAT(parse("[worker]\ncpu = 4\n"),
              HasSubstr("[worker] has no setting 'cpu' (xcecd --help lists its flags)"));
  EXPECT_THAT(parse("[worker]\n\ncpus = \n"), HasSubstr(".toml: line 3: "));
  EXPECT_THAT(parse("worker = 1\n"), HasSubstr("worker must be a table"));
  EXPECT_THAT(parse("[worker]\ncpus = {}\n"), HasSubstr("cpus must be a string, a number"));
  EXPECT_THAT(parse("[worker]\ncpus = 'many'\n"), HasSubstr("many"));
}

TEST_F(SettingsFileTest, TheStartAndTheCheckRefuseWhatNoProgramWouldRead) {
  const std::pair<std::string, const char*> kCases[] = {
      {"\n[workers]\ncpus = 4\n", "line 2: unknown table [workers]"},
      {"[Worker]\n", "unknown table [Worker]"},
      {"[[worker]]\n", "worker must be a table"},
      {"[[workers]]\n", "unknown table [workers]"},
      {"[worker.gpus]\n", "[worker] has no setting 'gpus'"},
      {"cpus = 4\n[worker]\n", "line 1: 'cpus' belongs under [worker]"},
      {"master = 'a:1'\n", "unknown setting 'master'"},
      {"max_login_hours = '30d'\n", "line 1: max_login_hours must be a whole number of hours"},
      {"max_login_hours = 8761\n", "hours from 1 to 8760"},
      {"munge = false\n", "line 1: munge must be a string"},
      {"tls-ca = 'a'\n", "write 'tls-ca' as tls_ca"},
      {"[worker]\nmasters = 'a:1'\n", "'masters' belongs before the first table"},
      {"[controller]\nmpi = 'pmix'\n", "'mpi' belongs before the first table"},
      {"[scheduler]\nfeatures = 'ib'\n", "'features' belongs under [worker], not under [scheduler]"},
      {"[worker]\ndata_dir = 'a'\ndata-dir = 'b'\n", "line 3: [worker] data-dir is set twice"},
      {"[worker]\ncheck_config = true\n", "has no setting 'check_config'"},
      {"[worker]\ndata_dir = false\n", "data_dir cannot be true or false"},
      {"[worker]\ndata_dir = ['a', 'b']\n", "data_dir takes one value, not a list"},
      {"[worker]\nmemory_mb = -1\n", "memory_mb must not be negative"},
      {"[worker]\n\ncpus = 'many'\n", "line 3: [worker] cpus: 'many' is not a whole number"},
      {"[worker]\nmemory_mb = '2G'\n", "memory_mb: '2G' is not a whole number of MiB"},
      {"[worker]\nfeatures = ib # fast\n", "if it is text, put it in quotes: features = \"ib\""},
      {"[worker]\nfeatures = [ib, ssd]\n", "line 2: invalid list; put each text in quotes"},
      {"[worker]\ncpus = 1\ncpus = 2\n", "line 3: invalid TOML key-value pair: cannot redefine"},
      {"[worker]\nlimit_cpus = 'perhaps'\n", "line 2: [worker] limit_cpus: 'perhaps' is not true or"},
      {"\xff\xfe[", "save it as UTF-8"},
      {std::string(2 << 20, '\n'), "larger than 1 MiB"}};
  for (const auto& [file, error] : kCases) {
    EXPECT_THAT(parse(file), testing::HasSubstr(error));
    EXPECT_THAT(parse(file, {"--check-config"}), testing::HasSubstr(error));
  }
}

TEST_F(SettingsFileTest, AFlagDoesNotExcuseAListInPlaceOfOneValue) {
  EXPECT_THAT(parse("[worker]\nmemory_mb = [1, 2]\n", {"--memory-mb=8"}),
              testing::HasSubstr("line 2: [worker] memory_mb takes one value, not a list"));
}

TEST_F(SettingsFileTest, AListMayBeAnArray) {
  EXPECT_EQ(parse("masters = ['a:1', 'b:2']\n[worker]\nfeatures = ['ib', 'rack7']\ndial = []\n"), "");
  EXPECT_EQ(peers_, "a:1,b:2");
  EXPECT_EQ(features_, "ib,rack7");
  EXPECT_EQ(parse("[worker]\nfeatures = []\n"), "");
  EXPECT_EQ(features_, "");
}

TEST_F(SettingsFileTest, AFileThatWasNamedMustBeThere) {
  EXPECT_THROW(app_.parse(std::vector<std::string>{"--config=/nowhere/xce.toml"}), CLI::ParseError);
}

}  // namespace
}  // namespace xce
