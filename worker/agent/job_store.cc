#include "worker/agent/job_store.h"

#include <dirent.h>
#include <fcntl.h>
#include <spdlog/spdlog.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/new_file.h"
#include "model/codes/worker.h"
#include "model/types/gpu_fractions.h"
#include "model/types/host_choice.h"
#include "submission/hetjob/step_parts.h"
#include "submission/inheritance/default_variables.h"
#include "worker/agent/former_jobs.h"
#include "worker/agent/request_variables.h"
#include "worker/common/process_tree.h"
#include "worker/lifecycle/orders.h"
#include "worker/shepherd/host_addresses.h"
#include "worker/shepherd/shepherd.h"

namespace xce::worker {
namespace {

constexpr size_t kMaxSpares = 256;

absl::Status failed(const std::string& what, int error) {
  return absl::UnavailableError(absl::StrCat("cannot write ", what, ": ", std::strerror(error)));
}

// Neither this nor keep_spare() truncates a file to size 0: ext4 would then flush it at its close.
absl::Status write_file(const std::string& path, const std::string& bytes, mode_t mode) {
  const int fd = open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, mode);
  const bool written =
      fd >= 0 && write_all(fd, bytes) && ftruncate(fd, static_cast<off_t>(bytes.size())) == 0;
  const int error = errno;
  // A full disk may show only here on some file systems.
  if (fd >= 0 && close(fd) != 0 && written) return failed(path, errno);
  return written ? absl::OkStatus() : failed(path, error);
}

// Makes a directory and those above it.
absl::Status make_directories(const std::string& path) {
  for (size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
    const std::string part = path.substr(0, slash);
    if (mkdir(part.c_str(), 0755) != 0 && errno != EEXIST) return failed(part, errno);
    if (slash == std::string::npos) return absl::OkStatus();
  }
}

std::string value_of(const std::vector<std::string>& env, const std::string& name) {
  for (const std::string& entry : env) {
    if (entry.compare(0, name.size() + 1, name + "=") == 0) return entry.substr(name.size() + 1);
  }
  return "";
}

void add_missing(std::vector<std::string>* env, const std::string& name, const std::string& value) {
  if (!value.empty() && value_of(*env, name).empty()) env->push_back(name + "=" + value);
}

void set_variable(std::vector<std::string>* env, const std::string& name,
                  const std::string& value) {
  const std::string begin = name + "=";
  env->erase(
      std::remove_if(env->begin(), env->end(),
                     [&](const std::string& e) { return e.compare(0, begin.size(), begin) == 0; }),
      env->end());
  env->push_back(begin + value);
}

// Which generic resources of this host the job has: XCE_GRES_NAME=0,3 for each. A job that was
// submitted from within another one must not see that one's.
void tell_resources(const std::vector<Gres>& gres, std::vector<std::string>* env) {
  env->erase(std::remove_if(env->begin(), env->end(),
                            [](const std::string& e) {
                              return e.rfind("XCE_GRES_", 0) == 0 ||
                                     e.rfind("XCE_GPU_FRACTION=", 0) == 0 ||
                                     e.rfind("XCE_GPU_CORES=", 0) == 0;
                            }),
             env->end());
  if (const uint32_t ppm = fraction_ppm_in(gres); ppm != 0)
    env->push_back(absl::StrCat("XCE_GPU_FRACTION=", to_fraction(ppm)));
  std::map<std::string, std::vector<uint32_t>> held;  // those of gpu:h100 also as gpu
  for (const Gres& item : gres) {
    for (const std::string& name :
         std::set<std::string>{item.name, item.name.substr(0, item.name.find(':'))})
      held[name].insert(held[name].end(), item.indices.begin(), item.indices.end());
  }
  for (const auto& [name, indices] : held) {
    std::string variable = "XCE_GRES_";
    for (const char c : name)
      variable.push_back(absl::ascii_isalnum(static_cast<unsigned char>(c))
                             ? absl::ascii_toupper(static_cast<unsigned char>(c))
                             : '_');
    if (!indices.empty()) set_variable(env, variable, absl::StrJoin(indices, ","));
  }
}

// A directory of plain files and FIFOs.
void remove_directory(const std::string& path) {
  if (DIR* d = opendir(path.c_str())) {
    while (dirent* entry = readdir(d)) unlinkat(dirfd(d), entry->d_name, 0);
    closedir(d);
  }
  rmdir(path.c_str());
}

uint32_t process_limit(const JobSettings& settings, uint32_t cpus) {
  constexpr uint64_t kKernelMaximum = uint64_t{1} << 22;  // of pids.max
  const uint64_t extra = uint64_t{settings.processes_per_extra_cpu} * (cpus - 1);
  return static_cast<uint32_t>(std::min(settings.max_processes + extra, kKernelMaximum));
}

}  // namespace

std::vector<uint32_t> gpu_numbers_of(const Job& job, const std::string& host) {
  std::vector<uint32_t> numbers;
  for (const Alloc& alloc : job.allocs) {
    if (alloc.host != host) continue;
    for (const Gres& item : alloc.gres) {
      if (is_kind_of(item.name, "gpu"))
        numbers.insert(numbers.end(), item.indices.begin(), item.indices.end());
    }
  }
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

CodedText refusal(const JobSettings& settings, const std::string& host, const JobSpec& spec,
                  const UserOnHost& user) {
  if (user.name.empty()) return code::kUidUnknownOnHost(host, spec.user, spec.uid);
  if (user.name != spec.user) return code::kUidDiffersOnHost(host, spec.user, spec.uid, user.name);
  if (spec.uid == 0 && !settings.allow_root_jobs)
    return code::kRootRefusedByHost(host, spec.user, spec.uid);
  if (spec.uid != 0 && spec.uid < settings.min_uid)
    return code::kUidBelowHostMinimum(host, spec.user, spec.uid, settings.min_uid);
  if (user.gid != spec.gid) return code::kGroupMissingOnHost(host, spec.user, spec.gid);
  return {};
}

ShepherdSpec JobStore::spec_of(const Job& job, const std::optional<UserOnHost>& user,
                               Held held) const {
  ShepherdSpec spec;
  spec.job = job;
  spec.host = host_;
  JobSpec& to = spec.job.spec;
  if (to.body != nullptr) {
    spec.has_script = !to.body->script.empty();
    spec.args = to.body->args;
    spec.env = to.body->env;
  }
  to.body = nullptr;
  if (const auto part = to.step ? hetjob::step_part_on(*to.step, host_) : std::nullopt)
    hetjob::unpack_step_part(*part, &spec.args, &spec.env, &to.work_dir);
  drop_inherited_defaults(&spec.env);
  refresh_request_variables(job.spec, &spec.env);
  if (!settings_.worker_tag.empty())
    set_variable(&spec.env, kWorkerTagVariable, settings_.worker_tag);
  spec.job_cpus = held.cpus;
  if (held.cpus != 0) to.cpus = held.cpus;
  uint32_t tasks = 1;
  for (const Alloc& alloc : job.allocs) {
    if (alloc.host != host_) continue;
    if (alloc.cpus != 0) to.cpus = alloc.cpus;  // a step may have no share of its own
    tasks = std::max(alloc.tasks, 1u);
    tell_resources(alloc.gres, &spec.env);
  }
  spec.gpus = gpu_numbers_of(job, host_);
  assign_gpus(settings_.gpus ? settings_.gpus->gpus() : std::vector<Gpu>(), &spec,
              settings_.gpu_names);
  spec.container_runtime = settings_.container_runtime;
  spec.container_dir = settings_.container_dir;
  if (held.memory_mb != 0) to.memory_mb = held.memory_mb;
  if (!settings_.limit_memory || to.options->soft_memory) to.memory_mb = 0;
  if (to.step != nullptr) {  // what is its job's, is its own
    spec.job.array_id = to.step->array_id;
    spec.job.array_index = to.step->array_index;
  }
  if (!to.options->slurm) {  // Slurm does not set these
    set_default("OMP_NUM_THREADS", absl::StrCat(std::max(to.cpus / tasks, 1u)), &spec.env);
    // An empty value is Python's way to turn it off.
    const auto names_it = [](const std::string& entry) { return entry == "PYTHONUNBUFFERED="; };
    if (std::none_of(spec.env.begin(), spec.env.end(), names_it))
      set_default("PYTHONUNBUFFERED", "1", &spec.env);
  }
  spec.run_as = user.has_value();
  if (spec.run_as) {
    spec.uid = user->uid;
    spec.gid = user->gid;
    spec.groups = user->groups;
    // The submitter's are of no use to somebody else.
    const auto set = settings_.all_as ? set_variable : add_missing;
    set(&spec.env, "HOME", user->home);
    set(&spec.env, "USER", user->name);
    set(&spec.env, "LOGNAME", user->name);
    set(&spec.env, "SHELL", user->shell);
    spec.pam_service = settings_.pam_service;
    spec.pam_user = user->name;
  }
  if (to.work_dir.empty()) to.work_dir = value_of(spec.env, "HOME");
  if (to.work_dir.empty()) to.work_dir = "/tmp";
  spec.cgroups = settings_.cgroups;
  spec.limit_cpus = settings_.limit_cpus;
  spec.max_processes = process_limit(settings_, std::max({held.cpus, to.cpus, 1U}));
  spec.no_new_privs = settings_.no_new_privs;
  return spec;
}

absl::Status JobStore::prepare() {
  absl::Status status = make_directories(data_dir_ + "/jobs");
  if (!status.ok()) return status;
  // Spares are of this run only: what an earlier one left is removed.
  if (DIR* d = opendir((data_dir_ + "/spare").c_str())) {
    while (dirent* entry = readdir(d)) {
      if (entry->d_name[0] != '.') remove_directory(data_dir_ + "/spare/" + entry->d_name);
    }
    closedir(d);
  }
  status = make_directories(data_dir_ + "/spare");
  if (!status.ok()) return status;
  if (mkfifo(events_fifo().c_str(), 0600) != 0 && errno != EEXIST)
    return failed(events_fifo(), errno);
  return absl::OkStatus();
}

absl::Status JobStore::create(Key key, const ShepherdSpec& spec, const std::string& text) {
  const std::string path = dir(key);
  bool reused = false;
  if (!spares_.empty()) {
    reused = rename(spare_dir(spares_.back()).c_str(), path.c_str()) == 0;
    if (!reused)
      spdlog::warn("cannot use {} again: {}", spare_dir(spares_.back()), std::strerror(errno));
    spares_.pop_back();
  }
  if (!reused && mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) return failed(path, errno);
  // Another user must reach the script, and nothing else here.
  if (chmod(path.c_str(), spec.run_as ? 0711 : 0700) != 0) return failed(path, errno);
  if (spec.has_script) {
    const std::string script = path + "/" + kScriptFile;
    absl::Status status = write_file(script, text, 0700);
    if (!status.ok()) return status;
    if (spec.run_as && chown(script.c_str(), spec.uid, spec.gid) != 0) return failed(script, errno);
  }
  if (const std::string& addresses = host_addresses_of(spec.job); !addresses.empty()) {
    const std::string hosts = path + "/" + kHostsFile;
    absl::Status status = write_file(hosts, addresses + read_small_file("/etc/hosts"), 0644);
    if (!status.ok()) return status;
    if (chmod(hosts.c_str(), 0644) != 0) return failed(hosts, errno);  // whatever the umask
  }
  const std::string control = path + "/" + kControlFifo;
  if (mkfifo(control.c_str(), 0600) != 0 && errno != EEXIST) return failed(control, errno);
  return write_file(path + "/" + kSpecFile, encode_spec(spec), 0600);
}

absl::StatusOr<ShepherdSpec> JobStore::read_spec(Key key) const {
  const std::string path = dir(key) + "/" + kSpecFile;
  ShepherdSpec spec;
  if (!decode_spec(read_small_file(path), &spec))
    return absl::DataLossError(absl::StrCat(path, " is missing or damaged"));
  return spec;
}

Status JobStore::read_status(Key key) const {
  return decode_status({key.job, key.attempt}, read_small_file(dir(key) + "/" + kStatusFile));
}

bool JobStore::launched(Key key) const {
  return access((dir(key) + "/" + kStatusFile).c_str(), F_OK) == 0;
}

bool JobStore::alive(Key key) const { return shepherd_alive(dir(key)); }

absl::Status JobStore::send(const Order& order) const {
  const std::string line = encode_order(order);
  const std::string path = dir(order.key) + "/" + kControlFifo;
  const int fd = open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  if (fd < 0) return failed(path, errno);
  const bool ok = write(fd, line.data(), line.size()) == static_cast<ssize_t>(line.size());
  const int error = errno;
  close(fd);
  return ok ? absl::OkStatus() : failed(path, error);
}

bool JobStore::keep_spare(Key key) {
  if (spares_.size() >= kMaxSpares) return false;
  const std::string path = dir(key);
  unlink((path + "/" + kScriptFile).c_str());
  const std::string status = path + "/" + kStatusFile;
  if (truncate((path + "/" + kSpecFile).c_str(), 1) != 0) return false;
  if (rename(status.c_str(), (path + "/" + kSpareStatusFile).c_str()) != 0 && errno != ENOENT) {
    return false;
  }
  if (rename(path.c_str(), spare_dir(next_spare_).c_str()) != 0) return false;
  spares_.push_back(next_spare_++);
  return true;
}

void JobStore::remove(Key key) {
  if (!keep_spare(key)) remove_directory(dir(key));
}

std::vector<Key> JobStore::scan() const {
  std::vector<Key> keys;
  DIR* d = opendir((data_dir_ + "/jobs").c_str());
  if (d == nullptr) return keys;
  while (dirent* entry = readdir(d)) {
    Key key;
    if (parse_dir_name(entry->d_name, &key.job, &key.attempt)) keys.push_back(key);
  }
  closedir(d);
  return keys;
}

}  // namespace xce::worker
