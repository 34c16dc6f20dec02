#include "e2e/sim/fault_sim/system/rights.h"

#include "absl/algorithm/container.h"
#include "e2e/sim/fault_sim/groups.h"

namespace xce::sim {
namespace {

template <typename List>
bool is_in(const List& list, const Subject& subject) {
  return absl::c_any_of(list, [&](const std::string& one) { return subject.holders.count(one); });
}

bool coordinates(const Subject& subject, const Association& record) {
  return record.user.empty() && is_in(record.coordinators, subject);
}

bool is_hidden_from(const Rights& rights, const Subject& subject, const char* data) {
  return rights.private_data.count(data) != 0 && rights.role_of(subject) < SiteRole::kOperator;
}

// Users see their own memberships, all that they coordinate, and the accounts above both.
bool concerns(const Rights& rights, const Subject& subject, const Rights::Key& record) {
  const auto& [account, user] = record;
  if (rights.top_of(subject, account) != nullptr) return true;
  if (!user.empty()) return user == subject.user;
  for (const auto& [key, own] : rights.records) {
    if (own.user != subject.user && !coordinates(subject, own)) continue;
    for (const Association* const above : rights.path_of(own.account))
      if (above->account == account) return true;
  }
  return false;
}

}  // namespace

bool is_delegated_account(const std::string& account) {
  return absl::c_linear_search(kDelegatedAccounts, account);
}

const char* role_name(SiteRole role) {
  constexpr const char* kNames[] = {"user", "coordinator", "operator", "administrator"};
  return kNames[static_cast<size_t>(role)];
}

Subject::Subject(const std::string& name) : user(name), holders{name} {
  for (const std::string& group : groups_of(name)) holders.insert("@" + group);
}

const Association* Rights::find(const std::string& account, const std::string& user) const {
  const auto found = records.find({account, user});
  return found == records.end() ? nullptr : &found->second;
}

std::vector<const Association*> Rights::path_of(const std::string& account) const {
  std::vector<const Association*> path;
  for (const Association* link = find(account); link != nullptr && path.size() < records.size();
       link = find(link->parent))
    path.push_back(link);
  return path;
}

const Association* Rights::top_of(const Subject& subject, const std::string& account) const {
  const Association* top = nullptr;
  for (const Association* const link : path_of(account))
    if (coordinates(subject, *link)) top = link;
  return top;
}

std::string Rights::default_account_of(const std::string& user) const {
  for (const auto& [key, record] : records)
    if (record.user == user && record.is_default) return record.account;
  return "";
}

SiteRole Rights::role_of(const Subject& subject) const {
  if (subject.user == "root" || is_in(administrators, subject)) return SiteRole::kAdministrator;
  if (is_in(operators, subject)) return SiteRole::kOperator;
  for (const auto& [key, record] : records)
    if (coordinates(subject, record)) return SiteRole::kCoordinator;
  return SiteRole::kUser;
}

bool Rights::sees_job(const Subject& subject, const std::string& owner,
                      const std::string& account) const {
  return !is_hidden_from(*this, subject, "jobs") || owner == subject.user ||
         top_of(subject, account) != nullptr;
}

bool Rights::sees_account(const Subject& subject, const Key& record) const {
  return !is_hidden_from(*this, subject, "accounts") || concerns(*this, subject, record);
}

bool Rights::sees_usage(const Subject& subject, const Key& record) const {
  return sees_account(subject, record) &&
         (!is_hidden_from(*this, subject, "usage") || concerns(*this, subject, record));
}

absl::Span<const Rights> rights_between(const std::vector<Rights>& history, Index first,
                                        Index last) {
  size_t begin = 0, end = 0;
  for (size_t i = 0; i < history.size(); ++i) {
    if (history[i].since <= first) begin = i;
    if (history[i].since <= last) end = i + 1;
  }
  return absl::MakeConstSpan(history).subspan(begin, end - begin);
}

}  // namespace xce::sim
