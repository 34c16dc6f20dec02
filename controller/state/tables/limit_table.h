// Limits: what one user may have at a time, and all users together. PURE.
//
// They are part of the replicated state, so that each controller refuses the same requests. Jobs,
// bytes and sessions are counted here; connections, watched jobs and requests a second by each
// controller for its own connections (controller/service/), which gets its limits from here.
//
// Why these numbers: a user who fills the limit costs a controller or a scheduler less than 200 MB,
// and sixteen such users leave room for others. Nobody gets there by ordinary work: ten thousand single jobs
// with an environment of 12 kB each fit, and an array is one record while it waits.
#ifndef XCE_CONTROLLER_STATE_TABLES_LIMIT_TABLE_H_
#define XCE_CONTROLLER_STATE_TABLES_LIMIT_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "model/types/command.h"
#include "model/types/job.h"

namespace xce::state {

inline constexpr char kAllUsers[] = "*";           // as the name of a user: all of them together
inline constexpr size_t kMaxLimitedUsers = 10000;  // with limits of their own
inline constexpr size_t kMaxUserNameBytes = 256;
// What a dependency takes beyond its encoding: the scheduler indexes it, and tracks its target.
inline constexpr uint64_t kDependencyBytes = 256;

// In the order of the bits of LimitControl::mask.
struct LimitField {
  const char* name;
  uint64_t Limits::*value;
};
inline constexpr LimitField kLimitFields[] = {
    {"jobs", &Limits::jobs},         {"bytes", &Limits::bytes},
    {"sessions", &Limits::sessions}, {"connections", &Limits::connections},
    {"watches", &Limits::watches},   {"requests", &Limits::requests_per_s}};
inline constexpr uint32_t kAllLimits = 63;

// What a new cluster has without being told.
inline constexpr Limits kFirstLimits = {10'000, uint64_t{128} << 20, 10'000, 512, 10'000, 2'000};
inline constexpr Limits kFirstLimitsOfAll = {2'000'000, uint64_t{2} << 30, 100'000, 0, 0, 0};

// A value: the I/O thread has a copy of its own.
class LimitTable {
 public:
  struct Own {  // what was set for one user; the rest is as for everybody
    Limits limits;
    uint32_t mask = 0;
  };
  Limits of(const std::string& user) const;
  const Limits& each() const { return each_; }
  const Limits& all() const { return all_; }
  const std::map<std::string, Own>& own() const { return own_; }

  // control.user is "", "*" or a user's name; mask 0: as if nothing had ever been set.
  void set(const LimitControl& control);

 private:
  Limits each_ = kFirstLimits, all_ = kFirstLimitsOfAll;
  std::map<std::string, Own> own_;
};

// How many records of jobs there are, and how many bytes they take: by user, and in all. The tasks
// of an array share one script, environment and list of indices, which count once for all of its
// records. It depends on the jobs alone, so that it can be counted anew from a snapshot.
class JobUse {
 public:
  struct Use {
    uint64_t records = 0, bytes = 0;
    uint64_t dependencies = 0;  // see kDependencyBytes
    friend bool operator==(const Use& a, const Use& b) {
      return a.records == b.records && a.bytes == b.bytes && a.dependencies == b.dependencies;
    }
  };
  // A record comes or goes. What it weighs must not change in between.
  void add(const Job& record) { count(record, 1); }
  void remove(const Job& record) { count(record, -1); }

  Use of(const std::string& user) const;
  const Use& all() const { return all_; }
  // The part of of() and all() that steps take.
  Use steps_of(const std::string& user) const;
  const Use& all_steps() const { return all_steps_; }
  const std::map<std::string, Use>& users() const { return users_; }
  // What this many records like this one would add.
  Use use_of(const Job& record, uint64_t records = 1) const;
  // What a new step with this row on `hosts` hosts uses. A packed step counts as one record.
  Use use_of_step(const Job& row, size_t hosts) const;

  friend bool operator==(const JobUse& a, const JobUse& b) {
    return a.all_ == b.all_ && a.users_ == b.users_ && a.arrays_ == b.arrays_ &&
           a.all_steps_ == b.all_steps_ && a.steps_ == b.steps_;
  }

 private:
  uint64_t weight(const Job& record) const;
  void count(const Job& record, int by);

  Use all_, all_steps_;
  std::map<std::string, Use> users_, steps_;
  std::map<JobId, uint32_t> arrays_;  // how many records of each are counted
};

}  // namespace xce::state

#endif  // XCE_CONTROLLER_STATE_TABLES_LIMIT_TABLE_H_
