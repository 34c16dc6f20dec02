// Requests of the schema's own making (model/wire/testing/hostile.h), chosen by the input and sent
// to a whole controller, by a person, a worker, a scheduler or an apiserver: nobody but the sender
// is hurt. Each piece of the input is its sender, its length and the choices for one request.
#include "controller/service/testing/bench.h"
#include "fuzz/fuzz.h"
#include "model/wire/testing/hostile.h"
#include "spdlog/spdlog.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using xce::Role;
  using xce::fuzz::require;
  constexpr size_t kMostBytes = 200'000, kMostRequests = 30;
  spdlog::set_level(spdlog::level::off);
  xce::fuzz::Input input(xce::fuzz::view(data, size));
  xce::service::testing::Bench bench;
  const xce::push::ConnId senders[] = {
      bench.connect(Role::kUser, "", "mallory", 1001), bench.connect(Role::kWorker, "h1"),
      bench.connect(Role::kScheduler, "s1"), bench.connect(Role::kApiserver, "a1")};
  xce::wire::Hostile hostile(1);
  for (size_t n = 0; n < kMostRequests && !input.empty(); ++n) {
    const auto from = senders[input.byte() % 4];
    hostile.choose(std::string(input.take(input.byte())));
    hostile.words().numbers["epoch"] = {bench.state().scheduler().epoch};
    const auto outcome = bench.call(from, [&](xce::wire::Request::Builder request) {
      hostile.fill(request.initOp(), kMostBytes);
    });
    if (outcome.job != 0) hostile.know_job(outcome.job);
    const std::string wrong = xce::service::testing::Bench::too_much(outcome);
    require(wrong.empty(), "a request costs what it weighs: " + wrong);
  }
  const std::string fault = bench.fault();
  require(fault.empty(), "all that is there can be read: " + fault);
  return 0;
}
