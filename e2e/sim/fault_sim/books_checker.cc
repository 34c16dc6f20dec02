#include "e2e/sim/fault_sim/books_checker.h"

#include <algorithm>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "controller/state/ledger/assumed_waste.h"

namespace xce::sim {
namespace {

using BookSums = std::map<std::string, int64_t>;

constexpr int64_t kSecondsPerHour = 3600;

int64_t sum_named(const BookSums& sums, const std::string& name) {
  const auto found = sums.find(name);
  return found == sums.end() ? 0 : found->second;
}

// As a report reads it. "all cpu" is the sum of the parts.
BookSums read_capacity_until(const state::State& state, int64_t until_ms) {
  LedgerQuery query{0, until_ms};
  query.book = LedgerBook::kCapacity;
  BookSums sums;
  std::vector<std::string> position;
  do {
    const state::BookQuery asked{query, HostNames(), state.now_ms()};
    for (const TallyRow& row : read_tallies(state.books(), asked, Viewer(), &position).tallies) {
      for (const TimeUsed& part : row.amounts) {
        sums[part.resource + " " + row.key[2]] += static_cast<int64_t>(part.seconds);
        sums["all " + row.key[2]] += static_cast<int64_t>(part.seconds);
      }
    }
  } while (!position.empty());
  return sums;
}

// What the hosts have now. A job may have a whole host for itself, so "busy" bounds "allocated".
BookSums rates_of_hosts(const state::State& state) {
  BookSums rates;
  for (const auto& [name, host] : state.hosts()) {
    const auto add = [&rates, &host = host](const std::string& resource, int64_t has,
                                            int64_t used) {
      rates["all " + resource] += has;
      if (host.state >= HostState::kUnreachable) {
        rates[(host.is_changing_power() ? "powering " : "down ") + resource] += has;
        return;
      }
      rates["allocated " + resource] += std::min(has, used);
      rates["busy " + resource] += host.running_jobs != 0 ? has : 0;
      if (host.state == HostState::kDrained) rates["closed " + resource] += has;
    };
    const auto gpus = [](const std::vector<Gres>& all) {
      int64_t count = 0;
      for (const Gres& one : all) count += absl::StartsWith(one.name + ":", "gpu:") ? one.count : 0;
      return count;
    };
    add("cpu", host.attrs.cpus, host.used_cpus);
    add("node", 1, host.running_jobs);
    add("gres/gpu", gpus(host.attrs.gres), gpus(host.used_gres));
  }
  return rates;
}

// The lost CPU seconds of all times, in the books and in the usage. "assumed" is the part that a
// late result can still take back.
BookSums all_losses(const state::State& state) {
  BookSums sums;
  for (const auto& [key, tally] : state.books().tallies()) {
    const bool is_assumed = key.book == state::kAssumedLosses;
    if (key.book != LedgerBook::kLosses && key.book != LedgerBook::kHostLosses && !is_assumed)
      continue;
    const std::string book = is_assumed ? "assumed " : key.book == LedgerBook::kLosses ? "" : "by ";
    for (const auto& [name, column] : tally) {
      for (const state::LedgerPoint& point : column.series)
        sums[book + name] += static_cast<int64_t>(point.amount);
    }
    const state::LedgerWaste waste = state::waste_in(tally);
    for (const state::LedgerSpan span : waste.spans) {
      sums[waste.use == state::LedgerLine::kFailed ? "assumed failed" : "assumed preempted"] +=
          static_cast<int64_t>(waste.rates.at(Resources::kCpu) * (span.to - span.from));
    }
  }
  using state::LedgerLine;
  for (const auto& [key, line] : state.ledger().lines()) {
    for (const LedgerLine::Use use : {LedgerLine::kFailed, LedgerLine::kPreempted}) {
      const auto& series = line.columns[LedgerLine::column_of(Resources::kCpu, use)];
      sums[use == LedgerLine::kFailed ? "failed" : "preempted"] +=
          static_cast<int64_t>(usage_in(series, {0, UINT32_MAX}));
    }
  }
  return sums;
}

}  // namespace

BooksChecker::Reading BooksChecker::reading_of(const state::State& state) {
  const state::BooksHead& head = state.books().head();
  if (head.began == 0) return {};
  return {state.now_ms() / 1000,
          state.ledger().head().clock_offset_ms,
          true,
          head.recorded_until == state.now_ms() / 1000,
          rates_of_hosts(state),
          read_capacity_until(state, 0),
          all_losses(state)};
}

void BooksChecker::begin_with(const state::State& state) { before_ = reading_of(state); }

void BooksChecker::applied(const Entry& entry, const state::State& state) {
  const auto corrects = [](const Command& one) {
    return std::holds_alternative<LedgerCorrection>(one.op);
  };
  is_corrected_ =
      is_corrected_ || std::any_of(entry.commands.begin(), entry.commands.end(), corrects);
  if (before_.has_books && state.now_ms() / 1000 == before_.now_s &&
      state.ledger().head().clock_offset_ms == before_.clock_offset_ms) {
    before_.rates = rates_of_hosts(state);  // the sums are compared once per second
    return;
  }
  Reading now = reading_of(state);
  if (before_.has_books) {
    if (before_.is_present && now.is_present && now.clock_offset_ms == before_.clock_offset_ms &&
        now.now_s >= before_.now_s)
      check_capacity(now);
    if (!is_corrected_) check_losses(now);
    check_past(state, now);
  }
  before_ = std::move(now);
  is_corrected_ = false;
}

void BooksChecker::check_capacity(const Reading& now) const {
  const int64_t passed_s = now.now_s - before_.now_s;
  const int64_t known_s = std::min<int64_t>(passed_s, state::kMaxSilenceS);
  for (const std::string resource : {" cpu", " node", " gres/gpu"}) {
    const auto rate = [&](const char* name) { return sum_named(before_.rates, name + resource); };
    const auto expect = [&](const char* part, int64_t least, int64_t most) {
      const std::string name = part + resource;
      const int64_t booked = sum_named(now.capacity, name) - sum_named(before_.capacity, name);
      if (booked < least || booked > most)
        world_->wrong(absl::StrCat("the hosts had ", least, " to ", most, " seconds of ", name,
                                   " in ", passed_s, " s, but the ledger has ", booked));
    };
    expect("all", rate("all") * passed_s, rate("all") * passed_s);
    expect("unknown", rate("all") * (passed_s - known_s), rate("all") * (passed_s - known_s));
    expect("down", rate("down") * known_s, rate("down") * known_s);
    expect("powering", rate("powering") * known_s, rate("powering") * known_s);
    expect("allocated", rate("allocated") * known_s, rate("busy") * known_s);
    expect("drained", (rate("closed") - rate("busy")) * known_s, rate("closed") * known_s);
  }
}

// The usage also has the attempts that never started.
void BooksChecker::check_losses(const Reading& now) const {
  const auto more = [&](const std::string& name) {
    return sum_named(now.losses, name) - sum_named(before_.losses, name);
  };
  const auto settled = [&](const std::string& name) {
    return more(name) - more("assumed " + name);
  };
  if (settled("host cpu") + settled("failure cpu") > settled("failed") ||
      settled("preemption cpu") > settled("preempted"))
    world_->wrong("more CPU time is booked as lost than the usage has as failed or preempted");
  if (more("host cpu") != more("by host cpu") || more("host attempts") != more("by host attempts"))
    world_->wrong("what the users have lost to hosts differs from what the hosts have lost");
}

// A clock that is set far back passes the same hours again.
void BooksChecker::check_past(const state::State& state, const Reading& now) {
  const int64_t hour_s = now.now_s - now.now_s % kSecondsPerHour;
  if (now.is_present && now.now_s < before_.now_s) past_until_s_ = 0;
  if (past_until_s_ != 0 && now.now_s >= past_until_s_ &&
      read_capacity_until(state, past_until_s_ * 1000) != past_)
    world_->wrong(absl::StrCat("the capacity before ", past_until_s_, " s has changed"));
  if (hour_s <= past_until_s_ || !now.is_present) return;
  past_until_s_ = hour_s;
  past_ = read_capacity_until(state, hour_s * 1000);
}

}  // namespace xce::sim
