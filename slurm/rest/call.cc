#include "slurm/rest/call.h"

#include <sstream>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "slurm/cluster_name.h"
#include "submission/slurm/when.h"

namespace xce::slurm::rest {

Cursor Cursor::of(const Request& request) {
  Cursor cursor;
  cursor.now_ms = request.now_ms;
  if (request.cursor.empty()) return cursor;
  std::istringstream(request.cursor) >> cursor.now_ms >> cursor.ref >> cursor.after >>
      cursor.tasks_until >> cursor.heir >> cursor.heir_end >> cursor.has_items;
  return cursor;
}

std::string Cursor::text() const {
  return absl::StrCat(now_ms, " ", ref, " ", after, " ", tasks_until, " ", heir, " ", heir_end,
                      has_items ? " 1" : " 0");
}

Call::Call(xcecli_ctx_t ctx, const Request& its_request, int version)
    : request(its_request), cursor(Cursor::of(its_request)), ctx_(ctx) {
  set_cluster_name(client::cluster_name(ctx_));
  document.version = version;
  document.release = json::release_for(version, release_of_setting(client::slurm_release(ctx_)));
  document.client = request.client;
  document.user = request.user;
  // A refusal must not wait for the name service.
  if (!request.user.empty() && request.refusal_status == 0) {
    document.group = group_name(request.gid);
  }
  document.now_ms = cursor.now_ms;
}

cli::Session& Call::session() {
  if (session_ == nullptr) session_ = cli::Session::borrow(ctx_);
  return *session_;
}

std::string Call::parameter(const char* name) const {
  const auto found = request.query.find(name);
  return found == request.query.end() ? "" : found->second;
}

bool Call::is_set(const char* name) const {
  const std::string value = absl::AsciiStrToLower(parameter(name));
  return request.query.count(name) != 0 && value != "false" && value != "no" && value != "0";
}

absl::StatusOr<int64_t> Call::time_parameter(const char* name, int64_t default_ms) {
  const std::string text = parameter(name);
  if (text.empty()) return default_ms;
  if (uint32_t seconds = 0; absl::SimpleAtoi(text, &seconds)) return int64_t{seconds} * 1000;
  absl::StatusOr<int64_t> when = parse_when(text, cursor.now_ms);
  if (!when.ok()) return reject(absl::StrCat(name, ": ", when.status().message()));
  return when;
}

void Call::warn(std::string description, std::string source) {
  if (source.empty()) source = operation;
  document.warnings.push_back({std::move(description), std::move(source)});
}

absl::Status Call::refuse(int http_status, json::Error error, std::string description) {
  status = http_status;
  document.errors.push_back({std::move(description), operation, std::move(error)});
  return absl::InvalidArgumentError(document.errors.back().description);
}

absl::Status Call::reject(std::string description) {
  return refuse(kUnprocessable, invalid_query(), std::move(description));
}

json::Error invalid_query() { return {9000, "Query empty or not RFC7320 compliant"}; }
json::Error invalid_job_id() { return {2017, "Invalid job id specified"}; }
json::Error access_denied() { return {2002, "Access/permission denied"}; }

}  // namespace xce::slurm::rest
