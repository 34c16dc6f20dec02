#include "frontend/text/saved_queue.h"

#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "cli/commands/import/slurm_import.h"
#include "model/configuration/generator_testutil.h"

namespace xce::cli {
namespace {

// What importing the file makes of a queue that exists and has since been changed.
Queue imported_over(Queue queue, const std::string& text) {
  SlurmImport import;
  EXPECT_TRUE(import.read({"saved"}, [&text](const std::string&) { return text; }).ok());
  for (const SlurmImport::Change& change : import.changes({queue.name}, {})) {
    const auto& control = std::get<QueueControl>(change.op);
    const QueueAction action = control.action;
    if (action == QueueAction::kOpen || action == QueueAction::kClose)
      queue.open = action == QueueAction::kOpen;
    if (action == QueueAction::kStart || action == QueueAction::kStop)
      queue.active = action == QueueAction::kStart;
#define XCE_TAKE(member) \
  if (changes_of(control) & bit_of(QueueChange::member)) queue.member = control.queue.member;
    XCE_QUEUE_CHANGES(XCE_TAKE)
#undef XCE_TAKE
    if (changes_of(control) & bit_of(QueueChange::requeue))
      queue.no_requeue = control.queue.no_requeue;
  }
  return queue;
}

// Fails when queues have a setting that is not saved.
TEST(SavedQueue, ImportRestoresEverySetting) {
  Queue changed;
  for (uint64_t seed = 0; seed < 100 && !HasFailure(); ++seed) {
    for (Queue saved : ConfigGenerator(seed, /*plain_texts=*/true).configuration().queues) {
      if (seed % 3 == 0) saved.name = "default";  // in Slurm, the defaults of later partitions
      if (seed % 5 == 0) saved.allowed_users = {"root"};
      const bool requeue = seed % 2 == 0;
      const std::string text = std::string("JobRequeue=") + (requeue ? "1\n" : "0\n") +
                               saved_queue_lines(saved, requeue);
      changed.name = saved.name;
      EXPECT_EQ(differing_settings(saved, imported_over(changed, text)), std::vector<std::string>())
          << text;
      changed = saved;
    }
  }
}

}  // namespace
}  // namespace xce::cli
