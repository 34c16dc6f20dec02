// Answers the reads of a caller's rights, and of tokens and services. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_READS_ACCESS_READS_H_
#define XCE_CONTROLLER_SERVICE_READS_ACCESS_READS_H_

#include <cstdint>

#include "controller/service/answer.h"
#include "controller/service/reads/visible_state.h"
#include "controller/service/request.h"

namespace xce::service {

void answer_access(const VisibleState& state, const Request& request, Answer* answer);
// `time_ms` is the cluster time.
void answer_tokens(const VisibleState& state, int64_t time_ms, const Request& request,
                   Answer* answer);
void answer_services(const VisibleState& state, const Request& request, Answer* answer);
void answer_certificates(const VisibleState& state, const Request& request, Answer* answer);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_READS_ACCESS_READS_H_
