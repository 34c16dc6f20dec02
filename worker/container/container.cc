#include "worker/container/container.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/container/container_store.h"
#include "worker/common/process_tree.h"
#include "worker/container/container_command.h"
#include "worker/container/container_entry.h"
#include "worker/container/container_named.h"
#include "worker/container/container_runtime.h"
#include "worker/gpu/imex.h"

namespace xce::worker {
namespace {

using Strings = std::vector<std::string>;

constexpr char kScriptInContainer[] = "/.xce-script";

std::string variable_or_empty(const Strings& env, const std::string& name) {
  const char* const value = find_variable(env, name);
  return value == nullptr ? "" : value;
}

bool is_directory(const std::string& path) {
  struct stat info {};
  return stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

// A pulled image is needed only until its tasks have opened it.
void remove_old_images(const std::string& dir) {
  namespace fs = std::filesystem;
  const auto oldest = fs::file_time_type::clock::now() - std::chrono::hours(24);
  std::error_code error;
  for (fs::directory_iterator file(dir, error); file != fs::directory_iterator();
       file.increment(error)) {
    if (file->path().extension() != ".lock" && file->last_write_time(error) < oldest && !error)
      fs::remove(file->path(), error);
  }
}

// Returns a file with the current version of a remote image. Given the URI instead, Apptainer would
// ask the registry for each task. Steps that start together share a pull.
absl::StatusOr<std::string> pull_image(const ShepherdSpec& spec, const std::string& uri,
                                       const std::string& runtime, const Strings& env) {
  const std::string store = container_store(spec.container_dir);
  const std::string dir = store + "/.images";
  RETURN_IF_ERROR(make_own_directory(store));
  RETURN_IF_ERROR(make_own_directory(dir));
  remove_old_images(dir);
  const std::string stem = absl::StrCat(dir, "/", absl::Hex(std::hash<std::string>()(uri)));
  const std::string record = stem + ".latest";  // has the path of the last pull
  std::error_code missing;
  const auto last_pull = std::filesystem::last_write_time(record, missing);
  const UniqueFd lock(open((stem + ".lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock || flock(lock.get(), LOCK_EX) != 0) return container_error("cannot lock " + dir, errno);
  std::string path = read_small_file(record);
  const bool exists = utimensat(AT_FDCWD, path.c_str(), nullptr, 0) == 0;  // and is kept longer
  if (exists && std::filesystem::last_write_time(record, missing) != last_pull) return path;
  const std::string partial = stem + ".partial";
  RETURN_IF_ERROR(run_to_end({runtime, "--silent", "pull", "--force", partial, uri}, env));
  if (exists && run_to_end({"cmp", "-s", partial, path}, env).ok()) {
    unlink(partial.c_str());
  } else {  // another step may still be starting tasks from the previous file
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    path = absl::StrCat(stem, "-", now.count(), ".sif");
    if (rename(partial.c_str(), path.c_str()) != 0)
      return container_error("cannot rename " + partial, errno);
  }
  RETURN_IF_ERROR(write_new_file(record, path, 0600));
  return path;
}

// The job's TMPDIR if it must be mounted, or "". PMIx has its socket there.
std::string tmp_dir_to_mount(const Strings& env, bool own_tmp) {
  std::string dir = variable_or_empty(env, "TMPDIR");
  for (const std::string shared : {"/tmp/", "/var/tmp/"})
    if (dir == shared || dir + "/" == shared || (!own_tmp && absl::StartsWith(dir, shared)))
      return "";
  return absl::StartsWith(dir, "/") && is_directory(dir) ? dir : "";
}

absl::StatusOr<std::vector<ContainerMount>> mounts_of(const JobOptions& options,
                                                      const Strings& env) {
  std::vector<ContainerMount> mounts;
  if (options.container_mount_home) {
    const std::string home = variable_or_empty(env, "HOME");
    if (home.empty())
      return absl::FailedPreconditionError("cannot mount the home directory: HOME is not set");
    mounts.push_back({home, home});
  }
  for (const std::string& text : options.container_mounts) {
    ASSIGN_OR_RETURN(ContainerMount mount, parse_container_mount(text));
    mounts.push_back(std::move(mount));
  }
  for (const ContainerMount& mount : mounts)
    if (access(mount.source.c_str(), F_OK) != 0)
      return container_error("cannot mount " + mount.source, errno);
  return mounts;
}

// Apptainer looks for mksquashfs and its FUSE servers on PATH. Some builds have them beside it.
void add_runtime_to_path(const std::string& runtime, Strings* env) {
  for (std::string& entry : *env)
    if (absl::StartsWith(entry, "PATH=")) entry += ":" + runtime.substr(0, runtime.rfind('/'));
}

// Each task is in its own user namespace and so cannot read the memory or descriptors of the others.
// These settings make UCX, libfabric, MPICH and Open MPI use plain shared memory instead.
void add_mpi_defaults(Strings* env) {
  for (const std::string setting : {
           "UCX_POSIX_USE_PROC_LINK=n",
           "UCX_MODULES=^cma",
           "UCX_TCP_PUT_ENABLE=n",  // else TCP replaces CMA, and MPICH 4.0 can hang at its end
           "FI_SHM_DISABLE_CMA=1",
           "MPIR_CVAR_CH4_CMA_ENABLE=0",
           "OMPI_MCA_btl_vader_single_copy_mechanism=none",
           "OMPI_MCA_smsc=^cma",
       }) {
    if (find_variable(*env, setting.substr(0, setting.find('='))) == nullptr)
      env->push_back(setting);
  }
}

// Also adds to `env` what the runtime needs.
absl::StatusOr<Container> resolve_container(const ShepherdSpec& spec, const JobOptions& options,
                                            Strings* env) {
  Container container;
  ASSIGN_OR_RETURN(container.runtime,
                   find_container_runtime(spec.container_runtime, variable_or_empty(*env, "PATH")));
  ASSIGN_OR_RETURN(container.mounts, mounts_of(options, *env));
  if (!spec.gpus.empty())
    container.gpus = spec.amd_gpus ? Container::Gpus::kAmd : Container::Gpus::kNvidia;
  if (const uint32_t channel = imex_channel_of(spec); channel != 0)
    container.imex_device = imex_device(channel);
  container.named = !options.container_name.empty();
  container.readonly = options.container_readonly;
  container.remap_root = options.container_remap_root;
  container.user_is_root = geteuid() == 0;
  // Programs that use :create were written for pyxis, and rely on its directories.
  container.own_tmp = options.container_create;
  container.root_home =
      options.container_create && options.container_remap_root && !options.container_mount_home;
  container.tmp_dir = tmp_dir_to_mount(*env, container.own_tmp);
  container.workdir = options.container_workdir;
  container.job_dir = spec.job.spec.work_dir;
  container.home = variable_or_empty(*env, "HOME");
  container.own_names = options.container_env;
  container.own_names.insert(
      container.own_names.end(),
      {"CUDA_VISIBLE_DEVICES", "CUDA_DEVICE_ORDER", "ROCR_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES"});
  add_container_overrides(container, env);
  add_runtime_to_path(container.runtime, env);
  return container;
}

// What a job's first process needs in order to run its command in a container.
struct ContainerLaunch {
  JobOptions options;
  Container container;
  Strings env;
  std::string script;  // its path on the host, and later in the container; "": none
  bool uses_pmix = false;
};

// Returns the words that start the container around a command.
absl::StatusOr<Strings> prepare_unnamed(const ShepherdSpec& spec, ContainerLaunch* launch) {
  Container& container = launch->container;
  RETURN_IF_ERROR(check_image_file(launch->options.container_image));
  container.root = image_source(launch->options.container_image);
  if (!is_image_path(container.root)) {
    ASSIGN_OR_RETURN(container.root,
                     pull_image(spec, container.root, container.runtime, launch->env));
  }
  launch->script = kScriptInContainer;
  return runtime_prefix(container);
}

// Returns the words that move a command into the container.
absl::StatusOr<Strings> prepare_named(const ShepherdSpec& spec, ContainerLaunch* launch) {
  const Job& job = spec.job;
  const JobId step = job.array_id != 0 ? job.array_id : job.id;
  ASSIGN_OR_RETURN(
      const NamedContainer named,
      open_named_container({container_store(spec.container_dir), launch->options,
                            job.spec.step != nullptr ? step : 0, launch->container, launch->env}));
  if (!named.own_prefix.empty()) {
    launch->script = kScriptInContainer;
    return named.own_prefix;
  }
  adopt_properties(named.running.properties, &launch->container);
  if (named.joined && spec.has_script) {  // it is too late to mount the script
    const int inherited = open(launch->script.c_str(), O_RDONLY);
    if (inherited < 0) return container_error("cannot open " + launch->script, errno);
    launch->script = absl::StrCat("/proc/self/fd/", inherited);
  } else {
    launch->script = kScriptInContainer;
  }
  Strings& env = launch->env;
  if (launch->uses_pmix && launch->container.own_tmp) {  // the tasks get their own value back
    const auto is_tmpdir = [](const std::string& text) {
      return absl::StartsWith(text, "TMPDIR=");
    };
    env.erase(std::remove_if(env.begin(), env.end(), is_tmpdir), env.end());
    env.emplace_back("TMPDIR=/dev/shm");
  }
  return entry_prefix(named.running, environment_changes(env, named.env));
}

// Returns all words that precede the command.
absl::StatusOr<Strings> prepare_container(const ShepherdSpec& spec, ContainerLaunch* launch) {
  copy_container(spec.job.spec.options, spec.job.spec.work_dir, &launch->options);
  ASSIGN_OR_RETURN(launch->container, resolve_container(spec, launch->options, &launch->env));
  if (spec.has_script)
    launch->container.internal_mounts.push_back({launch->script, kScriptInContainer});
  ASSIGN_OR_RETURN(Strings prefix, launch->container.named ? prepare_named(spec, launch)
                                                           : prepare_unnamed(spec, launch));
  for (const std::string& word : setup_prefix(launch->container)) prefix.push_back(word);
  // A trial run distinguishes a container that cannot start from a command that fails.
  Strings trial = prefix;
  trial.insert(trial.end(), {"/bin/sh", "-c", ":"});
  RETURN_IF_ERROR(run_to_end(std::move(trial), launch->env));
  if (launch->options.container_entrypoint)
    for (const std::string& word : entrypoint_prefix()) prefix.push_back(word);
  return prefix;
}

}  // namespace

bool runs_in_container(const ShepherdSpec& spec) {
  const JobOptions& options = spec.job.spec.options;
  return has_container(options) && options.launch != Launch::kHold;
}

void add_container_dir(const ShepherdSpec& spec, Strings* env) {
  if (!spec.container_dir.empty() && spec.container_dir != kDefaultContainerDir)
    env->push_back(absl::StrCat(kContainerDirVariable, "=", spec.container_dir));
}

absl::Status wrap_in_container(const ShepherdSpec& spec, Strings* words, Strings* env) {
  const bool has_tasks = spec.job.spec.options->launch == Launch::kTasks;
  ContainerLaunch launch;
  launch.env = *env;
  auto command = words->begin();
  if (has_tasks) {  // after the options of xce_step
    command = std::find(words->begin(), words->end(), "--");
    if (command == words->end() || ++command == words->end())
      return absl::InvalidArgumentError("missing command after --");
    launch.uses_pmix = std::find(words->begin(), command, "--mpi=pmix") != command;
    add_mpi_defaults(&launch.env);
  }
  if (spec.has_script) launch.script = *command;
  ASSIGN_OR_RETURN(const Strings prefix, prepare_container(spec, &launch));
  if (spec.has_script) *command = launch.script;
  words->insert(command, prefix.begin(), prefix.end());
  if (launch.container.remap_root && has_tasks)
    words->insert(std::find(words->begin(), words->end(), "--"), "--remap-root");
  *env = std::move(launch.env);
  return absl::OkStatus();
}

}  // namespace xce::worker
