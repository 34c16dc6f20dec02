// record_replay DIRECTORY SEEDS: applies random logs with the state machine that it is linked with,
// and writes one recording (replay.h) per seed and one of a cluster beyond every later limit.
// record_0_1.py links it with the objects of release 0.1.
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "e2e/features/formats/replay.h"
#include "model/wire/codec.h"

#if __has_include("controller/state/chaos_testutil.h")  // until release 0.6
#include "controller/state/chaos_testutil.h"
#else
#include "controller/state/testing/chaos_testutil.h"
#endif

#if __has_include("controller/service/state_codec.h")  // release 0.1
#include "controller/service/state_codec.h"
#define XCE_SESSION_START birth
#else
#include "controller/saved_state/state_codec.h"
#define XCE_SESSION_START session_start_index
#endif

namespace xce::formats {
namespace {

constexpr int64_t kHourMs = 3'600'000;

class Recorder {
 public:
  explicit Recorder(const std::string& path) : out_(path, std::ios::binary) {}

  const state::State& state() const { return state_; }
  void advance_time(int64_t ms) { time_ms_ += ms; }
  bool close() { return out_.flush().good(); }

  void apply(std::vector<Command> commands, bool with_snapshot = false) {
    Entry entry;
    entry.time_ms = time_ms_;
    entry.commands = std::move(commands);
    const std::string bytes = wire::encode_entry(entry);
    write_text(out_, bytes);
    write_text(out_, outcome_of(state_.apply(state_.applied() + 1, wire::decode_entry(bytes))));
    std::string snapshot;
    if (with_snapshot)
      service::save_state(state_, [&snapshot](std::string_view part) {
        snapshot += part;
        return true;
      });
    write_text(out_, snapshot);
  }

 private:
  std::ofstream out_;
  state::State state_;
  int64_t time_ms_ = 1'700'000'000'000;
};

// Adds to a random command what later releases treat differently.
struct Variation {
  state::Chaos& chaos;
  Command& command;

  void operator()(JobSpec& spec) const {
    auto body = std::make_shared<JobBody>(*spec.body);
    if (spec.step == nullptr) {
      body->env = std::vector<std::string>{"A=1", "B=2", "C"};
    } else if (chaos.one_in(2)) {
      body->env = std::vector<std::string>{chaos.one_in(2) ? "C=3" : "D", "A=4"};
    } else if (chaos.one_in(3)) {
      spec.step = std::make_shared<const Step>(Step{spec.step->job, {"*", "*"}, 0, 0, 0});
    }
    spec.body = std::move(body);
    spec.requeue = chaos.one_in(3);
    if (chaos.one_in(4)) spec.priority = 5;
    if (chaos.one_in(20)) spec.name = std::string(300, 'n');
    if (chaos.one_in(40)) spec.gres = {{std::string(70, 'g'), 1}};
    if (!chaos.one_in(40)) return;
    std::vector<Gres> many(40);
    for (size_t i = 0; i < many.size(); ++i) many[i] = {"r" + std::to_string(i), 1};
    spec.gres = std::move(many);
  }
  void operator()(JobControl& control) const {
    if (chaos.one_in(3)) control.ids.push_back(control.ids.front());
    if (chaos.one_in(5)) control.modify.name = std::string(300, 'm');
    if (chaos.one_in(20)) control.modify.comment = std::string(5000, 'c');
    if (chaos.one_in(3)) command.who = state::root();
    if (!chaos.one_in(10)) return;
    command.who = state::a_daemon(Role::kApiserver, "api");
    command.who.user = std::string(80, 'u');
  }
  void operator()(Notify& notify) const {
    for (Report& report : notify.items) {
      if (chaos.one_in(10)) report.message = std::string(1500, 'r');
      if (chaos.one_in(20)) report.stdout_file = std::string(5000, 'o');
      if (chaos.one_in(4)) report.time_ms -= 60'000;
    }
  }
  void operator()(Dispatches& dispatches) const {
    for (Dispatch& item : dispatches.items) {
      if (chaos.one_in(4))
        dispatches.evictions.push_back({1 + chaos.upto(item.job), 1, "preempted"});
      for (Alloc& alloc : item.allocs)
        if (!alloc.gres.empty() && chaos.one_in(3)) alloc.gres[0].name += ":new";
    }
  }
  void operator()(PendReasons& reasons) const {
    for (PendReason& item : reasons.items) item.hopeless = chaos.one_in(4);
  }
  void operator()(Join& join) const {
    if (!join.host.gres.empty()) join.host.gres.push_back({"gpu:new", 1});
    if (chaos.one_in(20)) join.host.address = std::string(70'000, 'a');
  }
  void operator()(QueueControl& control) const {
    if (!chaos.one_in(2)) return;
    control.mask = 2047;  // every field of 0.1
    control.queue.preemptible = true;
    control.queue.max_pending_per_user = chaos.one_in(4) ? 20 : 0;
  }
  template <typename Other>
  void operator()(Other&) const {}
};

bool record_random_log(const std::string& path, uint32_t seed) {
  constexpr int kEntries = 400, kSnapshotEvery = 100;
  Recorder recorder(path);
  state::Chaos chaos(seed);
  for (int entry = 1; entry <= kEntries; ++entry) {
    std::vector<Command> commands;
    for (uint64_t n = 1 + chaos.upto(4); n > 0; --n) {
      Command command = chaos.command(recorder.state());
      std::visit(Variation{chaos, command}, command.op);
      if (command.who.role == Role::kUser && chaos.one_in(2)) {
        command.client = {command.who.uid, chaos.upto(entry / 20 + 1)};
        command.op_seq = 1 + chaos.upto(entry);
        command.lowest_unanswered = chaos.upto(command.op_seq) / 4;
        command.op_hash = chaos.upto(3);
        command.XCE_SESSION_START = entry - chaos.upto(entry) / 2;
      }
      commands.push_back(std::move(command));
    }
    recorder.advance_time(chaos.one_in(100)   ? 2 * kHourMs
                          : chaos.one_in(100) ? -kHourMs / 10
                                              : static_cast<int64_t>(chaos.upto(500)));
    recorder.apply(std::move(commands), entry % kSnapshotEvery == 0);
  }
  return recorder.close();
}

Command command_of(Identity who, Op op) {
  Command command;
  command.who = std::move(who);
  command.op = std::move(op);
  return command;
}

// One user has more jobs, bytes and sessions than the default budgets allow, and the ended jobs
// take more bytes than later releases keep.
bool record_large_log(const std::string& path) {
  constexpr uint32_t kMany = 10'100;
  Recorder recorder(path);
  std::vector<Command> singles;
  for (const char* key : {"first", "second"})
    for (const Identity& who : {state::bob(), state::alice()}) {
      JobSpec spec = state::a_job();
      spec.submit_key = key;
      singles.push_back(command_of(who, spec));
    }
  recorder.apply(singles);

  JobSpec array = state::a_job({"/bin/echo", std::string(20'000, 'x')});
  std::vector<uint32_t> indices(kMany);
  for (uint32_t i = 0; i < kMany; ++i) indices[i] = i;
  array.array = std::move(indices);
  array.submit_key = "array";
  recorder.apply({command_of(state::alice(), array)});
  std::vector<Command> sessions(kMany, command_of(state::alice(), {}));
  for (uint32_t i = 0; i < kMany; ++i) {
    sessions[i].client = {1, i};
    sessions[i].op_seq = 1;
  }
  recorder.apply(sessions);
  recorder.apply({command_of(state::alice(), state::a_job())}, true);

  JobControl kill;
  kill.ids = {1, 2, 3, 4, 5};
  kill.whole_array = true;
  recorder.apply({command_of(state::root(), kill)}, true);
  recorder.apply(singles);  // their jobs are archived, and their keys still count
  recorder.advance_time(2 * kHourMs);
  recorder.apply({command_of(state::controller(), Tick{})});
  recorder.apply(singles, true);
  return recorder.close();
}

}  // namespace
}  // namespace xce::formats

int main(int argc, char** argv) {
  if (argc != 3) {
    std::fputs("usage: record_replay DIRECTORY SEEDS\n", stderr);
    return 2;
  }
  const std::string directory = argv[1];
  bool written = xce::formats::record_large_log(directory + "/large");
  for (int seed = 1; written && seed <= std::atoi(argv[2]); ++seed)
    written = xce::formats::record_random_log(directory + "/seed-" + std::to_string(seed), seed);
  if (!written) std::perror(argv[1]);
  return written ? 0 : 1;
}
