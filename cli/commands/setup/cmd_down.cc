// xce down: stops the cluster that this user's `xce up` runs.
#include <signal.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/commands.h"

namespace xce::cli {
namespace {

constexpr long long kDownWithinMs = 60000;

// Clients read the file of `xce up` first for as long as it runs, unless XCE_MASTERS is set.
bool up_is_running() { return config_files().front() == up_file(); }

// Returns the process that the file names, or 0 unless that process has the file open. The number
// may be left over from an earlier run, or belong to another PID namespace.
pid_t up_process(const std::string& file) {
  std::string mark, word;
  pid_t pid = 0;
  std::ifstream(file) >> mark >> word >> pid;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator fd(absl::StrCat("/proc/", pid, "/fd"), error), end;
       !error && fd != end; fd.increment(error)) {
    if (std::filesystem::equivalent(fd->path(), file, ignored)) return pid;
  }
  return 0;
}

size_t count_pool_hosts(Connection connection) {
  if (connection.masters.origin != up_file()) return 0;
  connection.deadline_ms = 2000;
  connection.notice = false;
  const auto session = Session::open(connection);
  if (!session.ok()) return 0;
  const auto hosts = (*session)->read<std::vector<Host>>("cannot list hosts", client::hosts);
  if (!hosts.ok()) return 0;
  return std::count_if(hosts->begin(), hosts->end(),
                       [](const Host& host) { return !host.instance_of_pool.empty(); });
}

absl::StatusOr<int> run_down(const Context& context) {
  unsetenv("XCE_MASTERS");  // for up_is_running()
  const std::string file = up_file();
  const bool running = up_is_running();
  const size_t pool_hosts = running ? count_pool_hosts(context.connection) : 0;
  bool signalled = false;
  for (const long long end = steady_ms() + kDownWithinMs; up_is_running(); sleep_ms(20)) {
    if (const pid_t pid = signalled ? 0 : up_process(file); pid > 0)
      signalled = kill(pid, SIGTERM) == 0;
    if (steady_ms() > end)
      return absl::FailedPreconditionError(
          "'xce up' did not stop within a minute; press Ctrl-C in its terminal");
  }
  if (context.json) {
    print_json(Json{{"stopped", running}});
  } else {
    print(running ? "Stopped your cluster. Running jobs continue, and the next 'xce up' reconnects "
                    "to them.\n"
                  : "'xce up' is not running.\n");
  }
  if (pool_hosts != 0)
    complain(absl::StrCat("hosts of pools keep running (", pool_hosts,
                          "); to stop them, run 'xce up' and 'xce pool modify POOL --max 0'"));
  return kOk;
}

}  // namespace

void register_down(Registry* registry) {
  registry->add("down", "stop the cluster that 'xce up' started", "  xce down").run = run_down;
}

}  // namespace xce::cli
