#include "libxce/client/operations.h"

#include <capnp/message.h>

#include <chrono>
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "libxce/client/ops.h"
#include "libxce/client/revocation.h"
#include "model/codes/client.h"
#include "model/codes/old_texts.h"
#include "model/codes/steps.h"
#include "model/tags/tags.h"
#include "model/wire/by_fields.h"

namespace xce::client {
namespace {

using OpBuilder = wire::Op::Builder;
using Reply = wire::Reply::Reader;
using Body = wire::Body::Reader;

// What the answer to a write says; kWrongAnswer: it is that of another one.
int take_result(const Op& op, Reply reply, Result* out) {
  const Body body = reply.getBody();
  const auto* dispatches = std::get_if<Dispatches>(&op);
  if ((std::holds_alternative<Join>(op) && !body.isJoined()) ||
      (std::holds_alternative<JobSpec>(op) && !body.isSubmitted()) ||
      (dispatches != nullptr && !dispatches->items.empty() &&
       (!body.isDispatched() || body.getDispatched().size() != dispatches->items.size())))
    return kWrongAnswer;
  Result result;
  if (body.isSubmitted() || body.isAffected())
    result.message = with_code(wire::read_coded_text(reply.getMessage(), reply.getMessageCode()));
  if (body.isJoined()) {
    const auto joined = body.getJoined();
    result.revision = joined.getRevision();
    result.epoch = joined.getEpoch();
    result.active = joined.getActive();
    result.outbox_applied = joined.getOutboxApplied();
    result.term = joined.getTerm();
  } else if (body.isSubmitted()) {
    const auto submitted = body.getSubmitted();
    result.job = submitted.getJobId();
    result.count = submitted.getCount();
    result.existing = submitted.getExisting();
  } else if (body.isDispatched()) {
    for (const int32_t status : body.getDispatched()) result.item_status.push_back(status);
  } else if (body.isAffected()) {
    result.count = body.getAffected();
  }
  if (out != nullptr) *out = std::move(result);
  return body.isAffected() ? static_cast<int>(body.getAffected()) : 0;
}

// The number of the attempt if this process runs inside `job`, and 0 otherwise. A step request
// carries it, so that a command left over from one attempt starts nothing in the next.
uint32_t own_attempt_of(JobId job) {
  JobId own_job = 0;
  uint32_t attempt = 0;
  const bool inside = absl::SimpleAtoi(or_empty(std::getenv("XCE_JOB_ID")), &own_job) &&
                      own_job == job &&
                      absl::SimpleAtoi(or_empty(std::getenv("XCE_ATTEMPT")), &attempt);
  return inside ? attempt : 0;
}

// *too_early: the request came from inside a job that the controllers still count as STARTING, and
// may be sent again.
int submit_once(xcecli_ctx_t ctx, const JobSpec& spec, Result* result, bool* too_early) {
  if (spec.body != nullptr && spec.body->script.size() > XCE_MAX_SCRIPT_BYTES)
    return refuse(-E_XCE_INVALID,
                  code::kScriptTooLargeToSend(spec.body->script.size(), XCE_MAX_SCRIPT_BYTES));
  // A caller that adds defaults has hashed the request without them.
  const uint64_t hash = spec.body_hash != 0 ? spec.body_hash : body_hash(spec);
  const uint32_t attempt = spec.step ? own_attempt_of(spec.step->job) : 0;
  Result made;
  Operation op;
  op.category = Category::kWrite;
  op.encode = [&](OpBuilder to) {
    auto job = to.initJobSubmit();
    wire::write_spec(spec, wire::Detail::kFull, job);
    job.setBodyHash(hash);
    if (attempt != 0) job.getStep().setAttempt(attempt);
    // A service makes no job for a key to find. Its session alone keeps it from being repeated.
    if (!spec.submit_key.empty() || spec.options->defines_service) return;
    char key[80];
    const uint64_t hi = op.chosen ? op.chosen->hi : ctx->client_id()[0];
    const uint64_t lo = op.chosen ? op.chosen->lo : ctx->client_id()[1];
    std::snprintf(key, sizeof key, "xce-%016" PRIx64 "%016" PRIx64 "-%" PRIu64, hi, lo, op.number);
    job.setSubmitKey(key);
  };
  op.accept = guarded([&](Reply reply) { return take_result(spec, reply, &made); });
  int rc = ctx->run(&op);
  if (rc == -E_XCE_DUP_JOB && op.dup.existing &&
      (op.maybe_applied || (op.chosen.has_value() && spec.submit_key.empty()))) {
    // An earlier attempt of this very call made that job: the bodies are the same.
    made.job = op.dup.job;
    made.count = op.dup.count;
    made.existing = op.dup.existing;
    last_error()->status = rc = 0;
    last_error()->outcome = XCE_APPLIED;
  }
  if (rc == 0 && result != nullptr) *result = std::move(made);
  *too_early = rc == -E_XCE_INVALID && attempt != 0 && !op.chosen &&
               last_failure(rc).is(code::kStepJobStarting);
  return rc;
}

// A user's job gets the tags in XCE_TAGS, whichever program submits it.
JobSpec with_tags_of_process(xcecli_ctx_t ctx, JobSpec spec) {
  const std::string tags = or_empty(std::getenv(kTagsVariable));
  if (!tags.empty() && !spec.step && ctx->role() == HostRole_user)
    add_default_tags(split_tags(tags), &spec);
  return spec;
}

// A script runs before the controllers have the report of its start, so its first step waits.
int submit_job(xcecli_ctx_t ctx, const JobSpec& spec, Result* result) {
  constexpr int kFirstPauseMs = 4, kLastPauseMs = 4096;
  for (int pause_ms = kFirstPauseMs;; pause_ms *= 2) {
    bool too_early = false;
    const int rc = submit_once(ctx, spec, result, &too_early);
    if (!too_early || pause_ms > kLastPauseMs) return rc;
    std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms));
  }
}

int take_page(Reply reply, JobPage* out) {
  if (!reply.getBody().isJobs()) return kWrongAnswer;
  const auto page = reply.getBody().getJobs();
  JobPage taken{
      reply.getIndex(), page.getNextAfterId(), page.getTotal(), {}, page.getDeletedUntilMs()};
  taken.jobs.reserve(wire::bounded(page.getJobs(), wire::kMostItems<Job>, "jobs"));
  for (const auto job : page.getJobs()) taken.jobs.push_back(wire::read_job(job));
  for (Job& job : taken.jobs) add_codes(&job);
  *out = std::move(taken);
  return 0;
}

// Puts what an answer holds into *out.
template <typename T, typename Take>
Accept into(T* out, Take take) {
  return [out, take](Reply reply) {
    T value;
    if (!take(reply.getBody(), &value)) return kWrongAnswer;
    *out = std::move(value);
    return 0;
  };
}

// Asks for a list, page by page. list: the rows of an answer; null: it is no such list.
template <typename T, typename List>
int read_all(xcecli_ctx_t ctx, std::vector<T>* out, const Encode& ask, List list) {
  if (ctx == nullptr) return -EINVAL;
  std::vector<T> items;
  std::string after;
  do {
    Operation op;
    op.encode = ask;
    op.after = after;
    op.accept = guarded([&](Reply reply) {
      std::vector<T> page;
      if (!list(reply.getBody(), &page)) return kWrongAnswer;
      std::string next = reply.getNextAfter().cStr();
      if (!next.empty() && next <= after) return kWrongAnswer;
      after = std::move(next);
      items.insert(items.end(), std::make_move_iterator(page.begin()),
                   std::make_move_iterator(page.end()));
      return 0;
    });
    if (const int rc = ctx->run(&op); rc < 0) return rc;
  } while (!after.empty());
  *out = std::move(items);
  return 0;
}

}  // namespace

uint64_t body_hash(JobSpec spec) {
  spec.submit_key.clear();
  spec.body_hash = 0;
  capnp::MallocMessageBuilder message;
  const auto root = message.initRoot<wire::JobSpec>();
  wire::write_spec(spec, wire::Detail::kFull, root);
  return canonical_hash(root.asReader());
}

int write(xcecli_ctx_t ctx, const Op& op, Result* result) {
  if (ctx == nullptr) return -EINVAL;
  if (const auto* spec = std::get_if<JobSpec>(&op))
    return submit_job(ctx, with_tags_of_process(ctx, *spec), result);
  const int rc = call(
      ctx, std::holds_alternative<Notify>(op) ? Category::kFireAndForget : Category::kWrite,
      [&](OpBuilder to) { wire::write_op(op, to); },
      [&](Reply reply) { return take_result(op, reply, result); });
  if (rc < 0) return rc;
  if (const auto* control = std::get_if<TokenControl>(&op)) await_revocation(*control);
  if (const auto* change = std::get_if<ConfigChange>(&op)) await_revocation(*change);
  return rc;
}

int jobs(xcecli_ctx_t ctx, const JobFilter& filter, JobPage* out, bool stale_ok) {
  return read(
      ctx, [&](OpBuilder to) { wire::write_fields(filter, to.initJobList()); },
      [&](Reply reply) { return take_page(reply, out); }, stale_ok);
}

int history(xcecli_ctx_t ctx, const JobFilter& filter, JobPage* out, bool stale_ok) {
  return read(
      ctx, [&](OpBuilder to) { wire::write_fields(filter, to.initJobHist()); },
      [&](Reply reply) { return take_page(reply, out); }, stale_ok);
}

int job(xcecli_ctx_t ctx, JobId id, JobPage* out) {
  return read(
      ctx, [&](OpBuilder to) { to.setJobInfo(id); },
      [&](Reply reply) { return take_page(reply, out); });
}

// Takes the body of that kind; false: it is another one.
#define XCE_TAKE(Name)                                    \
  [](Body body, auto* to) {                               \
    if (!body.is##Name()) return false;                   \
    wire::read_value(body.get##Name(), to, "the answer"); \
    return true;                                          \
  }
int hosts(xcecli_ctx_t ctx, std::vector<Host>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setWorkerList(); }, XCE_TAKE(Hosts));
}
int queues(xcecli_ctx_t ctx, std::vector<Queue>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setQueueList(); }, XCE_TAKE(Queues));
}
int reservations(xcecli_ctx_t ctx, std::vector<Reservation>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setReservationList(); }, XCE_TAKE(Reservations));
}
int policies(xcecli_ctx_t ctx, std::vector<Policy>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setPolicyList(); }, XCE_TAKE(Policies));
}
int users(xcecli_ctx_t ctx, std::vector<User>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setUserList(); }, XCE_TAKE(Users));
}
int resources(xcecli_ctx_t ctx, std::vector<Gres>* out) {
  return read_all(
      ctx, out, [](OpBuilder to) { to.setResList(); }, XCE_TAKE(Gres));
}
int limits(xcecli_ctx_t ctx, const std::string& user, std::vector<LimitUse>* out) {
  return read_all(
      ctx, out, [&](OpBuilder to) { to.setLimitList(user); }, XCE_TAKE(Limits));
}

int cluster_conf(xcecli_ctx_t ctx, ClusterConf* out) {
  return ask_any(
      ctx, [](OpBuilder to) { to.setClusterConf(); }, into(out, XCE_TAKE(Conf)));
}

int cluster_status(xcecli_ctx_t ctx, ClusterStatus* out) {
  return ask_any(
      ctx, [](OpBuilder to) { to.setClusterStatus(); }, into(out, XCE_TAKE(Cluster)));
}

std::string slurm_release(xcecli_ctx_t ctx) { return ctx == nullptr ? "" : ctx->slurm_release(); }
std::string cluster_name(xcecli_ctx_t ctx) { return ctx == nullptr ? "" : ctx->cluster_name(); }

int output(xcecli_ctx_t ctx, const OutputRequest& request, OutputChunk* out) {
  const int rc = read(
      ctx, [&](OpBuilder to) { wire::write_fields(request, to.initJobLog()); },
      into(out, XCE_TAKE(Log)));
  if (rc >= 0) out->message = with_code(out->message);
  return rc;
}

int backup(xcecli_ctx_t ctx, const BackupPosition& from, BackupPart* out) {
  return read(
      ctx,
      [&](OpBuilder to) {
        if (from.id == 0)
          to.setBackup();
        else
          wire::write_fields(from, to.initBackupRead());
      },
      into(out, XCE_TAKE(Backup)));
}
#undef XCE_TAKE

int change_members(xcecli_ctx_t ctx, const MemberControl& change) {
  return call(ctx, Category::kWrite,
              [&](OpBuilder to) { wire::write_fields(change, to.initMemberCtrl()); });
}

int send_estimates(xcecli_ctx_t ctx, const EstimateList& estimates) {
  return fire_and_forget(ctx,
                         [&](OpBuilder to) { wire::write_fields(estimates, to.initEstimates()); });
}

void set_push_handler(xcecli_ctx_t ctx, PushHandler handler) {
  if (handler == nullptr) return ctx->set_push_handler(nullptr);
  ctx->set_push_handler([handler = std::move(handler)](uint64_t revision, auto event) {
    const wire::NewerPeer newer;
    Push push = wire::read_push(event, revision);
    Event* const change = std::get_if<Event>(&push);
    if (Job* const job = std::get_if<Job>(change)) add_codes(job);
    handler(revision, std::move(push));
  });
}

int answer_output(xcecli_ctx_t ctx, const OutputChunk& chunk) {
  return fire_and_forget(ctx,
                         [&](OpBuilder to) { wire::write_fields(chunk, to.initJobLogData()); });
}

}  // namespace xce::client
