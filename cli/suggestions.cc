#include "cli/suggestions.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "frontend/session/terminal.h"
#include "frontend/text/words.h"
#include "libxce/base/status_macros.h"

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
  return list_names(session, client::hosts, [](const Host& host) { return host.attrs.name; });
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

// The words that come before an unknown name in an error message.
constexpr struct {
  const char* words;
  KnownNames (*known)(Session&);
} kUnknownNameErrors[] = {
    {"there is no queue ", known_queues},
    {"there is no host ", known_hosts},
    {"there is no reservation ", known_reservations},
    {"there is no account ", known_accounts},
    {"may not use account ", known_accounts},
    {"there is no QOS ", known_qos},
    {"there is no qos ", known_qos},
    {"there is no license ", known_licenses},
    {" licences of ", known_licenses},
};

}  // namespace

absl::Status with_suggestion(const absl::Status& error, Connection connection) {
  std::string text(error.message());
  for (const auto& [words, known] : kUnknownNameErrors) {
    const size_t at = text.find(words);
    if (at == std::string::npos) continue;
    const size_t from = at + std::string_view(words).size();
    const size_t end = std::min(text.find_first_of(" ;:,", from), text.size());
    std::string name = text.substr(from, end - from);
    name.erase(std::remove(name.begin(), name.end(), '\''), name.end());
    connection.deadline_ms = std::min(connection.deadline_ms, kSuggestionDeadlineMs);
    connection.notice = false;
    const auto session = Session::open(connection);
    const KnownNames names = session.ok() ? known(**session) : session.status();
    if (!names.ok()) break;
    return {error.code(), text.insert(end, suggestion(name, *names))};
  }
  return error;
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
}

}  // namespace xce::cli
