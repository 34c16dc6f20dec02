#include "controller/state/operations/site/capacity.h"

#include <algorithm>

#include "controller/state/queries/present_capacity.h"

namespace xce::state {
namespace {

bool has_changed_queues(const ApplyContext& context) {
  const Tables& tables = context.tables;
  return !context.queues_removed.empty() ||
         std::any_of(context.queues.begin(), context.queues.end(), [&](const std::string& name) {
           const auto queue = tables.queues.find(name);
           return queue != tables.queues.end() && !tables.capacity.knows(queue->second);
         });
}

void count_from_scratch(Tables& tables) {
  tables.capacity = HostCapacity(tables.queues);
  count_all_hosts(tables, &tables.capacity);
  tables.books.set_capacity(tables.capacity.take_changes());
}

void count_changes(ApplyContext& context) {
  Tables& tables = context.tables;
  HostCapacity& capacity = tables.capacity;
  for (const std::string& name : context.hosts_removed) capacity.forget(name);
  if (!context.reservations.empty() || !context.reservations_removed.empty() ||
      !capacity.has_reservations_of(tables.now_ms)) {
    count_all_hosts(tables, &capacity);
  } else {
    for (const std::string& name : context.hosts) {
      context.count_progress();
      if (const Host* const host = tables.hosts.find(name))
        capacity.count(*host, tables.hosts.exclusive_holder(name) != 0);
    }
  }
  tables.books.change_capacity(capacity.take_changes());
}

void record_all_periods(Tables& tables) {
  for (const auto& [name, host] : tables.hosts.all()) {
    tables.count_progress();
    tables.host_history.record(host, tables.now_ms);
  }
}

}  // namespace

void record_capacity(ApplyContext& context) {
  Tables& tables = context.tables;
  if (tables.books.head().began == 0) {
    tables.books.advance(ledger_time(tables.now_ms), 0);
    record_all_periods(tables);
  }
  if (tables.capacity.is_blank() || has_changed_queues(context))
    count_from_scratch(tables);
  else
    count_changes(context);
  for (const std::string& name : context.hosts_removed)
    tables.host_history.end(name, tables.now_ms);
  for (const std::string& name : context.hosts) {
    context.count_progress();
    if (const Host* const host = tables.hosts.find(name))
      tables.host_history.record(*host, tables.now_ms);
  }
  tables.books.compact();
}

void repair_capacity(Tables& tables) {
  if (tables.books.head().began == 0) return;
  count_from_scratch(tables);
  for (const auto& [name, periods] : tables.host_history.all())
    if (tables.hosts.find(name) == nullptr) tables.host_history.end(name, tables.now_ms);
  record_all_periods(tables);
}

}  // namespace xce::state
