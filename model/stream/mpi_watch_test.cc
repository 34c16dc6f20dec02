#include "model/stream/mpi_watch.h"

#include <gtest/gtest.h>

#include <string>

namespace xce::stream {
namespace {

// "RANK:CODE", or "".
std::string loss_at(MpiWatch* watch, int64_t now_ms) {
  const auto loss = watch->take_loss(now_ms);
  return loss ? std::to_string(loss->rank) + ":" + std::to_string(loss->code) : "";
}

TEST(MpiWatch, TheFirstCrashEndsTheStepOnce) {
  MpiWatch watch;
  watch.ended(2, 139, MpiPhase::kInitialized, 10);
  watch.ended(3, 1, MpiPhase::kInitialized, 10);
  EXPECT_EQ(loss_at(&watch, 10), "2:139");
  watch.ended(0, 143, MpiPhase::kInitialized, 11);
  EXPECT_EQ(loss_at(&watch, 11), "");
}

TEST(MpiWatch, AFailureAfterFinalizeOrWithoutMpiEndsNothing) {
  MpiWatch finalized, plain;
  finalized.ended(0, 3, MpiPhase::kFinalized, 0);
  finalized.ended(1, 0, MpiPhase::kUnused, 0);
  plain.ended(0, 3, MpiPhase::kUnused, 0);
  EXPECT_EQ(finalized.due_ms(), INT64_MAX);
  EXPECT_EQ(plain.due_ms(), INT64_MAX);
}

TEST(MpiWatch, AnEarlyFailureCountsOnceAnotherTaskUsesMpi) {
  MpiWatch watch;
  watch.ended(1, 127, MpiPhase::kUnused, 0);
  EXPECT_EQ(loss_at(&watch, 100), "");
  watch.began();
  EXPECT_EQ(loss_at(&watch, 100), "1:127");
}

TEST(MpiWatch, TheOthersMayFollowAnExitWithoutFinalize) {
  MpiWatch watch;
  watch.ended(1, 0, MpiPhase::kInitialized, 0);
  watch.ended(2, 0, MpiPhase::kInitialized, 1);
  EXPECT_EQ(loss_at(&watch, kUnfinalizedExitMs - 1), "");
  EXPECT_EQ(loss_at(&watch, kUnfinalizedExitMs), "1:1");
}

}  // namespace
}  // namespace xce::stream
