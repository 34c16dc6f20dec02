#include "controller/state/limits.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "controller/state/tables.h"
#include "libxce/model/size.h"
#include "xce/errnox.h"

namespace xce::state {
namespace {

constexpr size_t kRangeBytes = 16;  // of IndexRange

// Of one record. Nothing of it changes while the record is counted (JobTable sees to that).
uint64_t own_weight(const Job& record) {
  const size_t ranges = record.indices.get().ranges(record.indices_at, record.tasks);
  return ranges * kRangeBytes + encoded_bytes(record.spec, false);
}

// What all records of an array have in common.
uint64_t shared_weight(const Job& record) {
  return record.spec.body ? encoded_bytes(*record.spec.body) : 0;
}

void merge(const Limits& from, uint32_t mask, Limits* to) {
  for (size_t i = 0; i < std::size(kLimitFields); ++i)
    if (mask & 1u << i) to->*kLimitFields[i].value = from.*kLimitFields[i].value;
}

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

std::string owner_of(const Identity& who) {
  const bool person =
      who.role == Role::kUser || (who.role == Role::kApiserver && !who.user.empty());
  return person ? who.user : absl::StrCat(name_of(who.role), ":", who.name);
}

Limits LimitTable::of(const std::string& user) const {
  Limits limits = each_;
  const auto own = own_.find(user);
  if (own != own_.end()) merge(own->second.limits, own->second.mask, &limits);
  return limits;
}

void LimitTable::set(const LimitControl& control) {
  const bool reset = control.mask == 0;
  if (control.user.empty()) {
    merge(reset ? kFirstLimits : control.limits, reset ? kAllLimits : control.mask, &each_);
  } else if (control.user == kAllUsers) {
    merge(reset ? kFirstLimitsOfAll : control.limits, reset ? kAllLimits : control.mask, &all_);
  } else if (reset) {
    own_.erase(control.user);
  } else {
    Own& own = own_[control.user];
    merge(control.limits, control.mask, &own.limits);
    own.mask |= control.mask;
  }
}

JobUse::Use JobUse::of(const std::string& user) const {
  const auto it = users_.find(user);
  return it == users_.end() ? Use{} : it->second;
}

JobUse::Use JobUse::steps_of(const std::string& user) const {
  const auto it = steps_.find(user);
  return it == steps_.end() ? Use{} : it->second;
}

uint64_t JobUse::weight(const Job& record) const {
  const bool known = record.array_id != 0 && arrays_.count(record.array_id) != 0;
  return own_weight(record) + (known ? 0 : shared_weight(record));
}

void JobUse::count(const Job& record, int by) {
  uint64_t bytes = own_weight(record);
  if (record.array_id == 0) {
    bytes += shared_weight(record);
  } else {
    const auto array = arrays_.try_emplace(record.array_id, 0).first;
    if (array->second == (by > 0 ? 0 : 1)) bytes += shared_weight(record);
    array->second += by;
    if (array->second == 0) arrays_.erase(array);
  }
  const auto count_in = [&](std::map<std::string, Use>& users, Use& all) {
    const auto user = users.try_emplace(record.spec.user).first;
    for (Use* use : {&user->second, &all}) {
      use->records += by;
      use->bytes += by > 0 ? bytes : -bytes;
    }
    if (user->second.records == 0) users.erase(user);
  };
  count_in(users_, all_);
  if (record.spec.step != nullptr) count_in(steps_, all_steps_);
}

Result check_limits(const Tables& tables, const Identity& who, const std::string& user,
                    const JobUse::Use& more) {
  return tables.is_0_1() ? Result() : check_use(tables, who, user, Counted::kJobs, more);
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
