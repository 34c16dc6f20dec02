// Writes the test data that later releases must read: `bazel run //e2e/features/formats:record`, as root and
// once a release. e2e/features/formats/kept/README.md describes them.
#include <xce/client.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "e2e/framework/cluster.h"
#include "e2e/framework/cluster_version.h"
#include "e2e/framework/run.h"
#include "e2e/features/formats/answers.h"
#include "e2e/features/formats/conversation.h"
#include "e2e/features/formats/schema.h"
#include "common/base/version.h"
#include "libxce/client/access.h"
#include "libxce/client/audit.h"
#include "libxce/client/operations.h"

namespace xce::formats {
namespace {

using e2e::Cluster;
using e2e::milliseconds;
using e2e::wait_until;

constexpr milliseconds kLimit{20000};
constexpr int64_t kFarMs = 4102444800000;  // 2100: these data are read for years
constexpr int kMore = 30;                  // jobs that end at once, so that some are history

[[noreturn]] void give_up(const std::string& what) {
  std::fprintf(stderr, "record: %s\n", what.c_str());
  std::exit(1);
}
void check(bool good, const std::string& what) {
  if (!good) give_up(what);
}
int done(int status, const char* call) {
  xce_error_t error;
  xcecli_last_error(&error);
  if (status < 0) give_up(absl::StrCat(call, ": ", xce_errname(status), " ", error.message));
  return status;
}
#define DO(call) done(call, #call)

// A context of some role, through the proxy.
struct Speaker {
  Speaker(uint16_t port, xce_host_role_t role, const char* name) {
    xce_client_config_t config;
    xce_client_config_init(&config);
    config.master_ports[0] = port;
    std::snprintf(config.masters[0], sizeof config.masters[0], "127.0.0.1");
    std::snprintf(config.name, sizeof config.name, "%s", name);
    config.role = role;
    DO(xcecli_ctx_init(&ctx, &config));
    xcecli_set_push_handler(
        ctx, [](xcecli_ctx_t, const xce_event_t*, void*) {}, nullptr);
    DO(xcecli_start(ctx));
  }
  ~Speaker() { xcecli_ctx_free(ctx); }
  Speaker(const Speaker&) = delete;
  Speaker& operator=(const Speaker&) = delete;
  operator xcecli_ctx_t() const { return ctx; }  // NOLINT
  xcecli_ctx_t ctx = nullptr;
};

xce_job_spec_t job_spec(const char* name) {
  static const char* const args[] = {"one", "two words"};
  static const char* const env[] = {"A=1", "B=two words"};
  static constexpr char script[] = "#!/bin/sh\necho \"$@\"\n";
  xce_job_spec_t spec;
  xce_job_spec_init(&spec);
  spec.name = name;
  spec.script = script;
  spec.script_len = sizeof script - 1;
  spec.args = args;
  spec.nargs = 2;
  spec.env = env;
  spec.nenv = 2;
  spec.work_dir = "/tmp";
  return spec;
}

uint64_t submit(xcecli_ctx_t ctx, const xce_job_spec_t& spec) {
  xce_submitted_t out;
  DO(xcecli_jobsub(ctx, &spec, &out));
  return out.job;
}

// Frees what a read gives: what matters is that it was asked for.
template <typename Read, typename Free>
void read(Read call, Free free) {
  check(call() >= 0, "a read failed");
  free();
}

void queues_and_limits(xcecli_ctx_t admin) {
  const char* const users[] = {"root", "alice"};
  const char* const groups[] = {"lab"};
  xce_queue_t queue = {};
  queue.name = "night";
  queue.priority = 5;
  queue.default_time_s = 600;
  queue.max_time_s = 7200;
  queue.max_running = 50;
  queue.max_running_per_user = 20;
  queue.open = queue.active = true;
  queue.allowed_users = users;
  queue.nallowed_users = 2;
  queue.allowed_groups = groups;
  queue.nallowed_groups = 1;
  queue.max_pending_per_user = 1000;
  queue.max_cpus_per_user = 64;
  queue.preemptible = true;
  DO(xcecli_queuectrl(admin, XCE_QUEUE_CREATE, &queue));
  queue.priority = 7;
  DO(xcecli_queuemodify(admin, &queue, XCE_QUEUE_PRIORITY));
  for (const auto action : {XCE_QUEUE_STOP, XCE_QUEUE_START, XCE_QUEUE_CLOSE, XCE_QUEUE_OPEN})
    DO(xcecli_queuectrl(admin, action, &queue));
  queue.name = "gone";
  DO(xcecli_queuectrl(admin, XCE_QUEUE_CREATE, &queue));
  DO(xcecli_queuectrl(admin, XCE_QUEUE_REMOVE, &queue));
  const xce_limits_t limits = {500, 1 << 30, 100, 50, 400, 1000};
  DO(xcecli_limitctrl(admin, "alice", &limits, XCE_LIMIT_JOBS | XCE_LIMIT_REQUESTS_PER_S));
}

void join_host(xcecli_ctx_t worker, const char* name) {
  const xce_gres_t gpus = {"gpu", 2, nullptr, 0};
  xce_host_attrs_t host = {};
  host.name = name;
  host.version = xce_version();
  host.address = "127.0.0.1";
  host.boot_id = "boot";
  host.cpus = 8;
  host.memory_mb = 16000;
  host.gres = &gpus;
  host.ngres = 1;
  host.worker_id = 77;
  xce_joined_t joined;
  DO(xcecli_join(worker, HostRole_worker, &host, 4711, &joined));
  DO(xcecli_subscribe(worker, 0));
}

void reservations(xcecli_ctx_t admin) {
  const char* const hosts[] = {"fake1"};
  const char* const users[] = {"alice"};
  const char* const queues[] = {"night"};
  xce_reservation_t reservation = {};
  reservation.name = "exam";
  reservation.hosts = hosts;
  reservation.nhosts = 1;
  reservation.cpus = 2;
  reservation.start_ms = kFarMs;
  reservation.end_ms = kFarMs + 3600000;
  reservation.users = users;
  reservation.nusers = 1;
  reservation.queues = queues;
  reservation.nqueues = 1;
  reservation.comment = "in room 5";
  DO(xcecli_reservationctrl(admin, XCE_RESERVATION_CREATE, &reservation));
  reservation.name = "gone";
  reservation.start_ms += 7200000;
  reservation.end_ms += 7200000;
  DO(xcecli_reservationctrl(admin, XCE_RESERVATION_CREATE, &reservation));
  DO(xcecli_reservationctrl(admin, XCE_RESERVATION_REMOVE, &reservation));
}

struct Jobs {
  uint64_t full = 0, array = 0, runs = 0, evicted = 0, held = 0, hopeless = 0;
};

Jobs submissions(xcecli_ctx_t admin, xcecli_ctx_t api) {
  Jobs jobs;
  jobs.runs = submit(admin, job_spec("runs"));
  jobs.evicted = submit(admin, job_spec("evicted"));
  const xce_gres_t gpu = {"gpu", 1, nullptr, 0};
  const xce_dependency_t after = {XCE_DEP_AFTERANY, jobs.runs};
  xce_job_spec_t spec = job_spec("full");  // every field that a submission may have
  spec.queue = "night";
  spec.stdin_path = "/dev/null";
  spec.stdout_path = "%x.%j.out";
  spec.stderr_path = "%x.%j.err";
  spec.cpus = 2;
  spec.memory_mb = 100;
  spec.gres = &gpu;
  spec.ngres = 1;
  spec.nodes = 1;
  spec.exclusive = spec.requeue = true;
  spec.time_limit_s = 300;
  spec.warn_signal = 10;
  spec.warn_before_s = 30;
  spec.priority = -3;
  spec.submit_key = "the full one";
  spec.dependencies = &after;
  spec.ndependencies = 1;
  spec.comment = "with everything";
  spec.account = "physics";
  spec.umask = XCE_UMASK(027);
  jobs.full = submit(admin, spec);
  xce_submitted_t again;
  check(xcecli_jobsub(admin, &spec, &again) == -E_XCE_DUP_JOB, "a key is one job");
  const uint32_t indices[] = {1, 2, 3, 5, 7, 9};
  spec = job_spec("array");
  spec.array = indices;
  spec.narray = 6;
  spec.array_limit = 2;
  jobs.array = submit(admin, spec);
  spec = job_spec("held");
  spec.hold = true;
  jobs.held = submit(admin, spec);
  spec = job_spec("hopeless");
  jobs.hopeless = submit(admin, spec);
  DO(xcecli_act_for(api, "alice", 1000, 1000, false));
  submit(api, job_spec("of alice"));
  xce_op_id_t id;
  DO(xce_op_id_of_key("order 17", &id));
  DO(xcecli_set_op_id(admin, &id));
  submit(admin, job_spec("with an id"));
  return jobs;
}

void control(xcecli_ctx_t admin, const Jobs& jobs) {
  DO(xcecli_jobctrl(admin, &jobs.array, 1, XCE_JOBCTRL_HOLD, 0, true));
  DO(xcecli_jobctrl(admin, &jobs.array, 1, XCE_JOBCTRL_RELEASE, 0, true));
  xce_job_spec_t fields;
  xce_job_spec_init(&fields);
  fields.name = "renamed";
  fields.priority = -1;
  DO(xcecli_jobmodify(admin, &jobs.held, 1, &fields, 5));
  const uint64_t third = jobs.array + 2;  // a part of the array is a record of its own
  DO(xcecli_jobctrl(admin, &third, 1, XCE_JOBCTRL_KILL, 15, false));
}

void report(xcecli_ctx_t worker, uint64_t seq, xce_notify_kind_t kind, uint64_t job,
            xce_job_state_t outcome = XCE_JOB_PENDING) {
  xce_report_t report = {};
  report.outbox_seq = seq;
  report.kind = kind;
  report.job = job;
  report.attempt = 1;
  report.outcome = outcome;
  report.exit_code = outcome == XCE_JOB_FAILED ? 3 : 0;
  report.usage = {1500, 20480, 2000};
  report.message = "";
  report.time_ms = 1700000000000 + static_cast<int64_t>(seq) * 1000;
  report.stdout_file = "/tmp/out";
  report.stderr_file = "/tmp/err";
  DO(xcecli_notify(worker, 4711, &report, 1));
  // A report has no reply. This write changes nothing, and is answered after the report is applied.
  const xce_gres_t gpus = {"gpu", 2, nullptr, 0};
  DO(xcecli_update_resvals(worker, &gpus, 1));
}

void run_jobs(xcecli_ctx_t admin, xcecli_ctx_t scheduler, xcecli_ctx_t worker, const Jobs& jobs) {
  xce_joined_t joined;
  DO(xcecli_join(scheduler, HostRole_scheduler, nullptr, 5, &joined));
  DO(xcecli_subscribe(scheduler, joined.revision));
  const xce_alloc_t alloc = {"fake1", 1, 50, nullptr, 0};
  const xce_dispatch_t dispatches[] = {{jobs.runs, 1, &alloc, 1}, {jobs.evicted, 1, &alloc, 1}};
  int status[2] = {-1, -1};
  DO(xcecli_jobdispatch(scheduler, joined.epoch, dispatches, 2, status));
  check(status[0] == 0 && status[1] == 0, "jobs were not dispatched");
  report(worker, 1, XCE_NOTIFY_START, jobs.runs);
  report(worker, 2, XCE_NOTIFY_START, jobs.evicted);
  const char* const args[] = {"true"};
  done(xcecli_runtask(admin, jobs.runs, args, 1), "a task in a job");
  DO(xcecli_jobctrl(admin, &jobs.runs, 1, XCE_JOBCTRL_SUSPEND, 0, false));
  report(worker, 3, XCE_NOTIFY_STOP, jobs.runs);
  DO(xcecli_jobctrl(admin, &jobs.runs, 1, XCE_JOBCTRL_RESUME, 0, false));
  report(worker, 4, XCE_NOTIFY_RESUMED, jobs.runs);
  report(worker, 5, XCE_NOTIFY_CHKPT, jobs.runs);
  const xce_eviction_t eviction = {jobs.evicted, 1, "room for others"};
  DO(xcecli_jobevict(scheduler, joined.epoch, &eviction, 1));
  report(worker, 6, XCE_NOTIFY_FINISH, jobs.evicted, XCE_JOB_KILLED);
  const xce_pend_reason_t reasons[] = {{jobs.full, "waits for a gpu", false},
                                       {jobs.hopeless, "its dependency failed", true}};
  DO(xcecli_set_pend_reason(scheduler, joined.epoch, reasons, 2));
  const xce_estimate_t estimate = {jobs.full, kFarMs};
  DO(xcecli_estimates(scheduler, joined.epoch, &estimate, 1));
}

void reads(xcecli_ctx_t admin, const Jobs& jobs) {
  DO(xcecli_hello(admin, nullptr));
  DO(xcecli_nop(admin));
  const uint64_t ids[] = {jobs.full, jobs.runs};
  xce_job_filter_t filter = {};
  filter.user = "root";
  filter.limit = 100;
  filter.descending = true;
  xce_job_page_t* page = nullptr;
  const auto free_page = [&] { xce_free_job_page(page); };
  read([&] { return xcecli_joblist(admin, &filter, &page); }, free_page);
  filter = {};
  filter.ids = ids;
  filter.nids = 2;
  filter.full = true;
  read([&] { return xcecli_joblist(admin, &filter, &page); }, free_page);
  read([&] { return xcecli_jobhist(admin, &filter, &page); }, free_page);
  read([&] { return xcecli_jobinfo(admin, jobs.full, &page); }, free_page);
  size_t n = 0;
  xce_host_t* hosts = nullptr;
  read([&] { return xcecli_workerlist(admin, &hosts, &n); }, [&] { xce_free_hosts(hosts, n); });
  xce_queue_t* queues = nullptr;
  read([&] { return xcecli_queuelist(admin, &queues, &n); }, [&] { xce_free_queues(queues, n); });
  xce_user_t* users = nullptr;
  read([&] { return xcecli_userlist(admin, &users, &n); }, [&] { xce_free_users(users, n); });
  xce_gres_t* gres = nullptr;
  read([&] { return xcecli_reslist(admin, &gres, &n); }, [&] { xce_free_gres(gres, n); });
  uint32_t gpus = 0;
  DO(xcecli_resval(admin, "gpu", &gpus));
  xce_reservation_t* kept = nullptr;
  read([&] { return xcecli_reservationlist(admin, &kept, &n); },
       [&] { xce_free_reservations(kept, n); });
  xce_limit_use_t* limits = nullptr;
  read([&] { return xcecli_limitlist(admin, "*", &limits, &n); },
       [&] { xce_free_limits(limits, n); });
  xce_cluster_status_t* status = nullptr;
  const auto free_status = [&] { xce_free_cluster_status(status); };
  read([&] { return xcecli_clusterconf(admin, &status); }, free_status);
  read([&] { return xcecli_clusterstatus(admin, &status); }, free_status);
}

// What is left: operations without a result of their own, or refused here.
void the_rest(xcecli_ctx_t admin, xcecli_ctx_t worker, const Jobs& jobs) {
  const xce_gres_t gpus = {"gpu", 3, nullptr, 0};
  DO(xcecli_update_resvals(worker, &gpus, 1));
  DO(xcecli_heartbeat(worker));
  xce_log_chunk_t chunk = {};
  chunk.message = "";
  DO(xcecli_joblog_answer(worker, &chunk));
  DO(xcecli_wakeup(admin));
  DO(xcecli_hostctrl(admin, XCE_HOST_DRAIN, "fake1", "a fan is loud"));
  DO(xcecli_hostctrl(admin, XCE_HOST_RESUME, "fake1", nullptr));
  xce_log_chunk_t* output = nullptr;
  if (xcecli_joblog(admin, jobs.held, XCE_STDOUT, 0, 100, &output) >= 0) xce_free_log_chunk(output);
  char said[64];
  xcecli_set_deadline(admin, 2000);
  xcecli_schedadmin(admin, "status", said, sizeof said);
  xcecli_memberctrl(admin, XCE_MEMBER_REMOVE, 99, nullptr, 0);
  xcecli_set_deadline(admin, 0);
  DO(xcecli_subscribe_jobs(admin, &jobs.runs, 1));
  DO(xcecli_unsubscribe(admin));
  xce_backup_part_t* part = nullptr;
  DO(xcecli_backup(admin, 0, 0, &part));
  const uint64_t id = part->id;
  xce_free_backup_part(part);
  DO(xcecli_backup(admin, id, 0, &part));
  xce_free_backup_part(part);
}

// The operations that have no C function. The two writes change nothing.
void site_operations(xcecli_ctx_t admin) {
  ConfigPage configuration;
  DO(client::configuration(admin, &configuration));
  WorkloadPage workload;
  DO(client::workload(admin, &workload));
  LedgerPage ledger;
  DO(client::ledger(admin, LedgerQuery(), &ledger));
  ConfigChange change;
  change.check_only = true;
  client::write(admin, change);
  client::write(admin, PoolControl{0, {{InstanceAction::kDrain, "absent"}}});
}

// A token, a revoked certificate, a correction of the ledger, and the audit log.
void access_operations(xcecli_ctx_t admin, xcecli_ctx_t api) {
  TokenControl issue;
  issue.action = TokenAction::kIssue;
  issue.token.id = "0123456789abcdef";
  issue.token.name = "ci";
  issue.token.role = "user";
  issue.token.issued_ms = absl::ToUnixMillis(absl::Now());
  issue.token.expires_ms = kFarMs;
  DO(client::write(admin, issue));
  std::vector<ApiToken> tokens;
  DO(client::tokens(admin, "*", &tokens));
  CertificateControl revocation{std::vector<CertificateRecord>(1)};
  CertificateRecord& revoked = revocation.records[0];
  revoked.serial = "0A1B";
  revoked.revoked_s = absl::ToUnixSeconds(absl::Now());
  DO(client::write(admin, revocation));
  DO(client::certificates(admin, &revocation.records));
  AccessInfo access;
  DO(client::access_info(admin, ApiToken(), &access));
  LedgerCorrection correction;
  correction.user = "alice";
  correction.queue = "night";
  correction.reason = "a test";
  client::write(admin, correction);  // refused, because it has no amounts
  DO(xcecli_act_for(api, "alice", 1000, 1000, false));
  DO(client::report_denial(api, {"GET /api/v1/tokens", "not permitted"}));
  DO(client::search_audit_log(admin, 1, "", 0, AuditQuery(), [](std::string_view) { return true; }));
}

// Accounts, a QOS and a license, and a held job that uses them and the other options.
void policies_and_options(xcecli_ctx_t admin) {
  xce_policy_t policy = {};
  policy.kind = XCE_LICENSE;
  policy.license = {"solver", 4, 1, 0};
  DO(xcecli_policyctrl(admin, false, &policy));
  policy = {};
  policy.kind = XCE_QOS;
  policy.qos = {"high", 10, {50, 500, 64, 4, 8, 7200}, {5, 50, 16, 2, 4, 3600}};
  DO(xcecli_policyctrl(admin, false, &policy));
  const char* const qos[] = {"high"};
  policy = {};
  policy.kind = XCE_ASSOCIATION;
  policy.association = {"physics", "", "", 3, false, {20, 200, 32, 2, 4, 3600}, qos, 1};
  DO(xcecli_policyctrl(admin, false, &policy));
  policy.association = {"physics", "alice", "", 1, true, {}, nullptr, 0};
  DO(xcecli_policyctrl(admin, false, &policy));
  size_t n = 0;
  xce_policy_t* policies = nullptr;
  read([&] { return xcecli_policylist(admin, &policies, &n); },
       [&] { xce_free_policies(policies, n); });

  const xce_gres_t license = {"solver", 2, nullptr, 0};
  xce_job_spec_t spec = job_spec("options");
  spec.hold = true;
  spec.account = "physics";
  spec.time_limit_s = 600;
  xce_job_options_t& options = spec.options;
  options.tasks = 4;
  options.tasks_per_host = options.max_nodes = 2;
  options.memory_per_cpu_mb = 100;
  options.features = "intel&(ib|opa)";
  options.refused_hosts = "n[1-3]";
  options.licenses = &license;
  options.nlicenses = 1;
  options.qos = "high";
  options.begin_ms = kFarMs;
  options.spread = options.append = options.never_again = options.slurm = true;
  options.command = "sbatch options.sh";
  options.mail = "alice@example.org";
  options.notify_failure_only = true;
  submit(admin, spec);
  spec = job_spec("recurring");
  spec.hold = true;
  spec.options.calendar = "0 3 * * 1-5";
  submit(admin, spec);
}

Jobs converse(uint16_t port) {
  const Speaker admin(port, HostRole_user, "admin"), worker(port, HostRole_worker, "fake1"),
      scheduler(port, HostRole_scheduler, "fake"), api(port, HostRole_apiserver, "fake");
  queues_and_limits(admin);
  join_host(worker, "fake1");
  reservations(admin);
  const Jobs jobs = submissions(admin, api);
  control(admin, jobs);
  run_jobs(admin, scheduler, worker, jobs);
  reads(admin, jobs);
  the_rest(admin, worker, jobs);
  site_operations(admin);
  access_operations(admin, api);
  policies_and_options(admin);
  return jobs;
}

bool has_lost_host(xcecli_ctx_t ctx) {
  xce_host_t* hosts = nullptr;
  size_t n = 0;
  if (xcecli_workerlist(ctx, &hosts, &n) < 0) return false;
  bool lost = false;
  for (size_t i = 0; i < n; ++i) lost = lost || hosts[i].state == XCE_HOST_UNREACHABLE;
  xce_free_hosts(hosts, n);
  return lost;
}

std::unique_ptr<Cluster> start(const e2e::ClusterOptions& options) {
  auto cluster = Cluster::start(options);
  check(cluster.ok(), cluster.status().ToString());
  return *std::move(cluster);
}

// Jobs that a real worker runs; when everything is down, one has ended without the controller's
// knowing it, and one without the worker's.
void run_for_real(Cluster* cluster) {
  const std::string work = cluster->dir() + "/work";
  e2e::Client client(cluster->masters());
  const auto begin = [&](const std::string& name, const std::string& command) {
    const int64_t id = client.submit(command, name, work);
    check(id > 0, "a job was refused");
    return static_cast<uint64_t>(id);
  };
  const auto waiting = [&](const std::string& name) {
    return begin(name, absl::StrCat("touch ", name, "; while [ ! -e end-", name,
                                    " ]; do sleep 0.05; done; touch ended-", name, "; exit 7"));
  };
  const auto end = [&](const std::string& name) {
    std::ofstream(work + "/end-" + name).put('x');
    check(wait_until([&] { return std::filesystem::exists(work + "/ended-" + name); }, kLimit),
          name + " did not end");
  };
  // The conversation's host takes no more jobs then.
  check(wait_until([&] { return has_lost_host(client.ctx()); }, kLimit), "no host was lost");
  const uint64_t told = begin("told", "exit 3");
  waiting("untold");
  waiting("alone");
  check(wait_until(
            [&] {
              return client.jobs()[told].state == XCE_JOB_FAILED &&
                     std::filesystem::exists(work + "/untold") &&
                     std::filesystem::exists(work + "/alone");
            },
            kLimit),
        "the jobs did not run\n" + cluster->log_tails());
  cluster->scheduler(0).terminate();
  cluster->controller(0).terminate();
  end("untold");
  wait_until([] { return false; }, milliseconds(1000));  // the worker notices, and writes it down
  cluster->worker(0).terminate();
  end("alone");
  wait_until([] { return false; }, milliseconds(1000));  // its shepherd writes it down
}

// Everything that the protocol has, with a new cluster, and a backup of it.
void make_state(const std::string& data, const e2e::ClusterOptions& options) {
  const auto cluster = start(options);
  check(e2e::await_own_version(e2e::Client(cluster->masters()).ctx()),
        "the cluster did not reach its version");
  Tape tape;
  {
    e2e::Proxy proxy;
    proxy.set_tap([&](uint64_t connection, bool answer, const std::string& bytes) {
      tape.add(connection, answer, bytes);
    });
    const std::string address = cluster->address(0);
    uint32_t port = 0;
    check(absl::SimpleAtoi(address.substr(address.rfind(':') + 1), &port), address);
    converse(proxy.add_link(0, 1, static_cast<uint16_t>(port)));
  }
  check(tape.save(data + "/conversation"), "no room");
  std::vector<uint64_t> more;
  e2e::Client client(cluster->masters());
  for (int i = 0; i < kMore; ++i)
    more.push_back(static_cast<uint64_t>(client.submit("true", absl::StrCat("more", i), "/tmp")));
  DO(xcecli_jobctrl(client.ctx(), more.data(), more.size(), XCE_JOBCTRL_KILL, 0, false));
  const e2e::Finished saved = e2e::run("cli/xce", {"cluster", "backup", data + "/backup"},
                                       {"XCE_MASTERS=" + cluster->masters()});
  check(saved.code == 0, saved.err);
  cluster->controller(0).terminate();
}

int record(const std::string& to) {
  e2e::ClusterOptions options;
  options.dir = e2e::make_temp_dir("record");
  options.controllers = 1;
  options.controller_program = "e2e/features/formats/xce_controller_small";
  options.controller_args = {"--host-grace-ms", "5000"};  // the host of the conversation is lost
  const std::string data = options.dir + "/data";
  std::filesystem::create_directories(data);
  make_state(data, options);
  options.workers = options.schedulers = 1;
  run_for_real(start(options).get());
  options.workers = options.schedulers = 0;
  options.controller_args = {"--host-grace-ms", "600000"};
  {
    const auto cluster = start(options);
    std::ofstream(data + "/answers.json") << answers(cluster->masters()).dump(1) << "\n";
    cluster->controller(0).terminate();
  }

  std::filesystem::create_directories(to);
  std::ofstream schema(to + "/schema.txt");
  for (const auto& [line, since] : schema_lines()) schema << line << "\n";
  const e2e::Finished packed =
      e2e::run("/bin/tar", {"-C", options.dir, "--sort=name", "--owner=0", "--group=0", "-czf",
                            to + "/data.tar.gz", "c1", "w1", "-C", data, "conversation", "backup",
                            "answers.json"});
  check(packed.code == 0 && schema.flush().good(), packed.err);
  std::printf("%s: %ju bytes\n", to.c_str(),
              static_cast<uintmax_t>(std::filesystem::file_size(to + "/data.tar.gz")));
  e2e::remove_tree(options.dir);
  return 0;
}

}  // namespace
}  // namespace xce::formats

int main() {
  const char* const root = std::getenv("BUILD_WORKSPACE_DIRECTORY");
  const std::string release = xce::kRelease;
  return xce::formats::record(absl::StrCat(root == nullptr ? "." : root, "/e2e/features/formats/kept/",
                                           release.substr(0, release.rfind('.'))));
}
