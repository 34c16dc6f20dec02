#include "controller/state/operations/site/corrections.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/utf8.h"
#include "controller/state/ledger/corrector.h"
#include "controller/state/operations/site/charges.h"
#include "model/codes/ledger.h"
#include "model/codes/service.h"

namespace xce::state {
namespace {

constexpr size_t kMaxCorrections = 5000, kMaxCorrectedResources = 8, kMaxCorrectionReason = 256;
constexpr int64_t kMaxCorrectedSeconds = 1'000'000'000'000'000;
constexpr int64_t kCorrectionKeptDays = 400;  // at least

Result check_correction_form(const LedgerCorrection& asked) {
  if (asked.reason.size() > kMaxCorrectionReason ||
      absl::StripAsciiWhitespace(asked.reason).empty()) {
    return refuse(code::kCorrectionNeedsReason(kMaxCorrectionReason));
  }
  const size_t name_bytes = asked.account.size() + asked.user.size() + asked.queue.size() +
                            asked.qos.size() + asked.key.size();
  if (asked.user.empty() || asked.queue.empty() || name_bytes > kMaxLedgerKeyBytes) {
    return refuse(code::kCorrectionNamesInvalid(kMaxLedgerKeyBytes));
  }
  if (asked.since_ms < 0 || (asked.until_ms != 0 && asked.until_ms < asked.since_ms)) {
    return refuse(code::kLedgerPeriodInvalid());
  }
  std::set<std::string> resources;
  const auto is_valid = [&resources](const UsageChange& change) {
    return change.seconds != 0 && change.seconds >= -kMaxCorrectedSeconds &&
           change.seconds <= kMaxCorrectedSeconds && resources.insert(change.resource).second;
  };
  if (asked.changes.empty() || asked.changes.size() > kMaxCorrectedResources ||
      !std::all_of(asked.changes.begin(), asked.changes.end(), is_valid)) {
    return refuse(code::kCorrectionChangesInvalid(kMaxCorrectedResources, kMaxCorrectedSeconds));
  }
  return {};
}

bool ends_before(const LedgerCorrection& a, const LedgerCorrection& b) {
  return a.until_ms != 0 && a.since_ms < b.since_ms && a.until_ms <= b.since_ms;
}

// The periods need only overlap, because a client computes "the last 7 days" for each request.
bool repeats_correction(const LedgerCorrection& a, const LedgerCorrection& b) {
  const auto has_change = [&b](const UsageChange& change) {
    return std::any_of(b.changes.begin(), b.changes.end(), [&change](const UsageChange& other) {
      return other.resource == change.resource && other.seconds == change.seconds;
    });
  };
  return std::tie(a.account, a.user, a.queue, a.qos, a.reason) ==
             std::tie(b.account, b.user, b.queue, b.qos, b.reason) &&
         !ends_before(a, b) && !ends_before(b, a) && a.changes.size() == b.changes.size() &&
         std::all_of(a.changes.begin(), a.changes.end(), has_change);
}

Result check_correction_target(const ApplyContext& context, const LedgerCorrection& asked) {
  Tables& tables = context.tables;
  const std::vector<LedgerCorrection>& all = tables.ledger.head().corrections;
  if (all.size() >= kMaxCorrections &&
      context.now_ms - all.front().made_ms < kCorrectionKeptDays * 86'400'000) {
    return refuse(code::kTooManyCorrections(kMaxCorrections, kCorrectionKeptDays));
  }
  if (!asked.qos.empty() &&
      tables.policies.find(key_named(PolicyKind::kQos, asked.qos)) == nullptr) {
    return refuse(code::kCorrectionTargetUnknown("QOS", asked.qos));
  }
  // The ledger keeps the lines of accounts and queues that were removed.
  if (tables.ledger.lines().count({asked.account, asked.user, asked.queue}) != 0) return {};
  if (!asked.account.empty() && tables.policies.account(asked.account) == nullptr) {
    return refuse(code::kCorrectionTargetUnknown("account", asked.account));
  }
  if (tables.queues.count(asked.queue) == 0) {
    return refuse(code::kCorrectionTargetUnknown("queue", asked.queue));
  }
  if (tables.ledger.lines().size() < kMaxLedgerLines) return {};
  return refuse(code::kLedgerHasNoRoomForLine(kMaxLedgerLines));
}

Result check_corrected_amounts(const LedgerCorrector& corrector, const LedgerCorrection& asked) {
  if (!corrector.has_period()) return refuse(code::kCorrectionPeriodEmpty());
  for (const UsageChange& change : asked.changes) {
    const std::optional<size_t> resource = corrector.resource_named(change.resource);
    if (!resource) return refuse(code::kCorrectionResourceUnknown(utf8::cut(change.resource, 100)));
    if (change.seconds > 0) continue;
    if (const uint64_t used = corrector.creditable(*resource);
        used < static_cast<uint64_t>(-change.seconds)) {
      return refuse(code::kCorrectionExceedsUsage(change.resource, -change.seconds, used));
    }
  }
  return {};
}

void correct_used(size_t resource, bool is_credit, uint64_t seconds, std::vector<TimeUsed>* used) {
  if (!is_credit) {
    Resources rates;
    rates[resource] = 1;
    return add_used(rates, seconds, used);
  }
  for (TimeUsed& sum : *used) {
    if (sum.resource == Resources::kNames[resource]) sum.seconds -= std::min(sum.seconds, seconds);
  }
}

// Returns a notice if the opposite correction would not restore the budgets.
CodedText apply_correction(ApplyContext& context, LedgerCorrector& corrector,
                           const LedgerCorrection& asked) {
  std::vector<std::string> before_reset;
  JobSpec spec;
  spec.account = asked.account;
  spec.user = asked.user;
  spec.queue = asked.queue;
  JobOptions options;
  options.qos = asked.qos;
  spec.options = std::move(options);
  const std::vector<std::string> keys = policy_keys_of(context.tables, spec);
  for (const UsageChange& change : asked.changes) {
    const size_t resource = corrector.resource_named(change.resource).value_or(0);
    const bool is_credit = change.seconds < 0;
    const auto seconds = static_cast<uint64_t>(std::abs(change.seconds));
    const uint64_t since_reset =
        is_credit ? corrector.credit(resource, seconds) : corrector.charge(resource, seconds);
    if (resource >= Resources::kKinds) continue;  // types of GPUs have no budgets
    if (is_credit && since_reset != seconds && corrector.ends_after_reset())
      before_reset.push_back(absl::StrCat(change.resource, "=", seconds - since_reset, "s"));
    for (const std::string& key : keys) {
      Policy* const policy = context.tables.policies.find(key);
      if (policy == nullptr) continue;
      correct_used(resource, is_credit, policy->kind == PolicyKind::kQos ? seconds : since_reset,
                   &used_of(*policy));
      context.touch(*policy);
    }
  }
  if (before_reset.empty()) return {};
  return code::kCreditPrecedesReset(absl::StrJoin(before_reset, " "));
}

}  // namespace

Result correct_ledger(ApplyContext& context, const Command& command,
                      const LedgerCorrection& asked) {
  Tables& tables = context.tables;
  if (!has_right(command.who, authz::Right::kUsage)) return refuse(code::kCorrectionNeedsAdmin());
  if (Result r = check_correction_form(asked); r.status != 0) return r;
  Result result;
  for (const LedgerCorrection& earlier : tables.ledger.head().corrections) {
    if (asked.key.empty() || earlier.key != asked.key) continue;
    result.existing = true;
    return repeats_correction(earlier, asked) ? result
                                              : refuse(code::kCorrectionKeyReused(earlier.number));
  }
  if (Result r = check_correction_target(context, asked); r.status != 0) return r;
  LedgerCorrector corrector(&tables.ledger, asked, ledger_time(context.now_ms));
  if (Result r = check_corrected_amounts(corrector, asked); r.status != 0) return r;
  result.message = apply_correction(context, corrector, asked);
  LedgerCorrection made = asked;
  made.author =
      command.who.user.empty() ? words_for(command.who, context.tables.version) : command.who.user;
  made.made_ms = context.now_ms;
  corrector.record(std::move(made), kMaxCorrections);
  result.count = 1;
  return result;
}

}  // namespace xce::state
