// Which cluster a worker joins. docs/internals/restores.md has the rules. The list gives the limits
// of the check for outdated copies, which compares two numbers: the log's length and the host's
// reports.
//
// A restore counts as later if either the controllers' clock or the worker's clock says so. Its
// date is never earlier than that of its backup. A request to join names the cluster that the
// worker expects, and any other cluster refuses it and raises an alarm.
// - The worker saves the two numbers only when it stops, changes its cluster, finds outdated
//   controllers, or has its host removed. After a crash, it recognizes only copies that are older
//   than the saved numbers.
// - If the copy has all the host's reports, or does not know the host, only its shorter log reveals
//   it, and that log soon grows. A second check then notices that the worker has seen log entries
//   which this primary never sent it (`controller/service/writes/term_joins.h`). That check misses
//   restarted workers, and logs that grew under an earlier primary.
// - A worker that was refused by the second check remembers the copy for as long as it has jobs. It
//   can then mistake the real controllers for the copy, if their log is at least as long and has no
//   newer report from the host. In that case, restart the worker.
#include "worker/lifecycle/membership.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace xce::worker {

std::string format_membership(const Membership& membership) {
  std::string text = absl::StrCat(membership.cluster_id, " ", membership.index, " ",
                                  membership.reports, " ", membership.founder_id, " ",
                                  membership.restored_ms, " ", membership.local_restored_ms);
  for (const uint64_t id : membership.left_ids) absl::StrAppend(&text, " ", id);
  if (!membership.host.empty()) absl::StrAppend(&text, "\n", membership.host);
  return text + "\n";
}

Membership parse_membership(const std::string& text) {
  const std::pair<std::string, std::string> lines = absl::StrSplit(text, '\n');
  const std::vector<std::string> fields = absl::StrSplit(lines.first, ' ', absl::SkipEmpty());
  const auto field = [&fields](size_t index) {
    uint64_t number = 0;
    return index < fields.size() && absl::SimpleAtoi(fields[index], &number) ? number : 0;
  };
  Membership membership{field(0), field(1), field(2), field(3)};
  membership.restored_ms = static_cast<int64_t>(field(4));
  membership.local_restored_ms = static_cast<int64_t>(field(5));
  for (size_t i = 6; i < fields.size(); ++i) membership.left_ids.push_back(field(i));
  membership.host = lines.second;
  return membership;
}

// An outdated log soon grows past the index that the worker has seen. Its count of reports stays
// behind for as long as the worker does not join.
Relation relation_to_same_id(const Membership& own, const Membership& found, bool compare_reports) {
  const bool lacks_reports = compare_reports && found.reports < own.reports;
  return found.index < own.index || lacks_reports ? Relation::kOutdated : Relation::kOwn;
}

// The copy cannot have gained this worker's reports, and its log never shrinks. Other controllers
// would answer on another connection.
bool is_grown_copy(const Membership& own, const OutdatedCopy& copy, const Membership& found,
                   uint64_t connection) {
  if (found.reports > copy.state.reports || found.index < copy.state.index) return false;
  return connection == copy.connection || copy.state.index >= own.index;
}

Relation relation_to_other_id(const Membership& own, const Membership& found, HostRecord record) {
  const std::vector<uint64_t>& left = own.left_ids;
  if (std::count(left.begin(), left.end(), found.cluster_id) != 0) return Relation::kForeign;
  const bool same_founder = found.founder_id != 0 && (found.founder_id == own.founder_id ||
                                                      found.founder_id == own.cluster_id);
  if (!same_founder && record == HostRecord::kNone) return Relation::kForeign;
  // This directory was new, and joined the first cluster that answered.
  if (!same_founder && record == HostRecord::kOtherDirectory) return Relation::kRestored;
  // A restore also raises the log index, but two restores are ordered only by their times.
  if (own.restored_ms == 0 || found.restored_ms == 0)
    return found.index > own.index ? Relation::kRestored : Relation::kForeign;
  // Either the controllers' clocks or the worker's may have been set in between.
  const bool is_later =
      found.restored_ms > own.restored_ms ||
      (own.local_restored_ms != 0 && found.local_restored_ms > own.local_restored_ms);
  return is_later ? Relation::kRestored : Relation::kForeign;
}

Membership move_to(const Membership& own, Membership found) {
  constexpr size_t kMaxLeftIds = 16;
  std::vector<uint64_t>& left = found.left_ids = own.left_ids;
  if (own.cluster_id != found.cluster_id) left.push_back(own.cluster_id);
  if (left.size() > kMaxLeftIds) left.erase(left.begin(), left.end() - kMaxLeftIds);
  return found;
}

}  // namespace xce::worker
