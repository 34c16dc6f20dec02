// The requests that only role runs have. Anybody sends any of them, permitted or not.
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "e2e/sim/fault_sim/groups.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "libxce/client/access.h"
#include "model/accounting/quota.h"

namespace xce::sim {
namespace {

constexpr const char* kPrivateData[] = {"jobs", "usage", "accounts"};
constexpr int64_t kTokenLifetimeMs = int64_t{3650} * 86'400'000;
// Unnamed tokens begin with this age, so that they can be issued again. A token that is listed in
// the second of a revocation counts as a new one.
constexpr int64_t kOldTokenAgeMs = 2000;

std::string some_holder(Random& random) {
  if (random.one_in(8)) return absl::StrCat("@", kSharedGroup);
  const std::string user = one_of(random, kPeople);
  return random.one_in(4) ? "@" + user : user;
}

// Replaces the whole record, as a current client does.
PolicyControl put_record(const Scene& scene, const std::string& account, const std::string& user) {
  PolicyControl control;
  control.complete = control.with_preemption = control.with_resource_limits = true;
  Association& record = control.policy.association;
  if (const Association* const old = scene.rights.back().find(account, user)) record = *old;
  record.account = account;
  record.user = user;
  return control;
}

void toggle(const std::string& entry, std::vector<std::string>* list) {
  const auto old = absl::c_find(*list, entry);
  old == list->end() ? list->push_back(entry) : (void)list->erase(old);
}

std::string change_roles(Caller& caller) {
  Random& random = caller.random;
  const Rights& now = caller.scene.rights.back();
  const uint64_t choice = random.below(5);
  if (choice == 0) {
    PolicyControl control = put_record(caller.scene, kAccount, "");
    toggle(some_holder(random), &control.policy.association.coordinators);
    const std::string names = absl::StrJoin(control.policy.association.coordinators, ",");
    return with_outcome(absl::StrCat("set the coordinators of ", kAccount, " to ", names),
                        caller.write(control));
  }
  const bool is_privacy = choice > 2;
  const auto& list = is_privacy    ? now.private_data
                     : choice == 1 ? now.administrators
                                   : now.operators;
  std::string entry = is_privacy ? one_of(random, kPrivateData) : some_holder(random);
  if (!is_privacy && !list.empty() && !random.one_in(3)) entry = *list.begin();
  const bool removes = list.count(entry) != 0;
  AccessPolicy policy;
  (is_privacy    ? policy.private_data
   : choice == 1 ? policy.administrators
                 : policy.operators) = {entry};
  ConfigChange change;
  (removes ? change.remove : change.put).access = std::move(policy);
  const char* const name = is_privacy ? "private data" : choice == 1 ? "administrator" : "operator";
  return with_outcome(absl::StrCat(removes ? "remove " : "add ", name, " ", entry),
                      caller.write(change));
}

std::string change_limit(Random& random, Quota* quota) {
  constexpr std::pair<QuotaField, const char*> kLimits[] = {
      {&Quota::max_running, "max-running="},
      {&Quota::max_cpus, "max-cpus="},
      {&Quota::max_submitted, "max-submitted="}};
  const auto [field, name] = one_of(random, kLimits);
  std::optional<uint32_t> limit;
  if (!random.one_in(4)) limit = static_cast<uint32_t>(random.between(1, 8));
  set_quota_limit(quota, field, limit);
  return name + (limit ? absl::StrCat(*limit) : "none");
}

std::string change_setting(Random& random, PolicyControl* control) {
  Association& record = control->policy.association;
  const bool is_member = !record.user.empty();
  switch (random.below(is_member ? 7 : 12)) {
    case 0: return change_limit(random, &record.quota);
    case 1:
      return "per user " + change_limit(random, is_member ? &record.quota : &record.user_defaults);
    case 2:
      toggle(random.one_in(2) ? kQosName : kSlowQos, &record.qos);
      return "qos=" + absl::StrJoin(record.qos, ",");
    case 3:
      record.budgets = {{"cpu", random.between(1, 20)}};
      return absl::StrCat("budget=", record.budgets[0].minutes);
    case 4: return (control->remove = true), "remove";
    case 5: return (control->reset_used = random.one_in(2)) ? "reset usage" : "no change";
    case 6:
      if (is_member) return (record.is_default = true), "default";
      toggle(some_holder(random), &record.coordinators);
      return "coordinators=" + absl::StrJoin(record.coordinators, ",");
    case 7:
    case 8: return absl::StrCat("guarantee=", record.guaranteed_cpus = random.below(5));
    default:
      record.parent = random.one_in(8) ? "" : one_of(random, kDelegatedAccounts);
      return "parent=" + record.parent;
  }
}

// Usually one that the caller coordinates.
std::string some_account(Caller& caller) {
  const Subject subject(caller.client.who().user);
  std::string account;
  for (int tries = 0; tries < 4; ++tries) {
    account = one_of(caller.random, kDelegatedAccounts);
    if (caller.scene.rights.back().top_of(subject, account) != nullptr) break;
  }
  return account;
}

std::string reshape_account(Caller& caller) {
  Random& random = caller.random;
  const std::string account =
      random.one_in(8) ? one_of(random, kDelegatedAccounts) : some_account(caller);
  std::string user;
  if (random.one_in(3)) user = random.one_in(12) ? kAdministrator : one_of(random, kPeople);
  PolicyControl control = put_record(caller.scene, account, user);
  std::string text;
  if (user.empty() && caller.scene.rights.back().find(account) == nullptr)
    text = absl::StrCat("create below ", control.policy.association.parent = some_account(caller),
                        ", ");
  text += change_setting(random, &control);
  if (Association& record = control.policy.association;
      !control.remove &&
      caller.scene.rights.back().role_of(Subject(caller.client.who().user)) <
          SiteRole::kAdministrator &&
      random.one_in(16)) {
    const bool renames = user.empty() && random.one_in(2);
    (renames ? record.account : record.description) = renames ? "root" : "caf\xe9";
    text += renames ? ", as root" : ", in Latin-1";
  }
  return with_outcome(
      absl::StrCat("account ", account, user.empty() ? "" : " user ", user, ": ", text),
      caller.write(control));
}

std::string repeat(Caller& caller, std::string (*send)(Caller&), uint64_t most_times) {
  std::vector<std::string> steps(caller.random.between(1, most_times));
  for (std::string& step : steps) step = send(caller);
  return absl::StrJoin(steps, "; ");
}

std::string change_job(Caller& caller) {
  const Job* const job = caller.scene.state.job(caller.job);
  if (job == nullptr) return "";
  constexpr std::pair<JobChange, const char*> kChanges[] = {
      {JobChange::name, "name"},          {JobChange::stdout_path, "output"},
      {JobChange::work_dir, "directory"}, {JobChange::admin_comment, "administrator's comment"},
      {JobChange::priority, "priority"},  {JobChange::account, "account"},
      {JobChange::account, "account"}};
  const auto [field, name] = one_of(caller.random, kChanges);
  JobControl control{{caller.job}, JobAction::kModify};
  control.modify_mask = bit_of(field);
  JobSpec& to = control.modify;
  to.name = job->spec.name;  // other checks recognize jobs by their names
  to.stdout_path = std::string("/out");
  to.work_dir = "/";
  to.priority = 1;
  to.account = some_account(caller);
  JobOptions options;
  options.admin_comment = "noted";
  to.options = std::move(options);
  return with_outcome(absl::StrCat("change the ", name, " of job ", caller.job),
                      caller.write(control));
}

std::string create_token(Caller& caller, const std::string& user) {
  ApiToken token;
  token.id = absl::StrCat(absl::Hex(caller.random.next()));
  token.user = user;
  token.name = caller.random.one_in(2) ? "ci" : "";
  token.role = "user";
  token.issued_ms = caller.scene.state.now_ms() / 1000 * 1000;
  if (token.name.empty()) token.issued_ms -= kOldTokenAgeMs;
  token.expires_ms = token.issued_ms + kTokenLifetimeMs;
  const bool is_listed = !caller.random.one_in(3);
  const int status = is_listed ? caller.write(TokenControl{TokenAction::kIssue, token}) : 0;
  if (status >= 0) caller.scene.tokens.push_back(token);
  return with_outcome(
      absl::StrCat(is_listed ? "issue" : "sign", " token ", token.id, " for ", user), status);
}

std::string change_token(Caller& caller) {
  Random& random = caller.random;
  const std::vector<ApiToken>& tokens = caller.scene.tokens;
  const std::string& self = caller.client.who().user;
  if (tokens.empty() || random.one_in(3))
    return create_token(caller,
                        caller.is_admin() || random.one_in(4) ? one_of(random, kJobOwners) : self);
  constexpr std::pair<TokenAction, const char*> kActions[] = {
      {TokenAction::kIssue, "issue again"},
      {TokenAction::kUse, "use"},
      {TokenAction::kRevoke, "revoke"},
      {TokenAction::kRevokeAll, "revoke all, with"}};
  const auto [action, verb] = one_of(random, kActions);
  TokenControl control{action, tokens[random.below(tokens.size())]};
  if (action == TokenAction::kIssue && !control.token.name.empty()) return "wait";
  if (action == TokenAction::kRevoke && random.one_in(4)) control.token.id = "ci";
  return with_outcome(absl::StrCat(verb, " token ", control.token.id, " of ", control.token.user),
                      caller.write(control));
}

// Only an administrator can ask about the tokens of others.
void read_tokens(Caller& caller) {
  xcecli_ctx_t context = caller.client.context();
  AccessInfo info;
  for (const ApiToken& token : std::vector(caller.scene.tokens))
    if (caller.is_admin() || token.user == caller.client.who().user)
      if (client::access_info(context, token, &info) < 0) return;
  std::vector<ApiToken> listed;
  for (const char* const user : {"", "*", kJobOwners[0]}) client::tokens(context, user, &listed);
}

// There are few serial numbers, so that a revoked certificate is recorded again.
std::string record_certificate(Caller& caller) {
  CertificateRecord record{absl::StrCat(caller.random.below(4)), Role::kWorker, "n1"};
  record.revoked_s = caller.random.one_in(3) ? 1 : 0;
  const int status = caller.write(CertificateControl{{record}});
  if (status >= 0 && record.revoked_s != 0) caller.scene.revoked_serials.insert(record.serial);
  return with_outcome(
      absl::StrCat(record.revoked_s != 0 ? "revoke" : "record", " certificate ", record.serial),
      status);
}

void read_certificates(Caller& caller) {
  std::set<std::string> missing = caller.scene.revoked_serials;
  std::vector<CertificateRecord> records;
  if (client::certificates(caller.client.context(), &records) < 0) return;
  for (const CertificateRecord& record : records)
    if (record.revoked_s != 0) missing.erase(record.serial);
  for (const std::string& serial : missing)
    caller.scene.findings.broken(Rule::kTokens, "the revoked certificate ", serial, " is valid");
}

std::string read_everything(Caller& caller) {
  xcecli_ctx_t context = caller.client.context();
  AccessInfo info;
  if (const int status = client::access_info(context, {}, &info); status < 0)
    return with_outcome("ask for the own role", status);
  client::JobPage page;
  client::jobs(context, {}, &page, /*stale_ok=*/caller.random.one_in(4));
  std::vector<Policy> policies;
  client::policies(context, &policies);
  LedgerQuery query;
  const uint64_t choice = caller.random.below(9);
  query.corrections = choice < 3;
  if (choice > 3) query.book = static_cast<LedgerBook>(choice - 3);
  LedgerPage usage;
  client::ledger(context, query, &usage);
  read_tokens(caller);
  read_certificates(caller);
  caller.client.call(client::Category::kRead, [](auto to) { to.initOp().initAuditRead(); });
  client::report_denial(context, {"a request", "a reason"});
  return "list the jobs, accounts, usage, tokens and audit records";
}

}  // namespace

std::string send_access_request(Caller& caller, EventKind kind) {
  switch (kind) {
    case EventKind::kRole: return change_roles(caller);
    case EventKind::kDelegation: return repeat(caller, reshape_account, caller.is_admin() ? 2 : 8);
    case EventKind::kJobSettings: return change_job(caller);
    case EventKind::kService: return send_service_request(caller);
    case EventKind::kToken:
      return repeat(caller, caller.random.one_in(4) ? record_certificate : change_token, 4);
    default: return read_everything(caller);
  }
}

void set_up_roles(Caller& caller) {
  Random& random = caller.random;
  constexpr std::pair<const char*, const char*> kTree[] = {
      {"uni", ""}, {"dept", "uni"}, {"arts", "uni"}, {"team", "dept"}, {"crew", "team"}};
  uint32_t guarantee = 4;
  for (const auto& [account, parent] : kTree) {
    PolicyControl control = put_record(caller.scene, account, "");
    Association& record = control.policy.association;
    record.parent = parent;
    if (record.account == "dept" || random.one_in(3)) record.coordinators = {some_holder(random)};
    if (random.one_in(4)) record.qos = {random.one_in(2) ? kQosName : kSlowQos};
    if (random.one_in(2)) change_limit(random, &record.user_defaults);
    if (record.account != "arts" && random.one_in(2)) record.guaranteed_cpus = guarantee--;
    caller.write(control);
    for (const char* const user : kJobOwners)
      if (!random.one_in(3)) caller.write(put_record(caller.scene, account, user));
  }
  for (uint64_t left = random.between(2, 6); left > 0; --left) change_roles(caller);
}

}  // namespace xce::sim
