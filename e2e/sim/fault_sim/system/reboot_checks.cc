#include "e2e/sim/fault_sim/system/reboot_checks.h"

#include <algorithm>
#include <variant>

namespace xce::sim {

void RebootChecks::applied(const Entry& entry, const state::Applied& applied) {
  for (size_t i = 0; i < entry.commands.size(); ++i) {
    const auto* const control = std::get_if<HostControl>(&entry.commands[i].op);
    if (control == nullptr || control->action != HostAction::kReboot ||
        applied.results[i].status != 0 ||
        std::count(applied.repeated.begin(), applied.repeated.end(), i) != 0)
      continue;
    for (const auto& [name, machine] : scene_.hosts)
      if (control->all || control->name == name) ++requests_[name];
  }
  for (const Event& event : applied.events) {
    const auto* const host = std::get_if<Host>(&event);
    const auto* const removed = std::get_if<HostRemoved>(&event);
    if (host == nullptr && removed == nullptr) continue;
    if (host != nullptr && host->reboot->issued())
      check_issued(*host);
    else if (const auto trouble =
                 troubles_.extract(host != nullptr ? host->attrs.name : removed->name))
      scene_.troubles.end(trouble.mapped());
  }
}

void RebootChecks::check_issued(const Host& host) {
  const std::string& name = host.attrs.name;
  if (host.state != HostState::kDrained || host.running_jobs != 0)
    scene_.findings.broken(Rule::kReboot, name, " is ", name_of(host.state), " with ",
                           host.running_jobs, " jobs during its reboot");
  if (host.reboot->order != scene_.state.applied()) return;
  uint32_t away = 0;
  for (const auto& [other_name, other] : scene_.state.hosts())
    if (!other.reboot.empty() && !other.reboot->waiting()) ++away;
  if (away > reboots_at_once(scene_.setup))
    scene_.findings.broken(Rule::kReboot, away, " hosts are out of service for reboots");
  if (troubles_.count(name) == 0)
    troubles_[name] = scene_.troubles.begin(Trouble::kRebooting, name);
}

void RebootChecks::check_idle(const std::string& host) {
  for (const auto& [id, job] : scene_.history.jobs)
    for (const auto& [number, attempt] : job.attempts)
      for (const Execution& execution : attempt.executions)
        if (execution.alive() && execution.host == host &&
            !scene_.troubles.any(Trouble::kDamage, host, execution.started))
          scene_.findings.broken(Rule::kReboot, host, " reboots under ", attempt.name());
}

std::string RebootChecks::run_program(const std::string& host, Index order,
                                      const std::string& boot_id) {
  scene_.world.tell(absl::StrCat(host, " runs its reboot program for order ", order));
  check_idle(host);
  boots_[host].insert(boot_id);
  if (boots_[host].size() > requests_[host])
    scene_.findings.broken(Rule::kReboot, host, " reboots more often than was requested");
  Random random = scene_.world.random().fork();
  if (scene_.peace || random.one_in(6)) return "exit code 1";
  if (random.one_in(6)) return "";
  scene_.world.after(0, [this, host, duration = fault_duration(scene_.setup, random)] {
    faults_.power_cycle(host, duration);
  });
  return "";
}

}  // namespace xce::sim
