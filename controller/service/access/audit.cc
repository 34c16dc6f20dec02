#include "controller/service/access/audit.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/base/json_parse.h"
#include "common/base/utf8.h"
#include "controller/service/access/audit_match.h"
#include "controller/service/access/audit_values.h"
#include "controller/state/tables/denial.h"
#include "model/configuration/records.h"
#include "model/fit/parts.h"
#include "model/json/json.h"

namespace xce::service {
namespace {

constexpr size_t kMaxText = 256;
constexpr size_t kMaxIds = 100;
constexpr size_t kMaxNamedHosts = 1000;
constexpr size_t kMaxJobRanges = 1000;

// An object on one line. By hand, as there are thousands of lines a second.
class Line {
 public:
  Line() { out_.reserve(kMaxText); }
  void add(const char* key, const std::string& text) {
    begin(key);
    const std::string cut = text.size() <= kMaxText ? "" : utf8::cut(text, kMaxText) + "...";
    const std::string& shown = cut.empty() ? text : cut;
    const bool plain = std::all_of(shown.begin(), shown.end(), [](char c) {
      return c >= ' ' && c < 0x7f && c != '"' && c != '\\';
    });
    if (plain)
      absl::StrAppend(&out_, "\"", shown, "\"");
    else
      out_ += json_text(Json(shown));
  }
  void add(const char* key, uint64_t number) {
    begin(key);
    absl::StrAppend(&out_, number);
  }
  void add(const char* key, const std::vector<JobId>& ids, size_t count) {
    begin(key);
    absl::StrAppend(&out_, "[", absl::StrJoin(ids.begin(), ids.begin() + count, ","), "]");
  }
  void add(const char* key, const std::vector<std::string>& texts) {
    begin(key);
    out_ += json_text(Json(texts));
  }
  void add_json(const char* key, const std::string& json) {
    begin(key);
    out_ += json;
  }
  std::string finish() { return std::move(out_) + "}\n"; }

 private:
  void begin(const char* key) { absl::StrAppend(&out_, out_.empty() ? "{\"" : ",\"", key, "\":"); }
  std::string out_;
};

std::string time_text(int64_t ms) {
  // Formatting costs more than the rest of a line, and the lines of an entry share their time.
  thread_local std::pair<int64_t, std::string> last;
  if (last.second.empty() || last.first != ms)
    last = {ms, absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(ms),
                                 absl::UTCTimeZone())};
  return last.second;
}

void add_who(const Identity& who, Line* line) {
  const Bearer& bearer = who.bearer;
  // It has the role and the UID of the API server.
  const bool has_admin_token = who.role == Role::kApiserver && !bearer.empty();
  line->add("role", name_of(who.is_owner ? Role::kUser : who.role));
  if (!who.user.empty()) line->add("user", who.user);
  if (!who.user.empty() && !has_admin_token) line->add("uid", who.uid);
  if (has_admin_token) line->add("site_role", schema_name(SiteRole::kAdministrator));
  for (const auto& [key, text] : {std::pair("portal", &bearer.portal),
                                  {"by_token", &bearer.token_id},
                                  {"by_token_name", &bearer.token_name},
                                  {"by_token_role", &bearer.token_role}}) {
    if (!text->empty()) line->add(key, *text);
  }
  if (!who.name.empty()) line->add("daemon", who.name);  // of a person: the apiserver that asks
  if (!who.address.empty()) line->add("from", who.address);
}

void add_records(const char* key, const char* more_key, const Configuration& records, Line* line) {
  std::vector<std::string> names;
  uint64_t more = 0;
  each_record(records, [&](const auto& record) {
    if (names.size() < kMaxIds)
      names.push_back(utf8::cut(record_key(record), kMaxText));
    else
      ++more;
  });
  line->add(key, names);
  if (more != 0) line->add(more_key, more);
}

// "job 17-26" for each run of IDs. The last range covers all that exceed the limit.
void add_job_ranges(std::vector<JobId> ids, std::vector<std::string>* objects) {
  std::sort(ids.begin(), ids.end());
  for (size_t first = 0, ranges = 1; first < ids.size(); ++ranges) {
    size_t last = ranges == kMaxJobRanges ? ids.size() - 1 : first;
    while (last + 1 < ids.size() && ids[last + 1] - ids[last] <= 1) ++last;
    objects->push_back(absl::StrCat("job ", ids[first], "-", ids[last]));
    first = last + 1;
  }
}

void add_jobs(const std::vector<JobId>& ids, Line* line, std::vector<std::string>* objects) {
  const size_t shown = std::min(ids.size(), kMaxIds);
  line->add("jobs", ids, shown);
  if (shown == ids.size()) return;
  line->add("more_jobs", ids.size() - shown);
  add_job_ranges(ids, objects);
}

std::string user_of(const TokenControl& control, const Identity& who) {
  return control.token.user.empty() ? who.user : control.token.user;
}

// An action that was added without its word must not end the controllers.
template <typename Action, size_t N>
const char* word_of(Action action, const char* const (&words)[N]) {
  return static_cast<size_t>(action) < N ? words[static_cast<size_t>(action)] : "?";
}

// Fills what was done to what; false: it is not worth a line.
struct Deed {
  const Command& command;
  const Result& result;
  Line& line;
  std::vector<std::string>& objects;  // for searches: what the other keys do not name

  bool add_service(const JobSpec& spec) {
    const JobOptions& options = spec.options;
    line.add("what", "define service");
    line.add("name", spec.name);
    objects.push_back("service " + spec.name);
    if (!spec.user.empty() && spec.user != command.who.user) line.add("for", spec.user);
    if (!options.service_users.empty())
      line.add("users", absl::StrJoin(options.service_users, ","));
    if (result.status == 0) line.add("revision", result.count);
    return true;
  }
  bool operator()(const JobSpec& spec) {
    if (spec.options->defines_service) return add_service(spec);
    line.add("what", spec.step != nullptr ? "start a step" : "submit");
    if (spec.step != nullptr) line.add("in_job", spec.step->job);
    if (!spec.user.empty() && spec.user != command.who.user) line.add("for", spec.user);
    if (result.status == 0) {
      line.add("job", result.job);
      if (result.count > 1) line.add("tasks", result.count);
      if (fit::is_heterogeneous(spec))
        objects.push_back(
            absl::StrCat("job ", result.job, "-", result.job + fit::reserved_ids(spec)));
    }
    return !result.existing;
  }
  bool operator()(const JobControl& control) {
    static constexpr const char* kWords[] = {
        "kill",     "suspend",       "resume",           "hold",   "release",
        "requeue",  "modify",        "requeue and hold", "notify", "checkpoint",
        "progress", "confirm hosts", "stop hung job",    "report failed task"};
    if (control.action == JobAction::kProgress && result.status == 0) return false;  // frequent
    line.add("what", word_of(control.action, kWords));
    std::vector<JobId> ids = control.ids;
    ids.insert(ids.end(), control.downstream.begin(), control.downstream.end());
    add_jobs(ids, &line, &objects);
    if (!control.script.empty() || control.replaces_args || !control.variables.empty())
      line.add("new_command", 1);
    if (control.action == JobAction::kKill && control.signal != 0)
      line.add("signal", control.signal);
    if (control.whole_array) line.add("whole_arrays", 1);
    if (result.status == 0) line.add("changed", result.count);
    return true;
  }
  bool operator()(const QueueControl& control) {
    static constexpr const char* kWords[] = {"create queue", "update queue", "remove queue",
                                             "open queue",   "close queue",  "start queue",
                                             "stop queue"};
    line.add("what", word_of(control.action, kWords));
    line.add("name", control.queue.name);
    return true;
  }
  bool operator()(const HostControl& control) {
    static constexpr const char* kWords[] = {
        "drain host",    "resume host",  "remove host",         "remove lost host",
        "give up host",  "fence host",   "expire short leases", "end overdue jobs",
        "time out host", "reboot hosts", "cancel reboots",      "time out reboot"};
    line.add("what", word_of(control.action, kWords));
    line.add("name", control.all ? "*" : control.name);
    if (!control.hosts.empty()) {
      line.add("hosts", absl::StrJoin(control.hosts, ","));
      line.add("host_count", control.hosts.size());
    }
    if (control.all || control.hosts.size() > kMaxNamedHosts) {
      objects.emplace_back(kEveryHost);
    } else {
      for (const std::string& host : control.hosts)
        objects.push_back("host " + utf8::cut(host, kMaxText));
    }
    if (!control.reason.empty()) line.add("reason", control.reason);
    return true;
  }
  bool operator()(const ReservationControl& control) {
    line.add("what", control.action == ReservationAction::kRemove   ? "remove reservation"
                     : control.action == ReservationAction::kUpdate ? "update reservation"
                                                                    : "create reservation");
    line.add("name", control.reservation.name);
    return true;
  }
  bool operator()(const PolicyControl& control) {
    line.add("what", control.remove ? "remove policy" : "set policy");
    line.add("name", key_of(control.policy));
    if (control.reset_used && !control.remove) line.add("reset_usage", 1);
    return true;
  }
  bool operator()(const LimitControl& control) {
    line.add("what", "set limits");
    line.add("of", control.user.empty() ? "every user" : control.user);
    return true;
  }
  bool operator()(const ConfigChange& change) {
    line.add("what", "apply configuration");
    add_records("set", "more_set", change.put, &line);
    add_records("removed", "more_removed", change.remove, &line);
    return !change.check_only || result.status != 0;
  }
  bool operator()(const PoolControl& control) {
    std::vector<std::string> changes;
    changes.reserve(control.items.size());
    for (const InstanceChange& change : control.items)
      changes.push_back(absl::StrCat(name_of(change.action), " ",
                                     change.host.empty() ? change.pool : change.host));
    for (size_t i = 0; i < std::min(control.items.size(), kMaxNamedHosts); ++i) {
      const InstanceChange& change = control.items[i];
      if (!change.host.empty()) objects.push_back("host " + utf8::cut(change.host, kMaxText));
      if (!change.pool.empty() && (i == 0 || change.pool != control.items[i - 1].pool))
        objects.push_back("pool " + utf8::cut(change.pool, kMaxText));
    }
    if (control.items.size() > kMaxNamedHosts) objects.emplace_back(kEveryHost);
    line.add("what", "change pool hosts");
    line.add("changes", absl::StrJoin(changes, ","));
    line.add("change_count", changes.size());
    return true;
  }
  bool operator()(const LedgerCorrection& correction) {
    std::vector<std::string> changes;
    changes.reserve(correction.changes.size());
    for (const UsageChange& change : correction.changes)
      changes.push_back(absl::StrCat(change.resource, "=", change.seconds));
    line.add("what", "correct usage");
    line.add("account", correction.account);
    line.add("for_user", correction.user);
    line.add("queue", correction.queue);
    line.add("seconds", absl::StrJoin(changes, ","));
    line.add("reason", correction.reason);
    return !result.existing;
  }
  bool operator()(const TokenControl& control) {
    static constexpr const char* kWords[] = {"issue token", "use token for the first time",
                                             "revoke token", "revoke all tokens"};
    const ApiToken& token = control.token;
    line.add("what", word_of(control.action, kWords));
    line.add("for_user", user_of(control, command.who));
    if (!token.id.empty()) {
      // Someone may give a token's text by mistake. This much of it has no signature.
      const std::string id = token.id.substr(0, 64);
      line.add("token", id);
      objects.push_back("token " + id);
    }
    if (!token.name.empty()) line.add("token_name", token.name);
    if (!token.role.empty()) line.add("token_role", token.role);
    if (token.expires_ms > 0) line.add("expires", time_text(token.expires_ms));
    if (result.status == 0) line.add("changed", result.count);
    return result.status != 0 || result.count != 0 || control.action == TokenAction::kRevokeAll;
  }
  bool operator()(const CertificateControl& control) {
    std::vector<std::string> revoked;
    for (const CertificateRecord& record : control.records)
      if (record.revoked_s != 0) revoked.push_back(record.serial);
    line.add("what", "record certificates");
    line.add("records", control.records.size());
    line.add("revoked", absl::StrJoin(revoked, ","));
    line.add("revoked_count", revoked.size());
    return result.status != 0 || result.count != 0;
  }
  bool operator()(const ServiceControl& control) {
    static constexpr const char* kWords[] = {"scale service", "stop service", "share service"};
    if (control.action > ServiceAction::kAllow) return false;  // an observation
    line.add("what", word_of(control.action, kWords));
    line.add("name", control.name);
    objects.push_back("service " + control.name);
    if (!control.user.empty()) line.add("for_user", control.user);
    if (control.action == ServiceAction::kScale) line.add("replicas", control.replicas);
    if (control.action == ServiceAction::kAllow)
      line.add("users", absl::StrJoin(control.allowed_users, ","));
    return true;
  }
  bool operator()(const Join& join) {
    line.add("what", "join");
    return join.role != Role::kUser || result.status != 0;
  }
  bool operator()(const HostLost& lost) {
    line.add("what", "lose host");
    line.add("name", lost.name);
    return true;
  }
  template <typename Other>
  bool operator()(const Other&) {
    return false;
  }
};

// What a write names, for one that is refused before the log.
struct Subject {
  AuditNote& note;

  void add(const std::string& object) {
    if (note.objects.size() < kMaxIds) note.objects.push_back(utf8::cut(object, kMaxText));
  }
  void operator()(const JobControl& control) { note.jobs = control.ids; }
  void operator()(const QueueControl& control) { add(record_key(control.queue)); }
  void operator()(const ReservationControl& control) { add(record_key(control.reservation)); }
  void operator()(const PolicyControl& control) { add(key_of(control.policy)); }
  void operator()(const LimitControl& control) { add(record_key(control)); }
  void operator()(const LedgerCorrection& correction) { add("account " + correction.account); }
  void operator()(const TokenControl& control) { add("user " + user_of(control, note.who)); }
  void operator()(const HostControl& control) {
    if (!control.name.empty()) add("host " + control.name);
    for (size_t i = 0; i < std::min(control.hosts.size(), kMaxIds); ++i)
      add("host " + control.hosts[i]);
  }
  void operator()(const ConfigChange& change) {
    add("cluster");
    const auto add_one = [this](const auto& record) {
      if (note.objects.size() < kMaxIds) add(record_key(record));
    };
    each_record(change.put, add_one);
    each_record(change.remove, add_one);
  }
  template <typename Other>
  void operator()(const Other&) {}
};

const state::CommandChanges* changes_of(const AuditEntry& entry, size_t command) {
  if (entry.changes == nullptr) return nullptr;
  const auto found = entry.changes->of_command.find(command);
  return found == entry.changes->of_command.end() ? nullptr : &found->second;
}

void add_changes(const state::CommandChanges& changes, Line* line,
                 std::vector<std::string>* objects) {
  for (const auto& [first, last] : changes.arrays)
    objects->push_back(absl::StrCat("job ", first, "-", last));
  for (const std::string& name : changes.other_names)
    if (objects->empty() || objects->front() != name) objects->push_back(name);
  const AuditValues values = audit_values(changes);
  if (!values.items.empty()) line->add_json("values", absl::StrCat("[", values.items, "]"));
  if (values.left_out != 0) line->add("more_values", values.left_out);
}

Line start_line(int64_t time_ms, Index index) {
  Line line;
  line.add("time", time_text(time_ms));
  line.add("index", index);
  return line;
}

}  // namespace

bool is_routine(const Command& command) {
  const Op& op = command.op;
  return std::holds_alternative<Dispatches>(op) || std::holds_alternative<PendReasons>(op) ||
         std::holds_alternative<Notify>(op) || std::holds_alternative<UpdateResvals>(op) ||
         std::holds_alternative<Tick>(op);
}

bool may_have_lines(const Entry& entry) {
  return !std::all_of(entry.commands.begin(), entry.commands.end(), is_routine);
}

std::string audit_line(const AuditEntry& entry, size_t i) {
  const Command& command = entry.entry.commands[i];
  const Result& result = (*entry.results)[i];
  // The status of a control tells only of its first refused job, and only if no job was accepted.
  const auto* const control = std::get_if<JobControl>(&command.op);
  // A coordinator's rights are checked for each task of an array.
  const bool may_hide_denial =
      control != nullptr &&
      (control->ids.size() > 1 || (control->whole_array && command.who.with_roles));
  if (is_routine(command) ||
      (result.status != 0 && !may_hide_denial && !state::is_denial(result.status, result.message)))
    return "";
  if (std::find(entry.repeated.begin(), entry.repeated.end(), i) != entry.repeated.end()) return "";
  Line line = start_line(entry.entry.time_ms, entry.index);
  line.add("command", i);
  add_who(command.who, &line);
  const state::CommandChanges* const changes = changes_of(entry, i);
  if (changes != nullptr && changes->role != SiteRole::kUser && command.who.role == Role::kUser)
    line.add("site_role", schema_name(changes->role));
  std::vector<std::string> objects;
  if (!std::visit(Deed{command, result, line, objects}, command.op)) return "";
  if (changes != nullptr) add_changes(*changes, &line, &objects);
  if (!objects.empty()) line.add("objects", objects);
  line.add("result", result.status == 0 ? "done" : "refused");
  if (result.status != 0 || (may_hide_denial && !result.message.empty())) {
    line.add("why", result.message.text());
    if (changes != nullptr && !changes->denied_a_job &&
        !state::is_denial(result.status, result.message))
      line.add_json("denied", "false");
  }
  return line.finish();
}

std::string note_line(const AuditNote& note) {
  Line line = start_line(note.time_ms, note.index);
  add_who(note.who, &line);
  if (note.who.with_roles) line.add("site_role", schema_name(note.who.site_role));
  line.add("what", note.what);
  std::vector<std::string> objects = note.objects;
  if (!note.jobs.empty()) add_jobs(note.jobs, &line, &objects);
  for (const auto& [key, text] : note.details) line.add(key, text);
  if (!objects.empty()) line.add("objects", objects);
  line.add("result", note.why.empty() ? "done" : "refused");
  if (!note.why.empty()) line.add("why", note.why);
  return line.finish();
}

void name_objects(const Op& op, AuditNote* note) { std::visit(Subject{*note}, op); }

std::string checkpoint_line(Index index, int64_t time_ms) {
  Line line = start_line(time_ms, index);
  line.add("what", "snapshot");
  return line.finish();
}

std::string gap_line(Index from, Index to, int64_t time_ms) {
  Line line = start_line(time_ms, to);
  line.add("what", "gap");
  line.add("first", from);
  line.add("why",
           "audit records are missing here for a range of log entries (fields `first` to `index`); "
           "see the audit logs of the other controllers");
  return line.finish();
}

std::string gap_line(Index from, Index to, int64_t time_ms, const Identity& who, uint64_t count) {
  Line line = start_line(time_ms, to);
  add_who(who, &line);
  line.add("what", "gap");
  line.add("first", from);
  line.add("left_out", count);
  line.add("why", "this sender's requests came faster than the audit log could be written");
  return line.finish();
}

std::string moved_file_line(Index to, int64_t time_ms) {
  Line line = start_line(time_ms, to);
  line.add("what", "gap");
  line.add("first", 1);
  line.add("why",
           "another program has moved or truncated the audit log; earlier records may be only in "
           "its copies");
  return line.finish();
}

bool position_of(const std::string& line, AuditPosition* position) {
  const Json parsed = try_parse_json<Json>(line);
  if (!parsed.is_object() || !parsed.contains("index") || !parsed["index"].is_number_unsigned())
    return false;
  position->index = parsed["index"].get<Index>();
  const auto command = parsed.find("command");
  position->command = command != parsed.end() && command->is_number_unsigned()
                          ? command->get<size_t>()
                          : AuditPosition::kWhole;
  return true;
}

}  // namespace xce::service
