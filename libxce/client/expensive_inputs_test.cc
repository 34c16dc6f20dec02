// Valid but expensive requests to the parsers that the API server runs. Each one costs work and
// memory in proportion to its size, whether it is accepted or refused. Costs are counted, not timed.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "controller/service/testing/cost.h"
#include "libxce/client/parse_submission.h"
#include "submission/native/options.h"
#include "submission/slurm/options.h"

namespace xce::client {
namespace {

using absl::StrCat;
using service::testing::Cost;
using service::testing::Meter;

// What any request may cost, because a few bytes of a range stand for many tasks or hosts...
constexpr uint64_t kFixedSteps = 150'000'000;
constexpr int64_t kFixedBytes = 60 << 20;
// ...and what each byte may add.
constexpr uint64_t kStepsPerByte = 600;
constexpr int64_t kBytesPerByte = 80;

struct Outcome {
  Cost cost;
  std::string refusal;  // empty: it was accepted
};

// Makes a request with about `bytes` of repeated items.
using Generator = std::function<std::string(size_t bytes)>;

// `item` again and again, with a new number in the place of each '@'.
std::string repeated(const std::string& item, const std::string& separator, size_t bytes) {
  std::string text;
  for (size_t i = 1; text.size() < bytes; ++i)
    absl::StrAppend(&text, i == 1 ? "" : separator, absl::StrReplaceAll(item, {{"@", StrCat(i)}}));
  return text;
}

std::string script_request(const std::string& lines) {
  return JsonRequest{{"script", StrCat("#!/bin/sh\n", lines, "\ntrue\n")}}.dump();
}

Generator script(const std::string& start, const std::string& item, const std::string& separator) {
  return [=](size_t bytes) { return script_request(start + repeated(item, separator, bytes)); };
}

// One long line, and then many short ones.
Generator long_then_short(const std::string& start, const std::string& item,
                          const std::string& line) {
  return [=](size_t bytes) {
    return script_request(StrCat(start, repeated(item, " ", bytes - bytes / 64), "\n",
                                 repeated(line, "\n", bytes / 80)));
  };
}

// As many values of the option as the request may have.
Generator option(const std::string& name, const std::string& item) {
  return [=](size_t bytes) {
    const std::vector<std::string> values(bytes / 4000, repeated(item, ",", 4000));
    return JsonRequest{{"options", {{name, values}}}}.dump();
  };
}

Generator job(const std::string& start, const std::string& item, const std::string& end) {
  return [=](size_t bytes) {
    return StrCat(R"({"command": ["true"], )", start, repeated(item, ",", bytes), end, "}");
  };
}

Generator sheet(const std::string& start, const std::string& item, const std::string& separator) {
  return [=](size_t bytes) {
    const std::string text = start + repeated(item, separator, bytes);
    return JsonRequest{{"command", {"true"}}, {"sheet", text}}.dump();
  };
}

// Does what xcecli_json does with the request.
Outcome outcome_of(const std::string& text) {
  const Meter meter;
  std::string refusal;
  try {
    const JsonRequest request = parse_request(text.c_str());
    json_text(request.contains("command") ? json_of(read_job_to_submit(request))
                                          : parse_submission(request));
  } catch (const BadRequest& bad) {
    refusal = bad.what();
  }
  return {meter.read(), refusal};
}

// `refusal` is a part of the message for the largest request; "" if that is accepted.
void expect_bounded(const Generator& generate, const std::string& refusal) {
  Outcome outcome;
  for (const size_t bytes : {30'000, 900'000}) {  // the smaller one is within more limits
    const std::string request = generate(bytes);
    SCOPED_TRACE(StrCat(request.size(), " bytes: ", request.substr(0, 100)));
    outcome = outcome_of(request);
    EXPECT_LE(outcome.cost.steps, kFixedSteps + kStepsPerByte * request.size());
    EXPECT_LE(outcome.cost.peak_bytes,
              kFixedBytes + kBytesPerByte * static_cast<int64_t>(request.size()));
  }
  EXPECT_TRUE(refusal.empty() ? outcome.refusal.empty()
                              : absl::StrContains(outcome.refusal, refusal))
      << generate(100) << "\nwas answered with: " << outcome.refusal.substr(0, 200);
}

// Eight times the input may cost twelve times the work, which leaves room for sorting.
void expect_linear(const Generator& generate) {
  const uint64_t small = outcome_of(generate(2000)).cost.steps;
  EXPECT_LE(outcome_of(generate(16'000)).cost.steps, 12 * small) << generate(40);
}

TEST(ExpensiveInputs, Json) {
  const std::string dependency = R"({"kind":"afterany","job_id":@})";
  expect_bounded(job(R"("dependencies": [)", dependency, "]"), "");
  expect_bounded(job(R"("dependencies": [)", "{}", "]"), "too many items");
  expect_bounded(job(R"("env": {)", R"("A@":"1")", "}"), "");
  expect_bounded(job(R"("gres": {)", R"("r@":1)", "}"), "");
  expect_bounded(job(R"("licenses": {)", R"("r@":1)", "}"), "");
  expect_bounded(job(R"("queue": ")", "q@", R"(")"), "the limit is 255");
  expect_bounded(job(R"("array": ")", "@", R"(")"), "more than 100000 tasks");
  expect_bounded(job("", R"("key@":{})", ""), "key1");
  expect_bounded([](size_t bytes) { return std::string(bytes, '['); }, "8");
}

TEST(ExpensiveInputs, Variables) {
  expect_bounded(script("#SBATCH --export=", "A@=1", ","), "");
  expect_bounded(script("#SBATCH --export=", "A@", ","), "");
  expect_bounded(script("#PBS -V\n#SBATCH -H\n#PBS -v ", "A@=1", ","), "");
  expect_bounded(script("#XCE ", "--env A@=1", " "), "");
}

TEST(ExpensiveInputs, Containers) {
  const std::string refusal = "the limit is 256";
  expect_bounded(option("container-mounts", "/@"), refusal);
  expect_bounded(option("container-env", "A@"), refusal);
  expect_bounded(script("#XCE --container-name c ", "--container-mounts /@", " "), refusal);
  expect_bounded(script("#SBATCH --container-name c --container-mounts=", "/@", ","), refusal);
}

TEST(ExpensiveInputs, Dependencies) {
  const std::string refusal = "the limit is 100000";
  expect_bounded(option("afterok", "1"), refusal);
  expect_bounded(option("afterok", "1_0-99999"), refusal);
  expect_bounded(script("#XCE --afterok ", "1", ","), refusal);
  expect_bounded(script("#XCE ", "--after 1_0-99999", " "), refusal);
  expect_bounded(script("#SBATCH -d afterok:", "1", ":"), refusal);
  expect_bounded(script("#SBATCH -d ", "1_0-99999", ","), refusal);
  expect_bounded(script("#SBATCH -d ", "singleton", ","), "");
  expect_bounded(script("#XCE --afterok ", "10000000@", ","), "");
}

TEST(ExpensiveInputs, RepeatedRanges) {
  expect_bounded(script("#XCE ", "-a0-99999", " "), "the limit is 1000000");
  const auto lines = [](const std::string& line) {
    return [=](size_t) { return script_request(repeated(line, "\n", 900 * line.size())); };
  };
  expect_bounded(lines("#XCE -a 0-99999"), "the limit is 1000000");
  expect_bounded(lines("#SBATCH -a 0-99999"), "");
  expect_bounded(lines("#SBATCH -w n[1-9999]"), "");
  expect_bounded(lines("#SBATCH -d 1_0-99999"), "index");
}

TEST(ExpensiveInputs, RepeatedOptions) {
  expect_bounded(script("#XCE ", "-c1", " "), "");
  expect_bounded(script("#XCE ", "--license l@", " "), "1024");
  expect_bounded(long_then_short("#XCE ", "--gres r@", "#XCE --gpus 1"), "1024");
  expect_bounded(long_then_short("#XCE ", "--env A@=1", "#XCE --env B=1"), "");
  expect_bounded(script("", "#XCE -c1", "\n"), "the limit is 1000");
  expect_bounded(script("#SBATCH -", "H", ""), "the limit is 1000");
  expect_bounded(script("", "#SBATCH -H", "\n"), "the limit is 1000");
  expect_bounded(script("#SBATCH -H\n#PBS ", "-l a", " "), "");
}

TEST(ExpensiveInputs, Resources) {
  for (const char* start : {"#XCE --gres ", "#XCE --license ", "#SBATCH --gres=", "#SBATCH -L ",
                            "#SBATCH --gpus-per-node="})
    expect_bounded(script(start, "r@:1", ","), "1024");
}

TEST(ExpensiveInputs, SampleSheets) {
  expect_bounded(sheet("a\n", "x", "\n"), "too many lines");
  expect_bounded(sheet("a,b\n", "x@,y@", "\n"), "");
  expect_bounded(sheet("a,b\n", "#", "\n"), "too many lines");
  expect_bounded(sheet("x\n", "a", ","), "cells");
  expect_bounded(sheet(repeated("c@", ",", 1000) + "\n", "x@", "\n"), "add the missing cells");
  expect_bounded(sheet("a\n\"", "\"\"\n", ""), "not closed");
  expect_bounded(sheet("a,b\n1,x", " ", ""), "");
}

// Finds the lists of options that are added later, too.
TEST(ExpensiveInputs, EveryOptionReadsAListInLinearTime) {
  std::vector<std::string> starts;
  for (const cli::SubmitOption& one : cli::submit_options())
    if (!one.is_flag()) starts.push_back(StrCat("#XCE ", one.name(), "="));
  for (const slurm::Option& one : slurm::sbatch_options())
    if (one.value != slurm::Option::kNo) starts.push_back(StrCat("#SBATCH --", one.name, "="));
  for (const std::string& start : starts)
    for (const char* item : {"@", "a@", "a@=1", "a@:1", "/@", "a@[1-2]"})
      expect_linear(script(start, item, ","));
}

}  // namespace
}  // namespace xce::client
