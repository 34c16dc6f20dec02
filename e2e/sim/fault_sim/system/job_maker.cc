#include "e2e/sim/fault_sim/system/job_maker.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "e2e/sim/fault_sim/system/racks.h"
#include "model/types/gpu_fractions.h"
#include "model/types/rack_rules.h"

namespace xce::sim {
namespace {

// Decides on one feature of one job.
struct Dice {
  const Setup& setup;
  Random& random;

  bool uses(Feature feature, uint64_t one_in) {
    return setup.has(feature) && random.one_in(one_in);
  }
  uint32_t between(uint32_t low, uint32_t high) {
    return static_cast<uint32_t>(random.between(low, high));
  }
};

// The second argument is the seed of the program's behaviour.
std::shared_ptr<const JobBody> make_body(Random& random, const std::string& owner) {
  auto body = std::make_shared<JobBody>();
  body->args = {"/bin/work", absl::StrCat(random.next()), secret_of(owner)};
  body->env = std::vector<std::string>{"TOKEN=" + secret_of(owner)};
  return body;
}

Recovery make_recovery(Dice& dice) {
  Recovery recovery;
  recovery.expedite = dice.uses(Feature::kExpedite, 2);
  recovery.no_kill = dice.uses(Feature::kNoKill, 2);
  if (dice.uses(Feature::kRetries, 2)) {
    recovery.retries = dice.between(1, 2);
    if (dice.random.one_in(4)) recovery.retry_delay_s = 1;
  }
  if (dice.uses(Feature::kGrace, 2)) recovery.grace_s = dice.between(1, 8);
  if (dice.uses(Feature::kProgressTimeout, 2)) recovery.progress_timeout_s = dice.between(3, 5);
  return recovery;
}

void add_resources(Dice& dice, JobSpec* spec, JobOptions* options) {
  if (dice.uses(Feature::kWide, 2)) spec->nodes = dice.between(2, dice.setup.hosts);
  spec->cpus = dice.between(1, dice.setup.cpus);
  if (dice.uses(Feature::kResources, 3)) spec->memory_mb = dice.between(100, 600);
  if (dice.uses(Feature::kResources, 4))
    spec->gres = std::vector<Gres>{{"gpu", dice.between(1, 2)}};
  if (dice.uses(Feature::kResources, 4)) options->licenses = {{kLicenseName, 1}};
  spec->exclusive = dice.uses(Feature::kResources, 8);
  if (dice.setup.focus == Focus::kGpus && !dice.random.one_in(5)) {
    spec->cpus = 1;
    spec->gres = std::vector<Gres>{{"gpu", dice.random.one_in(4) ? 2U : 1U}};
  }
}

// The first host becomes a part with one CPU, and the others a second part.
void split_into_parts(JobSpec* spec, JobOptions* options) {
  if (spec->nodes < 2 || spec->recovery->expedite || fraction_ppm_in(spec->gres) != 0 ||
      has_rack_options(*options))
    return;
  options->parts = {{1, 1},
                    {spec->nodes - 1, std::exchange(spec->cpus, 1),
                     std::exchange(spec->memory_mb, 0), std::exchange(spec->gres, {})}};
}

// The second part gets one more task than it has hosts, if a host has the CPUs for two.
void make_heterogeneous(const JobSpec& spec, JobOptions* options) {
  if (options->parts.empty() || !spec.array.empty() || spec.recovery->no_kill) return;
  options->heterogeneous = true;
  JobPart& second = options->parts.back();
  if (second.cpus < 2) return;
  second.tasks = second.nodes + 1;
  second.cpus /= 2;
}

// The GPUs of all hosts become a total, which is one less if that leaves a GPU for each host.
void use_total_gpus(JobSpec* spec, JobOptions* options) {
  if (spec->gres.empty() || fraction_ppm_in(spec->gres) != 0 || has_rack_options(*options)) return;
  const uint32_t all = std::exchange(spec->gres, {}).get()[0].count * spec->nodes;
  options->total_gpus = {{"gpu", std::max(all - 1, spec->nodes)}};
  options->max_nodes = spec->nodes;
}

void add_rare_options(Dice& dice, JobSpec* spec, JobOptions* options) {
  if (dice.uses(Feature::kRareOptions, 5)) options->webhook = "unknown";  // nothing is sent
  if (dice.uses(Feature::kRareOptions, 5) && spec->time_limit_s > 1) {
    spec->warn_signal = 10;
    spec->warn_before_s = 1;
  }
  if (!dice.setup.pools.empty() && dice.random.one_in(4)) spec->warn_signal = 10;  // for notices
  if (dice.uses(Feature::kRareOptions, 6) && !spec->recovery->expedite &&
      spec->recovery->retries == 0)
    options->never_again = true;
  if (dice.uses(Feature::kRareOptions, 8)) spec->priority = -1;
  options->slurm = dice.uses(Feature::kRareOptions, 3);
}

void let_outlast_lease(const Setup& setup, JobSpec* spec) {
  spec->requeue = true;
  Recovery recovery = spec->recovery;
  recovery.expedite = false;
  spec->recovery = std::move(recovery);
  if (spec->time_limit_s != 0) spec->time_limit_s += setup.lease_ms / 1000 + 2;
}

void make_singleton(JobSpec* spec) {
  spec->comment = std::exchange(spec->name, kSingletonName);
  spec->dependencies = std::vector<Dependency>{{DependencyKind::kSingleton, 0}};
}

}  // namespace

Behaviour Behaviour::of(const Setup& setup, const JobSpec& spec) {
  uint64_t seed = 0;
  if (spec.body != nullptr && spec.body->args.size() > 1)
    (void)absl::SimpleAtoi(spec.body->args[1], &seed);
  Random random(seed);
  Dice dice{setup, random};
  Behaviour made;
  made.work = random.one_in(5)   ? random.between(1, 20) * kMs
              : random.one_in(2) ? random.between(5, 60) * kSecond
                                 : random.between(200, 5000) * kMs;
  if (setup.focus == Focus::kQos && spec.options->qos == kSlowQos) made.work += 10 * kSecond;
  if (setup.has_long_outage && spec.requeue && !spec.recovery->expedite)
    made.work += (setup.lease_ms + 2000) * kMs;
  if (dice.uses(Feature::kFailures, 2)) made.failing_attempts = dice.between(1, 3);
  made.hangs = dice.uses(Feature::kHangs, 3) &&
               (spec.time_limit_s != 0 || spec.recovery->progress_timeout_s != 0);
  made.checkpoints = dice.uses(Feature::kCheckpoints, 1) && !random.one_in(3);
  if (dice.uses(Feature::kSteps, 1) && !random.one_in(3))
    made.step = random.one_in(3) ? Step::kBackground : Step::kForeground;
  made.fails_with_peer = made.step == Step::kForeground && random.one_in(2);
  if (setup.has(Feature::kSignalHandlers)) made.on_signal = static_cast<OnSignal>(random.below(5));
  made.save_time = random.below(random.one_in(2) ? 100 * kMs : 3 * kSecond);
  made.handler_request = setup.draw_kind(random, /*requests_only=*/true);
  if (dice.uses(Feature::kRequestsFromJobs, 2))
    made.request = setup.draw_kind(random, /*requests_only=*/true);
  return made;
}

std::string Behaviour::describe() const {
  constexpr const char* kSteps[] = {"", ", runs a step", ", leaves a step running"};
  constexpr const char* kHandlers[] = {"", ", ignores signals", ", saves and exits 0 on a signal",
                                       ", saves and exits 1 on a signal", ", on a signal sends "};
  return absl::StrCat("works ", work / kMs, " ms", hangs ? ", hangs" : "",
                      failing_attempts != 0 ? absl::StrCat(", fails ", failing_attempts, "x") : "",
                      checkpoints ? ", checkpoints" : "", kSteps[static_cast<int>(step)],
                      request ? absl::StrCat(", sends ", name_of(*request)) : "",
                      kHandlers[static_cast<int>(on_signal)],
                      on_signal == OnSignal::kRequest ? name_of(handler_request) : "");
}

JobSpec make_job(const Setup& setup, Random& random, const std::string& owner, JobId other) {
  Dice dice{setup, random};
  JobSpec spec;
  JobOptions options;
  const uint64_t number = random.next();
  spec.name = absl::StrCat("job-", absl::Hex(number));
  spec.body = make_body(random, owner);
  options.command = absl::StrCat("/bin/work ", secret_of(owner));  // as sbatch sets it
  if ((number >> 40) % 4 != 0) options.tags = {kRunTags[(number >> 42) % 2]};
  add_resources(dice, &spec, &options);
  if (!spec.gres.empty() && (number >> 8) % 2 == 0)
    spec.gres = std::vector<Gres>{{"gpu", 1, {}, (number >> 9) % 2 == 0 ? 400'000U : 600'000U}};
  spec.requeue = dice.uses(Feature::kRequeue, 2);
  spec.recovery = make_recovery(dice);
  if (dice.uses(Feature::kTimeLimit, 2) || setup.has(Feature::kAccounts))
    spec.time_limit_s = dice.between(2, random.one_in(2) && setup.focus == Focus::kNone ? 8 : 30);
  if (setup.has_long_outage && (number >> 40) % 2 == 0) let_outlast_lease(setup, &spec);
  if (setup.has(Feature::kQueues)) spec.queue = one_of(random, kQueueNames);
  if (dice.uses(Feature::kQueues, 4)) options.queues = {spec.queue, one_of(random, kQueueNames)};
  if (dice.uses(Feature::kAccounts, setup.focus == Focus::kQos ? 1 : 2))
    options.qos = random.one_in(2) ? kQosName : kSlowQos;
  if (setup.has(Feature::kAccounts))
    spec.account = std::string(random.one_in(5) ? kGuaranteedAccount : kAccount);
  spec.hold = dice.uses(Feature::kHold, 6);
  if (dice.uses(Feature::kRecurring, 4)) {
    options.calendar = "* * * * *";
  } else if (dice.uses(Feature::kArray, 5)) {
    spec.array = std::vector<uint32_t>{0, 1, 2};
    spec.array_limit = dice.between(0, 2);
    if (setup.has(Feature::kDependency) && number % 4 == 0) make_singleton(&spec);
  } else if (dice.uses(Feature::kDependency, 3) && other != 0) {
    constexpr DependencyKind kKinds[] = {DependencyKind::kAfterOk, DependencyKind::kAfterAny,
                                         DependencyKind::kAfterNotOk, DependencyKind::kAfter};
    spec.dependencies = std::vector<Dependency>{{one_of(random, kKinds), other}};
    if (number % 2 == 0) make_singleton(&spec);
  }
  add_rare_options(dice, &spec, &options);
  if (setup.has(Feature::kRacks)) add_rack_options(number >> 32, spec.nodes, &options);
  if ((number >> 16) % 3 == 0) split_into_parts(&spec, &options);
  if ((number >> 16) % 3 == 1) use_total_gpus(&spec, &options);
  if ((number >> 24) % 4 != 0) make_heterogeneous(spec, &options);
  spec.options = std::move(options);
  return spec;
}

JobSpec make_step(Random& random, const std::string& owner, JobId job) {
  JobSpec spec;
  spec.name = "step";
  spec.body = make_body(random, owner);
  spec.step = std::make_shared<const Step>(Step{job, {"*"}});
  if (spec.body->args[1].back() < '3') {  // the last digit of a random number
    spec.name = kShortStepName;
    spec.time_limit_s = kShortStepLimitS;
  }
  return spec;
}

std::string describe(const JobSpec& spec) {
  std::string text;
  const auto number = [&text](const char* option, uint64_t value, uint64_t usual = 0) {
    if (value != usual) absl::StrAppend(&text, " --", option, " ", value);
  };
  const auto flag = [&text](const char* option, bool given) {
    if (given) absl::StrAppend(&text, " --", option);
  };
  const auto word = [&text](const char* option, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&text, " --", option, " ", value);
  };
  const std::vector<std::string>& queues = spec.options->queues;
  word("queue", queues.empty() ? spec.queue : absl::StrJoin(queues, ","));
  word("account", spec.account);
  word("qos", spec.options->qos);
  number("nodes", spec.nodes, 1);
  number("cpus", spec.cpus, 1);
  number("memory", spec.memory_mb);
  number("gpus", spec.gres.empty() ? 0 : spec.gres.get()[0].count);
  number("gpu-millionths", spec.gres.empty() ? 0 : spec.gres.get()[0].fraction_ppm);
  for (const Gres& total : spec.options->total_gpus) number("total-gpus", total.count);
  for (const JobPart& part : spec.options->parts)
    absl::StrAppend(&text, " --part nodes=", part.nodes, ",tasks=", part.tasks, ",cpus=", part.cpus,
                    ",memory=", part.memory_mb,
                    ",gpus=", part.gres.empty() ? 0 : part.gres[0].count);
  number("licenses", spec.options->licenses.size());
  number("time", spec.time_limit_s);
  number("grace", spec.recovery->grace_s);
  number("retries", spec.recovery->retries);
  number("progress-timeout", spec.recovery->progress_timeout_s);
  number("array-tasks", spec.array.size());
  for (const Dependency& on : spec.dependencies) number(name_of(on.kind), on.job);
  flag("singleton", spec.name == kSingletonName);
  flag("heterogeneous", spec.options->heterogeneous);
  flag("exclusive", spec.exclusive);
  number("max-racks", spec.options->max_racks);
  number("max-racks-wait", spec.options->max_racks_wait_s);
  number("segment", spec.options->segment);
  flag("spread-segments", spec.options->spread_segments);
  flag("exclusive-racks", spec.options->exclusive_racks);
  flag("requeue", spec.requeue);
  flag("no-requeue", spec.options->never_again);
  flag("expedite", spec.recovery->expedite);
  flag("no-kill", spec.recovery->no_kill);
  flag("hold", spec.hold);
  flag("signal", spec.warn_signal != 0);
  flag("every-minute", !spec.options->calendar.empty());
  return text;
}

}  // namespace xce::sim
