// Answers the reads about the whole site: its configuration and its workload. Both need a
// role, and come in pages. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_SITE_READS_H_
#define XCE_CONTROLLER_SERVICE_READS_SITE_READS_H_

#include "controller/service/answer.h"
#include "controller/service/reads/start_waits.h"
#include "controller/service/reads/visible_state.h"
#include "controller/service/request.h"

namespace xce::service {

constexpr bool is_site_read(OpCode ask) {
  return ask == OpCode::kConfigRead || ask == OpCode::kWorkload;
}

// `answer` already has the term.
void answer_site_read(const VisibleState& state, const StartWaitTable& waits,
                      const Request& request, Answer* answer);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_SITE_READS_H_
