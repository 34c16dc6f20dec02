// Jobs that run: from submission to the first instruction, and through to the end.
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "bench/bench.h"
#include "bench/short_jobs.h"

namespace xce::bench {
namespace {

void submit_to_running(Run* run, Cluster* cluster, Samples* spawn) {
  note("submit -> running");
  const auto client = run->client(cluster);
  const std::string work = cluster->dir() + "/started";  // nothing but the jobs' marks are in it
  if (mkdir(work.c_str(), 0700) != 0) return run->failed("cannot make " + work);
  const int watch = inotify_init1(IN_CLOEXEC);
  inotify_add_watch(watch, work.c_str(), IN_CREATE);
  Samples samples;
  for (int i = 0; i < run->settings.pick(30, 150, 300); ++i) {
    const auto begin = Clock::now();
    xce_job_spec_t spec;
    xce_job_spec_init(&spec);
    const std::string command = absl::StrCat(": > ", work, "/", i);
    const char* args[] = {"/bin/sh", "-c", command.c_str()};
    spec.args = args;
    spec.nargs = 3;
    spec.name = "latency";
    spec.work_dir = "/tmp";
    spec.stdout_path = "/dev/null";
    if (client->submit(spec) < 0) {
      run->failed("a submission failed");
      continue;
    }
    char event[512];
    alarm(30);
    if (read(watch, event, sizeof event) <= 0) run->failed("the job did not start");
    alarm(0);
    samples.add(since_us(begin));
    usleep(20000);  // the cluster is to be idle before the next
  }
  close(watch);
  Row row;
  row.id = "running";
  row.what = "submit -> the job's first command, idle (p50)";
  row.value = samples.quantile(0.5) / 1000;
  row.unit = "ms";
  row.detail = absl::StrFormat("p99 %s", ms(samples.quantile(0.99)));
  row.beside = absl::StrFormat("fork+exec+wait, %s", ms(spawn->quantile(0.5)));
  row.ratio = samples.quantile(0.5) / spawn->quantile(0.5);
  row.target = "p50 <= 5 ms";
  row.met = row.value <= 5;
  row.bound =
      "two durable writes (submission, dispatch), the shepherd's record on disk, three execs";
  run->report.add(std::move(row));
}

}  // namespace

void whole_jobs(Run* run) {
  if (!run->settings.wants({"running", "end-to-end", "array"})) return;
  ClusterOptions options;
  options.workers = 1;
  options.schedulers = 1;
  options.worker_cpus = 64;
  const auto cluster = run->cluster(options);
  if (cluster == nullptr) return;
  if (run->settings.wants({"running"})) {
    Samples spawn = spawns(run->settings.pick(300, 1000, 2000));
    submit_to_running(run, cluster.get(), &spawn);
  }
  if (run->settings.wants({"end-to-end"})) measure_short_jobs(run, cluster.get());
  if (run->settings.wants({"array"})) measure_short_array(run, cluster.get());
}

}  // namespace xce::bench
