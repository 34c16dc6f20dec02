// Passes the outcome of every client's calls to the Oracle, and notes which operations were sent.
#ifndef XCE_E2E_SIM_FAULT_SIM_CALL_CHECKER_H_
#define XCE_E2E_SIM_FAULT_SIM_CALL_CHECKER_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "e2e/sim/fault_sim/coverage.h"
#include "e2e/sim/fault_sim/oracle.h"
#include "e2e/sim/fault_sim/os/client_driver.h"
#include "model/schema/client.capnp.h"

namespace xce::sim {

class CallChecker final : public ClientObserver {
 public:
  CallChecker(Oracle* oracle, Coverage* coverage) : oracle_(oracle), coverage_(coverage) {}

  // Is called with every reply and push that a client receives.
  using Reader = std::function<void(const Identity&, const Message&)>;
  void set_reader(Reader reader) { reader_ = std::move(reader); }
  // Is called with the request and the reply of each answered call, and its call_began().
  using AnswerReader =
      std::function<void(const Identity&, wire::Request::Reader, Index, const Message&)>;
  void set_answer_reader(AnswerReader reader) { answer_reader_ = std::move(reader); }

  void received(const Identity& who, const Message& message) override {
    if (reader_) reader_(who, message);
  }
  uint64_t call_began() override { return oracle_->known(); }
  void call_ended(const Identity& who, uint64_t began, client::Driver::Call& call,
                  const Message* reply) override;

 private:
  Oracle* const oracle_;
  Coverage* const coverage_;
  Reader reader_;
  AnswerReader answer_reader_;
};

}  // namespace xce::sim

#endif  // XCE_E2E_SIM_FAULT_SIM_CALL_CHECKER_H_
