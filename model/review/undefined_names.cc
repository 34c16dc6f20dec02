#include "model/review/undefined_names.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/configuration/records.h"

namespace xce::cli {

std::string key_for_name(NameList list, const std::string& name) {
  if (list == &UndefinedNames::qos) return record_key(Qos{name});
  if (list == &UndefinedNames::queues) {
    Queue queue;
    queue.name = name;
    return record_key(queue);
  }
  Association account;
  account.account = name;
  return record_key(account);
}

std::vector<UndefinedUse> undefined_uses(const Configuration& configuration) {
  std::set<std::string> defined;
  each_record(configuration, [&](const auto& record) { defined.insert(record_key(record)); });
  std::vector<UndefinedUse> uses;
  const auto check = [&](const auto& record, const char* key, const std::vector<std::string>& names,
                         NameList list) {
    for (const std::string& name : names) {
      std::string named = key_for_name(list, name);
      if (defined.count(named) != 0) continue;
      uses.push_back({record_key(record), key, name, std::move(named), list});
    }
  };
  for (const Queue& queue : configuration.queues) {
    check(queue, "allow_accounts", queue.allowed_accounts, &UndefinedNames::accounts);
    check(queue, "deny_accounts", queue.denied_accounts, &UndefinedNames::accounts);
    check(queue, "allow_qos", queue.allowed_qos, &UndefinedNames::qos);
    check(queue, "deny_qos", queue.denied_qos, &UndefinedNames::qos);
  }
  for (const Association& user : configuration.associations) {
    check(user, "queues", user.queues, &UndefinedNames::queues);
    for (const QueueQuota& entry : user.queue_limits)
      check(user, "queue_limits", {entry.queue}, &UndefinedNames::queues);
  }
  for (const Reservation& reservation : configuration.reservations) {
    check(reservation, "accounts", reservation.accounts, &UndefinedNames::accounts);
    check(reservation, "deny_accounts", reservation.denied_accounts, &UndefinedNames::accounts);
  }
  return uses;
}

UndefinedNames undefined_names(const Configuration& configuration) {
  UndefinedNames names;
  for (const UndefinedUse& use : undefined_uses(configuration)) {
    (names.*use.list).push_back(use.name);
  }
  for (std::vector<std::string>* list : {&names.accounts, &names.qos, &names.queues}) {
    std::sort(list->begin(), list->end());
    list->erase(std::unique(list->begin(), list->end()), list->end());
  }
  return names;
}

}  // namespace xce::cli
