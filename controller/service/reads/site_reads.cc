#include "controller/service/reads/site_reads.h"

#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "model/codes/service.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

void answer_configuration(const VisibleState& state, const Request& request, Answer* answer) {
  std::optional<ConfigPage> page = state.configuration(request.after, &answer->next_after);
  if (!page) return answer->refuse(code::kConfigReadNeedsAdmin());
  answer->bytes = static_cast<int64_t>(encoded_bytes(page->configuration));
  answer->body = *std::move(page);
}

void answer_workload(const VisibleState& state, const StartWaitTable& waits, const Request& request,
                     Answer* answer) {
  WorkloadPage page;
  JobId after = 0, next_after = 0;
  if (!absl::SimpleAtoi(request.after, &after)) after = 0;
  auto rows = state.workload(after, &next_after);
  if (!rows) return answer->refuse(code::kWorkloadReadNeedsAdmin());
  page.rows = *std::move(rows);
  if (request.after.empty()) waits.report(answer->term, &page);
  if (next_after != 0) answer->next_after = absl::StrFormat("%020d", next_after);
  answer->bytes = static_cast<int64_t>(page.rows.size() * sizeof(WorkloadRow) +
                                       page.start_waits.size() * sizeof(StartWaits));
  answer->body = std::move(page);
}

}  // namespace

void answer_site_read(const VisibleState& state, const StartWaitTable& waits,
                      const Request& request, Answer* answer) {
  if (request.ask == OpCode::kConfigRead)
    answer_configuration(state, request, answer);
  else
    answer_workload(state, waits, request, answer);
}

}  // namespace xce::service
