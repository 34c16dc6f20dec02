// Hosts, queues, reservations, accounts and the other lists that fit into one answer.
#include <initializer_list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/text/parse.h"
#include "slurm/commands/accounts_show.h"
#include "slurm/display/read_contents.h"
#include "slurm/display/read_shares.h"
#include "slurm/rest/handlers.h"

namespace xce::slurm::rest {
namespace {

absl::StatusOr<json::Content> read_for(Call& call, ReadContent read) {
  return read({call.session(), call.cursor.now_ms, call.version(), call.argument});
}

// XCE keeps no time of the last change, so it knows only that nothing has changed in the future.
absl::StatusOr<json::Content> read_if_modified(Call& call, ReadContent read, const char* kind) {
  ASSIGN_OR_RETURN(const int64_t known_ms, call.time_parameter("update_time", 0));
  if (known_ms > call.cursor.now_ms) {
    call.status = kNotModified;
    return json::Content();
  }
  ASSIGN_OR_RETURN(json::Content content, read_for(call, read));
  if (!content.items.empty() || call.argument.empty()) return content;
  // Slurm's status and text, by which clients recognize an unknown host.
  if (content.subject == json::Subject::kNodes)
    return call.refuse(kOk, {0, "No error"}, "Failure to query node " + call.argument);
  return call.reject(absl::StrCat("Unable to find ", kind, " ", call.argument));
}

absl::StatusOr<std::vector<Policy>> read_policies(Call& call) {
  return call.session().read<std::vector<Policy>>("cannot list accounts", client::policies);
}

// A query parameter, and the condition of sacctmgr that it stands for.
struct AccountFilter {
  const char *parameter, *condition;
};

absl::StatusOr<json::Content> read_accounts(Call& call, const char* entity,
                                            std::initializer_list<AccountFilter> filters) {
  std::vector<std::string> words = {entity};
  for (const AccountFilter& filter : filters) {
    const std::string value = call.parameter(filter.parameter);
    if (!value.empty()) words.push_back(absl::StrCat(filter.condition, "=", value));
  }
  ASSIGN_OR_RETURN(AccountRequest request, AccountRequest::of(words));
  if (!call.argument.empty()) request.names.assign(1, call.argument);
  request.associations = call.is_set("with_assocs") || call.is_set("WithAssociations");
  ASSIGN_OR_RETURN(const auto policies, read_policies(call));
  ASSIGN_OR_RETURN(const AccessInfo access, cli::read_access(call.session()));
  request.access = access.policy;
  request.use_stored_names(policies);
  ASSIGN_OR_RETURN(json::Content content, shown_content(request, {}, policies, call.version()));
  if (content.items.empty()) call.warn("The query found nothing");
  return content;
}

}  // namespace

absl::StatusOr<json::Content> get_ping(Call& call) { return read_for(call, read_pings_content); }

absl::StatusOr<json::Content> get_accounting_ping(Call& call) {
  return read_for(call, read_accounting_pings_content);
}

absl::StatusOr<json::Content> get_shares(Call& call) {
  ASSIGN_OR_RETURN(const auto shares,
                   read_shares(call.session(), cli::split_commas(call.parameter("accounts")),
                               typed_users(call.parameter("users"))));
  return json::shares_content(shares, call.version());
}

absl::StatusOr<json::Content> get_diag(Call& call) {
  return read_for(call, read_statistics_content);
}

absl::StatusOr<json::Content> get_licenses(Call& call) {
  return read_for(call, read_licenses_content);
}

absl::StatusOr<json::Content> get_nodes(Call& call) {
  return read_if_modified(call, read_nodes_content, "node");
}

absl::StatusOr<json::Content> get_partitions(Call& call) {
  return read_if_modified(call, read_partitions_content, "partition");
}

absl::StatusOr<json::Content> get_reservations(Call& call) {
  return read_if_modified(call, read_reservations_content, "reservation");
}

absl::StatusOr<json::Content> get_accounts(Call& call) {
  return read_accounts(call, "account", {{"description", "Description"}});
}

absl::StatusOr<json::Content> get_associations(Call& call) {
  return read_accounts(call, "association",
                       {{"account", "Accounts"},
                        {"user", "Users"},
                        {"default_qos", "DefaultQOS"},
                        {"parent_account", "Parent"},
                        {"partition", "Partitions"},
                        {"qos", "QosLevel"}});
}

absl::StatusOr<json::Content> get_qos(Call& call) {
  return read_accounts(call, "qos", {{"name", "Names"}, {"description", "Description"}});
}

absl::StatusOr<json::Content> get_users(Call& call) {
  return read_accounts(call, "user", {{"default_account", "DefaultAccount"}});
}

absl::StatusOr<json::Content> get_clusters(Call& call) {
  return read_accounts(call, "cluster", {});
}

absl::StatusOr<json::Content> get_resources(Call& call) {
  ASSIGN_OR_RETURN(const auto policies, read_policies(call));
  ASSIGN_OR_RETURN(const auto hosts, cli::read_possible_hosts(call.session()));
  return shown_resources_content({}, hosts, policies, call.version());
}

}  // namespace xce::slurm::rest
