// The JSON that a submit filter reads and writes (docs/admin/submit-filter.md). Thread safe.
#ifndef XCE_CONTROLLER_FILTER_PROTOCOL_H_
#define XCE_CONTROLLER_FILTER_PROTOCOL_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "controller/service/request.h"
#include "model/types/command.h"

namespace xce::service {

// The filter's standard input. A requeue and a job's largest retry are shown as submissions, so that
// a filter's rules for new jobs apply to them too. requeue_of: 0 for a new job.
std::string submission_input(const JobSpec& spec, JobId requeue_of, bool largest_retry);
std::string modification_input(const Identity& who, const JobControl& control);

// The rejection in the filter's standard output, whatever else is wrong with that output. An object of
// more than kMaxFilterOutputBytes is a rejection too, because its end is unknown.
std::optional<FilterVerdict> rejection_in(const std::string& output);

// Reads the filter's standard output, and makes the changes that it asks for. On InvalidArgument,
// `op` is unchanged.
absl::StatusOr<FilterVerdict> apply_filter_output(const std::string& output, Op* op);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_FILTER_PROTOCOL_H_
