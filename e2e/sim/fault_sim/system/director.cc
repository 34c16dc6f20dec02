#include "e2e/sim/fault_sim/system/director.h"

#include <algorithm>

#include "e2e/sim/fault_sim/system/requests.h"

namespace xce::sim {
namespace {

// Whether a request or fault of this kind is likely to have an effect on the job.
bool suits(EventKind kind, const Job& job) {
  switch (kind) {
    case EventKind::kRelease: return job.state == JobState::kHeld;
    case EventKind::kJobSettings: return is_waiting(job.state);
    case EventKind::kResume: return job.desired == Desired::kSuspend;
    case EventKind::kRequeue:
    case EventKind::kRequeueHold: return !is_waiting(job.state);
    case EventKind::kSignal:
    case EventKind::kSuspend:
    case EventKind::kPoolHost:
    case EventKind::kReclaim:
    case EventKind::kStep: return has_hosts(job.state);
    case EventKind::kCannotLaunch: return is_waiting(job.state);
    case EventKind::kGpuFault:
      return has_hosts(job.state) &&
             (!job.spec.gres.empty() || !job.spec.options->total_gpus.empty());
    default: return group_of(kind) == EventGroup::kHostFault ? has_hosts(job.state) : true;
  }
}

Sender choose_sender(EventKind kind, Random& random) {
  const uint64_t choice = random.below(10);
  if (choice == 0) return Sender::kOtherUser;
  if (kind == EventKind::kSubmit || kind == EventKind::kSubmitTwice)
    return choice == 1 ? Sender::kAdministrator : Sender::kOwner;
  if (kind == EventKind::kRead && choice > 5) return Sender::kOtherUser;
  if (group_of(kind) == EventGroup::kAdminRequest)
    return choice == 1 ? Sender::kOwner : Sender::kAdministrator;
  return choice < 4 ? Sender::kAdministrator : Sender::kOwner;
}

// In a role run. `usual` is the user who would send the request in another run.
std::string choose_user(const Scene& scene, EventKind kind, Random& random, std::string usual) {
  const bool is_new = group_of(kind) == EventGroup::kAccessRequest;
  if (is_new && random.below(10) < (kind == EventKind::kRole ? 7 : 2)) return kAdministrator;
  if (!is_new && random.one_in(2)) return usual;
  const SiteRole wanted =
      group_of(kind) == EventGroup::kAdminRequest ? SiteRole::kOperator : SiteRole::kCoordinator;
  for (int tries = kind == EventKind::kDelegation ? 6 : 2; tries > 0; --tries) {
    usual = one_of(random, kPeople);
    if (scene.rights.back().role_of(Subject(usual)) == wanted) break;
  }
  return usual;
}

}  // namespace

void Director::schedule(const Plan& plan, const RunOptions& options) {
  options_ = &options;
  for (const Burst& burst : plan.bursts) {
    if (std::none_of(burst.events.begin(), burst.events.end(),
                     [&](const PlannedEvent& event) { return options.includes(event.number); }))
      continue;
    scene_.world.at(burst.time, [this, &burst] {
      if (burst.moment != Moment::kNone) return waiting_.push_back(&burst);
      start(burst, choose_job(burst.seed, burst.events[0].kind));
    });
  }
}

void Director::reached(Moment moment, JobId job) {
  const auto next = std::find_if(waiting_.begin(), waiting_.end(),
                                 [moment](const Burst* burst) { return burst->moment == moment; });
  if (next == waiting_.end()) return;
  start(**next, job);
  waiting_.erase(next);
}

uint64_t Director::stop() {
  waiting_.clear();
  return last_event_;
}

void Director::start(const Burst& burst, JobId job) {
  for (const PlannedEvent& event : burst.events) {
    if (!options_->includes(event.number)) continue;
    scene_.world.after(event.delay, [this, &event, job] { perform(event, job); });
    last_event_ = std::max(last_event_, scene_.world.now() + event.delay);
  }
}

// The choice depends on the jobs' names, so it rarely changes when other jobs are left out.
JobId Director::choose_job(uint64_t seed, EventKind kind) const {
  JobId chosen = 0;
  std::pair<bool, uint64_t> best;
  for (const auto& [id, job] : scene_.history.jobs) {
    uint64_t mixed = seed + job.record.array_index;
    for (const char letter : job.record.spec.name) mixed = mixed * 131 + letter;
    const std::pair rank(suits(kind, job.record), Random(mixed).next());
    if (rank < best) continue;
    best = rank;
    chosen = id;
  }
  return chosen;
}

void Director::narrate(size_t line, const std::string& what) {
  if (what.empty()) return scene_.report.story[line].clear();
  scene_.world.tell(what);
  scene_.report.story[line] += what;
}

void Director::perform(const PlannedEvent& event, JobId job) {
  const size_t line = scene_.report.story.size();
  scene_.report.story.push_back(scene_.world.stamped(""));
  Random random(event.seed);
  switch (group_of(event.kind)) {
    case EventGroup::kHostFault: return narrate(line, host_faults_.cause(event.kind, random, job));
    case EventGroup::kClusterFault: return narrate(line, cluster_faults_.cause(event.kind, random));
    case EventGroup::kCloudFault: return narrate(line, cloud_->cause(event.kind, random, job));
    default: login_.spawn([this, &event, job, line] { send(event, job, line); });
  }
}

void Director::send(const PlannedEvent& event, JobId job, size_t line) {
  Random random(event.seed);
  const Sender sender = choose_sender(event.kind, random);
  std::string user = one_of(random, kJobOwners);
  const bool submits = event.kind == EventKind::kSubmit || event.kind == EventKind::kSubmitTwice;
  if (const Job* const record = scene_.state.job(job); record != nullptr && !submits) {
    const bool is_first = record->spec.user == kJobOwners[0];
    user = sender == Sender::kOwner ? record->spec.user : kJobOwners[is_first ? 1 : 0];
  }
  if (sender == Sender::kAdministrator) user = kAdministrator;
  if (scene_.setup.has_roles && !submits) user = choose_user(scene_, event.kind, random, user);
  UserClient client(&scene_.clients, &login_, kLoginHost, identity_of(user), kCommandDeadlineMs);
  Caller caller{scene_, client, random, job};
  const std::string what = send_request(caller, event.kind, sender);
  narrate(line, what.empty() ? "" : absl::StrCat(user, ": ", what));
}

}  // namespace xce::sim
