#include "e2e/sim/planning/placements.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "e2e/sim/planning/reservations.h"
#include "model/types/host_names.h"

namespace xce::planning {
namespace {

constexpr uint32_t kShardsPerCard = 4;
constexpr size_t kMostCombinedHosts = 12;

void take_from(const Tenant& tenant, const Alloc& alloc, Vacancy* left) {
  left->is_idle = false;
  left->is_closed = left->is_closed || tenant.spec().exclusive;
  left->cpus -= alloc.cpus;
  left->memory_mb -= alloc.memory_mb;
  for (const Gres& gres : alloc.gres)
    if (absl::StartsWith(gres.name, "gpu"))
      for (const uint32_t card : gres.indices)
        left->cards_ppm.at(card) -= gres.fraction_ppm == 0 ? kOne : gres.fraction_ppm;
}

// The cards of a job that accepts any GPU. If both are empty, it gets the first free ones.
struct CardChoice {
  std::string type;              // of all
  std::vector<std::string> mix;  // the type of each, sorted
  friend bool operator<(const CardChoice& a, const CardChoice& b) {
    return std::tie(a.type, a.mix) < std::tie(b.type, b.mix);
  }
};

// The first free cards that suit the job, up to the number that is asked for.
std::vector<Gres> cards_for(const Gres& asked, const CardChoice& choice, const Machine& host,
                            const Vacancy& left) {
  const bool shards = asked.name == "shard";
  if (shards && !host.has_shards) return {};
  const std::string& wanted = shards || asked.name == "gpu" ? choice.type : asked.name;
  const auto fraction_ppm =
      static_cast<uint32_t>(shards ? asked.count * kOne / kShardsPerCard : asked.fraction_ppm);
  const size_t count = shards ? 1 : asked.count;
  std::multiset<std::string> mix(choice.mix.begin(), choice.mix.end());
  std::vector<Gres> cards;
  for (uint32_t card = 0; card < host.cards && cards.size() < count; ++card) {
    const std::string& type = host.card_types[card];
    if (left.cards_ppm[card] >= (fraction_ppm == 0 ? kOne : fraction_ppm) &&
        (wanted.empty() || wanted == type) && (choice.mix.empty() || mix.extract(type)))
      cards.push_back({type, 1, {card}, fraction_ppm});
  }
  return cards;
}

// One search for placements.
struct Search {
  const World& world;
  const Request& request;
  const Vacancies& vacancies;
  int64_t end_ms = 0;  // of the job
};

// A retry stays away from the hosts on which it has failed.
bool has_failed_on(const Job& job, const std::string& host) {
  const auto& avoided = job.attempts->avoided;
  return !avoided.empty() && HostNames::parse(avoided->hosts)->contains(host);
}

bool is_allowed_on(const Search& search, const Machine& host) {
  const Request& request = search.request;
  const JobOptions& options = request.spec().options;
  const Queue& queue = request.queue_of_hosts != nullptr ? *request.queue_of_hosts : *request.queue;
  if (search.world.avoided[host.number] || !is_in_queue(queue, host.name) ||
      has_failed_on(*request.job, host.name) ||
      (!options.wanted_hosts.empty() && options.wanted_hosts != host.name) ||
      (!options.features.empty() && !absl::c_linear_search(host.features, options.features)) ||
      !is_in_named_reservation(search.world, request, host.name))
    return false;
  return !options.exclusive_racks ||
         absl::c_all_of(search.world.machines, [&](const Machine* other) {
           return other->rack != host.rack ||
                  (!search.world.avoided[other->number] &&
                   search.vacancies.at(other->name).is_idle &&
                   unreserved_cpus(search.world, request, *other, search.end_ms) == other->cpus);
         });
}

// The most that the host can give the job; Alloc::tasks is the number of tasks.
std::optional<Alloc> share_of(const Search& search, const Machine& host, const CardChoice& choice) {
  const JobSpec& spec = search.request.spec();
  if (!is_allowed_on(search, host)) return {};
  Vacancy left = search.vacancies.at(host.name);
  const uint32_t unreserved = unreserved_cpus(search.world, search.request, host,
                                              std::max(search.end_ms, left.planned_until_ms));
  if (spec.exclusive && unreserved != host.cpus) return {};
  const uint64_t planned = unreserved == host.cpus ? 0 : left.planned_cpus;
  left.cpus = std::min(left.cpus, unreserved - std::min<uint64_t>(unreserved, planned));
  const uint32_t cpus = std::max(spec.cpus, spec.options->min_cpus);
  if (left.is_closed || (spec.exclusive && !left.is_idle) || left.cpus < cpus ||
      left.memory_mb < spec.memory_mb)
    return {};
  Alloc share{host.name, cpus, spec.memory_mb};
  share.tasks = spec.options->tasks == 0 ? 1 : left.cpus / spec.cpus;
  if (spec.options->tasks_per_host != 0)
    share.tasks = std::min<uint32_t>(share.tasks, spec.options->tasks_per_host);
  for (const Gres& asked : spec.gres) {
    const std::vector<Gres> cards = cards_for(asked, choice, host, left);
    if (cards.size() < (asked.name == "shard" ? 1 : asked.count)) return {};
    share.gres.insert(share.gres.end(), cards.begin(), cards.end());
  }
  for (const Gres& total : spec.options->total_gpus) {
    share.gres = cards_for(total, choice, host, left);
    share.tasks = share.gres.size();
    if (const uint32_t each = spec.options->cpus_per_gpu; each != 0)
      share.tasks = std::min<uint32_t>(share.tasks, left.cpus / each);
    if (share.tasks == 0 || share.tasks < choice.mix.size()) return {};
  }
  return share;
}

// Turns the shares of some hosts into a placement, if they are one.
bool completes(const World& world, const JobSpec& spec, Placement* shares) {
  const JobOptions& options = spec.options;
  std::map<std::string, size_t> hosts_by_rack;
  for (const Alloc& share : *shares) ++hosts_by_rack[world.find(share.host)->rack];
  if (options.max_racks != 0 && hosts_by_rack.size() > options.max_racks) return false;
  for (const auto& [rack, hosts] : hosts_by_rack)
    if (options.segment != 0 && hosts % options.segment != 0) return false;
  if (dealt_count_of(spec) == 0) return true;
  uint32_t more = dealt_count_of(spec) - shares->size();
  for (Alloc& share : *shares) {
    share.tasks = 1 + std::min(more, share.tasks - 1);
    share.cpus = std::max(share.tasks * spec.cpus, spec.options->min_cpus);
    more -= share.tasks - 1;
    if (options.total_gpus.empty()) continue;
    share.cpus = std::max(spec.cpus, share.tasks * options.cpus_per_gpu);
    share.gres.resize(share.tasks);
  }
  return more == 0;
}

// All hosts of a job get the first cards, or cards of one type, or the same mix of types.
std::set<CardChoice> choices_of_cards(const World& world, const JobSpec& spec) {
  const std::vector<Gres>& asked =
      spec.options->total_gpus.empty() ? spec.gres.get() : spec.options->total_gpus;
  std::set<CardChoice> choices = {{}};
  if (asked.empty()) return choices;
  for (const Machine* const host : world.machines) {
    if (host->cards == 0 || host->card_types.front() == host->card_types.back()) continue;
    for (const std::string& type : host->card_types) choices.insert({type, {}});
    for (uint32_t cards = 1; asked[0].name == "gpu" && cards < 1U << host->cards; ++cards) {
      if (static_cast<uint32_t>(__builtin_popcount(cards)) != asked[0].count) continue;
      std::vector<std::string> mix;
      for (uint32_t card = 0; card < host->cards; ++card)
        if ((cards >> card & 1) != 0) mix.push_back(host->card_types[card]);
      if (mix.front() != mix.back()) choices.insert({"", std::move(mix)});
    }
  }
  return choices;
}

void add_some_placements(const World& world, const JobSpec& spec, std::vector<Alloc> shares,
                         std::vector<Placement>* all) {
  absl::c_stable_sort(shares, [](const Alloc& a, const Alloc& b) { return a.tasks > b.tasks; });
  const bool takes_one = spec.nodes == 1 && dealt_count_of(spec) == 0;
  std::set<std::tuple<uint32_t, uint64_t, uint32_t, std::vector<std::string>>> kinds;
  Placement placement;
  for (const Alloc& share : shares) {
    const Machine& host = *world.find(share.host);
    if (takes_one && kinds.emplace(host.cpus, host.memory_mb, host.weight, host.card_types).second)
      all->push_back({share});
    if (takes_one) continue;
    placement.push_back(share);
    if (Placement dealt = placement; dealt.size() >= spec.nodes && completes(world, spec, &dealt))
      return all->push_back(std::move(dealt));
  }
}

void add_placements(const Search& search, const CardChoice& choice, std::vector<Placement>* all) {
  const JobSpec& spec = search.request.spec();
  std::vector<Alloc> shares;
  for (const Machine* const host : search.world.machines)
    if (std::optional<Alloc> share = share_of(search, *host, choice))
      shares.push_back(*std::move(share));
  if (shares.size() < spec.nodes) return;
  if (shares.size() > kMostCombinedHosts)
    return add_some_placements(search.world, spec, std::move(shares), all);
  const uint32_t dealt = dealt_count_of(spec);
  uint32_t most_hosts = dealt != 0 ? dealt : std::max(spec.nodes, spec.options->max_nodes);
  if (!choice.mix.empty() && !spec.options->total_gpus.empty()) most_hosts = 1;  // it is the total
  for (uint32_t chosen = 1; chosen < 1U << shares.size(); ++chosen) {
    const auto hosts = static_cast<uint32_t>(__builtin_popcount(chosen));
    if (hosts < spec.nodes || hosts > most_hosts) continue;
    Placement placement;
    for (size_t i = 0; i < shares.size(); ++i)
      if ((chosen >> i & 1) != 0) placement.push_back(shares[i]);
    // Which host gets the most GPUs decides what the job counts against the limits on their types.
    const uint32_t orders = spec.options->total_gpus.empty() ? 1 : hosts;
    for (uint32_t first = 0; first < orders; ++first) {
      Placement dealt_out = placement;
      std::rotate(dealt_out.begin(), dealt_out.begin() + first, dealt_out.end());
      if (completes(search.world, spec, &dealt_out)) all->push_back(std::move(dealt_out));
    }
  }
}

// Every way to give each part hosts of its own.
std::vector<Placement> placements_of_parts(const Vacancies& room, const World& world,
                                           const Request& request, int64_t delay_ms) {
  const auto is_on_same_host = [](const Alloc& a, const Alloc& b) { return a.host == b.host; };
  std::vector<Placement> all = {{}};
  for (const Job& part : parts_alone(*request.job)) {
    std::vector<Placement> longer;
    for (const Placement& own :
         placements_in(room, world, request_of_part(world, request, part), delay_ms)) {
      if (own.size() != part.spec.nodes) continue;  // a part's tasks do not spread further
      for (Placement before : all) {
        if (absl::c_find_first_of(before, own, is_on_same_host) != before.end()) continue;
        before.insert(before.end(), own.begin(), own.end());
        longer.push_back(std::move(before));
      }
    }
    all = std::move(longer);
  }
  return all;
}

const Machine* find_among(const std::vector<const Machine*>& hosts, const std::string& name) {
  const auto found = absl::c_find_if(hosts, [&](const Machine* one) { return one->name == name; });
  return found == hosts.end() ? nullptr : *found;
}

Blocked all_of_host(const Machine& host) {
  Blocked part{&host, host.cpus, host.memory_mb, host.cards * kOne};
  for (const std::string& type : host.card_types) part.type_ppm[type] += kOne;
  return part;
}

Blocked part_of_host(const Machine& host, const Alloc& alloc) {
  Blocked part{&host, alloc.cpus, alloc.memory_mb};
  for (const Gres& gres : alloc.gres)
    if (gres.name != "shard")
      part.type_ppm[gres.name] += gres.fraction_ppm == 0 ? gres.count * kOne : gres.fraction_ppm;
  for (const auto& [type, ppm] : part.type_ppm) part.gpu_ppm += ppm;
  return part;
}

}  // namespace

// Sites list a queue's hosts as "n[FIRST-LAST]".
bool is_in_queue(const Queue& queue, const std::string& host) {
  if (queue.hosts.empty()) return true;
  if (host[0] != 'n') return false;
  const int number = std::stoi(host.substr(1));
  return std::stoi(queue.hosts.substr(2)) <= number &&
         number <= std::stoi(queue.hosts.substr(queue.hosts.find('-') + 1));
}

uint32_t dealt_count_of(const JobSpec& spec) {
  const JobOptions& options = spec.options;
  return options.total_gpus.empty() ? options.tasks : options.total_gpus[0].count;
}

std::vector<Job> parts_alone(const Job& job) {
  std::vector<Job> all;
  for (const JobPart& part : job.spec.options->parts) {
    JobSpec& spec = all.emplace_back(job).spec;
    spec.nodes = part.nodes;
    spec.cpus = part.cpus;
    spec.memory_mb = part.memory_mb;
    spec.gres = part.gres;
    spec.queue = part.queue;
    JobOptions options = spec.options;
    options.parts.clear();
    options.features = part.features;
    options.min_cpus = part.min_cpus;
    options.tasks = part.tasks;
    options.tasks_per_host = (part.tasks + part.nodes - 1) / part.nodes;
    spec.options = std::move(options);
  }
  return all.empty() ? std::vector{job} : all;
}

Request request_of_part(const World& world, const Request& whole, const Job& part) {
  const bool has_own = !whole.spec().options->parts.empty() && !part.spec.queue.empty();
  return {&part,     whole.queue,
          whole.id,  has_own ? &world.queues->at(part.spec.queue) : nullptr,
          whole.job, whole.shortened_ms};
}

Machine machine_of(const HostAttrs& host, const std::string& rack) {
  Machine machine{host.name, rack, host.cpus, 0, host.memory_mb};
  machine.features = host.features;
  for (const Gres& gres : host.gres) {
    if (gres.name == "shard") {
      machine.has_shards = true;
    } else {
      machine.card_types.insert(machine.card_types.end(), gres.count, gres.name);
      machine.cards += gres.count;
    }
  }
  return machine;
}

int64_t Request::limit_ms() const {
  if (shortened_ms != 0) return shortened_ms;
  int64_t limit_s = spec().time_limit_s;
  if (limit_s == 0 && job->state == JobState::kPending &&
      (!spec().options->queues.empty() ||
       (queue->max_time_s != 0 && !job->attempts->admin_time_limit)))
    limit_s = queue->default_time_s != 0 ? queue->default_time_s : queue->max_time_s;
  return limit_s == 0 ? kNoTime : limit_s * 1000;
}

int64_t Request::longest_ms() const { return plus(limit_ms(), grace_ms()); }

int64_t Request::grace_ms() const { return int64_t{spec().recovery->grace_s} * 1000; }

uint32_t Request::licenses() const {
  return spec().options->licenses.empty() ? 0 : spec().options->licenses[0].count;
}

const Machine* World::find(const std::string& name) const { return find_among(machines, name); }

World World::avoiding(const HostSet& hosts) const {
  World rest = *this;
  rest.avoided |= hosts;
  return rest;
}

World World::without_tenants() const {
  return {machines, closed, avoided, {}, reservations, licenses, time_ms, queues, policies};
}

World World::without_reservations() const {
  return {machines, closed, avoided, tenants, {}, licenses, time_ms, queues, policies};
}

World World::at(int64_t later_ms) const {
  World later = without_tenants();
  later.time_ms = later_ms;
  for (const Tenant& tenant : tenants)
    if (tenant.end_ms > later_ms) later.tenants.push_back(tenant);
  return later;
}

Vacancies vacancies_of(const World& world) {
  Vacancies all;
  for (const Machine* const host : world.machines)
    all[host->name] = {host->cpus, host->memory_mb, std::vector<uint64_t>(host->cards, kOne)};
  for (const Tenant& tenant : world.tenants) {
    for (const Alloc& alloc : tenant.placement) {
      const auto left = all.find(alloc.host);
      if (left == all.end()) continue;
      take_from(tenant, alloc, &left->second);
      if (!tenant.spec().options->exclusive_racks) continue;
      for (const Machine* const host : world.machines)
        if (host->rack == world.find(alloc.host)->rack) all[host->name].is_closed = true;
    }
  }
  return all;
}

std::vector<Placement> placements(const World& world, const Request& request, int64_t delay_ms) {
  return placements_in(vacancies_of(world), world, request, delay_ms);
}

std::vector<Placement> placements_in(const Vacancies& room, const World& world,
                                     const Request& request, int64_t delay_ms) {
  if (!request.spec().options->parts.empty()) {
    return placements_of_parts(room, world, request, delay_ms);
  }
  const Search search{world, request, room, plus(world.time_ms + delay_ms, request.limit_ms())};
  std::vector<Placement> all;
  for (const CardChoice& choice : choices_of_cards(world, request.spec()))
    add_placements(search, choice, &all);
  return all;
}

bool has_licenses(const World& world, const Request& request) {
  uint32_t used = request.licenses();
  for (const Tenant& tenant : world.tenants) used += tenant.licenses();
  return request.licenses() == 0 || used <= world.licenses;
}

std::set<int64_t> times_of_ends(const World& world) {
  std::set<int64_t> times = {world.time_ms};
  for (const Tenant& tenant : world.tenants) times.insert(tenant.end_ms);
  for (const Reservation* const reservation : world.reservations)
    times.insert(reservation->end_ms + shift_of_occurrence_ms(*reservation, world.time_ms));
  times.erase(times.begin(), times.find(world.time_ms));
  times.erase(kNoTime);
  return times;
}

int64_t earliest_start_ms(const World& world, const Request& request) {
  for (const int64_t time_ms : times_of_ends(world)) {
    const World later = world.at(time_ms);
    if (has_licenses(later, request) && !placements(later, request).empty()) return time_ms;
  }
  return kNoTime;
}

std::vector<Blocked> blocked_by(const World& world, const JobSpec& spec,
                                const Placement& placement) {
  std::vector<Blocked> all;
  std::set<std::string_view> racks;
  for (const Alloc& alloc : placement) {
    const Machine* host = world.find(alloc.host);
    if (host == nullptr) host = find_among(world.closed, alloc.host);
    if (host == nullptr) continue;
    if (spec.options->exclusive_racks)
      racks.insert(host->rack);
    else
      all.push_back(spec.exclusive ? all_of_host(*host) : part_of_host(*host, alloc));
  }
  for (size_t i = 0; !racks.empty() && i < world.machines.size(); ++i)
    if (racks.count(world.machines[i]->rack) != 0) all.push_back(all_of_host(*world.machines[i]));
  return all;
}

HostSet hosts_blocked_by(const World& world, const JobSpec& spec, const Placement& placement) {
  HostSet hosts;
  for (const Blocked& part : blocked_by(world, spec, placement)) hosts.set(part.host->number);
  return hosts;
}

}  // namespace xce::planning
