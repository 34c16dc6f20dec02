// Decides when to call the providers, and what their answers prove. It keeps the promise of
// docs/internals/pools.md. PURE: its times are those of one monotonic clock, and are passed in.
#ifndef XCE_SCHEDULER_POOLS_KEEPER_H_
#define XCE_SCHEDULER_POOLS_KEEPER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "model/types/pool.h"
#include "scheduler/pools/provider_call.h"

namespace xce::sched {

// A pool as the log has it.
struct PoolRecord {
  struct Member {
    std::string host;
    Rare<Instance> instance;
    bool answers = false;  // its worker sends heartbeats
  };
  Pool pool;  // with its defaults
  std::vector<Member> members;
};

class Keeper {
 public:
  // Gives a kStart its key, which must be written to the log next. `unique` must differ from that
  // of all other schedulers. False: the provider is too busy, so the start has to wait.
  bool intend(const Pool& pool, const std::string& unique, int64_t now_ms, InstanceChange* start);
  // The log has refused the start with this key.
  void withdraw(const std::string& key) { intents_.erase(key); }
  // Whether a recent intent has not appeared in the log yet. A new plan would repeat it.
  bool awaits_log(int64_t now_ms) const;

  // Compares with the providers' lists as soon as possible, as is needed after a failover.
  // `new_epoch`: the log may have been restored from a backup, and lack instances.
  void list_soon(bool new_epoch = false);
  // Whether a call of list has ended in this epoch, with these settings. Until one has also worked,
  // strays could be unknown, so intents fail with the list's error and start nothing.
  bool has_listed(const Pool& pool) const;
  // The calls to make now. Each must be followed by answered().
  std::vector<ProviderCall> step(const std::vector<PoolRecord>& pools, int64_t now_ms);
  void answered(const ProviderCall& call, const ProviderAnswer& answer, int64_t now_ms);

  // What the log must be told, at most `most` changes. They stay true, so put_back() may have them
  // sent again at any later time.
  std::vector<InstanceChange> take_changes(size_t most);
  void put_back(const std::vector<InstanceChange>& changes);

 private:
  struct Intent {
    int64_t made_ms = 0, deadline_ms = 0;
    std::string list_error;  // Caller::list_error when it was made
  };
  struct Track {  // of an instance in the log
    std::string host;
    int64_t visible_ms = 0;  // from then on, a list that lacks it proves that it is gone
    int64_t stop_ms = 0;     // of the next call of stop
    bool confirmed = false, answers = false, noticed = false;
    bool in_call = false;  // of start or stop
    uint64_t step = 0;     // in which it was last in the log
  };
  struct Caller {                      // of a pool's provider
    std::array<size_t, 3> running{};   // by ProviderAction
    size_t intents = 0;                // since the last step
    std::optional<int64_t> listed_ms;  // the end of the last list; none: one is due
    int64_t progress_ms = -1;          // when a call last answered that it had started an instance
    uint64_t provider_hash = 0;        // of the pool in the last step
    bool has_listed = false, list_failed = false;
    std::string list_error;                 // the latest one, as long as no list has worked
    std::optional<ProviderAction> failing;  // the action whose error the pool shows
    std::string shown_error;
    bool shows_only_error = false;  // that error has not caused a back-off

    void forget_lists();
  };

  Track& track(const PoolRecord& pool, const PoolRecord::Member& member, int64_t now_ms);
  void step_pool(const PoolRecord& pool, int64_t now_ms, std::vector<ProviderCall>* calls);
  void add_to_call(const Pool& pool, ProviderAction action, const PoolRecord::Member& member,
                   int64_t now_ms, int64_t deadline_ms, std::vector<ProviderCall>* calls);
  void judge(const ProviderCall& call, const std::string& key, const InstanceReport* report,
             int64_t now_ms);
  void judge_listed(const ProviderCall& call, const std::string& key, const InstanceReport* report);
  void note_error(const ProviderCall& call, const std::string& error);
  InstanceChange& report(InstanceAction action, const std::string& key, const Track& track);

  std::map<std::string, Intent> intents_;  // by key: made here, and not yet given to the provider
  std::map<std::string, Track> tracks_;    // by key
  std::map<std::string, Caller> callers_;  // by pool
  // By the key of a stopped instance: a list that began until then may still show it running.
  std::map<std::string, int64_t> unlisted_ms_;
  std::vector<InstanceChange> changes_;
  uint64_t keys_ = 0, steps_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_KEEPER_H_
