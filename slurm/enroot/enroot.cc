#include "slurm/enroot/enroot.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/argv.h"
#include "common/base/files.h"
#include "common/base/new_file.h"
#include "common/base/status_macros.h"
#include "common/base/unique_fd.h"
#include "model/container/container_store.h"
#include "model/container/running_container.h"

// Each command returns NotFound if it does not concern XCE's containers, before it has any effect.
namespace xce::slurm {
namespace {

using EnrootWords = std::vector<std::string>;

constexpr char kPyxisPrefix[] = "pyxis_";
constexpr char kEnrootUsage[] = R"(Usage: enroot COMMAND [ARG...]
Manages your named containers on this host. --container-name=NAME is called pyxis_NAME.

  list [-f]                   list the containers; -f: with the PID of each that runs in this job
  exec PID COMMAND [ARG...]   run a command in a container of this job
  export [-f] [-o FILE] NAME  save a container as a SquashFS image; -f: replace the file
  remove -f NAME...           delete containers
)";

std::string variable_or(const char* name, const char* otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr ? otherwise : value;
}

std::string own_store() {
  return container_store(variable_or(kContainerDirVariable, kDefaultContainerDir));
}

bool is_xce_slurm(const std::string& program) {
  std::error_code error;
  return std::filesystem::canonical(program, error).filename() == "xce-slurm" ||
         std::filesystem::equivalent(program, "/proc/self/exe", error);
}

// Returns only on failure.
absl::Status replace_process(EnrootWords words) {
  execvp(words.front().c_str(), argv_of(&words).data());
  return container_error("cannot run " + words.front(), errno);
}

// Returns `otherwise` if there is no real enroot.
absl::Status pass_to_real_enroot(EnrootWords words, absl::Status otherwise) {
  for (const std::string& program : find_programs("enroot", variable_or("PATH", ""))) {
    if (is_xce_slurm(program)) continue;
    words.insert(words.begin(), program);
    return replace_process(std::move(words));
  }
  return otherwise;
}

struct EnrootArguments {
  bool flag = false;  // -f
  std::string output;
  EnrootWords names;
};

// `flag` is the long form of -f.
absl::StatusOr<EnrootArguments> parse_enroot_arguments(const EnrootWords& words, const char* flag) {
  const bool has_output = words.front() == "export";
  EnrootArguments parsed;
  size_t i = 1;
  for (; i < words.size() && absl::StartsWith(words[i], "-") && words[i] != "--"; ++i) {
    if (words[i] == "-f" || words[i] == flag) {
      parsed.flag = true;
    } else if (has_output && (words[i] == "-o" || words[i] == "--output") && i + 1 < words.size()) {
      parsed.output = words[++i];
    } else if (has_output && absl::StartsWith(words[i], "--output=")) {
      parsed.output = words[i].substr(words[i].find('=') + 1);
    } else {
      return absl::NotFoundError("invalid option " + words[i] + "; see 'enroot --help'");
    }
  }
  if (i < words.size() && words[i] == "--") ++i;
  for (; i < words.size(); ++i) parsed.names.push_back(words[i]);
  return parsed;
}

// Removes the prefix from the name of an existing container.
absl::StatusOr<std::string> stored_name(const std::string& listed) {
  for (const std::string& name : container_names(own_store()))
    if (kPyxisPrefix + name == listed) return name;
  return absl::NotFoundError("there is no container named " + listed + "; see 'enroot list'");
}

std::string rootfs_of(const std::string& name) {
  return absl::StrCat(own_store(), "/", name, "/rootfs");
}

absl::Status list_containers(const EnrootWords& words) {
  ASSIGN_OR_RETURN(const EnrootArguments given, parse_enroot_arguments(words, "--fancy"));
  if (!given.names.empty()) return absl::NotFoundError("list takes no names");
  const ContainerOwner job = container_owner(std::getenv);
  std::vector<RunningContainer> running;
  if (given.flag) running = running_containers();
  std::string text = given.flag ? "NAME PID\n" : "";
  for (const std::string& name : container_names(own_store())) {
    const auto own = std::find_if(running.begin(), running.end(), [&](const RunningContainer& one) {
      return one.owner == job && one.has_root(rootfs_of(name));
    });
    absl::StrAppend(&text, kPyxisPrefix, name,
                    own == running.end() ? "" : absl::StrCat(" ", own->pid), "\n");
  }
  if (!write_all(1, text)) return container_error("cannot write the list", errno);
  return pass_to_real_enroot(words, absl::OkStatus());
}

// The command gets the variables and the working directory of the process, but keeps the variables
// that tie it to its own step.
absl::Status exec_in_container(const EnrootWords& words) {
  pid_t pid = 0;
  if (words.size() < 3 || !absl::SimpleAtoi(words[1], &pid))
    return absl::NotFoundError("exec takes a PID and a command, and no options");
  const std::optional<RunningContainer> container = container_of(pid);
  if (!container)
    return absl::NotFoundError("process " + words[1] + " is not in one of your named containers");
  if (!(container->owner == container_owner(std::getenv)))
    return absl::PermissionDeniedError("process " + words[1] + " is in another job's container");
  for (const std::string& entry : initial_environment(pid)) {
    const size_t end = entry.find('=');
    if (end != std::string::npos && !absl::StartsWith(entry, "XCE_"))
      setenv(entry.substr(0, end).c_str(), entry.substr(end + 1).c_str(), 1);
  }
  const UniqueFd dir(open(absl::StrCat("/proc/", pid, "/cwd").c_str(), O_PATH | O_CLOEXEC));
  RETURN_IF_ERROR(enter_container(container->mounts.get(), container->root.get()));
  if (!dir || fchdir(dir.get()) != 0)
    return absl::FailedPreconditionError("cannot use the working directory of process " + words[1]);
  return replace_process({words.begin() + 2, words.end()});
}

// Apptainer comes with mksquashfs, in one of two places.
absl::StatusOr<std::string> find_mksquashfs(const std::string& name) {
  constexpr size_t kMaxPathBytes = 4096;
  std::string dirs = variable_or("PATH", "");
  const auto runtime =
      read_whole_file(absl::StrCat(own_store(), "/", name, "/runtime"), kMaxPathBytes);
  if (runtime.ok()) {
    const std::string dir = runtime->substr(0, runtime->rfind('/'));
    dirs = absl::StrCat(dir, ":", dir, "/../libexec/apptainer/bin:", dirs);
  }
  const EnrootWords found = find_programs("mksquashfs", dirs + ":/usr/bin:/usr/sbin");
  if (!found.empty()) return found.front();
  return absl::FailedPreconditionError("mksquashfs was not found; install squashfs-tools");
}

absl::Status export_container(const EnrootWords& words) {
  ASSIGN_OR_RETURN(const EnrootArguments given, parse_enroot_arguments(words, "--force"));
  if (given.names.size() != 1) return absl::NotFoundError("export takes one container's name");
  ASSIGN_OR_RETURN(const std::string name, stored_name(given.names.front()));
  std::string output = given.output.empty() ? given.names.front() + ".sqsh" : given.output;
  if (output.front() == '-') output.insert(0, "./");
  if (!given.flag && access(output.c_str(), F_OK) == 0)
    return absl::AlreadyExistsError(output + " already exists; use --force to replace it");
  ASSIGN_OR_RETURN(const std::string program, find_mksquashfs(name));
  return replace_process({program, rootfs_of(name), output, "-noappend", "-all-root",
                          "-exit-on-error", "-no-progress"});
}

absl::Status remove_unless_in_use(const std::string& name) {
  const auto lock = lock_container(own_store(), name, /*create=*/false);
  if (!lock.ok()) return absl::IsNotFound(lock.status()) ? absl::OkStatus() : lock.status();
  const std::string job = container_owner(std::getenv).job;
  for (const RunningContainer& running : running_containers())
    if (!is_same_job(running.owner.job, job) && running.has_root(rootfs_of(name)))
      return absl::FailedPreconditionError(
          absl::StrCat("the container ", kPyxisPrefix, name, " is running in another job"));
  return remove_container(own_store(), name);
}

absl::Status remove_containers(const EnrootWords& words) {
  ASSIGN_OR_RETURN(const EnrootArguments given, parse_enroot_arguments(words, "--force"));
  if (given.names.empty()) return absl::NotFoundError("remove takes the names of containers");
  EnrootWords names;
  for (const std::string& listed : given.names) {
    ASSIGN_OR_RETURN(names.emplace_back(), stored_name(listed));
  }
  if (!given.flag) return absl::InvalidArgumentError("use --force to delete a container's files");
  for (const std::string& name : names) RETURN_IF_ERROR(remove_unless_in_use(name));
  return absl::OkStatus();
}

absl::Status run_enroot_command(const EnrootWords& words) {
  const std::string command = words.empty() ? "--help" : words.front();
  if (command == "list") return list_containers(words);
  if (command == "exec") return exec_in_container(words);
  if (command == "export") return export_container(words);
  if (command == "remove") return remove_containers(words);
  if (command != "--help" && command != "help")
    return absl::NotFoundError("XCE does not have the command '" + command +
                               "'; see 'enroot --help'");
  write_all(1, kEnrootUsage);
  return pass_to_real_enroot(words, absl::OkStatus());
}

}  // namespace

int enroot_main(const std::vector<std::string>& words) {
  absl::Status status = run_enroot_command(words);
  if (absl::IsNotFound(status)) status = pass_to_real_enroot(words, status);
  if (status.ok()) return 0;
  write_all(2, absl::StrCat("enroot: error: ", status.message(), "\n"));
  return 1;
}

std::string pyxis_notice() {
  const EnrootWords found = find_programs("enroot", variable_or("PATH", ""));
  if (found.empty() || !is_xce_slurm(found.front())) return "";
  return "\n[pyxis] The container options are those of the pyxis plugin. See also 'enroot "
         "--help'.\n";
}

}  // namespace xce::slurm
