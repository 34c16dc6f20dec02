// One request to Slurm's REST API while it is answered. I/O; one thread.
#ifndef XCE_SLURM_REST_CALL_H_
#define XCE_SLURM_REST_CALL_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "frontend/session/session.h"
#include "slurm/json/document.h"

namespace xce::slurm::rest {

inline constexpr int kOk = 200, kNotModified = 304, kBadRequest = 400, kForbidden = 403,
                     kNotFound = 404, kUnprocessable = 422, kInternalError = 500, kBadGateway = 502,
                     kUnavailable = 503, kGatewayTimeout = 504, kBadToken = 511;

struct Request {
  std::string method, path;
  std::map<std::string, std::string> query;  // commas separate the values of a repeated parameter
  std::string_view body;
  std::string client;  // its address
  std::string user;    // "": not authenticated
  uint32_t uid = 0, gid = 0;
  std::string key;         // of a write; the same in all its repetitions
  bool in_doubt = false;   // an earlier attempt may have been applied
  std::string cursor;      // from the previous part of the answer; "": the first part
  int refusal_status = 0;  // unless 0, the server refuses the request and wants only the document
  std::string refusal;     // why
  int64_t now_ms = 0;
};

// How far a list of jobs has come.
struct Cursor {
  int64_t now_ms = 0;     // of the first part
  size_t ref = 0;         // the position among the job IDs that the request names
  JobId after = 0;        // the last job that was read
  JobId tasks_until = 0;  // the last task of a record whose tasks are read one by one
  JobId heir = 0;         // the first task of a record that was listed ahead of its turn
  JobId heir_end = 0;     // the ID after its last task
  bool has_items = false;

  static Cursor of(const Request& request);
  std::string text() const;
};

class Call {
 public:
  Call(xcecli_ctx_t ctx, const Request& its_request, int version);

  cli::Session& session();
  bool has_asked() const { return session_ != nullptr; }
  int version() const { return document.version; }

  std::string parameter(const char* name) const;  // "": it is missing
  bool is_set(const char* name) const;            // a parameter that is present and not false
  // Seconds since the epoch, or a time as sacct takes it. Returns milliseconds.
  absl::StatusOr<int64_t> time_parameter(const char* name, int64_t default_ms);

  void warn(std::string description, std::string source = "");
  // Makes the answer an error. The handler returns the result.
  absl::Status refuse(int http_status, json::Error error, std::string description);
  // The same for a mistake in the request.
  absl::Status reject(std::string description);

  const Request& request;
  std::string argument;   // the part of the path that names a job or another item
  std::string operation;  // "slurm_get_jobs"
  Cursor cursor;
  bool has_more = false;     // set by a handler whose list continues at `cursor`
  bool has_written = false;  // a part of the request has been applied
  Why why = Why::kNone;      // of the last write that was refused
  int status = kOk;
  json::Document document;

 private:
  xcecli_ctx_t ctx_;
  std::unique_ptr<cli::Session> session_;
};

using Handler = absl::StatusOr<json::Content> (*)(Call& call);

// The errors that several operations have.
json::Error invalid_query();
json::Error invalid_job_id();
json::Error access_denied();

}  // namespace xce::slurm::rest

#endif  // XCE_SLURM_REST_CALL_H_
