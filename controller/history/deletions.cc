#include "controller/history/deletions.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <memory>

#include "common/base/status_macros.h"
#include "controller/history/keys.h"

namespace xce::history {

void DeletedJobs::add(const DeletedJobs& more) {
  last_id = std::max(last_id, more.last_id);
  last_end_ms = std::max(last_end_ms, more.last_end_ms);
}

absl::Status Deletions::load(rocksdb::DB* db) {
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(scanning()));
  rocksdb::WriteBatch batch;
  for (it->Seek(std::string(1, kDeleted)); in_deletions(*it); it->Next()) {
    const rocksdb::Slice value = it->value();
    if (value.size() != 2 * sizeof(JobId))
      return absl::DataLossError("invalid record of deletions");
    add(it->key().ToString().substr(1),
        {id_of(value.data()), static_cast<int64_t>(id_of(value.data() + sizeof(JobId)))}, &batch);
  }
  RETURN_IF_ERROR(status_of(*it));
  if (batch.Count() == 0) return absl::OkStatus();
  const rocksdb::Status status = db->Write(rocksdb::WriteOptions(), &batch);
  return status.ok() ? absl::OkStatus() : absl::DataLossError(status.ToString());
}

void Deletions::add(const std::string& user, const DeletedJobs& jobs, rocksdb::WriteBatch* batch) {
  if (jobs.last_id == 0) return;
  const std::lock_guard<std::mutex> lock(mutex_);
  DeletedJobs& own = by_user_[user];
  own.add(jobs);
  all_.add(jobs);
  batch->Put(kDeleted + user,
             with_id(with_id("", own.last_id), static_cast<uint64_t>(own.last_end_ms)));
}

int64_t Deletions::until_ms(const JobFilter& filter, const Page& found) const {
  if (!filter.steps_of.empty() || (!filter.ids.empty() && !found.jobs.empty())) return 0;
  const std::string& user =
      filter.array_id != 0 && !found.jobs.empty() ? found.jobs[0].spec.user : filter.user;
  const std::lock_guard<std::mutex> lock(mutex_);
  const auto own = by_user_.find(user);
  const DeletedJobs deleted = user.empty()            ? all_
                              : own == by_user_.end() ? DeletedJobs()
                                                      : own->second;
  const JobId first_id = filter.ids.empty()
                             ? filter.array_id
                             : *std::min_element(filter.ids.begin(), filter.ids.end());
  const bool may_match =
      first_id <= deleted.last_id &&
      std::max(filter.since_ms, filter.submitted_since_ms) <= deleted.last_end_ms;
  return may_match ? deleted.last_end_ms : 0;
}

}  // namespace xce::history
