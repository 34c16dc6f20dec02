#include "model/text/recovery_options.h"

#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "common/base/status_macros.h"
#include "model/text/parse.h"

namespace xce::cli {
namespace {

// The controllers enforce the upper limits.
absl::Status read_count(std::string_view text, uint32_t* to) {
  ASSIGN_OR_RETURN(const int64_t count, parse_number(text, 0, std::numeric_limits<int32_t>::max()));
  *to = static_cast<uint32_t>(count);
  return absl::OkStatus();
}

absl::Status read_seconds(std::string_view text, uint32_t* to) {
  ASSIGN_OR_RETURN(*to, parse_duration_s(text));
  return absl::OkStatus();
}

absl::Status read_exit_codes(std::string_view text, std::vector<uint32_t>* to) {
  to->clear();
  for (const std::string& part : split_commas(text)) {
    ASSIGN_OR_RETURN(const int64_t code, parse_number(part, 1, 255));
    to->push_back(static_cast<uint32_t>(code));
  }
  return to->empty() ? absl::InvalidArgumentError("specify at least one exit code")
                     : absl::OkStatus();
}

absl::Status read_into(RecoveryOption option, std::string_view text, Recovery* to) {
  switch (option) {
    case RecoveryOption::kRetries: return read_count(text, &to->retries);
    case RecoveryOption::kRetryOn: return read_exit_codes(text, &to->retry_on);
    case RecoveryOption::kRetryDelay: return read_seconds(text, &to->retry_delay_s);
    case RecoveryOption::kRetryMemory:
      if (!text.empty() && text.back() == '%') text.remove_suffix(1);
      return read_count(text, &to->retry_memory_percent);
    case RecoveryOption::kGrace: return read_seconds(text, &to->grace_s);
    case RecoveryOption::kProgressTimeout: return read_seconds(text, &to->progress_timeout_s);
  }
  return absl::InternalError("unknown option");
}

}  // namespace

absl::Status read_recovery_option(RecoveryOption option, std::string_view text, JobSpec* spec) {
  Recovery recovery = spec->recovery;
  RETURN_IF_ERROR(read_into(option, text, &recovery));
  spec->recovery = std::move(recovery);
  return absl::OkStatus();
}

void set_expedite(bool expedite, JobSpec* spec) {
  Recovery recovery = spec->recovery;
  recovery.expedite = expedite;
  spec->recovery = std::move(recovery);
  spec->requeue = spec->requeue || expedite;
}

void set_no_kill(bool no_kill, JobSpec* spec) {
  Recovery recovery = spec->recovery;
  recovery.no_kill = no_kill;
  spec->recovery = std::move(recovery);
}

}  // namespace xce::cli
