// Why each waiting job does not run, in plain words. PURE.
//
// Bounded however many jobs wait: the waiting tasks of an array are told as one; the first thousand
// in line are told exactly; the others are told once that they are far behind, unless more than
// 10,000 have no reason yet. Words for the same reason (numbers change) are repeated rarely,
// since each costs a replicated write.
#ifndef XCE_SCHEDULER_POLICY_EXPLAIN_REASONS_H_
#define XCE_SCHEDULER_POLICY_EXPLAIN_REASONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/types/command.h"
#include "scheduler/policy/claims/candidate.h"
#include "scheduler/policy/pass/pass_options.h"
#include "scheduler/policy/view/view.h"

namespace xce::sched {

struct Reason {
  Why why = Why::kNone;  // the words may differ within one
  CodedText words;
  bool unknown = false;  // of kNeverDependency: because nothing is known of the other job
};

struct ReasonLimits {
  size_t max_items = 256;      // what one command may carry
  size_t max_jobs = 1000;      // ready jobs told in detail
  int64_t repeat_ms = 10'000;  // between words for the same reason of one job
  int64_t settle_ms = 2'000;   // a job far behind is told only when it has waited this long
  size_t max_looks = 150'000;  // at hosts, for the words of one pass; the next pass continues there
  Backfill backfill = PassOptions().backfill;
  bool end_hopeless = true;    // jobs whose dependencies can never be met are ended, unless they
                               // say otherwise themselves
  // Held and blocked jobs that one pass examines. Each costs about a microsecond.
  size_t max_unready = 10'000;
};

// The words for the rule that refuses the jobs of this class. kNone if nothing does, or if the hosts
// that are said to refuse them have room. looks: see View::where.
Reason explain_refusal(const View& view, const ClassKey& key, const Refusal& refusal,
                       size_t* looks = nullptr);
// For a job that a reservation keeps off free hosts: what it waits for on the others, if they suit
// it.
Reason explain_unreserved_hosts(const View& view, const ClassKey& key);
// Why a job waits although the host is free. A reservation must exclude the job from it.
CodedText kept_words(const View& view, const ClassKey& key, const HostSlot& host);
// A time rounded up to a minute: "10:32 UTC", with the date when it is not within a day from now.
std::string utc_words(int64_t time_ms, int64_t now_ms);
// Why a held, blocked or refused job waits.
Reason explain_unready(const View& view, const JobRecord& job);

// Reasons that changed since they were last told, marked in the view as told. Call after a pass.
// `more` (may be null) says that max_items cut the list short.
std::vector<PendReason> collect_reasons(View* view, int64_t now_ms, const ReasonLimits& limits,
                                        bool* more);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POLICY_EXPLAIN_REASONS_H_
