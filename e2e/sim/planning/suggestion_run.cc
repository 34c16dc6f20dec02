#include "e2e/sim/planning/suggestion_run.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/json_parse.h"
#include "e2e/sim/planning/site_cluster.h"
#include "model/json/json.h"
#include "model/report/period.h"

namespace xce::planning {
namespace {

// The request that `xce modify ID OPTION VALUE` sends.
JobControl modification(JobId id, const std::string& option, const std::string& value) {
  JobControl control;
  control.ids = {id};
  control.action = JobAction::kModify;
  JobSpec& to = control.modify;
  const auto number = static_cast<uint32_t>(option == "--queue" ? 0 : std::stoul(value));
  to.queue = option == "--queue" ? value : "";
  to.time_limit_s = number * (value.back() == 'h' ? 3600 : 60);
  to.nodes = to.cpus = number;
  to.memory_mb = uint64_t{number} * 1024;
  if (option == "--gpus") to.gres = std::vector<Gres>{{"gpu", number}};
  for (const auto& [name, change] : {std::pair("--queue", JobChange::queue),
                                     {"--time", JobChange::time_limit_s},
                                     {"--nodes", JobChange::nodes},
                                     {"--cpus", JobChange::cpus},
                                     {"--memory", JobChange::memory_mb},
                                     {"--gpus", JobChange::gres}})
    if (option == name) control.modify_mask = bit_of(change);
  return control;
}

void start_jobs(SiteCluster* cluster) {
  for (bool more = true; more;) {
    more = false;
    do {
      for (const Dispatch& dispatch : cluster->step().dispatches) {
        more = cluster->start(dispatch) || more;
      }
    } while (cluster->is_in_pass());
  }
}

}  // namespace

SiteResult follow_suggestions(const Site& site, std::string* trace) {
  SiteResult result;
  SiteCluster cluster(&site, trace, &result.findings);
  while (cluster.has_arrivals() && result.findings.empty()) {
    cluster.tick();
    start_jobs(&cluster);
    const JobId id = cluster.state().next_job() - 1;
    const Job* const job = cluster.state().job(id);
    if (job == nullptr || job->state != JobState::kPending) continue;
    const Json answer = parse_json<Json>(cluster.why(absl::StrCat(id)));
    std::vector<Json> changes;
    for (const Json& change : answer.at("suggestions"))
      if (change.at("estimated_start_time") == report::utc_text(cluster.now_ms()))
        changes.push_back(change);
    if (changes.empty()) continue;
    const Json& change = changes[id % changes.size()];
    const std::string option = change.at("option"), value = change.at("value");
    const Result modified = cluster.modify_as_owner(modification(id, option, value));
    start_jobs(&cluster);
    ++result.suggestions;
    if (cluster.state().job(id)->state != JobState::kPending) continue;
    result.findings.push_back(
        {modified.status == 0 ? "a suggestion does not help" : "a suggestion is refused",
         absl::StrCat("job ", id, " with ", option, " ", value, " ", modified.message.text())});
  }
  return result;
}

}  // namespace xce::planning
