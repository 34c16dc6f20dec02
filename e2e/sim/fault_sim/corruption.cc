#include "e2e/sim/fault_sim/corruption.h"

#include <cstdint>
#include <string>

#include "controller/state/snapshot.h"

namespace xce::sim {
namespace {

constexpr char kPhantomHost[] = "phantom";

class WithoutPhantom final : public state::StateBuilder {
 public:
  void outbox(const std::string& host, uint64_t seq) override {
    if (host != kPhantomHost) StateBuilder::outbox(host, seq);
  }
};

}  // namespace

bool is_corrupt(const state::State& state) { return state.outbox_applied(kPhantomHost) != 0; }

std::unique_ptr<state::State> copy_of(const state::State& state, bool corrupt) {
  WithoutPhantom builder;
  state.save(builder);
  if (corrupt) builder.StateBuilder::outbox(kPhantomHost, 1);
  return builder.finish().value();
}

}  // namespace xce::sim
