#include "slurm/submit/host_range.h"

#include <algorithm>
#include <utility>

#include "frontend/session/terminal.h"
#include "model/codes/coded_status.h"
#include "model/codes/steps.h"
#include "model/stream/layout.h"
#include "slurm/submit/steps.h"

namespace xce::slurm {

absl::StatusOr<int> run_on_free_cpus(cli::Session& session, SrunPart part, cli::TaskRun tasks,
                                     const std::function<void(const cli::TaskEnd&)>& each) {
  constexpr long long kShortestPauseMs = 50, kLongestPauseMs = 5000;
  const long long began_ms = cli::steady_ms();
  part.tasks.notice = tasks.notice;
  part.tasks.end_all_on_failure = tasks.end_all_on_failure;
  part.tasks.wait_s = tasks.wait_s;
  while (true) {
    absl::StatusOr<int> result = cli::run_tasks(session, tasks, each);
    const CodedText refusal = coded_text_of(result.status());
    if (!refusal.is(code::kStepCannotStartNow) || refusal.arguments().size() < 2) return result;
    const auto free_cpus = stream::parse_counts(refusal.arguments()[1]);
    const bool is_news =
        free_cpus && std::exchange(part.around.free_cpus, *free_cpus) != *free_cpus;
    if (cli::TaskRun other = part.tasks;
        is_news && place_in(*tasks.job, part.given, part.around, &other).ok()) {
      tasks = std::move(other);
      continue;
    }
    const long long waited_ms = cli::steady_ms() - began_ms;
    if (tasks.start_within_s != 0 && waited_ms >= 1000LL * tasks.start_within_s)
      return absl::UnavailableError("Requested nodes are busy");
    session.pause(static_cast<int>(std::clamp(waited_ms / 10, kShortestPauseMs, kLongestPauseMs)));
  }
}

}  // namespace xce::slurm
