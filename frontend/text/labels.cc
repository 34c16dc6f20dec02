#include "frontend/text/labels.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/codes/reasons.h"
#include "model/types/gpu_fractions.h"
#include "model/types/pauses.h"
#include "model/text/parse.h"
#include "model/text/words.h"

namespace xce::cli {

absl::StatusOr<uint32_t> parse_states(std::string_view text) {
  uint32_t bits = 0;
  for (const std::string& word : split_commas(text)) {
    JobState state;
    if (word == "alive") {
      bits |= kAliveStates;
    } else if (word == "ended") {
      bits |= kEndedStates;
    } else if (parse_job_state(word, &state)) {
      bits |= 1u << static_cast<int>(state);
    } else {
      std::vector<std::string> all;
      for (int i = 0; i < kJobStates; ++i)
        all.push_back(absl::AsciiStrToLower(name_of(static_cast<JobState>(i))));
      all.insert(all.end(), {"alive", "ended"});
      return absl::InvalidArgumentError(absl::StrCat(
          "'", word, "' is not a job state", suggestion(absl::AsciiStrToLower(word), all),
          "; the states are ", absl::StrJoin(all, ", ")));
    }
  }
  if (bits == 0)
    return absl::InvalidArgumentError(
        "the list of states is empty; specify states such as running or pending,held");
  return bits;
}

Colour colour_of(JobState state) {
  switch (state) {
    case JobState::kPending:
    case JobState::kHeld: return Colour::kYellow;
    case JobState::kStarting:
    case JobState::kRunning: return Colour::kGreen;
    case JobState::kSuspended: return Colour::kCyan;
    case JobState::kCompleted: return Colour::kDim;
    case JobState::kKilled: return Colour::kMagenta;
    default: return Colour::kRed;
  }
}

Colour colour_of(const Host& host) {
  if (host.is_changing_power()) return Colour::kCyan;
  return host.state == HostState::kUp        ? Colour::kGreen
         : host.state == HostState::kDrained ? Colour::kYellow
                                             : Colour::kRed;
}

const char* host_state_word(const Host& host) {
  if (host.instance_of_pool->starting()) return "STARTING";
  if (host.instance_of_pool->stopping()) return "STOPPING";
  return host.reboot->issued() ? "REBOOTING" : name_of(host.state);
}

std::string indices_of(const Job& job) {
  return text_of(job.indices.get().part(job.indices_at, job.tasks, kShownRanges), job.tasks);
}

std::string id_of(const Job& job) {
  constexpr size_t kShown = 30;
  if (job.tasks == 1 || job.indices.empty())
    return format_job_id(job.id, job.array_id, job.array_index);
  std::string indices = indices_of(job);
  if (indices.size() > kShown) indices = indices.substr(0, indices.rfind(',', kShown)) + ",...";
  return absl::StrCat(job.array_id, "[", indices, "]");
}

int64_t run_ms(const Job& job, int64_t now_ms) {
  if (job.start_ms == 0 || is_waiting(job.state)) return -1;
  const int64_t until_ms = is_paused(job)    ? job.attempts->paused_at_ms
                           : job.end_ms != 0 ? job.end_ms
                                             : now_ms;
  const int64_t span_ms = until_ms > job.start_ms ? until_ms - job.start_ms : 0;
  return std::max<int64_t>(span_ms - int64_t{finished_pauses_s(job)} * 1000, 0);
}

std::string hosts_of(const Job& job) {
  return absl::StrJoin(job.allocs, ",",
                       [](std::string* out, const Alloc& alloc) { out->append(alloc.host); });
}

bool needs_release(const Job& job) {
  return job.state == JobState::kHeld &&
         (job.user_hold || job.admin_hold || !job.awaits_earlier_run);
}

bool is_stuck(const Job& job) {
  if (job.state == JobState::kHeld) return true;
  if (job.state != JobState::kPending) return false;
  return job.why == Why::kNoHost || job.why == Why::kNeverDependency;
}

bool is_unreachable(const Job& job) {
  return has_hosts(job.state) &&
         job.reason.is(code::kHostUnreachable, code::kTimeLimitPassedOnUnreachableHost,
                       code::kKilledOnUnreachableHost, code::kAbandonedOnUnreachableHost);
}

std::string place_of(const Job& job) {
  std::string out = job.tasks > 1 ? absl::StrCat(job.tasks, " tasks") : hosts_of(job);
  const auto add = [&out](const std::string& why) {
    if (!why.empty()) absl::StrAppend(&out, out.empty() ? "" : " ", "(", why, ")");
  };
  if (is_waiting(job.state)) {
    add(readable_text(job.reason));
    return out;
  }
  if (job.spec.step != nullptr) absl::StrAppend(&out, " in job ", job.spec.step->job);
  if (!is_ended(job.state)) {
    if (is_unreachable(job)) add("unreachable");
    if (job.desired == Desired::kKill) add(is_completing(job) ? "epilog" : "being killed");
  } else if (job.state == JobState::kFailed && job.why == Why::kMemory) {
    add("out of memory");
  } else if (job.state == JobState::kFailed && (job.why == Why::kLaunch || job.start_ms == 0) &&
             !job.reason.empty()) {
    add("did not start: " + job.reason.text());
  } else if (job.state == JobState::kFailed &&
             (job.reason.empty() || (job.exit_code != 0 && job.why != Why::kProcesses))) {
    add("exit " + exit_code_words(job.exit_code, job.exit_signal));
  } else if (job.state != JobState::kCompleted) {
    add(readable_text(job.reason));
  }
  return out;
}

std::string gres_words(const std::vector<Gres>& gres) {
  return absl::StrJoin(gres, ",", [](std::string* out, const Gres& one) {
    absl::StrAppend(out, one.name, ":",
                    one.fraction_ppm == 0 ? absl::StrCat(one.count)
                                          : absl::StrCat(to_fraction(one.fraction_ppm)));
    if (!one.indices.empty()) absl::StrAppend(out, " (", absl::StrJoin(one.indices, ","), ")");
  });
}

std::string gres_use_words(const Host& host) {
  return absl::StrJoin(host.attrs.gres, ",", [&host](std::string* out, const Gres& all) {
    uint32_t used = 0;
    for (const Gres& one : host.used_gres) used += one.name == all.name ? one.count : 0;
    absl::StrAppend(out, all.name, ":", used, "/", all.count);
  });
}

}  // namespace xce::cli
