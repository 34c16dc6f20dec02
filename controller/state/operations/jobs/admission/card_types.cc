#include "controller/state/operations/jobs/admission/card_types.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "controller/state/compat/rules.h"
#include "controller/state/operations/site/possible_hosts.h"
#include "model/configuration/pool_rules.h"
#include "model/fit/partitioned_cards.h"

namespace xce::state {
namespace {

bool has_instinct_gpu(const std::vector<Gres>& resources) {
  return std::any_of(resources.begin(), resources.end(),
                     [](const Gres& gres) { return fit::is_instinct_gpu(gres.name); });
}

bool asks_for_instinct_gpu(const JobSpec& spec) {
  const std::vector<JobPart>& parts = spec.options->parts;
  return has_instinct_gpu(spec.gres) || has_instinct_gpu(spec.options->task_gres) ||
         has_instinct_gpu(spec.options->total_gpus) ||
         std::any_of(parts.begin(), parts.end(), [](const JobPart& part) {
           return has_instinct_gpu(part.gres) || has_instinct_gpu(part.task_gres);
         });
}

std::optional<fit::OfferedCards> offered_cards(const Tables& tables) {
  fit::OfferedCards cards;
  for (const auto& [name, host] : tables.hosts.all()) {
    if (!spend_on_search(tables, 1)) return std::nullopt;
    cards.add(host.attrs.gres);
  }
  for (const Pool* const pool : tables.policies.pools()) cards.add(shape_of(*pool, "").gres);
  return cards;
}

}  // namespace

void settle_card_types(const Tables& tables, JobSpec& spec) {
  if (!tables.follows(rule::kPartitionedCards) || spec.step || !asks_for_instinct_gpu(spec)) return;
  const std::optional<fit::OfferedCards> cards = offered_cards(tables);
  if (!cards) return;
  const auto resolved = [&cards](std::vector<Gres> resources) {
    for (Gres& gres : resources) gres.name = cards->resource_for(gres.name);
    return resources;
  };
  spec.gres = resolved(spec.gres);
  JobOptions options = spec.options;
  options.task_gres = resolved(options.task_gres);
  options.total_gpus = resolved(options.total_gpus);
  for (JobPart& part : options.parts) {
    part.gres = resolved(part.gres);
    part.task_gres = resolved(part.task_gres);
  }
  spec.options = std::move(options);
}

}  // namespace xce::state
