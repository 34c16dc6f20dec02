// The controllers as a daemon sees them: the calls of operations.h over one context
// (context_link.h), or the fake of a test, which has those that its test needs. Results, errors and
// threads as there.
#ifndef XCE_LIBXCE_CLIENT_LINK_H_
#define XCE_LIBXCE_CLIENT_LINK_H_

#include <cerrno>
#include <cstdint>
#include <string>
#include <vector>

#include "libxce/client/operations.h"

namespace xce::client {

class Reflector;

class Link {
 public:
  virtual ~Link() = default;

  // ---- the connection
  // From now on pushes, losses and repairs of the connection are told to that reflector.
  virtual void attach(Reflector* reflector) = 0;
  // Ends the calls in flight; later ones fail at once. From any thread.
  virtual void stop() {}
  // Waits until the reflector has received the pushes that have arrived, or a gap for them.
  virtual void await_pushes() {}
  // Rises with every connection made.
  virtual uint64_t generation() = 0;
  // By how much the primary wants hellos to be further apart (engine.h).
  virtual int more_patience_ms() { return 0; }
  // "host:port" of the controller, or "".
  virtual std::string current_master() { return ""; }
  // Of this thread's last failed call: words, and its attempts (common/base/trail.h).
  virtual std::string last_error() { return ""; }
  virtual std::string last_trail() { return ""; }

  // The cluster's time in milliseconds since the epoch, by the last hello; before that this
  // machine's. Any thread.
  virtual int64_t time_ms();

  // A worker's later hellos report this load. Any thread.
  virtual void set_load(const HostLoad&) {}

  // ---- calls
  // Connects first, if need be. deadline_ms 0: the context's own.
  virtual int hello(xce_hello_t*, int /*deadline_ms*/) { return -ENOSYS; }
  // This thread's next write is done once for this key, however often it is made (xce_op_id_of_key).
  virtual void set_op_key(const std::string&) {}
  virtual int write(const Op&, Result* = nullptr) { return -ENOSYS; }
  // As xcecli_subscribe and xcecli_unsubscribe. When one of these or a join returns, the reflector
  // has received every push that was sent before its reply, or a gap. Other replies overtake pushes.
  virtual int subscribe(Index /*from*/) { return -ENOSYS; }
  virtual int unsubscribe() { return -ENOSYS; }
  virtual int jobs(const JobFilter&, JobPage*) { return -ENOSYS; }
  virtual int history(const JobFilter&, JobPage*) { return -ENOSYS; }
  virtual int job(JobId, JobPage*) { return -ENOSYS; }
  virtual int hosts(std::vector<Host>*) { return -ENOSYS; }
  virtual int queues(std::vector<Queue>*) { return -ENOSYS; }
  virtual int reservations(std::vector<Reservation>*) { return -ENOSYS; }
  virtual int policies(std::vector<Policy>*) { return -ENOSYS; }
  virtual int ledger(const LedgerQuery&, LedgerPage*) { return -ENOSYS; }
  virtual int cluster_status(ClusterStatus*) { return -ENOSYS; }
  virtual int estimates(const EstimateList&) { return -ENOSYS; }
  virtual int answer_output(const OutputChunk&) { return -ENOSYS; }
};

}  // namespace xce::client

#endif  // XCE_LIBXCE_CLIENT_LINK_H_
