// The JSON that a provider program reads and prints: docs/reference/providers.md.
#ifndef XCE_SCHEDULER_POOLS_PROTOCOL_H_
#define XCE_SCHEDULER_POOLS_PROTOCOL_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "scheduler/pools/provider_call.h"

namespace xce::sched {

// `deadline_ms` is since the epoch. For a start, there is one credential per instance.
std::string write_provider_request(const ProviderCall& call, int64_t deadline_ms,
                                   const std::vector<std::string>& credentials);

// An answer that is invalid in any part has only an error, since a part of a list proves nothing.
ProviderAnswer read_provider_answer(ProviderAction action, std::string_view text);

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_POOLS_PROTOCOL_H_
