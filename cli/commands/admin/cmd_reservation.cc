// xce reservation create|list|delete: hosts that are kept for some users and queues for a time.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/commands.h"
#include "frontend/text/when.h"
#include "libxce/base/status_macros.h"
#include "libxce/model/host_names.h"

namespace xce::cli {
namespace {

struct ReservationOptions {
  Reservation reservation;  // but for its window
  std::string start = "now", end, duration;
  bool quiet = false;
};

absl::StatusOr<std::vector<std::string>> parse_hosts(const std::string& text) {
  constexpr size_t kMost = 10001;  // more than a reservation may have
  ASSIGN_OR_RETURN(const HostNames names, HostNames::parse(text));
  return names.expand(kMost);
}

absl::Status read_window(const ReservationOptions& options, int64_t now_ms, Reservation* to) {
  ASSIGN_OR_RETURN(const auto start, parse_ahead(options.start, now_ms));
  to->start_ms = options.start == "now" ? 0 : start;
  if (options.end.empty() == options.duration.empty())
    return absl::InvalidArgumentError("specify either --end or --duration");
  if (!options.end.empty()) {
    ASSIGN_OR_RETURN(const auto end, parse_ahead(options.end, now_ms));
    to->end_ms = end;
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const auto duration_s, parse_duration_s(options.duration));
  to->end_ms = start + int64_t{duration_s} * 1000;
  return absl::OkStatus();
}

absl::StatusOr<int> run_create(const Context& context, const ReservationOptions& options) {
  Reservation reservation = options.reservation;
  const std::string& name = reservation.name;
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto now_ms, session->now_ms());
  RETURN_IF_ERROR(read_window(options, now_ms, &reservation));
  RETURN_IF_ERROR(session
                      ->write("cannot create reservation " + name,
                              ReservationControl{ReservationAction::kCreate, reservation})
                      .status());
  if (context.json)
    print_json(Json{{"reservations", std::vector<std::string>{name}}});
  else if (!options.quiet)
    print(absl::StrCat("Created reservation ", name, "\n"));
  return kOk;
}

struct DeleteOptions {
  std::vector<std::string> names;
  bool quiet = false;
};

absl::StatusOr<int> run_delete(const Context& context, const DeleteOptions& options) {
  return change_each(
      context, "reservations", options.names, options.quiet, [](const std::string& name) -> Change {
        ReservationControl control{ReservationAction::kRemove, {}};
        control.reservation.name = name;
        return {control, "delete reservation " + name, "Deleted reservation " + name};
      });
}

// "ann,bob, queue lab, account physics".
std::string for_words(const Reservation& reservation) {
  std::string out = absl::StrJoin(reservation.users, ",");
  const auto add = [&out](const char* what, const std::vector<std::string>& names) {
    if (!names.empty())
      absl::StrAppend(&out, out.empty() ? "" : ", ", what, names.size() == 1 ? " " : "s ",
                      absl::StrJoin(names, ","));
  };
  add("queue", reservation.queues);
  add("account", reservation.accounts);
  return out;
}

absl::StatusOr<int> run_list(const Context& context, const std::string& name) {
  const auto read = [&name](xcecli_ctx_t ctx, std::vector<Reservation>* out) {
    const int rc = client::reservations(ctx, out);
    const auto is_other = [&name](const Reservation& r) { return !name.empty() && r.name != name; };
    out->erase(std::remove_if(out->begin(), out->end(), is_other), out->end());
    return rc;
  };
  return show_list<Reservation>(context, "reservations", read,
                                {{"RESERVATION", Align::kLeft, 30},
                                 {"HOSTS", Align::kLeft, 30},
                                 {"CPUS", Align::kRight},
                                 {"FROM"},
                                 {"UNTIL"},
                                 {"FOR", Align::kLeft, 30},
                                 {"COMMENT", Align::kLeft, 30}},
                                [](const Reservation& r) -> std::vector<Cell> {
                                  return {r.name,
                                          absl::StrJoin(r.hosts, ","),
                                          r.cpus == 0 ? "all" : absl::StrCat(r.cpus),
                                          local_time(r.start_ms),
                                          local_time(r.end_ms),
                                          for_words(r),
                                          r.comment};
                                },
                                name.empty() ? "" : "no reservation has this name");
}

}  // namespace

void register_reservations(Registry* registry) {
  Command& reservation = registry->add(
      "reservation", "manage reservations: create, list, delete",
      "  xce reservation create exam --hosts n1,n2 --start '2026-12-01 09:00' --duration 2h "
      "--users ann\n"
      "  xce reservation list");
  reservation.app->require_subcommand(1);
  auto [create, made] = registry->add_with<ReservationOptions>(
      "create", "reserve hosts, or some of their CPUs (root only)",
      "  xce reservation create lab --hosts n1 --cpus 8 --duration 1d --queues lab", run_create,
      reservation.app);
  CLI::App* app = create.app;
  Reservation& what = made.reservation;
  app->add_option("NAME", what.name, "the reservation")->required();
  add_parsed(app, "--hosts", &what.hosts, parse_hosts, "hosts to reserve, such as n[1-4],m1",
             "LIST")
      ->required();
  add_parsed(app, "--cpus", &what.cpus, number<uint32_t>(1, UINT32_MAX),
             "CPUs to reserve per host (default: whole hosts)", "N");
  app->add_option("--start", made.start,
                  "start time, such as now, +2h, 14:30 or '2026-12-01 09:00'")
      ->type_name("TIME")
      ->capture_default_str();
  app->add_option("--end", made.end, "end time, in the same formats as --start")->type_name("TIME");
  app->add_option("--duration", made.duration,
                  "length of the reservation, such as 90m, 2h or 3d (instead of --end)")
      ->type_name("TIME");
  add_parsed(app, "--users", &what.users, parse_names, "users who may use the reservation", "LIST");
  add_parsed(app, "--queues", &what.queues, parse_names,
             "queues whose jobs may use the reservation", "LIST");
  add_parsed(app, "--accounts", &what.accounts, parse_names,
             "accounts whose jobs may use the reservation", "LIST");
  app->add_option("--comment", what.comment, "a note to keep with the reservation")
      ->type_name("TEXT");
  app->add_flag("--quiet", made.quiet, "print nothing");

  auto [list, name] =
      registry->add_with<std::string>("list", "list current and future reservations",
                                      "  xce reservation list", run_list, reservation.app);
  list.app->add_option("NAME", name, "show only the reservation with this name");

  auto [remove, gone] = registry->add_with<DeleteOptions>(
      "delete", "delete reservations (root only)", "  xce reservation delete exam", run_delete,
      reservation.app);
  remove.app->add_option("NAME", gone.names, "reservations")->required();
  remove.app->add_flag("--quiet", gone.quiet, "print nothing");
}

}  // namespace xce::cli
