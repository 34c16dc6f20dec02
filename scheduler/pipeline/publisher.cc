#include "scheduler/pipeline/publisher.h"

#include <xce/errnox.h>

#include <algorithm>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/check.h"
#include "scheduler/pipeline/array_reader.h"
#include "scheduler/pipeline/job_pages.h"

namespace xce::sched {
namespace {

constexpr uint32_t kBadEnds = kEndedStates & ~bit_of(JobState::kCompleted);
constexpr size_t kIdsPerQuery = 256;

// Whether trying the same again cannot help. Everything else is tried again: no decision is lost to
// an outage.
bool is_refusal(int rc) {
  switch (-rc) {
    case E_XCE_STALE:
    case E_XCE_INVALID:
    case E_XCE_PERM:
    case E_XCE_AUTH:
    case E_XCE_NOENT:
    case E_XCE_FORKED:
    case EINVAL:
    case EMSGSIZE: return true;
    default: return false;
  }
}

size_t size_of(const Decision& decision) {
  return decision.dispatches.size() + decision.evictions.size() + decision.reasons.size();
}

template <typename T>
void split(std::vector<T>* all, std::vector<T>* second) {
  const auto middle = all->begin() + static_cast<std::ptrdiff_t>(all->size() / 2);
  second->assign(middle, all->end());
  all->erase(middle, all->end());
}

bool needs_awaited_host(const View& view, const Dispatch& dispatch) {
  const auto& hosts = view.hosts().hosts();
  return std::any_of(dispatch.allocs.begin(), dispatch.allocs.end(), [&](const Alloc& alloc) {
    const auto host = hosts.find(alloc.host);
    return host != hosts.end() && !view.has_joined_primary(host->second);
  });
}

int doubled(int first_ms, int times, int most_ms) {
  return std::min<int64_t>(static_cast<int64_t>(first_ms) << std::min(times, 16), most_ms);
}

}  // namespace

Publisher::Publisher(client::Link* link, SchedulerSession* session, SharedView* shared,
                     Fifo<Decision>* decisions, const PublisherOptions& options, Clock now_ms,
                     std::function<void()> replan, LogFn log)
    : link_(link),
      session_(session),
      shared_(shared),
      decisions_(decisions),
      options_(options),
      now_ms_(std::move(now_ms)),
      replan_(std::move(replan)),
      log_(std::move(log)) {}

void Publisher::stop() {
  std::lock_guard<std::mutex> lock(mutex_);
  stop_ = true;
  stopping_.notify_all();
}

void Publisher::pause(int ms) {
  std::unique_lock<std::mutex> lock(mutex_);
  stopping_.wait_for(lock, std::chrono::milliseconds(ms), [this] { return stopped(); });
}

void Publisher::run() {
  while (!stopped()) {
    std::optional<Decision> decision = decisions_->get(std::chrono::milliseconds(options_.idle_ms));
    if (stopped()) break;
    if (decision) publish(*decision);
    ask_for_dependencies();
  }
}

// An array's indices never change, so they are valid in any retake.
void Publisher::ask_for_indices() {
  std::vector<JobId> arrays;
  shared_->call([&] { arrays = shared_->view.tracker().take_unasked_indices(); });
  bool failed = false;
  for (const JobId id : arrays) {
    std::optional<ArrayIndices> indices =
        failed || stopped() ? std::nullopt : read_array_indices(link_, id, log_);
    failed = !indices;
    shared_->call([&] {
      if (failed)
        shared_->view.tracker().ask_for_indices(id);
      else
        shared_->view.tracker().put_indices(id, *std::move(indices));
    });
  }
  if (!arrays.empty() && !failed) replan_();
}

void Publisher::ask_for_dependencies() {
  if (!shared_->has_questions.exchange(false)) return;
  ask_for_indices();
  std::vector<JobId> ids;
  shared_->call([&] {
    ids = shared_->view.tracker().take_unasked();
    asked_in_ = shared_->retake;
  });
  for (size_t at = 0; at < ids.size() && !stopped(); at += kIdsPerQuery) {
    const std::vector<JobId> some(ids.begin() + at,
                                  ids.begin() + std::min(at + kIdsPerQuery, ids.size()));
    if (ask_for(some) >= 0) continue;
    shared_->call([&] { shared_->view.tracker().ask_again({ids.begin() + at, ids.end()}); });
    return;
  }
  if (!ids.empty()) replan_();
}

// -E_XCE_STALE: the state is taken anew meanwhile; ask again.
int Publisher::ask_for(const std::vector<JobId>& ids) {
  std::set<JobId> missing(ids.begin(), ids.end());
  std::set<JobId> arrays;
  for (const JobPages::Of of : {JobPages::Of::kState, JobPages::Of::kHistory}) {
    if (missing.empty()) break;
    JobFilter filter;
    filter.ids.assign(missing.begin(), missing.end());
    filter.limit = kIdsPerQuery;
    for (JobPages pages(link_, of, filter, log_); pages.more();) {
      std::vector<Job> page;
      const int rc = pages.next(&page);
      if (rc < 0) return rc;
      const bool put = shared_->update(asked_in_, [&] {
        for (const Job& job : page) {
          shared_->view.put_job(job);
          missing.erase(missing.lower_bound(job.id), missing.lower_bound(job.id + job.tasks));
          if (job.array_id != 0 && job.answers_for(job.array_id)) {
            missing.erase(job.array_id);
            arrays.insert(job.array_id);
          }
        }
      });
      if (!put) return -E_XCE_STALE;
    }
  }
  for (const JobId id : arrays) {
    const int rc = ask_for_array(id);
    if (rc < 0) return rc;
  }
  const bool put = shared_->update(asked_in_, [&] {
    for (const JobId id : missing) shared_->view.set_unknown(id);
  });
  return put ? 0 : -E_XCE_STALE;
}

// Those tasks of an array that live are in the view. Of those that ended it matters whether one did
// not complete: one such task is enough.
int Publisher::ask_for_array(JobId array_id) {
  JobFilter filter;
  filter.array_id = array_id;
  filter.states = kBadEnds;
  filter.limit = 1;
  std::vector<Job> found;
  for (const JobPages::Of of : {JobPages::Of::kState, JobPages::Of::kHistory}) {
    for (JobPages pages(link_, of, filter, log_); pages.more() && found.empty();) {
      const int rc = pages.next(&found);
      if (rc < 0) return rc;
      if (stopped()) return -ECANCELED;
    }
  }
  const bool put = shared_->update(asked_in_, [&] {
    for (const Job& job : found) shared_->view.put_job(job);
    shared_->view.tracker().set_array_told(array_id);
  });
  return put ? 0 : -E_XCE_STALE;
}

// ---- publishing

void Publisher::publish(const Decision& decision) {
  int attempts = 0;
  while (!stopped()) {  // before each attempt, so that queued decisions do not each cost a call on
                        // the way out
    if (!session_->may_publish(decision.epoch))
      return drop(decision, "another scheduler has taken over");
    Result result;
    const int rc = attempt(decision, &result);
    ++attempts;
    if (rc >= 0) return succeeded(decision, result.item_status, attempts);
    // Too large for one command, or something is wrong with one item: the others are not to suffer.
    if ((rc == -EMSGSIZE || rc == -E_XCE_INVALID) && size_of(decision) > 1)
      return publish_halves(decision);
    if (is_refusal(rc)) return refused(decision, rc);
    if (stopped()) break;
    ++stats_.retries;
    log_(XCE_LOG_WARN,
         absl::StrCat("could not send a scheduling decision on attempt ", attempts, " (",
                      decision.dispatches.size(), " job starts, ", decision.evictions.size(),
                      " preemptions, ", decision.reasons.size(),
                      " pending reasons); retrying: ", link_->last_error()));
    pause(doubled(options_.first_delay_ms, attempts - 1, options_.max_delay_ms));
  }
  ++stats_.dropped;
}

void Publisher::publish_halves(Decision first) {
  Decision second;
  second.epoch = first.epoch;
  split(&first.dispatches, &second.dispatches);
  split(&first.evictions, &second.evictions);
  split(&first.reasons, &second.reasons);
  publish(first);
  publish(second);
}

int Publisher::attempt(const Decision& decision, Result* result) {
  // Only one kind is sent. The view would keep the others as if the controllers had accepted them.
  XCE_CHECK(size_of(decision) == std::max({decision.dispatches.size(), decision.evictions.size(),
                                           decision.reasons.size()}));
  if (!decision.dispatches.empty())
    return link_->write(Dispatches{decision.epoch, decision.dispatches, {}}, result);
  if (!decision.evictions.empty())
    return link_->write(Dispatches{decision.epoch, {}, decision.evictions}, result);
  return link_->write(PendReasons{decision.epoch, decision.reasons});
}

void Publisher::succeeded(const Decision& decision, const std::vector<int>& item_status,
                          int attempts) {
  ++stats_.published;
  stats_.reasons += decision.reasons.size();
  bool is_any_spared = false;
  for (size_t i = 0; i < decision.evictions.size(); ++i) {
    const Eviction& eviction = decision.evictions[i];
    if (i < item_status.size() && item_status[i] != 0) {
      is_any_spared = true;
      shared_->post([&view = shared_->view, eviction] {
        view.undo_eviction(eviction.job, eviction.attempt);
      });
      continue;
    }
    ++stats_.evicted;
    log_(XCE_LOG_INFO, absl::StrCat("job ", eviction.job, " ", eviction.reason.text()));
  }
  stale_in_row_ = 0;
  if (attempts > 1) {
    log_(XCE_LOG_WARN,
         absl::StrCat("the scheduling decision was sent successfully after ", attempts,
                      " attempts"));
  }
  size_t refusals = 0;
  for (size_t i = 0; i < decision.dispatches.size(); ++i) {
    if (i >= item_status.size() || item_status[i] == 0) continue;
    ++refusals;
    roll_back(decision.dispatches[i]);
    log_(XCE_LOG_INFO,
         absl::StrCat(
             "the controller refused to start job ", decision.dispatches[i].job, " on ",
             decision.dispatches[i].allocs.empty() ? "" : decision.dispatches[i].allocs[0].host,
             " (error code ", item_status[i], "); scheduling again"));
  }
  stats_.dispatched += decision.dispatches.size() - refusals;
  stats_.refused += refusals;
  if (refusals > 0 || is_any_spared) replan_();
}

void Publisher::refused(const Decision& decision, int rc) {
  stats_.refused += decision.dispatches.size();
  if (rc == -E_XCE_STALE) {
    ++stale_in_row_;
    log_(XCE_LOG_INFO, absl::StrCat("epoch ", decision.epoch, " is over",
                                    session_->overtaken() ? ": standing by" : ": joining again"));
    if (!session_->overtaken()) {
      if (stale_in_row_ > 1)
        pause(doubled(options_.first_delay_ms, stale_in_row_, options_.max_delay_ms));
      session_->rejoin();
    }
  } else {
    log_(XCE_LOG_ERROR,
         absl::StrCat("the controller refused a scheduling decision: ", link_->last_error()));
  }
  for (const Dispatch& dispatch : decision.dispatches) roll_back(dispatch);
  undo_evictions_and_reasons(decision);
  replan_();
}

void Publisher::drop(const Decision& decision, const char* why) {
  ++stats_.dropped;
  log_(XCE_LOG_INFO,
       absl::StrCat("discarding a scheduling decision (", decision.dispatches.size(),
                    " job starts, ", decision.reasons.size(), " pending reasons): ", why));
  undo_evictions_and_reasons(decision);
  shared_->post([&view = shared_->view, starts = decision.dispatches] {
    for (const Dispatch& dispatch : starts) view.roll_back(dispatch.job, dispatch.attempt, 0);
  });
}

void Publisher::undo_evictions_and_reasons(const Decision& decision) {
  shared_->post([&view = shared_->view, decision] {
    for (const Eviction& each : decision.evictions) view.undo_eviction(each.job, each.attempt);
    for (const PendReason& reason : decision.reasons) view.forget_reason(reason.job);
  });
}

void Publisher::roll_back(const Dispatch& dispatch) {
  shared_->post([this, &view = shared_->view, dispatch] {
    const JobRecord* const job = view.find(dispatch.job);
    if (job == nullptr) return;
    const int delay_ms = doubled(options_.refused_ms, static_cast<int>(job->refusals), 10'000);
    // A decision from before a failover is no reason for the job to lose its turn.
    const bool is_early = needs_awaited_host(view, dispatch);
    view.roll_back(dispatch.job, dispatch.attempt, is_early ? 0 : now_ms_() + delay_ms);
  });
}

}  // namespace xce::sched
