// --check-config of the four daemons.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "e2e/framework/run.h"

namespace xce::e2e {
namespace {

using testing::HasSubstr;

struct SettingsReader {
  const char* program;
  const char* table;
  const char* needed;  // for a valid table
};
constexpr SettingsReader kReaders[] = {
    {"controller/xce_controller", "controller", "single = true\nlogin_hosts = ['a', 'b']\n"},
    {"scheduler/xce_scheduler", "scheduler", "peers = ['127.0.0.1:1', '127.0.0.1:2']\n"},
    {"worker/xcecd", "worker", "jobs_as_root = true\nfeatures = ['ib', 'rack7']\n"}};
constexpr char kApiServer[] = "apiserver/xce_apiserver";

Finished check_file(const std::string& program, const std::string& text) {
  const std::string path = testing::TempDir() + "/settings";
  std::ofstream(path) << text;
  return run(program, {"--check-config", "--config", path});
}

std::string table_of(const SettingsReader& reader) {
  return absl::StrCat("[", reader.table, "]\n", reader.needed);
}

TEST(CheckConfig, AcceptsValidFilesAndCreatesNothing) {
  const std::string dir = testing::TempDir() + "/never-created";
  const std::string data_dir = "data_dir = '" + dir + "'\n";
  const std::string text =
      table_of(kReaders[0]) + data_dir + table_of(kReaders[1]) + table_of(kReaders[2]) + data_dir;
  for (const SettingsReader& reader : kReaders) {
    const Finished checked = check_file(reader.program, text);
    EXPECT_EQ(checked.code, 0) << checked.err;
    EXPECT_THAT(checked.out, HasSubstr("are valid"));
  }
  EXPECT_THAT(check_file(kApiServer, "data_dir: " + dir).out, HasSubstr("are valid"));
  EXPECT_FALSE(std::filesystem::exists(dir));
}

TEST(CheckConfig, FindsMistakesAndMissingFiles) {
  const auto expect_refusal = [](const char* program, const std::string& text, const char* error) {
    const Finished checked = check_file(program, text);
    EXPECT_EQ(checked.code, 2) << program << "\n" << text;
    EXPECT_THAT(checked.err, HasSubstr(error)) << program;
  };
  for (const SettingsReader& reader : kReaders) {
    const std::string table = table_of(reader);
    expect_refusal(reader.program, "\n[workers]\n" + table, "line 2: unknown table [workers]");
    expect_refusal(reader.program, table + "log_level = 'loud'\n", "loud");
    expect_refusal(reader.program,
                   table + "tls_ca = '/no/a'\ntls_cert = '/no/b'\ntls_key = '/no/c'", "/no/");
    EXPECT_EQ(run(reader.program, {"--check-config", "--config", "/no/file"}).code, 2);
  }
  expect_refusal(kReaders[2].program, table_of(kReaders[2]) + "prolog = '/no/a'\n", "/no/a");
  expect_refusal(kApiServer, "limit:\n  rate: 1\n", "line 1");
  expect_refusal(kApiServer, "auth: {key_file: /no/key}\n", "/no/key");
  expect_refusal(kApiServer, "https: {cert: /no/a, key: /no/b}\n", "/no/");
}

// A flag that two daemons have must not be reported as misplaced.
TEST(CheckConfig, AcceptsEveryFlagOfAnotherDaemonInThatDaemonsTable) {
  for (const SettingsReader& other : kReaders) {
    std::string table = absl::StrCat("[", other.table, "]\n");
    const std::string help = run(other.program, {"--help"}).out;
    const size_t options = help.find("Options:");
    const std::string section = help.substr(options, help.find("\n\n", options) - options);
    for (const absl::string_view line : absl::StrSplit(section, '\n'))
      if (absl::StartsWith(line, "  --"))
        absl::StrAppend(&table, line.substr(4, line.find_first_of(" ,{=", 4) - 4), " = 1\n");
    ASSERT_THAT(table, HasSubstr("log-format = 1"));
    for (const SettingsReader& reader : kReaders)
      if (&reader != &other) {
        const Finished checked = check_file(reader.program, table + table_of(reader));
        EXPECT_EQ(checked.code, 0) << checked.err;
      }
  }
}

}  // namespace
}  // namespace xce::e2e
