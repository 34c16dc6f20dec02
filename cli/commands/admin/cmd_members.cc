// xce cluster add, remove, replace: changing the controllers.
#include <xce/cluster.h>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/commands.h"
#include "cli/commands/backup/cmd_backup.h"
#include "common/base/status_macros.h"

namespace xce::cli {
namespace {

constexpr int kChangeMs = 120000;

absl::Status bad_controller(const std::string& text) {
  return absl::InvalidArgumentError(
      absl::StrCat("'", text, "' is not in the form ID=HOST:PORT, such as 4=node4.example:9990"));
}

// "4=host:port", "4=[v6]:port"; "4" where the address may be left out.
absl::StatusOr<MemberControl> parse_controller(const std::string& text, bool address_needed) {
  const bool bare = !address_needed && text.find('=') == std::string::npos;
  xce_cluster_config_t list{};
  if (!bare &&
      (xce_parse_peers(text.c_str(), &list, nullptr, 0) != 0 || list.candidates_count != 1))
    return bad_controller(text);
  const xce_candidate_t& given = list.candidates[0];
  MemberControl out;
  if (!absl::SimpleAtoi(bare ? text : std::string(given.name), &out.node_id) || out.node_id == 0) {
    if (!bare) return bad_controller(text);
    return absl::InvalidArgumentError(absl::StrCat(
        "'", text, "' is not a controller's ID, which is a number; see 'xce cluster status'"));
  }
  out.host = given.host;
  out.port = given.port;
  return out;
}

// Fills in where the controller is, by the members that the cluster knows; empty: it is none.
absl::Status look_up(Session& session, MemberControl* controller) {
  ASSIGN_OR_RETURN(const auto status,
                   session.read<ClusterStatus>("cannot get the addresses of the controllers",
                                               client::cluster_status));
  for (const NodeStatus& node : status.nodes) {
    if (node.id != controller->node_id) continue;
    controller->host = node.host;
    controller->port = node.port;
  }
  return absl::OkStatus();
}

absl::StatusOr<int> run_change(const Context& context, MemberControl::Action action,
                               const std::string& text) {
  ASSIGN_OR_RETURN(auto controller, parse_controller(text, action == MemberControl::kAdd));
  controller.action = action;
  if (action == MemberControl::kRemove && !controller.host.empty())
    return absl::InvalidArgumentError(
        "specify only the ID of the controller to remove, without an address");
  Connection connection = context.connection;
  if (!connection.deadline_given) connection.deadline_ms = kChangeMs;
  connection.notice = false;  // a change takes long although there is a primary
  ASSIGN_OR_RETURN(auto session, Session::open(connection));
  if (action == MemberControl::kReplace && controller.host.empty()) {
    RETURN_IF_ERROR(look_up(*session, &controller));
  }
  const uint64_t id = controller.node_id;
  const char* const verb = action == MemberControl::kAdd      ? "add"
                           : action == MemberControl::kRemove ? "remove"
                                                              : "replace";
  int rc = 0;
  const auto change = [&](xcecli_ctx_t ctx) {
    return rc = client::change_members(ctx, controller);
  };
  const absl::Status status =
      session->call(absl::StrCat("cannot ", verb, " controller ", id), change).status();
  // Here BUSY means that the change is still in progress, which is exit code 1.
  if (rc == -E_XCE_BUSY) return absl::ResourceExhaustedError(status.message());
  RETURN_IF_ERROR(status);
  if (context.json) {
    print_json(Json{{"id", id}, {"action", verb}});
  } else if (action == MemberControl::kRemove) {
    print(absl::StrCat(
        "Removed controller ", id,
        ". You can now stop it and remove its address from XCE_MASTERS and --peers\n"));
  } else {
    print(absl::StrCat(action == MemberControl::kAdd ? "Added" : "Replaced", " controller ", id,
                       ": it has caught up and can vote\n"));
  }
  return kOk;
}

}  // namespace

void register_members(Registry* registry, CLI::App* cluster) {
  const auto change = [&](const char* name, const char* help, const char* examples,
                          const char* operand, const char* about, MemberControl::Action action) {
    const auto run = [action](const Context& context, const std::string& controller) {
      return run_change(context, action, controller);
    };
    auto [command, controller] =
        registry->add_with<std::string>(name, help, examples, run, cluster);
    command.app->add_option(operand, controller, about)->required();
  };
  change("add", "add a controller that was started with --join",
         "  xce cluster add 4=node4.example:9990", "CONTROLLER",
         "the new controller, as ID=HOST:PORT", MemberControl::kAdd);
  change("remove", "remove a controller; if it is the primary, another takes over first",
         "  xce cluster remove 4", "ID", "ID of the controller", MemberControl::kRemove);
  change("replace", "re-add a controller that was restarted with an empty data directory",
         "  xce cluster replace 2\n  xce cluster replace 2=newhost.example:9990", "CONTROLLER",
         "its ID, or ID=HOST:PORT if its address has changed", MemberControl::kReplace);
  register_backup(registry, cluster);
}

}  // namespace xce::cli
