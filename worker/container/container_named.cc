#include "worker/container/container_named.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <deque>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/container/container_store.h"
#include "worker/common/process_tree.h"
#include "worker/container/container_binds.h"
#include "worker/container/container_runtime.h"

namespace xce::worker {
namespace {

// Takes the arguments KIND PATH... APT would switch to its own user, and notice that this fails.
constexpr char kPrepareScript[] = R"sh(while [ $# -gt 0 ]; do
  case $1 in
    directory) mkdir -p "$2" ;;
    file) mkdir -p "${2%/*}/" && : >>"$2" ;;
    apt) echo 'APT::Sandbox::User "root";' >"$2" ;;
  esac || exit
  shift 2
done)sh";

// Where `path` of a container is on the host. Links resolve as they do inside, below `root`.
std::filesystem::path resolve_in(const std::string& root, const std::filesystem::path& path) {
  constexpr int kMaxLinks = 40;
  std::filesystem::path done = "/";
  std::deque<std::filesystem::path> left(path.begin(), path.end());
  for (int links = 0; !left.empty();) {
    const std::filesystem::path next = (done / left.front()).lexically_normal();
    left.pop_front();
    std::error_code no_link;
    const std::filesystem::path target =
        std::filesystem::read_symlink(root + next.string(), no_link);
    if (no_link || ++links > kMaxLinks)
      done = next;
    else
      left.insert(left.begin(), target.begin(), target.end());
  }
  return root + done.string();
}

// One request, from the time that it has the container's lock.
class NamedOpener {
 public:
  explicit NamedOpener(NamedRequest request)
      : request_(std::move(request)),
        name_(request_.options.container_name),
        dir_(absl::StrCat(request_.store, "/", name_)),
        owner_(container_owner(
            [this](const char* name) { return find_variable(request_.env, name); })) {
    request_.container.root = dir_ + "/rootfs";
  }

  absl::StatusOr<NamedContainer> open() {
    const JobOptions& options = request_.options;
    const bool may_create = !options.container_image.empty() && !options.container_exec;
    const auto lock = lock_container(request_.store, name_, may_create);
    if (!lock.ok() && !absl::IsNotFound(lock.status())) return lock.status();
    if (lock.ok() && is_directory(request_.container.root)) {
      RETURN_IF_ERROR(check_existing());
    } else {
      RETURN_IF_ERROR(may_create ? unpack() : missing());
    }
    absl::StatusOr<NamedContainer> named = options.container_no_exec ? start() : join_or_start();
    const bool must_be_joinable = options.container_create || options.container_exec;
    if (absl::IsUnimplemented(named.status()) && !must_be_joinable) return leave_to_tasks();
    return named;
  }

 private:
  static bool is_directory(const std::string& path) {
    std::error_code error;
    return std::filesystem::is_directory(path, error);
  }

  absl::Status missing() const {
    if (request_.options.container_exec)
      return absl::NotFoundError(absl::StrCat("the container ", name_,
                                              " is not running in this job, which :exec requires"));
    return absl::NotFoundError(
        absl::StrCat("there is no container named ", name_, "; specify an image to create it"));
  }

  std::string creator() const {
    return absl::StrCat(owner_.job, " ", owner_.attempt, " ", request_.step);
  }

  // :create does not fail because a job restarts, or because a step's hosts share the directory.
  bool repeats_creation() const {
    const std::vector<std::string> first = absl::StrSplit(read_small_file(dir_ + "/creator"), ' ');
    return first.size() == 3 && is_same_job(first[0], owner_.job) &&
           (first[1] != owner_.attempt || first[2] == absl::StrCat(request_.step));
  }

  absl::Status check_existing() const {
    const JobOptions& options = request_.options;
    if (options.container_create && !repeats_creation())
      return absl::AlreadyExistsError(
          absl::StrCat("the container ", name_,
                       " already exists; remove :create from its name, or delete ", dir_));
    if (!options.container_image.empty() &&
        read_small_file(dir_ + "/image") != options.container_image) {
      return absl::AlreadyExistsError(
          absl::StrCat("the container ", name_,
                       " was created from a different image; use another name or delete ", dir_));
    }
    return options.container_create ? write_new_file(dir_ + "/creator", creator(), 0600)
                                    : absl::OkStatus();
  }

  // An interrupted attempt never leaves a partial rootfs.
  absl::Status unpack() const {
    const std::string& image = request_.options.container_image;
    const std::string& runtime = request_.container.runtime;
    const std::string partial = dir_ + "/partial";
    RETURN_IF_ERROR(check_image_file(image));
    RETURN_IF_ERROR(run_to_end({runtime, "--silent", "build", "--force", "--fix-perms", "--sandbox",
                                partial, image_source(image)},
                               request_.env));
    RETURN_IF_ERROR(write_new_file(dir_ + "/image", image, 0600));
    RETURN_IF_ERROR(write_new_file(dir_ + "/runtime", runtime, 0600));
    RETURN_IF_ERROR(write_new_file(dir_ + "/creator", creator(), 0600));
    if (rename(partial.c_str(), request_.container.root.c_str()) == 0) return absl::OkStatus();
    return container_error("cannot rename " + partial, errno);
  }

  // The oldest of the job's running containers that has all that the request asks for.
  absl::StatusOr<std::optional<RunningContainer>> find_running() const {
    const bool must_join = request_.options.container_exec;
    absl::Status refusal = missing();
    for (RunningContainer& running : running_containers()) {
      if (!(running.owner == owner_) || !running.has_root(request_.container.root)) continue;
      const std::string lacks = missing_property(request_.container, running.properties, must_join);
      if (lacks.empty()) return std::optional<RunningContainer>(std::move(running));
      refusal = absl::FailedPreconditionError(
          absl::StrCat("the container ", name_, " was started without ", lacks,
                       ", and a step with :exec cannot change that"));
    }
    if (must_join) return refusal;
    return std::optional<RunningContainer>();
  }

  absl::StatusOr<NamedContainer> join_or_start() const {
    ASSIGN_OR_RETURN(std::optional<RunningContainer> running, find_running());
    return running ? join(*std::move(running)) : start();
  }

  // A PID namespace ends with the runtime, so tasks cannot enter it afterwards.
  absl::StatusOr<NamedContainer> leave_to_tasks() const {
    Container container = request_.container;
    RETURN_IF_ERROR(prepare_files(container));
    container.named = !container.readonly;  // only enter_container() makes a named one read-only
    NamedContainer named;
    named.own_prefix = runtime_prefix(container);
    return named;
  }

  // The runtime starts a bare container, only so that it applies the image's variables.
  absl::StatusOr<NamedContainer> join(RunningContainer running) const {
    NamedContainer named{std::move(running), true, {}, {}};
    const std::vector<std::string> env = without_bind_variables(request_.env);
    RETURN_IF_ERROR(visit_container(runtime_prefix(bare_container()), env, [&](pid_t pid) {
      named.env = initial_environment(pid);
      return check_environment(named.env);
    }));
    return named;
  }

  absl::StatusOr<NamedContainer> start() const {
    const std::string path = dir_ + "/mark";
    unlink(path.c_str());
    const UniqueFd mark(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600));
    if (!mark) return container_error("cannot create " + path, errno);
    Container container = request_.container;
    container.internal_mounts.push_back({path, kContainerMark, true});
    RETURN_IF_ERROR(prepare_files(container));
    NamedContainer named;
    RETURN_IF_ERROR(visit_container(runtime_prefix(container), request_.env, [&](pid_t pid) {
      if (!write_all(mark.get(), container_mark(pid, owner_, properties_of(container))))
        return container_error("cannot write " + path, errno);
      std::optional<RunningContainer> running = container_of(pid);
      if (!running)
        return absl::FailedPreconditionError(
            absl::StrCat("the runtime did not mount ", kContainerMark, " in a new namespace"));
      named = {*std::move(running), false, initial_environment(pid), {}};
      return check_environment(named.env);
    }));
    return named;
  }

  static absl::Status check_environment(const std::vector<std::string>& env) {
    return env.empty() ? absl::FailedPreconditionError("cannot read the container's environment")
                       : absl::OkStatus();
  }

  Container bare_container() const {
    Container bare;
    bare.runtime = request_.container.runtime;
    bare.root = request_.container.root;
    bare.user_is_root = request_.container.user_is_root;
    bare.named = bare.own_tmp = true;
    return bare;
  }

  // The text of apptainer.conf, or "" if the runtime does not name that file.
  std::string runtime_settings() const {
    constexpr size_t kMaxBytes = 1 << 20;
    const char* path = find_variable(request_.env, "APPTAINER_CONFIG_FILE");
    std::vector<std::string> built;
    if (path == nullptr) {
      built = absl::StrSplit(
          output_of({request_.container.runtime, "--silent", "buildcfg"}, request_.env)
              .value_or(""),
          '\n');
      path = find_variable(built, "APPTAINER_CONF_FILE");
    }
    return path == nullptr ? "" : read_whole_file(path, kMaxBytes).value_or("");
  }

  // Apptainer cannot add mount points to a writable container, so they are created in advance. That
  // is done from the inside, where symbolic links resolve correctly.
  absl::Status prepare_files(const Container& container) const {
    std::vector<std::string> missing;
    const auto need = [&](const char* kind, const std::string& target) {
      if (access(resolve_in(container.root, target).c_str(), F_OK) != 0)
        missing.insert(missing.end(), {kind, target});
    };
    for (const SiteBind& bind : site_binds(runtime_settings(), request_.env)) {
      // A link in the image may dangle, as /etc/localtime often does.
      const std::filesystem::path target = bind.target;
      const auto place = resolve_in(container.root, target.parent_path()) / target.filename();
      std::error_code error;
      if (access(bind.source.c_str(), F_OK) == 0 && !std::filesystem::is_symlink(place, error) &&
          !(container.own_tmp && bind.target == "/etc/localtime"))  // see runtime_prefix()
        need(bind.from_image || is_directory(bind.source) ? "directory" : "file", bind.target);
    }
    for (const ContainerMount& mount : all_mounts(container))
      need(is_directory(mount.source) ? "directory" : "file", mount.target);
    if (container.gpus == Container::Gpus::kNvidia) need("file", "/usr/bin/nvidia-smi");
    if (container.root_home) need("directory", "/root");
    if (container.remap_root && is_directory(resolve_in(container.root, "/etc/apt/apt.conf.d")))
      need("apt", "/etc/apt/apt.conf.d/99-xce");
    if (missing.empty()) return absl::OkStatus();
    std::vector<std::string> words = runtime_prefix(bare_container());
    words.insert(words.end(), {"/bin/sh", "-c", kPrepareScript, "container"});
    words.insert(words.end(), missing.begin(), missing.end());
    return run_to_end(std::move(words), without_bind_variables(request_.env));
  }

  NamedRequest request_;
  const std::string name_, dir_;
  const ContainerOwner owner_;
};

}  // namespace

absl::StatusOr<NamedContainer> open_named_container(NamedRequest request) {
  return NamedOpener(std::move(request)).open();
}

}  // namespace xce::worker
