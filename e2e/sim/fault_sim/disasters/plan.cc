#include "e2e/sim/fault_sim/disasters/plan.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/world.h"

namespace xce::sim::disasters {
namespace {

constexpr uint64_t kFirstAct = 2 * kSecond;  // the hosts have joined by then

class Planner {
 public:
  Planner(Random* random, Plan* plan)
      : random_(*random), plan_(*plan), end_(random->between(25, 60) * kSecond) {}

  // Adds between `least` and `most` acts at any time.
  void scatter(Act act, uint64_t least, uint64_t most) {
    for (uint64_t left = random_.between(least, most); left > 0; --left)
      add(act, random_.between(kFirstAct, end_));
  }

  void add_requests() {
    for (uint64_t left = random_.between(2, 5); left > 0; --left)
      add(Act::kSubmit, random_.between(kFirstAct, 2 * kFirstAct));
    scatter(Act::kSubmit, 4, 16);
    scatter(Act::kSignal, 0, 12);
    scatter(Act::kKill, 0, 2);
    scatter(Act::kRequeue, 0, 6);
    if (random_.one_in(2)) scatter(Act::kChangeSetting, 2, 8);
  }

  void add_restores() {
    uint64_t time = random_.between(kFirstAct + kSecond, end_ / 2);
    add(Act::kBackUp, time);
    for (uint64_t left = random_.between(1, 3); left > 0; --left) {
      time += random_.between(kSecond, 15 * kSecond);
      add(Act::kRestore, time);
      time += 4 * kSecond;
      add(Act::kSubmit, time + random_.below(4 * kSecond));
    }
    scatter(Act::kBackUp, 0, 2);
  }

 private:
  void add(Act act, uint64_t time) { plan_.acts.push_back({time, act, random_.next()}); }

  Random& random_;
  Plan& plan_;
  const uint64_t end_;
};

bool has_any(const Plan& plan, const std::set<Act>& kinds) {
  return std::any_of(plan.acts.begin(), plan.acts.end(),
                     [&kinds](const PlannedAct& each) { return kinds.count(each.act) != 0; });
}

// The restore brings back attempts that the lost cluster has replaced while their host was away.
void replace_faults_by_cut_off_host(Random& random, Plan* plan) {
  std::vector<PlannedAct>& acts = plan->acts;
  const auto is_no_request = [](const PlannedAct& each) { return each.act >= Act::kBackUp; };
  acts.erase(std::remove_if(acts.begin(), acts.end(), is_no_request), acts.end());
  plan->lease_ms = 12'000;
  plan->all_requeue = true;
  const uint64_t time = random.between(2 * kFirstAct, 5 * kFirstAct);
  for (int i = 0; i < 6; ++i) acts.push_back({time - kSecond, Act::kSubmit, random.next()});
  acts.push_back({time, Act::kBackUp, random.next()});
  acts.push_back({time + kSecond, Act::kCutOffHost, random.next()});
  acts.push_back({time + kCutOffTime, Act::kRestore, random.next()});
}

}  // namespace

std::string Plan::describe() const {
  return absl::StrCat("controllers=", controllers, " schedulers=", schedulers, " hosts=", hosts,
                      " cpus=", cpus, " lease=", lease_ms, "ms", site_programs ? " epilog" : "");
}

Plan make_plan(Random random) {
  Plan plan;
  plan.controllers = random.one_in(2) ? 1 : 3;
  plan.schedulers = static_cast<int>(random.between(1, 2));
  plan.hosts = static_cast<int>(random.between(1, 3));
  plan.cpus = static_cast<uint32_t>(random.between(2, 6));
  plan.lease_ms = random.one_in(2) ? 12'000 : 30'000;
  plan.site_programs = random.one_in(3);
  plan.checks_history = random.one_in(10);
  plan.calendars = random.one_in(3);
  plan.dependencies = random.one_in(2);

  Planner planner(&random, &plan);
  planner.add_requests();
  // Each run has one main kind of disaster, and sometimes others.
  const uint64_t main = random.below(8);
  const auto has = [&](bool is_main) { return is_main || random.one_in(6); };
  if (has(main < 4)) planner.add_restores();
  if (has(main == 4)) planner.scatter(Act::kEmptyDisks, 1, 2);
  if (has(main == 5)) planner.scatter(Act::kStepClock, 1, 3);
  if (has(main == 6)) planner.scatter(Act::kMoveDataDirectory, 1, 2);
  const bool changes_resources = has(main == 7);
  if (changes_resources) planner.scatter(Act::kChangeResources, 1, 4);
  plan.gpus = changes_resources || random.one_in(3);
  if (random.one_in(2)) planner.scatter(Act::kRestartDaemon, 1, 5);
  if (main < 2) planner.scatter(Act::kRaiseTimeLimit, 1, 4);
  if (main == 5) planner.scatter(Act::kChangeTokens, 4, 16);
  // A restore would bring back the old name, and other faults find their host by its name.
  const bool renames =
      random.one_in(2) && !has_any(plan, {Act::kRestore, Act::kEmptyDisks, Act::kChangeResources});
  if (renames)
    planner.scatter(Act::kRenameHost, 1, 2);
  else if (plan.controllers == 3 && random.one_in(2))
    planner.scatter(Act::kLoseTwoDisks, 1, 2);
  if (plan.hosts > 1 && random.one_in(4)) replace_faults_by_cut_off_host(random, &plan);
  std::stable_sort(plan.acts.begin(), plan.acts.end(),
                   [](const PlannedAct& a, const PlannedAct& b) { return a.time < b.time; });
  return plan;
}

}  // namespace xce::sim::disasters
