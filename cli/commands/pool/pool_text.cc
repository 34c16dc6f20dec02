#include "cli/commands/pool/pool_text.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "cli/commands/pool/price.h"
#include "frontend/text/labels.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/pool_spending.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/rack_rules.h"

namespace xce::cli {
namespace {

struct PhaseCounts {
  size_t running = 0, idle = 0, starting = 0, stopping = 0;  // `running` includes `idle`
};

PhaseCounts count_phases(const std::vector<const Host*>& members) {
  PhaseCounts counts;
  for (const Host* host : members) {
    const Instance& instance = host->instance_of_pool;
    ++(instance.starting()   ? counts.starting
       : instance.stopping() ? counts.stopping
                             : counts.running);
    if (host->state == HostState::kUp && host->running_jobs == 0) ++counts.idle;
  }
  return counts;
}

std::string shape_words(const Pool& pool) {
  return absl::StrCat(count_words(pool.cpus, "CPU", "CPUs"),
                      pool.memory_mb == 0 ? "" : ", " + exact_memory_words(pool.memory_mb),
                      pool.gres.empty() ? "" : ", " + gres_words(pool.gres));
}

std::string host_hours_text(const PoolStatus& status) {
  return absl::StrFormat("%.2f", static_cast<double>(status.host_ms) / 3'600'000);
}

std::string money_cell(const Pool& pool, uint64_t micros) {
  return pool.price_micros == 0 && micros == 0 ? "-" : cost_text(micros);
}

std::string pool_trouble_words(const Pool& pool, int64_t now_ms) {
  const PoolStatus& status = pool.status;
  if (const std::string limit = spending_limit_words(pool, now_ms); !limit.empty())
    return absl::StrCat(status.error.text(), status.error.empty() ? "" : "; ", limit);
  if (!is_backing_off(status, now_ms)) return status.error.text();
  const int64_t seconds = (status.retry_ms - now_ms + 999) / 1000;
  return absl::StrCat(status.error.text(), status.error.empty() ? "" : "; ", "next try in ",
                      long_duration(seconds * 1000));
}

std::string pool_sheet(const Pool& stored, const PhaseCounts& counts, int64_t now_ms, bool colour) {
  const Pool pool = with_defaults(stored);
  const PoolStatus status = status_at(pool, now_ms);
  Sheet sheet(paint("Pool " + printable(pool.name), Colour::kBold, colour), 17);
  sheet.line("Provider", printable(pool.provider));
  for (const std::string& setting : pool.settings) sheet.line("Setting", printable(setting));
  sheet.line("Host names", pool.hosts.empty() ? fold(host_names_of(pool)) : printable(pool.hosts));
  sheet.line("Shape", printable(shape_words(pool)));
  sheet.line("Features", printable(absl::StrJoin(pool.features, ",")));
  sheet.line("Minimum", absl::StrCat(pool.min_hosts));
  sheet.line("Maximum", absl::StrCat(pool.max_hosts));
  sheet.line("Spares", absl::StrCat(pool.spares));
  const auto time = [&](const char* name, uint32_t Pool::*seconds) {
    sheet.line(name, long_duration(int64_t{pool.*seconds} * 1000) +
                         (stored.*seconds == 0 ? " (default)" : ""));
  };
  time("Idle time", &Pool::idle_s);
  time("Join timeout", &Pool::join_timeout_s);
  time("Provider timeout", &Pool::provider_timeout_s);
  time("List delay", &Pool::list_delay_s);
  if (pool.price_micros != 0)
    sheet.line("Price", price_text(pool.price_micros) + " per host and hour");
  sheet.line("Hosts", absl::StrCat(counts.running, " running (", counts.idle, " idle), ",
                                   counts.starting, " starting, ", counts.stopping, " stopping"));
  sheet.line("Used", absl::StrCat(host_hours_text(status), " host hours in ",
                                  count_words(status.started, "start", "starts")));
  if (pool.price_micros != 0 || status.cost_micros != 0)
    sheet.line("Cost", cost_text(status.cost_micros));
  const auto limit = [&](const char* name, uint64_t limit_micros, uint64_t cost_micros) {
    if (limit_micros != 0)
      sheet.line(name, absl::StrCat(price_text(limit_micros), ", of which ", cost_text(cost_micros),
                                    " is spent"));
  };
  limit("Daily limit", pool.daily_limit_micros, status.day_cost_micros);
  limit("Monthly limit", pool.monthly_limit_micros, status.month_cost_micros);
  if (const std::string trouble = pool_trouble_words(pool, now_ms); !trouble.empty())
    sheet.line("Error", paint(printable(trouble), Colour::kRed, colour));
  sheet.line("Last start failed", printable(fold(status.failed_hosts)));
  return sheet.text();
}

// At the pool's current price.
uint64_t instance_cost_micros(const Pool& pool, const Instance& instance, int64_t now_ms) {
  Pool alone;
  alone.price_micros = pool.price_micros;
  alone.status.billed_hosts = instance.started_ms == 0 ? 0 : 1;
  alone.status.counted_ms = instance.started_ms;
  return status_at(alone, now_ms).cost_micros;
}

std::string instance_reason_words(const Host& host, int64_t now_ms) {
  const Instance& instance = host.instance_of_pool;
  if (!instance.reason.empty()) return instance.reason.text();
  const JobId job = instance.unused() ? instance.owner_job : instance.for_job;
  if (instance.starting()) return job == 0 ? "" : absl::StrCat("for job ", job);
  if (host.state >= HostState::kUnreachable) return "unreachable";
  if (host.drained) return host.drain_reason.empty() ? "drained" : host.drain_reason.text();
  if (instance.idle_ms == 0 || instance.stopping()) return "";
  return "idle for " + clock_duration(now_ms - instance.idle_ms);
}

Table instances_table(const Pool& pool, const std::vector<const Host*>& members, int64_t now_ms) {
  std::vector<Column> columns = {{"HOST"},
                                 {"PHASE"},
                                 {"PROVIDER ID"},
                                 {"JOBS", Align::kRight, 0, 1},
                                 {"AGE", Align::kRight},
                                 {"COST", Align::kRight},
                                 {"REASON"}};
  const bool has_owners = std::any_of(members.begin(), members.end(), [](const Host* host) {
    return host->instance_of_pool->owner_job != 0;
  });
  if (has_owners) columns.push_back({"OWNER"});
  Table table(std::move(columns));
  for (const Host* host : members) {
    const Instance& instance = host->instance_of_pool;
    std::vector<Cell> cells = {host->attrs.name,
                               Cell(name_of(instance.phase), colour_of(*host)),
                               instance.provider_id.empty() ? "-" : instance.provider_id,
                               absl::StrCat(host->running_jobs),
                               clock_duration(now_ms - instance.requested_ms),
                               money_cell(pool, instance_cost_micros(pool, instance, now_ms)),
                               instance_reason_words(*host, now_ms)};
    const std::string owner = absl::StrCat(instance.owner_user, ", job ", instance.owner_job);
    if (has_owners) cells.emplace_back(instance.owner_job == 0 ? "-" : owner);
    table.add_row(std::move(cells));
  }
  return table;
}

std::string outsiders_hint(const Pool& pool, const std::vector<const Host*>& outsiders) {
  std::vector<std::string> names(outsiders.size());
  std::transform(outsiders.begin(), outsiders.end(), names.begin(),
                 [](const Host* host) { return host->attrs.name; });
  const std::string list = fold(names);
  return absl::StrCat("Not started by this pool, but using its names: ", list, "\n",
                      "  To let the pool stop and start them:  xce pool adopt ", pool.name, " '",
                      list, "'\n", "  To free the name of one that is off:  xce host remove ",
                      names[0], "\n");
}

}  // namespace

std::string spending_limit_words(const Pool& pool, int64_t now_ms) {
  const Allowance allowed = allowance_to_start(pool, now_ms);
  if (allowed.hosts > pool.status.hosts || allowed.hosts >= pool.max_hosts) return "";
  return absl::StrCat("the spending limit covers no further host for ",
                      long_duration((allowed.renewal_ms - now_ms + 999) / 1000 * 1000));
}

PoolHostLists hosts_of_pool(const Pool& pool, const std::vector<Host>& hosts) {
  const std::vector<std::string> list = host_names_of(pool);
  const std::set<std::string> names(list.begin(), list.end());
  PoolHostLists found;
  for (const Host& host : hosts) {
    if (host.instance_of_pool->pool == pool.name) found.members.push_back(&host);
    if (host.instance_of_pool.empty() && names.count(host.attrs.name) != 0)
      found.outsiders.push_back(&host);
  }
  for (std::vector<const Host*>* part : {&found.members, &found.outsiders})
    std::sort(part->begin(), part->end(), [](const Host* a, const Host* b) {
      return precedes_in_network(a->attrs.name, b->attrs.name);
    });
  return found;
}

Table pools_table(const std::vector<Pool>& pools, const std::vector<Host>& hosts, int64_t now_ms) {
  Table table({{"POOL"},
               {"PROVIDER", Align::kLeft, 30, 4},
               {"SHAPE", Align::kLeft, 40, 3},
               {"RUNNING", Align::kRight},
               {"IDLE", Align::kRight},
               {"STARTING", Align::kRight},
               {"STOPPING", Align::kRight},
               {"MAX", Align::kRight},
               {"PRICE", Align::kRight, 0, 2},
               {"HOURS", Align::kRight, 0, 1},
               {"COST", Align::kRight},
               {"ERROR"}});
  for (const Pool& pool : pools) {
    const PhaseCounts counts = count_phases(hosts_of_pool(pool, hosts).members);
    const PoolStatus status = status_at(pool, now_ms);
    table.add_row({pool.name, pool.provider, shape_words(pool), absl::StrCat(counts.running),
                   absl::StrCat(counts.idle), absl::StrCat(counts.starting),
                   absl::StrCat(counts.stopping), absl::StrCat(pool.max_hosts),
                   pool.price_micros == 0 ? "-" : price_text(pool.price_micros),
                   host_hours_text(status), money_cell(pool, status.cost_micros),
                   Cell(pool_trouble_words(pool, now_ms), Colour::kRed)});
  }
  return table;
}

std::string pool_details(const Pool& pool, const std::vector<Host>& hosts, int64_t now_ms,
                         size_t width, bool colour) {
  const PoolHostLists found = hosts_of_pool(pool, hosts);
  std::string text = pool_sheet(pool, count_phases(found.members), now_ms, colour);
  if (!found.members.empty())
    text += "\n" + instances_table(pool, found.members, now_ms).render(width, colour);
  if (!found.outsiders.empty()) text += "\n" + outsiders_hint(pool, found.outsiders);
  return text;
}

}  // namespace xce::cli
