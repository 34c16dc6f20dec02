#include "slurm/commands/update_plan.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "common/base/status_macros.h"
#include "frontend/session/job_records.h"
#include "model/wire/codec.h"
#include "slurm/submit/update_controls.h"

namespace xce::slurm {
namespace {

class UpdateGroups {
 public:
  void add(const cli::Resolved& target, absl::StatusOr<std::vector<JobControl>> controls) {
    if (!controls.ok()) return plan_.errors.push_back(controls.status());
    if (controls->empty()) return;
    const auto [place, is_new] =
        index_by_key_.emplace(key_of(controls->front()), plan_.groups.size());
    if (is_new) plan_.groups.push_back({*std::move(controls), {}});
    plan_.groups[place->second].targets.push_back(target);
  }

  UpdatePlan take() { return std::move(plan_); }

 private:
  using Key = std::pair<uint32_t, std::string>;

  // Only the change depends on the job, for example on its time limit. A hold may follow it.
  static Key key_of(const JobControl& change) {
    Job request;
    request.spec = change.modify;
    return {change.modify_mask, wire::encode_job(request)};
  }

  UpdatePlan plan_;
  std::map<Key, size_t> index_by_key_;  // into plan_.groups
};

}  // namespace

absl::StatusOr<UpdatePlan> plan_update(cli::Session& session, const JobUpdate& update,
                                       const std::vector<cli::Resolved>& targets) {
  std::vector<JobId> ids;
  std::map<JobId, const cli::Resolved*> unread;
  for (const cli::Resolved& target : targets) {
    if (!target.array && unread.emplace(target.id, &target).second) ids.push_back(target.id);
  }
  UpdateGroups groups;
  RETURN_IF_ERROR(cli::for_each_record(session, std::move(ids), [&](JobId id, const Job& record) {
    groups.add(*unread.extract(id).mapped(), controls_for_job(update, record));
  }));
  for (const cli::Resolved& target : targets) {
    if (target.array || unread.count(target.id) != 0)
      groups.add(target, controls_for_update(session, update, target));
  }
  return groups.take();
}

}  // namespace xce::slurm
