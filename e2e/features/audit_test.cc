// The audit log: every controller writes the same lines, each once, whoever was primary and
// whatever was killed meanwhile.
#include <algorithm>
#include <fstream>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "e2e/framework/fixture.h"

namespace xce::e2e {
namespace {

class Audit : public ClusterTest {
 protected:
  // Of the commands of the replicated log, not what one controller alone did.
  std::vector<std::string> lines(int node) {
    std::vector<std::string> out;
    std::ifstream file(cluster_->data_dir(node) + "/audit.jsonl");
    for (std::string line; std::getline(file, line);)
      if (absl::StrContains(line, "\"command\":")) out.push_back(line);
    return out;
  }
};

TEST_F(Audit, IsTheSameEverywhereAcrossFailoversAndRestarts) {
  ClusterOptions options;
  options.workers = options.schedulers = 0;
  ASSERT_NO_FATAL_FAILURE(start(options));
  Client client(cluster_->masters(), 30000);
  int submitted = 0;
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 20; ++i, ++submitted)
      ASSERT_GT(client.submit("true", "audited", cluster_->dir()), 0);
    const int killed = kill_primary();
    ASSERT_GE(killed, 0);
    for (int i = 0; i < 20; ++i, ++submitted)
      ASSERT_GT(client.submit("true", "audited", cluster_->dir()), 0);
    ASSERT_TRUE(cluster_->start_controller(killed).ok());
  }
  EXPECT_TRUE(wait_until(
      [&] {
        const auto first = lines(0);
        return first.size() == static_cast<size_t>(submitted) && lines(1) == first &&
               lines(2) == first;
      },
      milliseconds(20000)))
      << submitted << " submissions, lines: " << lines(0).size() << " " << lines(1).size() << " "
      << lines(2).size();
  for (const std::string& line : lines(0)) {
    EXPECT_TRUE(absl::StrContains(line, "\"what\":\"submit\"")) << line;
    EXPECT_TRUE(absl::StrContains(line, "\"from\":\"127.0.0.1\"")) << line;
  }
}

}  // namespace
}  // namespace xce::e2e
