#include "scheduler/notify/webhooks.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace xce::sched {
namespace {

constexpr size_t kMinKeyBytes = 24;
constexpr size_t kMaxKeyBytes = 64;
constexpr size_t kMaxKeysPerWebhook = 4;

bool is_url(const std::string& text) {
  return absl::StartsWith(text, "http://") || absl::StartsWith(text, "https://");
}

// The part of an allowed entry that identifies it: its name, or the whole URL.
std::string label_of(const std::string& entry) {
  return is_url(entry) ? entry : entry.substr(0, entry.find('='));
}

// Returns the URL that `entry` gives to `webhook`, or "" if it does not match.
std::string url_by(const std::string& entry, const std::string& webhook) {
  if (!is_url(entry))
    return absl::StartsWith(entry, webhook + "=") && label_of(entry) == webhook
               ? entry.substr(webhook.size() + 1)
               : "";
  const bool climbs =
      absl::StrContains(webhook, "..") || absl::StrContains(absl::AsciiStrToLower(webhook), "%2e");
  const bool below = absl::StartsWith(webhook, entry.back() == '/' ? entry : entry + "/");
  return webhook == entry || (below && !climbs) ? webhook : "";
}

}  // namespace

WebhookTarget find_webhook(const Webhooks& site, const std::string& webhook) {
  WebhookTarget target;
  std::string label;
  for (const std::string& entry : site.allowed) {
    std::string url = url_by(entry, webhook);
    if (url.empty() || label_of(entry).size() <= label.size()) continue;
    target.url = std::move(url);
    label = label_of(entry);
  }
  auto keys = site.keys.find(label);
  if (keys == site.keys.end()) keys = site.keys.find("");
  if (keys != site.keys.end()) target.keys = keys->second;
  return target;
}

absl::StatusOr<WebhookKeys> parse_webhook_secrets(const std::string& text,
                                                  const std::vector<std::string>& allowed) {
  WebhookKeys keys;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const auto invalid = [number](const auto&... why) {
      return absl::InvalidArgumentError(absl::StrCat("line ", number, ": ", why...));
    };
    const std::vector<absl::string_view> words =
        absl::StrSplit(line, absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.empty() || words[0][0] == '#') continue;
    absl::string_view secret = words.back();
    std::string key;
    if (words.size() > 2 || !absl::ConsumePrefix(&secret, "whsec_") ||
        !absl::Base64Unescape(secret, &key))
      return invalid("expected 'whsec_BASE64' or 'WEBHOOK whsec_BASE64'");
    if (key.size() < kMinKeyBytes || key.size() > kMaxKeyBytes)
      return invalid("the secret must be ", kMinKeyBytes, " to ", kMaxKeyBytes, " bytes long");
    const std::string label(words.size() == 2 ? words[0] : "");
    const auto has_label = [&label](const std::string& entry) { return label_of(entry) == label; };
    if (!label.empty() && std::none_of(allowed.begin(), allowed.end(), has_label))
      return invalid("the webhook is not listed in --webhooks");
    if (keys[label].size() == kMaxKeysPerWebhook)
      return invalid("too many secrets for one webhook: the limit is ", kMaxKeysPerWebhook);
    keys[label].push_back(std::move(key));
  }
  if (keys.empty()) return absl::InvalidArgumentError("the file contains no secret");
  return keys;
}

std::string webhook_signature(const std::vector<std::string>& keys, const std::string& id,
                              int64_t timestamp_s, const std::string& body) {
  const std::string content = absl::StrCat(id, ".", timestamp_s, ".", body);
  std::string header;
  for (const std::string& key : keys) {
    unsigned char mac[EVP_MAX_MD_SIZE];
    unsigned int size = 0;
    HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
         reinterpret_cast<const unsigned char*>(content.data()), content.size(), mac, &size);
    absl::StrAppend(&header, header.empty() ? "v1," : " v1,",
                    absl::Base64Escape({reinterpret_cast<const char*>(mac), size}));
  }
  return header;
}

}  // namespace xce::sched
