#include "submission/slurm/own_id.h"

#include <gtest/gtest.h>

namespace xce::slurm {
namespace {

TEST(OwnIdIn, FindsTheVariableThatEachCommandGets) {
  const std::string script =
      "mkdir $SLURM_ARRAY_JOB_ID; trap 'scontrol requeue \"${SLURM_JOB_ID}\"' USR1\n"
      "scontrol show job $SLURM_ARRAY_JOB_ID > $SLURM_JOB_ID\n"
      "work $SLURM_JOB_ID || /bin/scancel \\\n $SLURM_ARRAY_JOB_ID  # not $SLURM_JOB_ID\n";
  EXPECT_EQ(own_id_in(script, IdUse::kControl), OwnId::kTask);
  EXPECT_EQ(own_id_in(script, IdUse::kShow), OwnId::kArray);
  EXPECT_EQ(own_id_in(script, IdUse::kCancel), OwnId::kArray);
}

TEST(OwnIdIn, IsUnclearWithBothVariablesOrNeither) {
  for (const char* script : {"", "#scancel $SLURM_ARRAY_JOB_ID", "scancel ${SLURM_ARRAY_JOB_ID}_3",
                             "scancel $SLURM_JOBID\nscancel $SLURM_ARRAY_JOB_ID"}) {
    EXPECT_EQ(own_id_in(script, IdUse::kCancel), OwnId::kUnclear) << script;
  }
}

}  // namespace
}  // namespace xce::slurm
