#include "frontend/launch/task_layout.h"

#include <gtest/gtest.h>

namespace xce::cli {
namespace {

std::vector<Alloc> job(const std::vector<uint32_t>& cpus) {
  std::vector<Alloc> out;
  for (const uint32_t count : cpus) {
    Alloc& alloc = out.emplace_back();
    alloc.host = "n" + std::to_string(out.size());
    alloc.cpus = count;
  }
  return out;
}

// "n1:2 n2:1", or what is wrong.
std::string placed(const std::vector<Alloc>& allocs, const TaskNeed& need) {
  const auto places = place_tasks(allocs, need);
  if (!places.ok()) return std::string(places.status().message());
  std::string out;
  for (size_t i = 0; i < places->hosts.size(); ++i)
    out += (i == 0 ? "" : " ") + places->hosts[i] + ":" + std::to_string(places->tasks[i]);
  return out;
}

TEST(TaskLayout, OneTaskAHostUnlessMoreAreAskedFor) {
  const auto two = job({4, 4});
  TaskNeed need;
  EXPECT_EQ(placed(two, need), "n1:1 n2:1");
  need.tasks = 1;
  EXPECT_EQ(placed(two, need), "n1:1");
  need.tasks = 6;
  EXPECT_EQ(placed(two, need), "n1:4 n2:2");
  need.tasks_per_host = 3;
  EXPECT_EQ(placed(two, need), "n1:3 n2:3");
  need.tasks = 0;
  need.hosts = 1;
  EXPECT_EQ(placed(two, need), "n1:3");
}

TEST(TaskLayout, HostsWithTooFewCpusForOneTaskAreLeftOut) {
  TaskNeed need;
  need.tasks = 2;
  need.cpus = 6;
  EXPECT_EQ(placed(job({2, 6, 6}), need), "n2:1 n3:1");
}

TEST(TaskLayout, HostsWithTooFewGpusForOneTaskAreLeftOut) {
  std::vector<Alloc> allocs = job({2, 2, 2});
  allocs[1].gres = {{"gpu:h100", 2}};
  TaskNeed need;
  need.gpus = 1;
  need.tasks = 2;
  need.overlap = true;
  EXPECT_EQ(placed(allocs, need), "n2:2");
}

TEST(TaskLayout, HostsAreWantedOrRefused) {
  const auto three = job({2, 2, 2});
  TaskNeed need;
  need.wanted_hosts = "n[2-3]";
  EXPECT_EQ(placed(three, need), "n2:1 n3:1");
  need.refused_hosts = "n3";
  EXPECT_EQ(placed(three, need), "host n3 is not allocated to the job");
  need.wanted_hosts = "";
  EXPECT_EQ(placed(three, need), "n1:1 n2:1");
  need.wanted_hosts = "m1";
  EXPECT_EQ(placed(three, need), "host m1 is not allocated to the job");
}

TEST(TaskLayout, WhatDoesNotFitIsRefusedUnlessItMayOverlap) {
  const auto two = job({4, 2});
  TaskNeed need;
  need.tasks = 4;
  need.cpus = 2;
  EXPECT_EQ(placed(two, need),
            "the step needs 4 tasks of 2 CPUs each, but only 3 fit in the job's allocation");
  need.overlap = true;
  EXPECT_EQ(placed(two, need), "n1:2 n2:2");
  need.tasks = 5;
  EXPECT_EQ(placed(two, need), "n1:3 n2:2");
  need.hosts = 3;
  EXPECT_EQ(placed(two, need),
            "the step needs 3 host(s), but only 2 of the job's hosts can be used");
  need.hosts = 2;
  need.tasks = 1;
  EXPECT_EQ(placed(two, need), "the number of hosts (2) cannot exceed the number of tasks (1)");
}

}  // namespace
}  // namespace xce::cli
