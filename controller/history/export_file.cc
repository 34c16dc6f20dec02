#include "controller/history/export_file.h"

#include <rocksdb/file_system.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/status_macros.h"
#include "controller/history/keys.h"
#include "controller/history/release_0_1.h"

namespace xce::history {
namespace {

// A file system in which every path is the given bytes.
class OneFileInMemory final : public rocksdb::FileSystemWrapper {
 public:
  explicit OneFileInMemory(std::string_view bytes)
      : FileSystemWrapper(rocksdb::FileSystem::Default()), bytes_(bytes) {}
  const char* Name() const override { return "OneFileInMemory"; }

  rocksdb::IOStatus GetFileSize(const std::string& /*path*/, const rocksdb::IOOptions& /*options*/,
                                uint64_t* size, rocksdb::IODebugContext* /*debug*/) override {
    *size = bytes_.size();
    return rocksdb::IOStatus::OK();
  }
  rocksdb::IOStatus NewRandomAccessFile(const std::string& /*path*/,
                                        const rocksdb::FileOptions& /*options*/,
                                        std::unique_ptr<rocksdb::FSRandomAccessFile>* file,
                                        rocksdb::IODebugContext* /*debug*/) override {
    *file = std::make_unique<File>(bytes_);
    return rocksdb::IOStatus::OK();
  }

 private:
  class File final : public rocksdb::FSRandomAccessFile {
   public:
    explicit File(std::string_view bytes) : bytes_(bytes) {}
    rocksdb::IOStatus Read(uint64_t offset, size_t n, const rocksdb::IOOptions& /*options*/,
                           rocksdb::Slice* result, char* scratch,
                           rocksdb::IODebugContext* /*debug*/) const override {
      *result = {scratch, offset < bytes_.size() ? bytes_.copy(scratch, n, offset) : 0};
      return rocksdb::IOStatus::OK();
    }

   private:
    std::string_view bytes_;
  };

  std::string_view bytes_;
};

// The kinds of keys in keys.h.
enum class KeyKind : uint8_t { kIndexEntry, kRow, kBody, kOther };

struct ExportedKey {
  KeyKind kind = KeyKind::kOther;
  JobId id = 0;
};

ExportedKey parse_key(std::string_view key) {
  if (key.size() == 1 + sizeof(JobId) && key[0] == kIndex)
    return {KeyKind::kIndexEntry, id_of(&key[1])};
  const ShareKey share = !key.empty() && key[0] == kShare ? ShareKey::of(key) : ShareKey();
  if (share.kind == ShareKey::kRow) return {KeyKind::kRow, share.id};
  if (share.kind == ShareKey::kBody) return {KeyKind::kBody, share.id};
  return {};
}

absl::StatusOr<Job> decode_exported_row(std::string_view record) {
  JobFilter everything;
  everything.steps = Steps::kAll;
  ASSIGN_OR_RETURN(std::optional<Job> job, read_if(record, everything));
  if (!job) return absl::DataLossError("invalid history record");
  return *std::move(job);
}

// Adds lines such as "finished jobs 1-5, 9" to `lines`.
void list_ids(const char* what, std::vector<std::pair<JobId, JobId>> ranges,
              std::vector<std::string>* lines) {
  constexpr size_t kRangesPerLine = 50;
  std::sort(ranges.begin(), ranges.end());
  std::vector<std::string> words;
  for (size_t i = 0; i < ranges.size(); ++i) {
    const JobId first = ranges[i].first;
    while (i + 1 < ranges.size() && ranges[i + 1].first == ranges[i].second + 1) ++i;
    const JobId last = ranges[i].second;
    words.push_back(first == last ? absl::StrCat(first) : absl::StrCat(first, "-", last));
    if (words.size() == kRangesPerLine || i + 1 == ranges.size())
      lines->push_back(absl::StrCat(what, " ", absl::StrJoin(std::exchange(words, {}), ", ")));
  }
}

// Joins rows with their bodies. Those of one user and one range of IDs are neighbors in the file.
class RowAssembler {
 public:
  explicit RowAssembler(const TakeRows& take) : take_(take) {}

  absl::Status add(std::string_view key, std::string value) {
    const ExportedKey parsed = parse_key(key);
    if (parsed.kind == KeyKind::kIndexEntry) indexed_.push_back(parsed.id);
    if (parsed.kind != KeyKind::kRow && parsed.kind != KeyKind::kBody) return absl::OkStatus();
    std::string group = share_key(key.substr(1, key.find('\0') - 1), range_of(parsed.id));
    if (group != group_) RETURN_IF_ERROR(flush());
    group_ = std::move(group);
    if (parsed.kind == KeyKind::kRow) {
      records_.push_back(std::move(value));
    } else if (Body body; read_body_into(value, &body)) {
      bodies_.emplace(key, std::move(body));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<ExportContents> finish() {
    RETURN_IF_ERROR(flush());
    std::sort(recovered_.begin(), recovered_.end());
    std::vector<std::pair<JobId, JobId>> missing;
    for (const JobId id : indexed_) {
      contents_.next_id = std::max(contents_.next_id, id + 1);
      if (!std::binary_search(recovered_.begin(), recovered_.end(), id))
        missing.emplace_back(id, id);
    }
    list_ids("finished jobs", std::move(missing), &contents_.lost);
    list_ids("the scripts and environments of finished jobs", std::move(without_body_),
             &contents_.lost);
    return std::move(contents_);
  }

 private:
  struct Body {
    std::shared_ptr<const JobBody> body;
    std::shared_ptr<const Step> wide_step;
  };

  static bool read_body_into(std::string_view record, Body* to) {
    to->body = read_body(record, &to->wide_step).value_or(nullptr);
    return to->body != nullptr;
  }

  absl::Status flush() {
    std::vector<Row> rows;
    for (const std::string& record : records_) {
      absl::StatusOr<Job> job = decode_exported_row(record);
      if (!job.ok()) continue;
      const auto body = bodies_.find(body_key(job->id, job->spec.user, body_of(record)));
      if (body != bodies_.end()) {
        job->spec.body = body->second.body;
        if (body->second.wide_step != nullptr) job->spec.step = body->second.wide_step;
      } else if (!(body_of(record) == BodyHash())) {
        without_body_.emplace_back(job->id, job->id + job->tasks - 1);
      }
      recovered_.push_back(job->id);
      contents_.jobs += job->tasks;
      contents_.next_id = std::max(contents_.next_id, job->id + job->tasks);
      rows.push_back({departed_of(record), std::make_shared<const Job>(*std::move(job))});
    }
    records_.clear();
    bodies_.clear();
    return rows.empty() ? absl::OkStatus() : take_(rows);
  }

  const TakeRows& take_;
  std::string group_;  // the key prefix of records_ and bodies_
  std::vector<std::string> records_;
  std::map<std::string, Body> bodies_;
  std::vector<JobId> indexed_, recovered_;
  std::vector<std::pair<JobId, JobId>> without_body_;
  ExportContents contents_;
};

absl::StatusOr<ExportContents> check_entries(rocksdb::Iterator* it) {
  ExportContents contents;
  std::vector<JobId> indexed;  // sorted, and complete before the first row
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    const ExportedKey key = parse_key(view_of(it->key()));
    if (is_row_of_0_1(view_of(it->key()))) ++contents.jobs;
    if (key.kind == KeyKind::kIndexEntry) indexed.push_back(key.id);
    if (key.kind == KeyKind::kBody) RETURN_IF_ERROR(read_body(view_of(it->value())).status());
    if (key.kind != KeyKind::kRow) continue;
    ASSIGN_OR_RETURN(const Job job, decode_exported_row(view_of(it->value())));
    if (std::binary_search(indexed.begin(), indexed.end(), key.id)) contents.jobs += job.tasks;
    contents.next_id = std::max(contents.next_id, key.id + job.tasks);
  }
  RETURN_IF_ERROR(status_of(*it));
  return contents;
}

// Whether the padding in the file's footer is still zero. No checksum covers these bytes.
bool has_clean_footer(std::string_view file) {
  // The kind of checksum, four varints padded to 40 bytes, the format's version, a magic number.
  constexpr size_t kFooterBytes = 53, kNumbersBytes = 40;
  if (file.size() < kFooterBytes) return false;
  int numbers = 0;
  for (const char byte : file.substr(file.size() - kFooterBytes + 1, kNumbersBytes)) {
    if (numbers == 4 && byte != 0) return false;
    if (numbers < 4 && static_cast<uint8_t>(byte) < 0x80) ++numbers;
  }
  return numbers == 4;
}

// RocksDB's reader on a table file in memory.
class TableInMemory {
 public:
  explicit TableInMemory(std::string_view file)
      : env_(rocksdb::NewCompositeEnv(std::make_shared<OneFileInMemory>(file))),
        reader_(options_with(env_.get())) {}

  rocksdb::Status open() { return reader_.Open("history"); }
  rocksdb::Status verify() { return reader_.VerifyChecksum(); }
  // It stops at a damaged block.
  std::unique_ptr<rocksdb::Iterator> iterator() {
    rocksdb::ReadOptions reading;
    reading.fill_cache = false;
    return std::unique_ptr<rocksdb::Iterator>(reader_.NewIterator(reading));
  }

 private:
  static rocksdb::Options options_with(rocksdb::Env* env) {
    rocksdb::Options options;
    options.env = env;
    return options;
  }

  const std::unique_ptr<rocksdb::Env> env_;
  rocksdb::SstFileReader reader_;
};

// The first of the keys above `after` that can be read up to the file's end; empty if there is none.
std::string first_key_of_tail(TableInMemory* table, const std::string& after) {
  std::string first;
  const auto it = table->iterator();
  for (it->SeekToLast(); it->Valid() && view_of(it->key()) > after; it->Prev())
    first = view_of(it->key());
  return first;
}

}  // namespace

absl::StatusOr<ExportContents> check_export(std::string_view file) {
  if (!has_clean_footer(file)) return absl::DataLossError("its last bytes are invalid");
  TableInMemory table(file);
  rocksdb::Status status = table.open();
  if (status.ok()) status = table.verify();
  if (!status.ok()) return absl::DataLossError(status.ToString());
  return check_entries(table.iterator().get());
}

absl::StatusOr<ExportContents> salvage_export(std::string_view file, const TakeRows& take) {
  TableInMemory table(file);
  if (!table.open().ok()) {
    ExportContents nothing;
    nothing.lost.emplace_back("the whole job history");
    return nothing;
  }
  RowAssembler assembler(take);
  std::string head_end;  // the last key before the damage
  auto it = table.iterator();
  for (it->SeekToFirst(); it->Valid(); it->Next()) {
    head_end = view_of(it->key());
    RETURN_IF_ERROR(assembler.add(head_end, it->value().ToString()));
  }
  const bool has_gap = !it->status().ok();
  const std::string tail_begin = has_gap ? first_key_of_tail(&table, head_end) : "";
  if (!tail_begin.empty()) {
    it = table.iterator();
    for (it->Seek(tail_begin); it->Valid(); it->Next())
      RETURN_IF_ERROR(assembler.add(view_of(it->key()), it->value().ToString()));
  }
  ASSIGN_OR_RETURN(ExportContents contents, assembler.finish());
  // The index comes first in the file, and is the only source of the IDs of lost rows.
  const std::string first_row_key(1, kShare);
  if (has_gap && head_end < first_row_key && (tail_begin.empty() || tail_begin > first_row_key))
    contents.lost.emplace_back("a part of the job history, with finished jobs of unknown IDs");
  return contents;
}

}  // namespace xce::history
