#include "scheduler/policy/hosts/host_pool.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/check.h"
#include "common/base/hash.h"
#include "model/types/gpu_fractions.h"
#include "model/types/topology.h"
#include "scheduler/policy/hosts/linked_gpus.h"
#include "scheduler/policy/hosts/unreserved_cpus.h"

namespace xce::sched {
namespace {

void enter_reservation(const std::shared_ptr<const HostReservation>& reservation,
                       std::vector<std::shared_ptr<const HostReservation>>* list) {
  const auto before = [](const auto& a, const auto& b) {
    return a->maintenance != b->maintenance ? a->maintenance : a->record.name < b->record.name;
  };
  list->insert(std::upper_bound(list->begin(), list->end(), reservation, before), reservation);
}

Racks::Member as_member(const HostSlot& host) {
  return {host.rack, host.usable(), host.usable() ? host.idle() : !host.runs_jobs()};
}

HostPool::Listed as_listed(const HostSlot& host) {
  return {host.free.cpus, host.idle() ? host.rack : 0, host.gpu_state, host.price_micros,
          host.extra_weight, host.name, &host};
}

bool has_any_of(const std::set<std::string>& types, const HostSlot& host) {
  return std::any_of(host.total.gres.begin(), host.total.gres.end(),
                     [&types](const Gres& gres) { return types.count(gres.name) != 0; });
}

bool has_free_gpus(const Amounts& free) {
  return gpus_in(free.gres) != 0 ||
         std::any_of(free.cards.begin(), free.cards.end(),
                     [](const Card& card) { return card.free_ppm != 0; });
}

// A hash of all that decides, besides the free CPUs, whether a job fits and how well.
uint64_t gpu_state_of(const HostSlot& host) {
  if (gpus_in(host.total.gres) == 0) return 0;
  const auto mixed = [](uint64_t hash, uint64_t value) {
    hash = (hash ^ value) * 0x9e3779b97f4a7c15;
    return hash ^ (hash >> 29);
  };
  const Amounts& free = host.free;
  uint64_t hash = mixed(mixed(host.idle() ? 1 : 2, free.memory_mb), free.shards_per_gpu);
  hash = mixed(hash, free.memory_mb == host.total.memory_mb ? 1 : 2);
  hash = mixed(hash, free.default_per_cpu_mb);
  for (const Gres& g : free.gres) hash = mixed(mixed(hash, fnv1a(g.name)), g.count);
  uint64_t rests = 0;  // in any order
  for (const Card& card : free.cards) {
    if (card.free_ppm % kWholeDevicePpm != 0) rests += mixed(mixed(1, card.resource), card.free_ppm);
  }
  return mixed(hash, rests) | 1;
}

void number_gpus(const HostSlot& host, const Amounts& from, Gres* gres) {
  if (!is_gpu(gres->name)) return;
  std::vector<uint32_t> free = from.free_numbers(gres->name);
  if (free.size() < gres->count) return;  // the controllers choose
  const bool shares_a_card =
      !gres->indices.empty() && !std::binary_search(free.begin(), free.end(), gres->indices[0]);
  if (!shares_a_card) gres->indices = pick_linked_gpus(host.hardware, std::move(free), gres->count);
}

}  // namespace

bool HostSlot::admits(const HostReservation& reservation, const Owner& job) const {
  const HostReservation* named = nullptr;
  for (size_t i = 0; job.reservation != 0 && i < kept.size(); ++i)
    if (kept[i]->id == job.reservation) named = kept[i].get();
  return reservation_admits(reservation, named, job);
}

bool HostSlot::has_mixed_gpus() const {
  return std::count_if(total.gres.begin(), total.gres.end(),
                       [](const Gres& gres) { return is_gpu(gres.name); }) > 1;
}

bool HostSlot::runs_jobs() const {
  return std::any_of(holds.begin(), holds.end(), [](const auto& each) { return !each.second.fence; });
}

const HostReservation* HostSlot::excludes(const Need& need, int64_t from_ms,
                                          int64_t until_ms) const {
  for (const auto& each : kept) {
    if (!each->times.overlaps(from_ms, until_ms) || admits(*each, need.owner)) continue;
    if (each->record.cpus == 0 || need.exclusive) return each.get();
    uint64_t cpus = uint64_t{each->record.cpus} + need.cpus;
    for (const auto& [job, hold] : holds) {
      const bool gone = hold.ends_ms != 0 && hold.ends_ms <= from_ms;
      if (!gone && !admits(*each, hold.owner)) cpus += hold.alloc.cpus;
    }
    if (cpus > total.cpus) return each.get();
  }
  return nullptr;
}

bool HostSlot::excludes_now(const Need& need, int64_t now_ms, int64_t until_ms) const {
  if (excludes_if_idle(need, now_ms, until_ms)) return true;
  UnreservedCpus left(*this, need.owner, now_ms, until_ms);
  for (const auto& [job, hold] : holds) left.take(hold.owner, hold.alloc.cpus);
  return !left.has_room(need.owner, need.cpus);
}

const HostReservation* HostSlot::excluder_if_idle(const Need& need, int64_t from_ms,
                                                  int64_t until_ms) const {
  const auto found = std::find_if(kept.begin(), kept.end(), [&](const auto& each) {
    const uint64_t cpus = each->record.cpus;
    return each->times.overlaps(from_ms, until_ms) && !admits(*each, need.owner) &&
           (cpus == 0 || need.exclusive || cpus + need.cpus > total.cpus);
  });
  return found == kept.end() ? nullptr : found->get();
}

RackRules rack_rules(const Demand& asks, uint32_t hosts, int64_t time_ms, const Network& network) {
  const RackOptions& racks = asks.racks;
  JobOptions options;
  options.segment = racks.segment;
  options.spread_segments = racks.spread;
  options.consolidate_segments = racks.consolidate;
  const bool expired = racks.max_racks_until_ms != 0 && time_ms >= racks.max_racks_until_ms;
  return rack_rules_for(options, hosts, expired ? 0 : racks.max_racks, network.block_sizes);
}

bool Where::binds_racks(const Demand& asks) const {
  if (!network_ || asks.parts() != 0) return false;
  const bool several_hosts = asks.nodes > 1 || asks.shape() != nullptr;
  return asks.racks.any() || (several_hosts && !network_->block_sizes.empty());
}

Where Where::without_racks() const {
  Where flat = *this;
  flat.network_.reset();
  return flat;
}

Where Where::packed() const {
  Where packing = *this;
  packing.is_packed_ = true;
  return packing;
}

Where Where::with_allowance(std::shared_ptr<const Allowance> allowance) const {
  Where limited = *this;
  limited.allowance_ = std::move(allowance);
  return limited;
}

// A job that deals out its GPUs can get a mix only if it gets all of them on one host.
std::vector<const GpuChoice*> Where::gpu_choices(const Demand& asks) const {
  if (!has_gpu_choices(asks)) return {};
  if (asks.parts() != 0) return gpu_choices_->of(0);  // one type for all parts
  if (!asks.deals_out_gpus()) return gpu_choices_->of(gpus_in(asks.need.gres));
  return gpu_choices_->of(asks.nodes == 1 ? asks.gpus() : 0);
}

Where Where::with_gpu_choice(const Demand& asks, const GpuChoice* choice) const {
  Where typed = *this;
  typed.gpu_choice_ = choice;
  if (choice != nullptr && !choice->mix.empty() && asks.deals_out_gpus()) typed.most_hosts_ = 1;
  return typed;
}

Where Where::with_most_hosts(uint32_t count) const {
  Where limited = *this;
  limited.most_hosts_ = count;
  return limited;
}

Where Where::only(std::function<bool(const HostSlot&)> filter) const {
  Where narrower = *this;
  narrower.filter_ = std::make_shared<const std::function<bool(const HostSlot&)>>(
      [first = filter_, second = std::move(filter)](const HostSlot& host) {
        return (!first || (*first)(host)) && second(host);
      });
  return narrower;
}

Where Where::only_for_parts(PartFilter filter) const {
  Where narrower = *this;
  narrower.part_filter_ = std::make_shared<const PartFilter>(std::move(filter));
  return narrower;
}

Where Where::of_part(uint32_t part) const {
  Where one = *this;
  one.way_ = &ways_->at(part);
  if (!part_filter_) return one;
  return one.only([filter = part_filter_, part](const HostSlot& host) { return (*filter)(host, part); });
}

void HostPool::learn(const fit::HostNeed& need, const std::string& features) {
  constexpr size_t kMostTypes = 8;
  if (!uses_gpus(need)) return;
  std::vector<std::string> types;
  for (const absl::string_view feature : absl::StrSplit(features, absl::MaxSplits('|', kMostTypes - 1), absl::SkipEmpty()))
    types.push_back(absl::StrCat("gpu:", feature));
  const auto is_known = [this](const std::string& type) { return gpu_types_.count(type) != 0; };
  if (std::none_of(types.begin(), types.end(), is_known)) types.clear();
  gpu_mix_.learn(need, std::move(types));
  gpu_jobs_seen_ = true;
  shared_gpu_mix_.reset();
}

void HostPool::set_gpu_mix(const GpuMix& mix) {
  gpu_mix_ = mix;
  gpu_jobs_seen_ = !mix.empty();
  shared_gpu_mix_.reset();
}

Where HostPool::where(const Demand& asks, const Judged* job, const Judged* queue) const {
  Where where(job, queue);
  if (racks_.any_host_located() || asks.racks.any()) where.network_ = racks_.network();
  if (gpu_jobs_seen_ && !shared_gpu_mix_) {
    auto mix = std::make_shared<GpuMix>(gpu_mix_);
    mix->set_supply(free_gpus_ppm_);
    shared_gpu_mix_ = std::move(mix);
  }
  where.gpu_mix_ = shared_gpu_mix_;
  if (!gpu_choices_.empty()) where.gpu_choices_ = &gpu_choices_;
  return where;
}

void HostPool::add_reservation(const std::shared_ptr<const HostReservation>& reservation) {
  const auto add_to = [&reservation](auto& list) { enter_reservation(reservation, &list); };
  if (reservation->record.all_hosts) {
    add_to(kept_everywhere_);
    for (auto& [name, slot] : hosts_) add_to(slot.kept);
  }
  for (const std::string& host : reservation->record.hosts) {
    add_to(kept_[host]);
    if (const auto slot = hosts_.find(host); slot != hosts_.end()) add_to(slot->second.kept);
  }
  ++changes_;
}

void HostPool::remove_reservation(const HostReservation& reservation) {
  const auto remove_from = [&reservation](auto& list) {
    const auto same = [&reservation](const auto& each) { return each.get() == &reservation; };
    list.erase(std::remove_if(list.begin(), list.end(), same), list.end());
  };
  if (reservation.record.all_hosts) {
    remove_from(kept_everywhere_);
    for (auto& [name, slot] : hosts_) remove_from(slot.kept);
  }
  for (const std::string& host : reservation.record.hosts) {
    remove_from(kept_[host]);
    if (kept_[host].empty()) kept_.erase(host);
    if (const auto slot = hosts_.find(host); slot != hosts_.end()) remove_from(slot->second.kept);
  }
  ++changes_;
}

std::vector<std::shared_ptr<const HostReservation>> HostPool::reservations_of(
    const std::string& host) const {
  std::vector<std::shared_ptr<const HostReservation>> all;
  if (const auto kept = kept_.find(host); kept != kept_.end()) all = kept->second;
  for (const auto& each : kept_everywhere_) enter_reservation(each, &all);
  return all;
}

void HostPool::count_free_gpus(const Amounts& free, bool adds) {
  for (size_t resource = 0; resource < free.gres.size(); ++resource) {
    const Gres& gres = free.gres[resource];
    if (!is_gpu(gres.name)) continue;
    uint64_t ppm = uint64_t{gres.count} * kWholeDevicePpm;
    for (const Card& card : free.cards)
      if (card.resource == resource) ppm += card.free_ppm % kWholeDevicePpm;
    uint64_t& sum_ppm = free_gpus_ppm_[gres.name];
    sum_ppm = adds ? sum_ppm + ppm : sum_ppm - ppm;
  }
  if (shared_gpu_mix_ && shared_gpu_mix_->has_types()) shared_gpu_mix_.reset();
}

uint64_t HostPool::most_free_memory_mb(uint32_t free_cpus) const {
  return std::prev(free_sizes_.upper_bound({free_cpus, UINT64_MAX}))->memory_mb;
}

std::vector<HostSize> HostPool::largest_free_sizes() const {
  std::vector<HostSize> sizes;
  for (auto end = free_sizes_.end(); end != free_sizes_.begin();) {
    const HostSize size = *std::prev(end);
    if (sizes.empty() || !sizes.back().covers(size)) sizes.push_back(size);
    end = free_sizes_.lower_bound({size.cpus, 0});
  }
  return sizes;
}

// Every change of a slot lies between unlist() and relist().
void HostPool::unlist(const HostSlot& slot) {
  if (by_free_.erase(as_listed(slot)) != 0) {
    free_sizes_.erase(free_sizes_.find({slot.free.cpus, slot.free.memory_mb}));
  }
  if (slot.has_gpus() && with_free_gpus_.erase(as_listed(slot)) != 0)
    count_free_gpus(slot.free, /*adds=*/false);
  racks_.remove(as_member(slot));
}

void HostPool::relist(HostSlot* slot) {
  slot->free = slot->total;
  for (const auto& [job, hold] : slot->holds) {
    slot->free.take(hold.alloc);
    if (hold.exclusive) slot->free.cpus = 0;
  }
  slot->gpu_state = gpu_state_of(*slot);
  if (slot->usable() && by_free_.insert(as_listed(*slot)).second) {
    free_sizes_.insert({slot->free.cpus, slot->free.memory_mb});
  }
  if (slot->usable() && has_free_gpus(slot->free) &&
      with_free_gpus_.insert(as_listed(*slot)).second)
    count_free_gpus(slot->free, /*adds=*/true);
  racks_.add(as_member(*slot));
}

void HostPool::fence(HostSlot* slot, JobId job, const Hold& like) {
  if (slot->holds.count(job) != 0) return;
  unlist(*slot);
  slot->holds[job] = Hold{Alloc{slot->name}, like.ends_ms, true, like.owner, false, true, like.job};
  relist(slot);
}

void HostPool::own_rack(uint32_t rack, JobId job, const Hold& hold) {
  RackHosts& members = in_rack_[rack];
  RackOwner& owner = members.owners[job];
  if (owner.hosts++ > 0) return;
  owner.hold = hold;
  for (const auto& [number, slot] : members.hosts) fence(slot, job, hold);
}

void HostPool::disown_rack(uint32_t rack, JobId job) {
  RackHosts& members = in_rack_[rack];
  XCE_CHECK(members.owners.count(job) != 0);  // otherwise the rack would stay fenced for ever
  if (--members.owners[job].hosts > 0) return;
  members.owners.erase(job);
  for (const auto& [number, slot] : members.hosts) {
    const auto hold = slot->holds.find(job);
    if (hold == slot->holds.end() || !hold->second.fence) continue;
    unlist(*slot);
    slot->holds.erase(hold);
    relist(slot);
  }
}

void HostPool::enter_rack(HostSlot* slot) {
  RackHosts& members = in_rack_[slot->rack];
  for (const auto& [job, hold] : slot->holds)
    if (hold.whole_rack) own_rack(slot->rack, job, hold);
  members.hosts[slot->number] = slot;
  for (const auto& [job, owner] : members.owners) fence(slot, job, owner.hold);
}

void HostPool::leave_rack(HostSlot* slot) {
  in_rack_[slot->rack].hosts.erase(slot->number);
  unlist(*slot);
  for (auto hold = slot->holds.begin(); hold != slot->holds.end();) {
    if (hold->second.whole_rack) disown_rack(slot->rack, hold->first);
    hold = hold->second.fence ? slot->holds.erase(hold) : std::next(hold);
  }
  relist(slot);
}

void HostPool::erase_if_unused(HostSlot* slot) {
  if (slot->joined || slot->runs_jobs()) return;
  leave_rack(slot);
  unlist(*slot);
  free_numbers_.push_back(slot->number);
  hosts_.erase(hosts_.find(slot->name));
}

HostSlot& HostPool::slot_of(const std::string& name) {
  HostSlot& slot = hosts_[name];
  if (slot.name.empty()) {
    slot.name = name;
    slot.number = free_numbers_.empty() ? numbers_++ : free_numbers_.back();
    if (!free_numbers_.empty()) free_numbers_.pop_back();
    ++changes_;
    slot.kept = reservations_of(name);
    if (const auto price = prices_micros_.find(name); price != prices_micros_.end())
      slot.price_micros = price->second;
    relist(&slot);
    enter_rack(&slot);
  }
  return slot;
}

uint32_t HostPool::kind_of(const HostAttrs& host) {
  std::string text =
      absl::StrCat(host.cpus, " ", host.memory_mb, " ", host.memory_per_cpu_mb, " ", host.sockets);
  for (const Gres& gres : host.gres) absl::StrAppend(&text, " ", gres.name, "=", gres.count);
  const auto [it, is_new] = kinds_.try_emplace(text, static_cast<uint32_t>(totals_.size()));
  if (is_new) totals_.push_back(Amounts::of(host));
  has_default_memory_ = has_default_memory_ || host.memory_per_cpu_mb != 0;
  return it->second;
}

Host HostPool::record_of(const HostSlot& slot) const {
  Host host;
  host.attrs = *slot.attrs;
  host.attrs.hardware = slot.hardware;
  host.state = slot.state;
  host.drained = slot.drained;
  host.weight = kDefaultHostWeight + slot.extra_weight;
  host.location = racks_.location_of(slot.rack);
  return host;
}

void HostPool::put(const Host& host, uint32_t seen) {
  HostSlot& slot = slot_of(host.attrs.name);
  slot.seen = seen;
  if (slot.joined && host.modify_index < slot.modify_index) return;
  const uint32_t rack = racks_.number_of(host.location);
  const bool moves = rack != slot.rack;
  if (moves) leave_rack(&slot);
  unlist(slot);
  slot.rack = rack;
  const uint32_t kind = kind_of(host.attrs);
  const bool joined = host.state != HostState::kGone;
  const bool is_other_kind = std::exchange(slot.kind, kind) != kind;
  if (moves || joined != slot.joined) ++changes_;
  slot.joined = joined;
  slot.joined_term = host.joined_term;
  slot.state = host.state;
  slot.drained = host.drained;
  slot.drain_reason = host.drain_reason;
  slot.extra_weight = std::max(host.weight, kDefaultHostWeight) - kDefaultHostWeight;
  slot.modify_index = host.modify_index;
  slot.total = Amounts::of(host.attrs);
  slot.hardware = host.attrs.hardware;
  slot.has_guaranteed_gpus = has_any_of(guaranteed_gpu_types_, slot);
  for (size_t i = 0; is_other_kind && i < slot.total.gres.size(); ++i) {
    const std::string& name = slot.total.gres[i].name;
    if (is_gpu(name)) gpu_types_.insert(name);
  }
  if (is_other_kind && slot.has_mixed_gpus()) gpu_choices_.add_host(slot.total.gres);
  const auto chosen_by = [](const HostAttrs& a) {
    return std::tie(a.features, a.tmp_mb, a.cpus, a.sockets, a.cores, a.threads, a.version,
                    a.memory_mb, a.gres, a.lacks_container_runtime);
  };
  if (slot.attrs == nullptr || is_other_kind || chosen_by(*slot.attrs) != chosen_by(host.attrs)) {
    slot.attrs = std::make_shared<const HostAttrs>(host.attrs);
    ++changes_;
  }
  relist(&slot);
  if (moves) enter_rack(&slot);
}

void HostPool::remove(const std::string& name) {
  auto it = hosts_.find(name);
  if (it == hosts_.end()) return;
  unlist(it->second);
  ++changes_;
  it->second.joined = false;
  it->second.modify_index = 0;
  relist(&it->second);
  erase_if_unused(&it->second);
}

void HostPool::set_price(const std::vector<std::string>& names, uint64_t price_micros) {
  for (const std::string& name : names) {
    if (price_micros == 0)
      prices_micros_.erase(name);
    else
      prices_micros_[name] = price_micros;
    const auto slot = hosts_.find(name);
    if (slot == hosts_.end()) continue;
    unlist(slot->second);
    slot->second.price_micros = price_micros;
    relist(&slot->second);
  }
}

void HostPool::set_guaranteed_gpu_types(std::set<std::string> types) {
  if (types == guaranteed_gpu_types_) return;
  guaranteed_gpu_types_ = std::move(types);
  for (auto& [name, slot] : hosts_)
    slot.has_guaranteed_gpus = has_any_of(guaranteed_gpu_types_, slot);
}

void HostPool::remove_unseen(uint32_t seen) {
  std::vector<std::string> gone;
  for (const auto& [name, slot] : hosts_) {
    if (slot.joined && slot.seen != seen) gone.push_back(name);
  }
  for (const std::string& name : gone) remove(name);
}

void HostPool::hold(JobId job, Hold hold) {
  if (hold.alloc.host.empty()) {
    XCE_CHECK(licenses_.holds.count(job) == 0);  // replacing a hold would leak its licenses
    use_licenses(hold, 1);
    licenses_.holds[job] = std::move(hold);
    return;
  }
  HostSlot& slot = slot_of(hold.alloc.host);
  if (hold.whole_rack) {
    hold.exclusive = true;
    own_rack(slot.rack, job, hold);
  }
  unlist(slot);
  slot.holds[job] = std::move(hold);
  relist(&slot);
}

void HostPool::release(const std::string& host, JobId job) {
  if (host.empty()) {
    const auto hold = licenses_.holds.find(job);
    if (hold == licenses_.holds.end()) return;
    use_licenses(hold->second, -1);
    licenses_.holds.erase(hold);
    return;
  }
  auto it = hosts_.find(host);
  if (it == hosts_.end()) return;
  HostSlot& slot = it->second;
  const auto hold = slot.holds.find(job);
  if (hold == slot.holds.end()) return;
  const bool whole_rack = hold->second.whole_rack;
  unlist(slot);
  slot.holds.erase(hold);
  relist(&slot);
  if (whole_rack) disown_rack(slot.rack, job);
  erase_if_unused(&slot);
}

// Not as relist does it: every job of the cluster may hold some.
void HostPool::use_licenses(const Hold& hold, int by) {
  for (const Gres& g : hold.alloc.gres) {
    const int64_t used = licenses_used_[g.name] += by * int64_t{g.count};
    XCE_CHECK(used >= 0);  // otherwise more licenses would be given out than exist
  }
  set_licenses(std::move(licenses_.total.gres));
}

void HostPool::set_licenses(std::vector<Gres> all) {
  licenses_.total.gres = std::move(all);
  licenses_.free = licenses_.total;
  for (Gres& g : licenses_.free.gres) {
    const auto used = licenses_used_.find(g.name);
    if (used != licenses_used_.end())
      g.count = static_cast<uint32_t>(std::max<int64_t>(g.count - used->second, 0));
  }
}

namespace {

Alloc all_of(const HostSlot& host) {
  return {host.name, host.total.cpus, host.total.memory_mb, host.total.gres};
}

Alloc alloc_from(const Amounts& from, const Need& need, const HostSlot& host) {
  Alloc alloc;
  alloc.host = host.name;
  alloc.cpus = need.exclusive ? host.total.cpus : need.cpus;
  alloc.memory_mb = need.all_memory ? host.total.memory_mb : host.total.memory_mb_for(need);
  if (!need.gres.empty()) alloc.gres = from.choose(need);
  if (need.whole_host) {
    const uint64_t memory_mb = uint64_t{need.memory_per_cpu_mb} * alloc.cpus;
    alloc.memory_mb = std::max(alloc.memory_mb, std::min(memory_mb, host.total.memory_mb));
    alloc.gres.clear();
    for (const Gres& gres : host.total.gres) {
      // The job has the whole cards, so it lists only the shards that it asked for.
      const bool of_cards = gres.name == kShard && host.total.shards_per_gpu != 0;
      const uint32_t count = of_cards ? shards_in(need.gres) : gres.count;
      if (count != 0) alloc.gres.push_back({gres.name, count});
    }
  }
  const uint32_t tasks = need.tasks * need.tasks_per_share;
  alloc.tasks = tasks == 1 ? 0 : tasks;
  return alloc;
}

}  // namespace

Alloc HostPool::alloc_of(const Need& need, const HostSlot& host) {
  const Amounts& from = need.exclusive ? host.total : host.free;
  Alloc alloc = alloc_from(from, need, host);
  for (Gres& gres : alloc.gres) number_gpus(host, from, &gres);
  return alloc;
}

Alloc HostPool::likely_alloc_of(const Need& need, const HostSlot& host) {
  if (host.fits_now(need)) return alloc_of(need, host);
  Alloc alloc = alloc_from(host.total, need, host);
  for (Gres& gres : alloc.gres) gres.indices.clear();
  return alloc;
}

std::optional<Alloc> HostPool::whole_host(const std::string& name) const {
  const auto found = hosts_.find(name);
  if (found == hosts_.end() || found->second.attrs == nullptr) return std::nullopt;
  return all_of(found->second);
}

std::vector<Alloc> HostPool::whole_racks(const std::vector<Alloc>& allocs) const {
  std::set<uint32_t> racks;
  for (const Alloc& alloc : allocs)
    if (const auto found = hosts_.find(alloc.host); found != hosts_.end() && found->second.attrs)
      racks.insert(found->second.rack);
  std::vector<Alloc> all;
  for (const uint32_t rack : racks)
    for (const auto& [number, slot] : in_rack_.at(rack).hosts)
      if (slot->joined) all.push_back(all_of(*slot));
  return all;
}

}  // namespace xce::sched
