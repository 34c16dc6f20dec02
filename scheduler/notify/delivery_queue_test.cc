#include "scheduler/notify/delivery_queue.h"

#include <gtest/gtest.h>

namespace xce::sched {
namespace {

Delivery of(const char* user, JobId job) { return {job, 0, user}; }

// The job whose attempt starts, or 0.
JobId start(DeliveryQueue& queue, int64_t now_ms) {
  return queue.start(now_ms).value_or(Delivery{}).job;
}

TEST(DeliveryQueue, RunsOneAttemptPerUserAndFewAtOnce) {
  DeliveryQueue queue({/*at_once=*/2});
  for (const Delivery& each : {of("ann", 1), of("ann", 2), of("bob", 3), of("eve", 4)})
    queue.offer(each, static_cast<int64_t>(each.job));
  EXPECT_EQ(start(queue, 9), 1U);
  EXPECT_EQ(start(queue, 9), 3U);
  EXPECT_EQ(queue.next_start_ms(), INT64_MAX);
  queue.finish(of("bob", 3), std::nullopt);
  EXPECT_EQ(start(queue, 9), 4U);
}

TEST(DeliveryQueue, ARetryWaitsWithoutDelayingOthers) {
  DeliveryQueue queue({});
  queue.offer(of("ann", 1), 0);
  EXPECT_EQ(start(queue, 0), 1U);
  queue.finish(of("ann", 1), 100);
  queue.offer(of("ann", 1), 1);  // listed again
  queue.offer(of("ann", 2), 1);
  EXPECT_EQ(start(queue, 1), 2U);
  queue.finish(of("ann", 2), std::nullopt);
  EXPECT_EQ(queue.next_start_ms(), 100);
  EXPECT_EQ(start(queue, 99), 0U);
  EXPECT_EQ(start(queue, 100), 1U);
}

TEST(DeliveryQueue, IsBoundedPerUserAndInTotal) {
  DeliveryQueue queue({/*at_once=*/9, /*per_user=*/1, /*total=*/2});
  for (const Delivery& each : {of("ann", 1), of("ann", 2), of("bob", 3), of("eve", 4)})
    queue.offer(each, 0);
  EXPECT_EQ(start(queue, 0), 1U);
  queue.finish(of("ann", 1), std::nullopt);
  EXPECT_EQ(start(queue, 0), 3U);
  EXPECT_EQ(start(queue, 0), 0U);
}

TEST(DeliveryQueue, ClearingKeepsAttemptsInProgress) {
  DeliveryQueue queue({});
  queue.offer(of("ann", 1), 0);
  queue.offer(of("ann", 2), 0);
  EXPECT_EQ(start(queue, 0), 1U);
  queue.clear_waiting();
  queue.offer(of("ann", 1), 0);
  queue.finish(of("ann", 1), std::nullopt);
  EXPECT_EQ(start(queue, 0), 0U);
  queue.offer(of("ann", 2), 0);
  EXPECT_EQ(start(queue, 0), 2U);
}

}  // namespace
}  // namespace xce::sched
