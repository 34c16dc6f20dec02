#include "worker/agent/connector.h"

#include <spdlog/spdlog.h>
#include <xce/errnox.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <chrono>
#include <set>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "worker/shepherd/system_clocks.h"

namespace xce::worker {
namespace {

constexpr int kFastHelloMs = 250;
constexpr std::chrono::milliseconds kSilentLook{250};

}  // namespace

Connector::Connector(Options options, client::Link* link, SupervisorLoop* supervisor,
                     AskOutput ask_output)
    : options_(std::move(options)),
      link_(link),
      supervisor_(supervisor),
      ask_output_(std::move(ask_output)),
      reflector_(link, this, options_.hello_interval_ms) {
  link_->attach(&reflector_);
  supervisor_->set_fast_hellos_handler(
      [this](bool any) { reflector_.hurry(any ? kFastHelloMs : 0); });
}

void Connector::start() {
  thread_ = std::thread([this] {
    if (options_.cluster_of_former_jobs) {
      const uint64_t cluster_id = options_.cluster_of_former_jobs();
      has_former_jobs_ = cluster_id != 0;
      guard_.inherit(cluster_id);
    }
    reflector_.run();
    guard_.save();
  });
}

void Connector::stop() {
  stopping_ = true;
  reflector_.stop();
  if (thread_.joinable()) thread_.join();
}

void Connector::event(Index, Push push) {
  if (supervisor_->silent()) return;  // even an answer to a query would count as a heartbeat
  if (const auto* query = std::get_if<OutputQuery>(&push)) ask_output_(*query);
  if (std::holds_alternative<Gap>(push)) reboot_hint_ = true;
  auto* event = std::get_if<xce::Event>(&push);
  if (event == nullptr) return;
  if (const auto* host = std::get_if<Host>(event); host != nullptr && host->reboot->issued()) {
    const Index order = host->reboot->order;
    if (std::exchange(announced_reboot_, order) != order) reboot_hint_ = true;
  }
  if (auto* job = std::get_if<Job>(event))
    supervisor_->post(Observed{std::move(*job)});
  else if (const auto* removed = std::get_if<JobRemoved>(event))
    supervisor_->post(JobDeleted{removed->id, "the controller has deleted the job's record"});
  else if (const auto* applied = std::get_if<OutboxApplied>(event); applied && reflector_.in_step())
    // Otherwise it may overtake a join's answer. A hello confirms it then.
    supervisor_->post(ReportsApplied{applied->seq});
}

// Returns when a heartbeat may be sent, or false when the connector is stopped.
bool Connector::wait_for_supervisor() {
  for (; !stopping_; std::this_thread::sleep_for(kSilentLook)) {
    const Stall stall = supervisor_->check_stall();
    if (std::exchange(stall_, stall) != stall) reflector_.rejoin();
    if (stall != Stall::kSilent) return true;
  }
  return false;
}

int Connector::hello(bool* joined) {
  if (!wait_for_supervisor()) return -ECANCELED;
  if (reboots_.wants_join(reboot_hint_.exchange(false))) reflector_.rejoin();
  if (options_.load) link_->set_load(options_.load());
  xce_hello_t hello = {};
  const int64_t sent_ms = SystemClocks().boot_ms();
  int status = link_->hello(&hello, 0);
  if (status < 0) return status;
  reached_ = true;
  status = guard_.check(hello, [this] { return supervisor_->has_processes(); });
  if (status < 0) return status;
  *joined = hello.joined;
  if (!hello.joined || !reflector_.joined()) return 0;
  kill_former_jobs();
  supervisor_->post(ReportsApplied{hello.outbox_applied});
  // The primary answers a hello only while it surely leads, and gives this host's jobs away no
  // sooner than their lease after it: so the lease counts from before the hello left.
  supervisor_->post(LeaseGranted{
      sent_ms, hello.lease_ms == 0 ? LeaseGranted::kWithoutEnd : sent_ms + hello.lease_ms,
      reflector_.in_step()});
  return 0;
}

bool Connector::failed(int) {
  if (reached_ || !options_.exit_if_unreachable) return true;
  if (on_fatal_) on_fatal_();
  return false;
}

int Connector::join(Index* revision) {
  if (const int status = look_for_former_jobs(); status < 0) return status;
  Result answer;
  HostAttrs host = options_.host;
  host.fault = supervisor_->fault();
  if (has_former_jobs_ && host.fault.empty())
    host.fault = "the jobs of the worker's previous data directory are being killed";
  if (options_.devices) options_.devices(&host);
  Join join{Role::kWorker, host, options_.instance, 0};
  join.short_leases = true;
  join.lease_expired = supervisor_->has_lease_expired();
  // Another cluster may have other attempts with these numbers.
  const uint64_t last_id = has_joined_ ? joined_cluster_id_ : guard_.cluster_id_at_start();
  if (last_id == guard_.cluster_id()) join.results = supervisor_->results();
  reboots_.describe(&join);
  guard_.restrict(&join);
  // Before the first push.
  supervisor_->post(ClusterFound{guard_.cluster_id(), guard_.cluster_id_at_start()});
  const int status = link_->write(join, &answer);
  if (status == -ESTALE) {  // see PoolLink
    guard_.refused_as_newer();
    return -E_XCE_INVALID;
  }
  if (status == -E_XCE_BUSY && !guard_.keeps_out()) disown_if_replaced();
  if (status < 0) return status;
  guard_.joined();
  ++joins_;
  if (std::exchange(joined_cluster_id_, guard_.cluster_id()) != guard_.cluster_id())
    first_join_of_cluster_ = joins_;
  spdlog::info("xcecd ready on {}", host.name);
  *revision = answer.revision;
  supervisor_->post(JoinAnswered{answer.outbox_applied, answer.revision, host.fault});
  reboots_.joined(answer.epoch);
  has_joined_ = true;
  kill_former_jobs();
  return 0;
}

// Controllers that know this worker with another data directory, for example after a restore, count
// none of this directory's attempts. They can refuse the join for as long as a lease lasts.
void Connector::disown_if_replaced() {
  const std::vector<Key> alive = supervisor_->alive();
  const uint64_t connection = link_->generation();
  HostRecord record = HostRecord::kNone;
  if (alive.empty() || guard_.read_host_record(&record) < 0 ||
      record != HostRecord::kOtherDirectory || link_->generation() != connection)
    return;
  for (const Key key : alive)
    supervisor_->post(Disowned{key, "the controllers know only another data directory"});
}

// Two clusters that were founded before release 0.6 can have the same ID. Unless start() has found
// them, such processes count only if the controllers know this host with another data directory.
int Connector::look_for_former_jobs() {
  if (has_joined_ || !options_.signal_former_jobs) return 0;
  if (!options_.signal_former_jobs(guard_.cluster_id(), 0)) {
    has_former_jobs_ = false;
  } else if (!has_former_jobs_) {
    std::vector<Host> hosts;
    if (const int status = link_->hosts(&hosts); status < 0) return is_denial(status) ? 0 : status;
    has_former_jobs_ = std::any_of(hosts.begin(), hosts.end(), [this](const Host& host) {
      return host.attrs.name == options_.host.name && host.attrs.data_dir_id != 0 &&
             host.attrs.data_dir_id != options_.host.data_dir_id;
    });
    if (has_former_jobs_)
      spdlog::warn("jobs of this host's previous data directory are still running");
  }
  return 0;
}

// Only after a join, with which the controllers have given these jobs up. The host is drained until
// their processes are gone.
void Connector::kill_former_jobs() {
  if (!has_former_jobs_ || options_.signal_former_jobs(guard_.cluster_id(), SIGKILL)) return;
  has_former_jobs_ = false;
  reflector_.rejoin();
}

// Both ways: what the controller counts as ours is observed, what runs here unlisted is asked
// about.
int Connector::take_state(Index) {
  if (on_joined_) on_joined_();
  const std::vector<Key> alive_here = supervisor_->alive();
  std::set<Key> listed;
  JobFilter filter;
  filter.states = kPlacedStates;
  filter.host = options_.host.name;
  filter.full = true;
  do {
    client::JobPage page;
    if (const int status = link_->jobs(filter, &page); status < 0) return status;
    if (!reflector_.joined()) return 0;  // any cluster may have answered; the next join asks again
    for (Job& job : page.jobs) {
      listed.insert(Key{job.id, job.attempt});
      supervisor_->post(Observed{std::move(job)});
    }
    filter.after_id = page.next_after_id;
  } while (filter.after_id != 0);
  int result = 0;
  for (Key key : alive_here) {
    if (listed.count(key) > 0) continue;
    if (const int status = settle_unlisted(key); status < 0) result = status;
  }
  if (result == 0 && reflector_.joined()) supervisor_->post(Reconciled{});
  return result;
}

int Connector::settle_unlisted(Key key) {
  client::JobPage found;
  const int status = link_->job(key.job, &found);
  if (status < 0 && status != -E_XCE_NOENT) return status;
  if (!reflector_.joined()) return 0;  // as in take_state()
  if (found.jobs.empty()) {
    supervisor_->post(Disowned{key, "the controller has no record of the job"});
    return 0;
  }
  Job& job = found.jobs[0];
  if (job.attempt != key.attempt) {
    supervisor_->post(Disowned{key, absl::StrCat("the job's current attempt is ", job.attempt),
                               /*superseded=*/true});
  } else if (!has_hosts(job.state)) {
    supervisor_->post(Disowned{key,
                               absl::StrCat("the controller reports the job as ", name_of(job.state)),
                               /*superseded=*/is_waiting(job.state)});
  } else if (std::none_of(job.allocs.begin(), job.allocs.end(), [this](const Alloc& alloc) {
               return alloc.host == options_.host.name;
             })) {
    supervisor_->post(Disowned{key, "the controller has assigned the job to another host"});
  } else {
    supervisor_->post(Observed{std::move(job)});
  }
  return 0;
}

}  // namespace xce::worker
