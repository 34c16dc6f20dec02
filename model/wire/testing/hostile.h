// Requests that nobody in his right mind sends: any operation of the schema, mostly with values
// that make sense, so that it gets far, and here and there with extreme ones: wide texts, long
// lists, one id a thousand times. The same seed gives the same requests.
#ifndef XCE_MODEL_WIRE_TESTING_HOSTILE_H_
#define XCE_MODEL_WIRE_TESTING_HOSTILE_H_

#include <cstdint>
#include <string>
#include <utility>

#include "model/schema/client.capnp.h"
#include "model/wire/testing/fill.h"

namespace xce::wire {

class Hostile {
 public:
  explicit Hostile(uint64_t seed);

  // Its requests speak of this job from now on, too, and of the newest of those before.
  void know_job(uint64_t id);
  // What sensible values there are, by the names of fields.
  Vocabulary& words() { return words_; }

  // The next operation, of at most so many bytes, about: as often a submission or a control of jobs
  // as anything else.
  void fill(Op::Builder op, size_t bytes = 2'900'000);
  void choose(std::string bytes) { filler_.choose(std::move(bytes)); }
  uint64_t upto(uint64_t n) { return filler_.upto(n); }

 private:
  Vocabulary words_;
  Filler filler_;
};

}  // namespace xce::wire

#endif  // XCE_MODEL_WIRE_TESTING_HOSTILE_H_
