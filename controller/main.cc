// xce_controller: one of the controllers of an XCE cluster. Exit codes: 0 stopped as asked, 1 could
// not start or go on, 2 bad command line.
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <random>
#include <string>

#include "controller/backup_contents.h"
#include "controller/client_port/connection_reaper.h"
#include "controller/client_port/descriptors.h"
#include "controller/consensus/log/skipped_entries.h"
#include "controller/daemon.h"
#include "controller/disk_trial.h"
#include "controller/new_data_dir.h"
#include "controller/options.h"
#include "controller/restore.h"
#include "common/base/data_dir.h"
#include "common/base/flag_values.h"
#include "common/base/log.h"
#include "common/base/settings_file.h"
#include "common/base/systemd.h"
#include "common/base/usage_errors.h"
#include "common/base/version.h"
#include "spdlog/spdlog.h"

namespace {

constexpr int kBadUsage = 2;

uint64_t random_u64() {
  std::random_device device;
  return (uint64_t{device()} << 32) | device();
}

int skip_entry(const std::string& data_dir, uint64_t index) {
  const absl::Status status = xce::consensus::skip_entry(nullptr, data_dir, index);
  if (!status.ok()) {
    spdlog::error("{}", std::string(status.message()));
    return 1;
  }
  std::printf(
      "This controller will skip log entry %llu. Repeat this command on every controller that "
      "crashed on this entry, then start the controllers without --skip-entry.\n",
      static_cast<unsigned long long>(index));
  return 0;
}

// A controller holds everybody's scripts and environments: its files are its user's alone, and its
// memory goes into no core dump.
void keep_secrets() {
  umask(S_IRWXG | S_IRWXO);
  const rlimit none = {0, 0};
  setrlimit(RLIMIT_CORE, &none);
}

// Until the daemon serves there is nothing to hand over, and its files bear an end at any moment.
void end_at_once_on_signals() {
  for (const int number : {SIGTERM, SIGINT}) signal(number, [](int) { _exit(0); });
}

int complain(const std::string& what) {
  std::fprintf(stderr, "xce_controller: %s\nTry 'xce_controller --help'.\n", what.c_str());
  return kBadUsage;
}

int check_settings(const xce::Flags& flags, const std::string& report) {
  const auto options = xce::make_options(flags);
  if (!options.ok()) return complain(std::string(options.status().message()));
  if (!flags.submit_filter.empty() && access(flags.submit_filter.c_str(), X_OK) != 0)
    return complain("--submit-filter " + flags.submit_filter + " is not an executable file");
  std::fputs(report.c_str(), stdout);
  return 0;
}

int verify_backup(const std::string& path) {
  const auto backup = xce::read_backup(path, /*accept_loss=*/false);
  if (!backup.ok()) {
    std::fprintf(stderr, "%s\n", std::string(backup.status().message()).c_str());
    return 1;
  }
  std::printf("%s\n", xce::summary_json(*backup).c_str());
  return 0;
}

// --restore, --force-new-cluster, or else --prepare-join.
int set_up_data_dir(xce::Flags flags, const xce::Restore& restore, bool from_log) {
  const bool joins = restore.file.empty() && !from_log;
  if (joins) flags.join = true;
  const auto options = xce::make_options(flags);
  if (!options.ok()) return complain(std::string(options.status().message()));
  signal(SIGXFSZ, SIG_IGN);
  const auto done = joins      ? xce::prepare_join(restore.replace_data, options->consensus)
                    : from_log ? xce::force_new_cluster(restore, options->consensus)
                               : xce::restore(restore, options->consensus);
  if (!done.ok()) {
    spdlog::error("{}", std::string(done.status().message()));
    return 1;
  }
  std::printf("%s\n", done->c_str());
  return 0;
}

// If a start failed because the disk is full or read-only, waits until it can be written and
// returns true.
bool await_disk(const absl::Status& failure, const std::string& data_dir) {
  if (!absl::IsResourceExhausted(failure) && !absl::IsUnavailable(failure)) return false;
  if (xce::service::has_room(data_dir)) return false;
  spdlog::warn("this controller starts automatically when {} can be written again", data_dir);
  xce::notify_ready("waiting until " + data_dir + " can be written");
  while (!xce::service::has_room(data_dir)) sleep(1);
  return true;
}

}  // namespace

int main(int argc, char** argv) {
  xce::Flags flags;
  std::string log_level = "info", log_format = "auto";
  CLI::App app(
      "The XCE controller stores the cluster's jobs. Run a single controller, or three for high "
      "availability.\n"
      "  single:  xce_controller --single --data-dir DIR\n"
      "  three:   xce_controller --id 1 --peers 1=hostA:9990,2=hostB:9990,3=hostC:9990 --data-dir "
      "DIR\n"
      "  joining: xce_controller --id 4 --join --peers 1=hostA:9990,2=hostB:9990 --listen "
      "hostD:9990 --data-dir DIR",
      "xce_controller");
  app.set_version_flag("--version", xce::version_line("xce_controller"));
  app.add_flag("--single", flags.single, "Run as the cluster's only controller");
  app.add_flag("--join", flags.join,
               "Join an existing cluster: start with no data and wait for 'xce cluster add'. List "
               "that cluster's controllers in --peers");
  app.add_option("--id", flags.id,
                 "This controller's node ID, as listed in --peers (default with --single: 1)");
  app.add_option("--peers", flags.peers, "All controllers, this one included: id=host:port,...");
  app.add_option("--listen", flags.listen,
                 "host:port to listen on; port 0 picks a free port (default: this controller's "
                 "entry in --peers, otherwise 127.0.0.1:9990). With TLS, if the host name resolves "
                 "to a loopback address, the controller listens on all addresses");
  app.add_option("--advertise", flags.advertise,
                 "host:port at which others can reach this controller (default: this controller's "
                 "entry in --peers)");
  app.add_option("--data-dir", flags.data_dir,
                 "Directory for the controller's data; must be on a local disk")
      ->capture_default_str();
  app.add_option("--dial", flags.dial,
                 "For tests: connect to a controller at this address instead of its address in "
                 "--peers. Format: id=host:port; repeatable");
  app.add_option("--heartbeat-ms", flags.heartbeat_ms, "Interval between the primary's heartbeats")
      ->capture_default_str();
  app.add_option("--election-timeout-ms", flags.election_timeout_ms,
                 "Raft election timeout. An unresponsive primary is replaced after 75% of this "
                 "time or 7 heartbeat intervals, whichever is longer")
      ->capture_default_str();
  app.add_option("--host-grace-ms", flags.host_grace_ms,
                 "Mark a host as unreachable after this long without a heartbeat from its worker")
      ->capture_default_str();
  app.add_option("--snapshot-log-bytes", flags.snapshot_log_bytes,
                 "Take a snapshot after the log has grown by this many bytes, or earlier while "
                 "the state is small; 0: never")
      ->capture_default_str();
  app.add_option(
         "--snapshot-trailing", flags.snapshot_trailing,
         "Number of old log entries to keep after a snapshot, so that slow standbys can catch up")
      ->capture_default_str();
  app.add_option("--history-max-jobs", flags.history_max_jobs,
                 "Keep only this many finished jobs in the history, those with the highest IDs; "
                 "0: keep all")
      ->capture_default_str();
  app.add_option(
         "--history-max-mb", flags.history_max_mb,
         "Approximate disk limit for the job history, in MiB. When the history is full, "
         "the user who takes up the most space loses old scripts, and then old job records; "
         "0: only the free disk space limits it")
      ->capture_default_str();
  app.add_option(
         "--history-environments", flags.history_environments,
         "What happens to a job's environment when the job is archived: 'drop' or 'keep'. "
         "'purge' is like 'drop', and also deletes the stored ones when the controller starts")
      ->capture_default_str();
  app.add_option("--metrics-listen", flags.metrics_listen,
                 "host:port for /metrics (Prometheus), /livez, /readyz and /leader over HTTP; port "
                 "0 picks a free port (default: disabled; the usual address is 127.0.0.1:9991)");
  app.add_option("--tls-ca", flags.tls.ca,
                 "PEM file of the certificate authority. With --tls-cert and --tls-key, enables "
                 "mutual TLS on every connection")
      ->envname("XCE_TLS_CA");
  app.add_option("--tls-cert", flags.tls.cert, "PEM file of this controller's certificate")
      ->envname("XCE_TLS_CERT");
  app.add_option("--tls-key", flags.tls.key, "PEM file of this controller's private key")
      ->envname("XCE_TLS_KEY");
  app.add_option("--tls-crl", flags.tls.crl,
                 "PEM file of revoked certificates ('xce pki revoke'); read again when it changes "
                 "(default: ca.crl beside --tls-ca, if there is one)");
  app.add_option("--audit-log", flags.audit_log,
                 "Path of the audit log, which is written as JSON lines; 'none' disables it "
                 "(default: audit.jsonl in --data-dir)");
  xce::Restore restore;
  app.add_option("--restore", restore.file,
                 "Restore this backup file into --data-dir, which must be empty, and exit. "
                 "Afterwards, start the controller without --restore");
  app.add_flag("--restore-pending", restore.keep_pending,
               "With --restore or --force-new-cluster: do not hold the restored pending jobs. Any "
               "job that has run since the backup was taken will run again");
  app.add_flag("--accept-loss", restore.accept_loss,
               "With --restore: recover the readable parts of a damaged backup or snapshot, and "
               "list what is lost");
  app.add_flag("--small-job-ids", restore.small_job_ids,
               "With --restore or --force-new-cluster: skip only a billion job IDs, for programs "
               "that keep them in 32 bits. Another restore of this backup can then issue the same "
               "IDs")
      ->configurable(false);
  bool prepare_join = false, force_new_cluster = false;
  std::string backup_to_verify;
  CLI::Option* const verify_option =
      app.add_option("--verify-backup", backup_to_verify,
                     "Check this backup file completely, print a summary as JSON, and exit. 'xce "
                     "cluster backup --verify' does this for you")
          ->configurable(false)
          ->excludes("--restore", "--accept-loss", "--restore-pending");
  app.add_flag("--prepare-join", prepare_join,
               "Prepare an empty --data-dir and exit. At its next start, the controller waits for "
               "'xce cluster add', as it does with --join")
      ->configurable(false)
      ->excludes("--restore", "--single", "--verify-backup");
  app.add_flag("--replace-data", restore.replace_data,
               "With --restore or --prepare-join: first move a controller's data in --data-dir "
               "into a subdirectory")
      ->configurable(false);
  app.add_flag("--force-new-cluster", force_new_cluster,
               "After a majority of the controllers' disks is lost: restore the cluster from this "
               "controller's log instead of a backup, and exit")
      ->configurable(false)
      ->excludes("--restore", "--accept-loss", "--prepare-join", "--verify-backup");
  uint64_t skipped_entry = 0;
  app.add_option(
      "--skip-entry", skipped_entry,
      "Mark the log entry with this index to be skipped, and exit. Use this when an entry keeps "
      "crashing the controller. Afterwards, start the controller without --skip-entry");
  app.add_option("--lease-ms", flags.lease_ms,
                 "If a host cannot reach the primary for this long, it pauses the jobs that can "
                 "restart, and they restart elsewhere unless it returns soon; 0: wait for the host "
                 "(default: the host timeout, or 300000 if that is 0)");
  app.add_option("--expedite-lease-ms", flags.expedite_lease_ms,
                 "If a host cannot reach the primary for this long, its expedited jobs are paused, "
                 "and are requeued shortly afterwards; 0: use --lease-ms")
      ->capture_default_str();
  app.add_option("--host-timeout-s", flags.host_timeout_s,
                 "If a host does not respond for this long, mark its jobs as LOST (for jobs that "
                 "can restart, see --lease-ms); 0: never")
      ->capture_default_str();
  app.add_option(
         "--mass-silence-hosts", flags.mass_silence_hosts,
         "Assume a network outage if this many hosts (or most hosts) stop responding at once. "
         "Their jobs are then kept for 24 hours, and no host is fenced; 0: disable this safeguard")
      ->capture_default_str();
  app.add_option(
      "--fence-program", flags.fence_program,
      "Program that the primary runs to power off an unreachable host that has jobs. The host's "
      "name is in XCE_HOST. The program must exit with 0 only if the host is off");
  app.add_option("--drain-after-losses", flags.drain_after_losses,
                 "Drain a host after this many outages in 24 hours. Only outages that interrupt "
                 "jobs are counted; 0: never")
      ->capture_default_str();
  app.add_option("--login-hosts", flags.login_hosts,
                 "Login hosts, such as login[1-2]. Any user except root can submit and control "
                 "jobs from these hosts. On any other host, users can do so only while they have a "
                 "job running on that host");
  bool owner_is_admin = false;
  app.add_flag("--owner-is-admin", owner_is_admin,
               "Make the user who runs this controller an administrator, as 'xce up' does");
  app.add_option("--submit-filter", flags.submit_filter,
                 "Program that may reject or change each job before it is accepted");
  app.add_option("--submit-filter-timeout-s", flags.submit_filter_timeout_s,
                 "Kill the submit filter after this many seconds and treat it as failed")
      ->check(xce::in_range(1, 20))
      ->capture_default_str();
  app.add_option("--submit-filter-failure", flags.submit_filter_failure,
                 "Whether to accept or reject a job when the submit filter fails")
      ->check(xce::one_of({"accept", "reject"}))
      ->capture_default_str();
  app.add_option("--port-file", flags.port_file, "Write the listening port to this file");
  app.add_option("--log-level", log_level, "Log level: trace, debug, info, warn, error or off")
      ->capture_default_str();
  app.add_option("--log-format", log_format,
                 "Log format: text, json (one object per line), or auto (text on a terminal, "
                 "otherwise json)")
      ->capture_default_str();
  xce::use_settings_file(&app, "controller", xce::Masters::kAreForOthers);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& success) {  // --help, --version
    return app.exit(success);
  } catch (const CLI::ParseError& error) {
    return complain(xce::explain_parse_error(error, app, argv[argc - 1]));
  }
  const std::string wrong = xce::log::init("xce_controller", log_level, log_format);
  if (!wrong.empty()) return complain(wrong);
  if (const std::string report = xce::settings_check_report(app); !report.empty())
    return check_settings(flags, report);
  keep_secrets();
  const bool restores = !restore.file.empty() || force_new_cluster;
  const bool sets_up = restores || prepare_join;
  if (restore.small_job_ids && !restores)
    return complain("--small-job-ids requires --restore or --force-new-cluster");
  if (restore.replace_data && !sets_up)
    return complain("--replace-data needs --restore or --prepare-join");
  if (skipped_entry != 0 && (sets_up || !verify_option->empty()))
    return complain("--skip-entry cannot be combined with another recovery option");
  if (!verify_option->empty()) return verify_backup(backup_to_verify);
  if (sets_up) return set_up_data_dir(flags, restore, force_new_cluster);
  if (const std::string unsafe = xce::make_data_dir(flags.data_dir, xce::controller_data_dir());
      !unsafe.empty()) {
    spdlog::error("{}", unsafe);
    return 1;
  }
  if (skipped_entry != 0) return skip_entry(flags.data_dir, skipped_entry);
  auto options = xce::make_options(flags);
  if (!options.ok()) return complain(std::string(options.status().message()));
  options->consensus.seed = random_u64();
  options->service.first_query_id = random_u64() >> 1;
  options->service.operator_uid = geteuid();
  options->service.owner_is_admin = owner_is_admin;
  signal(SIGPIPE, SIG_IGN);
  options->limits = xce::service::fit(options->limits, xce::service::raise_descriptor_limit());
  if (options->limits.descriptors != 0)
    spdlog::warn(
        "this process is limited to {} file descriptors, so it accepts only {} connections. Raise "
        "LimitNOFILE (ulimit -n) for more",
        options->limits.descriptors, options->limits.connections);
  signal(SIGXFSZ, SIG_IGN);  // a write over a size limit is an error to report, not a reason to die

  if (!xce::start_reaper())
    spdlog::warn(
        "cannot start the helper process that closes connections after a crash; if this controller "
        "crashes, failover may take longer");
  absl::Status status;
  do {
    end_at_once_on_signals();
    xce::service::Daemon daemon(*options);  // closes its port before await_disk()
    const bool has_waited = !status.ok();
    status = daemon.start();
    if (!status.ok()) {
      spdlog::error("{}", std::string(status.message()));
      continue;
    }
    xce::notify_ready(has_waited ? "running" : "");
    daemon.run();
    if (!daemon.wants_restart()) return 0;
  } while (status.ok() || await_disk(status, flags.data_dir));
  return 1;
}
