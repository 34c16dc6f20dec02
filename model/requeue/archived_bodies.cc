#include "model/requeue/archived_bodies.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::requeue {
namespace {

// Begins a packed environment's first entry, "=HEAD TAIL". The environment is the first HEAD
// variables of the one before, then the further entries, and then the last TAIL of the one before.
constexpr char kSharedMark[] = "=";

}  // namespace

std::shared_ptr<const JobBody> ArchivedBodies::pack(const std::shared_ptr<const JobBody>& body) {
  const std::shared_ptr<const JobBody> last = std::exchange(last_, body);
  if (last == body || (last != nullptr && last->script == body->script &&
                       last->args == body->args && last->env == body->env)) {
    return nullptr;
  }
  const SharedTexts last_env = last != nullptr ? last->env : SharedTexts();
  const std::vector<std::string>&before = last_env.list(), &env = body->env.list();
  const auto head =
      std::mismatch(env.begin(), env.end(), before.begin(), before.end()).first - env.begin();
  const auto tail =
      std::mismatch(env.rbegin(), env.rend() - head, before.rbegin(), before.rend() - head).first -
      env.rbegin();
  std::vector<std::string> own = {absl::StrCat(kSharedMark, head, " ", tail)};
  own.insert(own.end(), env.begin() + head, env.end() - tail);
  return std::make_shared<const JobBody>(JobBody{body->script, body->args, std::move(own)});
}

std::shared_ptr<const JobBody> ArchivedBodies::unpack(
    const std::shared_ptr<const JobBody>& packed) {
  if (is_too_large()) return nullptr;
  if (packed == nullptr || (packed->script.empty() && packed->args.empty())) return last_;
  const std::vector<std::string>& own = packed->env.list();
  if (own.empty() || !absl::StartsWith(own[0], kSharedMark)) return last_ = packed;
  SharedTexts env = last_ != nullptr ? last_->env : SharedTexts();
  const std::pair<std::string, std::string> counts = absl::StrSplit(own[0].substr(1), ' ');
  uint32_t head = 0, tail = 0;
  if (!absl::SimpleAtoi(counts.first, &head) || !absl::SimpleAtoi(counts.second, &tail) ||
      size_t{head} + tail > env.size()) {
    return last_ = nullptr;
  }
  if (own.size() != 1 || size_t{head} + tail != env.size()) {
    std::vector<std::string> all(env.list().begin(), env.list().begin() + head);
    all.insert(all.end(), own.begin() + 1, own.end());
    all.insert(all.end(), env.list().end() - tail, env.list().end());
    env = std::move(all);
    count(env);
  }
  return last_ = std::make_shared<const JobBody>(JobBody{packed->script, packed->args, env});
}

void ArchivedBodies::count(const SharedTexts& env) {
  for (const std::string& entry : env.list()) bytes_ += sizeof entry + entry.size();
}

}  // namespace xce::requeue
