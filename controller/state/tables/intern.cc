#include "controller/state/tables/intern.h"

#include <string>
#include <string_view>
#include <vector>

#include "common/base/hash.h"

namespace xce::state {
namespace {

// Adds the texts to the hash. Gives the memory that they take.
size_t add(const std::vector<std::string>& texts, Hash128* hash) {
  size_t bytes = 0;
  for (const std::string& text : texts) {
    hash->add(std::string_view(text));
    bytes += text.size() + 48;
  }
  hash->add(texts.size());
  return bytes;
}

}  // namespace

std::shared_ptr<const JobBody> Interner::share(std::shared_ptr<const JobBody> body) {
  Hash128 hash;
  const size_t env_bytes = add(body->env.list(), &hash);
  const uint64_t env = hash.a;
  hash.add(std::string_view(body->script));
  const size_t bytes = env_bytes + body->script.size() + add(body->args, &hash);
  if (const auto* known = bodies_.find(hash.a)) {
    const JobBody& has = **known;
    if (has.script == body->script && has.args == body->args && has.env == body->env) return *known;
  }
  if (!body->env.empty()) {
    const SharedTexts* const known = envs_.find(env);
    if (known == nullptr) {
      envs_.put(env, body->env, env_bytes);
    } else if (*known == body->env && known->identity() != body->env.identity()) {
      auto lean = std::make_shared<JobBody>(*body);
      lean->env = *known;
      body = std::move(lean);
    }
  }
  bodies_.put(hash.a, body, bytes);
  return body;
}

CodedText Interner::share(CodedText reason) {
  if (reason.empty()) return reason;
  Hash128 hash;
  hash.add(std::string_view(reason.text()));
  const size_t bytes = reason.text().size() + add(reason.arguments(), &hash);
  const CodedText* const known = reasons_.find(hash.a);
  if (known != nullptr && *known == reason) return *known;
  reasons_.put(hash.a, reason, bytes);
  return reason;
}

}  // namespace xce::state
