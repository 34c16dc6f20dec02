// The view's part that is about reservations.
#include "scheduler/policy/view.h"

namespace xce::sched {

void View::put_reservation(const Reservation& reservation) {
  const auto gone = gone_.find("reservation " + reservation.name);
  if (gone != gone_.end() && reservation.modify_index < gone->second) return;
  std::shared_ptr<HostReservation>& kept = reservations_[reservation.name];
  if (kept && reservation.modify_index < kept->modify_index) {
    kept->seen = seen_;
    return;
  }
  if (kept) hosts_.remove_reservation(*kept);
  kept = std::make_shared<HostReservation>();  // another one may be looked at elsewhere: estimate.h
  kept->name = reservation.name;
  kept->cpus = reservation.cpus;
  kept->start_ms = reservation.start_ms;
  kept->end_ms = reservation.end_ms;
  kept->hosts = reservation.hosts;
  for (const std::string& user : reservation.users) kept->users.push_back(intern(user));
  for (const std::string& queue : reservation.queues) kept->queues.push_back(intern(queue));
  for (const std::string& of : reservation.accounts) kept->accounts.push_back(intern(of));
  kept->modify_index = reservation.modify_index;
  kept->seen = seen_;
  hosts_.add_reservation(kept);
}

void View::remove_reservation(const std::string& name, Index revision) {
  if (retaking_) gone_["reservation " + name] = revision;
  if (const auto removed = reservations_.extract(name))
    hosts_.remove_reservation(*removed.mapped());
}

const HostReservation* View::reservation(const ClassKey& key) const {
  if (!key.terms || key.terms->reservation.empty()) return nullptr;
  const auto it = reservations_.find(key.terms->reservation);
  return it == reservations_.end() ? nullptr : it->second.get();
}

}  // namespace xce::sched
