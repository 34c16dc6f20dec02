#include "controller/service/reads/archived_records.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "controller/service/writes/work.h"
#include "controller/state/operations/commands/control.h"
#include "model/codes/requeues.h"
#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

constexpr size_t kMaxArchivedBytes = size_t{5} << 19;  // leaves room in a command for the rest

bool is_same_body(const JobBody& a, const JobBody& b) {
  return &a == &b || (a.script == b.script && a.args == b.args && a.env == b.env);
}

class ArchivedSearch : public std::enable_shared_from_this<ArchivedSearch> {
 public:
  ArchivedSearch(const state::State& state, ArchiveTurns* archive, Request request,
                 std::vector<JobId> ids, ArchivedDone done)
      : archive_(archive), request_(std::move(request)), done_(std::move(done)) {
    query_.filter.ids = std::move(ids);
    query_.filter.full = true;
    query_.filter.steps = Steps::kNone;
    query_.whole_records = true;
    if (Viewer viewer = state.viewer(*request_.who); viewer.hides_jobs) {
      query_.filter.viewer = std::make_shared<const Viewer>(std::move(viewer));
    }
    request_.has_archived = true;
    control().archived_index = state.applied();
  }

  void ask() {
    const auto take = [self = shared_from_this()](absl::StatusOr<history::Page> page) {
      self->take(std::move(page));
    };
    if (!archive_->find(sender_of(*request_.who), query_, take)) {
      done_(std::move(request_), code::kTooManyHistoryQueries());
    }
  }

 private:
  JobControl& control() { return std::get<JobControl>(std::get<Op>(request_.what)); }

  void take(absl::StatusOr<history::Page> page) {
    if (!page.ok()) {
      return done_(std::move(request_), code::kHistoryReadFailed(page.status().message()));
    }
    for (Job& job : page->jobs) add(std::move(job));
    if (bytes_ > kMaxArchivedBytes) {
      return done_(std::move(request_), code::kRequeueArchiveTooLarge(kMaxArchivedBytes));
    }
    query_.filter.after_id = page->next_after_id;
    if (page->next_after_id != 0) return ask();
    request_.bytes += bytes_;
    done_(std::move(request_), {});
  }

  void add(Job job) {
    std::vector<Job>& records = control().archived;
    if (!records.empty() && records.back().id >= job.id) return;  // it spans two pages
    const JobBody* const body = job.spec.body.get();
    if (body == nullptr || (body->script.empty() && body->args.empty())) {
      job.deleted = DeletedPart::kBody;
    } else if (last_body_ != nullptr && is_same_body(*last_body_, *body)) {
      job.spec.body = nullptr;
    } else {
      last_body_ = job.spec.body;
    }
    bytes_ += encoded_bytes(job, /*full=*/true);
    records.push_back(std::move(job));
  }

  ArchiveTurns* const archive_;
  Request request_;
  const ArchivedDone done_;
  history::Query query_;
  std::shared_ptr<const JobBody> last_body_;
  size_t bytes_ = 0;
};

}  // namespace

std::vector<JobId> archived_ids_of(const state::State& state, const Request& request) {
  const auto* const control = std::get_if<JobControl>(std::get_if<Op>(&request.what));
  std::vector<JobId> ids;
  if (control == nullptr || request.has_archived || !state::is_unit_requeue(*control) ||
      control->ids.size() + control->downstream.size() > kMaxUnitIds) {
    return ids;
  }
  for (const std::vector<JobId>* const named : {&control->ids, &control->downstream}) {
    for (const JobId id : *named) {
      if (id != 0 && id < state.next_job() && state.job(id) == nullptr) ids.push_back(id);
    }
  }
  std::sort(ids.begin(), ids.end());
  return ids;
}

void add_archived_records(const state::State& state, ArchiveTurns* archive, Request request,
                          std::vector<JobId> ids, ArchivedDone done) {
  std::make_shared<ArchivedSearch>(state, archive, std::move(request), std::move(ids),
                                   std::move(done))
      ->ask();
}

void replace_outdated_rows(const state::State& state, const JobFilter& filter,
                           std::vector<Job>* rows) {
  std::vector<Job> valid;
  valid.reserve(rows->size());
  for (Job& row : *rows) {
    const Job* const now = state.job(row.id);
    if (now == nullptr) {
      valid.push_back(std::move(row));
    } else if (matches(*now, filter)) {
      valid.push_back(filter.ids.empty() ? *now : part_of(*now, row.id, 1));
    }
  }
  *rows = std::move(valid);
}

}  // namespace xce::service
