#include "controller/state/operations/jobs/admission/fitting.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <queue>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "controller/state/operations/jobs/admission/host_search.h"
#include "controller/state/operations/jobs/admission/racks.h"
#include "controller/state/operations/jobs/admission/total_gpus.h"
#include "controller/state/operations/jobs/attempts/reasons.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "controller/state/tables/tables.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/racks.h"
#include "model/configuration/pool_rules.h"
#include "model/fit/containers.h"
#include "model/fit/contiguous.h"
#include "model/fit/parts.h"
#include "model/fit/total_gpus.h"
#include "model/types/host_choice.h"
#include "model/types/job_queues.h"

namespace xce::state {
namespace {

constexpr uint64_t kWorkPerExpandedName = 2, kWorkPerRequiredHost = 4, kWorkPerNeighbor = 16;

const Queue& queue_of(const Tables& tables, const JobSpec& spec) {
  static const Queue* const none = new Queue;
  const auto queue = tables.queues.find(spec.queue);
  return queue == tables.queues.end() ? *none : queue->second;
}

Result check_wanted(const Tables& tables, const HostChoice& choice, const JobSpec& spec) {
  if (!spend_on_search(tables,
                       kWorkPerExpandedName * choice.wanted().expansion_work(kMaxNodes + 1)))
    return {};
  const std::vector<std::string> wanted = choice.wanted().expand(kMaxNodes + 1);
  if (const uint32_t most = most_hosts_in_queue(tables, spec); wanted.size() > most)
    return refuse(code::kTooManyRequiredHosts(wanted.size(), most));
  HostSearch search(tables, choice, spec);
  for (const std::string& name : wanted) {
    if (!spend_on_search(tables, kWorkPerRequiredHost)) return {};
    const std::optional<HostAttrs> host = find_possible_host(tables, name);
    if (!host) return refuse(code::kRequiredHostUnknown(name));
    if (!search.allows(*host)) return refuse(code::kRequiredHostIneligible(name));
    if (tables.follows(rule::kFitOnChosenHosts) && search.room_on(*host) == 0)
      return refuse(code::kRequiredHostTooSmall(name));
  }
  return {};
}

// Whether enough of the hosts that suit the job in this way are neighbors. A pool may start any of
// its hosts, so none counts toward its maximum.
bool has_neighbors(const Tables& tables, const HostChoice& choice, const JobSpec& spec, size_t way) {
  HostSearch search(tables, choice, spec);
  std::vector<fit::RoomOnHost> hosts;
  fit::ContiguousNeed need{spec.nodes, most_hosts_in_queue(tables, spec),
                           fit::shares_of(spec.options)};
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    const uint64_t room = search.ways_of(host)[way] ? search.room_on(host) : 0;
    if (room != 0 && spend_on_search(tables, kWorkPerNeighbor + choice.wanted().search_work())) {
      hosts.push_back({host.name, room, choice.wanted().contains(host.name)});
      need.wanted += hosts.back().wanted ? 1 : 0;
    }
    return Look::kUnsuitable;
  });
  return tables.work.is_spent() || !fit::choose_contiguous(hosts, need).empty();
}

// Whether any host has the job's features, even one that the job may not use.
bool features_exist(const Tables& tables, const JobSpec& spec) {
  JobOptions options;
  options.features = spec.options->features;
  JobSpec anywhere;
  anywhere.options = std::move(options);
  const absl::StatusOr<HostChoice> choice = HostChoice::of(anywhere, Queue());
  if (!choice.ok()) return false;
  HostSearch search(tables, *choice, anywhere);
  bool found = false;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    found = search.allows(host);
    return found ? Look::kDone : Look::kUnsuitable;
  });
  return found;
}

// Looks at hosts until enough of them could run it.
Result check_fit(const Tables& tables, const HostChoice& choice, const JobSpec& spec) {
  if (Result r = check_wanted(tables, choice, spec); r.status) return r;
  HostSearch search(tables, choice, spec);
  const size_t nodes = std::max(1U, spec.nodes), most = most_hosts_in_queue(tables, spec);
  const uint64_t tasks = std::max<uint64_t>(fit::shares_of(spec.options), nodes);
  const JobOptions& options = spec.options;
  const size_t names = options.features.size() + options.wanted_hosts.size() +
                       options.refused_hosts.size() + queue_of(tables, spec).hosts.size();
  const size_t most_looks = kMaxLooks / (1 + names / 32);
  const bool needs_neighbors =
      options.contiguous && most > 1 && tables.follows(rule::kFitOnChosenHosts);
  bool has_only_gaps = false;
  size_t looks = 0, allowed = 0;
  for (size_t way = 0; way < choice.ways(); ++way) {
    size_t hosts = 0;
    uint64_t sum = 0;
    // The room on the best hosts so far, the least on top.
    std::priority_queue<uint64_t, std::vector<uint64_t>, std::greater<>> rooms;
    bool fits = false;
    each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
      fits = looks++ == most_looks;
      if (fits) return Look::kDone;
      if (!search.ways_of(host)[way]) return Look::kUnsuitable;
      allowed = std::max(allowed, ++hosts);
      const uint64_t room = search.room_on(host);
      if (room == 0) return Look::kSuitable;
      rooms.push(room);
      sum += room;
      if (rooms.size() > most) {
        sum -= rooms.top();
        rooms.pop();
      }
      fits = rooms.size() >= nodes && sum >= tasks;
      return fits ? Look::kDone : Look::kSuitable;
    });
    if (tables.work.is_spent() || looks > most_looks) return {};
    if (fits && (!needs_neighbors || has_neighbors(tables, choice, spec, way))) return {};
    has_only_gaps = has_only_gaps || fits;
  }
  if (has_only_gaps) return refuse(code::kNoContiguousHosts());
  if (allowed == 0 && !options.features.empty()) {
    if (tables.follows(rule::kRefusedMistakes) && features_exist(tables, spec))
      return refuse(code::kResourcesUnavailable());
    return refuse(code::kFeaturesUnavailable(options.features));
  }
  const bool by_size = (options.min_tmp_mb | options.min_sockets | options.min_cores |
                        options.min_threads) != 0;
  if (allowed < nodes && !by_size) return refuse(code::kTooFewEligibleHosts(nodes, allowed));
  return refuse(code::kResourcesUnavailable());
}

// The warning that says what the hosts lack for a job that does not fit.
CodedText shortage_warning(const Tables& tables, const HostChoice& choice, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  std::vector<const HostAttrs*> eligible;
  HostSearch search(tables, choice, spec);
  for (const auto& [name, host] : tables.hosts.all()) {
    if (!spend_on_search(tables, 1)) return {};
    if (search.allows(host.attrs)) eligible.push_back(&host.attrs);
  }
  std::deque<HostAttrs> shapes;  // one per pool
  for (const Pool* const pool : tables.policies.pools()) {
    HostAttrs& shape = shapes.emplace_back(shape_of(*pool, ""));
    const std::set<std::string>& names = tables.policies.hosts_of_pool(pool->name);
    const bool allowed = std::any_of(names.begin(), names.end(), [&](const std::string& name) {
      shape.name = name;
      return !spend_on_search(tables, 1) || search.allows(shape);
    });
    if (tables.work.is_spent()) return {};
    if (allowed) eligible.push_back(&shape);
  }
  if (eligible.empty()) return code::kUnfitNoEligibleHost();
  const auto none = [&](const auto& has) {
    return std::none_of(eligible.begin(), eligible.end(), has);
  };
  const bool all = eligible.size() == tables.hosts.all().size() + shapes.size();
  const uint64_t cpus = std::max({1U, spec.cpus, options.min_cpus});
  if (none([&](const HostAttrs* host) { return host->cpus >= cpus; }))
    return all ? code::kUnfitCpus(cpus) : code::kUnfitEligibleCpus(cpus);
  const uint64_t memory_mb = std::max<uint64_t>(spec.memory_mb, cpus * options.memory_per_cpu_mb);
  if (!options.all_memory &&
      none([&](const HostAttrs* host) { return host->memory_mb >= memory_mb; }))
    return all ? code::kUnfitMemory() : code::kUnfitEligibleMemory();
  for (const std::vector<Gres>* list : {&spec.gres.get(), &options.task_gres})
    for (const Gres& gres : *list)
      if (none([&](const HostAttrs* host) {
            return fit::count_of_kind(host->gres, gres.name) >= gres.count;
          }))
        return all ? code::kUnfitGres(gres.name, gres.count)
                   : code::kUnfitEligibleGres(gres.name, gres.count);
  for (const Gres& total : options.total_gpus)
    if (none([&](const HostAttrs* one) { return fit::count_of_kind(one->gres, total.name) != 0; }))
      return all ? code::kUnfitGres(total.name, 1) : code::kUnfitEligibleGres(total.name, 1);
  const JobNeed need(tables, spec);
  if (none([&](const HostAttrs* host) { return need.room_for_tasks(*host) != 0; }))
    return all ? code::kUnfitResources() : code::kUnfitEligibleResources();
  if (options.tasks > spec.nodes) return code::kUnfitTasks(options.tasks);
  if (!options.total_gpus.empty()) return code::kUnfitResources();
  return code::kUnfitHostCount(spec.nodes);
}

// This is never a refusal, because workers notice a runtime as soon as it is installed.
bool lacks_container_hosts(const Tables& tables, const HostChoice& choice, const JobSpec& spec) {
  if (!fit::needs_container_runtime(spec.options)) return false;
  if (!spend_on_search(tables,
                       kWorkPerExpandedName * choice.wanted().expansion_work(kMaxNodes + 1)))
    return false;
  for (const std::string& name : choice.wanted().expand(kMaxNodes + 1)) {
    const Host* const required = tables.hosts.find(name);
    if (required != nullptr && !fit::has_container_runtime(required->attrs)) return true;
  }
  HostSearch search(tables, choice, spec);
  size_t missing = std::max(1U, spec.nodes);
  bool any_lacks = false;
  each_possible_host(tables, [&](const HostAttrs& host, std::string_view /*location*/) {
    if (!search.allows(host)) return Look::kUnsuitable;
    if (fit::has_container_runtime(host)) return --missing == 0 ? Look::kDone : Look::kSuitable;
    any_lacks = true;
    return Look::kUnsuitable;
  });
  return any_lacks && missing != 0 && !tables.work.is_spent();
}

absl::StatusOr<HostChoice> choice_of(const Tables& tables, const JobSpec& spec) {
  return tables.choices.of(spec, queue_of(tables, spec));
}

// Whether the job needs no warning in its own queue.
bool seems_to_fit(const Tables& tables, const JobSpec& spec) {
  if (!may_not_fit(spec)) return true;
  const absl::StatusOr<HostChoice> choice = choice_of(tables, spec);
  return !choice.ok() || (check_fit(tables, *choice, spec).status == 0 &&
                          rack_shortage(tables, spec, *choice).empty());
}

// There must be an allocation for each host of each part.
bool has_tasks_of_parts(const std::vector<Alloc>& allocs, const std::vector<JobPart>& parts) {
  size_t rank = 0;
  for (const JobPart& part : parts)
    for (uint32_t place = 0; place < part.nodes; ++place)
      if (std::max(1U, allocs[rank++].tasks) != fit::tasks_on_host(part, place)) return false;
  return true;
}

}  // namespace

bool has_shape(const std::vector<Alloc>& allocs, const JobSpec& spec) {
  const JobOptions& options = spec.options;
  if (allocs.size() < std::max(1U, spec.nodes) || allocs.size() > most_hosts(spec)) return false;
  if (fit::has_parts(spec)) return has_tasks_of_parts(allocs, options.parts);
  if (!options.total_gpus.empty() && !has_all_shares(allocs, spec)) return false;
  const uint32_t most = options.tasks == 0            ? 1
                        : options.tasks_per_host != 0 ? options.tasks_per_host
                                                      : options.tasks;
  uint64_t tasks = 0;
  for (const Alloc& alloc : allocs) {
    if (alloc.tasks > most) return false;
    tasks += std::max(1U, alloc.tasks);
  }
  return options.tasks == 0 || tasks == options.tasks;
}

bool may_run_on(const Tables& tables, const JobSpec& spec, const std::vector<Alloc>& allocs) {
  const Queue& queue = queue_of(tables, spec);
  if (spec.options.empty() && queue.hosts.empty()) return true;
  auto first = allocs.begin();
  for (const JobSpec& part : fit::parts_of(spec)) {
    if (!may_run_on(tables, part, {first, first + part.nodes})) return false;
    first += part.nodes;
  }
  if (!fit::queues_of_parts(spec).empty()) return true;  // no one queue has all its hosts
  const absl::StatusOr<HostChoice> choice = tables.choices.of(spec, queue);
  if (!choice.ok()) return false;
  const std::vector<std::string> wanted = choice->wanted().expand(allocs.size() + 1);
  std::set<std::string_view> missing(wanted.begin(), wanted.end());
  HostJudge judge(*choice);
  HostJudge::Ways ways = HostJudge::Ways().set();
  for (const Alloc& alloc : allocs) {
    const Host* const host = tables.hosts.find(alloc.host);
    if (host == nullptr) return false;
    missing.erase(alloc.host);
    ways &= judge.ways_of(host->attrs);
    tables.count_progress(1 + judge.take_work());
  }
  return missing.empty() && ways.any();
}

CodedText with_stopped_pool(const Tables& tables, const JobSpec& spec, const CodedText& refusal) {
  for (const Pool* const pool : tables.policies.pools())
    if (pool->max_hosts == 0 && JobNeed(tables, spec).room_for_tasks(shape_of(*pool, "")) != 0)
      return extended(refusal, code::kPoolIsSwitchedOff(pool->name));
  return refusal;
}

CodedText shortage_of_hosts(const Tables& tables, const JobSpec& spec) {
  const absl::StatusOr<HostChoice> choice = choice_of(tables, spec);
  return choice.ok() ? shortage_warning(tables, *choice, spec) : CodedText();
}

CodedText fit_warning(const Tables& tables, const JobSpec& spec) {
  if (spec.options->must_fit || !may_not_fit(spec)) return {};
  if (tables.hosts.all().empty() && !tables.policies.has(PolicyKind::kPool)) return {};
  const std::vector<JobSpec> by_queue = fit::split_by_queue(spec);
  for (const JobSpec& part : by_queue.empty() ? fit::parts_of(spec) : by_queue)
    if (CodedText warning = fit_warning(tables, part); !warning.empty()) return warning;
  if (!by_queue.empty()) return {};
  for (const std::string& queue : spec.options->queues)  // one in which it fits is enough
    if (seems_to_fit(tables, only_in_queue(spec, queue))) return {};
  const absl::StatusOr<HostChoice> choice = choice_of(tables, spec);
  if (!choice.ok()) return {};
  const CodedText why = check_fit(tables, *choice, spec).message;
  if (why.empty() && lacks_container_hosts(tables, *choice, spec)) return code::kUnfitContainer();
  if (why.empty()) return rack_shortage(tables, spec, *choice);
  const std::vector<std::string>& facts = why.arguments();
  if (why.is(code::kRequiredHostUnknown)) return code::kUnfitUnknownHost(facts[0]);
  if (why.is(code::kRequiredHostIneligible)) return code::kUnfitIneligibleHost(facts[0]);
  if (why.is(code::kTooManyRequiredHosts)) return code::kUnfitRequiredHosts(facts[0], facts[1]);
  return shortage_warning(tables, *choice, spec);
}

Result check_hosts(const Tables& tables, const JobSpec& spec, bool must_fit) {
  if (spec.options.empty() && !(must_fit && tables.follows(rule::kRefusedMistakes))) return {};
  const absl::StatusOr<HostChoice> choice = choice_of(tables, spec);
  if (!choice.ok()) {
    const bool features_ok = FeatureRule::parse(spec.options->features).ok() &&
                             FeatureRule::parse(spec.options->preferred_features).ok();
    return refuse(features_ok ? code::kInvalidHostList(choice.status().message())
                              : code::kInvalidFeatureRule(choice.status().message()));
  }
  if (!must_fit) return {};
  const std::vector<JobSpec> by_queue = fit::split_by_queue(spec);
  for (const JobSpec& part : by_queue.empty() ? fit::parts_of(spec) : by_queue)
    if (Result r = check_hosts(tables, part, must_fit); r.status) return r;
  if (!by_queue.empty()) return {};
  if (Result r = check_fit(tables, *choice, spec); r.status) {
    r.message = with_stopped_pool(tables, spec, r.message);
    return r;
  }
  const CodedText shortage = rack_shortage(tables, spec, *choice);
  return shortage.empty() ? Result() : refuse(shortage);
}

Result check_changed_hosts(const Tables& tables, const JobSpec& before, const JobSpec& spec) {
  JobOptions changes;
  for (const auto text :
       {&JobOptions::features, &JobOptions::wanted_hosts, &JobOptions::refused_hosts})
    if (spec.options.get().*text != before.options.get().*text)
      changes.*text = spec.options.get().*text;
  JobSpec changed;
  changed.options = std::move(changes);
  return check_hosts(tables, changed, /*must_fit=*/false);
}

}  // namespace xce::state
