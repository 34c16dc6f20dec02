// xce reservation create|modify|list|delete.
#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/commands.h"
#include "cli/commands/admin/maintenance_windows.h"
#include "cli/commands/settings/add_settings.h"
#include "common/base/status_macros.h"
#include "common/calendar/zone_files.h"
#include "frontend/review/review.h"
#include "libxce/client/listed_reservations.h"
#include "model/codes/rules.h"
#include "model/text/time_limit.h"
#include "model/text/when.h"
#include "model/types/reservation.h"

namespace xce::cli {
namespace {

struct ReservationOptions {
  std::string name;
  GivenOptions given;
  std::string start, end, duration;
  bool quiet = false;
};

// The settings that were given, but for the window.
absl::StatusOr<ReservationControl> given_settings(const ReservationOptions& options,
                                                  ReservationAction action) {
  ReservationControl control{action, {}};
  control.reservation.name = options.name;
  ASSIGN_OR_RETURN(control.mask, apply_options(options.given, settings_of(&control.reservation)));
  std::string& zone = control.reservation.time_zone;
  const std::optional<std::string> rule = zone_rule_of(zone);
  if (!rule) return absl::InvalidArgumentError(code::kInvalidTimeZone(zone).text());
  zone = *rule;
  return control;
}

// A new start alone keeps the length.
absl::Status read_window(const ReservationOptions& options, int64_t now_ms, Reservation* to) {
  if (!options.end.empty() && !options.duration.empty())
    return absl::InvalidArgumentError("specify either --end or --duration");
  if (!options.start.empty()) {
    ASSIGN_OR_RETURN(const int64_t start_ms, parse_ahead(options.start, now_ms));
    to->end_ms += start_ms - to->start_ms;
    to->start_ms = start_ms;
  }
  if (!options.end.empty()) {
    ASSIGN_OR_RETURN(to->end_ms, parse_ahead(options.end, now_ms));
  } else if (!options.duration.empty()) {
    ASSIGN_OR_RETURN(const auto duration_s, parse_time_limit(options.duration));
    to->end_ms = to->start_ms + int64_t{duration_s} * 1000;
  }
  const bool sets_days = !options.start.empty() || has_option(options.given, "--repeat");
  if (sets_days && Timetable(*to).repeats() && to->time_zone.empty() &&
      !has_option(options.given, "--time-zone"))
    to->time_zone = local_zone_rule();
  return absl::OkStatus();
}

absl::StatusOr<int> run_create(const Context& context, const ReservationOptions& options) {
  ASSIGN_OR_RETURN(auto given, given_settings(options, ReservationAction::kCreate));
  Reservation& reservation = given.reservation;
  const std::string& name = reservation.name;
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  ASSIGN_OR_RETURN(const auto now_ms, session->now_ms());
  if (options.end.empty() && options.duration.empty())
    return absl::InvalidArgumentError("specify either --end or --duration");
  if (reservation.hosts.empty() && !reservation.all_hosts && reservation.host_count == 0)
    return absl::InvalidArgumentError("specify either --hosts or --all-hosts, or a --host-count");
  reservation.start_ms = now_ms;
  RETURN_IF_ERROR(read_window(options, now_ms, &reservation));
  if (reservation.start_ms == now_ms) reservation.start_ms = 0;
  const SettingsReview review(*session, options.quiet);
  RETURN_IF_ERROR(session
                      ->write("cannot create reservation " + name,
                              ReservationControl{ReservationAction::kCreate, reservation})
                      .status());
  if (context.json)
    print_json(Json{{"reservations", std::vector<std::string>{name}}});
  else if (!options.quiet)
    print(absl::StrCat("Created reservation ", name, "\n"));
  review.report();
  if (reservation.maintenance && !options.quiet) warn_of_jobs_in_maintenance(*session, name);
  return kOk;
}

absl::StatusOr<int> run_modify_reservation(const Context& context,
                                           const ReservationOptions& options) {
  ASSIGN_OR_RETURN(auto control, given_settings(options, ReservationAction::kUpdate));
  const std::string& name = options.name;
  const bool sets_times = !options.start.empty() || !options.end.empty() ||
                          !options.duration.empty() ||
                          (control.mask & bit_of(ReservationChange::repeat)) != 0;
  if (control.mask == 0 && !sets_times)
    return absl::InvalidArgumentError("specify at least one setting to change");
  ASSIGN_OR_RETURN(auto session, Session::open(context.connection));
  if (sets_times) {
    ASSIGN_OR_RETURN(const auto now_ms, session->now_ms());
    ASSIGN_OR_RETURN(const auto all, session->read<std::vector<Reservation>>(
                                         "cannot list reservations", client::reservations));
    for (const Reservation& stored : all) {
      if (stored.name != name) continue;
      const Reservation old = at_occurrence(stored, now_ms);
      control.reservation = updated_reservation(old, control, now_ms);
      RETURN_IF_ERROR(read_window(options, now_ms, &control.reservation));
      control.mask = reservation_changes(old, control.reservation);
    }
  }
  const auto change = [&](const std::string&) -> Change {
    return {control, "modify reservation " + name, "Modified reservation " + name};
  };
  const SettingsReview review(*session, options.quiet);
  ASSIGN_OR_RETURN(const int code,
                   change_each(context, *session, "reservations", {name}, options.quiet, change));
  review.report();
  if (!options.quiet) warn_of_jobs_in_maintenance(*session, name);
  return code;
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

// "ann,bob, account physics, queue lab".
std::string for_words(const Reservation& reservation) {
  std::string out = absl::StrJoin(reservation.users, ",");
  const auto add = [&out](const char* what, const std::vector<std::string>& names) {
    if (!names.empty())
      absl::StrAppend(&out, out.empty() ? "" : ", ", what, names.size() == 1 ? " " : "s ",
                      absl::StrJoin(names, ","));
  };
  add(reservation.user_and_account ? "only in account" : "account", reservation.accounts);
  add("queue", reservation.queues);
  add("not user", reservation.denied_users);
  add("not account", reservation.denied_accounts);
  return out;
}

std::string option_words(const Reservation& reservation) {
  std::vector<std::string> words;
  if (reservation.maintenance) words.emplace_back("maintenance");
  if (reservation.overlap) words.emplace_back("overlap");
  if (reservation.host_count != 0) words.emplace_back("replaces-hosts");
  if (reservation.repeat != Repetition::kNone) words.emplace_back(name_of(reservation.repeat));
  return absl::StrJoin(words, ",");
}

absl::StatusOr<int> run_list(const Context& context, const std::string& name) {
  const auto read = [&name](xcecli_ctx_t ctx, std::vector<Reservation>* out) {
    const int rc = client::listed_reservations(ctx, out);
    const auto is_other = [&name](const Reservation& r) { return !name.empty() && r.name != name; };
    out->erase(std::remove_if(out->begin(), out->end(), is_other), out->end());
    return rc;
  };
  return show_list<Reservation>(
      context, "reservations", read,
      {{"RESERVATION", Align::kLeft, 30},
       {"HOSTS", Align::kLeft, 30},
       {"CPUS", Align::kRight},
       {"FROM"},
       {"UNTIL"},
       {"FOR", Align::kLeft, 30},
       {"COMMENT", Align::kLeft, 30},
       {"OPTIONS"}},
      [](const Reservation& r) -> std::vector<Cell> {
        const Occurrence next = Timetable(r).next(absl::ToUnixMillis(absl::Now()));
        return {r.name,
                r.all_hosts ? "all" : absl::StrJoin(r.hosts, ","),
                r.cpus == 0 ? "all" : absl::StrCat(r.cpus),
                local_time(next.start_ms),
                local_time(next.end_ms),
                for_words(r),
                r.comment,
                option_words(r)};
      },
      name.empty() ? "" : "no reservation has this name", "OPTIONS");
}

void add_reservation_options(CLI::App* app, ReservationOptions* options) {
  app->add_option("NAME", options->name, "the reservation")->required();
  app->add_option("--start", options->start,
                  "start time, such as now, +2h, 14:30 or '2026-12-01 09:00'")
      ->type_name("TIME");
  app->add_option("--end", options->end, "end time, in the same formats as --start")
      ->type_name("TIME");
  app->add_option("--duration", options->duration,
                  "length of the reservation, such as 90m, 2h or 3d (instead of --end)")
      ->type_name("TIME");
  add_settings<Reservation>(app, &options->given);
  app->add_flag("--quiet", options->quiet, "print nothing");
}

}  // namespace

void register_reservations(Registry* registry) {
  Command& reservation = registry->add(
      "reservation", "manage reservations: create, modify, list, delete",
      "  xce reservation create exam --hosts n1,n2 --start '2026-12-01 09:00' --duration 2h "
      "--users ann\n"
      "  xce reservation list");
  reservation.app->require_subcommand(1);
  auto [create, made] = registry->add_with<ReservationOptions>(
      "create", "reserve hosts, or some of their CPUs (operators and administrators)",
      "  xce reservation create lab --hosts n1 --cpus 8 --duration 1d --queues lab", run_create,
      reservation.app);
  add_reservation_options(create.app, &made);

  auto [modify, changed] = registry->add_with<ReservationOptions>(
      "modify", "change the given settings of a reservation (operators and administrators)",
      "  xce reservation modify exam --duration 3h", run_modify_reservation, reservation.app);
  add_reservation_options(modify.app, &changed);

  auto [list, name] =
      registry->add_with<std::string>("list", "list current and future reservations",
                                      "  xce reservation list", run_list, reservation.app);
  list.app->add_option("NAME", name, "show only the reservation with this name");

  auto [remove, gone] = registry->add_with<DeleteOptions>(
      "delete", "delete reservations (operators and administrators)", "  xce reservation delete exam", run_delete,
      reservation.app);
  remove.app->add_option("NAME", gone.names, "reservations")->required();
  remove.app->add_flag("--quiet", gone.quiet, "print nothing");
}

}  // namespace xce::cli
