// The fields of a job description in a REST submission, and the options of sbatch that they stand
// for. As in Slurm, a number may be written as a string, and a list as one value. No I/O; any
// thread.
#ifndef XCE_SLURM_REST_JOB_FIELDS_H_
#define XCE_SLURM_REST_JOB_FIELDS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "slurm/json/document.h"
#include "submission/slurm/options.h"

namespace xce::slurm::rest {

struct Submitter {
  std::string user, group;
  uint32_t uid = 0, gid = 0;
  std::string host = {};
};

struct FieldContext {
  const Submitter& submitter;
  int64_t now_s;
  std::string place;  // of the description in the request: "#/job/"
};

// Skips script, argv, environment, rlimits and current_working_directory, which the caller reads.
absl::StatusOr<Given> options_of_fields(const JsonRequest& description, const FieldContext& context,
                                        std::vector<json::Note>* warnings);

// Describes the fields that XCE accepts.
JsonRequest job_fields_schema(JsonRequest* named);

// A string, number or boolean as text; "" for null. Errors name `field`.
absl::StatusOr<std::string> scalar_text(const JsonRequest& value, const char* field);
// The same, but also reads {"set": true, "number": 5}. "": it is not set.
absl::StatusOr<std::string> amount_text(const JsonRequest& value, const char* field);
inline constexpr char kUnlimitedAmount[] = "UNLIMITED";
// As scalar_text(), but also reads a list, and puts commas between its items.
absl::StatusOr<std::string> list_text(const JsonRequest& value, const char* field);
// "true", "false", or "" if it is not set.
absl::StatusOr<std::string> switch_text(const JsonRequest& value, const char* field);
inline constexpr size_t kMaxFieldBytes = size_t{64} << 10;

absl::Status invalid_field(const char* field, absl::string_view why);
// Fails once a request has too many warnings.
absl::Status warn_of_unknown_field(const std::string& name, const std::string& place,
                                   std::vector<json::Note>* warnings);

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_JOB_FIELDS_H_
