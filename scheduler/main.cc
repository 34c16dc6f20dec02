// xce_scheduler: joins the cluster, decides which waiting job starts where, and publishes its
// decisions.
//
// Threads: main publishes; a planner owns the view (pipeline/); one waits for signals; libxce has
// its own.
#include <signal.h>
#include <spdlog/spdlog.h>
#include <unistd.h>
#include <xce/client.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "common/base/files.h"
#include "common/base/flag_values.h"
#include "common/base/log.h"
#include "common/base/settings_file.h"
#include "common/base/systemd.h"
#include "common/base/usage_errors.h"
#include "common/base/version.h"
#include "libxce/client/context_link.h"
#include "model/tls/host_credential.h"
#include "scheduler/notify/webhooks.h"
#include "scheduler/order_flags.h"
#include "scheduler/pipeline/cluster_settings.h"
#include "scheduler/pipeline/pipeline.h"
#include "scheduler/pipeline/provider_program.h"
#include "scheduler/trace_sim/command.h"

namespace {

constexpr int kUnreachableAfterS = 10;

struct Flags {
  std::string peers = std::string(XCE_DEFAULT_HOST) + ":" + std::to_string(XCE_DEFAULT_PORT);
  std::string name;
  std::string log_level = "info";
  std::string log_format = "auto";
  std::string tls_ca, tls_cert, tls_key;
  int start_timeout_s = 0;
  bool exit_if_unreachable = false;
  std::string license_program;
  std::vector<std::string> provider_dirs;
  std::string webhook_secret_file;
  xce::sched::NotifierOptions notifier;
};

std::string host_name() {
  char name[XCE_MAXHOSTNAME_LEN] = "scheduler";
  gethostname(name, sizeof name - 1);
  return name;
}

absl::Status load_webhook_secrets(const std::string& path, xce::sched::Webhooks* webhooks) {
  if (path.empty()) return absl::OkStatus();
  const auto text = xce::read_whole_file(path, xce::sched::kMaxSecretFileBytes);
  if (!text.ok()) return text.status();
  const auto keys = xce::sched::parse_webhook_secrets(*text, webhooks->allowed);
  if (keys.ok()) webhooks->keys = *keys;
  return keys.status();
}

// Waits for SIGTERM or SIGINT, for other settings, and for the first join to succeed in time.
class Watch {
 public:
  enum Outcome : uint8_t { kNone, kSignal, kGaveUp };

  Watch(const Flags& flags, xce::sched::Pipeline* pipeline, xce::client::Link* link,
        const sigset_t& signals, const xce::sched::ClusterSettings* settings)
      : flags_(flags),
        pipeline_(pipeline),
        link_(link),
        signals_(signals),
        settings_(settings),
        thread_([this] { run(); }) {}
  // Call it once.
  Outcome finish() {
    done_ = true;
    thread_.join();
    return outcome_;
  }

 private:
  void run() {
    const auto began = std::chrono::steady_clock::now();
    bool told = false;
    while (!done_) {
      const timespec wait = {0, 50'000'000};
      const int signal = sigtimedwait(&signals_, nullptr, &wait);
      if (signal > 0) {
        spdlog::info("{}: stopping", strsignal(signal));
        outcome_ = kSignal;
        return stop();
      }
      if (settings_->have_changed()) return stop();
      if (!told && pipeline_->ready()) {
        told = true;
        spdlog::info("xce_scheduler ready, joined through {}", link_->current_master());
      }
      const auto waited = std::chrono::steady_clock::now() - began;
      if (!told && flags_.start_timeout_s > 0 &&
          waited > std::chrono::seconds(flags_.start_timeout_s)) {
        spdlog::error(
            "could not join the cluster within {} s; controllers tried: {}. Check that a "
            "controller is running there",
            flags_.start_timeout_s, flags_.peers);
        outcome_ = kGaveUp;
        return stop();
      }
    }
  }
  void stop() {
    pipeline_->stop();
    link_->stop();
  }

  const Flags& flags_;
  xce::sched::Pipeline* const pipeline_;
  xce::client::Link* const link_;
  const sigset_t signals_;
  const xce::sched::ClusterSettings* const settings_;
  std::atomic<bool> done_{false};
  Outcome outcome_ = kNone;
  std::thread thread_;
};

// Offers the scheduler's initial settings to the cluster, until it is destroyed.
class InitialSettings {
 public:
  InitialSettings(xce::sched::ClusterSettings* settings, xce::sched::Pipeline* pipeline,
                  xce::client::Link* link)
      : thread_([this, settings, pipeline, link] {
          absl::Duration pause = absl::Milliseconds(50);
          while (!done_.WaitForNotificationWithTimeout(pause)) {
            if (!pipeline->ready()) continue;
            settings->store_initial(link);
            pause = absl::Seconds(5);
          }
        }) {}
  ~InitialSettings() {
    done_.Notify();
    thread_.join();
  }

 private:
  absl::Notification done_;
  std::thread thread_;
};

// Runs one pipeline. Returns the exit code, or nothing if the scheduling settings have changed.
std::optional<int> run_pipeline(const Flags& flags, xce::sched::ClusterSettings* settings,
                                const sigset_t& signals, const std::string& check_report) {
  std::string wrong;
  xce::client::ContextPtr context =
      xce::client::make_context({flags.peers, xce::Role::kScheduler, flags.name, flags.tls_ca,
                                 flags.tls_cert, flags.tls_key, xce::sched::kCallDeadlineMs},
                                &wrong);
  if (context == nullptr) {
    spdlog::error("cannot start: {}", wrong);
    return 2;
  }
  if (!check_report.empty()) return std::fputs(check_report.c_str(), stdout) < 0 ? 1 : 0;
  xce::client::ContextLink link(context.get());
  xce::sched::PipelineOptions options;
  settings->configure(&options);
  options.licenses.program = flags.license_program;
  options.notifier = flags.notifier;
  xce::sched::ProviderProgram provider(
      flags.provider_dirs.empty() ? xce::sched::default_provider_dirs() : flags.provider_dirs,
      [&flags](const xce::sched::ProviderInstance& instance) {
        return xce::net::make_host_credential({flags.tls_ca, flags.tls_cert, flags.tls_key},
                                              flags.peers, instance.host, instance.key);
      });
  options.pools.provider = &provider;
  xce::sched::Pipeline pipeline(
      &link, options, [&link] { return link.time_ms(); }, &xce::log::write);
  Watch::Outcome outcome;
  {
    const InitialSettings initial(settings, &pipeline, &link);
    Watch watch(flags, &pipeline, &link, signals, settings);  // from here on signals are heard
    xce::notify_ready();
    pipeline.run();
    link.stop();
    outcome = watch.finish();
  }
  context.reset();  // its pushes go to the pipeline
  if (outcome == Watch::kNone && settings->have_changed()) return std::nullopt;
  spdlog::info("stopped: {}", pipeline.stats());
  return outcome == Watch::kGaveUp ? 1 : 0;
}

// check_report: see settings_check_report().
int run(Flags flags, xce::sched::ClusterSettings* settings, const std::string& check_report) {
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);  // before any thread: only Watch takes them
  signal(SIGPIPE, SIG_IGN);
  signal(SIGXFSZ, SIG_IGN);  // a write over a size limit is an error to report, not a reason to die

  xce_set_log_callback(&xce::log::write_of_libxce, nullptr);
  if (!check_report.empty()) spdlog::set_level(spdlog::level::warn);
  while (true) {
    if (const auto code = run_pipeline(flags, settings, signals, check_report)) return *code;
    flags.start_timeout_s = 0;  // it has joined once
  }
}

}  // namespace

int main(int argc, char** argv) {
  Flags flags;
  flags.name = host_name();
  CLI::App app("The XCE scheduler decides when and where pending jobs start.", "xce_scheduler");
  app.set_version_flag("--version", xce::version_line("xce_scheduler"));
  app.add_option("--peers", flags.peers, "controllers, [name=]host:port[,...]")
      ->envname("XCE_MASTERS")
      ->capture_default_str();
  app.add_option("--name", flags.name, "name of this scheduler in the cluster")
      ->check([](const std::string& name) { return name.empty() ? "must not be empty" : ""; })
      ->capture_default_str();
  app.add_option(
         "--tls-ca", flags.tls_ca,
         "PEM file of the certificate authority; with --tls-cert and --tls-key, enables TLS")
      ->envname("XCE_TLS_CA");
  app.add_option("--tls-cert", flags.tls_cert, "PEM file of this scheduler's certificate")
      ->envname("XCE_TLS_CERT");
  app.add_option("--tls-key", flags.tls_key, "PEM file of this scheduler's private key")
      ->envname("XCE_TLS_KEY");
  app.add_flag("--exit-if-unreachable", flags.exit_if_unreachable,
               "exit with code 1 if no controller is reachable within --start-timeout-s (10 s by "
               "default), instead of waiting");
  app.add_option("--start-timeout-s", flags.start_timeout_s,
                 "exit if the scheduler cannot join the cluster within this many seconds; 0: wait "
                 "indefinitely")
      ->check(xce::in_range(0, 86'400))
      ->capture_default_str();
  xce::sched::OrderFlags order(&app);
  app.add_option("--license-program", flags.license_program,
                 "program that the active scheduler runs every minute; it must print one line per "
                 "license, in the format NAME TOTAL USED_ELSEWHERE")
      ->check(xce::expecting(CLI::ExistingFile, "an existing file"));
  app.add_option("--provider-dir", flags.provider_dirs,
                 "directories in which the providers of pools are looked up; default: "
                 "/etc/xce/providers, then the providers that come with XCE")
      ->delimiter(',');
  app.add_option("--sendmail", flags.notifier.sendmail,
                 "program for sending email about finished jobs")
      ->capture_default_str();
  app.add_option("--mail-from", flags.notifier.mail_from,
                 "sender address of email about finished jobs; default: the mail system chooses it")
      ->check([](const std::string& address) {
        return address.empty() || xce::sched::is_valid_sender(address)
                   ? ""
                   : "must be one address without a name, such as xce@example.org";
      });
  app.add_option("--webhooks", flags.notifier.webhooks.allowed,
                 "webhooks that jobs may use; each entry is a URL prefix or NAME=URL; default: "
                 "none")
      ->delimiter(',');
  app.add_option("--webhook-secret-file", flags.webhook_secret_file,
                 "file of secrets for signing webhook calls; each line is whsec_BASE64, optionally "
                 "preceded by a webhook's name or URL; default: calls are not signed");
  xce::sched::SimCommand sim(&app);
  app.add_option("--log-level", flags.log_level,
                 "log level: trace, debug, info, warn, error or off")
      ->capture_default_str();
  app.add_option("--log-format", flags.log_format,
                 "log format: text, json (one object per line), or auto (text on a terminal, "
                 "otherwise json)")
      ->capture_default_str();
  xce::use_settings_file(&app, "scheduler", xce::Masters::kArePeers);
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& e) {
    return app.exit(e);
  } catch (const CLI::ParseError& e) {
    fprintf(stderr, "xce_scheduler: %s\nTry xce_scheduler --help.\n",
            xce::explain_parse_error(e, app, argv[argc - 1]).c_str());
    return 2;
  }
  if (const xce::CodedText why = xce::check_scheduling(order.settings()); !why.empty()) {
    fprintf(stderr, "xce_scheduler: %s\n", why.text().c_str());
    return 2;
  }
  // The settings file may have it too, and is not meant for the simulator.
  const auto is_backfill = [](const char* word) { return std::strncmp(word, "--backfill", 10) == 0; };
  if (app.count("--sim") != 0 && std::any_of(argv + 1, argv + argc, is_backfill)) {
    fprintf(stderr, "xce_scheduler: with --sim, use --policy instead of --backfill\n");
    return 2;
  }
  // The simulator's policies are compared in the order of arrival, unless fair share is asked for.
  const xce::Scheduling& policy = order.settings();
  const bool has_fair_share = order.has_half_life() || policy.priority_weight_fair_share != 0;
  if (const auto code = sim.run(has_fair_share ? policy.fair_share_half_life_s : 0,
                                xce::sched::order_settings_of(policy)))
    return *code;
  if (const absl::Status status =
          load_webhook_secrets(flags.webhook_secret_file, &flags.notifier.webhooks);
      !status.ok()) {
    fprintf(stderr, "xce_scheduler: --webhook-secret-file: %s\n",
            std::string(status.message()).c_str());
    return 2;
  }
  if (flags.exit_if_unreachable && flags.start_timeout_s == 0)
    flags.start_timeout_s = kUnreachableAfterS;
  const std::string wrong = xce::log::init("xce_scheduler", flags.log_level, flags.log_format);
  if (!wrong.empty()) {
    fprintf(stderr, "xce_scheduler: %s\nTry xce_scheduler --help.\n", wrong.c_str());
    return 2;
  }
  xce::sched::ClusterSettings settings(policy, order.are_given(), &xce::log::write);
  return run(flags, &settings, xce::settings_check_report(app));
}
