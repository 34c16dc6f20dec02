#include "libxce/client/plan_json.h"

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/base/json_parse.h"
#include "libxce/client/ops.h"
#include "model/codes/client.h"
#include "model/report/period.h"

namespace xce::client {

int read_plan(xcecli_ctx_t ctx, Json* plan) {
  constexpr size_t kMaxAnswerBytes = size_t{1} << 20;
  std::string text(kMaxAnswerBytes + 1, '\0');
  const int rc = xcecli_schedadmin(ctx, "plan", text.data(), text.size());
  if (rc < 0) return rc;
  *plan = Json{{"starts", Json::array()}, {"more", false}};
  const Json answer = try_parse_json<Json>(text.c_str());
  if (!answer.contains("starts")) return refuse(kWrongAnswer, code::kUnexpectedReply());
  for (const Json& start : answer.at("starts")) {
    (*plan)["starts"].push_back(
        Json{{"job_id", start.at("job")},
             {"start_time", report::utc_text(start.at("start_ms").get<int64_t>())},
             {"end_time", report::utc_text(start.at("end_ms").get<int64_t>())},
             {"hosts", start.at("hosts")}});
  }
  (*plan)["more"] = answer.at("more");
  return 0;
}

}  // namespace xce::client
