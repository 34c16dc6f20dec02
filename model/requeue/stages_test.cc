#include "model/requeue/stages.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "model/codes/requeues.h"

namespace xce::requeue {
namespace {

class Stages : public testing::Test {
 protected:
  Stages() {
    for (const char* const path : {"/lab/align.sh", "/lab/call.sh", "/lab/work/../align.sh"}) {
      JobOptions options;
      options.command = path;
      pipeline_.emplace_back().spec.options = options;
    }
  }

  // Without a path, the change is of the arguments.
  CodedText limit(const std::vector<JobId>& ids, const std::string& path) {
    control = {ids, JobAction::kRequeue};
    control.script = path.empty() ? "" : "#!/bin/sh";
    control.replaces_args = path.empty();
    Selection selection;
    for (const JobId id : ids) selection.emplace(id, &pipeline_.at(id - 1).spec);
    std::set<JobId> others;
    return limit_to_stage(selection, path, pipeline_, &control, &others);
  }

  JobControl control;

 private:
  std::vector<Job> pipeline_;
};

TEST_F(Stages, AScriptReplacesOnlyTheCopiesOfItsFile) {
  EXPECT_TRUE(limit({1, 2, 3}, "/lab/./align.sh").empty());
  EXPECT_EQ(control.ids, (std::vector<JobId>{1, 3}));
  EXPECT_EQ(control.downstream, std::vector<JobId>{2});
  EXPECT_TRUE(limit({2}, "/lab/align.sh").is(code::kRequeueScriptOfOtherStage));
}

TEST_F(Stages, ANewFileOrNewArgumentsNeedOneStage) {
  EXPECT_TRUE(limit({1, 3}, "/lab/new.sh").empty());
  EXPECT_TRUE(limit({1, 2}, "/lab/new.sh").is(code::kRequeueSeveralScripts));
  EXPECT_TRUE(limit({1, 3}, "").empty());
  EXPECT_TRUE(limit({1, 2}, "").is(code::kRequeueSeveralStages));
}

}  // namespace
}  // namespace xce::requeue
