// How many bytes a value takes on the wire, in the log and in a snapshot: never fewer than it
// really does. Limits, pages and pushes go by these numbers. PURE; model/wire/size_test.cc
// compares them with what the codec writes.
#ifndef XCE_MODEL_TYPES_SIZE_H_
#define XCE_MODEL_TYPES_SIZE_H_

#include <cstddef>
#include <vector>

#include "model/types/command.h"
#include "model/types/event.h"
#include "model/types/ledger.h"

namespace xce {

// full: with script, arguments, environment and all indices.
size_t encoded_bytes(const JobSpec& spec, bool full);
size_t encoded_bytes(const Job& job, bool full);
size_t encoded_bytes(const JobBody& body);
size_t encoded_bytes(const std::vector<Alloc>& allocs);
inline size_t encoded_bytes(const Allocation& allocs) { return encoded_bytes(allocs.get()); }
size_t encoded_bytes(const Host& host);
size_t encoded_bytes(const Queue& queue);
size_t encoded_bytes(const Reservation& reservation);
size_t encoded_bytes(const Policy& policy);
size_t encoded_bytes(const Configuration& configuration);
size_t encoded_bytes(const User& user);
size_t encoded_bytes(const LimitUse& use);
size_t encoded_bytes(const ApiToken& token);
size_t encoded_bytes(const ServiceRecord& service);
size_t encoded_bytes(const LedgerPage& page);
size_t encoded_bytes(const Event& event, bool full);
size_t encoded_bytes(const Result& result);
// With all that a log entry says of it.
size_t encoded_bytes(const Command& command);

}  // namespace xce

#endif  // XCE_MODEL_TYPES_SIZE_H_
