#include "scheduler/policy/hosts/need.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/fit/parts.h"
#include "model/fit/total_gpus.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_names.h"

namespace xce::sched {
namespace {

Shape shape_of(const JobSpec& spec, uint32_t nodes) {
  const JobOptions& more = spec.options.get();
  Shape shape{fit::task_need_of(spec)};
  shape.nodes = nodes;
  shape.tasks = fit::shares_of(more);
  shape.deals_gpus = !more.total_gpus.empty();
  shape.spread = more.spread;
  shape.contiguous = more.contiguous;
  shape.fill_hosts = more.fill_hosts;
  shape.max_nodes = more.max_nodes != 0 ? more.max_nodes : shape.tasks != 0 ? shape.tasks : nodes;
  if (shape.tasks != 0) shape.max_nodes = std::min(shape.max_nodes, shape.tasks);
  shape.max_nodes = std::max(shape.max_nodes, nodes);
  if (!more.wanted_hosts.empty()) {
    const auto wanted = HostNames::parse(more.wanted_hosts);
    if (wanted.ok()) shape.wanted = wanted->expand(size_t{shape.max_nodes} + 1).size();
  }
  return shape;
}

// The tasks of each host, where all have the same number; else 0.
uint32_t equal_share(const Shape& shape) {
  if (shape.max_nodes != shape.nodes || (shape.wanted != 0 && shape.wanted != shape.nodes))
    return 0;
  if (shape.tasks_per_socket != 0 || (shape.contiguous && shape.nodes > 1) || shape.deals_gpus)
    return 0;
  if (shape.tasks == 0) return 1;
  const uint32_t share = shape.tasks / shape.nodes;
  const bool must = shape.nodes == 1 || share == 1 || share == shape.tasks_per_host;
  return must && share * shape.nodes == shape.tasks && share <= shape.tasks_per_host ? share : 0;
}

// The hosts of one part that have this number of tasks.
Part host_group(const JobSpec& part, uint32_t tasks, uint32_t hosts, const std::string& queue) {
  Part group{fit::host_need_of(part, tasks), hosts, part.options->features};
  const fit::HostNeed& need = group.need;
  group.queue = queue;
  group.key =
      absl::StrCat(need.tasks, " ", need.cpus, " ", need.memory_mb, " ", need.memory_per_cpu_mb,
                   " ", need.exclusive, need.all_memory, need.whole_host, need.default_memory, " ",
                   group.features, "\n", part.options->wanted_hosts, "\n", queue, "\n");
  for (const Gres& gres : need.gres) absl::StrAppend(&group.key, gres.name, "=", gres.count, ",");
  return group;
}

// What the whole job asks of its hosts is in its own Terms::choice.
HostChoice own_choice_of(const JobPart& part) {
  JobOptions options;
  options.features = part.features;
  options.wanted_hosts = part.wanted_hosts;
  JobSpec spec;
  spec.options = std::move(options);
  return HostChoice::of(spec, Queue()).value_or(HostChoice());
}

}  // namespace

std::vector<Part> host_groups_of(const JobSpec& spec) {
  std::vector<Part> groups;
  const bool spans_queues = !fit::queues_of_parts(spec).empty();
  uint32_t number = 0;
  for (const JobSpec& alone : fit::parts_of(spec)) {
    const JobPart& part = spec.options->parts[number++];
    const uint32_t fuller = part.tasks % part.nodes;
    for (const auto& [first, hosts] : {std::pair(0U, fuller), {fuller, part.nodes - fuller}}) {
      if (hosts == 0) continue;
      Part group = host_group(alone, fit::tasks_on_host(part, first), hosts,
                              spans_queues ? alone.queue : "");
      if (spec.options->heterogeneous && !groups.empty() && groups.back().key == group.key) {
        groups.back().nodes += hosts;
        continue;
      }
      group.number = number;
      group.choice = own_choice_of(part);
      groups.push_back(std::move(group));
    }
  }
  return groups;
}

bool share_a_resource(const Need& a, const Need& b) {
  return std::find_first_of(a.gres.begin(), a.gres.end(), b.gres.begin(), b.gres.end(),
                            [](const Gres& x, const Gres& y) { return x.name == y.name; }) !=
         a.gres.end();
}

bool accepts_any_gpu(const fit::HostNeed& need) {
  bool any = false;
  for (const Gres& gres : need.gres) {
    if (gres.name != "gpu" && is_gpu(gres.name)) return false;
    any = any || gres.name == "gpu";
  }
  return any;
}

Demand demand_of(const JobSpec& spec, std::optional<Shape>* shape) {
  const JobOptions& more = spec.options.get();
  Demand out;
  out.nodes = std::max<uint32_t>(spec.nodes, 1);
  uint32_t tasks = 1;
  shape->reset();
  if (!spec.options.empty()) {
    Shape asked = shape_of(spec, out.nodes);
    tasks = equal_share(asked);
    if (tasks == 0) *shape = std::move(asked);
  }
  out.need = {fit::host_need_of(spec, std::max(tasks, 1U))};
  out.need.grace_s = spec.recovery->grace_s;
  if (!more.parts.empty()) {
    out.need.memory_mb = 0;
    out.need.all_memory = out.need.default_memory = false;
  }
  out.racks = {more.max_racks,       more.segment,              0,
               more.spread_segments, more.consolidate_segments, more.exclusive_racks};
  return out;
}

Demand Demand::part(size_t number) const {
  const Part& one = terms->parts.at(number);
  return {{one.need, need.owner, need.grace_s}, one.nodes};
}

uint32_t Demand::part_of_rank(size_t rank) const {
  return parts() == 0 ? 0 : fit::part_of_rank(terms->parts, rank);
}

Need Demand::of(uint32_t tasks) const {
  Need all = need;
  if (const Shape* const each = shape()) fit::add_tasks(*each, tasks, &all);
  return all;
}

uint32_t Demand::tasks_of(const Alloc& alloc) const {
  const bool deals_gpus = shape() != nullptr && shape()->deals_gpus;
  return std::max(deals_gpus ? static_cast<uint32_t>(gpus_in(alloc.gres)) : alloc.tasks, 1U);
}

bool Demand::has_untyped_gpus() const {
  if (parts() == 0) return accepts_any_gpu(need);
  return std::any_of(terms->parts.begin(), terms->parts.end(),
                     [](const Part& one) { return accepts_any_gpu(one.need); });
}

Demand Demand::with_gpu_choice(const GpuChoice& choice) const {
  Demand typed = *this;
  if (parts() != 0) {
    auto own = std::make_shared<Terms>(*terms);
    for (Part& one : own->parts) {
      if (accepts_any_gpu(one.need)) choice.apply_to(&one.need.gres);
    }
    typed.terms = std::move(own);
    return typed;
  }
  choice.apply_to(&typed.need.gres);
  if (shape() == nullptr || !choice.mix.empty()) return typed;  // a mix is not per task
  auto own = std::make_shared<Terms>(*terms);
  choice.apply_to(&own->shape->gres);
  typed.terms = std::move(own);
  return typed;
}

bool Demand::deals_out_gpus() const {
  return shape() != nullptr && shape()->tasks != 0 && gpus_in(shape()->gres) != 0;
}

Need Demand::vacancy() const {
  Need nothing;
  nothing.cpus = 0;
  nothing.exclusive = true;
  nothing.owner = need.owner;
  nothing.grace_s = need.grace_s;
  return nothing;
}

uint32_t Demand::tasks_in(const Amounts& free, const Amounts& total, bool idle) const {
  if (const Shape* const each = shape()) return fit::tasks_in(need, *each, free, total, idle);
  bool fits = false;
  each_part([&](const fit::HostNeed& one, uint32_t /*hosts*/) {
    fits = fits || has_room(one, free, total, idle);
  });
  return fits ? need.tasks : 0;
}

uint64_t Demand::cpus() const {
  uint64_t of_hosts = 0;
  each_part([&](const fit::HostNeed& one, uint64_t hosts) { of_hosts += hosts * one.cpus; });
  const Shape* const each = shape();
  return std::max(each == nullptr ? 0 : uint64_t{each->tasks} * each->cpus, of_hosts);
}

uint64_t Demand::gpus() const {
  uint64_t first = 0;
  each_part([&](const fit::HostNeed& one, uint64_t hosts) { first += hosts * gpus_in(one.gres); });
  const Shape* const each = shape();
  return each != nullptr && each->tasks > nodes
             ? first + (each->tasks - nodes) * gpus_in(each->gres)
             : first;
}

}  // namespace xce::sched
