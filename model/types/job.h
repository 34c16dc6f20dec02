// Jobs: what a person asks for, and what becomes of it. PURE.
//
// XCE_MEMBERS declares the members that model/schema/client.capnp gives a struct. Encoding and
// decoding, JSON, sizes, hashes, the log, snapshots and the history follow from them; see fields.h.
#ifndef XCE_MODEL_TYPES_JOB_H_
#define XCE_MODEL_TYPES_JOB_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "model/types/allocation.h"
#include "model/types/coded_text.h"
#include "model/types/gpu_usage.h"
#include "model/types/members.h"
#include "model/types/rare.h"
#include "model/types/shared_texts.h"
#include "model/types/task_indices.h"
#include "model/types/types.h"

namespace xce {

struct Dependency {
  XCE_MEMBERS(Dependency);
};

// What is large and never changes after submission: shared between copies of a job and the tasks of
// an array.
struct JobBody {
  XCE_MEMBERS(JobBody);
};

// Which job's allocation a command runs in, and where: client.capnp's Step documents the fields.
struct Step {
  XCE_MEMBERS(Step);
};

// Some hosts of a job whose hosts differ. See model/fit/parts.h.
struct JobPart {
  XCE_MEMBERS(JobPart);
};

// What few jobs ask for: one field a property of client.capnp's JobOptions, which documents them.
struct JobOptions {
  XCE_MEMBERS(JobOptions);

  // Set only by fit::views_of_parts(), and never stored or sent. A count of 0: a whole job.
  uint8_t part_number = 0, part_count = 0;

  bool notifies() const { return !mail.empty() || !webhook.empty(); }
};

// How a job is stopped and restarted. client.capnp documents the fields.
struct Recovery {
  XCE_MEMBERS(Recovery);
};

inline constexpr uint16_t kUmaskGiven = 01000;

// One field a property of client.capnp's JobSpec, which documents them.
struct JobSpec {
  XCE_MEMBERS(JobSpec);

  std::shared_ptr<const JobBody> body;  // never null in the replicated state; null in summaries
};

struct Usage {
  XCE_MEMBERS(Usage);
};

// The parallel task that failed first in an attempt.
struct TaskFailure {
  XCE_MEMBERS(TaskFailure);
};

// The sizes of the output files when an attempt started to append to them.
struct OutputStart {
  XCE_MEMBERS(OutputStart);
};

// A host that could not start a job.
struct FailedLaunch {
  XCE_MEMBERS(FailedLaunch);
};

// Hosts on which earlier attempts failed. A retry does not start on them before `until_ms`.
struct AvoidedHosts {
  XCE_MEMBERS(AvoidedHosts);
};

// Where a job's output was when the job last returned to the queue.
struct EarlierOutput {
  XCE_MEMBERS(EarlierOutput);
};

// All hosts of an attempt in a short form.
struct JobHosts {
  XCE_MEMBERS(JobHosts);
};

// One run of a job. client.capnp documents the fields; attempts.h lists the attempts of a job.
struct Attempt {
  XCE_MEMBERS(Attempt);
};

// A job's earlier attempts, and the details of its current one. client.capnp documents the fields.
struct AttemptLog {
  XCE_MEMBERS(AttemptLog);
};

// A job; or, with more than one task, the record of an array's tasks with the ids from `id` on that
// are alike in all but id and index: they wait, or ended without having started.
struct Job {
  XCE_MEMBERS(Job);

  uint32_t indices_at = 0;  // of the task `id` among the indices

  bool stands_for(JobId task) const { return task >= id && task - id < tasks; }
  // The ID of the first task of its array, whose tasks have consecutive IDs.
  JobId first_task_id() const { return array_id + (own_array_id ? 1 : 0); }
  // Whether it answers a request for one job. There, an array's ID means the first task.
  bool answers_for(JobId asked) const {
    return stands_for(array_id != 0 && asked == array_id ? first_task_id() : asked);
  }
};

static_assert(sizeof(Job) <= 544, "a million jobs wait in a cluster");

// Whether the job's attempt has its result, and keeps its hosts only until its epilogs have ended.
inline bool is_completing(const Job& job) { return job.attempts->completing_ms != 0; }

// The same record for fewer of its tasks: `count` of them from the id `first` on.
Job part_of(const Job& record, JobId first, uint32_t count);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_JOB_H_
