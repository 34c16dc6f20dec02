#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "submission/hetjob/step_parts.h"
#include "submission/hetjob/variables.h"

namespace xce::hetjob {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;
using Texts = std::vector<std::string>;

TEST(StepParts, EachPartGetsBackExactlyWhatItHad) {
  std::vector<StepPart> parts(11, {{}, {"a"}, {"ALL=1", "X=a"}, "/a"});
  parts[1] = {{"--gpus=1"}, {"b", "", "--", "x=y"}, {"ALL=1", "XCE_STEP_PART_0_0=cevil"}, "/b"};
  const auto unpacked = [packed = pack_step_parts(parts)](size_t number) {
    StepPart part{{"--mpi=pmi", "--", "a"}, {}, packed, "/"};
    unpack_step_part(number, &part.options, &part.env, &part.work_dir);
    return part;
  };
  EXPECT_THAT(unpacked(0).options, ElementsAre("--mpi=pmi", "--", "a"));
  EXPECT_THAT(unpacked(10).env, ElementsAre("ALL=1", "X=a"));
  EXPECT_THAT(unpacked(1).options,
              ElementsAre("--mpi=pmi", "--gpus=1", "--", "b", "", "--", "x=y"));
  EXPECT_EQ(unpacked(1).env, parts[1].env);
  EXPECT_EQ(unpacked(1).work_dir, "/b");
}

TEST(StepParts, AHostBelongsToThePartThatListsIt) {
  Step step;
  EXPECT_FALSE(step_part_on(step, "n1"));
  step.part_hosts = Texts{"n2", "n[1,3]"};
  EXPECT_EQ(step_part_on(step, "n3"), 1U);
  EXPECT_FALSE(step_part_on(step, "n4"));
}

TEST(PartVariables, APartDoesNotInheritTheRequestOfTheFirst) {
  const Texts env = {"SLURM_JOB_ID=17",   "SLURM_JOB_ID_HET_GROUP_1=18",
                     "SLURM_NTASKS=4",    "SLURM_NTASKS_HET_GROUP_0=4",
                     "SLURM_GPUS=typed",  "SLURM_GPUS_HET_GROUP_0=1",
                     "A=B_HET_GROUP_1=2", "SLURM_HINT_HET_GROUP_1=x"};
  Texts plain;
  for (const std::string& entry : environment_of_part(env, 1))
    if (entry.find("_HET_GROUP_") == std::string::npos) plain.push_back(entry);
  EXPECT_THAT(plain, UnorderedElementsAre("SLURM_JOB_ID=17", "SLURM_GPUS=typed", "SLURM_HINT=x"));
}

}  // namespace
}  // namespace xce::hetjob
