// The webhooks that a site allows, and their signatures as defined by Standard Webhooks
// (standardwebhooks.com). No I/O.
#ifndef XCE_SCHEDULER_NOTIFY_WEBHOOKS_H_
#define XCE_SCHEDULER_NOTIFY_WEBHOOKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace xce::sched {

inline constexpr size_t kMaxSecretFileBytes = 64 << 10;

// Signing keys by the name or URL of an allowed webhook. Those under "" sign every webhook that has
// none of its own.
using WebhookKeys = std::map<std::string, std::vector<std::string>>;

struct Webhooks {
  // Each is "NAME=URL", or a URL that also allows every URL below it.
  std::vector<std::string> allowed;
  WebhookKeys keys;
};

struct WebhookTarget {
  std::string url;                // empty if the site does not allow the webhook
  std::vector<std::string> keys;  // empty if calls are not signed
};

// Resolves the name or URL that a job gave. If several entries match, the longest one decides.
WebhookTarget find_webhook(const Webhooks& site, const std::string& webhook);

// Parses a secret file. Each line is "whsec_BASE64" or "WEBHOOK whsec_BASE64", where WEBHOOK is a
// name or URL in `allowed`; blank lines and lines that begin with '#' are ignored. Returns
// InvalidArgument with the line number, and never quotes the file.
absl::StatusOr<WebhookKeys> parse_webhook_secrets(const std::string& text,
                                                  const std::vector<std::string>& allowed);

// Returns the value of the webhook-signature header, with one signature per key.
std::string webhook_signature(const std::vector<std::string>& keys, const std::string& id,
                              int64_t timestamp_s, const std::string& body);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_NOTIFY_WEBHOOKS_H_
