// A recorded log together with what the recording release made of each entry: record_replay.cc
// writes it and replay_test.cc checks it. Compiles against release 0.1 too. Any thread.
//
// A recording is a sequence of texts, each behind its length (8 bytes). Every entry has three: its
// bytes, its outcome, and a snapshot taken after it, which is empty for most entries.
#ifndef XCE_E2E_FEATURES_FORMATS_REPLAY_H_
#define XCE_E2E_FEATURES_FORMATS_REPLAY_H_

#include <cstdint>
#include <istream>
#include <ostream>
#include <sstream>
#include <string>

#include "controller/state/state.h"

namespace xce::formats {

inline void write_text(std::ostream& out, const std::string& text) {
  const uint64_t length = text.size();
  out.write(reinterpret_cast<const char*>(&length), sizeof length);
  out << text;
}

// Returns false at the end of the recording.
inline bool read_text(std::istream& in, std::string* text) {
  uint64_t length = 0;
  if (!in.read(reinterpret_cast<char*>(&length), sizeof length)) return false;
  text->resize(length);
  return static_cast<bool>(in.read(text->data(), static_cast<std::streamsize>(length)));
}

// The outcome of an entry that stands for a restore. Its snapshot is the restored state.
inline constexpr const char* kRestored = "restored";

// The replies to an entry's commands, without their wording, and the jobs that it archived.
inline std::string outcome_of(const state::Applied& applied) {
  std::ostringstream out;
  for (const Result& result : applied.results) {
    out << "status " << result.status << " job " << result.job << " count " << result.count
        << " existing " << result.existing << " revision " << result.revision << " epoch "
        << result.epoch << " outbox " << result.outbox_applied << " items";
    for (const int32_t status : result.item_status) out << ' ' << status;
    out << '\n';
  }
  out << "archived";
  for (const Job& job : applied.departed) out << ' ' << job.id;
  return out.str();
}

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_REPLAY_H_
