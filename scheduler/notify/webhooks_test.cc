#include "scheduler/notify/webhooks.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace xce::sched {
namespace {

using Keys = std::vector<std::string>;

std::string key(char byte, size_t size = 24) { return std::string(size, byte); }
std::string secret(char byte, size_t size = 24) {
  return "whsec_" + absl::Base64Escape(key(byte, size)) + "\n";
}

TEST(Webhook, OnlyWhatTheSiteAllowsIsCalled) {
  const Webhooks site{
      {"chat=https://chat.test/in?key=1", "https://ci.test", "http://a.test/hooks/"}};
  EXPECT_EQ(find_webhook(site, "chat").url, "https://chat.test/in?key=1");
  for (const char* url : {"https://ci.test", "https://ci.test/x?y=1", "http://a.test/hooks/7"})
    EXPECT_EQ(find_webhook(site, url).url, url);
  for (const char* url :
       {"cha", "chat=https://chat.test/in?key", "https://ci.test.evil/", "https://ci.test@evil/",
        "https://ci.test:22/", "http://a.test/hooks/../admin", "http://a.test/hooks/%2E%2E/admin",
        "file:///etc/passwd"})
    EXPECT_EQ(find_webhook(site, url).url, "") << url;
}

// The test vector that the Standard Webhooks libraries share.
TEST(Webhook, SignatureMatchesTheReferenceVector) {
  const auto keys = parse_webhook_secrets("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", {});
  ASSERT_TRUE(keys.ok()) << keys.status();
  EXPECT_EQ(webhook_signature(keys->at(""), "msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330,
                              R"({"test": 2432232314})"),
            "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");
}

TEST(Webhook, OwnSecretsReplaceTheDefault) {
  Webhooks site{{"chat=https://chat.test/", "https://ci.test/", "https://ci.test/team/"}};
  const auto keys = parse_webhook_secrets(
      absl::StrCat("# comment\n\n", secret('a'), "chat ", secret('b'), "chat ", secret('c'),
                   "https://ci.test/team/ ", secret('d')),
      site.allowed);
  ASSERT_TRUE(keys.ok()) << keys.status();
  site.keys = *keys;
  EXPECT_EQ(find_webhook(site, "https://ci.test/x").keys, Keys{key('a')});
  EXPECT_EQ(find_webhook(site, "chat").keys, (Keys{key('b'), key('c')}));
  EXPECT_EQ(find_webhook(site, "https://ci.test/team/x").keys, Keys{key('d')});
}

TEST(Webhook, BadSecretFilesAreRefusedWithoutQuotingThem) {
  const std::string good = secret('a');
  const std::pair<std::string, const char*> cases[] = {
      {"# nothing\n", "the file contains no secret"},
      {good + "hunter2", "line 2: expected 'whsec_BASE64' or 'WEBHOOK whsec_BASE64'"},
      {"whsec_!!!!", "line 1: expected 'whsec_BASE64' or 'WEBHOOK whsec_BASE64'"},
      {secret('a', 23), "line 1: the secret must be 24 to 64 bytes long"},
      {secret('a', 65), "line 1: the secret must be 24 to 64 bytes long"},
      {"caht " + good, "line 1: the webhook is not listed in --webhooks"},
      {absl::StrCat(good, good, good, good, good),
       "line 5: too many secrets for one webhook: the limit is 4"},
  };
  for (const auto& [text, error] : cases)
    EXPECT_EQ(parse_webhook_secrets(text, {"chat=https://a.test"}).status().message(), error);
}

}  // namespace
}  // namespace xce::sched
