// The code, arguments and retry class of this thread's last failed call.
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string>
#include <vector>

#include "libxce/client/context.h"
#include "libxce/client/operations.h"
#include "model/codes/client.h"
#include "model/codes/oversized.h"
#include "model/json/json.h"

namespace xce::client {
namespace {

static_assert(static_cast<int>(Retry::kNever) == XCE_RETRY_NEVER &&
              static_cast<int>(Retry::kSoon) == XCE_RETRY_SOON &&
              static_cast<int>(Retry::kLater) == XCE_RETRY_LATER &&
              static_cast<int>(Retry::kCheck) == XCE_RETRY_CHECK);

constexpr code::Code<0> kGenericCodes[] = {
    code::kGenericRedirect,       code::kGenericNomaster,
    code::kGenericStandby,        code::kGenericNotReady,
    code::kGenericOutcomeUnknown, code::kGenericDupJob,
    code::kGenericAuth,           code::kGenericPerm,
    code::kGenericInvalid,        code::kGenericNoent,
    code::kGenericStale,          code::kGenericBusy,
    code::kGenericForked,         code::kGenericInvalidArgument,
    code::kGenericTooLarge,       code::kGenericCancelled,
    code::kGenericTimeout,        code::kGenericDeadlock,
    code::kGenericOutOfMemory};

const CodeRow& generic_row(int status) {
  for (const code::Code<0>& generic : kGenericCodes) {
    const CodeRow& row = *find_code(generic.name);
    if (row.status == -status) return row;
  }
  if (status == -EMSGSIZE) return *find_code(code::kGenericTooLarge.name);
  return *find_code(xce_is_retriable(status) ? code::kGenericConnectionError.name
                                             : code::kGenericSystemError.name);
}

CodedText& kept_failure() {
  thread_local CodedText failure;
  return failure;
}

// Some functions only return a status, and leave the details of an earlier call in place.
bool has_details(int status) { return status < 0 && last_error()->status == status; }

bool has_own_code(int status) { return has_details(status) && !kept_failure().code().empty(); }

// The row that classifies the failure: the generic one if this release does not know the code as a
// refusal with that status.
const CodeRow& failure_row(int status) {
  const CodeRow* const row = has_own_code(status) ? find_code(kept_failure().code()) : nullptr;
  return row != nullptr && row->status == -status ? *row : generic_row(status);
}

// The status describes only the last attempt of a write.
Retry retry_class_of(int status) {
  if (status >= 0) return Retry::kNever;
  const bool in_doubt = has_details(status) && last_error()->outcome == XCE_OUTCOME_MAYBE;
  if (in_doubt) return Retry::kCheck;
  const CodeRow& row = failure_row(status);
  const bool is_own_row = has_own_code(status) && kept_failure().code() == row.name;
  return is_own_row ? xce::retry_class_of(kept_failure(), row.retry) : row.retry;
}

}  // namespace

void set_last_failure(const CodedText& failure) { kept_failure() = failure; }

CodedText last_failure(int status) {
  if (has_own_code(status)) return kept_failure();
  const bool has_text = has_details(status) && !kept_failure().empty();
  return {has_text ? kept_failure().text() : xce_strerror(status), generic_row(status).name, {}};
}

}  // namespace xce::client

extern "C" {

const char* xcecli_error_code(int status) {
  if (status >= 0) return "";
  return xce::client::has_own_code(status) ? xce::client::kept_failure().code().c_str()
                                           : xce::client::generic_row(status).name;
}

const char* xcecli_error_argument(int status, const char* name) {
  if (name == nullptr || !xce::client::has_own_code(status)) return nullptr;
  const xce::CodedText& failure = xce::client::kept_failure();
  const std::vector<std::string> keys = xce::argument_keys(failure);
  const auto key = std::find(keys.begin(), keys.end(), name);
  return key == keys.end() ? nullptr : failure.arguments()[key - keys.begin()].c_str();
}

xce_retry_class_t xcecli_error_retry_class(int status) {
  return static_cast<xce_retry_class_t>(xce::client::retry_class_of(status));
}

int xcecli_error_json(int status, char** out) {
  if (out != nullptr) *out = nullptr;
  if (status >= 0 || out == nullptr) return -EINVAL;
  const xce::CodedText failure = xce::client::last_failure(status);
  xce::Json json = {{"code", xce_errname(status)}, {"message", failure.text()}};
  xce::write_code("reason", failure, &json);
  json["retry_class"] = xce::name_of(xce::client::retry_class_of(status));
  json["http_status"] = xce::client::failure_row(status).http_status;
  const std::string text = xce::json_text(json);
  *out = strdup(text.c_str());
  return *out == nullptr ? -ENOMEM : static_cast<int>(text.size());
}

}  // extern "C"
