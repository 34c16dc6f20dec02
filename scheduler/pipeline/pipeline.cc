#include "scheduler/pipeline/pipeline.h"

#include <xce/errnox.h>

#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"

namespace xce::sched {
namespace {

// Puts one event into the view.
struct Apply {
  View* view;
  Index revision;
  void operator()(const Job& job) const { view->put_job(job); }
  void operator()(const JobRemoved& gone) const {
    view->remove_jobs(gone.id, gone.tasks, revision);
  }
  void operator()(const Host& host) const { view->put_host(host); }
  void operator()(const HostRemoved& gone) const { view->remove_host(gone.name, revision); }
  void operator()(const Queue& queue) const { view->put_queue(queue); }
  void operator()(const QueueRemoved& gone) const { view->remove_queue(gone.name); }
  void operator()(const Reservation& r) const { view->put_reservation(r); }
  void operator()(const ReservationRemoved& gone) const {
    view->remove_reservation(gone.name, revision);
  }
  void operator()(const Policy& policy) const { view->put_policy(policy); }
  void operator()(const PolicyRemoved& gone) const { view->remove_policy(gone.policy, revision); }
  template <typename Other>
  void operator()(const Other&) const {}
};

// The entry that changed a policy, reservation or queue; 0 for other events. An entry's events for
// these three are adjacent.
Index index_of_rule(const Event& event) {
  if (const auto* const policy = std::get_if<Policy>(&event)) return policy->modify_index;
  if (const auto* const reserved = std::get_if<Reservation>(&event)) return reserved->modify_index;
  const auto* const queue = std::get_if<Queue>(&event);
  return queue == nullptr ? 0 : queue->modify_index;
}

int64_t passed_ms(std::chrono::steady_clock::time_point began) {
  return (std::chrono::steady_clock::now() - began) / std::chrono::milliseconds(1);
}

// Reasons and estimates follow the rules of the rounds.
PipelineOptions with_one_policy(PipelineOptions options) {
  options.reasons.backfill = options.round.backfill;
  options.estimator.limits.round = options.round;
  return options;
}

}  // namespace

Pipeline::Pipeline(client::Link* link, const PipelineOptions& options, Publisher::Clock now_ms,
                   LogFn log)
    : link_(link),
      options_(with_one_policy(options)),
      now_ms_(now_ms),
      log_(log),
      ledger_(link, &shared_, options.fair_share_half_life_ms, options.session.past_jobs),
      session_(link, &shared_, options.session, now_ms,
               {[this](Index revision, Event event) { take(revision, std::move(event)); },
                [this] { replan(); },
                [this](SchedAdmin question) {
                  if (question.command == "shares") ledger_.wake();
                  questions_.ask(std::move(question));
                },
                [this] {
                  ledger_.synced();
                  questions_.set_view_complete(true);
                  pools_.wake();
                },
                [this](const Policy& policy) { offer_settings(policy); }},
               log),
      round_requests_(options.round_requests),
      decisions_(options.decisions_capacity),
      publisher_(
          link, &session_, &shared_, &decisions_, options.publisher, now_ms, [this] { replan(); },
          log),
      estimator_(link, &session_, &shared_, options_.estimator, now_ms, log),
      questions_(link, &shared_, options_.estimator.limits, now_ms, [this] { return status(); }),
      licenses_(link, &session_, &shared_, options.licenses, log),
      notifier_(
          link, [this] { return session_.active() ? session_.epoch() : 0; }, options.notifier, log),
      pools_(link, &session_, &shared_, options.pools, options.round, now_ms, log) {
  questions_.set_view_complete(false);
  questions_.set_statistics(&statistics_);
  questions_.set_plan(&estimator_.plan());
  shared_.fair_share_half_life_ms = options_.fair_share_half_life_ms;
  shared_.view.set_fair_share(options_.fair_share_half_life_ms);
  shared_.view.set_order(options_.order);
}

Pipeline::~Pipeline() { stop(); }

void Pipeline::run() {
  std::thread session([this] { session_.run(); });
  std::thread picker([this] { pick(); });
  std::thread allocator([this] { allocate(); });
  std::thread estimator([this] { estimator_.run(); });
  std::thread questions([this] { questions_.run(); });
  std::thread licenses([this] { licenses_.run(); });
  std::thread notifier([this] { notifier_.run(); });
  std::thread ledger([this] { ledger_.run(); });
  std::thread pools;
  if (options_.pools.provider != nullptr) pools = std::thread([this] { pools_.run(); });
  publisher_.run();
  stop();
  session.join();
  picker.join();
  allocator.join();
  estimator.join();
  questions.join();
  licenses.join();
  notifier.join();
  ledger.join();
  if (pools.joinable()) pools.join();
}

void Pipeline::stop() {
  notifier_.stop();
  session_.stop();
  publisher_.stop();
  estimator_.stop();
  questions_.stop();
  licenses_.stop();
  ledger_.stop();
  pools_.stop();
  {
    std::lock_guard<std::mutex> lock(mutex_);
    stop_ = true;
    inbox_filled_.notify_all();
  }
  round_requests_.close();
  decisions_.close();
}

std::string Pipeline::stats() const {
  const PublisherStats& s = publisher_.stats();
  return absl::StrCat(rounds_picked_.load(), " scheduling rounds, ", s.published.load(),
                      " decisions published (", s.dispatched.load(), " job starts, ",
                      s.reasons.load(), " pending reasons), ", s.refused.load(),
                      " job starts refused, ", s.evicted.load(), " preemptions, ", s.retries.load(),
                      " retries after errors, ", session_.joins(),
                      " cluster joins; the longest round took ", longest_round_ms_.load(), " ms");
}

// ---- what is pushed

void Pipeline::take(Index revision, Event event) {
  const auto* const job = std::get_if<Job>(&event);
  if (const auto* const policy = std::get_if<Policy>(&event)) offer_settings(*policy);
  if (job != nullptr) statistics_.add_job(*job);
  if (job != nullptr && job->spec.options->notifies() &&
      (is_ended(job->state) || job->attempts->mails_due != 0))
    notifier_.wake();
  std::lock_guard<std::mutex> lock(mutex_);
  const uint64_t retake = shared_.retake;
  if (std::exchange(inbox_retake_, retake) != retake) inbox_.clear();
  inbox_.emplace_back(revision, std::move(event));
  inbox_filled_.notify_one();
}

void Pipeline::offer_settings(const Policy& policy) {
  if (policy.kind != PolicyKind::kScheduling || !options_.accepts_settings) return;
  if (!options_.accepts_settings(policy.scheduling)) stop();
}

void Pipeline::replan() {
  std::lock_guard<std::mutex> lock(mutex_);
  dirty_ = true;
  inbox_filled_.notify_one();
}

std::string Pipeline::status() {
  size_t waiting;
  {
    std::lock_guard<std::mutex> lock(shared_.mutex);
    waiting = shared_.view.waiting();
  }
  return absl::StrCat("epoch ", session_.epoch(), ", ", waiting, " jobs wait; ", stats());
}

// ---- stages

void Pipeline::apply(uint64_t retake, const std::vector<std::pair<Index, Event>>& events) {
  bool unasked = false, has_pools = false;
  const int64_t now = now_ms_();
  shared_.update(retake, [&] {
    shared_.view.set_now(now);
    for (const auto& [revision, event] : events) {
      std::visit(Apply{&shared_.view, revision}, event);
      if (const auto* changed = std::get_if<SchedulerChanged>(&event))
        shared_.reach_epoch(changed->epoch);
      // An association without usage may have been reset.
      if (const auto* policy = std::get_if<Policy>(&event);
          policy != nullptr && policy->kind == PolicyKind::kAssociation &&
          policy->association.used.empty())
        ledger_.wake();
    }
    unasked = shared_.view.tracker().has_unasked();
    has_pools = shared_.view.rules().has_pools();
  });
  has_news_ = true;
  if (has_pools) pools_.wake();
  if (unasked) decisions_.poke();
}

// A dispatch names the highest index of the rules in the view, so the view must get all rules of an
// entry at once. Those of an entry that continues in the next batch stay in the inbox.
std::vector<std::pair<Index, Event>> Pipeline::take_from_inbox(std::unique_lock<std::mutex>* lock) {
  size_t awaited = 0;
  while (!stop_ && inbox_.size() != awaited && index_of_rule(inbox_.back().second) != 0) {
    awaited = inbox_.size();
    lock->unlock();
    link_->await_pushes();
    lock->lock();
  }
  std::vector<std::pair<Index, Event>> events;
  events.swap(inbox_);
  auto split = events.end();
  while (split != events.begin() && index_of_rule(split[-1].second) > split[-1].first) --split;
  inbox_.assign(std::make_move_iterator(split), std::make_move_iterator(events.end()));
  events.erase(split, events.end());
  return events;
}

void Pipeline::pick() {
  size_t left = 0;  // in the inbox
  while (true) {
    std::vector<std::pair<Index, Event>> events;
    uint64_t retake;
    {
      std::unique_lock<std::mutex> lock(mutex_);
      const int wait_ms = reasons_due_ ? options_.reasons_every_ms : options_.tick_ms;
      inbox_filled_.wait_for(lock, std::chrono::milliseconds(wait_ms),
                             [&] { return stop_ || dirty_ || inbox_.size() != left; });
      events = take_from_inbox(&lock);
      if (stop_) return;
      left = inbox_.size();
      retake = inbox_retake_;
      dirty_ = false;
    }
    if (!events.empty()) apply(retake, events);
    if (!session_.deciding_epoch()) {
      watch_the_active_one();
      continue;
    }
    if (!round_requests_.put(RoundRequest{++rounds_picked_})) return;
  }
}

// A standby has no other way to know that the active scheduler died: the controllers only know who
// joined last.
void Pipeline::watch_the_active_one() {
  if (!session_.standing_by()) {
    overdue_job_ = 0;
    return;
  }
  JobId job;
  const int64_t now = now_ms_();
  {
    std::lock_guard<std::mutex> lock(shared_.mutex);
    shared_.view.set_now(now);
    shared_.view.release_parked(now);
    job = first_startable(shared_.view, now);
  }
  if (job != overdue_job_ || now < overdue_since_ms_) {
    overdue_job_ = job;
    overdue_since_ms_ = now;
  } else if (job != 0 && now - overdue_since_ms_ >= options_.takeover_ms) {
    log_(XCE_LOG_WARN,
         absl::StrCat("job ", job, " has been ready to start for ", now - overdue_since_ms_,
                      " ms; taking over because the active scheduler is not making progress"));
    overdue_job_ = 0;
    session_.rejoin();
  }
}

void Pipeline::allocate() {
  while (true) {
    const std::optional<RoundRequest> request =
        round_requests_.get(std::chrono::milliseconds(options_.tick_ms));
    if (!request) {
      std::lock_guard<std::mutex> lock(mutex_);
      if (stop_) return;
      continue;
    }
    const std::optional<uint64_t> epoch = session_.deciding_epoch();
    if (!epoch) continue;
    Decision starts, evictions, reasons;
    starts.epoch = evictions.epoch = reasons.epoch = *epoch;
    const bool is_settled = decide(&starts, &evictions);
    const bool has_starts = !starts.dispatches.empty();
    if (has_starts && !decisions_.put(std::move(starts))) return;
    if (!evictions.evictions.empty() && !decisions_.put(std::move(evictions))) return;
    if (is_settled) explain(has_starts, &reasons);
    if (!reasons.reasons.empty() && !decisions_.put(std::move(reasons))) return;
  }
}

// False: another round follows at once.
bool Pipeline::decide(Decision* starts, Decision* evictions) {
  const std::lock_guard<std::mutex> lock(shared_.mutex);
  const int64_t now = now_ms_();
  const auto began = std::chrono::steady_clock::now();
  RoundResult result = run_round(&shared_.view, now, options_.round);
  longest_round_ms_ = std::max(longest_round_ms_.load(), passed_ms(began));
  statistics_.add_round(result,
                        (std::chrono::steady_clock::now() - began) / std::chrono::microseconds(1),
                        shared_.view.waiting());
  starts->dispatches = std::move(result.dispatches);
  evictions->evictions = std::move(result.evictions);
  reasons_due_ = shared_.view.waiting() > 0;
  // While nothing happens, a long sweep proceeds only with the timer.
  if (result.more || (result.is_unfinished && has_news_)) replan();
  if (!result.is_unfinished) has_news_ = false;
  return !result.more;
}

void Pipeline::explain(bool has_starts, Decision* reasons) {
  const int64_t now = now_ms_();
  const auto began = std::chrono::steady_clock::now();
  if (now < quiet_since_ms_) quiet_since_ms_ = now;  // the clock was set back
  if (has_starts) quiet_since_ms_ = now;
  // Reasons yield to starts: they go when all is quiet, and otherwise rarely.
  const bool quiet = !has_starts &&
                     now >= quiet_since_ms_ + options_.reasons_every_ms / 2 &&
                     decisions_.size() == 0;
  const int64_t monotonic_ms = began.time_since_epoch() / std::chrono::milliseconds(1);
  const int64_t since = last_reasons_ms_ == 0 ? INT64_MAX : monotonic_ms - last_reasons_ms_;
  if (since < options_.reasons_every_ms || (!quiet && since < 10 * options_.reasons_every_ms))
    return;
  const std::lock_guard<std::mutex> lock(shared_.mutex);
  reasons->reasons = collect_reasons(&shared_.view, now, options_.reasons, nullptr);
  // With thousands of hosts they take long, and starts wait for them.
  constexpr int kRestFactor = 20;
  last_reasons_ms_ = monotonic_ms + kRestFactor * passed_ms(began);
}

}  // namespace xce::sched
