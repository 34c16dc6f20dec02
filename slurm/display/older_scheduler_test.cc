#include "slurm/display/older_scheduler.h"

#include <gtest/gtest.h>

#include "model/codes/coded_status.h"
#include "model/codes/old_texts.h"

namespace xce::slurm {
namespace {

bool asks_for_upgrade(const char* text) {
  const absl::Status refusal = coded_status(absl::StatusCode::kInvalidArgument, with_code(text));
  return absl::IsUnimplemented(explain_older_scheduler(refusal));
}

TEST(OlderScheduler, OnlyAQuestionThatItDoesNotUnderstandAsksForAnUpgrade) {
  EXPECT_TRUE(asks_for_upgrade("the scheduler knows these questions: status, priorities"));
  EXPECT_TRUE(asks_for_upgrade("there is no 'fill_hosts' here; known are account, args"));
  EXPECT_TRUE(asks_for_upgrade("there is no 'rank_variables' here; the known keys are account"));
  EXPECT_FALSE(asks_for_upgrade("there is no queue 'gpu'"));
}

}  // namespace
}  // namespace xce::slurm
