// The candidates and the attempts of a call of libxce, for logs: the lines by which each daemon
// shows how it finds the controllers. Computes only; thread safe.
#ifndef XCE_COMMON_BASE_TRAIL_H_
#define XCE_COMMON_BASE_TRAIL_H_

#include <cstdint>
#include <string>
#include <vector>

namespace xce {

// A failed attempt to reach a controller.
struct TrailEntry {
  std::string address;  // "10.0.0.1:9990"
  std::string outcome;  // the name of a status, such as "ECONNREFUSED", or a few words
};

// A trail is a list that passes through xce_error_t as "ADDRESS OUTCOME at N ms; ...". Only these
// two functions know that format.
void append_to_trail(const TrailEntry& entry, int64_t elapsed_ms, std::string* trail);
std::vector<TrailEntry> parse_trail(const std::string& trail);

// A trail (xce_error_t) by candidate, in the order of their first attempts: "10.0.0.1:9990
// ECONNREFUSED (3 times); 10.0.0.2:9990 no answer".
std::string outcomes_by_candidate(const std::string& trail);

// "controller candidate 1 of 2: 10.0.0.1:9990"; index from 0.
std::string candidate_line(int index, int count, const std::string& host, uint16_t port);

// Of an attempt that reached none, before any did: "no controller serves yet (attempt
// 2): 10.0.0.1:9990 ECONNREFUSED (3 times); 10.0.0.2:9990 no answer; waiting for a cluster".
// attempt: from 1; waiting: there will be another one.
std::string unreached_line(int attempt, const std::string& trail, bool waiting);

}  // namespace xce

#endif  // XCE_COMMON_BASE_TRAIL_H_
