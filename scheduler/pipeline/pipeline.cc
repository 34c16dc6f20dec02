#include "scheduler/pipeline/pipeline.h"

#include <xce/errnox.h>

#include <iterator>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "scheduler/policy/pass/trial.h"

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
// these three are adjacent. The jobs that keep a queue's old billing weights belong to its change.
Index index_of_rule(const Event& event) {
  if (const auto* const job = std::get_if<Job>(&event))
    return job->attempts->placed_weights.empty() ? 0 : job->modify_index;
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
      decisions_(options.decisions_capacity, [this] { wake(); }),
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
  shared_.own([this] { wake(); });
  std::thread planner([this] { plan(); });
  std::thread session([this] { session_.run(); });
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
  planner.join();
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
  decisions_.close();
}

std::string Pipeline::stats() const {
  const PublisherStats& s = publisher_.stats();
  return absl::StrCat(passes_.load(), " scheduling rounds, ", s.published.load(),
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

void Pipeline::wake() {
  std::lock_guard<std::mutex> lock(mutex_);
  is_woken_ = true;
  inbox_filled_.notify_one();
}

std::string Pipeline::status() {
  size_t waiting = 0;
  shared_.call([&] { waiting = shared_.view.waiting(); });
  return absl::StrCat("epoch ", session_.epoch(), ", ", waiting, " jobs wait; ", stats());
}

// ---- stages

void Pipeline::apply(uint64_t retake, const Events& events) {
  if (retake != shared_.retake) return;
  View& view = shared_.view;
  view.set_now(now_ms_());
  for (const auto& [revision, event] : events) {
    std::visit(Apply{&view, revision}, event);
    if (const auto* changed = std::get_if<SchedulerChanged>(&event)) {
      shared_.reach_epoch(changed->epoch);
    }
    // An association without usage may have been reset.
    if (const auto* policy = std::get_if<Policy>(&event);
        policy != nullptr && policy->kind == PolicyKind::kAssociation &&
        policy->association.used.empty()) {
      ledger_.wake();
    }
  }
  if (view.rules().has_pools()) pools_.wake();
  if (!view.tracker().has_unasked()) return;
  shared_.has_questions = true;
  decisions_.poke();
}

// A dispatch names the highest index of the rules in the view, so the view must get all rules of an
// entry at once. Those of an entry that continues in the next batch stay in the inbox.
Pipeline::Events Pipeline::take_from_inbox(std::unique_lock<std::mutex>* lock) {
  size_t awaited = 0;
  while (!stop_ && inbox_.size() != awaited && index_of_rule(inbox_.back().second) != 0) {
    awaited = inbox_.size();
    lock->unlock();
    link_->await_pushes();
    lock->lock();
  }
  Events events;
  events.swap(inbox_);
  auto split = events.end();
  while (split != events.begin() && index_of_rule(split[-1].second) > split[-1].first) --split;
  inbox_.assign(std::make_move_iterator(split), std::make_move_iterator(events.end()));
  events.erase(split, events.end());
  return events;
}

void Pipeline::plan() {
  size_t left = 0;  // in the inbox
  for (bool is_due = true;;) {
    std::unique_lock<std::mutex> lock(mutex_);
    const bool is_tick = !inbox_filled_.wait_until(
        lock, next_tick_, [&] { return stop_ || dirty_ || is_woken_ || inbox_.size() != left; });
    const Events events = take_from_inbox(&lock);
    if (stop_) break;
    left = inbox_.size();
    const uint64_t retake = inbox_retake_;
    is_due = std::exchange(dirty_, false) || is_due || !events.empty() || is_tick;
    is_woken_ = false;
    lock.unlock();

    shared_.serve();
    if (!events.empty()) apply(retake, events);
    const auto began = std::chrono::steady_clock::now();
    is_due = is_due || began >= next_tick_;
    if (!hand_over()) {
      next_tick_ = began + std::chrono::milliseconds(options_.tick_ms);
      continue;
    }
    if (!std::exchange(is_due, false)) continue;
    const std::optional<uint64_t> epoch = session_.deciding_epoch();
    if (epoch) {
      run_pass(*epoch);
    } else {
      watch_the_active_one();
    }
    // While nothing happens, long passes take at most a tenth of the time.
    const int64_t tick_ms = epoch && shared_.view.waiting() > 0
                                ? std::min(options_.reasons_every_ms, options_.tick_ms)
                                : options_.tick_ms;
    next_tick_ = began + std::chrono::milliseconds(std::max(tick_ms, 10 * passed_ms(began)));
  }
  shared_.disown();
}

// A standby has no other way to know that the active scheduler died: the controllers only know who
// joined last.
void Pipeline::watch_the_active_one() {
  if (!session_.standing_by()) {
    overdue_job_ = 0;
    return;
  }
  const int64_t now = now_ms_();
  const JobId job = first_startable(&shared_.view, now);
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

// False: some decisions still wait for room.
bool Pipeline::hand_over() {
  while (!unsent_.empty() && decisions_.try_put(&unsent_.front())) unsent_.pop_front();
  return unsent_.empty();
}

void Pipeline::run_pass(uint64_t epoch) {
  // A pass that keeps starting jobs ends after this time, so that the events are taken in.
  constexpr int64_t kLongestPassMs = 500;
  const auto began = std::chrono::steady_clock::now();
  ++passes_;
  Plan all;
  for (Pass pass(&shared_.view, now_ms_(), options_.round); !pass.has_ended();) {
    Plan step = pass.step();
    if (!step.dispatches.empty()) unsent_.push_back({epoch, step.dispatches});
    if (!step.evictions.empty()) unsent_.push_back({epoch, {}, step.evictions});
    const bool must_stop =
        !hand_over() || (step.has_decisions() && passed_ms(began) > kLongestPassMs);
    all.append(std::move(step));
    if (!must_stop || pass.has_ended()) continue;
    pass.stop();
    all.more = true;
  }
  const auto took = std::chrono::steady_clock::now() - began;
  shared_.note_pass(took);
  longest_round_ms_ = std::max(longest_round_ms_.load(), passed_ms(began));
  statistics_.add_round(all, took / std::chrono::microseconds(1), shared_.view.waiting());
  if (all.more) return replan();
  explain(epoch, !all.dispatches.empty());
}

void Pipeline::explain(uint64_t epoch, bool has_starts) {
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
  std::vector<PendReason> reasons = collect_reasons(&shared_.view, now, options_.reasons, nullptr);
  if (!reasons.empty()) unsent_.push_back({epoch, {}, {}, std::move(reasons)});
  hand_over();
  // With thousands of hosts they take long, and starts wait for them.
  constexpr int kRestFactor = 20;
  last_reasons_ms_ = monotonic_ms + kRestFactor * passed_ms(began);
}

}  // namespace xce::sched
