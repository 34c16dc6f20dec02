// A queue in the file that `scontrol write config` saves and `xce import` reads. PURE.
//
// Each partition's line follows a comment with the settings that slurm.conf has no keys for:
//
//   #XCE PartitionName=gpu MaxRunningPerUser=2
//   PartitionName=gpu AllowGroups=ALL ...
//
// The comment also marks the partition as a complete XCE queue, whose settings are taken literally.
#ifndef XCE_FRONTEND_TEXT_SAVED_QUEUE_H_
#define XCE_FRONTEND_TEXT_SAVED_QUEUE_H_

#include <string>

#include "absl/status/status.h"
#include "frontend/text/slurm_settings.h"

namespace xce::cli {

inline constexpr char kSavedQueueComment[] = "#XCE PartitionName=";

// Both lines. `job_requeue`: the JobRequeue setting of the file.
std::string saved_queue_lines(const Queue& queue, bool job_requeue);

// Applies one setting of the comment. InvalidArgument: its key or value is invalid.
absl::Status take_saved_setting(const Setting& setting, Queue* to);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_SAVED_QUEUE_H_
