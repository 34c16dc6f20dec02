// The replicated state as bytes: a row of Cap'n Proto records (model/schema/snapshot.capnp), each
// behind its length. Not PURE only because of Cap'n Proto; no I/O, no locks of its own: fit for a
// forked child.
#ifndef XCE_CONTROLLER_SAVED_STATE_STATE_CODEC_H_
#define XCE_CONTROLLER_SAVED_STATE_STATE_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "controller/state/snapshot.h"
#include "controller/state/state.h"

namespace xce::service {

// Takes the next bytes; false: no more are wanted.
using ByteSink = std::function<bool(std::string_view)>;
// Gives up to n further bytes; 0: no more.
using ByteSource = std::function<size_t(char* to, size_t n)>;

// Writes the whole state; a body that several jobs share is written once. False: the sink wanted no
// more.
bool save_state(const state::State& state, const ByteSink& sink);

// Parts of a state that cannot be read, and are left out.
struct Losses {
  std::vector<std::string> parts;  // what they were, and why
  // Whether the file is damaged somewhere in these bytes of the state, which were read by now.
  std::function<bool(uint64_t from, uint64_t to)> damaged;
};

// Reads what save_state wrote and hands it to a sink, part by part. DataLoss: it makes no sense;
// FailedPrecondition: the cluster's version is newer than this release. lost: null: nothing may be.
absl::Status read_state(const ByteSource& source, state::StateSink* to, Losses* lost = nullptr);
// The same, into a new state.
absl::StatusOr<std::unique_ptr<state::State>> load_state(const ByteSource& source,
                                                         Losses* lost = nullptr);

// Loads a state in steps, so that a controller can vote between them. Not thread safe. Errors are
// those of read_state().
class StateLoader {
 public:
  StateLoader();
  ~StateLoader();

  // Decodes one more record, a few hundred jobs.
  absl::Status step(const ByteSource& source);
  Index applied() const;         // the last entry in the state; known after the first step
  state::State* loaded() const;  // null: more steps are needed

 private:
  struct Impl;
  const std::unique_ptr<Impl> impl_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SAVED_STATE_STATE_CODEC_H_
