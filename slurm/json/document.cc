#include "slurm/json/document.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "slurm/cluster_name.h"
#include "slurm/json/keys.h"

namespace xce::slurm::json {
namespace {

using DocumentKeys = std::vector<Key<Document>>;

constexpr Release kIntroducedIn[] = {{23, 11}, {24, 5}, {24, 11}, {25, 5},
                                     {25, 11}, {26, 5}, {26, 11}};
static_assert(std::size(kIntroducedIn) == kLastVersion - kFirstVersion + 1);

bool has_version(const Release& release, int version) {
  return release.number() >= kIntroducedIn[version - kFirstVersion].number();
}

const Table<Note>& warning_table() {
  static const auto* const kTable = new Table<Note>(
      "warning", {{"description", AS_TEXT(row.description)}, {"source", AS_TEXT(row.source)}});
  return *kTable;
}

const Table<Note>& error_table() {
  static const auto* const kTable =
      new Table<Note>("error", {{"description", AS_TEXT(row.description)},
                                {"error_number", AS_INTEGER(row.error.number)},
                                {"error", AS_TEXT(row.error.text)},
                                {"source", AS_TEXT(row.source)}});
  return *kTable;
}

const Table<Document>& meta_table() {
  static const auto* const kTable = new Table<Document>(
      "meta",
      {
          {"plugin/type", AS_TEXT(row.plugin.empty() ? "" : "openapi/" + row.plugin)},
          {"plugin/name", AS_TEXT(row.plugin.empty() ? "" : "Slurm OpenAPI " + row.plugin)},
          {"plugin/data_parser", AS_TEXT("data_parser/" + version_name(row.version))},
          {"plugin/accounting_storage", Shape{Kind::kText, R"("accounting_storage/slurmdbd")"}},
          {"client/source", AS_TEXT(row.client)},
          {"client/user", AS_TEXT(row.plugin == "slurmdbd" ? "" : row.user)},
          {"client/group", AS_TEXT(row.plugin == "slurmdbd" ? "" : row.group)},
          {"command", AS_TEXTS(row.command)},
          {"slurm/version/major", AS_TEXT(absl::StrCat(row.release.year))},
          {"slurm/version/minor", AS_TEXT(absl::StrFormat("%02d", row.release.month))},
          {"slurm/version/micro", AS_TEXT(absl::StrCat(micro_version(row.release)))},
          {"slurm/release", AS_TEXT(slurm::version_text(row.release))},
          {"slurm/cluster", AS_TEXT(cluster_name())},
      });
  return *kTable;
}

const TableBase* items_table(Subject subject) {
  for (const auto find : {job_table_of, host_table_of, account_table_of, cluster_table_of}) {
    if (const TableBase* const table = find(subject)) return table;
  }
  return nullptr;
}

// The keys of a document besides meta, errors and warnings.
DocumentKeys content_keys(Subject subject) {
  const Value<Document> list =
      XCE_JSON_VALUE(kList, items_table(subject), out.json += "[" + row.content.items + "]");
  const Key<Document> updated = {"last_update", AS_OPTIONAL(row.now_ms / 1000)};
  switch (subject) {
    case Subject::kNothing: break;
    case Subject::kJobs: return {{"jobs", list}, updated, {"last_backfill", kSetToZero}};
    case Subject::kJobStates:
    case Subject::kAccountedJobs: return {{"jobs", list}};
    case Subject::kSteps: return {{"steps", list}, updated};
    case Subject::kCancellation: return {{"status", list, since(42)}};
    case Subject::kCancellations: return {{"status", list}};
    case Subject::kJobUpdate:
      return {{"results", kEmptyList}, {"job_id job_submit_user_msg step_id", kNoText, until(41)}};
    case Subject::kSubmission:
      return {{"job_id", AS_INTEGER(row.submitted)},
              {"step_id", Shape{Kind::kText, R"("batch")"}},
              {"job_submit_user_msg", AS_TEXT(row.message)},
              {"result/job_id", AS_INTEGER(row.submitted), until(41)},
              {"result/step_id", Shape{Kind::kText, R"("batch")"}, until(41)},
              {"result/error_code", kZero, until(41)},
              {"result/error", Shape{Kind::kText, R"("No error")"}, until(41)},
              {"result/job_submit_user_msg", AS_TEXT(row.message), until(41)}};
    case Subject::kNodes: return {{"nodes", list}, updated};
    case Subject::kNodeGroups: return {{"sinfo", list}};
    case Subject::kPartitions: return {{"partitions", list}, updated};
    case Subject::kReservations: return {{"reservations", list}, updated};
    case Subject::kLicenses: return {{"licenses", list}, updated};
    case Subject::kPings:
    case Subject::kAccountingPings: return {{"pings", list}};
    case Subject::kStatistics:
      return {{"statistics",
               XCE_JSON_VALUE(kObject, items_table(subject),
                              out.json += row.content.items.empty() ? "{}" : row.content.items)}};
    case Subject::kShares: return {{"shares/shares", list}, {"shares/total_shares", kZero}};
    case Subject::kAccounts: return {{"accounts", list}};
    case Subject::kAssociations: return {{"associations", list}};
    case Subject::kQos: return {{"qos", list}};
    case Subject::kUsers: return {{"users", list}};
    case Subject::kClusters: return {{"clusters", list}};
    case Subject::kResources: return {{"TRES", list}};
  }
  return {};
}

const Table<Document>& document_table(Subject subject) {
  static const auto* const kTables = [] {
    constexpr std::pair<Subject, const char*> kNames[] = {
        {Subject::kNothing, "response"},
        {Subject::kJobs, "jobs_response"},
        {Subject::kJobStates, "job_states_response"},
        {Subject::kSteps, "steps_response"},
        {Subject::kAccountedJobs, "accounted_jobs_response"},
        {Subject::kCancellation, "cancellation_response"},
        {Subject::kCancellations, "cancellations_response"},
        {Subject::kJobUpdate, "job_update_response"},
        {Subject::kSubmission, "submission_response"},
        {Subject::kNodes, "nodes_response"},
        {Subject::kNodeGroups, "node_groups_response"},
        {Subject::kPartitions, "partitions_response"},
        {Subject::kReservations, "reservations_response"},
        {Subject::kLicenses, "licenses_response"},
        {Subject::kPings, "pings_response"},
        {Subject::kAccountingPings, "accounting_pings_response"},
        {Subject::kStatistics, "statistics_response"},
        {Subject::kShares, "shares_response"},
        {Subject::kAccounts, "accounts_response"},
        {Subject::kAssociations, "associations_response"},
        {Subject::kQos, "qos_response"},
        {Subject::kUsers, "users_response"},
        {Subject::kClusters, "clusters_response"},
        {Subject::kResources, "resources_response"},
    };
    auto* const tables = new std::map<Subject, Table<Document>>;
    for (const auto& named : kNames) {
      DocumentKeys keys = content_keys(named.first);
      keys.push_back({"meta", AS_OBJECT(meta_table, row)});
      keys.push_back({"errors", AS_LIST(error_table, row.errors)});
      keys.push_back({"warnings", AS_LIST(warning_table, row.warnings)});
      tables->emplace(named.first, Table<Document>(named.second, keys));
    }
    return tables;
  }();
  return kTables->at(subject);
}

}  // namespace

int version_of(const Release& release) {
  int version = kLastVersion;
  while (version > kFirstVersion && !has_version(release, version)) --version;
  return version;
}

Release release_for(int version, const Release& imitated) {
  return has_version(imitated, version) ? imitated : kIntroducedIn[version - kFirstVersion];
}

std::string document_text(const Document& document) {
  Writer out{document.version};
  document_table(document.content.subject).write(document, out);
  return std::move(out.json);
}

DocumentEnds document_ends(Document document) {
  constexpr char kMark = '\x01';  // strings have it only in escaped form
  document.content.items = kMark;
  const std::string text = document_text(document);
  const size_t mark = text.find(kMark);
  return {text.substr(0, mark), text.substr(mark + 1)};
}

JsonRequest document_schema(Subject subject, int version, JsonRequest* named) {
  return document_table(subject).schema(version, named);
}

}  // namespace xce::slurm::json
