#include "frontend/review/review.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/review/changed_values.h"
#include "frontend/session/caller.h"
#include "frontend/session/terminal.h"
#include "frontend/session/unstarted_hosts.h"
#include "libxce/client/local_names.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr size_t kMaxReviewLines = 20;
constexpr size_t kMaxReviewedJobs = 5;

bool is_watched(bool quiet) { return !quiet && isatty(STDERR_FILENO) == 1; }

// Only administrators may read the configuration as a whole.
absl::StatusOr<Configuration> read_visible_settings(Session& session) {
  constexpr char kWhat[] = "cannot read the settings";
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  if (may_do_all(access, authz::Right::kConfiguration)) {
    ASSIGN_OR_RETURN(ConfigPage page, session.read<ConfigPage>(kWhat, client::configuration));
    return std::move(page.configuration);
  }
  Configuration all;
  ASSIGN_OR_RETURN(all.queues, session.read<std::vector<Queue>>(kWhat, client::queues));
  ASSIGN_OR_RETURN(all.reservations,
                   session.read<std::vector<Reservation>>(kWhat, client::reservations));
  ASSIGN_OR_RETURN(const auto policies, session.read<std::vector<Policy>>(kWhat, client::policies));
  for (const Policy& policy : policies) {
    if (policy.kind == PolicyKind::kAssociation) all.associations.push_back(policy.association);
    if (policy.kind == PolicyKind::kQos) all.qos.push_back(policy.qos);
    if (policy.kind == PolicyKind::kLicense) all.licenses.push_back(policy.license);
    if (policy.kind == PolicyKind::kTopology) all.topology = policy.topology;
  }
  return all;
}

// The result points to `all`.
absl::StatusOr<KnownSite> read_known_site(Session& session, const Configuration& all) {
  KnownSite site;
  ASSIGN_OR_RETURN(site.hosts, read_possible_hosts(session));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  if (!access.viewer.hides_accounts) site.records = &all;
  site.has_user = client::may_be_local_user;
  site.has_group = client::may_be_local_group;
  return site;
}

std::vector<std::string> mistake_lines(const Configuration& records, const KnownSite& site) {
  std::vector<std::string> lines;
  for (const LikelyMistake& mistake : likely_mistakes(records, site))
    lines.push_back(absl::StrCat(mistake.record, ": ", mistake.text));
  return lines;
}

std::vector<std::string> first_lines(std::vector<std::string> lines, const char* what) {
  if (lines.size() <= kMaxReviewLines) return lines;
  const size_t more = lines.size() - kMaxReviewLines;
  lines.resize(kMaxReviewLines);
  lines.push_back(absl::StrCat("and ", more, " more ", what));
  return lines;
}

std::optional<Job> first_listed_job(Session& session, JobFilter filter) {
  std::optional<Job> first;
  filter.limit = 1;
  const absl::Status read = session.all_jobs(filter, [&first](const Job& job) {
    first = job;
    return false;
  });
  return read.ok() ? first : std::nullopt;
}

absl::StatusOr<std::vector<Host>> read_named_hosts(Session& session,
                                                   const std::set<std::string>& names) {
  ASSIGN_OR_RETURN(auto all, session.read<std::vector<Host>>("cannot list hosts", client::hosts));
  std::vector<Host> named;
  for (Host& host : all) {
    if (names.count(host.attrs.name) != 0) named.push_back(std::move(host));
  }
  return named;
}

}  // namespace

SettingsReview::SettingsReview(Session& session, bool quiet) : session_(session) {
  if (!is_watched(quiet)) return;
  if (auto settings = read_visible_settings(session); settings.ok()) before_ = *std::move(settings);
}

void SettingsReview::report() const {
  if (!before_) return;
  const absl::StatusOr<Configuration> after = read_visible_settings(session_);
  if (!after.ok()) return;
  const ChangedSettings changed = changed_settings(*before_, *after);
  for (const std::string& line : first_lines(changed.lines, "changes")) complain(printable(line));
}

HostReview::HostReview(Session& session, const std::vector<std::string>& names)
    : session_(session) {
  if (!is_watched(/*quiet=*/false)) return;
  names_.insert(names.begin(), names.end());
  if (auto hosts = read_named_hosts(session, names_); hosts.ok()) before_ = *std::move(hosts);
}

void HostReview::report() const {
  if (before_.empty()) return;
  const absl::StatusOr<std::vector<Host>> after = read_named_hosts(session_, names_);
  if (!after.ok()) return;
  for (const std::string& line : first_lines(changed_hosts(before_, *after), "changes"))
    complain(printable(line));
}

JobReview::JobReview(Session& session, const std::vector<Resolved>& targets, bool quiet)
    : session_(session) {
  if (!is_watched(quiet)) return;
  const size_t count = std::min(targets.size(), kMaxReviewedJobs);
  omitted_ = targets.size() - count;
  for (size_t i = 0; i < count; ++i) {
    JobFilter filter;
    if (targets[i].array) {
      filter.array_id = targets[i].id;
      filter.states = kWaitingStates;
    } else {
      filter.ids = {targets[i].id};
    }
    std::optional<Job> job = first_listed_job(session, filter);
    if (!job && targets[i].array) {
      filter.states = kAliveStates;
      job = first_listed_job(session, filter);
    }
    if (!job) continue;
    if (!targets[i].array) job->id = targets[i].id;  // the record may begin with an earlier task
    before_.emplace_back(targets[i].text, *std::move(job));
  }
}

void JobReview::report() const {
  for (const auto& [text, before] : before_) {
    JobFilter filter;
    filter.ids = {before.id};
    const std::optional<Job> after = first_listed_job(session_, filter);
    if (!after) return;
    for (const std::string& line : changed_request(before.spec, after->spec))
      complain(printable(absl::StrCat("job ", text, ": ", line)));
  }
  if (omitted_ != 0)
    complain(absl::StrCat("the values of ", count_words(omitted_, "more job", "more jobs"),
                          " are not shown"));
}

absl::StatusOr<std::vector<std::string>> read_likely_mistakes(Session& session) {
  ASSIGN_OR_RETURN(const Configuration all, read_visible_settings(session));
  ASSIGN_OR_RETURN(const KnownSite site, read_known_site(session, all));
  return first_lines(mistake_lines(all, site), "likely mistakes");
}

}  // namespace xce::cli
