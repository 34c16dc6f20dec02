#include "model/types/task_indices.h"

#include <gtest/gtest.h>

#include "model/types/job.h"

namespace xce {
namespace {

std::string shown(const std::vector<uint32_t>& indices) {
  const TaskIndices all(indices);
  EXPECT_EQ(indices.size(), all.size());
  for (size_t i = 0; i < indices.size(); ++i) EXPECT_EQ(indices[i], all.at(i)) << i;
  return text_of(all.part(0, all.size(), 100), all.size());
}

TEST(TaskIndices, KeepsEachIndexInItsPlaceInAsFewRangesAsItTakes) {
  EXPECT_EQ("", shown({}));
  EXPECT_EQ("7", shown({7}));
  EXPECT_EQ("0-3", shown({0, 1, 2, 3}));
  EXPECT_EQ("10-30:10,5,4,3-4", shown({10, 20, 30, 5, 4, 3, 4}));
  EXPECT_EQ("1,5-8", shown({1, 5, 6, 7, 8}));
  EXPECT_EQ("4294967294-4294967295", shown({4294967294u, 4294967295u}));
}

TEST(TaskIndices, PartsHaveTheIndicesOfTheirTasks) {
  Job record;
  record.id = record.array_id = 100;
  record.tasks = 8;
  record.array_index = 10;
  record.indices = TaskIndices(std::vector<uint32_t>{10, 20, 30, 1, 2, 3, 4, 99});
  const Job middle = part_of(record, 102, 4);
  EXPECT_EQ(30u, middle.array_index);
  EXPECT_EQ("30,1-3", text_of(middle.indices.get().part(middle.indices_at, middle.tasks, 9), 4));
  EXPECT_EQ("30,...", text_of(middle.indices.get().part(middle.indices_at, middle.tasks, 1), 4));
  const Job last = part_of(middle, 105, 1);
  EXPECT_EQ(3u, last.array_index);
  EXPECT_TRUE(last.indices.empty());
  EXPECT_TRUE(middle.stands_for(105));
  EXPECT_FALSE(middle.stands_for(106));
  EXPECT_EQ(3u, record.indices.get().ranges(0, 8));
  EXPECT_EQ(2u, record.indices.get().ranges(2, 4));
  EXPECT_EQ(1u, record.indices.get().ranges(7, 9));
  EXPECT_EQ(0u, record.indices.get().ranges(8, 1));
}

}  // namespace
}  // namespace xce
