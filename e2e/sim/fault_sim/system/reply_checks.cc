#include "e2e/sim/fault_sim/system/reply_checks.h"

#include <capnp/serialize.h>

#include <algorithm>
#include <string_view>
#include <variant>

#include "absl/algorithm/container.h"
#include "absl/strings/str_split.h"
#include "model/report/tallies.h"

namespace xce::sim {
namespace {

using JobTraces = std::map<JobId, ReplyChecks::JobTrace>;

kj::ArrayPtr<const capnp::word> words_of(const Message& message) {
  return {reinterpret_cast<const capnp::word*>(message.words.data()), message.words.size()};
}

std::string text(capnp::Text::Reader from) { return {from.begin(), from.size()}; }

SiteRole role_for(wire::Op::Reader op) {
  if (op.isWorkload()) return SiteRole::kOperator;
  const bool is_restricted = op.isConfigRead() || op.isBackup() || op.isMemberCtrl() ||
                             op.isAuditRead() || op.isAuditDenial() || op.isCertificateList();
  return is_restricted ? SiteRole::kAdministrator : SiteRole::kUser;
}

JobId job_in(wire::Op::Reader op) {
  if (op.isJobCtrl() || op.isJobPreview()) {
    const auto ids = (op.isJobCtrl() ? op.getJobCtrl() : op.getJobPreview()).getIds();
    return ids.size() == 0 ? 0 : ids[0];
  }
  if (op.isJobSubmit()) return op.getJobSubmit().getStep().getJobId();
  if (op.isRunTask()) return op.getRunTask().getJobId();
  if (op.isJobLog()) return op.getJobLog().getId();
  return op.isJobInfo() ? op.getJobInfo() : 0;
}

bool lists_all(wire::JobFilter::Reader filter) {
  return filter.getAfterId() == 0 && filter.getStates() == 0 && filter.getArrayId() == 0 &&
         filter.getIds().size() == 0;
}

// The checks of one message, which may follow any of the rights between two entries.
class MessageCheck {
 public:
  MessageCheck(Scene* scene, const Identity& who, Index first, Index last)
      : scene_(*scene), subject_(who.user), period_(rights_between(scene->rights, first, last)) {}

  bool had_role(SiteRole role) const {
    return absl::c_any_of(period_, [&](const Rights& at) { return at.role_of(subject_) >= role; });
  }

  // Searches the bytes themselves, so that it also covers fields that are added later.
  void check_secrets(const Message& message) {
    const auto chars = words_of(message).asChars();
    const std::string_view bytes(chars.begin(), chars.size());
    for (size_t at = bytes.find(kSecretPrefix); at != std::string_view::npos;
         at = bytes.find(kSecretPrefix, at + 1)) {
      const std::string own = secret_of(subject_.user);
      if ((subject_.user.empty() || bytes.substr(at, own.size()) != own) &&
          !had_role(SiteRole::kAdministrator))
        shown("a private text of another user: " +
              std::string(bytes.substr(at, sizeof kSecretPrefix + 2)));
    }
  }

  void check_event(wire::Event::Reader event) {
    if (event.isJob()) check_job(event.getJob());
    if (event.isPolicy()) check_policy(event.getPolicy());
    if (event.isPolicyRemoved()) check_policy(event.getPolicyRemoved());
  }

  void check_body(wire::Body::Reader body) {
    if (body.isJobs())
      for (const auto job : body.getJobs().getJobs()) check_job(job);
    if (body.isPolicies())
      for (const auto policy : body.getPolicies()) check_policy(policy);
    if (body.isLedger()) {
      for (const auto row : body.getLedger().getRows())
        check_record(&Rights::sees_usage, {text(row.getAccount()), text(row.getUser())});
      for (const auto row : body.getLedger().getTallies()) {
        const std::string first = text(row.getAmounts()[0].getResource());
        const auto& parts = report::kCapacityPartNames;
        if (const auto key = row.getKey();
            key.size() == 3 && std::find(parts.begin(), parts.end(), first) == parts.end())
          check_record(&Rights::sees_usage, {text(key[0]), text(key[1])});
      }
      for (const auto one : body.getLedger().getCorrections())
        check_record(&Rights::sees_usage, {text(one.getAccount()), text(one.getUser())});
    }
    if (body.isUsers())
      for (const auto user : body.getUsers())
        if (!sees_job(text(user.getName()), "")) shown("the jobs of " + text(user.getName()));
    if (body.isTokens())
      for (const auto token : body.getTokens())
        if (text(token.getUser()) != subject_.user && !had_role(SiteRole::kAdministrator))
          shown("a token of " + text(token.getUser()));
  }

  void check_refusal(wire::Reply::Reader reply, const ReplyChecks::JobTrace& job) {
    const auto is_visible = [&](const auto& then) { return sees_job(job.owner, then.second); };
    if (absl::c_any_of(job.accounts, is_visible)) return;
    const std::string message = text(reply.getMessage());
    for (const absl::string_view word : absl::StrSplit(message, absl::ByAnyChar(" ,.;:'\"()")))
      if (word == job.owner && word != kAdministrator) shown("a hidden job's owner: " + message);
  }

  // The entries that the rights allow are known only if the rights have not changed meanwhile.
  void check_completeness(wire::Request::Reader request, wire::Reply::Reader reply,
                          const JobTraces& jobs) {
    if (period_.size() != 1) return;
    const auto op = request.getOp();
    const auto body = reply.getBody();
    if (op.isJobList() && lists_all(op.getJobList()) && body.getJobs().getNextAfterId() == 0)
      check_all_jobs(body.getJobs(), reply.getIndex(), jobs);
    if (op.isPolicyList()) check_all_records(body.getPolicies());
    const SiteRole role = period_[0].role_of(subject_);
    if (op.isAccessRead() && static_cast<SiteRole>(body.getAccess().getViewer().getRole()) != role)
      scene_.findings.broken(Rule::kPermission, subject_.user, " is not reported as ",
                             role_name(role));
  }

 private:
  void shown(const std::string& what) {
    scene_.findings.broken(Rule::kPrivacy, subject_.user.empty() ? "a daemon" : subject_.user,
                           " is sent ", what);
  }
  void missing(const std::string& what) {
    scene_.findings.broken(Rule::kPrivacy, "a list for ", subject_.user, " lacks ", what);
  }

  bool sees_job(const std::string& owner, const std::string& account) const {
    return absl::c_any_of(period_,
                          [&](const Rights& at) { return at.sees_job(subject_, owner, account); });
  }

  void check_job(wire::Job::Reader job) {
    if (!sees_job(text(job.getSpec().getUser()), text(job.getSpec().getAccount())))
      shown(absl::StrCat("job ", job.getId()));
  }

  void check_record(bool (Rights::*sees)(const Subject&, const Rights::Key&) const,
                    const Rights::Key& key) {
    if (absl::c_none_of(period_, [&](const Rights& at) { return (at.*sees)(subject_, key); }))
      shown(absl::StrCat("the record or usage of '", key.second, "' in account ", key.first));
  }

  void check_policy(wire::Policy::Reader policy) {
    const auto record = policy.getAssociation();
    if (policy.getKind() != wire::PolicyKind::ASSOCIATION) return;
    check_record(record.getUsed().size() != 0 ? &Rights::sees_usage : &Rights::sees_account,
                 {text(record.getAccount()), text(record.getUser())});
  }

  void check_all_jobs(wire::JobPage::Reader page, Index index, const JobTraces& jobs) {
    std::set<JobId> listed;
    for (const auto job : page.getJobs())
      for (uint32_t task = 0; task < std::max(1U, job.getTasks()); ++task)
        listed.insert(job.getId() + task);
    bool hides_some = false;
    for (const auto& [id, job] : jobs) {
      const auto next = job.accounts.upper_bound(index);
      if (next == job.accounts.begin() || job.removed <= index) continue;
      if (!sees_job(job.owner, std::prev(next)->second))
        hides_some = true;
      else if (listed.count(id) == 0)
        missing(absl::StrCat("job ", id));
    }
    if (hides_some && !listed.empty()) scene_.report.coverage.count(Situation::kPartialList);
  }

  void check_all_records(capnp::List<wire::Policy>::Reader policies) {
    std::set<Rights::Key> listed;
    for (const auto policy : policies)
      listed.emplace(text(policy.getAssociation().getAccount()),
                     text(policy.getAssociation().getUser()));
    for (const auto& [key, record] : period_[0].records)
      if (listed.count(key) == 0 && period_[0].sees_account(subject_, key))
        missing(absl::StrCat("'", key.second, "' in account ", key.first));
  }

  Scene& scene_;
  const Subject subject_;
  const absl::Span<const Rights> period_;
};

}  // namespace

void ReplyChecks::applied(const state::Applied& applied) {
  const Index index = scene_.state.applied();
  for (const Event& event : applied.events) {
    if (const auto* const job = std::get_if<Job>(&event)) {
      for (JobId id = job->id; id < job->id + job->tasks; ++id) {
        jobs_[id].owner = job->spec.user;
        jobs_[id].accounts[index] = job->spec.account;
      }
    } else if (const auto* const gone = std::get_if<JobRemoved>(&event)) {
      for (JobId id = gone->id; id < gone->id + gone->tasks; ++id) jobs_[id].removed = index;
    }
  }
}

// A reply does not show when its call began, so answered() repeats the search for secrets.
void ReplyChecks::received(const Identity& who, const Message& message) {
  if (who.user == kAdministrator || who.role == Role::kWorker) return;
  capnp::FlatArrayMessageReader reader(words_of(message));
  const auto root = reader.getRoot<wire::ServerMessage>();
  MessageCheck check(&scene_, who, root.isPush() ? root.getPush().getRevision() : 0, UINT64_MAX);
  check.check_secrets(message);
  if (!root.isPush() || who.role != Role::kUser || !scene_.setup.has_roles) return;
  for (const auto event : root.getPush().getEvents()) check.check_event(event);
}

void ReplyChecks::answered(const Identity& who, wire::Request::Reader request, Index began,
                           const Message& message) {
  if (who.role != Role::kUser) return;
  capnp::FlatArrayMessageReader reader(words_of(message));
  const auto reply = reader.getRoot<wire::ServerMessage>().getReply();
  const Index index = reply.getIndex();
  const auto op = request.getOp();
  MessageCheck check(&scene_, who, std::min(began, index), index);
  check.check_secrets(message);
  const auto body = reply.getBody();
  check.check_body(body);
  if (reply.getStatus() != 0) {
    const auto job = jobs_.find(job_in(op));
    if (job != jobs_.end()) check.check_refusal(reply, job->second);
    return;
  }
  if (!check.had_role(role_for(op)))
    scene_.findings.broken(Rule::kPermission, who.user, " is answered operation ",
                           static_cast<int>(op.which()));
  check.check_completeness(request, reply, jobs_);
  if (op.isAccessRead())
    tokens_.reported(text(op.getAccessRead().getId()),
                     static_cast<TokenState>(body.getAccess().getToken()), index);
  if (body.isTokens())
    for (const auto token : body.getTokens())
      tokens_.reported(text(token.getId()),
                       token.getRevokedMs() != 0 ? TokenState::kRevoked : TokenState::kValid,
                       index);
}

}  // namespace xce::sim
