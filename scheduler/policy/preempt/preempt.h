// Preemption: proposes running jobs that make room for a waiting job with a right to it (rights.h).
// It changes nothing. The victims are those that lose the least work (room.h). PURE.
#ifndef XCE_SCHEDULER_POLICY_PREEMPT_PREEMPT_H_
#define XCE_SCHEDULER_POLICY_PREEMPT_PREEMPT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <vector>

#include "scheduler/policy/claims/schedule.h"
#include "scheduler/policy/preempt/rights.h"
#include "scheduler/policy/claims/freed_cards.h"

namespace xce::sched {

// When the jobs in the way have left, if the victims are asked to at Proposal::time_ms.
int64_t vacated_ms(const SiteRules& rules, const Proposal& way);

class RoomMaker {
 public:
  // All must outlive it.
  RoomMaker(const View& view, const PreemptionRights& rights, const Guarantees& guarantees,
            Schedule* schedule, int64_t now_ms)
      : view_(view),
        rights_(rights),
        guarantees_(guarantees),
        schedule_(*schedule),
        now_ms_(now_ms) {}

  // The earliest way to start the job. `held_back` becomes true if an earlier job is in its way.
  std::optional<Proposal> propose(const Candidate& job, const Where& where, bool* held_back);
  // The earliest way before that time, if running jobs use their time limits.
  std::optional<Proposal> propose_before(const Candidate& job, const Where& where,
                                           int64_t before_ms);
  // Checks a way that was found earlier, and delays its start until the jobs there have left.
  std::optional<Proposal> confirm(const Candidate& job, const Where& where, Proposal way);
  // Whether propose() fails without any work.
  bool is_hopeless(const Candidate& job) { return failures_of(job).covers(*job.key); }
  size_t offers() const { return offers_; }

 private:
  struct Obstacles {
    Refusal::Rule refusal = Refusal::kNone;
    bool has_refused_host = false;
    int64_t too_long_ms = kNever;  // victims that take this long to leave would delay it too much
    std::set<int64_t> protected_until_ms;  // the ends of the minimum run times of possible victims
  };

  // A promise also counts on the licenses that are released, and the reservations that end, by then.
  enum class Purpose : uint8_t { kPreemption, kPromise };

  FreedRoom freed_by(const Candidate& job, const Proposal& way) const;
  // Whether the schedule lets the job start in this way.
  bool holds(const Candidate& job, const Where& where, const Proposal& way,
             Purpose purpose = Purpose::kPreemption);
  // The way with cards for which it holds, if there are any.
  std::optional<Proposal> with_cards(const Candidate& job, const Where& where, Proposal way);
  // The way's hosts, each with cards of its own that the limits cover. Empty if there are none.
  Selection with_cards_per_host(const Candidate& job, const Where& where, const Proposal& way) const;
  Failures& failures_of(const Candidate& job);
  size_t offers_left() const;  // for the current job
  std::optional<Proposal> attempt(const Candidate& job, const Where& where, int64_t time_ms,
                                    Purpose purpose, Obstacles* obstacles);
  std::optional<Proposal> attempt_with(const Candidate& job, const Where& where, int64_t time_ms,
                                       Purpose purpose, Obstacles* obstacles);
  std::optional<Proposal> propose_later(const Candidate& job, const Where& where,
                                          std::set<int64_t> times_ms, Purpose purpose);

  const View& view_;
  const PreemptionRights& rights_;
  const Guarantees& guarantees_;
  Schedule& schedule_;
  const int64_t now_ms_;
  // What has found no way with the same rights: by the account, its claim, the QOS and the queue.
  std::map<std::tuple<NameId, NameId, NameId, Precedence>, Failures> failures_;
  size_t offers_ = 0, offers_of_others_ = 0;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_PREEMPT_PREEMPT_H_
