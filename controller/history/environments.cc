#include "controller/history/environments.h"

#include <rocksdb/db.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "controller/history/keys.h"
#include "model/text/given_variables.h"
#include "submission/inheritance/named_variables.h"
#include "submission/sheet/sheet_rows.h"

namespace xce::history {
namespace {

absl::Status as_data_loss(const rocksdb::Status& status) {
  return status.ok() ? absl::OkStatus() : absl::DataLossError(status.ToString());
}

// Calls `each` with every key of this kind, and its value.
absl::Status visit_shares(
    rocksdb::DB* db, ShareKey::Kind kind,
    const std::function<absl::Status(const rocksdb::Slice&, std::string_view)>& each) {
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(scanning()));
  for (it->Seek(std::string(1, kShare)); in_share(*it); it->Next()) {
    if (ShareKey::of(view_of(it->key())).kind == kind)
      RETURN_IF_ERROR(each(it->key(), view_of(it->value())));
  }
  return status_of(*it);
}

absl::StatusOr<bool> has_stored_environment(rocksdb::DB* db, const std::string& body_key) {
  std::string bytes;
  const rocksdb::Status found = db->Get(scanning(), body_key, &bytes);
  if (found.IsNotFound()) return false;
  RETURN_IF_ERROR(as_data_loss(found));
  ASSIGN_OR_RETURN(const auto body, read_body(bytes));
  return without_environment(*body).has_value();
}

absl::StatusOr<uint64_t> mark_rows_with_environments(rocksdb::DB* db) {
  JobFilter everything;
  everything.steps = Steps::kAll;
  uint64_t jobs = 0;
  std::string last_body;  // its key
  bool has_environment = false;
  const auto mark = [&](const rocksdb::Slice& key, std::string_view row) -> absl::Status {
    ASSIGN_OR_RETURN(std::optional<Job> job, read_if(row, everything));
    if (!job) return absl::OkStatus();
    if (std::string body = body_key(job->id, job->spec.user, body_of(row)); body != last_body) {
      ASSIGN_OR_RETURN(has_environment, has_stored_environment(db, body));
      last_body = std::move(body);
    }
    if (!has_environment) return absl::OkStatus();
    jobs += job->tasks;
    job->deleted = DeletedPart::kEnvironment;
    return as_data_loss(db->Put({}, key, encode_record(departed_of(row), *job, body_of(row))));
  };
  RETURN_IF_ERROR(visit_shares(db, ShareKey::kRow, mark));
  return jobs;
}

// Whether the list of sbatch's --export, which is kept, has this KEY=VALUE.
bool is_exported(const std::string& entry, const std::string& list) {
  const size_t equals = entry.find('=') + 1;
  const std::string key = entry.substr(0, equals), value = entry.substr(equals);
  for (const char* const quote : {"", "'", "\""}) {
    if (absl::StrContains(list, absl::StrCat(",", key, quote, value, quote, ","))) return true;
  }
  return false;
}

}  // namespace

std::optional<JobBody> without_environment(const JobBody& body) {
  const std::string_view sheet = sheet_in(body.env);
  constexpr std::string_view kExport = "SLURM_EXPORT_ENV=";
  std::string exported;
  for (const std::string& entry : body.env.list()) {
    if (entry.compare(0, kExport.size(), kExport) == 0)
      exported = absl::StrCat(",", entry.substr(kExport.size()), ",");
  }
  std::vector<std::string> kept, deleted;
  for (const std::string& entry : body.env.list()) {
    const bool is_of_slurm =
        absl::StartsWith(entry, "SLURM_") && !absl::StartsWith(entry, "SLURM_JWT=");
    if (is_of_slurm || (!sheet.empty() && entry == sheet) ||
        absl::StartsWith(entry, cli::kGivenVariables) || absl::StartsWith(entry, kNamedVariables) ||
        (!exported.empty() && is_exported(entry, exported)))
      kept.push_back(entry);
    else
      deleted.push_back(entry);
  }
  if (deleted.empty()) return std::nullopt;
  std::string named = named_variables_entry(body.script, body.args, std::move(deleted));
  if (!named.empty()) kept.push_back(std::move(named));
  return JobBody{body.script, body.args, SharedTexts(std::move(kept))};
}

void delete_environments(std::vector<Job>* jobs) {
  std::map<std::shared_ptr<const JobBody>, std::shared_ptr<const JobBody>> replacements;
  for (Job& job : *jobs) {
    if (job.spec.body == nullptr) continue;
    const auto [known, is_new] = replacements.try_emplace(job.spec.body);
    if (auto body = is_new ? without_environment(*job.spec.body) : std::nullopt)
      known->second = std::make_shared<const JobBody>(*std::move(body));
    if (known->second == nullptr) continue;
    job.spec.body = known->second;
    job.deleted = DeletedPart::kEnvironment;
  }
}

absl::StatusOr<uint64_t> delete_stored_environments(rocksdb::DB* db) {
  // The rows come first, so that no crash leaves a job without both its environment and the mark.
  ASSIGN_OR_RETURN(const uint64_t jobs, mark_rows_with_environments(db));
  const auto rewrite = [db](const rocksdb::Slice& key, std::string_view bytes) -> absl::Status {
    std::shared_ptr<const Step> wide_step;
    ASSIGN_OR_RETURN(const auto body, read_body(bytes, &wide_step));
    const std::optional<JobBody> rest = without_environment(*body);
    if (!rest) return absl::OkStatus();
    return as_data_loss(db->Put({}, key, encode_body(departed_of(bytes), *rest, wide_step)));
  };
  RETURN_IF_ERROR(visit_shares(db, ShareKey::kBody, rewrite));
  rocksdb::CompactRangeOptions all_files;
  all_files.bottommost_level_compaction = rocksdb::BottommostLevelCompaction::kForceOptimized;
  RETURN_IF_ERROR(as_data_loss(db->CompactRange(all_files, nullptr, nullptr)));
  return jobs;
}

}  // namespace xce::history
