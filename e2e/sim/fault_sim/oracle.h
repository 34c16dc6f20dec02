// The simulation's checker: sees each log entry that any node applies, applies it to a reference
// state of its own, and checks the invariants of the cluster:
//
// - A term has one primary.
// - All nodes apply the same entry at an index, none twice, and leave none out; their states are
//   equal after it.
// - A write is done once: its result is the same each time that the log holds it, and no two jobs
//   have one name (each submission gives another).
// - Job ids rise; what is allocated equals what runs (controller/state/queries/check.h).
// - A submission makes a job of its sender's.
// - An acknowledged write is in the log, with the result that was answered. One that its caller was
//   told is not applied is not, then and later.
// - That holds for everybody but Mallory (mallory.h), whatever he does.
// - Reads are linearizable: what one answers is at least as new as anything that anybody was told
//   before it was asked.
#ifndef XCE_E2E_SIM_FAULT_SIM_ORACLE_H_
#define XCE_E2E_SIM_FAULT_SIM_ORACLE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "controller/state/state.h"
#include "e2e/sim/fault_sim/books_checker.h"
#include "e2e/sim/fault_sim/network.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim {

class Oracle {
 public:
  using WriteId = std::pair<std::string, uint64_t>;  // who wrote, and the sequence
  static std::string sender_of(const Identity& who);

  explicit Oracle(World* world) : world_(world) {}

  // Is called after the reference state has applied an entry.
  using Observer = std::function<void(const Entry&, const state::Applied&)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

  // The log continues from this state, as that of a restored cluster does. Takes its content.
  void begin_with(state::State* state);

  // ---- nodes
  void started(HostId node) { nodes_[node] = 0; }
  void ended(HostId node) { nodes_.erase(node); }
  void leads(HostId node, uint64_t term);
  void applied(HostId node, uint64_t index, uint64_t term, std::string_view entry);
  // The node's state after an entry; looked at now and then.
  void compare(HostId node, uint64_t index, const state::State& state);
  void restored(HostId node, uint64_t index, const state::State& state);

  // ---- clients
  // The newest entry that anybody was told of.
  Index known() const { return known_; }
  // A call was answered with success, from the state at `index`.
  void acknowledged(const WriteId& write, const Result& told, Index index);
  // A call is over: its caller was told that it is not applied.
  void told_not_applied(const WriteId& write);
  // The same of a refusal, which the log may hold.
  void refused(const WriteId& write);
  // A read that began when known() was `before` was answered.
  void read(Index before, Index index, const std::string& what);
  // A read found no such job.
  void not_found(JobId id, bool was_acknowledged);

  const state::State& model() const { return model_; }
  Index last_index() const { return entries_.empty() ? 0 : entries_.rbegin()->first; }
  uint64_t writes() const { return results_.size(); }
  uint64_t terms() const { return leaders_.size(); }
  uint64_t applied_term() const { return applied_term_; }  // of the entry that is being observed
  // This node's state gets the fault of corruption.h. At most one node's does in a run.
  void corrupted(HostId node) { corrupted_ = node; }
  // Whether this state is corrupt, and the controllers can find that out.
  bool awaits_repair(const state::State& state) const;
  // Everything once more, at the end.
  void check_model();
  void check_equal(HostId node, const state::State& state);

 private:
  std::string fingerprint_of(HostId node, const state::State& state);
  void apply_to_model(uint64_t index, std::string_view bytes);
  void check_result(const WriteId& write, const Result& result, Index index);

  World* const world_;
  state::State model_;
  BooksChecker books_{world_};
  Observer observer_;
  std::map<HostId, Index> nodes_;       // that run, and the last entry each has applied
  std::map<uint64_t, HostId> leaders_;  // by term
  std::map<Index, uint64_t> entries_;   // a hash of each
  std::map<Index, std::string> fingerprints_;
  std::map<WriteId, std::pair<Result, Index>> results_;
  std::set<WriteId> never_;  // must not be applied
  std::set<WriteId> refused_;  // must not succeed
  std::map<std::string, JobId> names_;
  JobId last_job_ = 0;
  Index known_ = 0;
  uint64_t applied_term_ = 0;
  HostId corrupted_ = 0;
  bool corruption_has_spread_ = false;  // with a snapshot, before it was found
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_ORACLE_H_
