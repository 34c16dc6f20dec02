#include "scheduler/pipeline/questions.h"

#include <xce/errnox.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "model/access/privacy.h"
#include "model/codes/access.h"
#include "model/codes/jobs.h"
#include "model/codes/scheduler.h"
#include "model/configuration/records.h"
#include "model/json/json.h"
#include "scheduler/pipeline/job_questions.h"
#include "scheduler/policy/order/order.h"

namespace xce::sched {
namespace {

constexpr size_t kMostWaiting = 1000, kMostWaitingPerUser = 100;
constexpr size_t kMostRows = 4000;  // of an answer, which has at most 1 MiB
constexpr int kRest = 4;            // times what the last answer took
constexpr auto kLongestRest = std::chrono::milliseconds(500);
constexpr size_t kMostShareBytes = 900 << 10;
constexpr char kTry[] = "try ", kWhy[] = "why ", kSharesAfter[] = "shares after ";

// Equal questions share an answer, or many sshare commands at once would all time out.
bool are_equal(const SchedAdmin& a, const SchedAdmin& b) {
  if (a.command != b.command) return false;
  if (!a.viewer.is_restricted() && !b.viewer.is_restricted()) return true;
  return a.viewer.user == b.viewer.user && settings_hash(a.viewer) == settings_hash(b.viewer);
}

// Keeps the order of both lists, and references to their elements.
template <typename Predicate>
std::list<SchedAdmin> extract_if(std::list<SchedAdmin>* from, Predicate is_wanted) {
  std::list<SchedAdmin> extracted;
  for (auto next = from->begin(); next != from->end();)
    if (const auto one = next++; is_wanted(*one)) extracted.splice(extracted.end(), *from, one);
  return extracted;
}

std::string cursor_of(const ShareRow& row) {
  return json_text(Json::array({row.account, row.user}));
}

template <typename Number>
Json by_factor(Number age, Number size, Number fair_share, Number qos, Number queue) {
  return Json{{"age", age}, {"size", size}, {"fair_share", fair_share}, {"qos", qos}, {"queue", queue}};
}

double rounded(double factor) { return std::round(factor * 1e12) / 1e12; }

}  // namespace

Questions::Questions(client::Link* link, SharedView* shared, const EstimateLimits& limits,
                     Clock now_ms, std::function<std::string()> status)
    : link_(link),
      shared_(shared),
      limits_(limits),
      now_ms_(std::move(now_ms)),
      status_(std::move(status)) {}

void Questions::ask(SchedAdmin question) {
  const std::lock_guard<std::mutex> lock(mutex_);
  size_t of_user = 0;
  for (const SchedAdmin& other : waiting_) of_user += other.viewer.user == question.viewer.user;
  if (of_user >= kMostWaitingPerUser || waiting_.size() >= kMostWaiting) return;
  waiting_.push_back(std::move(question));
  changed_.notify_all();
}

void Questions::set_view_complete(bool is_complete) {
  const std::lock_guard<std::mutex> lock(mutex_);
  is_view_complete_ = is_complete;
  changed_.notify_all();
}

void Questions::stop() {
  const std::lock_guard<std::mutex> lock(mutex_);
  stopped_ = true;
  changed_.notify_all();
}

std::list<SchedAdmin> Questions::take_turn(const std::string& last_user) {
  std::unique_lock<std::mutex> lock(mutex_);
  const auto first_answerable = [this] {
    return std::find_if(waiting_.begin(), waiting_.end(), [this](const SchedAdmin& question) {
      return is_view_complete_ || question.command == "status";
    });
  };
  changed_.wait(lock, [&] { return stopped_ || first_answerable() != waiting_.end(); });
  if (stopped_) return {};
  waiting_.splice(waiting_.end(), extract_if(&waiting_, [&](const SchedAdmin& question) {
                    return question.viewer.user == last_user;
                  }));
  const SchedAdmin& first = *first_answerable();
  return extract_if(&waiting_, [&](const SchedAdmin& other) { return are_equal(first, other); });
}

void Questions::run() {
  for (std::string last_user;;) {
    const std::list<SchedAdmin> equal = take_turn(last_user);
    if (equal.empty()) return;
    last_user = equal.front().viewer.user;
    const auto began = std::chrono::steady_clock::now();
    OutputChunk reply;
    answer(equal.front(), &reply);
    const std::chrono::nanoseconds took = std::chrono::steady_clock::now() - began;
    for (const SchedAdmin& question : equal) {
      reply.query_id = question.query_id;
      link_->answer_output(reply);
    }
    std::this_thread::sleep_for(std::min<std::chrono::nanoseconds>(kRest * took, kLongestRest));
  }
}

void Questions::answer(const SchedAdmin& question, OutputChunk* reply) {
  const std::string& command = question.command;
  const Viewer& viewer = question.viewer;
  try {
    if (command == "status")
      reply->data = status_();
    else if (command == "priorities")
      reply->data = priorities(viewer);
    else if (command == "statistics" && statistics_ != nullptr)
      reply->data = statistics_->json();
    else if (command == "plan" && plan_ != nullptr)
      reply->data = plan(viewer);
    else if (command == "shares")
      reply->data = shares(viewer, "");
    else if (absl::StartsWith(command, kSharesAfter))
      reply->data = shares(viewer, command.substr(sizeof kSharesAfter - 1));
    else if (absl::StartsWith(command, kTry))
      reply->data = answer_try(shared_, now_ms_(), limits_, command.substr(sizeof kTry - 1));
    else if (absl::StartsWith(command, kWhy))
      reply->data =
          answer_why(shared_, now_ms_(), limits_, viewer, command.substr(sizeof kWhy - 1));
    else
      throw BadRequest(code::kUnknownSchedulerCommand());
  } catch (const BadRequest& e) {
    const bool denied = e.reason().is(code::kHiddenJobDenied);
    reply->status = denied ? E_XCE_PERM : E_XCE_INVALID;
    reply->message = e.reason();
  }
}

std::string Questions::plan(const Viewer& viewer) {
  std::vector<PlannedStart> starts = plan_->starts();
  if (viewer.hides_jobs) {
    shared_->call([&] {
      const auto is_hidden = [&](const PlannedStart& start) {
        const JobRecord* const job = shared_->view.find(start.job);
        return job == nullptr || !sees_job(shared_->view, viewer, job->key);
      };
      starts.erase(std::remove_if(starts.begin(), starts.end(), is_hidden), starts.end());
    });
  }
  return plan_json(starts);
}

std::string Questions::priorities(const Viewer& viewer) {
  const int64_t now_ms = now_ms_();
  Json jobs = Json::array();
  bool more;
  PriorityWeights weights;
  shared_->call([&] {
    const View& view = shared_->view;
    weights = view.order().weights;
    const size_t most = weights.any() ? kMostRows / 2 : kMostRows;  // the rows are longer
    const std::vector<InLine> line = first_in_line(view, now_ms, most + 1);
    const std::map<Member, double> shares = fair_shares(view, now_ms);
    more = line.size() > most;
    for (size_t i = 0; i < std::min(line.size(), most); ++i) {
      const ClassKey& key = *line[i].key;
      if (!sees_job(view, viewer, key)) continue;
      const auto share = shares.find({key.user, key.account});
      const bool has_share = share != shares.end() &&
                             authz::sees_usage(viewer, view.name(key.account), view.name(key.user));
      const Queue* const queue = view.queue(key.queue);
      const Qos* const qos = view.rules().qos(key.qos);
      jobs.push_back(Json{{"id", line[i].id},
                          {"tasks", line[i].tasks},
                          {"user", view.name(key.user)},
                          {"account", view.name(key.account)},
                          {"queue", view.name(key.queue)},
                          {"qos", view.name(key.qos)},
                          {"queue_priority", queue == nullptr ? 0 : queue->priority},
                          {"qos_priority", qos == nullptr ? 0 : qos->priority},
                          {"priority", -key.negated_priority},
                          {"fair_share", has_share ? share->second : 1}});
      if (!weights.any()) continue;
      const Factors& part = line[i].factors;
      jobs.back()["weighted_priority"] = -line[i].standing.negated_priority;
      jobs.back()["factors"] = by_factor(rounded(part.age), rounded(part.size), rounded(part.fair_share), rounded(part.qos), rounded(part.queue));
    }
  });
  Json answer{{"jobs", std::move(jobs)}, {"more", more}};
  if (weights.any())
    answer["weights"] = by_factor(weights.age, weights.size, weights.fair_share, weights.qos, weights.queue);
  return json_text(answer);
}

std::string Questions::shares(const Viewer& viewer, const std::string& after) {
  const int64_t now_ms = now_ms_();
  std::vector<ShareRow> rows;
  std::map<std::pair<std::string, std::string>, double> fair;  // by user and account
  shared_->call([&] {
    const View& view = shared_->view;
    rows = share_rows(view, now_ms);
    for (const auto& [who, share] : fair_shares(view, now_ms))
      fair[{view.name(who.user), view.name(who.account)}] = share;
  });
  const auto is_hidden = [&viewer](const ShareRow& row) {
    const bool is_root = row.account.empty() && row.user.empty();
    return !is_root && !authz::sees_usage(viewer, row.account, row.user);
  };
  rows.erase(std::remove_if(rows.begin(), rows.end(), is_hidden), rows.end());
  size_t i = 0, bytes = 0;
  if (!after.empty()) {
    while (i < rows.size() && cursor_of(rows[i]) != after) ++i;
    if (i++ == rows.size()) throw BadRequest(code::kShareListingChanged());
  }
  Json out = Json::array();
  for (; i < rows.size() && out.size() < kMostRows && bytes < kMostShareBytes; ++i) {
    const ShareRow& row = rows[i];
    const auto share = fair.find({row.user, row.account});
    out.push_back(Json{{"account", row.account},
                       {"user", row.user},
                       {"parent", row.parent},
                       {"shares", row.shares},
                       {"share", row.share},
                       {"used_cpu_s", row.used_cpu_s},
                       {"used", row.used},
                       {"fair_share", share == fair.end() ? Json() : Json(share->second)}});
    if (row.parent_shares) out.back()["parent_shares"] = true;
    bytes += json_text(out.back()).size() + 1;
  }
  Json page{{"shares", std::move(out)}, {"more", i < rows.size()}};
  if (i < rows.size()) page["next"] = cursor_of(rows[i - 1]);
  return json_text(page);
}

}  // namespace xce::sched
