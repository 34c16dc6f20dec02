#include "libxce/client/json_mistakes.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "libxce/client/change_checks.h"

namespace xce::client {
namespace {

using Lines = std::vector<std::string>;

Lines warnings_about_jobs(xcecli_ctx_t ctx, const JobControl& control) {
  Lines lines;
  if (control.action == JobAction::kKill) {
    for (const Job& job : ended_series(ctx, control.ids)) lines.push_back(end_of_series_text(job));
  }
  return lines;
}

void add_policy(const Policy& policy, Configuration* to) {
  if (policy.kind == PolicyKind::kAssociation) to->associations.push_back(policy.association);
  if (policy.kind == PolicyKind::kQos) to->qos.push_back(policy.qos);
  if (policy.kind == PolicyKind::kPool) to->pools.push_back(policy.pool.get());
}

}  // namespace

std::vector<std::string> warnings_about_write(xcecli_ctx_t ctx, const Op& op) {
  if (const auto* const control = std::get_if<JobControl>(&op))
    return warnings_about_jobs(ctx, *control);
  Lines lines;
  Configuration changed;
  if (const auto* const queue = std::get_if<QueueControl>(&op)) {
    changed.queues.push_back(queue->queue);
  } else if (const auto* const reservation = std::get_if<ReservationControl>(&op)) {
    if (reservation->action == ReservationAction::kRemove) return {};
    changed.reservations.push_back(reservation->reservation);
  } else if (const auto* const policy = std::get_if<PolicyControl>(&op)) {
    if (policy->remove) return {};
    add_policy(policy->policy, &changed);
  } else if (const auto* const limits = std::get_if<LimitControl>(&op)) {
    if (limits->mask == 0) return {};  // a reset
    changed.limits.push_back(*limits);
  } else if (const auto* const change = std::get_if<ConfigChange>(&op)) {
    changed = change->put;
  }
  for (std::string& line : setting_mistakes(ctx, changed)) lines.push_back(std::move(line));
  return lines;
}

}  // namespace xce::client
