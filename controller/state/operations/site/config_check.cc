#include "controller/state/operations/site/config_check.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "controller/state/operations/site/policies.h"
#include "controller/state/operations/site/pools.h"
#include "controller/state/operations/site/preemption_graph.h"
#include "controller/state/operations/site/preemption_rights.h"
#include "controller/state/operations/site/queues.h"
#include "controller/state/operations/site/reservation_overlaps.h"
#include "controller/state/operations/site/reservation_terms.h"
#include "controller/state/operations/site/reservations.h"
#include "model/accounting/inheritance.h"
#include "model/codes/pools.h"
#include "model/codes/racks.h"
#include "model/codes/site.h"
#include "model/configuration/records.h"
#include "model/types/reservation.h"

namespace xce::state {
namespace {

CodedText not_stored(const Queue& queue) { return code::kNoQueueToRemove(queue.name); }
CodedText not_stored(const Reservation& one) { return code::kNoReservationToRemove(one.name); }
CodedText not_stored(const LimitControl& limits) { return code::kNoLimitsToRemove(limits.user); }
CodedText not_stored(const Qos& qos) { return code::kNoQosToRemove(qos.name); }
CodedText not_stored(const License& license) { return code::kNoLicenseToRemove(license.name); }
CodedText not_stored(const Topology& /*topology*/) { return code::kTopologyNotDefined(); }
CodedText not_stored(const Pool& pool) { return code::kPoolNotDefined(pool.name); }
CodedText not_stored(const Association& of) {
  return of.user.empty() ? code::kNoAccountToRemove(of.account)
                         : code::kNoAssociationToRemove(of.account, of.user);
}

class ChangeCheck {
 public:
  ChangeCheck(const Tables& tables, const ConfigChange& change)
      : tables_(tables), change_(change) {}

  Result run() {
    index_change();
    check_counts();
    if (failed()) return refusal_;
    collect_accounts_and_qos();
    if (!change_.put.reservations.empty())
      hosts_of_put_pools_ = host_names_of_pools(tables_, change_.put.pools);
    each_record(change_.put, [this](const auto& record) {
      tables_.count_progress();
      if (!failed()) fail(record_key(record), check(record));
    });
    if (failed()) return refusal_;
    check_account_tree();
    check_removals();
    check_default_queue();
    check_default_accounts();
    check_overlaps();
    check_pools();
    return refusal_;
  }

 private:
  bool failed() const { return refusal_.status != 0; }
  // Keeps the first refusal.
  void fail(const std::string& key, Result result) {
    if (failed() || result.status == 0) return;
    refusal_ = std::move(result);
    const auto position = positions_.find(key);
    refusal_.count = position == positions_.end() ? 0 : position->second;
  }

  // Whether a stored record stays as it is.
  bool keeps(const std::string& key) const {
    tables_.count_progress();
    return positions_.count(key) == 0 && removed_.count(key) == 0;
  }
  bool will_have_queue(const std::string& name) const {
    Queue queue;
    queue.name = name;
    const std::string key = record_key(queue);
    return positions_.count(key) != 0 || (tables_.queues.count(name) != 0 && keeps(key));
  }

  void index_change() {
    uint32_t position = 0;
    each_record(change_.put, [&](const auto& record) {
      tables_.count_progress();
      const std::string key = record_key(record);
      if (!positions_.emplace(key, ++position).second)
        fail(key, refuse(code::kRecordDefinedTwice(key)));
    });
    each_record(change_.remove, [&](const auto& record) {
      const std::string key = record_key(record);
      if (positions_.count(key) != 0 || !removed_.insert(key).second)
        fail(key, refuse(code::kRecordChangedTwice(key)));
      if (!is_stored(record)) fail(key, refuse(not_stored(record)));
    });
  }

  bool is_stored(const Queue& queue) const { return tables_.queues.count(queue.name) != 0; }
  bool is_stored(const Reservation& one) const { return tables_.reservations.count(one.name) != 0; }
  bool is_stored(const LimitControl& limits) const {
    return limits.user.empty() || limits.user == kAllUsers ||
           tables_.limits.own().count(limits.user) != 0;
  }
  template <typename PolicyRecord>
  bool is_stored(const PolicyRecord& record) const {
    tables_.count_progress();
    return tables_.policies.find(record_key(record)) != nullptr;
  }

  // By how many records a list grows.
  template <typename Record>
  int64_t growth(std::vector<Record> Configuration::*list) const {
    const auto& put = change_.put.*list;
    return std::count_if(put.begin(), put.end(), [&](const Record& r) { return !is_stored(r); }) -
           static_cast<int64_t>((change_.remove.*list).size());
  }

  void check_counts() {
    const auto limit = [this](size_t stored, int64_t more, size_t most, code::Code<2> too_many) {
      if (more > 0 && stored + static_cast<size_t>(more) > most)
        fail("", refuse(too_many(stored + static_cast<size_t>(more), most)));
    };
    limit(tables_.queues.size(), growth(&Configuration::queues), kMaxQueues,
          code::kConfigTooManyQueues);
    limit(tables_.reservations.size(), growth(&Configuration::reservations), kMaxReservations,
          code::kConfigTooManyReservations);
    limit(tables_.limits.own().size(), growth(&Configuration::limits), kMaxLimitedUsers,
          code::kConfigTooManyLimitedUsers);
    limit(tables_.policies.all().size(),
          growth(&Configuration::associations) + growth(&Configuration::qos) +
              growth(&Configuration::licenses) + growth(&Configuration::pools),
          kMaxPolicies, code::kConfigTooManyPolicies);
  }

  // Nothing refers to a user, and users are most of the records, so they are not copied.
  void collect_accounts_and_qos() {
    const auto put = [this](Policy policy) {
      tables_.count_progress();
      accounts_and_qos_.put(std::move(policy));
    };
    for (const auto& [key, policy] : tables_.policies.all()) {
      tables_.count_progress();
      if (is_accounting(policy.kind) && policy.association.user.empty() && keeps(key)) put(policy);
    }
    for (const Association& association : change_.put.associations)
      if (association.user.empty()) put(policy_with(association));
    for (const Qos& qos : change_.put.qos) put(policy_with(qos));
    if (change_.put.qos.empty()) return;
    std::vector<const Qos*> all;
    for (const auto& [key, policy] : accounts_and_qos_.all())
      if (policy.kind == PolicyKind::kQos) all.push_back(&policy.qos);
    preemptions_.emplace(all, [this] { tables_.count_progress(); });
  }

  // ---- one record

  template <typename PolicyRecord>
  Result check(const PolicyRecord& record) const {
    const Policy policy = policy_with(record);
    return check_policy(tables_, accounts_and_qos_, policy, [&](const std::string& victim) {
      return preemptions_->share_cycle(policy.qos.name, victim);
    });
  }

  Result check(const Queue& queue) const {
    if (!is_good_name(queue.name)) return refuse(code::kInvalidQueueName());
    if (!queue.limits_qos.empty() && accounts_and_qos_.qos(queue.limits_qos) == nullptr)
      return refuse(code::kConfigQosNotFound(queue.limits_qos));
    tables_.count_progress(queue.hosts.size());
    return check_queue_settings(queue);
  }

  static Result check(const LimitControl& limits) {
    if ((limits.mask & ~kAllLimits) != 0) return refuse(code::kConfigLimitUnknown());
    if (limits.user.size() > kMaxUserNameBytes)
      return refuse(code::kConfigUserNameTooLong(kMaxUserNameBytes));
    return {};
  }

  Result check(const Reservation& reservation) const {
    if (!is_good_name(reservation.name)) return refuse(code::kInvalidReservationName());
    if (Result r = check_reservation_terms(tables_, reservation); r.status != 0) return r;
    if (reservation.comment.size() > kMaxReservationCommentBytes)
      return refuse(code::kReservationCommentTooLong(kMaxReservationCommentBytes));
    for (const std::string& queue : reservation.queues)
      if (!will_have_queue(queue)) return refuse(code::kConfigQueueNotFound(queue));
    // A new cluster can be configured before its first worker joins.
    const bool no_hosts_yet = tables_.hosts.all().empty();
    if (Result r = check_reserved_host_count(reservation); r.status != 0 || no_hosts_yet) return r;
    Reservation known = reservation;
    known.hosts.clear();
    for (const std::string& host : reservation.hosts)
      if (hosts_of_put_pools_.count(host) == 0) known.hosts.push_back(host);
    return known.hosts.empty() ? Result() : check_reserved_hosts(tables_, known);
  }

  // ---- several records

  void check_account_tree() {
    const Result result = check_guarantees(accounts_and_qos_, nullptr);
    if (result.status != 0) fail(association_key(result.message.arguments()[0]), result);
  }

  void check_pools() {
    std::string culprit;
    Result result = check_pool_changes(tables_, change_.put.pools, change_.remove.pools, &culprit);
    fail(key_named(PolicyKind::kPool, culprit), std::move(result));
  }

  void check_removals() {
    if (removed_.empty()) return;
    for (const Queue& queue : change_.remove.queues)
      fail("", check_queue_is_unused(tables_, tables_.queues.at(queue.name)));
    const auto check_references = [this](const auto& record) {
      tables_.count_progress();
      for (const Reference& reference : references_of(record))
        if (removed_.count(reference.key) != 0 && keeps(record_key(record)))
          fail("", refuse(code::kRecordInUse(reference.key, record_key(record))));
    };
    for (const auto& [name, queue] : tables_.queues) check_references(queue);
    for (const auto& [key, policy] : tables_.policies.all()) {
      check_references(policy.association);
      check_references(policy.qos);
    }
    for (const auto& [name, reservation] : tables_.reservations)
      if (!Timetable(reservation).is_over(tables_.now_ms)) check_references(reservation);
  }

  void check_default_queue() {
    const Queue* found = nullptr;
    for (const auto& [name, queue] : tables_.queues)
      if (queue.is_default && keeps(record_key(queue))) found = &queue;
    for (const Queue& queue : change_.put.queues) {
      if (!queue.is_default) continue;
      if (found != nullptr)
        fail(record_key(queue), refuse(code::kSeveralDefaultQueues(found->name, queue.name)));
      found = &queue;
    }
    if (found == nullptr) fail("", refuse(code::kConfigLacksDefaultQueue()));
  }

  // Each user whom the change affects must have exactly one default account, or no account.
  void check_default_accounts() {
    struct Accounts {
      const Association* last = nullptr;
      size_t defaults = 0;
    };
    std::map<std::string, Accounts> users;
    for (const Configuration* part : {&change_.put, &change_.remove})
      for (const Association& association : part->associations)
        if (!association.user.empty()) users[association.user];
    const auto count = [&](const Association& association) {
      tables_.count_progress();
      Accounts& accounts = users.at(association.user);
      accounts.last = &association;
      accounts.defaults += association.is_default ? 1 : 0;
    };
    for (const auto& [key, policy] : tables_.policies.all()) {
      tables_.count_progress();
      if (users.count(policy.association.user) != 0 && keeps(key)) count(policy.association);
    }
    for (const Association& association : change_.put.associations)
      if (!association.user.empty()) count(association);
    for (const auto& [user, accounts] : users)
      if (accounts.last != nullptr && accounts.defaults != 1)
        fail(record_key(*accounts.last),
             refuse(code::kWrongDefaultAccountCount(user, accounts.defaults)));
  }

  void check_overlaps() {
    if (failed() || change_.put.reservations.empty()) return;
    std::vector<const Reservation*> others;
    for (const auto& [name, reservation] : tables_.reservations)
      if (!Timetable(reservation).is_over(tables_.now_ms) && keeps(record_key(reservation)))
        others.push_back(&reservation);
    std::vector<Reservation> added = change_.put.reservations;
    for (Reservation& one : added) {
      tables_.count_progress(one.hosts.size());
      std::sort(one.hosts.begin(), one.hosts.end());
    }
    const std::optional<Overlap> overlap = find_overlap(tables_, std::move(others), added);
    if (!overlap) return;
    const Reservation &one = *overlap->added, &other = *overlap->other;
    if (std::tie(one.start_ms, one.name) < std::tie(other.start_ms, other.name))
      fail_overlap(overlap->host, one, other);
    else
      fail_overlap(overlap->host, other, one);
  }

  void fail_overlap(const std::string& host, const Reservation& first, const Reservation& second) {
    fail(record_key(keeps(record_key(second)) ? first : second),
         refuse(code::kReservationsOverlap(first.name, second.name, host)));
  }

  const Tables& tables_;
  const ConfigChange& change_;
  std::map<std::string, uint32_t> positions_;  // in change_.put, by key
  std::set<std::string> removed_, hosts_of_put_pools_;
  PolicyTable accounts_and_qos_;                // as they will be
  std::optional<PreemptionGraph> preemptions_;  // of those, if the change has a QOS
  Result refusal_;
};

}  // namespace

Policy policy_with(const Association& association) {
  Policy policy;
  policy.association = association;
  return policy;
}

Policy policy_with(const Qos& qos) {
  Policy policy;
  policy.kind = PolicyKind::kQos;
  policy.qos = qos;
  return policy;
}

Policy policy_with(const License& license) {
  Policy policy;
  policy.kind = PolicyKind::kLicense;
  policy.license = license;
  return policy;
}

Policy policy_with(const Topology& topology) {
  Policy policy;
  policy.kind = PolicyKind::kTopology;
  policy.topology = topology;
  return policy;
}

Policy policy_with(const Pool& pool) {
  Policy policy;
  policy.kind = PolicyKind::kPool;
  policy.pool = pool;
  return policy;
}

Result check_config_change(const Tables& tables, const ConfigChange& change) {
  return ChangeCheck(tables, change).run();
}

}  // namespace xce::state
