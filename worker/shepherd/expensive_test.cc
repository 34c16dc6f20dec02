// Valid but expensive jobs cost a host work in proportion to their size. Steps are counted, not time.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/service/testing/cost.h"
#include "submission/sheet/output_names.h"
#include "submission/sheet/sheet_rows.h"
#include "worker/container/container_command.h"
#include "worker/shepherd/login_variables.h"
#include "worker/shepherd/own_variables.h"
#include "worker/shepherd/slurm_variables.h"

namespace xce::worker {
namespace {

using absl::StrCat;
using service::testing::Meter;

std::vector<std::string> numbered(const std::string& before, size_t count,
                                  const std::string& after) {
  std::vector<std::string> texts;
  texts.reserve(count);
  for (size_t i = 0; i < count; ++i) texts.push_back(StrCat(before, i, after));
  return texts;
}

// Eight times the input may cost twelve times the work, which leaves room for sorting.
void expect_linear(size_t largest, const std::function<uint64_t(size_t)>& steps_for) {
  const uint64_t small = steps_for(largest / 8);
  EXPECT_GT(small, largest / 8);
  EXPECT_LE(steps_for(largest), 12 * small);
}

ShepherdSpec job_on(const std::vector<std::string>& hosts) {
  ShepherdSpec spec;
  spec.host = hosts.back();
  for (const std::string& host : hosts) spec.job.allocs.push_back({host, 2});
  JobOptions options;
  options.slurm = options.rank_variables = options.whole_hosts = true;
  spec.job.spec.options = options;
  return spec;
}

uint64_t steps_for_environment(const ShepherdSpec& spec) {
  const Meter meter;
  std::vector<std::string> env = submitted_environment(spec);
  add_rank_variables(spec, &env);
  tell_slurm(spec, &env);
  return meter.read().steps;
}

TEST(ExpensiveJobs, ManyVariables) {
  for (const char* name : {"V", "SLURM_JOB_", "XCE_ROW_"}) {
    expect_linear(100'000, [name](size_t count) {
      ShepherdSpec spec = job_on({"n1"});
      spec.env = numbered(name, count, "=1");
      return steps_for_environment(spec);
    });
  }
}

TEST(ExpensiveJobs, ManyHostsWithNamesThatFoldOrDoNot) {
  for (const char* after : {"", "x", "-1"}) {
    expect_linear(10'000, [after](size_t count) {
      ShepherdSpec spec = job_on(numbered("n", count, after));
      spec.env = {StrCat("SLURM_NTASKS=", 2 * count - 1)};
      return steps_for_environment(spec);
    });
  }
}

TEST(ExpensiveJobs, TheLastRowOfALargeSheet) {
  expect_linear(40'000, [](size_t count) {
    SampleSheet sheet{{"A"}, {}};
    std::vector<uint32_t> indices;
    for (const std::string& cell : numbered("sample", count, "")) {
      sheet.rows.push_back({cell});
      indices.push_back(static_cast<uint32_t>(sheet.rows.size()));
    }
    ShepherdSpec spec = job_on({"n1"});
    spec.env = with_sheet({}, sheet, indices);
    spec.job.array_index = indices.back();
    return steps_for_environment(spec);
  });
}

TEST(ExpensiveJobs, ManyColumnsInTheNameOfTheOutput) {
  expect_linear(400, [](size_t count) {
    const std::vector<std::string> env = numbered("XCE_ROW_C", 10 * count, "=1");
    std::string pattern;
    for (const std::string& column : numbered("%{D", count, "}")) pattern += column;
    const Meter meter;
    with_row_cells(pattern, env);
    return meter.read().steps;
  });
}

TEST(ExpensiveJobs, ManyVariablesOfTheJobAndOfItsLoginShell) {
  expect_linear(4000, [](size_t count) {
    std::vector<std::string> env = numbered("V", count, "=1");
    std::string login;
    for (const std::string& entry : numbered("V", 2 * count, "=2")) login += entry + '\0';
    const Meter meter;
    add_login_variables(login, &env);
    EXPECT_EQ(env.size(), 2 * count);
    return meter.read().steps;
  });
}

TEST(ExpensiveJobs, ManyVariablesThatOverrideAnImage) {
  expect_linear(400, [](size_t count) {
    std::vector<std::string> env = numbered("V", 10 * count, "=1");
    Container container;
    container.own_names = numbered("W", count, "");
    const Meter meter;
    add_container_overrides(container, &env);
    return meter.read().steps;
  });
}

}  // namespace
}  // namespace xce::worker
