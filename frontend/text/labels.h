// Jobs and hosts in the cells of a table: a job's id, where it runs, why it waits, how it ended;
// and the colours of states. PURE.
#ifndef XCE_FRONTEND_TEXT_LABELS_H_
#define XCE_FRONTEND_TEXT_LABELS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "model/text/table.h"
#include "model/failures/explanation.h"
#include "model/types/host.h"
#include "model/types/job.h"

namespace xce::cli {

// "running,failed", "alive", "ended" as bits of 1 << state.
absl::StatusOr<uint32_t> parse_states(std::string_view text);

Colour colour_of(JobState state);
Colour colour_of(const Host& host);

// Whether with_unstarted_hosts() has made this record. Every real instance has a key.
inline bool is_unstarted(const Host& host) {
  return host.instance_of_pool->stopping() && host.instance_of_pool->key.empty();
}
// "UP", "REBOOTING" or "STARTING".
const char* host_state_word(const Host& host);

// "17" or "17[3]"; "17[2-499]" of waiting tasks that are one row.
std::string id_of(const Job& job);
// "2-499", of the tasks that a row stands for.
std::string indices_of(const Job& job);
// Whether it will not start by itself: held, or no host and no future can satisfy it.
bool is_stuck(const Job& job);
// Whether it has a hold. A job that only waits for an earlier run to stop is also HELD.
bool needs_release(const Job& job);
// Whether it runs on a host that does not answer.
bool is_unreachable(const Job& job);
// How long it has run, or ran; -1 when it never started. now_ms: the primary's clock.
int64_t run_ms(const Job& job, int64_t now_ms);
// Where it is or was, why it waits, or how it ended: a table's last column.
std::string place_of(const Job& job);
std::string hosts_of(const Job& job);
// "gpu:2 (0,3),license:1".
std::string gres_words(const std::vector<Gres>& gres);
// "gpu:1/2": used, of all.
std::string gres_use_words(const Host& host);

}  // namespace xce::cli

#endif  // XCE_FRONTEND_TEXT_LABELS_H_
