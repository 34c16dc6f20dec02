#include "scheduler/pipeline/notifier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/clock.h"
#include "model/json/json.h"
#include "model/types/mail_events.h"
#include "scheduler/notify/due_mail.h"
#include "scheduler/pipeline/job_pages.h"

namespace xce::sched {
namespace {

using absl::StrCat;

constexpr uint32_t kPageRows = 1000;
constexpr int64_t kPausePerPageMs = 100;  // between two listings, to limit the controllers' load
constexpr int64_t kPollMs = 5000;         // between two listings when nothing wakes the notifier
constexpr int64_t kCheckEpochMs = 500;
// A new active scheduler waits this long, so that its predecessor can acknowledge what it has sent.
constexpr int64_t kTakeoverPauseMs = 2000;
constexpr int64_t kUnreachablePauseMs = 1000;  // after a failed call to the controllers
constexpr int64_t kHourMs = 3'600'000;
constexpr std::chrono::seconds kStopLimit{10};

// Reads a job from the state or, once it is archived, from the history. A job that is in neither
// has id 0. Returns nothing if the controllers cannot be asked now.
std::optional<Job> read_job(client::Link* link, JobId id) {
  JobFilter filter;
  filter.ids = {id};
  client::JobPage page;
  if (link->jobs(filter, &page) < 0) return std::nullopt;
  if (page.jobs.empty() && link->history(filter, &page) < 0) return std::nullopt;
  return page.jobs.empty() ? Job{} : std::move(page.jobs[0]);
}

// Whether the job's notification is still on the list. Nothing if the controllers cannot be asked.
std::optional<bool> is_due(client::Link* link, JobId id) {
  JobFilter filter;
  filter.to_notify = true;
  filter.after_id = id - 1;
  filter.limit = 1;
  client::JobPage page;
  if (link->jobs(filter, &page) < 0) return std::nullopt;
  return !page.jobs.empty() && page.jobs[0].id == id;
}

// False once the job has been requeued, even if it has ended again.
bool is_same_end(const Job& job, const Delivery& delivery) {
  return is_ended(job.state) && job.end_ms == delivery.end_ms;
}

// Returns nothing if the controllers cannot be asked now.
std::optional<Message> message_of(client::Link* link, const Job& job, const LogFn& log) {
  if (!mails_as_array(job)) return job_message(job);
  JobFilter filter;
  filter.array_id = job.array_id;
  filter.limit = kPageRows;
  ArraySummary summary;
  std::map<JobState, uint64_t> tasks;
  for (JobPages pages(link, JobPages::Of::kHistory, filter, log); pages.more();) {
    std::vector<Job> page;
    if (pages.next(&page) < 0) return std::nullopt;
    for (const Job& row : page) {
      summary.add(row);
      tasks[row.state] += row.tasks;
    }
  }
  return array_message(job, summary, tasks);
}

}  // namespace

Notifier::Notifier(client::Link* link, ActiveEpoch active_epoch, NotifierOptions options, LogFn log)
    : link_(link),
      active_epoch_(std::move(active_epoch)),
      options_(std::move(options)),
      log_(std::move(log)) {}

void Notifier::stop() {
  std::unique_lock<std::mutex> lock(mutex_);
  stop_ = true;
  changed_.notify_all();
  changed_.wait_for(lock, kStopLimit, [&] { return in_progress_ == 0 || cancelled_; });
  cancelled_ = true;
  changed_.notify_all();
}

void Notifier::wake() {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (!std::exchange(woken_, true)) changed_.notify_all();
}

void Notifier::run() {
  uint64_t epoch = 0;
  int64_t may_list_ms = 0, must_list_ms = 0;
  std::unique_lock<std::mutex> lock(mutex_);
  while (!stop_) {
    // Deliveries leave the queue only here, between listings: a listing that was answered before an
    // acknowledgement cannot add its delivery again.
    std::vector<Attempted> attempted = std::exchange(attempted_, {});
    const bool woken = std::exchange(woken_, false);
    lock.unlock();
    const int64_t now_ms = monotonic_ms();
    for (auto& [delivery, again_in_ms] : attempted) {
      threads_.erase(delivery.job);
      if (again_in_ms) *again_in_ms += now_ms;
      // It was dropped because the job was requeued, and a later end may be on the list by now.
      if (!again_in_ms && !delivery.acknowledging) must_list_ms = 0;
      queue_.finish(std::move(delivery), again_in_ms);
    }
    if (woken) must_list_ms = 0;
    if (const uint64_t current = active_epoch_(); current == 0 || current != epoch) {
      epoch = current;
      queue_.clear_waiting();
      must_list_ms = 0;
      may_list_ms = now_ms + (epoch == 1 ? 0 : kTakeoverPauseMs);
    }
    if (now_ms >= std::max(may_list_ms, must_list_ms)) {
      const int pages = list_due();
      may_list_ms = monotonic_ms() + pages * kPausePerPageMs;
      must_list_ms = monotonic_ms() + kPollMs;
    }
    while (std::optional<Delivery> next = queue_.start(monotonic_ms())) start(*std::move(next));
    const int64_t until_ms = std::min(
        {now_ms + kCheckEpochMs, std::max(may_list_ms, must_list_ms), queue_.next_start_ms()});
    lock.lock();
    changed_.wait_for(lock, std::chrono::milliseconds(until_ms - monotonic_ms()),
                      [&] { return stop_ || woken_ || !attempted_.empty(); });
  }
  lock.unlock();
  threads_.clear();  // waits for them
}

// Offers the controllers' list to the queue. Returns the number of pages requested.
int Notifier::list_due() {
  JobFilter due;
  due.to_notify = true;
  due.limit = kPageRows;
  int requested = 0;
  for (JobPages pages(link_, JobPages::Of::kState, due, log_); pages.more();) {
    ++requested;
    std::vector<Job> page;
    if (pages.next(&page) < 0) break;
    for (const Job& job : page) {
      if (std::optional<Delivery> next = due_delivery(job, link_->time_ms()))
        queue_.offer(*std::move(next), monotonic_ms());
    }
  }
  return requested;
}

void Notifier::start(Delivery delivery) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (stop_) return;
  ++in_progress_;
  const JobId job = delivery.job;
  threads_[job] = std::async(std::launch::async, [this, delivery = std::move(delivery)]() mutable {
    const std::optional<int64_t> again_in_ms = attempt(&delivery);
    const std::lock_guard<std::mutex> ended(mutex_);
    attempted_.push_back({std::move(delivery), again_in_ms});
    --in_progress_;
    changed_.notify_all();
  });
}

bool Notifier::charge(const std::string& user) {
  const std::lock_guard<std::mutex> lock(mutex_);
  if (const int64_t now_ms = monotonic_ms();
      charged_.empty() || now_ms - charged_since_ms_ > kHourMs) {
    charged_since_ms_ = now_ms;
    charged_.clear();
  }
  return ++charged_[user] <= options_.most_an_hour;
}

std::optional<int64_t> Notifier::attempt(Delivery* delivery) {
  if (delivery->event != 0) return attempt_early_mail(delivery);
  const auto done = [delivery] { return delivery->mail_done && delivery->webhook_done; };
  if (done()) return acknowledge(delivery);
  const std::optional<Job> job = read_job(link_, delivery->job);
  if (!job) return kUnreachablePauseMs;
  if (!is_same_end(*job, *delivery)) return std::nullopt;  // a later end is on the list
  const std::optional<Message> message = message_of(link_, *job, log_);
  if (!message) return kUnreachablePauseMs;
  if (delivery->attempts == 0) {
    const JobOptions& options = job->spec.options;
    const bool wanted = message->failed || !options.notify_failure_only;
    const bool sends = wanted && charge(delivery->user);
    if (wanted && !sends)
      delivery->failures = StrCat("no notification was sent: the limit is ", options_.most_an_hour,
                                  " notifications per user per hour (a job array counts as one)");
    delivery->mail_done =
        !sends || options.mail.empty() || (options.mail_events & kNoMailAtEnd) != 0;
    delivery->webhook_done = !sends || options.webhook.empty();
  }
  send(*job, *message, delivery);
  if (cancelled_) return std::nullopt;  // it stays on the list, for the next scheduler
  if (!done())
    return std::max<int64_t>(options_.retry_pauses_ms[delivery->attempts - 1],
                             delivery->retry_after_ms);
  if (!delivery->failures.empty())
    log_(XCE_LOG_WARN, StrCat("job ", job->id, ": ", delivery->failures));
  return acknowledge(delivery);
}

std::optional<int64_t> Notifier::attempt_early_mail(Delivery* delivery) {
  if (!delivery->mail_done) {
    const std::optional<Job> job = read_job(link_, delivery->job);
    if (!job) return kUnreachablePauseMs;
    if ((job->attempts->mails_due & delivery->event) == 0) return std::nullopt;
    delivery->webhook_done = true;
    delivery->mail_done = delivery->attempts == 0 && !charge(delivery->user);
    send(*job, event_message(*job, static_cast<MailEvent>(delivery->event)), delivery);
    if (cancelled_) return std::nullopt;
    if (!delivery->mail_done) return options_.retry_pauses_ms[delivery->attempts - 1];
    if (!delivery->failures.empty())
      log_(XCE_LOG_WARN, StrCat("job ", job->id, ": ", delivery->failures));
  }
  JobControl sent{{delivery->job}, JobAction::kNotified};
  JobOptions options;
  options.mail_events = delivery->event;
  sent.modify.options = std::move(options);
  sent.modify_mask = bit_of(JobChange::comment);  // without a mask, `modify` is not sent
  if (link_->write(sent) < 0) return kUnreachablePauseMs;
  return std::nullopt;
}

// Makes one attempt for each of mail and webhook that is not done yet.
void Notifier::send(const Job& job, const Message& message, Delivery* delivery) {
  const size_t attempts = ++delivery->attempts;
  const auto is_final = [&](const char* what, const SendResult& result) {
    if (result.failure.empty()) return true;
    if (result.temporary && attempts <= options_.retry_pauses_ms.size()) {
      log_(XCE_LOG_INFO, StrCat("job ", job.id, ": ", what, result.failure, "; retrying"));
      return false;
    }
    absl::StrAppend(&delivery->failures, delivery->failures.empty() ? "" : "; ", what,
                    result.failure, attempts == 1 ? "" : StrCat(" (", attempts, " attempts)"));
    return true;
  };
  if (!delivery->mail_done)
    delivery->mail_done = is_final("the notification email was not sent: ",
                                   send_mail(options_.sendmail, options_.mail_from, message, cancelled_));
  if (!delivery->webhook_done) {
    const WebhookTarget target = find_webhook(options_.webhooks, job.spec.options->webhook);
    const SendResult result = call_webhook(target, message, cancelled_);
    delivery->webhook_done = is_final("its webhook failed: ", result);
    delivery->retry_after_ms = delivery->webhook_done ? 0 : result.retry_after_ms;
  }
}

// The write names the job, not one of its ends, so it also removes the notification of a job that
// was requeued and has ended again. The read before the write avoids that, and the read after it
// recovers from an end between the two.
std::optional<int64_t> Notifier::acknowledge(Delivery* delivery) {
  std::optional<Job> job = read_job(link_, delivery->job);
  if (job && is_same_end(*job, *delivery)) {
    JobControl control{{delivery->job}, JobAction::kNotified};
    // An earlier write whose answer was lost may have recorded the failures.
    const std::optional<bool> is_first = !delivery->acknowledging || delivery->failures.empty()
                                             ? true
                                             : is_due(link_, delivery->job);
    if (!is_first) return kUnreachablePauseMs;
    if (!delivery->failures.empty() && *is_first) {
      control.modify.comment = delivery->failures;
      control.modify_mask = bit_of(JobChange::comment);
    }
    delivery->acknowledging = true;
    if (link_->write(control) < 0) return kUnreachablePauseMs;
    job = read_job(link_, delivery->job);
  }
  if (!job) return kUnreachablePauseMs;
  if (!delivery->acknowledging || !is_ended(job->state) || is_same_end(*job, *delivery))
    return std::nullopt;
  std::optional<Delivery> next = due_delivery(*job, link_->time_ms());
  if (!next) return std::nullopt;
  *delivery = *std::move(next);
  return 0;
}

}  // namespace xce::sched
