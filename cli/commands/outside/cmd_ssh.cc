// xce ssh: a shell in a running job, or an SSH server there for OpenSSH's ProxyCommand.
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/commands.h"
#include "cli/commands/jobs/submitting.h"
#include "common/base/argv.h"
#include "common/base/files.h"
#include "model/tunnel/login.h"

namespace xce::cli {
namespace {

constexpr char kSshHostPrefix[] = "xce-job-";  // machines may well be named xce-1 or xce-login
constexpr size_t kMaxPublicKeyBytes = 4096;

// Runs the host's sshd as the user, for one connection on standard input. sshd clears the
// environment, so the job's variables go into the options of the authorized key.
constexpr char kSshServerScript[] = R"(
sshd=$(PATH=$PATH:/usr/sbin:/sbin; command -v sshd) ||
  { echo "xce: this job's host or container has no sshd; install openssh-server" >&2; exit 127; }
dir=$(mktemp -d) || exit
trap 'rm -rf "$dir"' EXIT
trap exit HUP INT TERM
ssh-keygen -q -t ed25519 -N '' -f "$dir/host" </dev/null >&2 || exit
awk 'BEGIN {
  printf "pty"
  for (name in ENVIRON) {
    value = ENVIRON[name]
    if (name !~ /^[A-Za-z0-9_]+$/ || name ~ /^(TERM$|PWD$|SSH_)/ || value ~ /\n|\\$/) continue
    gsub(/"/, "\\\"", value)
    if (++count <= 1000) printf ",environment=\"%s=%s\"", name, value
  }
}' >"$dir/keys"
printf ' %s\n' "$1" >>"$dir/keys"
"$sshd" -i -e -f /dev/null -h "$dir/host" -o "AuthorizedKeysFile $dir/keys" -o StrictModes=no \
  -o AuthenticationMethods=publickey -o UsePAM=no -o PermitUserEnvironment=yes -o LogLevel=ERROR \
  -o PrintLastLog=no -o 'Subsystem sftp internal-sftp'
)";

struct SshOptions {
  bool stdio = false, config = false;
};

std::string ssh_key_path() { return tunnel::config_folder() + "/ssh_key"; }

absl::Status make_ssh_key() {
  const std::string path = ssh_key_path();
  if (access((path + ".pub").c_str(), R_OK) == 0) return absl::OkStatus();
  std::error_code reported_by_keygen;
  std::filesystem::create_directories(tunnel::config_folder(), reported_by_keygen);
  std::vector<std::string> words = {"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "xce"};
  words.insert(words.end(), {"-f", path});
  pid_t child = 0;
  int status = 0;
  if (posix_spawnp(&child, "ssh-keygen", nullptr, nullptr, argv_of(&words).data(), environ) != 0 ||
      waitpid(child, &status, 0) != child || status != 0)
    return absl::FailedPreconditionError("cannot create " + path + " with ssh-keygen");
  return absl::OkStatus();
}

// Each connection has a new host key. The link below it has already authenticated the job.
absl::StatusOr<int> print_ssh_config() {
  if (tunnel::config_folder().empty()) return absl::FailedPreconditionError("HOME is not set");
  RETURN_IF_ERROR(make_ssh_key());
  std::error_code error;
  const std::string program = std::filesystem::read_symlink("/proc/self/exe", error).string();
  const auto quoted = [](const std::string& path) {
    return absl::StrCat("\"", absl::StrReplaceAll(path, {{"%", "%%"}}), "\"");
  };
  print(absl::StrCat("Host ", kSshHostPrefix, "*\n  ProxyCommand ", quoted(error ? "xce" : program),
                     " ssh --stdio %n\n  User ", user_name(), "\n  IdentityFile ",
                     quoted(ssh_key_path()),
                     "\n  IdentitiesOnly yes\n  StrictHostKeyChecking no\n"
                     "  UserKnownHostsFile /dev/null\n  LogLevel ERROR\n"));
  return kOk;
}

absl::StatusOr<int> run_ssh(Context context, const SshOptions& options) {
  std::vector<std::string>& words = context.tail.words;
  if (options.config && words.empty()) return print_ssh_config();
  if (options.config || words.empty() || (options.stdio && words.size() > 1))
    return absl::InvalidArgumentError("use 'xce ssh JOB [COMMAND]', --stdio JOB, or --config");
  SubmitCommand command;
  ASSIGN_OR_RETURN(command.job,
                   parse_job_ref(std::string(absl::StripPrefix(words[0], kSshHostPrefix))));
  words.erase(words.begin(), words.begin() + (words.size() > 1 && words[1] == "--" ? 2 : 1));
  command.unbuffered = true;
  if (options.stdio) {
    const absl::StatusOr<std::string> key =
        read_whole_file(ssh_key_path() + ".pub", kMaxPublicKeyBytes);
    if (!key.ok())
      return absl::FailedPreconditionError(
          absl::StrCat(key.status().message(), "; run 'xce ssh --config' first"));
    words = {"sh", "-c", kSshServerScript, "sshd", *key};
  } else if (words.empty()) {
    words = {"sh", "-c", R"(exec "${SHELL:-/bin/sh}")"};
    command.pty = isatty(STDIN_FILENO) != 0;
  }
  return run_with_tasks(context, command);
}

}  // namespace

void register_ssh(Registry* registry) {
  auto [ssh, options] = registry->add_with<SshOptions>(
      "ssh", "open a shell in a running job, or connect OpenSSH and editors to it",
      "  xce ssh 17                          a shell on the job's first host\n"
      "  xce ssh 17 nvidia-smi\n"
      "  xce ssh --config >> ~/.ssh/config   then ssh, scp and VS Code know xce-job-17",
      run_ssh);
  ssh.app->add_flag("--config", options.config, "print the settings for OpenSSH");
  ssh.app->add_flag("--stdio", options.stdio,
                    "run an SSH server in the job on standard input and output, as a ProxyCommand");
  ssh.takes_tail = true;
  ssh.own_codes = [] { return true; };
}

}  // namespace xce::cli
