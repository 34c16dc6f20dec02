#include "controller/state/operations/site/limits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/state/tables/tables.h"
#include "libxce/codes/oversized.h"
#include "libxce/codes/site.h"

namespace xce::state {
namespace {

// "128 MiB", "900 KiB".
std::string size_words(uint64_t bytes) {
  return bytes < 1u << 20 ? absl::StrCat((bytes + 1023) >> 10, " KiB")
                          : absl::StrCat(bytes >> 20, " MiB");
}

enum class Counted { kJobs, kSteps };

// Refuses a request that would not fit even if there were no other jobs.
Result check_alone(const std::string& user, const JobUse::Use& more, const Limits& limits) {
  const std::string scope = user == kAllUsers ? "--all" : "--user " + user;
  if (limits.jobs != 0 && more.records > limits.jobs)
    return refuse(
        code::kRequestOverUserLimit("jobs", limits.jobs, more.records, scope, 2 * more.records));
  if (limits.bytes == 0 || more.bytes <= limits.bytes) return {};
  return refuse(code::kRequestOverUserLimit("bytes", size_words(limits.bytes),
                                            size_words(more.bytes), scope,
                                            absl::StrCat((2 * more.bytes >> 20) + 1, "M")));
}

// Refuses when there would be more than the limits of all users together, or of one.
Result check(const Tables& tables, Counted counted, const std::string& user,
             const JobUse::Use& used, const JobUse::Use& more, const Limits& limits) {
  const bool all = user == kAllUsers, steps = counted == Counted::kSteps;
  if (tables.follows(rule::kWordingIsFree))
    if (Result r = check_alone(user, more, limits); r.status) return r;
  if (const uint64_t sum = used.records + more.records; limits.jobs != 0 && sum > limits.jobs) {
    const auto limit = steps ? (all ? code::kClusterStepLimit : code::kUserStepLimit)
                             : (all ? code::kClusterJobLimit : code::kUserJobLimit);
    return refuse(
        limit(user, used.records, more.records, limits.jobs, std::max(2 * limits.jobs, sum)));
  }
  if (const uint64_t sum = used.bytes + more.bytes; limits.bytes != 0 && sum > limits.bytes) {
    const auto limit = steps ? (all ? code::kClusterStepBytesLimit : code::kUserStepBytesLimit)
                             : (all ? code::kClusterJobBytesLimit : code::kUserJobBytesLimit);
    return refuse(limit(user, size_words(used.bytes), size_words(more.bytes),
                        size_words(limits.bytes),
                        (std::max(2 * limits.bytes, sum) + (1 << 20) - 1) >> 20));
  }
  return {};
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
  use.used.bytes = jobs.bytes;
  use.used.sessions = tables.sessions.places_of(user);
  return use;
}

}  // namespace

Result check_limits(const Tables& tables, const Identity& who, const std::string& user,
                    const JobUse::Use& more) {
  if (!tables.follows(rule::kUserLimits)) return {};
  return check_use(tables, who, user, Counted::kJobs, more);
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
                  {jobs.records, jobs.bytes, tables.sessions.places(), 0, 0, 0}});
  return uses;
}

}  // namespace xce::state
