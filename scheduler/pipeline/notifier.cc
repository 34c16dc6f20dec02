#include "scheduler/pipeline/notifier.h"

#include <unistd.h>

#include <algorithm>
#include <optional>
#include <random>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/time/time.h"
#include "libxce/base/site_program.h"
#include "libxce/json/json.h"
#include "scheduler/pipeline/job_pages.h"

namespace xce::sched {
namespace {

using absl::StrCat;
using namespace std::chrono_literals;

constexpr size_t kMaxAtOnce = 16;  // users
constexpr uint32_t kPageRows = 1000;
constexpr auto kSendLimit = 60s;

struct Notification {
  std::string id;  // of this end of this job
  std::string subject, text;
  Json json;
  bool failed = false;
};

// What a user wrote must not begin a header of its own.
std::string one_line(std::string text) {
  std::replace_if(text.begin(), text.end(), absl::ascii_iscntrl, ' ');
  return text.substr(0, 200);
}

Notification of_job(const Job& job) {
  Notification out{StrCat("xce-", job.id, "-", job.end_ms)};
  out.failed = job.state != JobState::kCompleted;
  out.subject =
      StrCat("Job ", job.id, " (", one_line(job.spec.name), ") ended: ", name_of(job.state));
  if (!job.reason.empty()) out.text = StrCat("Reason:    ", job.reason, "\n");
  if (job.start_ms != 0 && !job.allocs.empty())
    absl::StrAppend(
        &out.text, "Exit code: ", job.exit_code,
        "\nRun time:  ", absl::FormatDuration(absl::Seconds((job.end_ms - job.start_ms) / 1000)),
        "\nHost:      ", job.allocs[0].host, "\nOutput:    ", job.stdout_file.get(), "\n");
  absl::StrAppend(&out.text, "\n'xce job ", job.id, "' tells more.\n");
  out.json = {{"text", out.subject}, {"job", json_of(job, false)}};
  return out;
}

// Nothing: the controllers cannot be asked now.
std::optional<Notification> of_array(client::Link* link, const Job& last, const LogFn& log) {
  JobFilter filter;
  filter.array_id = last.array_id;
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
  Notification out{StrCat("xce-", last.array_id, "-", last.end_ms)};
  std::vector<std::string> counts;
  for (const auto& [state, count] : tasks) {
    counts.push_back(StrCat(count, " ", name_of(state)));
    out.failed = out.failed || state != JobState::kCompleted;
  }
  out.subject = StrCat("Array ", last.array_id, " (", one_line(last.spec.name),
                       ") ended: ", absl::StrJoin(counts, ", "));
  out.text = StrCat("'xce job ", last.array_id, "' tells more.\n");
  out.json = {{"text", out.subject}, {"array", summary.json()}};
  return out;
}

// These give what has failed; "": nothing.
std::string run(std::vector<std::string> args, const std::string& input) {
  std::vector<std::string> env;  // with the site's proxy
  for (char** each = environ; *each != nullptr; ++each) env.emplace_back(*each);
  return run_site_command(std::move(args), input, std::move(env), kSendLimit).failure;
}

std::string send_mail(const std::string& sendmail, const Job& job, const Notification& what) {
  return run(
      {sendmail, "-t", "-i"},
      StrCat("To: ", job.spec.options->mail, "\nSubject: [XCE] ", what.subject, "\nMessage-ID: <",
             what.id, "@xce>\nAuto-Submitted: auto-generated\nMIME-Version: 1.0\n",
             "Content-Type: text/plain; charset=UTF-8\n\n", what.subject,
             "\n\nUser:      ", job.spec.user, "\n", what.text));
}

// The URL may hold a secret, so it is not in curl's arguments.
std::string call(const std::string& url, const Notification& what) {
  if (url.empty())
    return "this cluster does not allow it: an administrator can add it to the scheduler's "
           "--webhooks";
  const auto line = [](const char* option, const std::string& value) {
    return StrCat(option, " \"", absl::StrReplaceAll(value, {{"\\", "\\\\"}, {"\"", "\\\""}}),
                  "\"\n");
  };
  return run({"/usr/bin/curl", "--disable", "--silent", "--show-error", "--fail", "--globoff",
              "--proto", "=http,https", "--max-time", "10", "--retry", "3", "--retry-connrefused",
              "--output", "/dev/null", "--config", "-"},
             line("url", url) + line("header", "Content-Type: application/json") +
                 line("header", "Idempotency-Key: " + what.id) +
                 line("data-raw", json_text(what.json)));
}

}  // namespace

std::string webhook_url(const std::string& webhook, const std::vector<std::string>& allowed) {
  const auto is_url = [](const std::string& text) {
    return absl::StartsWith(text, "http://") || absl::StartsWith(text, "https://");
  };
  const bool climbs =
      absl::StrContains(webhook, "..") || absl::StrContains(absl::AsciiStrToLower(webhook), "%2e");
  for (const std::string& entry : allowed) {
    const size_t equals = entry.find('=');
    if (!is_url(entry)) {
      if (equals != entry.npos && entry.substr(0, equals) == webhook)
        return entry.substr(equals + 1);
    } else if (webhook == entry ||
               (!climbs && absl::StartsWith(webhook, entry.back() == '/' ? entry : entry + "/"))) {
      return webhook;
    }
  }
  return "";
}

Notifier::Notifier(client::Link* link, const SchedulerSession* session, NotifierOptions options,
                   LogFn log)
    : link_(link), session_(session), options_(std::move(options)), log_(std::move(log)) {}

void Notifier::stop() {
  std::unique_lock<std::mutex> lock(mutex_);
  stop_ = true;
  changed_.notify_all();
  changed_.wait_for(lock, 10s, [&] { return under_way_ == 0 || given_up_; });
  given_up_ = true;
  changed_.notify_all();
}

void Notifier::wake() {
  std::lock_guard<std::mutex> lock(mutex_);
  woken_ = true;
  changed_.notify_all();
}

bool Notifier::rest(std::chrono::milliseconds time, bool until_woken) {
  std::unique_lock<std::mutex> lock(mutex_);
  changed_.wait_for(lock, time, [&] { return stop_ || (until_woken && woken_); });
  if (until_woken) woken_ = false;
  return !stop_;
}

void Notifier::run() {
  while (rest(5s, true) && rest(100ms, false))  // ten lists a second at most
    if (session_->active()) start_due();
  sending_.clear();  // waits for them
}

void Notifier::start_due() {
  for (auto it = sending_.begin(); it != sending_.end();)
    it = it->second.wait_for(0s) == std::future_status::ready ? sending_.erase(it) : std::next(it);
  JobFilter due;
  due.to_notify = true;
  due.limit = kPageRows;
  std::map<std::string, std::vector<Job>> by_user;
  for (JobPages pages(link_, JobPages::Of::kState, due, log_); pages.more();) {
    std::vector<Job> page;
    if (pages.next(&page) < 0) return;
    for (Job& job : page) {
      if (!job.spec.options->notifies()) return;  // a controller of release 0.2 lists all jobs
      if (sending_.count(job.spec.user) == 0) by_user[job.spec.user].push_back(std::move(job));
    }
  }
  for (auto& [user, jobs] : by_user) {
    if (sending_.size() == kMaxAtOnce) return;
    sending_[user] = std::async(std::launch::async, [this, jobs = std::move(jobs)] {
      std::unique_lock<std::mutex> lock(mutex_);
      ++under_way_;
      for (size_t i = 0; i < jobs.size() && !stop_; ++i) {
        lock.unlock();
        notify(jobs[i]);
        lock.lock();
      }
      --under_way_;
      woken_ = true;
      changed_.notify_all();
    });
  }
}

bool Notifier::charge(const std::string& user) {
  std::lock_guard<std::mutex> lock(mutex_);
  if (const auto now = std::chrono::steady_clock::now(); now - sent_since_ > 1h) {
    sent_since_ = now;
    sent_.clear();
  }
  return ++sent_[user] <= options_.most_an_hour;
}

// Whether this scheduler has got it. The operation id makes a repetition get the first answer,
// however long the controllers were away.
bool Notifier::take(JobId job, const std::string& failure) {
  JobControl control{{job}, JobAction::kNotified};
  control.modify.comment = failure;
  control.modify_mask = failure.empty() ? 0 : bit_of(JobChange::comment);
  std::random_device random;
  const std::string key = StrCat("notify ", job, " ", random(), " ", random());
  while (true) {
    if (failure.empty()) link_->set_op_key(key);
    if (const int rc = link_->write(control); rc >= 0) return rc > 0;
    std::unique_lock<std::mutex> lock(mutex_);
    if (changed_.wait_for(lock, 1s, [&] { return given_up_; })) return false;
  }
}

void Notifier::notify(const Job& job) {
  const JobOptions& wanted = job.spec.options;
  const std::optional<Notification> what =
      job.array_id == 0 ? of_job(job) : of_array(link_, job, log_);
  if (!what || !take(job.id, "") || (wanted.notify_failure_only && !what->failed)) return;
  if (!charge(job.spec.user)) {
    take(job.id, StrCat("no notification: a user has ", options_.most_an_hour,
                        " an hour; an array needs only one"));
    return;
  }
  const auto report = [&](const char* which, const std::string& failure) {
    if (failure.empty()) return;
    log_(XCE_LOG_WARN, StrCat("job ", job.id, ": ", which, failure));
    take(job.id, which + failure);
  };
  if (!wanted.mail.empty())
    report("its mail was not sent: ", send_mail(options_.sendmail, job, *what));
  if (!wanted.webhook.empty())
    report("its webhook failed: ", call(webhook_url(wanted.webhook, options_.webhooks), *what));
}

}  // namespace xce::sched
