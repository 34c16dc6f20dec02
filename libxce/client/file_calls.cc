#include "libxce/client/file_calls.h"

#include <xce/errnox.h>

#include <cerrno>
#include <cstdlib>
#include <memory>
#include <string>

#include "common/base/new_file.h"
#include "libxce/client/context.h"
#include "libxce/client/operations.h"
#include "libxce/files/output_streams.h"
#include "libxce/files/upload.h"
#include "model/codes/coded_status.h"
#include "model/codes/files.h"
#include "model/tunnel/login.h"

namespace xce::client {
namespace {

constexpr uint64_t kMaxCopiedBytes = uint64_t{16} << 20;  // per call

// *last_rc is the result of the latest call.
files::CallCluster calls_of(xcecli_ctx_t ctx, int* last_rc) {
  return [ctx, last_rc](const std::function<int(xcecli_ctx_t)>& op) {
    const int rc = *last_rc = op(ctx);
    if (rc >= 0) return absl::OkStatus();
    const bool is_refusal = rc == -E_XCE_PERM || rc == -E_XCE_INVALID || rc == -E_XCE_NOENT;
    return coded_status(rc == -E_XCE_BUSY ? absl::StatusCode::kResourceExhausted
                        : is_refusal      ? absl::StatusCode::kFailedPrecondition
                                          : absl::StatusCode::kUnavailable,
                        last_failure(rc));
  };
}

files::OutputStreams& output_streams_of(xcecli_ctx_t ctx) {
  std::call_once(ctx->has_output_streams,
                 [ctx] { ctx->output_streams = std::make_shared<files::OutputStreams>(); });
  return *ctx->output_streams;
}

files::UploadRequest read_upload(const JsonRequest& request) {
  files::UploadRequest upload;
  for (const auto& [key, value] : request.items()) {
    std::string* const field = key == "directory"  ? &upload.directory
                               : key == "snapshot" ? &upload.snapshot
                               : key == "queue"    ? &upload.queue
                                                   : nullptr;
    if (field == nullptr || !value.is_string()) throw BadRequest(code::kInvalidUploadRequest());
    *field = value.get<std::string>();
  }
  if (upload.directory.empty() == upload.snapshot.empty())
    throw BadRequest(code::kInvalidUploadRequest());
  return upload;
}

}  // namespace

int login_json(const JsonRequest& request, Json* answer) {
  read_nothing(request);
  if (const auto account = tunnel::cluster_account())
    *answer = {{"user", account->name}, {"home", account->home}};
  return 0;
}

int upload_json(xcecli_ctx_t ctx, const JsonRequest& request, Json* answer) {
  files::UploadRequest upload = read_upload(request);
  if (ctx == nullptr) return 0;
  Json deleted = Json::array();
  upload.on_deleted = [&deleted](const std::string& what, uint64_t) { deleted.push_back(what); };
  int rc = 0;
  const absl::StatusOr<files::Uploaded> done = files::upload(calls_of(ctx, &rc), upload);
  if (absl::IsUnavailable(done.status()) && rc < 0) return rc;
  if (!done.ok()) return refuse(-E_XCE_INVALID, code::kUploadFailed(done.status().message()));
  *answer = {{"snapshot", done->snapshot},
             {"work_dir", done->work_dir},
             {"sent_bytes", done->sent_bytes},
             {"deleted", deleted}};
  return 0;
}

int copy_output_json(xcecli_ctx_t ctx, const JsonRequest& request, Json* answer) {
  if (!request.contains("fd") || !request["fd"].is_number_unsigned())
    throw BadRequest(code::kOutputNeedsDescriptor());
  JsonRequest others = request;
  others.erase("fd");
  auto wanted = read_json<OutputRequest>(others);
  if (ctx == nullptr) return 0;
  JobFilter filter;
  filter.ids = {wanted.job};
  JobPage page;
  int rc = jobs(ctx, filter, &page);
  if (rc < 0) return rc;
  const Job job = page.jobs.empty() ? Job() : std::move(page.jobs[0]);
  const uint64_t start = wanted.offset;
  const uint64_t end = start + (wanted.limit == 0 ? kMaxCopiedBytes : wanted.limit);
  for (bool has_more = true; has_more; wanted.wait_ms = 0) {
    wanted.limit = static_cast<uint32_t>(end - wanted.offset);
    const auto chunk = output_streams_of(ctx).read(calls_of(ctx, &rc), job, wanted);
    if (!chunk.ok() || chunk->status != 0) {
      if (wanted.offset != start) break;  // the next call reports it
      return chunk.ok() ? refuse(-std::abs(chunk->status), chunk->message) : rc;
    }
    if (!write_all(request["fd"].get<int>(), chunk->data))
      return refuse(-EINVAL, code::kOutputNeedsDescriptor());
    wanted.offset += chunk->data.size();
    *answer = {{"size", wanted.offset - start}, {"eof", chunk->eof}};
    has_more = !chunk->data.empty() && !chunk->eof && wanted.offset < end;
  }
  return 0;
}

}  // namespace xce::client
