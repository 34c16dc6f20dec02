#include "controller/state/operations/site/limits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/state/tables/tables.h"
#include "xce/errnox.h"

namespace xce::state {
namespace {

// "128 MiB", "900 KiB".
std::string size_words(uint64_t bytes) {
  return bytes < 1u << 20 ? absl::StrCat((bytes + 1023) >> 10, " KiB")
                          : absl::StrCat(bytes >> 20, " MiB");
}

enum class Counted { kJobs, kSteps };

// Refuses when there would be more than the limit of all users together, or of one.
Result check(const LimitField& field, Counted counted, const std::string& user, uint64_t used,
             uint64_t more, uint64_t limit) {
  if (limit == 0 || used + more <= limit) return {};
  const bool all = user == kAllUsers;
  const std::string whose = all ? "all users together" : absl::StrCat("user ", user);
  const uint64_t enough = std::max(2 * limit, used + more);
  const bool steps = counted == Counted::kSteps;
  std::string has, setting;
  if (field.value == &Limits::bytes) {
    has = absl::StrCat("unfinished ", steps ? "steps" : "jobs", " of ", whose, " already take up ",
                       size_words(used), ", and ", size_words(more),
                       " more would exceed the limit of ", size_words(limit),
                       ": wait until some have ended");
    setting = absl::StrCat((enough + (1 << 20) - 1) >> 20, "M");
  } else {
    has = absl::StrCat(whose, all ? " have " : " has ", used,
                       steps ? " unfinished steps (counted once per host)"
                             : " queued or running jobs",
                       ", so ", more, " more would be over the limit of ", limit,
                       ": wait until some have ended",
                       steps ? "" : ", use one array instead of many jobs");
    setting = absl::StrCat(enough);
  }
  return refuse(E_XCE_BUSY, has, ", or ask an administrator to raise it with 'xce limits set ",
                all ? "--all" : "--user ", all ? "" : user, " ", field.name, "=", setting, "'");
}

Result check_use(const Tables& tables, const Identity& who, const std::string& user,
                 Counted counted, const JobUse::Use& more) {
  const auto both = [&](const std::string& name, const JobUse::Use& used, const Limits& limits) {
    Result r = check(kLimitFields[0], counted, name, used.records, more.records, limits.jobs);
    return r.status ? r
                    : check(kLimitFields[1], counted, name, used.bytes, more.bytes, limits.bytes);
  };
  const JobUse& live = tables.jobs.live();
  const bool steps = counted == Counted::kSteps;
  if (!is_privileged(who)) {
    const JobUse::Use used = steps ? live.steps_of(user) : live.of(user);
    if (Result r = both(user, used, tables.limits.of(user)); r.status) return r;
  }
  return both(kAllUsers, steps ? live.all_steps() : live.all(), tables.limits.all());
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
  if (!is_privileged(command.who))
    return refuse(E_XCE_PERM, "changing limits requires administrator privileges");
  if (control.mask & ~kAllLimits)
    return refuse(
        E_XCE_INVALID,
        "the request sets a limit that this version does not know; upgrade the controllers first");
  LimitTable& limits = context.tables.limits;
  if (control.user.size() > kMaxUserNameBytes)
    return refuse(E_XCE_INVALID, "user name must not exceed ", kMaxUserNameBytes, " bytes");
  if (control.mask != 0 && limits.own().size() >= kMaxLimitedUsers &&
      limits.own().count(control.user) == 0 && !control.user.empty() && control.user != kAllUsers)
    return refuse(
        E_XCE_BUSY, kMaxLimitedUsers,
        " users already have their own limits, which is the maximum; reset the limits of one user");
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
