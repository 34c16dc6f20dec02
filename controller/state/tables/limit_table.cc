// All controllers must refuse the same requests, so request limits count only replicated data that
// the user controls. For example, a script counts once for each job that uses it, even if the jobs
// share one copy in memory. Finished jobs do not count.
//
// Toward the limit on sessions, each session counts as one, plus one for each KiB of results that
// it stores. When the limit is reached, the user with the highest count loses the session that has
// been idle longest.
#include "controller/state/tables/limit_table.h"

#include <iterator>

#include "common/base/check.h"
#include "model/types/packed_step.h"
#include "model/types/size.h"

namespace xce::state {
namespace {

constexpr size_t kRangeBytes = 16;  // of IndexRange

constexpr size_t kStepListBytes = 16;  // of a packed step, per host of its job

bool is_packed_step(const Job& record) { return record.spec.step && is_packed(*record.spec.step); }

// Of one record. Nothing of it changes while the record is counted (JobTable sees to that).
uint64_t own_weight(const Job& record) {
  if (is_packed_step(record)) {
    JobSpec without_lists = record.spec;
    without_lists.step = nullptr;
    return encoded_bytes(without_lists, false);
  }
  const size_t ranges = record.indices.get().ranges(record.indices_at, record.tasks);
  return ranges * kRangeBytes + encoded_bytes(record.spec, false);
}

// What all records of an array have in common.
uint64_t shared_weight(const Job& record) {
  const uint64_t body = record.spec.body ? encoded_bytes(*record.spec.body) : 0;
  if (!is_packed_step(record)) return body;
  const Step& step = *record.spec.step;
  return body + step.packed_hosts.size() + step.host_addresses.size() +
         job_hosts_of(step) * kStepListBytes;
}

void merge(const Limits& from, uint32_t mask, Limits* to) {
  for (size_t i = 0; i < std::size(kLimitFields); ++i)
    if (mask & 1u << i) to->*kLimitFields[i].value = from.*kLimitFields[i].value;
}

}  // namespace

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

JobUse::Use JobUse::use_of(const Job& record, uint64_t records) const {
  return {records, records * weight(record), records * record.spec.dependencies.size()};
}

JobUse::Use JobUse::use_of_step(const Job& row, size_t hosts) const {
  if (!is_packed_step(row)) return {hosts, hosts * weight(row)};
  return {1, hosts * own_weight(row) + shared_weight(row)};
}

void JobUse::count(const Job& record, int by) {
  uint64_t bytes = own_weight(record);
  int records = by;
  if (record.array_id == 0) {
    bytes += shared_weight(record);
  } else {
    const auto array = arrays_.try_emplace(record.array_id, 0).first;
    if (array->second == (by > 0 ? 0 : 1)) {
      bytes += shared_weight(record);
    } else if (is_packed_step(record)) {
      records = 0;
    }
    array->second += by;
    if (array->second == 0) arrays_.erase(array);
  }
  const auto count_in = [&](std::map<std::string, Use>& users, Use& all) {
    const auto user = users.try_emplace(record.spec.user).first;
    for (Use* use : {&user->second, &all}) {
      // A sum that wraps would put the user over every limit.
      XCE_CHECK(by > 0 || use->bytes >= bytes);
      use->records += records;
      use->bytes += by > 0 ? bytes : -bytes;
      use->dependencies += by * record.spec.dependencies.size();
    }
    if (user->second.records == 0) users.erase(user);
  };
  count_in(users_, all_);
  if (record.spec.step != nullptr) count_in(steps_, all_steps_);
}

}  // namespace xce::state
