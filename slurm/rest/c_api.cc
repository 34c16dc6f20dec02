#include "slurm/rest/c_api.h"

#include <cstring>
#include <exception>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/base/json_parse.h"
#include "slurm/rest/routes.h"

namespace xce::slurm::rest {
namespace {

Request request_from_json(const char* text, std::string_view body) {
  const JsonRequest from = parse_json<JsonRequest>(text);
  const auto text_at = [&from](const char* key) { return from.value(key, std::string()); };
  Request request;
  request.method = text_at("method");
  request.path = text_at("path");
  request.query = from.value("query", request.query);
  request.body = body;
  request.client = text_at("client");
  request.user = text_at("user");
  request.uid = from.value("uid", request.uid);
  request.gid = from.value("gid", request.gid);
  request.key = text_at("key");
  request.in_doubt = from.value("in_doubt", false);
  request.cursor = text_at("cursor");
  request.refusal_status = from.value("refusal_status", 0);
  request.refusal = text_at("refusal");
  request.now_ms = absl::ToUnixMillis(absl::Now());
  return request;
}

// No exception may reach the caller, which is not written in C++.
absl::StatusOr<Answer> guarded_answer(xcecli_ctx_t ctx, const char* request,
                                      std::string_view body) {
  try {
    return answer(ctx, request_from_json(request, body));
  } catch (const std::exception& error) {
    return plain_answer(kInternalError, absl::StrCat("internal error: ", error.what()));
  }
}

}  // namespace
}  // namespace xce::slurm::rest

int xce_slurm_answer(xcecli_ctx_t ctx, const char* request, const char* body, size_t body_size,
                     xce_slurm_answer_t* out) {
  const auto answer = xce::slurm::rest::guarded_answer(ctx, request, {body, body_size});
  if (absl::IsUnknown(answer.status())) return -E_XCE_OUTCOME_UNKNOWN;
  if (!answer.ok()) return -E_XCE_NOMASTER;
  *out = {answer->status, answer->is_json, answer->asked, strdup(answer->text.c_str()),
          strdup(answer->cursor.c_str())};
  return 0;
}
