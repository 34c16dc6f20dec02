// xce top: the cluster and its jobs on one screen, drawn anew every second.
#include <poll.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/commands/jobs/job_list.h"
#include "cli/commands/jobs/job_table.h"
#include "frontend/session/caller.h"
#include "frontend/text/labels.h"
#include "model/types/host_choice.h"
#include "model/types/host_names.h"
#include "model/text/words.h"

namespace xce::cli {
namespace {

constexpr int kEveryMs = 1000;
constexpr size_t kHeadLines = 9;  // with the table's titles and the last line
constexpr char kKeys[] = "Keys: r running, p pending, m my jobs (press again to undo), q quit";
constexpr char kEnter[] = "\x1b[?1049h\x1b[?25l", kLeave[] = "\x1b[?25h\x1b[?1049l";

// The terminal's second screen, with keys that need no Enter, while it lives.
class Screen {
 public:
  Screen() : keys_(tcgetattr(0, &before_) == 0) {
    termios raw = before_;
    raw.c_lflag &= ~(ICANON | ECHO | ISIG);
    if (keys_) tcsetattr(0, TCSANOW, &raw);
    remember_interrupt();
    print(kEnter);
  }
  ~Screen() {
    print(kLeave);
    if (keys_) tcsetattr(0, TCSAFLUSH, &before_);
  }

  void show(const std::string& text) const {
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    lines.resize(std::min(lines.size(), terminal_height()));
    print(absl::StrCat("\x1b[H\x1b[2K", absl::StrJoin(lines, "\n\x1b[2K"), "\x1b[J"));
  }
  // Waits for a key or the next refresh. Returns the key, 0 for none, and 'q' for any way to quit.
  char wait() const {
    pollfd waits[] = {{keys_ ? 0 : -1, POLLIN, 0}, {interrupt_fd(), POLLIN, 0}};
    char key = 0;
    if (poll(waits, 2, kEveryMs) > 0 && waits[0].revents != 0 && read(0, &key, 1) != 1) return 'q';
    return interrupted() != 0 || key == '\x03' ? 'q' : key;
  }

 private:
  termios before_{};
  const bool keys_;
};

std::string line(const std::string& text, Colour colour = Colour::kNone) {
  const size_t width = terminal_width();
  return paint(clip(printable(text), width == 0 ? text.size() : width), colour, use_colour()) +
         "\n";
}

struct Use {
  uint64_t used = 0, all = 0;

  std::string bar(const char* name, std::string (*words)(uint64_t)) const {
    constexpr uint64_t kWidth = 30;
    if (all == 0) return "";
    return line(absl::StrFormat("%-7s [%-*s] %s of %s", name, kWidth,
                                std::string(std::min(used, all) * kWidth / all, '#'), words(used),
                                words(all)));
  }
};

uint64_t gpus_of(const std::vector<Gres>& all) {
  uint64_t count = 0;
  for (const Gres& gres : all) count += is_kind_of(gres.name, "gpu") ? gres.count : 0;
  return count;
}

std::string host_lines(const std::vector<Host>& hosts) {
  Use cpus, memory, gpus;
  std::map<HostState, std::vector<std::string>> names;
  std::map<std::string, std::vector<std::string>> changing;  // by "STARTING in pool gpu"
  for (const Host& host : hosts) {
    if (host.is_changing_power())
      changing[absl::StrCat(host_state_word(host), " in pool ", host.instance_of_pool->pool)]
          .push_back(host.attrs.name);
    else
      names[host.state].push_back(host.attrs.name);
    if (host.state >= HostState::kUnreachable) continue;
    cpus = {cpus.used + host.used_cpus, cpus.all + host.attrs.cpus};
    memory = {memory.used + host.used_memory_mb, memory.all + host.attrs.memory_mb};
    gpus = {gpus.used + gpus_of(host.used_gres), gpus.all + gpus_of(host.attrs.gres)};
  }
  std::string states = absl::StrCat("Hosts   ", names[HostState::kUp].size(), " up");
  names.erase(HostState::kUp);
  for (const auto& [state, those] : names)
    absl::StrAppend(&states, "; ", name_of(state), ": ", fold(those));
  for (const auto& [state, those] : changing)
    absl::StrAppend(&states, "; ", state, ": ", fold(those));
  const auto plain = [](uint64_t n) { return absl::StrCat(n); };
  return line(states, names.empty() ? Colour::kNone : Colour::kYellow) + cpus.bar("CPUs", plain) +
         memory.bar("Memory", memory_words) + gpus.bar("GPUs", plain);
}

absl::StatusOr<std::string> picture(Session& session, const JobFilter& filter, size_t rows) {
  ASSIGN_OR_RETURN(const auto status, session.read<ClusterStatus>("cannot get the cluster's status",
                                                                  client::cluster_status));
  ASSIGN_OR_RETURN(const auto hosts,
                   session.read<std::vector<Host>>("cannot list hosts", client::hosts));
  ASSIGN_OR_RETURN(const AccessInfo access, read_access(session));
  JobFilter without_steps = filter;
  without_steps.steps = Steps::kNone;
  ASSIGN_OR_RETURN(const JobTable jobs, read_job_table(session, without_steps, true, rows));
  std::string faults = status.scheduler.empty() ? "; no scheduler" : "";
  for (const NodeStatus& node : status.nodes)
    if (!node.connected && node.id != status.node_id)
      absl::StrAppend(&faults, "; controller ", node.id, " is unreachable");
  return absl::StrCat(
      line(absl::StrCat("Primary controller ", status.leader_id, ", term ", status.term, faults),
           faults.empty() ? Colour::kNone : Colour::kRed),
      line(absl::StrCat("Jobs    ", status.jobs_running, " running, ", status.jobs_pending,
                        " waiting, ", status.jobs_finished, " ended",
                        access.viewer.hides_jobs ? "; private jobs are not listed" : "")),
      host_lines(hosts), "\n",
      jobs.table.render(terminal_width(), use_colour(), Overflow::kClip));
}

// Changes which jobs are shown. Pressing the same key again restores the filter of the command line.
void apply_key(char key, const JobFilter& initial, const Connection& connection,
               JobFilter* filter) {
  const auto toggle_state = [&](JobState state) {
    const uint32_t only = 1u << static_cast<int>(state);
    filter->states = filter->states == only ? initial.states : only;
  };
  if (key == 'r') toggle_state(JobState::kRunning);
  if (key == 'p') toggle_state(JobState::kPending);
  if (key != 'm') return;
  JobFilter mine;
  mine.user = kCaller;
  const std::string caller = for_caller(mine, connection).user;
  if (filter->user != caller)
    filter->user = caller;
  else
    filter->user = initial.user == caller ? "" : initial.user;  // after --mine: everyone's
}

absl::StatusOr<int> run_top(const Context& context, const JobFilter& asked) {
  const JobFilter initial = for_caller(asked, context.connection);
  JobFilter filter = initial;
  if (context.json)
    return absl::InvalidArgumentError("'xce top' has no JSON output; use 'xce jobs --json'");
  Connection connection = context.connection;
  connection.notice = false;
  if (!connection.deadline_given) connection.deadline_ms = 2 * kEveryMs;
  ASSIGN_OR_RETURN(const auto session, Session::open(connection));
  if (terminal_height() == 0) {
    ASSIGN_OR_RETURN(const std::string once, picture(*session, filter, 20));
    print(once);
    return kOk;
  }
  const Screen screen;
  std::string last;
  long long last_ms = steady_ms();
  for (char key = 0; key != 'q'; key = screen.wait()) {
    apply_key(key, initial, context.connection, &filter);
    const auto now =
        picture(*session, filter, std::max(terminal_height(), kHeadLines + 1) - kHeadLines);
    if (now.ok()) {
      last = *now;
      last_ms = steady_ms();
    }
    screen.show(last +
                (now.ok() ? line(kKeys, Colour::kDim)
                          : line(absl::StrCat("Last updated ", long_duration(steady_ms() - last_ms),
                                              " ago: ", now.status().message()),
                                 Colour::kRed)));
  }
  return kOk;
}

}  // namespace

void register_top(Registry* registry) {
  auto [top, filter] = registry->add_with<JobFilter>(
      "top", "show a live view of the cluster and its jobs",
      "  xce top\n"
      "  xce top --mine\n"
      "Press r, p or m to show only running, pending or your own jobs, and q to quit.\n"
      "Without a terminal, it prints the view once.",
      run_top);
  add_filter(top.app, &filter);
}

}  // namespace xce::cli
