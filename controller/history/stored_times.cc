#include "controller/history/stored_times.h"

#include <rocksdb/db.h>
#include <spdlog/spdlog.h>

#include <memory>

#include "common/base/status_macros.h"
#include "controller/history/keys.h"

namespace xce::history {

absl::Status StoredTimes::open(rocksdb::DB* db, Index written) {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
  it->Seek(kTimesPositionKey);
  RETURN_IF_ERROR(status_of(*it));
  if (it->Valid() && it->key() == kTimesPositionKey && it->value() == number(written))
    return load(it.get());

  if (written != 0) spdlog::info("indexing the job history by time");
  RETURN_IF_ERROR(add_rows(it.get()));
  rocksdb::WriteBatch batch;
  save(&batch);
  set_position(written, &batch);
  const rocksdb::Status status = db->Write(rocksdb::WriteOptions(), &batch);
  return status.ok() ? absl::OkStatus() : absl::DataLossError(status.ToString());
}

absl::Status StoredTimes::load(rocksdb::Iterator* it) {
  const size_t key_bytes = times_key(0).size();
  for (it->Seek(times_key(0)); it->Valid() && it->key()[0] == kTimes; it->Next()) {
    if (it->key().size() != key_bytes) continue;
    add(id_of(*it), TimeBounds::decode(view_of(it->value())).value_or(TimeBounds::all()));
  }
  const std::lock_guard<std::mutex> lock(mutex_);
  index_.take_changes();  // they are in the database already
  return status_of(*it);
}

void StoredTimes::add(JobId id, const TimeBounds& bounds) {
  const std::lock_guard<std::mutex> lock(mutex_);
  index_.add(id, bounds);
}

void StoredTimes::add(const Job& job) { add(job.id, TimeBounds::of(job.submit_ms, job.end_ms)); }

absl::Status StoredTimes::add_rows(rocksdb::Iterator* rows) {
  for (rows->Seek(std::string(1, kShare)); in_share(*rows); rows->Next()) {
    const std::string_view key = view_of(rows->key());
    const size_t id_at = key.find('\0') + 1;
    if (key.size() != id_at + sizeof(JobId)) continue;  // a body, or the key of a step
    // A damaged row must not be skipped: the query that reads it reports the damage.
    add(id_of(key.data() + id_at), times_of(view_of(rows->value())).value_or(TimeBounds::all()));
  }
  return status_of(*rows);
}

void StoredTimes::save(rocksdb::WriteBatch* batch) {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const auto& [first, bounds] : index_.take_changes())
    batch->Put(times_key(first), bounds.encode());
}

void StoredTimes::remove_below(JobId id, rocksdb::WriteBatch* batch) {
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const JobId first : index_.remove_below(range_of(id))) batch->Delete(times_key(first));
}

void StoredTimes::set_position(Index written, rocksdb::WriteBatch* batch) {
  batch->Put(kTimesPositionKey, number(written));
}

std::optional<JobId> StoredTimes::next_candidate(JobId id, const JobFilter& filter) const {
  const std::lock_guard<std::mutex> lock(mutex_);
  return index_.next_candidate(id, filter);
}

}  // namespace xce::history
