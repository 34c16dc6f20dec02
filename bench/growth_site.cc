#include "bench/growth_site.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>
#include <xce/cluster.h>

#include <atomic>
#include <cstdio>
#include <future>
#include <thread>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/base/status_macros.h"

namespace xce::bench::growth {
namespace {

constexpr int kCallDeadlineMs = 120'000;

std::vector<char*> pointers_to(const std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (const std::string& text : texts) pointers.push_back(const_cast<char*>(text.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

// Runs a program with only these variables, and returns its CPU time in microseconds. Unlike
// e2e::run, this neither copies the benchmark's memory nor polls for the exit.
absl::StatusOr<double> run_into_file(const std::vector<std::string>& args,
                                     const std::vector<std::string>& env, const std::string& path) {
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, path.c_str(),
                                   O_WRONLY | O_CREAT | O_TRUNC, 0600);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, args[0].c_str(), &actions, nullptr, pointers_to(args).data(),
                                pointers_to(env).data());
  posix_spawn_file_actions_destroy(&actions);
  int status = 0;
  rusage used{};
  if (error != 0 || wait4(pid, &status, 0, &used) != pid || status != 0)
    return absl::InternalError(absl::StrCat("'", absl::StrJoin(args, " "), "' failed"));
  return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) * 1e6 +
         static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec);
}

absl::StatusOr<JobId> write_with(xcecli_ctx_t ctx, const Op& op) {
  Result result;
  RETURN_IF_ERROR(status_of_call(client::write(ctx, op, &result)));
  return result.job;
}

}  // namespace

absl::Status status_of_call(int rc) {
  if (rc >= 0) return absl::OkStatus();
  xce_error_t error;
  xcecli_last_error(&error);
  return absl::InternalError(absl::StrCat(xce_strerror(rc), ": ", error.message));
}

JobSpec sleep_job(uint32_t cpus, int seconds) {
  JobSpec spec;
  spec.body = std::make_shared<const JobBody>(JobBody{"", {"sleep", absl::StrCat(seconds)}});
  spec.cpus = cpus;
  spec.time_limit_s = seconds + 60;
  spec.work_dir = "/tmp";
  return spec;
}

JobSpec srun_step(JobId job, std::vector<std::string> hosts, StepShare share, int seconds) {
  JobOptions options;
  options.launch = Launch::kTasks;
  options.tasks = static_cast<uint32_t>(hosts.size());
  options.slurm = true;
  Step step;
  step.job = job;
  step.tasks.assign(hosts.size(), 1);
  step.hosts = std::move(hosts);
  step.share = share;
  JobSpec spec;
  spec.name = "sleep";
  spec.work_dir = "/tmp";
  spec.stdin_path = spec.stdout_path = std::string("/dev/null");
  spec.body = std::make_shared<const JobBody>(
      JobBody{"", {"--mpi=pmi", "--", "sleep", absl::StrCat(seconds)}});
  spec.options = std::move(options);
  spec.step = std::make_shared<const Step>(std::move(step));
  return spec;
}

JobSpec job_on_hosts(int hosts) {
  JobSpec spec = sleep_job(1, kDayS);
  spec.nodes = static_cast<uint32_t>(hosts);
  return spec;
}

std::string Cost::cpu_text() const {
  return absl::StrCat("CPU: command ", ms(command_cpu_us), ", primary ", ms(primary_cpu_us));
}

Row ratio_row(const std::string& id, const std::string& what, double us, double smaller_us,
              const std::string& with, const std::string& detail) {
  Row row{id, what, us / 1000, "ms", detail};
  row.beside = absl::StrCat("with ", with, ", ", ms(smaller_us));
  row.ratio = us / smaller_us;
  return row;
}

Site::Site(std::unique_ptr<Cluster> cluster, bool tls)
    : cluster_(std::move(cluster)),
      admin_(cluster_->masters(), kCallDeadlineMs, cluster_->certificate("user", "root")),
      hosts_(cluster_.get(), tls) {}

absl::StatusOr<std::unique_ptr<Site>> Site::start(Run* run, const Shape& shape) {
  ClusterOptions options;
  options.controllers = shape.controllers;
  options.schedulers = shape.hosts != 0 || shape.has_pools ? 1 : 0;
  options.faults = shape.is_watched;
  if (shape.is_watched) options.controller_args = {"--metrics-listen", "127.0.0.1:0"};
  std::unique_ptr<Cluster> cluster = run->cluster(options);
  if (cluster == nullptr) return absl::UnavailableError("the cluster did not start");
  std::unique_ptr<Site> site(new Site(std::move(cluster), run->settings.tls));
  if (shape.hosts != 0) RETURN_IF_ERROR(site->hosts_.start(shape.hosts, shape.cpus_per_host));
  return site;
}

absl::StatusOr<int> Site::primary() {
  const int node = cluster_->wait_primary(-1, kPatience);
  if (node < 0) return absl::UnavailableError("there is no primary\n" + cluster_->log_tails());
  return node;
}

double Site::daemons_cpu_us() {
  double sum = 0;
  for (int i = 0; i < cluster_->controllers(); ++i) sum += cpu_us(cluster_->controller(i).pid());
  for (int i = 0; i < cluster_->schedulers(); ++i) sum += cpu_us(cluster_->scheduler(i).pid());
  return sum;
}

absl::StatusOr<JobId> Site::write(const Op& op) { return write_with(admin_.ctx(), op); }

// Without TLS, an e2e::Client is always the user who runs the benchmark, which is usually root.
absl::Status Site::connect_as(const std::string& user,
                              const std::function<absl::Status(xcecli_ctx_t)>& use) {
  xce_cluster_config_t peers;
  xce_client_config_t config;
  xce_client_config_init(&config);
  char why[256] = "";
  if (xce_parse_peers(cluster_->masters().c_str(), &peers, why, sizeof why) != 0 ||
      xce_cluster_config_to_client_config(&peers, &config) != 0)
    return absl::InternalError(absl::StrCat("invalid list of controllers: ", why));
  config.role = HostRole_user;
  config.call_deadline_ms = kCallDeadlineMs;
  std::snprintf(config.user, sizeof config.user, "%s", user.c_str());
  const e2e::ClientTls tls = cluster_->certificate("user", user);
  xce_client_config_set_tls(&config, tls.ca.c_str(), tls.cert.c_str(), tls.key.c_str());
  xcecli_ctx_t ctx = nullptr;
  RETURN_IF_ERROR(status_of_call(xcecli_ctx_init(&ctx, &config)));
  const absl::Cleanup disconnect = [ctx] {
    xcecli_stop(ctx);
    xcecli_ctx_free(ctx);
  };
  xcecli_start(ctx);  // if this fails, the first call tries again
  return use(ctx);
}

absl::StatusOr<JobId> Site::submit_as(const std::string& user, const JobSpec& spec) {
  absl::StatusOr<JobId> id;
  RETURN_IF_ERROR(connect_as(user, [&](xcecli_ctx_t ctx) {
    id = write_with(ctx, spec);
    return id.status();
  }));
  return id;
}

absl::Status Site::submit_many(int count, const std::function<JobSpec(int)>& spec_of,
                               xcecli_ctx_t ctx) {
  constexpr int kInFlight = 128;  // on one connection
  std::atomic<int> next{0};
  const auto submit = [&]() -> absl::Status {
    for (int i = next++; i < count; i = next++) {
      const absl::StatusOr<JobId> id = write_with(ctx != nullptr ? ctx : admin_.ctx(), spec_of(i));
      if (id.ok()) continue;
      next = count;
      return id.status();
    }
    return absl::OkStatus();
  };
  std::vector<std::future<absl::Status>> threads(kInFlight);
  for (auto& thread : threads) thread = std::async(std::launch::async, submit);
  absl::Status status;
  for (auto& thread : threads) status.Update(thread.get());
  return status;
}

absl::StatusOr<Job> Site::job(JobId id) {
  client::JobPage page;
  RETURN_IF_ERROR(status_of_call(client::job(admin_.ctx(), id, &page)));
  if (page.jobs.empty()) return absl::NotFoundError(absl::StrCat("job ", id, " is missing"));
  return std::move(page.jobs[0]);
}

absl::Status Site::wait_for_records(uint32_t states, uint64_t count) {
  JobFilter filter;
  filter.states = states;
  filter.after_id = INT64_MAX;  // only the total, since a row can be large
  client::JobPage page;
  const auto reached = [&] {
    if (client::jobs(admin_.ctx(), filter, &page) >= 0 && page.total == count) return true;
    std::this_thread::sleep_for(milliseconds(15));
    return false;
  };
  if (wait_until(reached, kPatience)) return absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat("expected ", count, " records in the states ",
                                                  states, ", but found ", page.total, "\n",
                                                  cluster_->log_tails()));
}

absl::StatusOr<Cost> Site::time_command(const std::vector<std::string>& words, int times,
                                        const std::function<bool(Lines)>& is_right) {
  ASSIGN_OR_RETURN(const int node, primary());
  const pid_t primary_pid = cluster_->controller(node).pid();
  std::vector<std::string> args = {e2e::find_program("slurm/xce-slurm")};
  args.insert(args.end(), words.begin(), words.end());
  const e2e::ClientTls tls = cluster_->user_certificate();
  const std::vector<std::string> env = {"XCE_MASTERS=" + cluster_->address(node),
                                        "XCE_TLS_CA=" + tls.ca, "XCE_TLS_CERT=" + tls.cert,
                                        "XCE_TLS_KEY=" + tls.key, "HOME=" + cluster_->dir()};
  const std::string output = cluster_->dir() + "/command.out";
  Samples wall, command_cpu, primary_cpu;
  for (int i = 0; i < times; ++i) {
    const double primary_before_us = cpu_us(primary_pid);
    const auto begin = Clock::now();
    ASSIGN_OR_RETURN(const double used_us, run_into_file(args, env, output));
    wall.add(since_us(begin));
    primary_cpu.add(cpu_us(primary_pid) - primary_before_us);
    command_cpu.add(used_us);
    const std::string text = e2e::read_file(output);
    const Lines lines = absl::StrSplit(text, '\n', absl::SkipEmpty());
    if (!is_right(lines))
      return absl::InternalError(absl::StrCat("wrong or incomplete output of '",
                                              absl::StrJoin(words, " "), "': ", lines.size(),
                                              " lines, which begin with:\n", text.substr(0, 200)));
  }
  return Cost{wall.quantile(0.5), command_cpu.quantile(0.5), primary_cpu.quantile(0.5)};
}

}  // namespace xce::bench::growth
