#include "e2e/sim/fault_sim/bare_majorities.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace xce::sim {
namespace {

constexpr uint64_t kProgressWithin = 10 * kSecond;
constexpr uint64_t kBeforeAnyMessage = 90 * kUs;  // none crosses the network faster
constexpr uint64_t kUntilStored = 10 * kMs;
constexpr uint64_t kMostSpoiledElections = 3;

}  // namespace

BareMajorities::BareMajorities(World* world, Network* network,
                               const std::vector<std::unique_ptr<Machine>>* machines, Admin* admin,
                               User* writer)
    : world_(world),
      network_(network),
      machines_(*machines),
      admin_(admin),
      writer_(writer),
      random_(world->random().fork()) {}

void BareMajorities::check_one() {
  const std::vector<Ids> all = majorities();
  demand_progress(all[random_.below(all.size())]);
}

void BareMajorities::check_each_after_failed_elections() {
  for (const Ids& survivors : majorities()) {
    lose_primary_with_longest_log();
    for (uint64_t left = random_.below(kMostSpoiledElections + 1); left > 0; --left)
      spoil_election();
    demand_progress(survivors);
  }
}

void BareMajorities::check_one_during(consensus::MemberChange::Action action) {
  Machine* const sender = settled_primary();
  if (sender == nullptr || !admin_->request(action)) return;
  const auto members = [sender] {
    const consensus::Members& now = sender->consensus()->members();
    return std::pair(now.all.size(), now.voters());
  };
  const auto before = members();
  const bool awaits_voters = !random_.one_in(4);  // otherwise the first step is interrupted
  wait_for(3 * kSecond, kBeforeAnyMessage,
           [&] { return awaits_voters ? members().second != before.second : members() != before; });
  for (const auto& machine : machines_)
    if (random_.one_in(2)) network_->cut(sender->id(), machine->id());
  world_->run_until(world_->now() + kUntilStored);
  sender->lose_power();
  std::vector<Ids> all = majorities();
  const auto end = std::stable_partition(
      all.begin(), all.end(), [sender](const Ids& ids) { return ids.count(sender->id()) == 0; });
  const size_t without_sender = end - all.begin();
  demand_progress(all[random_.below(without_sender != 0 ? without_sender : all.size())]);
}

std::vector<BareMajorities::Ids> BareMajorities::majorities() const {
  const std::vector<Electorate> electorates = admin_->electorates();
  const auto is_enough = [&electorates](const Ids& ids) {
    return std::all_of(electorates.begin(), electorates.end(), [&ids](const Electorate& each) {
      size_t votes = 0;
      for (const HostId id : each.able) votes += ids.count(id);
      return votes > each.voters / 2;
    });
  };
  std::vector<Ids> found;
  // A set comes after all its subsets.
  for (unsigned bits = 1; bits < 1U << machines_.size(); ++bits) {
    Ids ids;
    for (size_t i = 0; i < machines_.size(); ++i)
      if ((bits >> i & 1U) != 0) ids.insert(machines_[i]->id());
    const auto is_subset = [&ids](const Ids& smaller) {
      return std::includes(ids.begin(), ids.end(), smaller.begin(), smaller.end());
    };
    if (is_enough(ids) && std::none_of(found.begin(), found.end(), is_subset))
      found.push_back(std::move(ids));
  }
  return found;
}

void BareMajorities::demand_progress(const Ids& survivors) {
  if (world_->is_wrong()) return;
  const std::string names = absl::StrCat("nodes ", absl::StrJoin(survivors, ", "));
  world_->tell(absl::StrCat("only ", names, " remain"));
  for (const auto& machine : machines_) {
    if (survivors.count(machine->id()) != 0)
      machine->start();
    else if (random_.one_in(2))
      machine->kill();
    else
      machine->lose_power();
  }
  network_->heal_all();
  const auto demand = [&](const char* failure, const std::function<bool()>& done) {
    if (wait_for(kProgressWithin, 20 * kMs, done) || world_->is_wrong()) return;
    for (const auto& machine : machines_) world_->tell(machine->in_words());
    world_->wrong(absl::StrCat(names, " are a majority, but ", failure, " within ",
                               kProgressWithin / kMs, " ms"));
  };
  demand("elect no primary", [&] {
    for (const HostId id : survivors) machines_[id - 1]->look_after();
    return primary() != nullptr;
  });
  if (world_->is_wrong()) return;
  const std::shared_ptr<const bool> written = writer_->write_once();
  demand("commit no write", [&written] { return *written; });
  if (*written && survivors.size() < machines_.size()) ++checked_;
  for (const auto& machine : machines_) machine->start();
}

void BareMajorities::lose_primary_with_longest_log() {
  Machine* const lost = settled_primary();
  if (lost == nullptr) return;
  const auto wait_for_entry = [this, lost] {
    const uint64_t last = lost->consensus()->log().last_index;
    wait_for(kSecond, kMs, [&] { return lost->consensus()->log().last_index > last; });
  };
  writer_->start(4, 5 * kMs);
  wait_for_entry();
  for (const auto& machine : machines_) network_->cut(lost->id(), machine->id());
  wait_for_entry();
  writer_->stop();
  world_->run_until(world_->now() + kUntilStored);
  lost->lose_power();
}

// The network fails just as a candidate raises its term.
void BareMajorities::spoil_election() {
  const uint64_t term = highest_term();
  if (!wait_for(3 * kSecond, kBeforeAnyMessage, [&] { return highest_term() > term; })) return;
  world_->tell("the network spoils an election");
  for (const auto& from : machines_)
    for (const auto& to : machines_) network_->cut(from->id(), to->id());
  world_->run_until(world_->now() + kUntilStored);
  for (const auto& from : machines_)
    for (const auto& to : machines_) network_->reset_between(from->id(), to->id());
  network_->heal_all();
}

// The primary, once all members have its whole log. Null if that does not happen.
Machine* BareMajorities::settled_primary() {
  const auto is_settled = [this] {
    Machine* const serving = primary();
    if (serving == nullptr || !admin_->idle() || !writer_->idle()) return false;
    const std::vector<NodeStatus> nodes = serving->consensus()->nodes();
    return std::all_of(nodes.begin(), nodes.end(), [serving](const NodeStatus& node) {
      return node.connected && node.match_index == serving->consensus()->log().last_index;
    });
  };
  return wait_for(kProgressWithin, 20 * kMs, is_settled) ? primary() : nullptr;
}

Machine* BareMajorities::primary() const {
  for (const auto& machine : machines_)
    if (machine->serving()) return machine.get();
  return nullptr;
}

uint64_t BareMajorities::highest_term() const {
  uint64_t term = 0;
  for (const auto& machine : machines_)
    if (machine->up()) term = std::max(term, machine->consensus()->role().term);
  return term;
}

bool BareMajorities::wait_for(uint64_t limit, uint64_t step, const std::function<bool()>& done) {
  const uint64_t deadline = world_->now() + limit;
  while (!world_->is_wrong()) {
    if (done()) return true;
    if (world_->now() >= deadline) break;
    world_->run_until(world_->now() + step);
  }
  return false;
}

}  // namespace xce::sim
