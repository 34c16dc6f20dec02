#include "controller/state/operations/jobs/steps/step_room.h"

#include <algorithm>
#include <string>
#include <utility>

#include "model/types/host_choice.h"
#include "model/types/packed_step.h"

namespace xce::state {
namespace {

// Adds the first `count` free GPUs of a type ("": any) to `to`. Returns false if there are too few.
bool pick_gpus(const std::vector<Gres>& free, const std::string& type, uint32_t count,
               std::vector<Gres>* to) {
  const std::string kind = type.empty() ? "gpu" : "gpu:" + type;
  for (const Gres& has : free) {
    if (count == 0 || has.count == 0 || !is_kind_of(has.name, kind)) continue;
    Gres picked = has;
    picked.count = std::min(count, has.count);
    if (!picked.indices.empty()) picked.indices.resize(picked.count);
    if (picked.devices.size() > picked.count)
      picked.devices =
          std::vector<DeviceId>(has.devices.begin(), has.devices.begin() + picked.count);
    count -= picked.count;
    to->push_back(std::move(picked));
  }
  return count == 0;
}

void remove_gpus(const Gres& held, Gres* free) {
  free->count -= std::min(free->count, held.count);
  std::vector<uint32_t>& indices = free->indices;
  std::vector<DeviceId> devices = free->devices;
  for (const uint32_t index : held.indices) {
    const auto taken = std::find(indices.begin(), indices.end(), index);
    if (taken == indices.end()) continue;
    if (!devices.empty()) devices.erase(devices.begin() + (taken - indices.begin()));
    indices.erase(taken);
  }
  free->devices = std::move(devices);
}

}  // namespace

StepRoom::StepRoom(const Job& job) : job_(job), free_(job.allocs) {
  for (const Alloc& alloc : job.allocs) places_.emplace(alloc.host, places_.size());
}

void StepRoom::take(const Step& step, const Alloc& held) {
  const auto place = places_.find(held.host);
  if (place == places_.end()) return;
  Alloc& free = free_[place->second];
  free.cpus -= std::min(free.cpus, held.cpus);
  free.memory_mb -= std::min(free.memory_mb, held.memory_mb);
  if (!reserves_gpus(step)) return;  // it shares the job's GPUs
  for (const Gres& gpus : held.gres) {
    for (Gres& left : free.gres) {
      if (left.name == gpus.name && is_kind_of(gpus.name, "gpu")) remove_gpus(gpus, &left);
    }
  }
}

std::optional<Alloc> StepRoom::offer(const JobSpec& spec, size_t from, size_t to) const {
  const Step& step = *spec.step;
  const Alloc &all = job_.allocs[to], &free = free_[to];
  Alloc alloc;
  alloc.host = all.host;
  alloc.location = all.location;
  alloc.imex_channel = all.imex_channel;
  alloc.tasks = step.tasks.empty() ? 0 : step.tasks[from];
  const uint64_t task_cpus = uint64_t{spec.cpus} * alloc.tasks;
  if ((step.share == StepShare::kExact || from != to) && task_cpus > all.cpus) return std::nullopt;
  if (step.share == StepShare::kExact) alloc.cpus = static_cast<uint32_t>(task_cpus);
  if (step.share == StepShare::kWhole) alloc.cpus = all.cpus;
  if (!step.memory_mb.empty() && !job_.spec.options->ignore_memory)
    alloc.memory_mb = step.memory_mb[from];
  if (alloc.cpus > free.cpus || alloc.memory_mb > free.memory_mb) return std::nullopt;
  for (const Gres& gres : all.gres) {
    if (step.gpus.empty() || !is_kind_of(gres.name, "gpu")) alloc.gres.push_back(gres);
  }
  if (!step.gpus.empty() && !pick_gpus(free.gres, step.gpu_type, step.gpus[from], &alloc.gres)) {
    return std::nullopt;
  }
  return alloc;
}

std::vector<uint32_t> StepRoom::free_cpus() const {
  std::vector<uint32_t> cpus;
  cpus.reserve(free_.size());
  for (const Alloc& free : free_) cpus.push_back(free.cpus);
  return cpus;
}

Step moved_step(const Step& step, const std::vector<size_t>& from, const std::vector<size_t>& to) {
  Step moved = step;
  for (const auto list : {&Step::tasks, &Step::gpus, &Step::memory_mb}) {
    if ((step.*list).empty()) continue;
    (moved.*list).assign((step.*list).size(), 0);
    for (size_t i = 0; i < from.size(); ++i) (moved.*list)[to[i]] = (step.*list)[from[i]];
  }
  return moved;
}

}  // namespace xce::state
