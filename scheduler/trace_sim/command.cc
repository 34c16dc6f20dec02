#include "scheduler/trace_sim/command.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <fstream>

#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/flag_values.h"
#include "scheduler/trace_sim/formats.h"
#include "scheduler/trace_sim/json_traces.h"

namespace xce::sched {
namespace {

constexpr size_t kMaxFileBytes = size_t{1} << 30;
constexpr char kSmallestFirst[] = "smallest";  // the default backfill, with --smallest-first

// Reads the file with parse(text, path).
template <typename Parse>
auto read_file(const std::string& path, const Parse& parse) -> decltype(parse("", path)) {
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  std::string text;
  for (char part[65536]; file.read(part, sizeof part).gcount() > 0;) {
    text.append(part, file.gcount());
    if (text.size() > kMaxFileBytes)
      return absl::InvalidArgumentError(absl::StrCat(path, " is larger than 1 GiB"));
  }
  // A file without a single byte, and a directory, also end here.
  if (text.empty()) {
    return absl::NotFoundError(
        absl::StrCat("cannot read ", path, ": ", errno != 0 ? strerror(errno) : "it is empty"));
  }
  return parse(text, path);
}

void say(const std::string& words) { fprintf(stderr, "xce_scheduler: %s\n", words.c_str()); }

int fail(const std::string& words) {
  say(words);
  return 1;
}

absl::StatusOr<std::vector<TraceHost>> given_hosts(const SimFlags& flags, const Trace& trace) {
  if (!flags.hosts_file.empty()) {
    std::vector<std::string> warnings;
    auto hosts = read_file(flags.hosts_file, [&](std::string_view text, const std::string& path) {
      return parse_trace_hosts(text, path, &warnings);
    });
    for (const std::string& warning : warnings) say(warning);
    return hosts;
  }
  if (flags.hosts.empty()) {
    const uint32_t cpus = flags.cpus > 0 ? flags.cpus : trace.cpus;
    if (cpus != 0) return equal_hosts(1, cpus, flags.gpus);
    return absl::InvalidArgumentError(
        absl::StrCat(flags.trace,
                     ": the trace has no MaxProcs or MaxNodes header; set the number of CPUs with "
                     "--cpus N, or the hosts with --hosts or --hosts-file"));
  }
  const std::vector<std::string> numbers = absl::StrSplit(flags.hosts, 'x');
  uint32_t hosts = 0, cpus = 0;
  if (numbers.size() == 2 && absl::SimpleAtoi(numbers[0], &hosts) &&
      absl::SimpleAtoi(numbers[1], &cpus) && hosts > 0 && cpus > 0 &&
      uint64_t{hosts} * cpus <= 1'000'000)
    return equal_hosts(hosts, cpus, flags.gpus);
  return absl::InvalidArgumentError(
      absl::StrCat("--hosts ", flags.hosts,
                   ": expected the number of hosts and the CPUs per host, such as 64x16"));
}

absl::StatusOr<std::string> packing_output(const SimFlags& flags, const Trace& trace,
                                           const Machine& machine) {
  std::vector<PackingResult> runs;
  for (uint32_t run = 0; run < flags.runs; ++run) {
    const auto result = pack(trace, machine, flags.pack_percent / 100.0, flags.seed + run);
    if (!result.ok()) return result.status();
    runs.push_back(*result);
  }
  return flags.json ? packing_json(runs) : packing_text(runs);
}

absl::StatusOr<std::string> replay_output(const SimFlags& flags, const Trace& trace,
                                          const Machine& machine) {
  SimOptions options = flags.options;
  options.host_list = machine.hosts();
  if (!flags.faults_file.empty()) {
    auto faults = read_file(flags.faults_file, parse_faults);
    if (!faults.ok()) return faults.status();
    options.faults = *std::move(faults);
  }
  const auto cpus = static_cast<uint32_t>(
      std::min<uint64_t>(machine.cpu_units() / trace.units_per_cpu, UINT32_MAX));
  std::vector<PolicyResult> results;
  for (const std::string& name : flags.policy) {
    options.backfill = parse_policy(name).value_or(Backfill::kShortest);
    options.order.smallest_first = flags.options.order.smallest_first || name == kSmallestFirst;
    results.push_back(PolicyResult{name, simulate(trace, options)});
    if (results.back().result.jobs != 0) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        flags.trace, ": no job in the trace fits in the simulated cluster of ", cpus,
        cpus == 1 ? " processor" : " processors",
        trace.jobs[0].gpus != 0 && machine.gpus() == 0 ? "; set the hosts' GPUs with --gpus" : ""));
  }
  return flags.json ? report_json(flags.trace, trace, cpus, results)
                    : report_text(flags.trace, trace, cpus, results);
}

absl::StatusOr<std::string> sim_output(const SimFlags& flags) {
  const absl::StatusOr<Trace> trace = read_file(flags.trace, parse_trace);
  if (!trace.ok()) return trace.status();
  for (const std::string& warning : trace->warnings) say(warning);
  absl::StatusOr<std::vector<TraceHost>> hosts = given_hosts(flags, *trace);
  if (!hosts.ok()) return hosts.status();
  for (const TraceHost& host : *hosts) {
    if (uint64_t{host.cpus} * trace->units_per_cpu <= UINT32_MAX) continue;
    return absl::InvalidArgumentError(absl::StrCat("host ", host.name, " has too many CPUs"));
  }
  add_copies(flags.more_hosts, &*hosts);
  if (flags.rack_size != 0) put_into_racks(flags.rack_size, &*hosts);
  const Machine machine(*std::move(hosts), trace->units_per_cpu);
  if (!trace->has_times && flags.pack_percent == 0)
    return absl::InvalidArgumentError("the trace has no column creation_time, so it can only be used with --pack");
  return flags.pack_percent != 0 ? packing_output(flags, *trace, machine)
                                 : replay_output(flags, *trace, machine);
}

bool put(const std::string& text) {
  return fwrite(text.data(), 1, text.size(), stdout) == text.size() && fflush(stdout) == 0;
}

void add_cluster_options(CLI::App* app, CLI::Option* sim, SimFlags* flags) {
  const auto add = [&](const char* name, auto& value, const char* help) {
    return app->add_option(name, value, help)->needs(sim)->group(sim->get_group());
  };
  CLI::Option* const file =
      add("--hosts-file", flags->hosts_file,
          "hosts to simulate: the output of 'xce hosts --json', or Alibaba's list of nodes")
          ->excludes("--hosts", "--cpus");
  add("--gpus", flags->gpus, "GPUs per simulated host")->check(in_range(1, 1024))->excludes(file);
  add("--more-hosts", flags->more_hosts, "add this many copies of the simulated hosts")
      ->check(in_range(0, 100'000));
  add("--rack-size", flags->rack_size, "put the simulated hosts into racks of this size")
      ->check(in_range(1, 1'000'000));
  CLI::Option* const hide =
      app->add_flag("--hide-racks", flags->options.hide_racks,
                    "measure locality, but do not show the racks to the scheduler")
          ->needs(sim)
          ->group(sim->get_group());
  CLI::Option* const blocks =
      add("--block-size", flags->options.block_size,
          "make the racks strict blocks of this size, so that jobs wait for the fewest racks")
          ->check(in_range(1, 1'000'000))
          ->excludes(hide);
  CLI::Option* const faults =
      add("--faults", flags->faults_file, "replay the faults and repairs in this JSON file");
  add("--checkpoint-s", flags->options.checkpoint_s,
      "seconds between a job's checkpoints; default: an interrupted job starts over")
      ->check(in_range(1, 1'000'000'000))
      ->needs(faults);
  flags->options.estimate_samples = 200;
  CLI::Option* const estimates =
      add("--estimates", flags->options.estimate_samples,
          "check the start estimates of up to this many jobs, spread over the trace")
          ->check(in_range(0, 1'000'000))
          ->capture_default_str();
  CLI::Option* const pack =
      add("--pack", flags->pack_percent,
          "instead of a replay, place random jobs until they ask for this percentage of the GPUs")
          ->check(in_range(1, 1000))
          ->excludes("--policy")
          ->excludes(faults, hide, blocks, estimates);
  add("--runs", flags->runs, "number of seeds for --pack")
      ->check(in_range(1, 1000))
      ->capture_default_str()
      ->needs(pack);
}

}  // namespace

std::optional<Backfill> parse_policy(std::string_view name) {
  if (name == "fcfs" || name == "none") return Backfill::kNone;
  if (name == "easy") return Backfill::kEasy;
  if (name == "shortest") return Backfill::kShortest;
  if (name == "conservative") return Backfill::kConservative;
  return std::nullopt;
}

int run_sim(const SimFlags& flags) {
  const absl::StatusOr<std::string> output = sim_output(flags);
  if (!output.ok()) return fail(std::string(output.status().message()));
  return put(*output) ? 0 : fail(absl::StrCat("cannot write the result: ", strerror(errno)));
}

int run_generate(const GenerateOptions& options) {
  return put(generate_swf(options))
             ? 0
             : fail(absl::StrCat("cannot write the trace: ", strerror(errno)));
}

SimCommand::SimCommand(CLI::App* app) {
  const char* group = "Simulation";
  CLI::Option* sim =
      app->add_option("--sim", flags_.trace,
                      "simulate the jobs in this trace (Standard Workload Format, a GPU trace in CSV, "
                      "or the output of 'xce history --json'), print the results, and exit")
          ->group(group);
  app->add_option("--policy", flags_.policy, "policies to compare: fcfs, easy, shortest (the scheduler's default), conservative, "
 "smallest (as with --smallest-first); default: all")
      ->delimiter(',')
      ->check(one_of({"fcfs", "easy", "shortest", "conservative", kSmallestFirst}))
      ->needs(sim)
      ->group(group);
  app->add_option("--cpus", flags_.cpus, "number of CPUs; default: from the trace's header")
      ->check(in_range(1u, 1'000'000'000u))
      ->group(group);
  app->add_option(
         "--hosts", flags_.hosts,
         "hosts to simulate, such as 64x16 for 64 hosts with 16 CPUs each; default: one pool of "
         "CPUs")
      ->needs(sim)
      ->group(group);
  add_cluster_options(app, sim, &flags_);
  app->add_flag("--json", flags_.json, "print JSON")->needs(sim)->group(group);
  generated_ = app->add_option("--sim-generate", generate_.jobs,
                               "print a synthetic trace with this number of jobs, and exit")
                   ->check(in_range(1, 10'000'000))
                   ->excludes(sim)
                   ->group(group);
  app->add_option("--seed", generate_.seed, "random seed of the synthetic trace, or of the first run of --pack")
      ->capture_default_str()
      ->group(group);
}

std::optional<int> SimCommand::run(int64_t fair_share_half_life_s, const OrderSettings& order) {
  if (flags_.policy.empty()) {
    flags_.policy = {"fcfs", "easy", "shortest", "conservative"};
    if (!order.weights.any() && !order.smallest_first) flags_.policy.emplace_back(kSmallestFirst);
  }
  if (order.weights.any() &&
      std::find(flags_.policy.begin(), flags_.policy.end(), kSmallestFirst) != flags_.policy.end())
    return fail("--policy smallest cannot be combined with priority weights");
  flags_.options.order = order;
  flags_.options.fair_share_half_life_s = fair_share_half_life_s;
  flags_.seed = generate_.seed;
  if (!flags_.trace.empty()) return run_sim(flags_);
  if (generated_->count() == 0) return std::nullopt;
  if (flags_.cpus > 0) generate_.cpus = flags_.cpus;
  return run_generate(generate_);
}

}  // namespace xce::sched
