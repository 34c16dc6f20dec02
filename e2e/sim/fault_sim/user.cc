#include "e2e/sim/fault_sim/user.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "xce/errnox.h"

namespace xce::sim {
namespace {

constexpr HostId kFirstUserHost = 100;
constexpr int kDeadlineMs = 4000;

}  // namespace

User::User(World* world, Clients* clients, Oracle* oracle, Gossip* gossip, int number)
    : oracle_(oracle),
      gossip_(gossip),
      number_(number),
      random_(world->random().fork()),
      clock_(world),
      process_(world, &clock_) {
  process_.enter([&] {
    client_.emplace(clients, &process_, kFirstUserHost + number,
                    user_named(absl::StrCat("u", number), 1000 + number), kDeadlineMs);
  });
}

User::~User() {
  stopped_ = true;
  process_.end();
}

void User::start(int width, uint64_t pause) {
  stopped_ = false;
  for (int i = 0; i < width; ++i) {
    process_.spawn([this, pause] {
      for (;;) {
        Process::sleep(random_.between(1, 2 * pause));
        if (stopped_) return;
        ++under_way_;
        if (act()) ++done_;
        --under_way_;
      }
    });
  }
}

bool User::act() {
  const uint64_t choice = random_.below(10);
  return choice < 4 ? submit() : choice < 6 ? control() : choice == 6 ? list() : info();
}

bool User::submit() {
  JobSpec spec;
  spec.name = absl::StrCat("u", number_, "-", ++submissions_);
  auto body = std::make_shared<JobBody>();
  body->args = {"/bin/true", std::string(random_.one_in(8) ? 2000 : 20, 'x')};
  spec.body = std::move(body);
  spec.cpus = 1 + static_cast<uint32_t>(random_.below(2));
  spec.hold = random_.one_in(6);
  spec.requeue = random_.one_in(2);
  if (random_.one_in(3)) {
    // Some keys are new, some an earlier submission's.
    if (random_.one_in(2)) ++gossip_->keys;
    spec.submit_key = absl::StrCat("key-", random_.below(gossip_->keys + 1));
    spec.name = absl::StrCat("u", number_, "-", spec.submit_key);
    submissions_--;
  }
  Result result;
  if (client::write(client_->context(), spec, &result) < 0) return false;
  gossip_->jobs.push_back(result.job);
  return true;
}

bool User::control() {
  JobControl control;
  if (gossip_->jobs.empty()) return false;
  control.ids = {gossip_->jobs[random_.below(gossip_->jobs.size())]};
  constexpr JobAction kActions[] = {JobAction::kKill,    JobAction::kHold,   JobAction::kRelease,
                                    JobAction::kSuspend, JobAction::kResume, JobAction::kRequeue};
  control.action = kActions[random_.below(6)];
  if (control.action == JobAction::kKill && random_.one_in(3)) control.signal = 10;
  return client::write(client_->context(), control) >= 0;
}

bool User::list() {
  JobFilter filter;
  filter.limit = 20;
  client::JobPage page;
  return client::jobs(client_->context(), filter, &page) >= 0;
}

bool User::info() {
  if (gossip_->jobs.empty()) return false;
  const JobId id = gossip_->jobs[random_.below(gossip_->jobs.size())];
  client::JobPage page;
  const int status = client::job(client_->context(), id, &page);
  if (status == -E_XCE_NOENT) oracle_->not_found(id, true);
  return status >= 0 || status == -E_XCE_NOENT;
}

std::shared_ptr<const bool> User::write_once() {
  const auto written = std::make_shared<bool>(false);
  ++under_way_;
  process_.spawn([this, written] {
    while (!submit())
      if (process_.ending()) return;
    *written = true;
    --under_way_;
  });
  return written;
}

void User::probe(bool* answered) {
  ++under_way_;
  process_.spawn([this, answered] {
    std::vector<Queue> queues;
    while (client::queues(client_->context(), &queues) < 0)
      if (process_.ending()) return;
    *answered = true;
    --under_way_;
  });
}

}  // namespace xce::sim
