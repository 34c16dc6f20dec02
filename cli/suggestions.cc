#include "cli/suggestions.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "model/codes/cli.h"
#include "model/codes/coded_status.h"
#include "model/codes/jobs.h"
#include "model/codes/pools.h"
#include "model/codes/scheduler.h"
#include "model/codes/site.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr int kSuggestionDeadlineMs = 2000;

using KnownNames = absl::StatusOr<std::vector<std::string>>;

// The names of the records that `read` lists. `name` returns "" for a record to skip.
template <typename Record, typename Name>
KnownNames list_names(Session& session, int (*read)(xcecli_ctx_t, std::vector<Record>*),
                      const Name& name) {
  ASSIGN_OR_RETURN(const auto records,
                   session.read<std::vector<Record>>("cannot list names", read));
  std::vector<std::string> names;
  for (const Record& record : records)
    if (!name(record).empty()) names.push_back(name(record));
  return names;
}

KnownNames known_queues(Session& session) {
  return list_names(session, client::queues, [](const Queue& queue) { return queue.name; });
}
KnownNames known_hosts(Session& session) {
  ASSIGN_OR_RETURN(const auto hosts, read_possible_hosts(session));
  std::vector<std::string> names(hosts.size());
  std::transform(hosts.begin(), hosts.end(), names.begin(),
                 [](const Host& host) { return host.attrs.name; });
  return names;
}
KnownNames known_reservations(Session& session) {
  return list_names(session, client::reservations, [](const Reservation& one) { return one.name; });
}
KnownNames known_accounts(Session& session) {
  return list_names(session, client::policies,
                    [](const Policy& policy) { return policy.association.account; });
}
KnownNames known_qos(Session& session) {
  return list_names(session, client::policies,
                    [](const Policy& policy) { return policy.qos.name; });
}
KnownNames known_licenses(Session& session) {
  return list_names(session, client::policies,
                    [](const Policy& policy) { return policy.license.name; });
}
KnownNames known_pools(Session& session) {
  return list_names(session, client::policies,
                    [](const Policy& policy) { return policy.pool->name; });
}

struct NameKind {
  const char* argument;  // of the error's code
  KnownNames (*known)(Session&);
};

// The kind of name that the error calls unknown, if any.
std::optional<NameKind> unknown_name_kind(const CodedText& error) {
  if (error.is(code::kShownQueueNotFound, code::kNoSuchQueue, code::kTrialQueueUnknown,
               code::kQueueNotFound, code::kReservationQueueNotFound, code::kNoQueueToRemove,
               code::kConfigQueueNotFound))
    return NameKind{"queue", known_queues};
  if (error.is(code::kShownHostNotFound, code::kRequiredHostUnknown, code::kNoSuchHost,
               code::kLostHostUnknown, code::kReservationHostNotFound))
    return NameKind{"host", known_hosts};
  if (error.is(code::kReservationNotFound, code::kJobReservationNotFound,
               code::kReservationAccessDenied, code::kNoReservationToRemove))
    return NameKind{"reservation", known_reservations};
  if (error.is(code::kShownAccountNotFound, code::kShownAssociationNotFound,
               code::kAccountNotDefined, code::kAssociationNotDefined, code::kAccountNotFound,
               code::kAccountAccessDenied, code::kNoAccountToRemove, code::kNoAssociationToRemove))
    return NameKind{"account", known_accounts};
  if (error.is(code::kShownQosNotFound, code::kLimitsQosNotFound, code::kQosNotDefined,
               code::kQosNotFound, code::kJobQosNotFound, code::kNoQosToRemove,
               code::kConfigQosNotFound))
    return NameKind{"qos", known_qos};
  if (error.is(code::kShownLicenseNotFound, code::kNotEnoughLicenses, code::kLicenseNotDefined,
               code::kNoLicenseToRemove))
    return NameKind{"license", known_licenses};
  if (error.is(code::kPoolNotDefined)) return NameKind{"pool", known_pools};
  return std::nullopt;
}

// Where the name ends in the error's text, after any quote; the end of the text if it is worded
// differently from the code's row. The name may also occur earlier, so the words before it count.
size_t end_of_name(const CodedText& error, const char* argument, const std::string& name) {
  const std::string_view form = find_code(error.code())->text;
  const std::string_view before = form.substr(0, form.find(absl::StrCat("{", argument, "}")));
  const std::string words = std::string(before.substr(before.rfind('}') + 1)) + name;
  const std::string& text = error.text();
  const size_t at = text.find(words);
  if (at == std::string::npos) return text.size();
  const size_t end = at + words.size();
  return end < text.size() && text[end] == '\'' ? end + 1 : end;
}

}  // namespace

absl::Status with_suggestion(const absl::Status& error, Connection connection) {
  const CodedText coded = coded_text_of(error);
  const std::optional<NameKind> kind = unknown_name_kind(coded);
  if (!kind) return error;
  connection.deadline_ms = std::min(connection.deadline_ms, kSuggestionDeadlineMs);
  connection.notice = false;
  const auto session = Session::open(connection);
  const KnownNames names = session.ok() ? kind->known(**session) : session.status();
  if (!names.ok()) return error;
  const std::string name = printable(argument_of(coded, kind->argument));
  std::string text = coded.text();
  text.insert(end_of_name(coded, kind->argument, name), suggestion(name, *names));
  return coded_status(error.code(), coded.with_text(text));
}

void warn_of_unknown_names(Session& session, const JobFilter& filter) {
  const auto check = [&](const char* kind, const std::string& name, KnownNames (*known)(Session&)) {
    if (name.empty()) return;
    const KnownNames names = known(session);
    if (names.ok() && std::find(names->begin(), names->end(), name) == names->end())
      complain(
          absl::StrCat("there is no ", kind, " '", printable(name), "'", suggestion(name, *names)));
  };
  check("queue", filter.queue, known_queues);
  check("host", filter.host, known_hosts);
  if (filter.user.empty()) return;
  const Viewer viewer = read_access(session).value_or(AccessInfo()).viewer;
  if (viewer.hides_jobs && filter.user != viewer.user)
    complain("other users' jobs are private on this cluster");
}

}  // namespace xce::cli
