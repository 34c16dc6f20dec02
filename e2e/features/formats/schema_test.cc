// The schemas still have all that a release had, at the same places; what is new says so, because a
// cluster of several releases must know (docs/internals/storage.md).
#include "e2e/features/formats/schema.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "absl/strings/match.h"
#include "common/base/version.h"

namespace xce::formats {
namespace {

constexpr char kKept[] = "e2e/features/formats/kept";

TEST(Schema, HasAllThatAReleaseHadAndMarksWhatIsNew) {
  const std::map<std::string, std::string> now = schema_lines();
  ASSERT_TRUE(std::filesystem::exists(kKept));
  std::map<ClusterVersion, std::set<std::string>> releases;
  for (const auto& dir : std::filesystem::directory_iterator(kKept)) {
    // The schemas are frozen from 0.2 on.
    if (!dir.is_directory() || dir.path().filename() == "0.1") continue;
    std::ifstream file(dir.path() / "schema.txt");
    std::set<std::string>& lines = releases[version_of(dir.path().filename().string() + ".0")];
    for (std::string line; std::getline(file, line);) lines.insert(line);
    EXPECT_GT(lines.size(), 300u) << dir.path();
    for (const std::string& line : lines)
      EXPECT_TRUE(now.count(line))
          << line << ": release " << dir.path().filename()
          << " has it, so it must stay. Add fields and values, and leave those that are there";
  }
  ASSERT_FALSE(releases.empty());
  const auto& [newest, known] = *releases.rbegin();
  for (const auto& [line, since] : now) {
    if (known.count(line) != 0 || !absl::StartsWith(line, "client.capnp:")) continue;
    // Of a type that is new, the fields that have it are marked.
    const std::string type = line.substr(0, line.find('.', line.find(':')) + 1);
    const auto first = known.lower_bound(type);
    if (since.empty() && (first == known.end() || !absl::StartsWith(*first, type))) continue;
    const ClusterVersion version = version_of(since + ".0");
    EXPECT_GT(version, newest) << line
                               << ": is new, and needs $since(\"...\") with the release that "
                               << "is to bring it";
    EXPECT_LE(version, own_version()) << line << ": raise VERSION to " << since << ".0";
  }
}

}  // namespace
}  // namespace xce::formats
