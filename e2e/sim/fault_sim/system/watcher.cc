#include "e2e/sim/fault_sim/system/watcher.h"

#include <variant>

namespace xce::sim {

Watcher::Watcher(Scene* scene, const std::string& user)
    : scene_(*scene), user_(user), clock_(&scene->world), process_(&scene->world, &clock_) {
  process_.spawn([this] {
    if (process_.ending()) return;
    UserClient session(&scene_.clients, &process_, kLoginHost, identity_of(user_.user),
                       kCommandDeadlineMs);
    client::ContextLink link(session.context());
    client::Reflector reflector(&link, this, /*hello_ms=*/2000);
    link.attach(&reflector);
    link_ = &link;
    reflector_ = &reflector;
    reflector.run();
    reflector_ = nullptr;
  });
}

Watcher::~Watcher() {
  process_.end([this] {
    if (reflector_ != nullptr) reflector_->stop();
  });
}

JobId Watcher::outdated_job() const {
  for (const auto& [id, job] : scene_.history.jobs) {
    const JobSpec& spec = job.record.spec;
    if (!scene_.rights.back().sees_job(user_, spec.user, spec.account)) continue;
    const auto copy = jobs_.find(id);
    if (copy == jobs_.end() || copy->second.state != job.record.state) return id;
  }
  return 0;
}

int Watcher::hello(bool* joined) {
  xce_hello_t answer = {};
  const int status = link_->hello(&answer, 0);
  *joined = answer.joined;
  return status;
}

int Watcher::join(Index* revision) {
  Result joined;
  const int status = link_->write(Join{Role::kUser, {}, 0, 0}, &joined);
  *revision = joined.revision;
  return status;
}

int Watcher::take_state(Index /*from*/) {
  JobFilter filter;
  do {
    client::JobPage page;
    if (const int status = link_->jobs(filter, &page); status < 0) return status;
    for (const Job& record : page.jobs) take(record);
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  return 0;
}

void Watcher::event(Index /*revision*/, Push push) {
  const auto* const change = std::get_if<Event>(&push);
  if (const auto* const record = change == nullptr ? nullptr : std::get_if<Job>(change))
    take(*record);
}

// Of two copies, the one with the higher index is newer.
void Watcher::take(const Job& record) {
  for (JobId id = record.id; id < record.id + record.tasks; ++id) {
    Copy& copy = jobs_[id];
    if (record.modify_index == copy.modify_index && record.state != copy.state)
      scene_.findings.broken(Rule::kEvents, "job ", id, " has two states at index ",
                             record.modify_index);
    if (record.modify_index > copy.modify_index) copy = {record.modify_index, record.state};
  }
}

}  // namespace xce::sim
