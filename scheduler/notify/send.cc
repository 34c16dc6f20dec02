#include "scheduler/notify/send.h"

#include <sysexits.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "common/base/clock.h"
#include "common/base/site_program.h"
#include "scheduler/notify/retry_after.h"

namespace xce::sched {
namespace {

using absl::StrCat;

constexpr std::chrono::seconds kProgramLimit{60};
constexpr size_t kMaxFailureBytes = 300;
constexpr size_t kMaxAddressBytes = 254;  // RFC 5321

ProgramEnd run(std::vector<std::string> args, const std::string& input,
               const std::atomic<bool>& cancel) {
  std::vector<std::string> env;  // includes the site's proxy settings
  for (char** each = environ; *each != nullptr; ++each) env.emplace_back(*each);
  return run_site_command(std::move(args), input, std::move(env), kProgramLimit, &cancel);
}

// The text goes into the job's reason, which the controllers cut at any byte, so it is ASCII.
SendResult failed(std::string text, bool temporary) {
  text.resize(std::min(text.size(), kMaxFailureBytes));
  std::replace_if(
      text.begin(), text.end(), [](char c) { return !absl::ascii_isprint(c); }, '?');
  return {std::move(text), temporary};
}

bool cannot_run(const ProgramEnd& end) { return end.exit_code == 126 || end.exit_code == 127; }

std::string curl_option(const char* name, const std::string& value) {
  return StrCat(name, " \"", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}}), "\"\n");
}

// The URL may contain a secret, so the whole request goes to curl on its standard input.
std::string curl_config(const WebhookTarget& target, const Message& message) {
  const int64_t now_s = unix_time_ms() / 1000;
  std::vector<std::string> headers = {"Content-Type: application/json",
                                      "Idempotency-Key: " + message.id, "webhook-id: " + message.id,
                                      StrCat("webhook-timestamp: ", now_s)};
  if (!target.keys.empty())
    headers.push_back("webhook-signature: " +
                      webhook_signature(target.keys, message.id, now_s, message.webhook_body));
  std::string config = curl_option("url", target.url);
  for (const std::string& header : headers) config += curl_option("header", header);
  return config + curl_option("data-raw", message.webhook_body);
}

}  // namespace

bool is_valid_sender(const std::string& address) {
  const size_t at = address.find('@');
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || std::string_view("@.-_+=").find(c) != std::string_view::npos;
  };
  return address.size() <= kMaxAddressBytes && at < address.size() && at + 1 < address.size() &&
         at == address.rfind('@') && absl::ascii_isalnum(address[0]) &&
         std::all_of(address.begin(), address.end(), is_plain);
}

SendResult send_mail(const std::string& sendmail, const std::string& from, const Message& message,
                     const std::atomic<bool>& cancel) {
  std::vector<std::string> args = {sendmail, "-t", "-i"};
  if (!from.empty()) args.insert(args.end(), {"-f", from});  // the envelope's sender gets bounces
  const ProgramEnd end =
      run(std::move(args), from.empty() ? message.mail : StrCat("From: ", from, "\n", message.mail),
          cancel);
  if (end.failure.empty()) return {};
  const int code = end.exit_code;
  const bool permanent = cannot_run(end) || (code >= EX_USAGE && code <= EX_NOHOST) ||
                         code == EX_NOPERM || code == EX_CONFIG;
  return failed(end.failure, !permanent);
}

SendResult call_webhook(const WebhookTarget& target, const Message& message,
                        const std::atomic<bool>& cancel) {
  if (target.url.empty())
    return {
        "this cluster does not allow this webhook; an administrator can add it to the scheduler's "
        "--webhooks"};
  const ProgramEnd end =
      run({"/usr/bin/curl", "--disable", "--silent", "--show-error", "--globoff", "--proto",
           "=http,https", "--max-time", "10", "--output", "/dev/null", "--dump-header", "-",
           "--write-out", "\\n%{http_code}", "--config", "-"},
          curl_config(target, message), cancel);
  // The output is the headers and curl's error message, if any, and then a line with the status, 000
  // for none.
  int status = 0;
  if (!absl::SimpleAtoi(end.output.substr(end.output.rfind('\n') + 1), &status))
    return failed(end.failure.empty() ? "curl did not report an HTTP status" : end.failure,
                  !cannot_run(end));
  if (status >= 200 && status < 300) return {};
  if (status < 200) {
    const std::string error =
        end.output.substr(std::min(end.output.rfind("curl: "), end.output.size()));
    return failed(error.empty() ? "no HTTP status" : error.substr(0, error.find('\n')), true);
  }
  SendResult result =
      failed(StrCat("HTTP status ", status, status < 400 ? " (redirects are not followed)" : ""),
             status == 408 || status == 425 || status == 429 || status >= 500);
  result.retry_after_ms = retry_after_ms(end.output, unix_time_ms());
  return result;
}

}  // namespace xce::sched
