#include "controller/state/operations/site/limits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/state/tables/tables.h"
#include "model/codes/oversized.h"
#include "model/codes/site.h"

namespace xce::state {
namespace {

// "128 MiB", "900 KiB".
std::string size_words(uint64_t bytes) {
  return bytes < 1u << 20 ? absl::StrCat((bytes + 1023) >> 10, " KiB")
                          : absl::StrCat(bytes >> 20, " MiB");
}

enum class Counted { kJobs, kSteps };

// The refusals of one setting: for a user's jobs and steps, and for those of all users.
struct Refusals {
  code::Code<5> usual;
  code::Code<6> oversized;
};
constexpr Refusals kByCount[] = {{code::kUserJobLimit, code::kRequestOverUserJobLimit},
                                 {code::kUserStepLimit, code::kRequestOverUserStepLimit},
                                 {code::kClusterJobLimit, code::kRequestOverClusterJobLimit},
                                 {code::kClusterStepLimit, code::kRequestOverClusterStepLimit}};
constexpr Refusals kByBytes[] = {
    {code::kUserJobBytesLimit, code::kRequestOverUserJobBytesLimit},
    {code::kUserStepBytesLimit, code::kRequestOverUserStepBytesLimit},
    {code::kClusterJobBytesLimit, code::kRequestOverClusterJobBytesLimit},
    {code::kClusterStepBytesLimit, code::kRequestOverClusterStepBytesLimit}};

std::string count_words(uint64_t count) { return absl::StrCat(count); }

// What counts against the limit on bytes.
uint64_t counted_bytes(const Tables& tables, const JobUse::Use& use) {
  return use.bytes +
         (tables.follows(rule::kDependencyMemory) ? use.dependencies * kDependencyBytes : 0);
}

// Refuses when there would be more than the limits of all users together, or of one.
Result check(const Tables& tables, Counted counted, const std::string& user,
             const JobUse::Use& used, const JobUse::Use& more, const Limits& limits) {
  const size_t which = (user == kAllUsers ? 2 : 0) + (counted == Counted::kSteps ? 1 : 0);
  const auto check_one = [&](const Refusals& codes, uint64_t has, uint64_t asked, uint64_t limit,
                             std::string (*words)(uint64_t), uint64_t unit) -> Result {
    if (limit == 0 || has + asked <= limit) return {};
    const uint64_t suggested = (std::max(2 * limit, has + asked) + unit - 1) / unit;
    const std::string size = words(asked);
    return refuse(asked > limit && tables.follows(rule::kWordingIsFree)
                      ? codes.oversized(user, words(has), size, words(limit), suggested, size)
                      : codes.usual(user, words(has), size, words(limit), suggested));
  };
  Result result =
      check_one(kByCount[which], used.records, more.records, limits.jobs, count_words, 1);
  if (result.status != 0) return result;
  return check_one(kByBytes[which], counted_bytes(tables, used), counted_bytes(tables, more),
                   limits.bytes, size_words, 1U << 20);
}

Result check_use(const Tables& tables, const Identity& who, const std::string& user,
                 Counted counted, const JobUse::Use& more) {
  const JobUse& live = tables.jobs.live();
  const bool steps = counted == Counted::kSteps;
  if (!is_privileged(who)) {
    const JobUse::Use used = steps ? live.steps_of(user) : live.of(user);
    if (Result r = check(tables, counted, user, used, more, tables.limits.of(user)); r.status)
      return r;
  }
  return check(tables, counted, kAllUsers, steps ? live.all_steps() : live.all(), more,
               tables.limits.all());
}

LimitUse use_of(const Tables& tables, const std::string& user) {
  const JobUse::Use jobs = tables.jobs.live().of(user);
  LimitUse use;
  use.user = user;
  use.limits = tables.limits.of(user);
  use.used.jobs = jobs.records;
  use.used.bytes = counted_bytes(tables, jobs);
  use.used.sessions = tables.sessions.places_of(user);
  return use;
}

}  // namespace

Result check_limits(const Tables& tables, const Identity& who, const std::string& user,
                    const JobUse::Use& more) {
  if (!tables.follows(rule::kUserLimits)) return {};
  return check_use(tables, who, user, Counted::kJobs, more);
}

Result check_cancel_limits(const Tables& tables, const Identity& who, const std::string& user,
                           const JobUse::Use& more) {
  const JobUse& live = tables.jobs.live();
  const auto fits = [&](const JobUse::Use& used, const Limits& limits) {
    return (limits.jobs == 0 || (used.records + more.records + 1) / 2 <= limits.jobs) &&
           (limits.bytes == 0 ||
            (counted_bytes(tables, used) + counted_bytes(tables, more)) / 2 <= limits.bytes);
  };
  if ((is_privileged(who) || fits(live.of(user), tables.limits.of(user))) &&
      fits(live.all(), tables.limits.all()))
    return {};
  return check_limits(tables, who, user, more);
}

Result check_step_limits(const Tables& tables, const Identity& who, const std::string& user,
                         const JobUse::Use& more) {
  if (!tables.follows(rule::kOwnLimitsOfSteps)) return check_limits(tables, who, user, more);
  return check_use(tables, who, user, Counted::kSteps, more);
}

Result control_limits(ApplyContext& context, const Command& command, const LimitControl& control) {
  if (!has_right(command.who, authz::Right::kPolicies)) return refuse(code::kLimitChangeDenied());
  if (control.mask & ~kAllLimits) return refuse(code::kLimitUnsupported());
  LimitTable& limits = context.tables.limits;
  if (control.user.size() > kMaxUserNameBytes)
    return refuse(code::kLimitUserNameTooLong(kMaxUserNameBytes));
  if (control.mask != 0 && limits.own().size() >= kMaxLimitedUsers &&
      limits.own().count(control.user) == 0 && !control.user.empty() && control.user != kAllUsers)
    return refuse(code::kTooManyLimitedUsers(kMaxLimitedUsers));
  limits.set(control);
  context.limits_changed = true;
  return {};
}

std::vector<LimitUse> list_limits(const Tables& tables, const std::string& user) {
  std::vector<LimitUse> uses;
  if (user == kAllUsers) {
    std::set<std::string> users;
    for (const auto& each : tables.jobs.live().users()) users.insert(each.first);
    for (const auto& each : tables.limits.own()) users.insert(each.first);
    for (const std::string& name : users) uses.push_back(use_of(tables, name));
  } else {
    uses.push_back(use_of(tables, user));
  }
  const JobUse::Use& jobs = tables.jobs.live().all();
  uses.push_back({kAllUsers,
                  tables.limits.all(),
                  {jobs.records, counted_bytes(tables, jobs), tables.sessions.places(), 0, 0, 0}});
  return uses;
}

}  // namespace xce::state
