// xce audit: searches the audit logs of all controllers.
#include <algorithm>
#include <cerrno>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "cli/commands.h"
#include "cli/commands/admin/audit_object.h"
#include "common/base/host_port.h"
#include "libxce/client/audit.h"
#include "model/text/when.h"
#include "model/text/words.h"
#include "xce/errnox.h"

namespace xce::cli {
namespace {

// The search needs no primary, so it does not wait long for one.
constexpr int kAuditDeadlineMs = 5000;

struct AuditSearch {
  AuditQuery query;
  bool only_denied = false;
};

// A text without its quotes, or any other value as JSON. "-" if there is none.
std::string audit_text(const Json& record, const char* key) {
  const auto found = record.find(key);
  if (found == record.end() || found->is_null()) return "-";
  return printable(found->is_string() && *found != "" ? found->get<std::string>()
                                                      : json_text(*found));
}

// The old or the new value of a field. A number of seconds is shown as users type it.
std::string audit_value(const Json& change, const char* key) {
  const auto found = change.find(key);
  const bool is_duration = absl::EndsWith(audit_text(change, "field"), "_s") &&
                           found != change.end() && found->is_number_unsigned();
  return is_duration ? typed_duration(found->get<uint64_t>()) : audit_text(change, key);
}

std::string audit_time(const Json& record) {
  const std::string text = audit_text(record, "time");
  absl::Time time;
  return absl::ParseTime(absl::RFC3339_full, text, &time, nullptr)
             ? local_time(absl::ToUnixMillis(time))
             : text;
}

// The keys that have no column, as "jobs=[17] signal=9".
std::string audit_details(const Json& record) {
  static constexpr std::string_view kNotDetails[] = {
      "time", "index",  "command", "role", "user",      "uid",         "daemon", "from",
      "what", "result", "values",  "why",  "site_role", "more_values", "denied"};
  std::vector<std::string> parts;
  for (auto it = record.begin(); it != record.end(); ++it) {
    if (std::count(std::begin(kNotDetails), std::end(kNotDetails), it.key()) != 0 || it->empty())
      continue;
    parts.push_back(absl::StrCat(printable(it.key()), "=", audit_text(record, it.key().c_str())));
  }
  return absl::StrJoin(parts, " ");
}

void add_audit_rows(const Json& record, Table* table) {
  std::string user = audit_text(record, record.contains("user") ? "user" : "daemon");
  if (record.contains("site_role"))
    absl::StrAppend(&user, " (", audit_text(record, "site_role"), ")");
  const std::string result = audit_text(record, "result");
  table->add_row({audit_time(record), user, audit_text(record, "from"), audit_text(record, "what"),
                  Cell(result, result == "done" ? Colour::kNone : Colour::kRed),
                  audit_details(record)});
  const auto add_line = [table](const std::string& text) {
    table->add_row({"", "", "", "", "", text});
  };
  if (record.contains("why")) add_line(audit_text(record, "why"));
  for (const Json& value : record.value("values", Json::array())) {
    add_line(absl::StrCat(audit_text(value, "object"), ": ", audit_text(value, "field"), " ",
                          audit_value(value, "old"), " -> ", audit_value(value, "new"),
                          value.contains("shortened") ? " (shortened)" : ""));
  }
  if (record.contains("more_values"))
    add_line(absl::StrCat("no values for ", audit_text(record, "more_values"), " more objects"));
}

void print_audit_table(const client::AuditRecords& found) {
  Table table({{"TIME"}, {"USER"}, {"FROM"}, {"WHAT", Align::kLeft, 40}, {"RESULT"}, {"DETAILS"}});
  for (const Json& record : found.records()) add_audit_rows(record, &table);
  print(table.render(0, use_colour()));
  for (const Json& gap : found.gaps()) {
    complain(absl::StrCat("warning: the audit log of controller ", audit_text(gap, "controller"),
                          " has a gap before ", audit_time(gap),
                          gap.contains("user") ? " for user " + audit_text(gap, "user") : "",
                          "; records that only this controller had may be missing"));
  }
}

absl::Status audit_failure(const Session& session, const std::string& what, int rc) {
  if (rc == -E_XCE_NOT_READY) return absl::UnavailableError(what + " did not answer");
  if (rc != -ENXIO) return session.error(what, rc);
  return absl::UnavailableError(
      what + " did not answer: from this machine, that address leads to another controller");
}

absl::StatusOr<int> run_audit(const Context& context, const AuditSearch& search) {
  if (search.query.until_ms != 0 && search.query.until_ms < search.query.since_ms)
    return absl::InvalidArgumentError("--until is before --since");
  Connection connection = context.connection;
  connection.any_controller = true;
  if (!connection.deadline_given) connection.deadline_ms = kAuditDeadlineMs;
  ASSIGN_OR_RETURN(const auto session, Session::open(connection));
  AuditQuery query = search.query;
  ASSIGN_OR_RETURN(query.object, audit_object_of(*session, search.query.object));
  ASSIGN_OR_RETURN(const auto cluster,
                   session->read<ClusterConf>("cannot list the controllers", client::cluster_conf));
  client::AuditRecords found(search.only_denied);
  Json controllers = Json::array();
  std::vector<absl::Status> failures;
  for (const NodeStatus& node : cluster.nodes) {
    bool fits = true;
    const auto take = [&](std::string_view lines) { return fits = found.add(node.id, lines); };
    // A single controller may not know the address at which it is reached.
    const std::string host = cluster.nodes.size() == 1 ? "" : node.host;
    const std::string address = address_text(node.host, node.port);
    const int rc = client::search_audit_log(session->ctx(), node.id, host, node.port, query, take);
    if (!fits) {
      return absl::InvalidArgumentError(
          absl::StrCat("more than ", client::AuditRecords::kMaxBytes >> 20,
                       " MiB of records match; narrow the search with --since, --until, --user or "
                       "--object"));
    }
    controllers.push_back({{"id", node.id}, {"address", address}, {"answered", rc >= 0}});
    if (rc >= 0) continue;
    const std::string what = absl::StrCat("controller ", node.id, " at ", printable(address));
    failures.push_back(audit_failure(*session, what, rc));
    controllers.back()["error"] = std::string(failures.back().message());
  }
  if (!failures.empty() && failures.size() == cluster.nodes.size()) {
    const auto denial = std::find_if(failures.begin(), failures.end(), absl::IsPermissionDenied);
    if (denial != failures.end()) return *denial;
  }
  if (context.json) {
    print_json(Json{{"complete", failures.empty()},
                    {"controllers", controllers},
                    {"gaps", found.gaps()},
                    {"records", found.records()}});
  } else {
    print_audit_table(found);
  }
  for (const absl::Status& failure : failures)
    complain(absl::StrCat("the result is incomplete: ", failure.message()));
  return failures.empty() ? kOk : kNoLeader;
}

absl::StatusOr<int64_t> parse_audit_time(const std::string& text) {
  ASSIGN_OR_RETURN(const int64_t ms, parse_when(text, absl::ToUnixMillis(absl::Now())));
  return std::max<int64_t>(ms, 1);  // 0 would mean no limit
}

}  // namespace

void register_audit(Registry* registry) {
  auto [command, search] = registry->add_with<AuditSearch>(
      "audit", "search the audit logs of all controllers (administrators only)",
      "  xce audit --since 2h\n"
      "  xce audit --user ann --denied\n"
      "  xce audit --object 'account lab'\n"
      "The exit code is 5 if a controller did not answer. See docs/admin/audit.md.",
      run_audit);
  CLI::App* const app = command.app;
  AuditQuery& query = search.query;
  add_parsed(app, "-u,--user", &query.user, parse_text, "only what this user did", "NAME");
  add_parsed(app, "--object", &query.object, parse_text,
             "only records about this, such as 'job 17', 'queue night' or 'account lab'", "OBJECT");
  add_parsed(app, "--since", &query.since_ms, parse_audit_time,
             "only from this time on, such as 2h (ago), yesterday or 2026-11-30", "TIME");
  add_parsed(app, "--until", &query.until_ms, parse_audit_time, "only up to this time", "TIME");
  app->add_flag("--denied", search.only_denied, "only requests that were denied, in whole or part");
}

}  // namespace xce::cli
