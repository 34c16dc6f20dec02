#include "controller/service/replies.h"

#include <set>

#include "absl/strings/str_cat.h"
#include "controller/service/redirect.h"
#include "controller/service/writes/cluster_identity.h"
#include "controller/state/tables/denial.h"
#include "model/codes/access.h"
#include "model/codes/service.h"
#include "model/fit/parts.h"

namespace xce::service {
namespace {

constexpr uint64_t kOutputReadLineMs = 600'000;  // between the lines of one reader who follows
constexpr size_t kMaxOutputReads = 10'000;
constexpr size_t kMaxOwnersNamed = 100;
constexpr size_t kMaxAuditQueryBytes = 1024;

bool is_foreign(const Identity& who, const std::string& owner) {
  return who.role != Role::kWorker && who.user != owner;
}

}  // namespace

Answer Replies::answer_to(ConnId conn, uint64_t seq, OpCode ask) const {
  Answer answer;
  answer.conn = conn;
  answer.seq = seq;
  answer.term = node_->role().term;
  answer.index = state_->applied();
  answer.cluster_id = public_cluster_id(*state_, *replica_);
  answer.ask = ask;
  answer.counted = !is_one_way(ask);
  return answer;
}

Answer Replies::answer_to(const Request& request) const {
  Answer answer = answer_to(request.conn, request.seq, request.ask);
  if (request.who->role == Role::kWorker)
    answer.spread_ms = reconnect_spread_ms(*options_, state_->hosts().size());
  return answer;
}

Answer Replies::refusal_to(const Request& request) const {
  Answer answer = answer_to(request);
  fill_refusal(&answer);
  return answer;
}

void Replies::fill_refusal(Answer* answer) const {
  redirect_or_refuse(*node_, replica_->members(), answer);
}

void Replies::fail(const Request& request, CodedText refusal) {
  Answer failed = answer_to(request);
  failed.refuse(std::move(refusal));
  send(request, std::move(failed));
}

void Replies::send(const Request& request, Answer answer) {
  if (state::is_denial(answer.status, answer.message))
    audit(request, answer.message.empty() ? "denied" : answer.message.text());
  if (const auto* const page = std::get_if<JobPageBody>(&answer.body); page && page->full)
    audit_script_read(request, page->jobs);
  send_result(std::move(answer));
}

AuditNote Replies::note_about(const Request& request, std::string what) const {
  AuditNote note;
  note.index = state_->applied();
  note.time_ms = time_->time_ms();
  note.who = *request.who;
  note.what = std::move(what);
  return note;
}

void Replies::audit_reported_denial(const Request& request) {
  const auto& denial = std::get<AuditDenial>(request.what);
  AuditNote note = note_about(request, denial.what);
  note.why = denial.why.empty() ? "denied" : denial.why;
  if (auditor_ != nullptr) auditor_->noted(note);
  succeed(request);
}

void Replies::audit(const Request& request, const std::string& refusal) {
  if (auditor_ == nullptr) return;
  AuditNote note = note_about(request, name_of(request.ask));
  note.why = refusal;
  if (const auto* member = std::get_if<MemberControl>(&request.what)) {
    static constexpr const char* kVerbs[] = {"add", "remove", "replace", "hand over to"};
    note.what = absl::StrCat(kVerbs[member->action], " controller ", member->node_id);
    note.objects = {absl::StrCat("controller ", member->node_id)};
  }
  if (const auto* op = std::get_if<Op>(&request.what)) name_objects(*op, &note);
  if (const auto* output = std::get_if<OutputRequest>(&request.what)) note.jobs = {output->job};
  auditor_->noted(note);
}

void Replies::audit_script_read(const Request& request, const std::vector<Job>& jobs) {
  if (auditor_ == nullptr) return;
  std::vector<JobId> ids;
  std::set<std::string> objects;
  for (const Job& job : jobs) {
    if (job.spec.body == nullptr || !is_foreign(*request.who, job.spec.user)) continue;
    ids.push_back(job.id);
    const JobId last = job.id + job.tasks - 1 + fit::reserved_ids(job.spec);
    if (last > job.id) objects.insert(absl::StrCat("job ", job.id, "-", last));
    if (objects.size() < kMaxOwnersNamed) objects.insert("user " + job.spec.user);
  }
  if (ids.empty()) return;
  AuditNote note = note_about(request, "read script and environment");
  note.jobs = std::move(ids);
  note.objects.assign(objects.begin(), objects.end());
  auditor_->noted(note);
}

// A line covers all that its reader gets from that offset on. Going back makes another one.
void Replies::audit_output_read(const Request& request, const std::string& owner) {
  if (auditor_ == nullptr || !is_foreign(*request.who, owner)) return;
  if (time_->now_ms() - output_reads_since_ms_ >= kOutputReadLineMs ||
      output_reads_.size() >= kMaxOutputReads) {
    output_reads_.clear();
    output_reads_since_ms_ = time_->now_ms();
  }
  const auto& asked = std::get<OutputRequest>(request.what);
  const auto [latest, is_new] =
      output_reads_.try_emplace({request.conn, request.who->user, asked.job, asked.stream}, 0);
  if (std::exchange(latest->second, asked.offset) <= asked.offset && !is_new) return;
  AuditNote note = note_about(request, "read output");
  note.jobs = {asked.job};
  note.objects = {"user " + owner};
  note.details = {{"stream", schema_name(asked.stream)}, {"offset", absl::StrCat(asked.offset)}};
  auditor_->noted(note);
}

void Replies::search_audit_log(const Request& request) {
  const auto& query = std::get<AuditQuery>(request.what);
  if (!state::has_right(*request.who, authz::Right::kAudit))
    return fail(request, authz::role_required(authz::Right::kAudit));
  const auto done = [this, request](AuditPage page) {
    if (!page.error.empty())
      return fail(request, code::kAuditLogUnreadable(node_->id(), page.error));
    Answer answer = answer_to(request);
    answer.next_after = std::move(page.next_after);
    answer.bytes = static_cast<int64_t>(page.lines.size());
    answer.body = std::move(page.lines);
    send(request, std::move(answer));
  };
  if (std::max({query.user.size(), query.object.size(), request.after.size()}) >
      kMaxAuditQueryBytes)
    return done({"", "", absl::StrCat("a name has more than ", kMaxAuditQueryBytes, " bytes")});
  if (auditor_ == nullptr) return done({"", "", "it has no audit log"});
  if (!auditor_->search(query, request.after, done)) fail(request, code::kTooManyAuditSearches());
}

}  // namespace xce::service
