#include "model/configuration/records.h"

#include "model/accounting/inheritance.h"

namespace xce {
namespace {

std::string queue_key(const std::string& name) { return "queue " + name; }
std::string qos_key(const std::string& name) { return "qos " + name; }

}  // namespace

std::string record_key(const Queue& queue) { return queue_key(queue.name); }
std::string record_key(const Association& association) {
  return association_key(association.account, association.user);
}
std::string record_key(const Qos& qos) { return qos_key(qos.name); }
std::string record_key(const License& license) { return "license " + license.name; }
std::string record_key(const LimitControl& limits) {
  if (limits.user.empty()) return "limits of each user";
  return limits.user == "*" ? "limits of all users" : "limits of user " + limits.user;
}
std::string record_key(const Reservation& reservation) { return "reservation " + reservation.name; }
std::string record_key(const Topology& /*topology*/) { return "topology"; }
std::string record_key(const Pool& pool) { return "pool " + pool.name; }

std::vector<Reference> references_of(const Queue& queue) {
  if (queue.limits_qos.empty()) return {};
  return {{"limits_qos", qos_key(queue.limits_qos)}};
}

std::vector<Reference> references_of(const Association& association) {
  std::vector<Reference> references;
  if (!association.user.empty())
    references.push_back({"account", association_key(association.account)});
  if (!association.parent.empty())
    references.push_back({"parent", association_key(association.parent)});
  if (!association.default_qos.empty())
    references.push_back({"default_qos", qos_key(association.default_qos)});
  for (const std::string& qos : association.qos) references.push_back({"qos", qos_key(qos)});
  return references;
}

std::vector<Reference> references_of(const Qos& qos) {
  std::vector<Reference> references;
  references.reserve(qos.preempts.size());
  for (const std::string& other : qos.preempts) references.push_back({"preempts", qos_key(other)});
  return references;
}

std::vector<Reference> references_of(const Reservation& reservation) {
  std::vector<Reference> references;
  references.reserve(reservation.queues.size());
  for (const std::string& queue : reservation.queues)
    references.push_back({"queues", queue_key(queue)});
  if (!reservation.hosts_from.empty())
    references.push_back({"hosts_from", queue_key(reservation.hosts_from)});
  return references;
}

}  // namespace xce
