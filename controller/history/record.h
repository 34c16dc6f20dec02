// An ended job as bytes: a row of the history, and its body (script, arguments, environment), which
// is a row of its own, since many jobs have the same. Each begins with the entry that the job
// departed with; the rest is Cap'n Proto (client.capnp). No I/O, no locks.
#ifndef XCE_CONTROLLER_HISTORY_RECORD_H_
#define XCE_CONTROLLER_HISTORY_RECORD_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controller/history/time_index.h"
#include "common/base/hash.h"
#include "model/types/command.h"

namespace xce::history {

// Ids whose equal bodies of one user are one row.
inline constexpr JobId kBodyRange = 1024;
inline JobId range_of(JobId id) { return id - id % kBodyRange; }

using BodyHash = Hash128;  // 128 bits; both 0: no body

// The step of a job with many hosts, or null. Each host's record of such a step has the same long
// lists, so they are stored once, with the body.
std::shared_ptr<const Step> wide_step_of(const Job& job);

std::string encode_body(Index departed, const JobBody& body,
                        std::shared_ptr<const Step> wide_step = nullptr);
BodyHash hash_of_body(std::string_view body_record);
std::string encode_record(Index departed, const Job& job, const BodyHash& body);

// The entry that it departed with; 0 if these are no record's bytes.
Index departed_of(std::string_view record);
BodyHash body_of(std::string_view record);
// When the job was submitted and ended. Nothing if the record is damaged.
std::optional<TimeBounds> times_of(std::string_view record);
// The number of jobs that the record represents. 1 if the record is damaged.
uint32_t tasks_of(std::string_view record);
// search_terms_of() its job. None if the record is damaged.
std::vector<std::string> search_terms_in(std::string_view record);

// The record, without its body, or nothing if it does not match the filter (see xce::matches),
// which is told without reading all of it. DataLoss: these are no record's bytes.
absl::StatusOr<std::optional<Job>> read_if(std::string_view record, const JobFilter& filter);
// Also sets `*wide_step`, if it is given.
absl::StatusOr<std::shared_ptr<const JobBody>> read_body(
    std::string_view body_record, std::shared_ptr<const Step>* wide_step = nullptr);

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_RECORD_H_
