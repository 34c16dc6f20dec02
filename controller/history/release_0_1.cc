#include "controller/history/release_0_1.h"

#include <rocksdb/db.h>
#include <spdlog/spdlog.h>

#include <memory>
#include <string>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "common/base/crash_point.h"
#include "common/base/status_macros.h"
#include "controller/history/keys.h"
#include "model/wire/codec.h"

namespace xce::history {
namespace {

constexpr char kFirstRow[] = "j", kBehindRows[] = "k";
constexpr char kPositionKey[] = "m/written";
constexpr size_t kBatchBytes = size_t{4} << 20;
constexpr uint64_t kRowsPerLogLine = 1'000'000;

absl::Status checked(const rocksdb::Status& status) {
  return status.ok() ? absl::OkStatus() : absl::DataLossError(status.ToString());
}

absl::StatusOr<Row> decode_row(const rocksdb::Iterator& it) {
  const std::string_view record = view_of(it.value());
  const Index departed = departed_of(record);
  std::string problem = "the record is too short";
  try {
    if (departed != 0)
      return Row{departed,
                 std::make_shared<const Job>(wire::decode_job(record.substr(sizeof departed)))};
  } catch (const wire::CodecError& error) {
    problem = error.what();
  }
  return absl::DataLossError(
      absl::StrCat("the row with key 0x", it.key().ToString(true), " is damaged: ", problem));
}

// Reads one batch of rows from the key `*from` on, moves `*from` past it, and adds the deletion of
// each row to `deletions`. No rows: none are left.
absl::StatusOr<std::vector<Row>> read_batch(rocksdb::DB* db, std::string* from,
                                            rocksdb::WriteBatch* deletions) {
  const rocksdb::Slice end(kBehindRows);
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  options.iterate_upper_bound = &end;
  const std::unique_ptr<rocksdb::Iterator> it(db->NewIterator(options));
  std::vector<Row> rows;
  size_t bytes = 0;
  for (it->Seek(*from); it->Valid() && bytes < kBatchBytes; it->Next()) {
    ASSIGN_OR_RETURN(Row row, decode_row(*it));
    rows.push_back(std::move(row));
    bytes += it->value().size();
    RETURN_IF_ERROR(checked(deletions->Delete(it->key())));
    *from = it->key().ToString() + '\0';
  }
  RETURN_IF_ERROR(status_of(*it));
  return rows;
}

}  // namespace

bool is_row_of_0_1(std::string_view key) { return key >= kFirstRow && key < kBehindRows; }

absl::Status convert_rows_of_0_1(rocksdb::DB* db, const WriteRows& write) {
  std::string position;
  const rocksdb::Status found = db->Get(rocksdb::ReadOptions(), kPositionKey, &position);
  if (found.IsNotFound()) return absl::OkStatus();
  RETURN_IF_ERROR(checked(found));
  const Index upto = departed_of(position);
  if (upto == 0) return absl::DataLossError("the stored log position is damaged");

  spdlog::info("converting the job history in {} from the format of release 0.1", db->GetName());
  std::string from = kFirstRow;
  uint64_t converted = 0;
  for (bool more = true; more;) {
    rocksdb::WriteBatch deletions;
    ASSIGN_OR_RETURN(const std::vector<Row> rows, read_batch(db, &from, &deletions));
    more = !rows.empty();
    RETURN_IF_ERROR(write(rows, upto));  // also without rows, for the position
    crash_point("upgrade.history_written");
    RETURN_IF_ERROR(checked(db->Write(rocksdb::WriteOptions(), &deletions)));
    crash_point("upgrade.history_deleted");
    converted += rows.size();
    if (converted % kRowsPerLogLine < rows.size()) spdlog::info("{} jobs so far", converted);
  }

  // Frees the space. Scans of the index would also have to step over every deleted key.
  const rocksdb::Slice first(kFirstRow), end(kBehindRows);
  RETURN_IF_ERROR(checked(db->CompactRange(rocksdb::CompactRangeOptions(), &first, &end)));
  crash_point("upgrade.history_compacted");
  rocksdb::WriteOptions durable;
  durable.sync = true;
  RETURN_IF_ERROR(checked(db->Delete(durable, kPositionKey)));
  crash_point("upgrade.history_done");
  spdlog::info("converted {} jobs in the history", converted);
  return absl::OkStatus();
}

}  // namespace xce::history
