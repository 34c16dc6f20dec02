#include "cli/commands/admin/audit_object.h"

#include <algorithm>
#include <iterator>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"
#include "model/text/parse.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr absl::string_view kAuditKinds[] = {
    "job",  "queue", "host", "reservation", "account", "qos",      "license",
    "pool", "token", "user", "limits",      "cluster", "topology", "service"};

absl::StatusOr<std::string> audited_job(Session& session, const std::string& id) {
  const absl::StatusOr<JobRef> ref = parse_job_ref(id);
  if (!ref.ok() || (ref->indices && ref->indices->size() != 1))
    return absl::InvalidArgumentError(absl::StrCat(
        "--object: '", printable(id), "' is not the ID of one job or task, such as 17 or 20[3]"));
  if (!ref->indices) return absl::StrCat("job ", ref->id);
  ASSIGN_OR_RETURN(const Resolved task, resolve_one(session, *ref));
  return absl::StrCat("job ", task.id);
}

}  // namespace

absl::StatusOr<std::string> audit_object_of(Session& session, const std::string& text) {
  if (text.empty()) return text;
  const std::vector<std::string> words = absl::StrSplit(text, ' ', absl::SkipEmpty());
  std::string kind = words.empty() ? "" : words[0];
  if (std::find(std::begin(kAuditKinds), std::end(kAuditKinds), kind) == std::end(kAuditKinds))
    return absl::InvalidArgumentError(absl::StrCat("--object must begin with one of ",
                                                   absl::StrJoin(kAuditKinds, ", "),
                                                   ", as in 'job 17' or 'queue night'"));
  if (words.size() == 1) return kind;
  const std::string name = absl::StrJoin(words.begin() + 1, words.end(), " ");
  if (kind == "job") return audited_job(session, name);
  if (kind == "cluster" || kind == "topology" || (kind == "limits" && words[1] != "of"))
    return absl::InvalidArgumentError(absl::StrCat("--object: give '", kind, "' without a name"));
  if (kind == "host" && name.find_first_of("[, ") != std::string::npos)
    return absl::InvalidArgumentError("--object takes one host, not a list");
  return absl::StrCat(kind, " ", name);
}

}  // namespace xce::cli
