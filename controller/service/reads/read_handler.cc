#include "controller/service/reads/read_handler.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "controller/service/array_ids.h"
#include "controller/service/reads/access_reads.h"
#include "controller/service/reads/ledger_read.h"
#include "controller/service/reads/site_reads.h"
#include "controller/service/time/state_time.h"
#include "model/codes/access.h"
#include "model/codes/service.h"
#include "model/tags/tags.h"

namespace xce::service {

void ReadHandler::answer(const Request& request) {
  if (request.ask == OpCode::kJobLog) {
    answer_output(request);
    return;
  }
  if (request.ask == OpCode::kSchedAdmin) {
    daemons_->ask_scheduler(request, *state_, viewer_for_read(*state_, *request.who));
    return;
  }
  if (request.ask == OpCode::kHello) {
    Answer reply = replies_->answer_to(request);
    reply.body = connections_->hello_body(request);
    replies_->send(request, std::move(reply));
    return;
  }
  if (const auto* const filter = std::get_if<JobFilter>(&request.what);
      filter != nullptr && filter->steps_of.size() > history::kMaxJobsWithSteps) {
    replies_->fail(request, code::kTooManyStepOwners(history::kMaxJobsWithSteps));
    return;
  }
  if (const auto* const filter = std::get_if<JobFilter>(&request.what)) {
    if (CodedText why = check_tags(filter->tags); !why.empty())
      return replies_->fail(request, std::move(why));
  }
  const VisibleState visible(*state_, *request.who);
  if (has_archive_) {
    if (std::optional<StateRows> rows = rows_of_state(visible, request)) {
      answer_with_archive(request, *std::move(rows));
      return;
    }
  }
  Answer reply = replies_->answer_to(request);
  if (request.ask == OpCode::kLedger)
    answer_ledger(visible, time_of_state(*time_, *state_), request, &reply);
  else if (request.ask == OpCode::kAccessRead)
    answer_access(visible, request, &reply);
  else if (request.ask == OpCode::kTokenList)
    answer_tokens(visible, time_of_state(*time_, *state_), request, &reply);
  else if (request.ask == OpCode::kServiceList)
    answer_services(visible, request, &reply);
  else if (request.ask == OpCode::kCertificateList)
    answer_certificates(visible, request, &reply);
  else if (is_site_read(request.ask))
    answer_site_read(visible, start_waits_, request, &reply);
  else
    answer_read(visible, request, &reply);
  if (auto* uses = std::get_if<std::vector<LimitUse>>(&reply.body)) connections_->add_usage(uses);
  if (auto* hosts = std::get_if<std::vector<Host>>(&reply.body)) connections_->add_loads(hosts);
  if (auto* page = std::get_if<JobPageBody>(&reply.body))
    for (Job& job : page->jobs)
      if (job.state == JobState::kPending) job.estimated_start_ms = estimates_.of(job.id);
  replies_->send(request, std::move(reply));
}

bool ReadHandler::awaits_archived_records(Request& request, ArchivedDone done) {
  std::vector<JobId> ids = archived_ids_of(*state_, request);
  if (!has_archive_ || ids.empty()) return false;
  add_archived_records(*state_, &archive_turns_, std::move(request), std::move(ids),
                       std::move(done));
  return true;
}

void ReadHandler::answer_with_archive(const Request& request, StateRows rows) {
  // The answer carries the current index: it excludes entries applied while the archive is read.
  Answer reply = replies_->answer_to(request);
  const auto kept = std::make_shared<StateRows>(std::move(rows));
  const bool accepted = archive_turns_.find(
      sender_of(*request.who), kept->query,
      [this, request, reply, kept](absl::StatusOr<history::Page> page) mutable {
        if (!page.ok()) {
          replies_->fail(request, code::kHistoryReadFailed(page.status().message()));
          return;
        }
        replace_outdated_rows(*state_, kept->query.filter, &page->jobs);
        merge_history(std::move(*kept), *std::move(page), request, &reply);
        replies_->send(request, std::move(reply));
      });
  if (!accepted) replies_->fail(request, code::kTooManyHistoryQueries());
}

void ReadHandler::answer_output(const Request& request) {
  const JobId id = job_meant(*state_, std::get<OutputRequest>(request.what).job);
  const auto ask_worker = [this](Request asked, const Job& job) {
    if (!VisibleState(*state_, *asked.who).sees(job))
      return replies_->fail(asked, code::kHiddenJobDenied(std::get<OutputRequest>(asked.what).job));
    if (JobId& named = std::get<OutputRequest>(asked.what).job; named == job.array_id)
      named = job.first_task_id();
    if (std::get<OutputRequest>(asked.what).opens_stream)
      return daemons_->open_stream(asked, *state_, &job);
    daemons_->ask_worker(asked, job);
  };
  if (id == 0 && std::get<OutputRequest>(request.what).opens_stream)
    return daemons_->open_stream(request, *state_, nullptr);
  if (const Job* job = state_->job(id)) return ask_worker(request, *job);
  if (!has_archive_ || id == 0 || id >= state_->next_job()) {
    replies_->fail(request, code::kJobNotFound(id));
    return;
  }
  history::Query query;
  query.filter.ids = with_first_tasks(*state_, {id});
  const auto found = [this, request, id, ask_worker](absl::StatusOr<history::Page> page) {
    if (!page.ok())
      replies_->fail(request, code::kHistoryReadFailed(page.status().message()));
    else if (page->jobs.empty() || !page->jobs[0].answers_for(id))
      replies_->fail(request, code::kJobNotInHistory(id));
    else
      ask_worker(request, page->jobs[0]);
  };
  if (!archive_turns_.find(sender_of(*request.who), std::move(query), found))
    replies_->fail(request, code::kTooManyHistoryQueries());
}

}  // namespace xce::service
