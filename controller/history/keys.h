// The keys of the history's store. Numbers in them are 8 bytes, the highest first:
//   e                    the log position that the time index covers (stored_times.h)
//   e RANGE              the time index: the bounds of the times of a kBodyRange
//   i ID                 the index: which user's job it is. A row without one is not shown
//   t TERM 0 ID          a job with this tag or key (model/tags/tags.h)
//   u USER 0 ID          the row
//   u USER 0 JOB ID      a step of JOB: its row is under its own id
//   u USER 0 RANGE HASH  a body; RANGE is the lowest id of its kBodyRange
//   v USER               the bounds of the user's deleted jobs (deletions.h)
//   written              behind all others, since Store::export_to() needs them in order
// So one range holds all that a user has below an id, and few files hold what two users have.
#ifndef XCE_CONTROLLER_HISTORY_KEYS_H_
#define XCE_CONTROLLER_HISTORY_KEYS_H_

#include <rocksdb/iterator.h>
#include <rocksdb/options.h>
#include <rocksdb/slice.h>

#include <string>
#include <string_view>
#include <utility>

#include "controller/history/record.h"

namespace xce::history {

// kTimes comes before kIndex, because every release exports the keys from kIndex on.
inline constexpr char kTimes = 'e', kIndex = 'i', kTag = 't', kShare = 'u', kDeleted = 'v';
inline constexpr char kTimesPositionKey[] = "e", kWrittenKey[] = "written";
inline constexpr char kPeakBytesKey[] = "written_peak_bytes";

inline std::string with_id(std::string key, JobId id) {
  for (int shift = 56; shift >= 0; shift -= 8) key.push_back(static_cast<char>(id >> shift));
  return key;
}
inline std::string index_key(JobId id) { return with_id(std::string(1, kIndex), id); }
inline std::string share_key(std::string_view user, JobId id) {
  std::string key(1, kShare);
  key.append(user).push_back('\0');
  return with_id(std::move(key), id);
}
inline std::string tag_key(std::string_view term, JobId id) {
  std::string key(1, kTag);
  key.append(term).push_back('\0');
  return with_id(std::move(key), id);
}
inline std::string step_key(std::string_view user, JobId job, JobId step) {
  return with_id(share_key(user, job), step);
}
inline std::string times_key(JobId id) { return with_id(std::string(1, kTimes), range_of(id)); }
// The user is part of it: nobody can make a body that is taken for another's.
inline std::string body_key(JobId id, std::string_view user, const BodyHash& hash) {
  return share_key(user, range_of(id)).append(reinterpret_cast<const char*>(&hash), sizeof hash);
}

// An iterator that meets an error becomes invalid, as at the end. Its next seek clears the error.
inline absl::Status status_of(const rocksdb::Iterator& it) {
  return it.status().ok() ? absl::OkStatus() : absl::DataLossError(it.status().ToString());
}

inline bool in_index(const rocksdb::Iterator& it) { return it.Valid() && it.key()[0] == kIndex; }
inline bool in_tags(const rocksdb::Iterator& it) { return it.Valid() && it.key()[0] == kTag; }
inline bool in_share(const rocksdb::Iterator& it) { return it.Valid() && it.key()[0] == kShare; }
inline bool in_deletions(const rocksdb::Iterator& it) {
  return it.Valid() && it.key()[0] == kDeleted;
}

// For reads that should not displace what queries have cached.
inline rocksdb::ReadOptions scanning() {
  rocksdb::ReadOptions options;
  options.fill_cache = false;
  return options;
}

inline JobId id_of(const char* bytes) {
  JobId id = 0;
  for (size_t i = 0; i < sizeof id; ++i) id = id << 8 | static_cast<unsigned char>(bytes[i]);
  return id;
}
inline JobId id_of(const rocksdb::Iterator& index) { return id_of(index.key().data() + 1); }

// A key that begins with kShare.
struct ShareKey {
  enum Kind { kRow, kBody, kOther } kind = kOther;
  JobId id = 0;

  static ShareKey of(std::string_view key) {
    const size_t zero = key.find('\0');
    const std::string_view rest =
        key.substr(zero == std::string_view::npos ? key.size() : zero + 1);
    if (rest.size() == sizeof(JobId)) return {kRow, id_of(rest.data())};
    if (rest.size() == sizeof(JobId) + sizeof(BodyHash)) return {kBody, id_of(rest.data())};
    return {};
  }
};

inline std::string_view view_of(const rocksdb::Slice& slice) {
  return {slice.data(), slice.size()};
}

inline rocksdb::Slice number(const Index& value) {
  return {reinterpret_cast<const char*>(&value), sizeof value};
}

// Of the index: the entry that the job departed with, and its user.
inline std::string index_value(Index departed, const std::string& user) {
  return number(departed).ToString() + user;
}
inline std::string_view user_of(const rocksdb::Iterator& index) {
  return view_of(index.value()).substr(sizeof(Index));
}

}  // namespace xce::history

#endif  // XCE_CONTROLLER_HISTORY_KEYS_H_
