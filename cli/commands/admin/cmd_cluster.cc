// xce hosts, drain, undrain, cluster: the machines rather than the jobs.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "cli/commands/admin/host_details.h"
#include "cli/commands/admin/host_history.h"
#include "cli/commands/admin/host_maintenance.h"
#include "cli/commands/admin/maintenance_windows.h"
#include "cli/commands/setup/host_notice.h"
#include "frontend/session/unstarted_hosts.h"
#include "frontend/text/labels.h"
#include "common/base/host_port.h"
#include "common/base/status_macros.h"
#include "common/base/trail.h"
#include "model/text/words.h"
#include "frontend/review/review.h"

namespace xce::cli {
namespace {

constexpr int kStatusMs = 5000;  // until 'xce cluster status' asks each controller by itself
constexpr int kProbeMs = 500;    // for each controller, when none serves

// Raft's words in those of the rest of XCE.
std::string role_word(const std::string& role) {
  return role == "leader" ? "primary" : role == "follower" ? "standby" : role;
}

Table host_limits_table(const std::vector<Host>& hosts) {
  Table table({{"HOST", Align::kLeft, 40}, {"MEMORY"}, {"PROCESSES"}, {"CPUS"}, {"GPUS"}, {"TMP"}});
  const auto method = [](const std::string& name) { return name.empty() ? "unknown" : name; };
  for (const Host& host : hosts) {
    const Enforcement& enforces = host.attrs.enforces;
    table.add_row({host.attrs.name, method(enforces.memory), method(enforces.processes),
                   method(enforces.cpus), method(enforces.gpus), method(enforces.tmp)});
  }
  return table;
}

Table hosts_table(const std::vector<Host>& hosts, const std::vector<Reservation>& maintenance) {
  Table table({{"HOST", Align::kLeft, 40},
               {"STATE"},
               {"POOL"},
               {"CPUS", Align::kRight},
               {"MEMORY", Align::kRight},
               {"GRES"},
               {"FEATURES", Align::kLeft, 30, 2},
               {"LOCATION", Align::kLeft, 0, 3},
               {"JOBS", Align::kRight, 0, 1},
               {"REASON"}});
  const bool with_author = terminal_width() != 0;  // scripts read the reason as it was given
  for (const Host& host : hosts) {
    std::string reason = host_reason_words(host, with_author);
    // Scripts take any reason for a sign of trouble.
    const std::string window = maintenance_words(maintenance, host.attrs.name);
    if (!window.empty() && terminal_width() != 0)
      absl::StrAppend(&reason, reason.empty() ? "" : "; ", window);
    std::vector<Cell> row = {
        host.attrs.name,
        Cell(host_state_word(host), colour_of(host)),
        host.instance_of_pool->pool,
        absl::StrCat(host.used_cpus, "/", host.attrs.cpus),
        absl::StrCat(memory_words(host.used_memory_mb), "/", memory_words(host.attrs.memory_mb)),
        host.attrs.gres.empty() ? "-" : gres_use_words(host),
        absl::StrJoin(host.attrs.features, ","),
        host.location,
        absl::StrCat(host.running_jobs),
        reason};
    table.add_row(std::move(row));
  }
  table.remove_if_empty("POOL");
  table.remove_if_empty("LOCATION");
  // Scripts find the other columns in their places. On a terminal, the reason is last, to wrap.
  if (terminal_width() == 0)
    for (const char* title : {"LOCATION", "POOL"}) table.move_to_end(title);
  return table;
}

struct HostListOptions {
  bool limits = false;
};

absl::StatusOr<int> run_hosts(const Context& context, const HostListOptions& options) {
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto hosts,
                   session->read<std::vector<Host>>("cannot list hosts", client::hosts));
  if (context.json) {
    Json list = Json::array();
    for (const Host& host : hosts) list.push_back(json_of(host));
    print_json(Json{{"hosts", list}});
    return kOk;
  }
  const Table table =
      options.limits ? host_limits_table(hosts) : hosts_table(hosts, read_maintenance(*session));
  print(table.render(terminal_width(), use_colour()));
  if (!hosts.empty()) return kOk;
  complain(read_possible_hosts(*session).value_or(hosts).empty()
               ? "no host has joined yet; start the worker (xcecd) on a machine"
               : "no host is running; the pools start hosts on demand: see 'xce pools'");
  return kOk;
}

struct HostOptions {
  std::vector<std::string> names;
  std::string reason;
  bool lost = false, wait = false;
  int64_t timeout_ms = 0;  // of the wait; 0: none
};

// Whether the worker of this host may be running, and would join again after its removal.
bool may_join_again(Session& session, const std::string& name) {
  const auto hosts = session.read<std::vector<Host>>("", client::hosts);
  return hosts.ok() && std::any_of(hosts->begin(), hosts->end(), [&name](const Host& host) {
           return host.attrs.name == name && host.state < HostState::kUnreachable &&
                  host.instance_of_pool.empty();
         });
}

absl::StatusOr<int> control_hosts(const Context& context, HostAction action,
                                  const HostOptions& options) {
  const auto change = [&](const std::string& name) -> Change {
    const Op op = HostControl{action, name, options.reason};
    switch (action) {
      case HostAction::kDrain:
        return {op, "drain " + name,
                absl::StrCat("Draining ", name,
                             ": no new jobs start there, and running jobs continue")};
      case HostAction::kResume:
        return {op, "undrain " + name, absl::StrCat("Undrained ", name, ": jobs may start there")};
      case HostAction::kFenced:
        return {
            op, "mark " + name + " as fenced",
            absl::StrCat("Marked ", name, " as fenced: its jobs will end or restart elsewhere")};
      default:
        return {op, "remove " + name,
                absl::StrCat("Removed ", name,
                             options.lost ? ": its jobs are requeued or end as LOST" : "")};
    }
  };
  std::vector<std::string> names = options.names;
  if (action == HostAction::kDrain || action == HostAction::kResume) {
    ASSIGN_OR_RETURN(names, expand_host_lists(options.names));
  }
  ASSIGN_OR_RETURN(const auto session, Session::open(context.connection));
  const bool returns = action == HostAction::kRemove && may_join_again(*session, names.front());
  const HostReview review(*session, names);
  RETURN_IF_ERROR(change_each(context, *session, "hosts", names, false, change).status());
  review.report();
  if (returns) {
    complain(absl::StrCat("warning: if the worker of ", names.front(),
                          " is still running, the host joins again; in that case, drain it, stop "
                          "the worker, and remove it again"));
  }
  if (!options.wait) return kOk;
  return wait_until_empty(context, *session, names, options.timeout_ms);
}

std::string status_text(const ClusterStatus& s, int64_t now_ms) {
  std::string out;
  const bool colour = use_colour();
  if (s.leader_id == 0) {
    absl::StrAppend(&out, "Primary    ", paint("none", Colour::kRed, colour), "\n");
  } else {
    absl::StrAppend(&out, "Primary    controller ", s.leader_id, ", term ", s.term,
                    s.ready ? "" : " (not ready yet)", "\n");
  }
  absl::StrAppend(&out, "Log        commit ", s.commit, ", applied ", s.applied, ", last ",
                  s.last_index, "\n");
  if (s.last_election_ms != 0) {
    absl::StrAppend(&out, "Elected    ", relative_time(now_ms, s.last_election_ms), ", in ",
                    long_duration(s.last_election_took_ms), "\n");
  }
  absl::StrAppend(&out, "Jobs       ", s.jobs_pending, " pending, ", s.jobs_running, " running, ",
                  s.jobs_finished, " ended\n");
  const std::string scheduler = printable(s.scheduler);
  absl::StrAppend(
      &out, "Scheduler  ",
      scheduler.empty()
          ? paint("none; no jobs will start until xce_scheduler is running", Colour::kRed, colour)
          : scheduler,
      "\n");
  absl::StrAppend(&out, "Version    ", printable(s.version), "\n");
  const std::string trouble = printable(s.disk);
  absl::StrAppend(&out, trouble == "ok" ? "Disk       " : "Trouble    ", trouble, "\n\n");
  Table table({{"CONTROLLER"},
               {"ADDRESS"},
               {"ROLE"},
               {"CONNECTED"},
               {"MATCH", Align::kRight, 0, 1},
               {"BEHIND", Align::kRight},
               {"LAST CONTACT"},
               {"RELEASE"}});
  for (const NodeStatus& node : s.nodes) {
    const bool self = node.id == s.node_id;
    const bool up = self || node.connected;
    const uint64_t match = self ? s.last_index : node.match_index;
    table.add_row({absl::StrCat(node.id), address_text(node.host, node.port),
                   role_word(node.id == s.leader_id ? "leader" : node.role),
                   Cell(up ? "yes" : "no", up ? Colour::kGreen : Colour::kRed), absl::StrCat(match),
                   absl::StrCat(s.last_index > match ? s.last_index - match : 0),
                   self                       ? std::string("-")
                   : node.last_contact_ms < 0 ? std::string("never")
                                              : long_duration(node.last_contact_ms) + " ago",
                   printable(node.release)});
  }
  return out + table.render(terminal_width(), colour);
}

// What a controller is doing, from the class of libxce's last attempt on it.
std::string condition_of(const std::string& trail) {
  const std::vector<TrailEntry> attempts = parse_trail(trail);
  if (attempts.empty()) return "unreachable";
  const std::string& name = attempts.back().outcome;
  if (name == "ECONNREFUSED") return "not running: connection refused";
  if (name == "EHOSTUNREACH" || name == "ENETUNREACH")
    return "unreachable: unknown host name, or no route to the host";
  if (name == "ECONNRESET") return "closes connections immediately; check its log";
  if (name == "E_XCE_NOMASTER") return "running, but has found no primary";
  if (name == "E_XCE_NOT_READY") return "running, waiting for an election or catching up";
  if (name == "E_XCE_STANDBY" || name == "E_XCE_REDIRECT") return "running as a standby";
  if (name == "ETIMEDOUT") return "does not answer: may be paused, overloaded or disconnected";
  return name;
}

// The same in its own words.
std::string condition_of(const ClusterStatus& s) {
  if (s.leader_id == s.node_id)
    return s.ready ? "primary" : "running, elected as primary but not ready yet";
  if (s.leader_id != 0) return "running as a standby";
  const std::string role = printable(s.role);
  if (role == "unknown")
    return printable(s.disk) == "ok" ? "running, still starting" : "not serving requests";
  return role == "candidate" ? "running, waiting for an election to finish"
                             : "running, but has found no primary";
}

// Asks each controller by itself: is it there, what is it doing, and what is its fault?
std::string each_controller(const Connection& connection, const std::vector<std::string>& addresses,
                            bool only_faults, bool* found_primary = nullptr) {
  Table table({{"ADDRESS"}, {"CONDITION"}});
  std::string troubles;
  for (const std::string& address : addresses) {
    Connection alone = connection;
    alone.masters.text = address;
    alone.deadline_ms = std::min(connection.deadline_ms, kProbeMs);
    alone.notice = false;
    alone.any_controller = true;
    const auto session = Session::open(alone);
    ClusterStatus status;
    if (session.ok() && client::cluster_status((*session)->ctx(), &status) >= 0) {
      if (found_primary != nullptr && status.ready && status.node_id == status.leader_id)
        *found_primary = true;
      if (only_faults && status.node_id == status.leader_id) continue;  // it has sent us there
      const std::string trouble = printable(status.disk);
      if (trouble != "ok") absl::StrAppend(&troubles, "\n", address, ": ", trouble, "\n");
      table.add_row({address, Cell(condition_of(status), status.ready      ? Colour::kGreen
                                                         : trouble == "ok" ? Colour::kYellow
                                                                           : Colour::kRed)});
      continue;
    }
    xce_error_t last{};
    xcecli_last_error(&last);
    const std::string condition = condition_of(last.trail);
    if (only_faults) absl::StrAppend(&troubles, "\n", address, ": ", condition, "\n");
    table.add_row({address, Cell(condition, condition.rfind("running", 0) == 0 ? Colour::kYellow
                                                                               : Colour::kRed)});
  }
  return only_faults ? troubles : table.render(terminal_width(), use_colour()) + troubles;
}

absl::StatusOr<int> run_status(const Context& context) {
  Connection connection = context.connection;
  // The operator wants to know what is wrong now; an election is over by then.
  if (!connection.deadline_given) connection.deadline_ms = kStatusMs;
  auto session = Session::open(connection);
  absl::Status failure = session.status();
  if (session.ok()) {
    const auto status =
        (*session)->read<ClusterStatus>("cannot get the cluster's status", client::cluster_status);
    failure = status.status();
    if (status.ok()) {
      if (context.json) {
        print_json(json_of(*status));
        return kOk;
      }
      ASSIGN_OR_RETURN(const auto now, (*session)->now_ms());
      print(status_text(*status, now));
      std::vector<std::string> others;
      for (const NodeStatus& node : status->nodes)
        if (node.id != status->node_id) others.push_back(address_text(node.host, node.port));
      print(each_controller(connection, others, true));
      return kOk;
    }
  }
  if (!absl::IsUnavailable(failure) || failure == no_cluster_error()) return failure;
  bool found_primary = false;
  const std::string conditions =
      each_controller(connection, split_commas(connection.masters.text), false, &found_primary);
  if (!context.json) print(conditions);
  if (found_primary)
    return absl::UnavailableError(
        "the request timed out, but the primary is responding now; run this command again");
  return absl::UnavailableError(
      "there is no primary now; a majority of the controllers must be running and connected. If "
      "most of their disks are lost, see docs/admin/backup.md");
}

absl::StatusOr<int> run_transfer(const Context& context, uint64_t to) {
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  const auto rc = session->call("cannot transfer the primary role", [&](xcecli_ctx_t ctx) {
    return client::change_members(ctx, {MemberControl::kTransfer, to, "", 0});
  });
  if (!rc.ok()) return rc.status();
  // Who it is now is only news: the hand-over itself has succeeded.
  const auto status =
      session->read<ClusterStatus>("cannot find the primary", client::cluster_status);
  const uint64_t leader = status.ok() ? status->leader_id : to;
  if (context.json) {
    print_json(Json{{"leader_id", leader}, {"term", status.ok() ? status->term : 0}});
  } else if (leader == 0) {
    print("Transferred the primary role\n");
  } else {
    print(absl::StrCat("Transferred the primary role: controller ", leader, " is the primary",
                       status.ok() ? absl::StrCat(", term ", status->term) : "", "\n"));
  }
  return kOk;
}

}  // namespace

void register_cluster(Registry* registry) {
  auto [hosts, listing] = registry->add_with<HostListOptions>(
      "hosts", "list the hosts that run jobs",
      "  xce hosts\n  xce hosts --limits\n  xce hosts --output json", run_hosts);
  hosts.app->add_flag("--limits", listing.limits,
                      "show how each host enforces jobs' resource limits");
  const auto control = [](HostAction action) {
    return [action](const Context& context, const HostOptions& options) {
      return control_hosts(context, action, options);
    };
  };
  auto [drain, drained] = registry->add_with<HostOptions>(
      "drain", "stop starting jobs on hosts; running jobs continue",
      "  xce drain n1 --reason 'new disk'\n  xce drain 'n[1-4]' --wait --timeout 2h",
      control(HostAction::kDrain));
  drain.app->add_option("HOST", drained.names, "hosts to drain")->required();
  drain.app->add_option("--reason", drained.reason, "reason to show to other users")
      ->type_name("TEXT");
  CLI::Option* const wait =
      drain.app->add_flag("--wait", drained.wait, "wait until the hosts have no jobs");
  add_parsed(drain.app, "--timeout", &drained.timeout_ms, parse_duration_ms,
             "exit with 7 after waiting this long; the hosts stay drained", "TIME")
      ->needs(wait);
  auto [undrain, back] = registry->add_with<HostOptions>(
      "undrain", "let jobs start on hosts again", "  xce undrain n1", control(HostAction::kResume));
  undrain.app->add_option("HOST", back.names, "hosts to return to service")->required();

  Command& host = registry->add("host", "show or manage a host",
                                "  xce host n1          the same as 'xce host show n1'\n"
                                "  xce host remove n1");
  host.app->require_subcommand(1);
  struct Shown {
    std::string name;
    HostHistoryOptions history;
  };
  const auto show_or_list = [](const Context& context, const Shown& what) {
    if (what.history.wanted) return show_host_history(context, what.name, what.history);
    return what.name.empty() ? run_hosts(context, {}) : show_host(context, what.name);
  };
  auto [show, shown] = registry->add_with<Shown>(
      "show", "show a host's state, resources and jobs",
      "  xce host show n1\n  xce host show 'n[1-4]' --history --since 30d", show_or_list, host.app);
  show.app->add_option("HOST", shown.name, "the host (default: list all hosts)");
  add_host_history_options(show.app, &shown.history);
  const auto forget = [](const Context& context, const HostOptions& options) {
    return control_hosts(context, options.lost ? HostAction::kRemoveLost : HostAction::kRemove,
                         options);
  };
  auto [remove, gone] = registry->add_with<HostOptions>(
      "remove", "remove a host, so that another worker can use its name",
      "  xce host remove n1          remove an idle host\n"
      "  xce host remove n1 --lost   remove a dead host; its jobs are requeued or end as LOST",
      forget, host.app);
  remove.app->add_option("HOST", gone.names, "the host")->required()->expected(1);
  remove.app->add_flag(
      "--lost", gone.lost,
      "remove the host even if it has jobs; make sure first that it is powered off");

  register_host_reboot(registry, host.app);
  register_host_notice(registry, host.app);
  register_host_weight(registry, host.app);

  auto [fenced, off] = registry->add_with<HostOptions>(
      "fenced",
      "confirm that an unreachable host is powered off, so that its jobs can restart at once",
      "  xce host fenced n1", control(HostAction::kFenced), host.app);
  fenced.app->add_option("HOST", off.names, "hosts that you have verified are powered off")
      ->required();

  Command& cluster = registry->add("cluster", "manage the controllers", "  xce cluster status");
  cluster.app->require_subcommand(1);
  registry
      ->add("status", "show the primary and the state of each standby", "  xce cluster status",
            cluster.app)
      .run = run_status;
  auto [transfer, to] = registry->add_with<uint64_t>(
      "transfer", "transfer the primary role without interrupting clients",
      "  xce cluster transfer\n  xce cluster transfer --to 2", run_transfer, cluster.app);
  add_parsed(transfer.app, "--to", &to, number<uint64_t>(1, INT64_MAX),
             "ID of the controller to make primary (default: chosen automatically)", "ID");
  register_members(registry, cluster.app);
  register_slurm_release(registry, cluster.app);
  register_cluster_name(registry, cluster.app);
  register_roles(registry, cluster.app);
}

}  // namespace xce::cli
