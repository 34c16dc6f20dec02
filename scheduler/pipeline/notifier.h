// Sends the mail and calls the webhook of jobs that have ended.
//
// The controllers keep the list of notifications that are due. A scheduler takes one from it by a
// replicated write, which succeeds once, and sends it then: so no failover of the controllers repeats
// or loses it. A scheduler that is killed between the two steps loses it.
// Each user has one under way at a time, so that a webhook that hangs delays only its own user.
#ifndef XCE_SCHEDULER_PIPELINE_NOTIFIER_H_
#define XCE_SCHEDULER_PIPELINE_NOTIFIER_H_

#include <chrono>
#include <condition_variable>
#include <future>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "libxce/base/log.h"
#include "libxce/client/link.h"
#include "scheduler/pipeline/scheduler_session.h"

namespace xce::sched {

struct NotifierOptions {
  std::string sendmail = "/usr/sbin/sendmail";
  // What jobs may name: "NAME=URL", or a URL that stands for all URLs below it.
  std::vector<std::string> webhooks;
  int most_an_hour = 1000;  // of one user
};

// The URL of a job's webhook; "": none of `allowed` (NotifierOptions::webhooks) permits it.
std::string webhook_url(const std::string& webhook, const std::vector<std::string>& allowed);

class Notifier {
 public:
  // link and session must outlive it.
  Notifier(client::Link* link, const SchedulerSession* session, NotifierOptions options, LogFn log);

  // Works until stop(), and then finishes what it has taken. Call on one thread.
  void run();
  // Any thread:
  void stop();  // waits up to 10 s for the notifications under way, which need the link
  void wake();  // a notification may be due

 private:
  bool rest(std::chrono::milliseconds time, bool until_woken);  // false: stopped
  void start_due();
  void notify(const Job& job);
  bool charge(const std::string& user);  // false: over the budget of this hour
  bool take(JobId job, const std::string& failure);

  client::Link* const link_;
  const SchedulerSession* const session_;
  const NotifierOptions options_;
  const LogFn log_;

  std::map<std::string, std::future<void>> sending_;  // of run()'s thread, by user

  std::mutex mutex_;  // guards the rest
  std::condition_variable changed_;
  bool stop_ = false, given_up_ = false, woken_ = false;
  int under_way_ = 0;
  std::map<std::string, int> sent_;  // by user
  std::chrono::steady_clock::time_point sent_since_;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_PIPELINE_NOTIFIER_H_
