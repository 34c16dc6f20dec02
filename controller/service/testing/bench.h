// One controller on a bench: in one thread, without sockets, disks and clock. A request goes in as
// the bytes of its frame, as the gateway would take it; frames come out. What that costs is
// counted, not timed, so the same requests always cost the same. For tests of the rule that no
// request hurts anybody but its sender (docs/start/guarantees.md).
#ifndef XCE_CONTROLLER_SERVICE_TESTING_BENCH_H_
#define XCE_CONTROLLER_SERVICE_TESTING_BENCH_H_

#include <capnp/message.h>

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "controller/history/record.h"
#include "controller/service/service.h"
#include "controller/service/testing/cost.h"
#include "controller/service/testing/fake_replica.h"
#include "controller/state/state.h"
#include "model/schema/client.capnp.h"

namespace xce::service::testing {

class Bench {
 public:
  using Fill = std::function<void(wire::Request::Builder)>;

  Bench();

  struct Outcome {
    int32_t status = -1;  // of the reply; -1: there was none
    std::string message;
    uint64_t job = 0;       // of a submission
    uint32_t rows = 0;      // of a page of jobs
    uint64_t next = 0;      // of a page of jobs: where the next one begins
    size_t sent = 0;        // bytes of the request
    size_t answered = 0;    // bytes of the reply
    size_t proposed = 0;    // bytes of log entries
    size_t departed = 0;    // bytes of rows for the history
    Cost cost;              // of all that it caused, until nothing was left to do
    uint64_t waited = 0;    // steps until the reply
    uint64_t pause = 0;     // steps of the longest piece of work, in which nobody else is served
    uint64_t silence = 0;   // the most steps of the consensus thread without a heartbeat
    std::string complaint;  // what no request may cause; empty: nothing
  };

  // What is wrong with what a request did; empty: nothing. It may cost some times what it weighs,
  // and as much as a page of a list does.
  static std::string too_much(const Outcome& outcome);

  // A connection that says hello; a worker, a scheduler or an apiserver joins as well.
  ConnId connect(Role role, const std::string& name, const std::string& user = "",
                 uint32_t uid = 0, const std::vector<std::string>& features = {});
  // Sends a request. Client id and numbers of a write are the connection's unless `fill` sets them.
  Outcome call(ConnId from, const Fill& fill);
  Outcome send(ConnId from, const std::string& payload);
  // Sends this n times; the service sees them all at once, together with the next call's request.
  void post(ConnId from, int n, const Fill& fill);
  void pass(uint64_t ms);  // time passes

  // What is wrong with the state now, in words; empty: all is well. It can be saved and loaded;
  // each job can be a row of the history; every list can be read to its end by everybody.
  std::string fault();

  const state::State& state() const { return state_; }

 private:
  // Makes the rows that the history would hold.
  struct Rows : FakeArchive {
    void add(Index index, std::vector<Job> jobs) override;
    size_t keep(const Job& job);  // bytes
    size_t bytes = 0;
    std::set<history::BodyHash> bodies;
    std::string complaint;
  };
  struct Conn {
    std::shared_ptr<const Identity> who;
    std::shared_ptr<push::Flow> flow;
    ClientId client;
    uint64_t seq = 0, op_seq = 0;
  };
  std::string frame(ConnId from, const Fill& fill);
  // False, with the outcome's status, when the gateway would refuse it.
  bool read(ConnId from, const std::string& payload, Request* out);
  void settle();
  template <typename Work>
  void piece(const Work& work) {
    const uint64_t before = silent_since_ = steps();
    work();
    end_silence();
    outcome_.pause = std::max(outcome_.pause, steps() - before);
  }
  void end_silence() {
    outcome_.silence = std::max(outcome_.silence, steps() - silent_since_);
    silent_since_ = steps();
  }
  // Time is what was done: a thousand steps are a microsecond.
  uint64_t now_us() const { return passed_us_ + steps() / 1000; }
  void apply(Index index, std::string_view entry);
  void leave(std::vector<Outgoing> outgoing);
  void reply(const Answer& answer);
  void complain(const std::string& what) {
    if (outcome_.complaint.empty()) outcome_.complaint = what;
  }
  std::string saved_and_loaded() const;
  std::string rows_of_history() const;
  std::string lists();

  uint64_t passed_us_ = 1'000'000'000;
  state::State state_;
  FakeReplica replica_;
  Rows archive_;
  std::deque<std::function<void()>> later_;
  std::map<ConnId, Conn> conns_;
  std::vector<Inbound> posted_;
  uint64_t sent_at_ = 0;    // in steps
  uint64_t silent_since_ = 0;
  uint64_t waits_for_ = 0;  // seq of the request under way
  ConnId asker_ = 0;
  Outcome outcome_;
  Service service_;
};

}  // namespace xce::service::testing

#endif  // XCE_CONTROLLER_SERVICE_TESTING_BENCH_H_
