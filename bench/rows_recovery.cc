// Recovery time: from the loss of one host of a job until its next attempt runs. The job has a step
// on all of its hosts. The hosts are simulated workers (hollow/host.h), and the lost one has its
// own process.
#include <signal.h>

#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "libxce/client/operations.h"

namespace xce::bench {
namespace {

enum class LossKind {
  kSilent,  // of an expedited job; the time starts when the host stops responding
  kReboot,  // of a job with --requeue; the time starts when the worker starts again
};

class RecoveryTrials {
 public:
  // `lost`: how many of the job's hosts fail together. They are one rack.
  RecoveryTrials(Run* run, Cluster* cluster, int hosts, int lost)
      : run_(run),
        cluster_(cluster),
        hosts_(hosts),
        lost_(lost),
        next_victim_(hosts),
        admin_(cluster->masters(), 60000, cluster->certificate("user", "root")) {}

  // The first hosts are the spares. Each trial adds the hosts to lose.
  void measure() {
    e2e::Process healthy;
    if (!start_hosts(0, hosts_, &healthy) || !joined(0, hosts_)) return;
    if (add_row(LossKind::kSilent) && lost_ == 1) add_row(LossKind::kReboot);
  }

 private:
  static std::string host_name(int number) { return absl::StrCat("hollow", number); }

  std::string log_of(int first) const {
    return absl::StrCat(cluster_->dir(), "/logs/", host_name(first), ".log");
  }

  bool add_row(LossKind loss) {
    Samples samples;
    for (int trial = 0; trial < run_->settings.pick(3, 20, 20); ++trial)
      if (!lose_hosts(std::exchange(next_victim_, next_victim_ + lost_), loss, &samples))
        return false;
    const bool silent = loss == LossKind::kSilent;
    const double target_s = silent ? 5 : 1, worst_s = samples.quantile(1) / 1e6;
    const char* const kind = lost_ > 1 ? "rack-" : silent ? "" : "reboot-";
    const char* const event = lost_ > 1 ? "a rack's power loss" : silent ? "power loss" : "reboot";
    run_->report.add({absl::StrCat("recovery-", kind, hosts_),
                      absl::StrFormat("job of %d hosts: %s -> next attempt runs (worst of %d)",
                                      hosts_, event, samples.us.size()),
                      worst_s, "s", absl::StrFormat("p50 %.2f s", samples.quantile(0.5) / 1e6),
                      "the target", worst_s / target_s, absl::StrCat("<= ", target_s, " s"),
                      worst_s <= target_s, silent ? "the short lease" : "stopping the old attempt",
                      /*beside_is_target=*/true});
    return true;
  }

  bool until(const char* what, const std::function<bool()>& ready) {
    const auto seldom = [&] {
      if (ready()) return true;
      std::this_thread::sleep_for(milliseconds(20));
      return false;
    };
    if (wait_until(seldom, milliseconds(100000))) return true;
    run_->failed(absl::StrCat("not in time: ", what, "\n", cluster_->log_tails()));
    return false;
  }

  bool start_hosts(int first, int count, e2e::Process* process) {
    for (int i = first; i < first + count; ++i) cluster_->certificate("worker", host_name(i));
    std::vector<std::string> argv = {e2e::find_program("bench/hollow/xce_hollow"),
                                     cluster_->masters(),
                                     absl::StrCat(first),
                                     absl::StrCat(count),
                                     "1",
                                     absl::StrCat(count * 6)};
    if (run_->settings.tls) argv.push_back(cluster_->dir() + "/pki");
    if (process->start(argv, log_of(first), {"OPENSSL_CONF=/dev/null"}).ok()) return true;
    run_->failed("xce_hollow does not start");
    return false;
  }

  bool joined(int first, int count) {
    const std::string all_in_step = absl::StrCat("\n", count, " ");
    return until("the hosts join", [&] {
      return ("\n" + e2e::read_file(log_of(first))).find(all_in_step) != std::string::npos;
    });
  }

  JobId write(const Op& op) {
    Result result;
    const int rc = client::write(admin_.ctx(), op, &result);
    if (rc < 0)
      run_->failed(absl::StrCat("a write failed: ", xce_strerror(rc), result.message.text()));
    return result.job;
  }

  void control_hosts(HostAction action, int first) {
    for (int i = first; i < first + lost_; ++i) write(HostControl{action, host_name(i), ""});
  }

  void put_into_one_rack(int first) {
    Policy policy;
    policy.kind = PolicyKind::kTopology;
    policy.topology =
        Topology{{{"rack1", absl::StrCat("hollow[", first, "-", first + lost_ - 1, "]")}}, {}};
    write(PolicyControl{false, policy});
  }

  bool reaches(JobId id, JobState state, uint32_t attempt) {
    return until("the job's next state", [&] {
      client::JobPage page;
      return client::job(admin_.ctx(), id, &page) >= 0 && !page.jobs.empty() &&
             page.jobs[0].state == state && page.jobs[0].attempt == attempt;
    });
  }

  // Starts a job and its step on all hosts except the spares. Returns 0 if that fails.
  JobId start_job(bool expedite) {
    JobSpec step;
    step.body = std::make_shared<const JobBody>(JobBody{"", {"sleep", "86400"}});
    step.work_dir = "/tmp";
    JobSpec job = step;
    job.nodes = static_cast<uint32_t>(hosts_);
    job.requeue = true;
    Recovery recovery;
    recovery.expedite = expedite;
    job.recovery = recovery;
    control_hosts(HostAction::kDrain, 0);
    const JobId id = write(job);
    if (!reaches(id, JobState::kRunning, 1)) return 0;
    control_hosts(HostAction::kResume, 0);
    step.step = std::make_shared<const Step>(Step{id, {"*"}});
    const JobId first = write(step);
    for (int i = 0; i < hosts_; ++i)
      if (!reaches(first + i, JobState::kRunning, 1)) return 0;
    return id;
  }

  bool lose_hosts(int number, LossKind loss, Samples* samples) {
    e2e::Process victim, rebooted;
    if (!start_hosts(number, lost_, &victim) || !joined(number, lost_)) return false;
    if (lost_ > 1) put_into_one_rack(number);
    const JobId id = start_job(/*expedite=*/loss == LossKind::kSilent);
    if (id == 0) return false;
    // Varies the time since the victim's last heartbeat.
    std::this_thread::sleep_for(milliseconds(500 + number * 37 % 250));
    const auto begin = Clock::now();
    if (loss == LossKind::kSilent) {
      victim.signal(SIGSTOP);
    } else {
      victim.kill9();  // while the old connection is open, a join waits for --host-grace-ms
      if (!start_hosts(number, 1, &rebooted)) return false;
    }
    if (!reaches(id, JobState::kRunning, 2)) return false;
    samples->add(since_us(begin));
    JobControl kill;
    kill.ids = {id};
    write(kill);
    if (!reaches(id, JobState::kKilled, 2)) return false;
    victim.kill9();
    rebooted.kill9();
    control_hosts(HostAction::kRemove, number);
    return true;
  }

  Run* const run_;
  Cluster* const cluster_;
  const int hosts_, lost_;
  int next_victim_;
  const Client admin_;
};

}  // namespace

void recoveries(Run* run) {
  if (!run->settings.wants({"recovery"})) return;
  for (const auto& [hosts, lost] : {std::pair(4, 1), {1000, 1}, {36, 18}}) {
    note(absl::StrCat("recovery of a job of ", hosts, " hosts"));
    ClusterOptions options;
    options.schedulers = 1;
    if (const auto cluster = run->cluster(options))
      RecoveryTrials(run, cluster.get(), hosts, lost).measure();
  }
}

}  // namespace xce::bench
