#include "model/fit/host_need.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <set>
#include <string>

#include "model/fit/total_gpus.h"
#include "model/types/gpu_devices.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"
#include "model/types/saturating.h"

namespace xce::fit {
namespace {

constexpr char kGpu[] = "gpu";
constexpr uint32_t kMaxNumbered = 1024;  // the controllers do not tell more devices apart

template <typename T>
T capped(uint64_t amount) {
  return static_cast<T>(std::min<uint64_t>(amount, std::numeric_limits<T>::max()));
}

template <typename T>
void subtract(T* from, uint64_t amount) {
  *from = *from > amount ? *from - static_cast<T>(amount) : 0;
}

// How many more times `each` fits between what is needed and what there is.
uint64_t times(uint64_t there, uint64_t needed, uint64_t each) {
  return each == 0 ? UINT32_MAX : (there - needed) / each;
}

uint32_t cpus_per_share(const JobSpec& spec) {
  const uint64_t of_tasks = uint64_t{std::max(spec.cpus, 1U)} * tasks_per_share(spec.options);
  return std::max(capped<uint32_t>(of_tasks), spec.options->cpus_per_gpu);
}

// Empty if the job asks for an amount per host.
std::optional<uint64_t> memory_for(const JobOptions& options, uint64_t shares, uint64_t cpus) {
  if (options.all_memory || options.ignore_memory) return 0;
  if (options.memory_per_gpu_mb != 0) return shares * options.memory_per_gpu_mb;
  if (options.memory_per_cpu_mb != 0) return cpus * options.memory_per_cpu_mb;
  return std::nullopt;
}

}  // namespace

uint64_t count_of_kind(const std::vector<Gres>& list, std::string_view kind) {
  uint64_t count = 0;
  for (const Gres& g : list)
    if (is_kind_of(g.name, kind)) count += g.count;
  return count;
}

std::vector<Gres> normal_gres(const std::vector<Gres>& asked) {
  std::set<std::string> names;
  for (const Gres& g : asked)
    if (g.count > 0) names.insert(g.name);
  std::vector<Gres> out;
  for (const std::string& name : names) {
    out.push_back(Gres{name, capped<uint32_t>(count_of_kind(asked, name))});
    for (const Gres& g : asked)
      if (g.name == name && g.fraction_ppm != 0) out.back().fraction_ppm = g.fraction_ppm;
  }
  return out;
}

bool uses_gpus(const HostNeed& need) {
  return std::any_of(need.gres.begin(), need.gres.end(),
                     [](const Gres& g) { return is_gpu(g.name) || g.name == kShard; });
}

uint64_t gpus_in(const std::vector<Gres>& gres) {
  // The kind may be there beside its types, and counts them then.
  uint64_t all = 0, typed = 0;
  for (const Gres& g : gres) {
    if (g.name == kGpu)
      all = g.count;
    else if (is_kind_of(g.name, kGpu))
      typed += g.count;
  }
  return std::max(all, typed);
}

Amounts Amounts::of(const HostAttrs& host) {
  Amounts all{
      host.cpus, host.memory_mb, {}, std::max(host.sockets, 1U), xce::shards_per_gpu(host.gres)};
  all.unique_numbers = has_unique_gpu_numbers(host.gres);
  all.default_per_cpu_mb = host.memory_per_cpu_mb;
  all.most_default_mb = std::min(uint64_t{host.cpus} * host.memory_per_cpu_mb, host.memory_mb);
  for (const Gres& g : host.gres) {
    const auto resource = static_cast<uint16_t>(all.gres.size());
    all.gres.push_back(Gres{g.name, g.count});
    if (!is_gpu(g.name) || g.count > kMaxNumbered) continue;
    const bool listed = g.indices.size() == g.count;
    for (uint32_t i = 0; i < g.count; ++i)
      all.cards.push_back({listed ? g.indices[i] : i, kWholeDevicePpm, resource, listed});
  }
  return all;
}

uint32_t Amounts::gres_count(std::string_view name) const {
  return capped<uint32_t>(count_of_kind(gres, name));
}

uint32_t Amounts::fraction_ppm_for(const HostNeed& need) const {
  const uint32_t shards = shards_per_gpu == 0 ? 0 : shards_in(need.gres);
  // Beside whole GPUs, shards are only counted: the controllers accept no fraction there.
  if (shards == 0 || gpus_in(need.gres) != 0) return fraction_ppm_in(need.gres);
  if (need.loose_shards && shards > shards_per_gpu) return 0;
  return fraction_of_shards(shards, shards_per_gpu);
}

size_t Amounts::card_for(const HostNeed& need, size_t held) const {
  const uint32_t ppm = fraction_ppm_for(need);
  if (ppm == 0) return kNoCard;
  std::string_view kind = kGpu;
  for (const Gres& g : need.gres)
    if (g.fraction_ppm != 0) kind = g.name;
  size_t best = kNoCard;
  for (size_t i = 0; i < cards.size(); ++i) {
    const Card& card = cards[i];
    const bool whole = card.free_ppm == kWholeDevicePpm;
    if (card.free_ppm < ppm ||
        (whole ? gres[card.resource].count == 0 : held != kNoCard && i != held))
      continue;
    if (!is_kind_of(gres[card.resource].name, kind)) continue;
    if (i == held) return i;
    // Of whole cards the last, because the controllers fill in missing numbers from the first.
    if (best == kNoCard || card.free_ppm < cards[best].free_ppm + (whole ? 1 : 0)) best = i;
  }
  return best;
}

bool Amounts::fits(const HostNeed& need, size_t held) const {
  if (need.cpus > cpus || memory_mb_for(need) > memory_mb) return false;
  if (need.gres.empty()) return true;
  for (const Gres& g : need.gres)
    if (g.fraction_ppm == 0 && g.count > gres_count(g.name)) return false;
  return fraction_ppm_for(need) == 0 || card_for(need, held) != kNoCard;
}

std::vector<uint32_t> Amounts::free_numbers(std::string_view name) const {
  std::vector<uint32_t> numbers;
  uint32_t count = 0;
  for (const Card& card : cards) {
    if (card.free_ppm != kWholeDevicePpm || gres[card.resource].name != name) continue;
    numbers.push_back(card.number);
    count = gres[card.resource].count;
  }
  if (numbers.size() != count) return {};
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

std::vector<Gres> Amounts::choose(const HostNeed& need, size_t held) const {
  const std::vector<Gres>& asked = need.gres;
  std::vector<Gres> chosen;
  if (const size_t place = card_for(need, held); place != kNoCard) {
    const Card& card = cards[place];
    chosen.push_back(Gres{gres[card.resource].name, 1, {card.number}, fraction_ppm_for(need)});
  }
  // "gpu:h100" comes after "gpu": types have their turn before anybody takes just any.
  for (auto g = asked.rbegin(); g != asked.rend(); ++g) {
    if (g->fraction_ppm != 0) continue;
    const uint64_t had = count_of_kind(chosen, g->name);
    uint64_t open = g->count > had ? g->count - had : 0;
    for (const Gres& have : gres) {
      if (open == 0) break;
      if (!is_kind_of(have.name, g->name)) continue;
      const auto same = std::find_if(chosen.begin(), chosen.end(),
                                     [&](const Gres& c) { return c.name == have.name; });
      const uint32_t taken = same == chosen.end() ? 0 : same->count;
      const auto more =
          static_cast<uint32_t>(std::min<uint64_t>(open, have.count - std::min(taken, have.count)));
      if (more == 0) continue;
      open -= more;
      if (same == chosen.end())
        chosen.push_back(Gres{have.name, more});
      else
        same->count += more;
    }
  }
  std::sort(chosen.begin(), chosen.end(),
            [](const Gres& a, const Gres& b) { return a.name < b.name; });
  return chosen;
}

void Amounts::take_card(Card* card, uint32_t ppm) {
  if (card->free_ppm == kWholeDevicePpm) subtract(&gres[card->resource].count, 1);
  subtract(&card->free_ppm, ppm);
}

void Amounts::take(const Gres& held) {
  const auto have = std::find_if(gres.begin(), gres.end(),
                                 [&held](const Gres& each) { return each.name == held.name; });
  if (held.indices.empty() || cards.empty() || !is_gpu(held.name)) {
    if (have != gres.end()) subtract(&have->count, held.count);
    return;
  }
  const auto is_of_it = [&](const Card& card) { return card.resource == have - gres.begin(); };
  for (const uint32_t number : held.indices) {
    const auto card = std::find_if(cards.begin(), cards.end(), [&](const Card& each) {
      return each.number == number && (unique_numbers || is_of_it(each));
    });
    if (card != cards.end()) {
      take_card(&*card, held_ppm(held));
    } else if (have != gres.end() &&
               std::none_of(cards.begin(), cards.end(),
                            [&](const Card& each) { return each.listed && is_of_it(each); })) {
      subtract(&have->count, 1);  // a lower count does not say which card is gone
    }
  }
}

void Amounts::take(const Alloc& alloc) {
  subtract(&cpus, alloc.cpus);
  subtract(&memory_mb, alloc.memory_mb);
  for (const Gres& held : alloc.gres) take(held);
}

void Amounts::take(const HostNeed& need, size_t held) {
  subtract(&cpus, need.cpus);
  subtract(&memory_mb, need.all_memory ? memory_mb : memory_mb_for(need));
  if (need.gres.empty()) return;
  for (const Gres& chosen : choose(need, held)) take(chosen);
}

bool has_room(const HostNeed& need, const Amounts& free, const Amounts& total, bool idle) {
  if (need.exclusive) return idle && total.fits(need);
  if (need.all_memory && free.memory_mb < total.memory_mb) return false;
  return free.fits(need);
}

HostNeed host_need_of(const JobSpec& spec, uint32_t tasks) {
  const JobOptions& options = spec.options;
  HostNeed need;
  need.tasks = tasks;
  need.tasks_per_share = tasks_per_share(options);
  need.cpus = std::max(
      {capped<uint32_t>(uint64_t{cpus_per_share(spec)} * tasks), spec.cpus, options.min_cpus, 1U});
  need.memory_mb = memory_for(options, tasks, need.cpus).value_or(spec.memory_mb);
  need.exclusive = spec.exclusive;
  need.all_memory = options.all_memory && !options.ignore_memory;
  need.default_memory = need.memory_mb == 0 && !options.all_memory && !options.ignore_memory;
  need.whole_host = spec.exclusive && options.whole_hosts;
  if (need.whole_host && !options.ignore_memory) need.memory_per_cpu_mb = options.memory_per_cpu_mb;
  if (spec.gres.empty() && options.task_gres.empty() && options.total_gpus.empty()) return need;
  std::vector<Gres> gres = spec.gres;
  for (const Gres& total : options.total_gpus) gres.push_back({total.name, tasks});
  for (const Gres& each : options.task_gres)
    gres.push_back({each.name, capped<uint32_t>(uint64_t{each.count} * tasks)});
  need.gres = normal_gres(gres);
  return need;
}

TaskNeed task_need_of(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  TaskNeed each;
  each.cpus = cpus_per_share(spec);
  each.memory_mb = memory_for(options, 1, each.cpus).value_or(0);
  each.gres = options.task_gres;
  for (const Gres& total : options.total_gpus) each.gres.push_back({total.name, 1});
  if (options.tasks_per_host != 0) each.tasks_per_host = options.tasks_per_host;
  if (shares_of(options) == 0) each.tasks_per_host = 1;
  each.tasks_per_socket = options.tasks_per_socket;
  return each;
}

void add_tasks(const TaskNeed& each, uint32_t tasks, HostNeed* need) {
  const uint64_t others = tasks - 1;
  need->tasks = tasks;
  // The need of one task includes the job's minimum of CPUs, and memory for them.
  need->cpus = std::max(need->cpus, capped<uint32_t>(uint64_t{tasks} * each.cpus));
  need->memory_mb = std::max(need->memory_mb, saturating_multiply(tasks, each.memory_mb));
  for (Gres& gres : need->gres)
    gres.count = capped<uint32_t>(gres.count + others * count_of_kind(each.gres, gres.name));
}

uint32_t tasks_in(const HostNeed& first, const TaskNeed& each, const Amounts& free,
                  const Amounts& total, bool idle) {
  if (!has_room(first, free, total, idle)) return 0;
  const Amounts& there = first.exclusive ? total : free;
  uint64_t others =
      std::min<uint64_t>(each.tasks_per_host - 1, times(there.cpus, each.cpus, each.cpus));
  if (!first.all_memory)
    others = std::min(others, times(there.memory_mb, each.memory_mb, each.memory_mb));
  if (each.tasks_per_socket != 0)
    others = std::min(others, uint64_t{each.tasks_per_socket} * total.sockets - 1);
  for (const Gres& gres : first.gres)
    others = std::min(others, times(there.gres_count(gres.name), gres.count,
                                    count_of_kind(each.gres, gres.name)));
  const uint32_t tasks = static_cast<uint32_t>(others) + 1;
  // Shards must be on one card, and default memory follows the CPUs.
  const bool has_default = first.default_memory && there.default_per_cpu_mb != 0;
  if (shards_in(each.gres) == 0 && !has_default) return tasks;
  return largest(tasks, [&](uint32_t count) {
    HostNeed all = first;
    add_tasks(each, count, &all);
    return there.fits(all);
  });
}

bool covers(const Alloc& alloc, const HostNeed& need) {
  return alloc.cpus >= need.cpus && alloc.memory_mb >= need.memory_mb &&
         std::all_of(need.gres.begin(), need.gres.end(), [&alloc](const Gres& gres) {
           return count_of_kind(alloc.gres, gres.name) >= gres.count;
         });
}

}  // namespace xce::fit
