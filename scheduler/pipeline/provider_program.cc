#include "scheduler/pipeline/provider_program.h"

#include <unistd.h>

#include <chrono>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/base/site_program.h"
#include "scheduler/pools/protocol.h"

namespace xce::sched {
namespace {

// Runs a provider. Its process group is killed when this shell dies with the scheduler, which closes
// the pipe, or after $0 seconds in case the scheduler is paused.
constexpr char kWithDeadline[] = R"(
exec 3> >(LC_ALL=C; read -r -t "$0" || kill -KILL 0)
"$@" 3>&-
code=$?
echo >&3
wait $!
exit $code)";

// The program has not run, so a start has certainly started nothing.
ProviderAnswer not_run(const ProviderCall& call, const std::string& why) {
  if (call.action != ProviderAction::kStart) return {why};
  ProviderAnswer answer;
  for (const ProviderInstance& instance : call.instances)
    answer.instances.push_back({instance.key, InstanceState::kFailed, "", "", why});
  return answer;
}

bool is_program(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::is_regular_file(path, ignored) && access(path.c_str(), X_OK) == 0;
}

// Sites give their providers credentials and proxies through the scheduler's environment.
std::vector<std::string> own_environment() {
  std::vector<std::string> variables;
  for (char** variable = environ; *variable != nullptr; ++variable)
    variables.emplace_back(*variable);
  return variables;
}

}  // namespace

std::vector<std::string> default_provider_dirs() {
  std::error_code ignored;
  const std::filesystem::path own =
      std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path();
  return {"/etc/xce/providers", own / "providers", own.parent_path() / "libexec/xce/providers"};
}

absl::StatusOr<std::string> ProviderProgram::find(const std::string& provider) const {
  if (provider.rfind('/', 0) == 0) {
    if (is_program(provider)) return provider;
    return absl::NotFoundError(provider + " is not a program that the scheduler may run");
  }
  for (const std::string& dir : dirs_)
    if (std::string path = absl::StrCat(dir, "/", provider); is_program(path)) return path;
  return absl::NotFoundError(absl::StrCat("the scheduler finds no provider ", provider, " in ",
                                          absl::StrJoin(dirs_, ", ")));
}

ProviderAnswer ProviderProgram::call(const ProviderCall& call, const std::atomic<bool>& stop) {
  const absl::StatusOr<std::string> path = find(call.pool.provider);
  if (!path.ok()) return not_run(call, std::string(path.status().message()));
  std::vector<std::string> credentials;
  for (size_t i = 0; call.action == ProviderAction::kStart && i < call.instances.size(); ++i) {
    absl::StatusOr<std::string> credential = make_credential_(call.instances[i]);
    if (!credential.ok())
      return not_run(call,
                     absl::StrCat("cannot make a credential: ", credential.status().message()));
    credentials.push_back(*std::move(credential));
  }
  // In this order, a pause between the two readings can only make the deadline earlier.
  const int64_t wall_ms =
      std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
  const int64_t left_ms = call.deadline_ms - monotonic_ms();
  if (left_ms <= 0 || stop) return not_run(call, "the scheduler was too late to call it");
  const ProgramEnd end =
      run_site_filter("/bin/bash", write_provider_request(call, wall_ms + left_ms, credentials),
                      own_environment(), std::chrono::milliseconds(left_ms), &stop,
                      {"-p", "-c", kWithDeadline, absl::StrCat(static_cast<double>(left_ms) / 1000),
                       *path, name_of(call.action)});
  if (end.output.size() > kMaxFilterOutputBytes)
    return {absl::StrCat("it printed more than ", kMaxFilterOutputBytes, " bytes")};
  if (end.exit_code == 0) return read_provider_answer(call.action, end.output);
  // end.failure has the last line of the output, which could be a part of a credential.
  if (end.exit_code > 0) return {absl::StrCat(*path, " exited with code ", end.exit_code)};
  return {monotonic_ms() >= call.deadline_ms
              ? absl::StrCat(*path, " did not finish within ", call.pool.provider_timeout_s, " s")
              : *path + " was killed, or could not be run"};
}

}  // namespace xce::sched
