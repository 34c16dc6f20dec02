// How the history uses its database:
// - Jobs are sorted by user, so one user's data is cheap to measure and delete. Each controller
//   deletes old jobs according to its own free disk space, so full histories can differ slightly.
// - Jobs with equal scripts, environments or long host lists share one copy.
// - A separate thread answers queries, and a time index lets it skip most rows. A query also covers
//   the finished jobs in memory.
// - The controller syncs the database only before a snapshot, because replaying the log repeats any
//   later writes. It stops applying log entries while 64 MiB wait to be written, and stops serving
//   if a write fails.
// - A controller that receives a snapshot also gets the archived jobs that it lacks, as one RocksDB
//   table file. The file's format is fixed, so controllers can use different RocksDB versions.
// - The database's indexes and filters share a 16 MiB cache, which bounds its memory use.
#include "controller/history/store.h"

#include <rocksdb/cache.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/filter_policy.h>
#include <rocksdb/options.h>
#include <rocksdb/rate_limiter.h>
#include <rocksdb/sst_file_reader.h>
#include <rocksdb/sst_file_writer.h>
#include <rocksdb/table.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>
#include <cstdio>
#include <limits>
#include <optional>

#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "controller/history/environments.h"
#include "controller/history/keys.h"
#include "controller/history/read_guard.h"
#include "controller/history/release_0_1.h"
#include "model/tags/tags.h"
#include "model/types/array_spec.h"
#include "model/types/packed_step.h"
#include "model/types/size.h"
#include "spdlog/spdlog.h"

namespace xce::history {
namespace {

constexpr size_t kMaxLookUps = 5000;  // per page: keeps a page within tens of milliseconds
constexpr size_t kMaxBatchBytes = size_t{4} << 20;
constexpr size_t kMaxKnownBodies = 4096;
constexpr uint64_t kMaxDropBytes = uint64_t{64} << 20;  // with one write: as many as wait for it
constexpr JobId kNoId = std::numeric_limits<JobId>::max();

// Sets every option that decides the format of a file. RocksDB's defaults change between its
// releases, but controllers exchange these files, and a downgrade must still open them.
void pin_file_format(rocksdb::Options* options, rocksdb::BlockBasedTableOptions* table) {
  options->compression = rocksdb::kLZ4Compression;
  options->bottommost_compression = rocksdb::kZSTD;
  options->wal_compression = rocksdb::kNoCompression;
  options->recycle_log_file_num = 0;
  options->track_and_verify_wals_in_manifest = false;
  options->write_dbid_to_manifest = false;
  options->enable_blob_files = false;
  table->format_version = 5;
  table->checksum = rocksdb::kXXH3;
  // In small blocks, so that a look-up costs the same in a file of any size. Each file describes
  // its own layout: releases that write whole indexes and filters read these, and the reverse.
  table->index_type = rocksdb::BlockBasedTableOptions::kTwoLevelIndexSearch;
  table->partition_filters = true;
  table->metadata_block_size = 4096;
  table->data_block_index_type = rocksdb::BlockBasedTableOptions::kDataBlockBinarySearch;
  table->filter_policy.reset(rocksdb::NewBloomFilterPolicy(10));
}

// Replaces RocksDB's text log, which fails an assertion when it is written again after a write has
// failed, as on a full disk. Errors reach the controller's log through their statuses.
class DebugLog final : public rocksdb::Logger {
 public:
  DebugLog() : Logger(rocksdb::InfoLogLevel::WARN_LEVEL) {}

  using Logger::Logv;
  void Logv(const char* format, va_list arguments) override {
    char line[1024];
    if (std::vsnprintf(line, sizeof line, format, arguments) > 0)
      spdlog::debug("history: {}", static_cast<const char*>(line));
  }
};

// max_bytes: see Store::open. With little room, files are small, so that they can go one by one.
rocksdb::Options options_of(uint64_t max_bytes) {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  // A torn end of its log is what a crash leaves; the rows in it come again from ours.
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kPointInTimeRecovery;
  options.write_buffer_size = size_t{8} << 20;
  if (max_bytes != 0) {
    const auto at_most = [max_bytes](uint64_t part, uint64_t usual) {
      return std::clamp<uint64_t>(max_bytes / part, 65536, usual);
    };
    options.write_buffer_size = at_most(64, options.write_buffer_size);
    options.target_file_size_base = at_most(64, options.target_file_size_base);
    options.max_bytes_for_level_base = at_most(16, options.max_bytes_for_level_base);
  }
  // Nine tenths are on the last level: what was dropped and is not yet off the disk is at most as
  // much as the others hold.
  options.level_compaction_dynamic_level_bytes = true;
  options.max_write_buffer_number = 3;
  options.max_total_wal_size = uint64_t{32} << 20;
  options.max_background_jobs = 2;
  options.max_open_files = 256;
  options.allow_fallocate = false;  // an empty history should not take megabytes
  options.bytes_per_sync = uint64_t{1} << 20;
  options.wal_bytes_per_sync = uint64_t{1} << 20;
  // The log's writes, for which clients wait, come first on the disk.
  options.rate_limiter.reset(rocksdb::NewGenericRateLimiter(int64_t{48} << 20));
  options.info_log = std::make_shared<DebugLog>();
  options.stats_dump_period_sec = 0;
  options.stats_persist_period_sec = 0;
  rocksdb::BlockBasedTableOptions table;
  table.block_size = size_t{16} << 10;
  // One shard, since one thread reads. Smaller shards could not hold the whole index or filter of a
  // file from an earlier release.
  table.block_cache = rocksdb::NewLRUCache(size_t{16} << 20, /*num_shard_bits=*/0);
  table.cache_index_and_filter_blocks = true;
  pin_file_format(&options, &table);
  options.table_factory.reset(rocksdb::NewBlockBasedTableFactory(table));
  return options;
}

// Reads the jobs of a page. Neighbours often have the same body.
class Rows {
 public:
  Rows(rocksdb::DB* db, bool full) : db_(db), full_(full) {}

  // The job of the row that the index is at, if it may match. Nothing, too, if it was dropped a
  // moment ago.
  absl::StatusOr<std::optional<Job>> job_at(const rocksdb::Iterator& index,
                                            const JobFilter& filter) {
    ASSIGN_OR_RETURN(const std::string_view row,
                     get(share_key(user_of(index), id_of(index)), &row_));
    if (row.empty()) return std::nullopt;
    return read_if(row, filter);
  }
  bool was_there() const { return !row_.empty(); }  // the row of the last job_at()
  // Gives the job of that row its body, if that is wanted, and the lists of a wide step.
  absl::Status add_body(Job* job) {
    const BodyHash hash = body_of(view_of(row_));
    const bool lacks_lists = job->spec.step != nullptr && job_hosts_of(*job->spec.step) == 0;
    if ((!full_ && !lacks_lists) || hash == BodyHash()) return absl::OkStatus();
    std::string key = body_key(job->id, job->spec.user, hash);
    if (key != key_) {
      rocksdb::PinnableSlice value;
      ASSIGN_OR_RETURN(const std::string_view bytes, get(key, &value));
      if (bytes.empty()) {
        job->deleted = DeletedPart::kBody;
        return absl::OkStatus();
      }
      ASSIGN_OR_RETURN(body_, read_body(bytes, &wide_step_));
      key_ = std::move(key);
    }
    if (full_) job->spec.body = body_;
    if (wide_step_ != nullptr) job->spec.step = wide_step_;
    return absl::OkStatus();
  }

 private:
  absl::StatusOr<std::string_view> get(const std::string& key, rocksdb::PinnableSlice* value) {
    value->Reset();
    const rocksdb::Status status =
        db_->Get(rocksdb::ReadOptions(), db_->DefaultColumnFamily(), key, value);
    if (status.IsNotFound()) return std::string_view();
    if (!status.ok()) return absl::DataLossError(status.ToString());
    return view_of(*value);
  }

  rocksdb::DB* const db_;
  const bool full_;
  rocksdb::PinnableSlice row_;
  std::string key_;  // of body_
  std::shared_ptr<const JobBody> body_;
  std::shared_ptr<const Step> wide_step_;
};

// Walks the index in either direction. Given a tag or a user, it uses their keys to jump over the
// IDs of all other jobs.
class IndexWalk {
 public:
  IndexWalk(rocksdb::DB* db, bool down, std::string user, std::string tag)
      : down_(down),
        user_(std::move(user)),
        tag_(std::move(tag)),
        index_(db->NewIterator(rocksdb::ReadOptions())),
        share_(user_.empty() && tag_.empty() ? nullptr : db->NewIterator(rocksdb::ReadOptions())) {}

  // Moves to this ID, or to the next one in the walk's direction.
  void seek(JobId id) { down_ ? index_->SeekForPrev(index_key(id)) : index_->Seek(index_key(id)); }
  bool valid() const { return !ended_ && in_index(*index_); }
  const rocksdb::Iterator& index() const { return *index_; }
  // Whether the job is another user's.
  bool foreign() const { return !user_.empty() && user_of(*index_) != user_; }
  void next() {
    if (foreign() || !tag_.empty()) return jump();
    down_ ? index_->Prev() : index_->Next();
  }
  // Moves past the blocks of IDs whose times cannot match. False if no row remains.
  bool skip_to_candidate(const StoredTimes& times, const JobFilter& filter) {
    while (valid()) {
      const JobId id = id_of(*index_);
      const std::optional<JobId> candidate = times.next_candidate(id, filter);
      if (!candidate || *candidate == id) return candidate.has_value();
      seek(*candidate);
    }
    return false;
  }
  absl::Status status() const {
    RETURN_IF_ERROR(status_of(*index_));
    return share_ == nullptr ? absl::OkStatus() : status_of(*share_);
  }

 private:
  // The user's next key may be a body or a step instead of a row. Then the next call jumps again.
  void jump() {
    const JobId next = down_ ? id_of(*index_) - 1 : id_of(*index_) + 1;
    const std::string key = tag_.empty() ? share_key(user_, next) : tag_key(tag_, next);
    down_ ? share_->SeekForPrev(key) : share_->Seek(key);
    const rocksdb::Slice prefix(key.data(), key.size() - sizeof(JobId));
    ended_ = !share_->Valid() || !share_->key().starts_with(prefix);
    if (!ended_) seek(id_of(share_->key().data() + prefix.size()));
  }

  const bool down_;
  const std::string user_, tag_;
  const std::unique_ptr<rocksdb::Iterator> index_, share_;
  bool ended_ = false;
};

}  // namespace

Store::Store(std::string directory, uint64_t max_jobs, uint64_t max_bytes)
    : directory_(std::move(directory)), max_jobs_(max_jobs), max_bytes_(max_bytes) {}

Store::~Store() {
  if (db_ != nullptr) (void)db_->Close();
}

absl::Status Store::failed(const char* what, const std::string& why) const {
  return absl::DataLossError(
      absl::StrCat("cannot ", what, " the history of ended jobs in ", directory_, ": ", why,
                   ". Free up space or repair the disk, and restart the controller. If the files "
                   "are damaged, move the data directory aside and bring this controller back with "
                   "`xce cluster replace`; the other controllers have copies of the history."));
}

absl::Status Store::failed(const char* what, const rocksdb::Status& cause) const {
  const absl::Status status = failed(what, cause.ToString());
  return cause.IsNoSpace() ? absl::ResourceExhaustedError(status.message()) : status;
}

absl::Status Store::check_reads() const {
  const rocksdb::IOStatus error = guard_->error();
  return error.ok() ? absl::OkStatus() : failed("read", error);
}

absl::StatusOr<std::unique_ptr<Store>> Store::open(const std::string& directory, uint64_t max_jobs,
                                                   uint64_t max_bytes, rocksdb::Env* env) {
  std::unique_ptr<Store> store(new Store(directory, max_jobs, max_bytes));
  rocksdb::DB* db = nullptr;
  rocksdb::Options options = options_of(max_bytes);
  store->guard_ =
      std::make_shared<ReadGuard>((env != nullptr ? env : options.env)->GetFileSystem(), directory);
  store->env_ = rocksdb::NewCompositeEnv(store->guard_);
  options.env = store->env_.get();
  const rocksdb::Status status = rocksdb::DB::Open(options, directory, &db);
  if (!status.ok()) return store->failed("open", status);
  store->db_.reset(db);
  RETURN_IF_ERROR(store->load());
  if (const absl::Status times = store->times_.open(db, store->written()); !times.ok())
    return store->failed("index", std::string(times.message()));
  RETURN_IF_ERROR(store->convert());
  RETURN_IF_ERROR(store->check_reads());
  return store;
}

absl::Status Store::convert() {
  absl::Status written;
  const absl::Status status = convert_rows_of_0_1(
      db_.get(),
      [&](const std::vector<Row>& rows, Index upto) { return written = write(rows, upto); });
  return status.ok() || !written.ok() ? status : failed("convert", std::string(status.message()));
}

absl::Status Store::load() {
  measure_ = true;
  RETURN_IF_ERROR(measure());
  first_bodies_.clear();
  if (const absl::Status loaded = deletions_.load(db_.get()); !loaded.ok())
    return failed("read", std::string(loaded.message()));
  counts_.forget_all();
  uncounted_ = max_jobs_;
  std::string value;
  const rocksdb::Status status = db_->Get(rocksdb::ReadOptions(), kWrittenKey, &value);
  if (!status.ok() && !status.IsNotFound()) return failed("read", status);
  if (status.ok()) {
    const Index written = departed_of(value);
    if (written == 0) return failed("read", "the stored log position is invalid");
    written_ = written;
  }
  if (db_->Get(rocksdb::ReadOptions(), kPeakBytesKey, &value).ok())
    stored_peak_bytes_ = departed_of(value);
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(rocksdb::ReadOptions()));
  it->SeekForPrev(index_key(kNoId));
  if (in_index(*it)) highest_ = id_of(*it);
  return it->status().ok() ? absl::OkStatus() : failed("read", it->status());
}

BodyHash Store::put_body(const Row& row, BodyHashes* hashes, rocksdb::WriteBatch* batch) {
  const Job& job = *row.job;
  if (job.spec.body == nullptr) return {};
  const std::shared_ptr<const Step> step = wide_step_of(job);
  const auto [known, fresh] = hashes->try_emplace({job.spec.body.get(), step.get()});
  std::string bytes;
  if (fresh) {
    bytes = encode_body(row.departed, *job.spec.body, step);
    known->second = hash_of_body(bytes);
  }
  std::string key = body_key(job.id, job.spec.user, known->second);
  if (bodies_.count(key) != 0) return known->second;
  if (!fresh) bytes = encode_body(row.departed, *job.spec.body, step);
  batch->Put(key, bytes);
  if (const auto first = first_bodies_.find(job.spec.user); first != first_bodies_.end())
    first->second = std::min(first->second, key);
  if (bodies_.size() == kMaxKnownBodies) bodies_.clear();
  bodies_.insert(std::move(key));
  return known->second;
}

absl::Status Store::write(const std::vector<Row>& rows, Index upto) {
  const std::lock_guard<std::mutex> lock(write_mutex_);
  rocksdb::WriteBatch batch;
  BodyHashes hashes;
  for (const Row& row : rows) {
    const Job& job = *row.job;
    const BodyHash hash = put_body(row, &hashes, &batch);
    batch.Put(index_key(job.id), index_value(row.departed, job.spec.user));
    batch.Put(share_key(job.spec.user, job.id), encode_record(row.departed, job, hash));
    if (job.spec.step != nullptr)
      batch.Put(step_key(job.spec.user, job.spec.step->job, job.id), number(row.departed));
    for (const std::string& term : search_terms_of(job.spec))
      batch.Put(tag_key(term, job.id), number(row.departed));
    times_.add(job);
    highest_ = std::max(highest_, job.id);
    counts_.forget(job.id);
    uncounted_ += job.tasks;
    if (batch.GetDataSize() < kMaxBatchBytes) continue;
    RETURN_IF_ERROR(put(&batch));
  }
  upto = std::max(upto, written_.load());
  batch.Put(kWrittenKey, number(upto));
  StoredTimes::set_position(upto, &batch);
  RETURN_IF_ERROR(put(&batch));
  written_ = upto;
  RETURN_IF_ERROR(measure());
  if (bytes_ > stored_peak_bytes_) {
    stored_peak_bytes_ = bytes();
    batch.Put(kPeakBytesKey, number(stored_peak_bytes_));
    RETURN_IF_ERROR(put(&batch));
  }
  RETURN_IF_ERROR(drop_beyond_max_jobs());
  RETURN_IF_ERROR(drop_beyond_max_bytes());
  return check_reads();
}

absl::Status Store::purge_environments() {
  const std::lock_guard<std::mutex> lock(write_mutex_);
  const absl::StatusOr<uint64_t> jobs = delete_stored_environments(db_.get());
  if (!jobs.ok()) return failed("purge", std::string(jobs.status().message()));
  bodies_.clear();
  RETURN_IF_ERROR(check_reads());
  spdlog::info("deleted the environments of {} jobs from the history", *jobs);
  return absl::OkStatus();
}

absl::Status Store::put(rocksdb::WriteBatch* batch) {
  RETURN_IF_ERROR(check_reads());
  times_.save(batch);
  const rocksdb::Status status = db_->Write(rocksdb::WriteOptions(), batch);
  if (!status.ok()) return failed("write", status);
  grown_ += batch->GetDataSize();
  batch->Clear();
  return absl::OkStatus();
}

absl::StatusOr<std::vector<Store::Share>> Store::shares() const {
  std::vector<Share> shares;
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(scanning()));
  it->Seek(std::string(1, kShare));
  while (in_share(*it)) {
    const std::string_view key = view_of(it->key());
    const size_t end = key.find('\0');
    Share share;
    share.user = std::string(key.substr(1, end - 1));
    share.first = range_of(id_of(key.data() + end + 1));
    ASSIGN_OR_RETURN(share.bytes, bytes_below(share, kNoId));
    it->Seek(share_key(share.user, kNoId));
    shares.push_back(std::move(share));
  }
  if (!it->status().ok()) return failed("read", it->status());
  return shares;
}

absl::StatusOr<uint64_t> Store::bytes_below(const Share& share, JobId end) const {
  const std::string from = share_key(share.user, share.first), to = share_key(share.user, end);
  const rocksdb::Range range(from, to);
  uint64_t bytes = 0;
  const rocksdb::Status status = db_->GetApproximateSizes(
      rocksdb::SizeApproximationOptions(), db_->DefaultColumnFamily(), &range, 1, &bytes);
  if (!status.ok()) return failed("measure", status);
  return bytes;
}

absl::Status Store::drop_beyond_max_jobs() {
  // Not for each row: a range of deletions costs every later read a little.
  if (max_jobs_ == 0 || uncounted_ <= max_jobs_ / 64) return absl::OkStatus();
  uncounted_ = 0;
  const absl::StatusOr<JobId> oldest_kept = counts_.nth_newest(db_.get(), max_jobs_);
  if (!oldest_kept.ok()) return failed("count", std::string(oldest_kept.status().message()));
  const JobId end = *oldest_kept;
  if (end == 0) return absl::OkStatus();
  counts_.forget_below(end);
  rocksdb::WriteBatch batch;
  batch.DeleteRange(index_key(0), index_key(end));
  ASSIGN_OR_RETURN(std::vector<Share> all, shares());
  spdlog::info("deleting the jobs below {} from the history, which keeps {} jobs", end, max_jobs_);
  for (Share& share : all) {
    ASSIGN_OR_RETURN(const DeletedJobs deleted, rows_below(share, end, false, &batch));
    deletions_.add(share.user, deleted, &batch);
    share.shortened = share.first < range_of(end);
    if (share.shortened) share.first = range_of(end);
  }
  return drop_shortened(all, &batch);
}

absl::Status Store::measure() {
  uint64_t bytes = 0;
  if (!db_->GetIntProperty(rocksdb::DB::Properties::kLiveSstFilesSize, &bytes))
    return failed("measure", "the database does not report its size");
  bytes_ = bytes;
  return absl::OkStatus();
}

absl::Status Store::drop_beyond_max_bytes() {
  RETURN_IF_ERROR(measure());
  const uint64_t room = room_bytes_.load();
  const bool is_disk_small = room != 0 && (max_bytes_ == 0 || room < max_bytes_);
  const uint64_t limit = is_disk_small ? room : max_bytes_;
  if (limit == 0 || (!measure_ && !is_disk_small && grown_ < limit / 256)) return absl::OkStatus();
  measure_ = false;
  grown_ = 0;
  // Jobs go only in a pass that finds no bodies of their user, whose space is known only afterwards.
  constexpr int kMostPasses = 4;
  bool has_dropped_bodies = true;
  for (int pass = 0; pass < kMostPasses && has_dropped_bodies && bytes_ > limit; ++pass) {
    ASSIGN_OR_RETURN(has_dropped_bodies, drop_beyond(limit));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Store::drop_beyond(uint64_t limit) {
  ASSIGN_OR_RETURN(std::vector<Share> all, shares());
  uint64_t kept = 0;  // the rest was dropped, and is still on the disk
  for (const Share& share : all) kept += share.bytes;
  if (kept <= limit) return false;
  // A bounded part now, the rest with the next writes.
  uint64_t wanted = kept - limit + limit / 64;
  measure_ = wanted > kMaxDropBytes;
  wanted = std::min(wanted, kMaxDropBytes);
  rocksdb::WriteBatch batch;
  while (wanted > 0) {
    Share& largest = *std::max_element(
        all.begin(), all.end(), [](const Share& a, const Share& b) { return a.bytes < b.bytes; });
    const uint64_t most = std::min(largest.bytes / 8 + 1, wanted);
    ASSIGN_OR_RETURN(uint64_t dropped, drop_bodies(&largest, most, &batch));
    if (dropped == 0) {
      if (!largest.bodies_from.empty()) break;
      ASSIGN_OR_RETURN(dropped, shorten(&largest, most, &batch));
      counts_.forget_below(largest.first);
    }
    if (dropped == 0) break;
    wanted -= std::min(wanted, dropped);
  }
  RETURN_IF_ERROR(drop_shortened(all, &batch));
  return std::any_of(all.begin(), all.end(),
                     [](const Share& share) { return !share.bodies_from.empty(); });
}

absl::StatusOr<uint64_t> Store::drop_bodies(Share* share, uint64_t wanted,
                                            rocksdb::WriteBatch* batch) {
  std::string& first =
      first_bodies_.try_emplace(share->user, share_key(share->user, 0)).first->second;
  const std::string behind = share_key(share->user, kNoId);
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(scanning()));
  uint64_t dropped = 0;
  for (it->Seek(first); dropped < wanted && it->Valid() && it->key().compare(behind) < 0;) {
    const ShareKey key = ShareKey::of(view_of(it->key()));
    if (key.kind == ShareKey::kRow && key.id != range_of(key.id)) {
      it->Seek(share_key(share->user, range_of(key.id) + kBodyRange));  // bodies begin a range
      continue;
    }
    // The body of a wide step also holds its hosts.
    std::shared_ptr<const Step> wide_step;
    if (key.kind == ShareKey::kBody && read_body(view_of(it->value()), &wide_step).ok() &&
        wide_step == nullptr) {
      batch->Delete(it->key());
      dropped += it->value().size();
      if (share->bodies_from.empty()) share->bodies_from = it->key().ToString();
    }
    it->Next();
  }
  if (!it->status().ok()) return failed("read", it->status());
  first = it->Valid() ? std::min(it->key().ToString(), behind) : behind;
  share->bytes -= std::min(share->bytes, dropped);
  return dropped;
}

absl::StatusOr<DeletedJobs> Store::rows_below(const Share& share, JobId end, bool unlist,
                                              rocksdb::WriteBatch* batch) const {
  DeletedJobs jobs;
  const std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(scanning()));
  const std::string behind = share_key(share.user, end);
  for (it->Seek(share_key(share.user, share.first)); it->Valid() && it->key().compare(behind) < 0;
       it->Next()) {
    const ShareKey key = ShareKey::of(view_of(it->key()));
    if (key.kind != ShareKey::kRow) continue;
    if (unlist) batch->Delete(index_key(key.id));
    const std::string_view row = view_of(it->value());
    for (const std::string& term : search_terms_in(row)) batch->Delete(tag_key(term, key.id));
    jobs.add({key.id + tasks_of(row) - 1, times_of(row).value_or(TimeBounds()).last_end_ms});
  }
  if (!it->status().ok()) return failed("read", it->status());
  return jobs;
}

absl::StatusOr<uint64_t> Store::shorten(Share* share, uint64_t wanted, rocksdb::WriteBatch* batch) {
  // In units of kBodyRange, the first end with so much before it.
  JobId low = share->first / kBodyRange + 1, high = std::max(low, highest_ / kBodyRange + 1);
  while (low < high) {
    const JobId middle = low + (high - low) / 2;
    ASSIGN_OR_RETURN(const uint64_t bytes, bytes_below(*share, middle * kBodyRange));
    if (bytes < wanted)
      low = middle + 1;
    else
      high = middle;
  }
  const JobId end = low * kBodyRange;
  ASSIGN_OR_RETURN(const DeletedJobs deleted, rows_below(*share, end, true, batch));
  deletions_.add(share->user, deleted, batch);
  if (deleted.last_id != 0) {
    displaced_until_ms_ = std::max(displaced_until_ms_.load(), deleted.last_end_ms);
    spdlog::warn("the history is full: deleting the jobs of {} up to job {}", share->user,
                 deleted.last_id);
  }
  ASSIGN_OR_RETURN(const uint64_t below, bytes_below(*share, end));
  const uint64_t dropped = std::min(share->bytes, below);
  share->first = end;
  share->bytes -= dropped;
  share->shortened = true;
  return dropped;
}

absl::Status Store::drop_shortened(const std::vector<Share>& shares, rocksdb::WriteBatch* batch) {
  std::vector<std::string> edges;
  JobId lowest = kNoId;
  for (const Share& share : shares) {
    lowest = std::min(lowest, share.first);
    if (!share.shortened) continue;
    edges.push_back(share_key(share.user, 0));
    edges.push_back(share_key(share.user, share.first));
  }
  const std::vector<rocksdb::Slice> slices(edges.begin(), edges.end());
  std::vector<rocksdb::RangePtr> ranges;
  for (size_t i = 0; i < slices.size(); i += 2) {
    batch->DeleteRange(slices[i], slices[i + 1]);
    ranges.emplace_back(&slices[i], &slices[i + 1]);
  }
  times_.remove_below(lowest, batch);
  RETURN_IF_ERROR(put(batch));
  bodies_.clear();
  // Whole files go at once, without a compaction; the few at the edge go with a later call.
  const rocksdb::Status deleted = rocksdb::DeleteFilesInRanges(
      db_.get(), db_->DefaultColumnFamily(), ranges.data(), ranges.size(), false);
  if (!deleted.ok()) return failed("shorten", deleted);
  // Bodies lie between rows that stay, so only a compaction frees their space.
  for (const Share& share : shares) {
    if (share.bodies_from.empty()) continue;
    spdlog::info("the history is full: deleting the oldest scripts of {}", share.user);
    const rocksdb::Slice from = share.bodies_from, to = first_bodies_.at(share.user);
    const rocksdb::Status compacted = db_->CompactRange(rocksdb::CompactRangeOptions(), &from, &to);
    if (!compacted.ok()) return failed("shorten", compacted);
    measure_ = true;
  }
  return measure();
}

absl::Status Store::bulk_load(const std::function<absl::Status()>& writes) {
  rocksdb::Status status = db_->SetOptions({{"disable_auto_compactions", "true"}});
  if (!status.ok()) return failed("configure", status);
  const absl::Status written = writes();
  status = db_->CompactRange(rocksdb::CompactRangeOptions(), nullptr, nullptr);
  if (status.ok()) status = db_->SetOptions({{"disable_auto_compactions", "false"}});
  return status.ok() ? written : failed("compact", status);
}

absl::Status Store::sync() {
  const rocksdb::Status status = db_->SyncWAL();
  return status.ok() ? absl::OkStatus() : failed("sync", status);
}

absl::StatusOr<std::vector<JobId>> Store::steps_of(const Query& query, size_t most) const {
  const bool down = query.filter.descending;
  const JobId after = query.filter.after_id;
  const auto before = [down](JobId a, JobId b) { return down ? a > b : a < b; };
  std::set<JobId, decltype(before)> ids(before);
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(rocksdb::ReadOptions()));
  for (const JobId job : query.filter.steps_of) {
    std::string user;
    if (const auto known = query.owners.find(job); known != query.owners.end()) {
      user = known->second;
    } else {
      it->Seek(index_key(job));
      RETURN_IF_ERROR(status_of(*it));
      if (!in_index(*it) || id_of(*it) != job) continue;
      user = std::string(user_of(*it));
    }
    const std::string all = share_key(user, job);
    const std::string first = step_key(user, job, down && after == 0 ? kNoId : after);
    for (down ? it->SeekForPrev(first) : it->Seek(first); it->Valid() && it->key().starts_with(all);
         down ? it->Prev() : it->Next()) {
      if (it->key().size() != first.size()) continue;
      const JobId id = id_of(it->key().data() + all.size());
      if (ids.size() == most && before(*ids.rbegin(), id)) break;
      if (id != after) ids.insert(id);
      if (ids.size() > most) ids.erase(std::prev(ids.end()));
    }
    RETURN_IF_ERROR(status_of(*it));
  }
  return std::vector<JobId>(ids.begin(), ids.end());
}

absl::StatusOr<Page> Store::find_steps(const Query& query) const {
  // With one step more than find_ids() looks up, it knows whether another page follows.
  ASSIGN_OR_RETURN(std::vector<JobId> ids, steps_of(query, kMaxLookUps + 1));
  return find_ids(query, std::move(ids));
}

absl::StatusOr<Page> Store::find_ids(const Query& query, std::vector<JobId> ids) const {
  std::sort(ids.begin(), ids.end());
  ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
  const bool down = query.filter.descending;
  if (down) std::reverse(ids.begin(), ids.end());
  const JobId after = query.filter.after_id;
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(rocksdb::ReadOptions()));
  Rows rows(db_.get(), query.filter.full);
  Page page;
  size_t bytes = 0, look_ups = 0;
  JobId last = after;
  for (const JobId id : ids) {
    if (after != 0 && (down ? id >= after : id <= after)) continue;
    if (query.whole_records && !page.jobs.empty() && page.jobs.back().stands_for(id)) {
      last = id;
      continue;
    }
    if (look_ups++ == kMaxLookUps || page.jobs.size() >= query.max_jobs ||
        bytes >= query.max_bytes) {
      page.next_after_id = last;
      return page;
    }
    last = id;
    it->SeekForPrev(index_key(id));  // the only row that may stand for it
    RETURN_IF_ERROR(status_of(*it));
    if (!in_index(*it)) continue;
    ASSIGN_OR_RETURN(std::optional<Job> job, rows.job_at(*it, query.filter));
    if (!job || !job->stands_for(id) || !matches(*job, query.filter)) continue;
    RETURN_IF_ERROR(rows.add_body(&*job));
    page.jobs.push_back(query.whole_records ? *std::move(job) : part_of(*job, id, 1));
    bytes += encoded_bytes(page.jobs.back(), true);
  }
  return page;
}

absl::StatusOr<Page> Store::find(const Query& query) const {
  const JobFilter& filter = query.filter;
  auto page = !filter.ids.empty()        ? find_ids(query, filter.ids)
              : !filter.steps_of.empty() ? find_steps(query)
                                         : scan(query);
  if (!page.ok()) return failed("read", std::string(page.status().message()));
  RETURN_IF_ERROR(check_reads());
  page->deleted_until_ms = deletions_.until_ms(filter, *page);
  return page;
}

absl::StatusOr<Page> Store::scan(const Query& query) const {
  const JobFilter& filter = query.filter;
  const bool down = filter.descending, array = filter.array_id != 0;
  // Ids of an array are consecutive, from its own on: what is of no array ends the walk.
  JobFilter quick = filter;
  if (array) {
    quick = JobFilter();
    quick.array_id = filter.array_id;
  }
  IndexWalk walk(db_.get(), down, quick.user, quick.tags.empty() ? "" : quick.tags.front());
  if (down) {
    const JobId from = filter.after_id == 0 ? kNoId : filter.after_id - 1;
    walk.seek(std::min(from, array ? filter.array_id + kMaxArrayTasks : kNoId));
  } else {
    walk.seek(std::max(filter.after_id + 1, filter.array_id));
  }
  Rows rows(db_.get(), filter.full);
  Page page;
  size_t bytes = 0, visits = 0;
  JobId last = filter.after_id;
  for (; walk.valid(); walk.next()) {
    if (TimeIndex::serves(filter) && !walk.skip_to_candidate(times_, filter)) break;
    const JobId id = id_of(walk.index());
    if (query.stop_at != 0 && (down ? id < query.stop_at : id > query.stop_at)) break;
    if (down && id < filter.array_id) break;
    if (visits++ == kMaxLookUps || page.jobs.size() >= query.max_jobs || bytes >= query.max_bytes) {
      page.next_after_id = last;
      return page;
    }
    last = id;
    if (walk.foreign()) continue;
    ASSIGN_OR_RETURN(std::optional<Job> job, rows.job_at(walk.index(), quick));
    if (!job && rows.was_there() && array && !down) break;
    if (!job || !matches(*job, filter)) continue;
    RETURN_IF_ERROR(rows.add_body(&*job));
    bytes += encoded_bytes(*job, true);
    page.jobs.push_back(*std::move(job));
  }
  RETURN_IF_ERROR(walk.status());
  return page;
}

absl::Status Store::export_to(const std::string& path, Index after,
                              const std::atomic<bool>& stop) const {
  const rocksdb::Options options = options_of(max_bytes_);
  rocksdb::SstFileWriter writer(rocksdb::EnvOptions(), options);
  const auto checked = [&](const rocksdb::Status& status) {
    return status.ok() ? absl::OkStatus()
                       : absl::UnavailableError(
                             absl::StrCat("cannot write ", path, ": ", status.ToString()));
  };
  absl::Status status = checked(writer.Open(path));
  const rocksdb::Snapshot* const snapshot = db_->GetSnapshot();
  rocksdb::ReadOptions reading = scanning();
  reading.snapshot = snapshot;
  std::unique_ptr<rocksdb::Iterator> it(db_->NewIterator(reading));
  // A body that departed before is there already: so was a job that had it.
  for (it->Seek(index_key(0));
       status.ok() && (in_index(*it) || in_tags(*it) || in_share(*it) || in_deletions(*it));
       it->Next()) {
    if (stop) status = absl::CancelledError("the export was cancelled");
    if (status.ok() && (in_deletions(*it) || departed_of(view_of(it->value())) > after))
      status = checked(writer.Put(it->key(), it->value()));
  }
  if (status.ok() && !it->status().ok()) status = failed("read", it->status());
  std::string written;
  if (status.ok()) {
    const rocksdb::Status got = db_->Get(reading, kWrittenKey, &written);
    const Index nothing = 1;
    if (got.IsNotFound())
      written.assign(reinterpret_cast<const char*>(&nothing), sizeof nothing);
    else if (!got.ok())
      status = failed("read", got);
  }
  if (const rocksdb::Status blocks =
          status.ok() ? check_first_blocks(db_.get()) : rocksdb::Status();
      !blocks.ok())
    status = failed("read", blocks);
  if (status.ok()) status = check_reads();
  if (status.ok()) status = checked(writer.Put(kWrittenKey, written));
  if (status.ok()) status = checked(writer.Finish());
  it.reset();
  db_->ReleaseSnapshot(snapshot);
  if (!status.ok()) ::unlink(path.c_str());
  return status;
}

absl::Status Store::index_times_of(const std::string& path) {
  rocksdb::SstFileReader file(options_of(max_bytes_));
  const rocksdb::Status opened = file.Open(path);
  if (!opened.ok() && !opened.IsCorruption()) return failed("add to", opened);
  absl::Status status = opened.ok() ? absl::OkStatus() : absl::DataLossError(opened.ToString());
  if (status.ok()) {
    const std::unique_ptr<rocksdb::Iterator> rows(file.NewIterator(scanning()));
    status = times_.add_rows(rows.get());
  }
  if (!status.ok())
    return absl::DataLossError(absl::StrCat(path, " is damaged: ", status.message()));
  rocksdb::WriteBatch batch;
  return put(&batch);
}

absl::Status Store::import_from(const std::string& path) {
  // From here on, or a write could drop the file's blocks from the time index.
  std::unique_lock<std::mutex> lock(write_mutex_);
  RETURN_IF_ERROR(index_times_of(path));
  // What is here and the file's rows may only count together once both are safe.
  RETURN_IF_ERROR(sync());
  rocksdb::IngestExternalFileOptions options;
  options.move_files = true;
  options.verify_checksums_before_ingest = true;
  const Index before = written_.load();
  const rocksdb::Status ingested = db_->IngestExternalFile({path}, options);
  if (ingested.IsCorruption())
    return absl::DataLossError(absl::StrCat(path, " is damaged: ", ingested.ToString()));
  if (!ingested.ok()) return failed("add to", ingested);
  absl::Status status = load();
  if (!status.ok()) return status;
  if (written_ >= before) {
    rocksdb::WriteBatch batch;
    StoredTimes::set_position(written_, &batch);
    RETURN_IF_ERROR(put(&batch));
    lock.unlock();
    return convert();  // the file may come from a backup of release 0.1
  }
  // The sender was behind: its position must not count.
  written_ = before;
  rocksdb::WriteOptions durable;
  durable.sync = true;
  const rocksdb::Status put = db_->Put(durable, kWrittenKey, number(before));
  return put.ok() ? absl::OkStatus() : failed("write", put);
}

}  // namespace xce::history
