#include "scheduler/policy/placement/deal.h"

#include <algorithm>
#include <queue>
#include <utility>

#include "model/fit/contiguous.h"

namespace xce::sched {
namespace {

void sort_by_name(std::vector<Offer>* offers) {
  std::sort(offers->begin(), offers->end(), [](const Offer& a, const Offer& b) {
    return fit::precedes_by_number(a.host->name, b.host->name);
  });
}

// Uses the first run of consecutively numbered hosts that can take the job.
std::vector<Offer> deal_contiguous(const std::vector<Offer>& offers, Shape shape) {
  std::vector<fit::RoomOnHost> hosts;
  hosts.reserve(offers.size());
  for (const Offer& offer : offers) hosts.push_back({offer.host->name, offer.tasks, offer.wanted});
  const fit::ContiguousNeed need{shape.nodes, shape.max_nodes, shape.tasks, shape.wanted,
                                 shape.spread || shape.tasks == 0};
  std::vector<Offer> chosen;
  for (const size_t index : fit::choose_contiguous(hosts, need)) chosen.push_back(offers[index]);
  if (chosen.empty()) return {};
  shape.contiguous = false;
  shape.nodes = shape.max_nodes = static_cast<uint32_t>(chosen.size());
  std::vector<Offer> shares = deal(std::move(chosen), shape);
  sort_by_name(&shares);
  return shares;
}

// Gives one task to each of the hosts, and then fills them in the order of their names. As in
// Slurm, a host beyond the first `least` that would stay empty takes its task from the fullest one.
std::vector<Offer> fill_in_order(std::vector<Offer> hosts, uint64_t tasks, size_t least) {
  sort_by_name(&hosts);
  std::vector<Offer> shares;
  std::priority_queue<std::pair<uint32_t, size_t>> fullest;  // tasks, and the index in `shares`
  for (const Offer& host : hosts) {
    if (tasks == 0) {
      const size_t giver = fullest.top().second;
      fullest.pop();
      fullest.emplace(--shares[giver].tasks, giver);
      tasks = 1;
    }
    const uint64_t later_hosts = least - std::min(least, shares.size() + 1);
    const auto here = static_cast<uint32_t>(std::min<uint64_t>(host.tasks, tasks - later_hosts));
    fullest.emplace(here, shares.size());
    shares.emplace_back(host).tasks = here;
    tasks -= here;
  }
  return shares;
}

// Moves the offers that the shape takes to the front, best first, and returns their number; 0: it
// does not fit. Offers with room for `enough` tasks compete by price. The others follow by size.
size_t sort_and_count(std::vector<Offer>* offers, const Shape& shape, uint64_t enough) {
  const auto precedes = [enough](const Offer& a, const Offer& b) {
    if (a.wanted != b.wanted) return a.wanted;
    const bool by_price = a.tasks >= enough && b.tasks >= enough;
    if (by_price && price_of(a) != price_of(b)) return price_of(a) < price_of(b);
    return a.tasks != b.tasks ? a.tasks > b.tasks : is_better(a, b);
  };
  const size_t least = std::max(shape.nodes, shape.wanted);
  size_t most = std::min<size_t>(offers->size(), shape.max_nodes);
  if (shape.tasks != 0) most = std::min<size_t>(most, shape.tasks);
  const auto end = offers->begin() + static_cast<std::ptrdiff_t>(most);
  std::nth_element(offers->begin(), end, offers->end(), precedes);
  std::sort(offers->begin(), end, precedes);
  const bool spread = shape.spread || shape.tasks == 0;
  size_t hosts = 0;
  uint64_t room = 0;
  while (hosts < most && (spread || hosts < least || room < shape.tasks))
    room += (*offers)[hosts++].tasks;
  return hosts < least || room < shape.tasks ? 0 : hosts;
}

// What the last of the hosts gets may fit another host with less to spare.
void tighten_last(std::vector<Offer>* offers, size_t hosts, uint64_t tasks) {
  const auto last = offers->begin() + static_cast<std::ptrdiff_t>(hosts) - 1;
  if (last->wanted) return;
  uint64_t before = 0;
  for (auto offer = offers->begin(); offer != last; ++offer) before += offer->tasks;
  const uint64_t rest = tasks - std::min(before, tasks - 1);
  std::iter_swap(last, std::min_element(last, offers->end(), [&](const Offer& a, const Offer& b) {
                   return (a.tasks < rest) != (b.tasks < rest) ? b.tasks < rest : is_better(a, b);
                 }));
}

}  // namespace

std::vector<Offer> deal(std::vector<Offer> offers, const Shape& shape) {
  if (shape.contiguous) return deal_contiguous(offers, shape);
  size_t wanted = 0;
  uint64_t room = 0;
  for (const Offer& offer : offers) {
    wanted += offer.wanted ? 1 : 0;
    room += offer.tasks;
  }
  if (wanted < shape.wanted || offers.size() < shape.nodes || room < shape.tasks) return {};
  size_t hosts = sort_and_count(&offers, shape, 0);
  // The cheapest hosts are too small. Try those with room for an equal share, and then the largest.
  const uint64_t most = std::max(shape.max_nodes, 1U);
  if (hosts == 0) hosts = sort_and_count(&offers, shape, (shape.tasks + most - 1) / most);
  if (hosts == 0) hosts = sort_and_count(&offers, shape, UINT64_MAX);
  if (hosts == 0) return {};

  uint64_t left = shape.tasks == 0 ? hosts : shape.tasks;
  // A job that names its number of hosts has the same on each, as far as they have room.
  const bool even = shape.spread || shape.tasks == 0 || shape.nodes == shape.max_nodes;
  const bool in_order = shape.fill_hosts && hosts > 1;
  if (!even && !in_order) tighten_last(&offers, hosts, left);
  offers.resize(hosts);
  if (in_order) return fill_in_order(std::move(offers), left, std::max(shape.nodes, shape.wanted));
  if (even) {  // those with the least room first: the others take what these cannot
    std::stable_sort(offers.begin(), offers.end(),
                     [](const Offer& a, const Offer& b) { return a.tasks < b.tasks; });
  }
  for (Offer& offer : offers) {
    const uint64_t others = --hosts;
    const uint64_t share = even ? (left + others) / (others + 1) : left - others;
    offer.tasks = static_cast<uint32_t>(std::min<uint64_t>(offer.tasks, share));
    left -= offer.tasks;
  }
  return offers;
}

}  // namespace xce::sched
