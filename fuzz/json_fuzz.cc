// Requests in JSON, as REST and xcecli_json take them: read, or refused with words.
#include "fuzz/fuzz.h"
#include "model/json/json.h"
#include "model/json/pools.h"

namespace {

using namespace xce;  // NOLINT: a test of one header

template <typename Read>
void expect_words(const JsonRequest& request, const Read& read) {
  try {
    read(request);
  } catch (const BadRequest& bad) {
    fuzz::require(*bad.what() != '\0', "a refusal says why");
  }
}

void read_and_show(const JsonRequest& request) {
  const std::string shown = json_text(json_of(read_submission(request)));
  fuzz::require(!JsonRequest::parse(shown, nullptr, false).is_discarded(), "what is shown is JSON");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(fuzz::view(data, size));
  JsonRequest request;
  expect_words(request, [&](const auto&) { request = parse_request(text.c_str()); });
  expect_words(request, read_and_show);
  expect_words(request, read_job_query);
  expect_words(request, read_job_change);
  expect_words(request, read_queue_control);
  expect_words(request, read_limit_control);
  expect_words(request, read_policy_control);
  expect_words(request, read_pool_control);
  expect_words(request, read_id);
  expect_words(request, read_user);
  expect_words(request, read_nothing);
  expect_words(request, read_json<HostControl>);
  expect_words(request, read_json<JobControl>);
  expect_words(request, read_json<MemberControl>);
  expect_words(request, read_json<OutputRequest>);
  expect_words(request, read_reservation_control);
  return 0;
}
