#include "worker/common/release_0_1.h"

#include <algorithm>
#include <cstdlib>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "model/wire/codec.h"

namespace xce::worker {
namespace {

std::vector<std::string> split_at_commas(std::string_view text) {
  std::vector<std::string> parts;
  while (!text.empty()) {
    const size_t length = std::min(text.find(','), text.size());
    parts.emplace_back(text.substr(0, length));
    text.remove_prefix(std::min(length + 1, text.size()));
  }
  return parts;
}

// Release 0.1 recorded a job's GPUs only in its environment.
std::vector<uint32_t> gpus_in(const std::vector<std::string>& env) {
  constexpr std::string_view kPrefix = "XCE_GRES_GPU=";
  std::vector<uint32_t> gpus;
  for (const std::string& entry : env) {
    if (entry.rfind(kPrefix, 0) != 0) continue;
    for (const std::string& index : split_at_commas(entry.substr(kPrefix.size())))
      gpus.push_back(static_cast<uint32_t>(std::strtoul(index.c_str(), nullptr, 10)));
  }
  return gpus;
}

Job job_of(const Record& record) {
  Job job;
  record.get("job", &job.id);
  record.get("array", &job.array_id);
  record.get("array_index", &job.array_index);
  record.get("attempt", &job.attempt);
  JobSpec& spec = job.spec;
  record.get("name", &spec.name);
  record.get("user", &spec.user);
  record.get("uid", &spec.uid);
  record.get("gid", &spec.gid);
  record.get("work_dir", &spec.work_dir);
  spec.stdin_path = std::string(record.text("stdin_path"));
  spec.stdout_path = std::string(record.text("stdout_path"));
  spec.stderr_path = std::string(record.text("stderr_path"));
  record.get("cpus", &spec.cpus);
  record.get("memory_mb", &spec.memory_mb);
  record.get("time_limit_s", &spec.time_limit_s);
  record.get("warn_signal", &spec.warn_signal);
  record.get("warn_before_s", &spec.warn_before_s);
  record.get("leased", &spec.requeue);

  std::vector<std::string> hosts = split_at_commas(record.text("node_list"));
  if (const JobId step_of = record.unsigned_number("step_of"); step_of != 0) {
    Step step{step_of, std::move(hosts), 0, job.array_id, job.array_index};
    record.get("step_attempt", &step.attempt);
    spec.step = std::make_shared<const Step>(std::move(step));
    hosts = {std::string(record.text("host"))};
  }
  spec.nodes = static_cast<uint32_t>(hosts.size());
  for (std::string& host : hosts)
    job.allocs.push_back({std::move(host), spec.cpus, spec.memory_mb});
  return job;
}

}  // namespace

bool is_spec_of_0_1(const Record& record) { return !record.text("attempt").empty(); }

ShepherdSpec spec_of_0_1(const Record& record) {
  ShepherdSpec spec;
  spec.job = job_of(record);
  spec.job_cpus = spec.job.spec.cpus;
  record.get("host", &spec.host);
  record.get("has_script", &spec.has_script);
  record.get("arg", &spec.args);
  record.get("env", &spec.env);
  spec.gpus = gpus_in(spec.env);
  record.get("kill_wait_ms", &spec.kill_wait_ms);
  record.get("cgroup", &spec.cgroups);
  record.get("limit_cpus", &spec.limit_cpus);
  record.get("max_processes", &spec.max_processes);
  record.get("run_as", &spec.run_as);
  record.get("uid", &spec.uid);
  record.get("gid", &spec.gid);
  record.get("group", &spec.groups);
  return spec;
}

bool is_report_of_0_1(const Record& record) { return !record.text("seq").empty(); }

Report report_of_0_1(const Record& record) {
  constexpr uint64_t kKinds01 = 6, kOutcomes01 = 10;
  const uint64_t kind = record.unsigned_number("kind");
  const uint64_t outcome = record.unsigned_number("outcome");
  if (kind >= kKinds01 || outcome >= kOutcomes01)
    throw wire::CodecError("a job report saved by release 0.1 has an unknown kind or outcome");
  Report report;
  report.kind = static_cast<NotifyKind>(kind);
  report.outcome = static_cast<JobState>(outcome);
  record.get("seq", &report.outbox_seq);
  record.get("job", &report.job);
  record.get("attempt", &report.attempt);
  record.get("exit_code", &report.exit_code);
  record.get("exit_signal", &report.exit_signal);
  record.get("cpu_ms", &report.usage.cpu_ms);
  record.get("peak_memory_kb", &report.usage.peak_memory_kb);
  record.get("wall_ms", &report.usage.wall_ms);
  record.get("message", &report.message);
  record.get("time_ms", &report.time_ms);
  record.get("stdout_file", &report.stdout_file);
  record.get("stderr_file", &report.stderr_file);
  return report;
}

}  // namespace xce::worker
