#include "scheduler/policy/hosts/need.h"

#include <limits>
#include <set>

#include "libxce/model/gpu_devices.h"
#include "libxce/model/gpu_fractions.h"
#include "libxce/model/host_names.h"

namespace xce::sched {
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

// Of everything in the list that is of this kind.
uint64_t count_of_kind(const std::vector<Gres>& list, std::string_view kind) {
  uint64_t count = 0;
  for (const Gres& g : list)
    if (is_kind_of(g.name, kind)) count += g.count;
  return count;
}

// How many more times `each` fits between what is needed and what there is.
uint64_t times(uint64_t there, uint64_t needed, uint64_t each) {
  return each == 0 ? UINT32_MAX : (there - needed) / each;
}

// first + n * each, or the largest number.
uint64_t sum(uint64_t first, uint64_t n, uint64_t each) {
  return each != 0 && n > (UINT64_MAX - first) / each ? UINT64_MAX : first + n * each;
}

Shape shape_of(const JobSpec& spec, uint32_t nodes) {
  const JobOptions& more = spec.options.get();
  Shape shape;
  shape.nodes = nodes;
  shape.tasks = more.tasks;
  shape.spread = more.spread;
  shape.tasks_per_socket = more.tasks_per_socket;
  shape.contiguous = more.contiguous;
  shape.fill_hosts = more.fill_hosts;
  if (more.tasks_per_host != 0) shape.tasks_per_host = more.tasks_per_host;
  shape.max_nodes = more.max_nodes != 0 ? more.max_nodes : more.tasks != 0 ? more.tasks : nodes;
  if (more.tasks != 0) shape.max_nodes = std::min(shape.max_nodes, more.tasks);
  shape.max_nodes = std::max(shape.max_nodes, nodes);
  if (more.tasks == 0) shape.tasks_per_host = 1;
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
  if (shape.tasks_per_socket != 0 || (shape.contiguous && shape.nodes > 1)) return 0;
  if (shape.tasks == 0) return 1;
  const uint32_t share = shape.tasks / shape.nodes;
  const bool must = shape.nodes == 1 || share == 1 || share == shape.tasks_per_host;
  return must && share * shape.nodes == shape.tasks && share <= shape.tasks_per_host ? share : 0;
}

}  // namespace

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

bool share_a_resource(const Need& a, const Need& b) {
  return std::find_first_of(a.gres.begin(), a.gres.end(), b.gres.begin(), b.gres.end(),
                            [](const Gres& x, const Gres& y) { return x.name == y.name; }) !=
         a.gres.end();
}

bool uses_gpus(const Need& need) {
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

// ---- amounts

Amounts Amounts::of(const HostAttrs& host) {
  Amounts all{host.cpus, host.memory_mb, {}, std::max(host.sockets, 1U),
              xce::shards_per_gpu(host.gres)};
  all.unique_numbers = has_unique_gpu_numbers(host.gres);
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

uint32_t Amounts::fraction_ppm_for(const Need& need) const {
  const uint32_t shards = shards_per_gpu == 0 ? 0 : shards_in(need.gres);
  // Beside whole GPUs, shards are only counted: the controllers accept no fraction there.
  if (shards == 0 || gpus_in(need.gres) != 0) return fraction_ppm_in(need.gres);
  if (need.loose_shards && shards > shards_per_gpu) return 0;
  return fraction_of_shards(shards, shards_per_gpu);
}

size_t Amounts::card_for(const Need& need, size_t held) const {
  const uint32_t ppm = fraction_ppm_for(need);
  if (ppm == 0) return kNoCard;
  std::string_view kind = kGpu;
  for (const Gres& g : need.gres)
    if (g.fraction_ppm != 0) kind = g.name;
  size_t best = kNoCard;
  for (size_t i = 0; i < cards.size(); ++i) {
    const Card& card = cards[i];
    const bool whole = card.free_ppm == kWholeDevicePpm;
    if (card.free_ppm < ppm || (whole ? gres[card.resource].count == 0 : held != kNoCard && i != held))
      continue;
    if (!is_kind_of(gres[card.resource].name, kind)) continue;
    if (i == held) return i;
    // Of whole cards the last, because the controllers fill in missing numbers from the first.
    if (best == kNoCard || card.free_ppm < cards[best].free_ppm + (whole ? 1 : 0)) best = i;
  }
  return best;
}

bool Amounts::fits(const Need& need, size_t held) const {
  if (need.cpus > cpus || need.memory_mb > memory_mb) return false;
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

std::vector<Gres> Amounts::choose(const Need& need, size_t held) const {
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
    } else if (have != gres.end() && std::none_of(cards.begin(), cards.end(), [&](const Card& each) {
                 return each.listed && is_of_it(each);
               })) {
      subtract(&have->count, 1);  // a lower count does not say which card is gone
    }
  }
}

void Amounts::take(const Alloc& alloc) {
  subtract(&cpus, alloc.cpus);
  subtract(&memory_mb, alloc.memory_mb);
  for (const Gres& held : alloc.gres) take(held);
}

void Amounts::take(const Need& need, size_t held) {
  subtract(&cpus, need.cpus);
  subtract(&memory_mb, need.all_memory ? memory_mb : need.memory_mb);
  if (need.gres.empty()) return;
  for (const Gres& chosen : choose(need, held)) take(chosen);
}

bool has_room(const Need& need, const Amounts& free, const Amounts& total, bool idle) {
  if (need.exclusive) return idle && total.fits(need);
  if (need.all_memory && free.memory_mb < total.memory_mb) return false;
  return free.fits(need);
}

// ---- what a job asks for

Demand demand_of(const JobSpec& spec, std::optional<Shape>* shape) {
  const JobOptions& more = spec.options.get();
  Demand out;
  out.nodes = std::max<uint32_t>(spec.nodes, 1);
  const uint32_t cpus = std::max<uint32_t>(spec.cpus, 1);
  Need& need = out.need;
  shape->reset();
  if (!spec.options.empty()) {
    const Shape asked = shape_of(spec, out.nodes);
    need.tasks = equal_share(asked);
    if (need.tasks == 0) *shape = asked;
    need.tasks = std::max<uint32_t>(need.tasks, 1);
  }
  need.cpus = std::max(capped<uint32_t>(uint64_t{cpus} * need.tasks), more.min_cpus);
  need.memory_mb = more.all_memory               ? 0
                   : more.memory_per_cpu_mb != 0 ? uint64_t{more.memory_per_cpu_mb} * need.cpus
                                                 : spec.memory_mb;
  need.exclusive = spec.exclusive;
  need.grace_s = spec.recovery->grace_s;
  need.all_memory = more.all_memory;
  need.whole_host = spec.exclusive && more.whole_hosts;
  if (need.whole_host) need.memory_per_cpu_mb = more.memory_per_cpu_mb;
  std::vector<Gres> gres = spec.gres;
  for (const Gres& g : more.task_gres)
    gres.push_back(Gres{g.name, capped<uint32_t>(uint64_t{g.count} * need.tasks)});
  need.gres = normal_gres(gres);
  out.racks = {more.max_racks,       more.segment,              0,
               more.spread_segments, more.consolidate_segments, more.exclusive_racks};
  if (shape->has_value()) {
    (*shape)->cpus = cpus;
    (*shape)->memory_mb = more.all_memory ? 0 : uint64_t{more.memory_per_cpu_mb} * cpus;
    (*shape)->gres = more.task_gres;
  }
  return out;
}

Need Demand::of(uint32_t tasks) const {
  Need all = need;
  const Shape* const each = shape();
  if (each == nullptr) return all;
  const uint64_t others = tasks - 1;
  all.tasks = tasks;
  // The need of one task includes the job's minimum of CPUs, and memory for them.
  all.cpus = std::max(all.cpus, capped<uint32_t>(uint64_t{tasks} * each->cpus));
  all.memory_mb = std::max(all.memory_mb, sum(0, tasks, each->memory_mb));
  for (Gres& g : all.gres)
    g.count = capped<uint32_t>(g.count + others * count_of_kind(each->gres, g.name));
  return all;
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
  if (!has_room(need, free, total, idle)) return 0;
  const Shape* const each = shape();
  if (each == nullptr) return need.tasks;
  const Amounts& there = need.exclusive ? total : free;
  uint64_t others =
      std::min<uint64_t>(each->tasks_per_host - 1, times(there.cpus, each->cpus, each->cpus));
  if (!need.all_memory)
    others = std::min(others, times(there.memory_mb, each->memory_mb, each->memory_mb));
  if (each->tasks_per_socket != 0)
    others = std::min(others, uint64_t{each->tasks_per_socket} * total.sockets - 1);
  for (const Gres& g : need.gres)
    others = std::min(others,
                      times(there.gres_count(g.name), g.count, count_of_kind(each->gres, g.name)));
  const uint32_t tasks = static_cast<uint32_t>(others) + 1;
  if (shards_in(each->gres) == 0) return tasks;
  return largest(tasks, [&](uint32_t count) { return there.fits(of(count)); });  // on one card
}

uint64_t Demand::cpus() const {
  const Shape* const each = shape();
  return std::max(each == nullptr ? 0 : uint64_t{each->tasks} * each->cpus,
                  uint64_t{nodes} * need.cpus);
}

uint64_t Demand::gpus() const {
  const uint64_t first = uint64_t{nodes} * gpus_in(need.gres);
  const Shape* const each = shape();
  return each != nullptr && each->tasks > nodes
             ? first + (each->tasks - nodes) * gpus_in(each->gres)
             : first;
}

}  // namespace xce::sched
