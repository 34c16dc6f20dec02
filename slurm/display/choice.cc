#include "slurm/display/choice.h"

#include <strings.h>

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "frontend/text/labels.h"
#include "model/types/job_queues.h"
#include "slurm/display/job_times.h"
#include "slurm/display/rows.h"
#include "submission/slurm/words.h"

namespace xce::slurm {
namespace {

struct State {
  const char *word, *in_short;
};
// Those that clients may ask for. Of some XCE has no jobs.
constexpr State kStates[] = {
    {"PENDING", "PD"},    {"RUNNING", "R"},       {"SUSPENDED", "S"},     {"COMPLETED", "CD"},
    {"CANCELLED", "CA"},  {"FAILED", "F"},        {"TIMEOUT", "TO"},      {"NODE_FAIL", "NF"},
    {"PREEMPTED", "PR"},  {"BOOT_FAIL", "BF"},    {"DEADLINE", "DL"},     {"OUT_OF_MEMORY", "OOM"},
    {"COMPLETING", "CG"}, {"CONFIGURING", "CF"},  {"RESIZING", "RS"},     {"RESV_DEL_HOLD", "RD"},
    {"REQUEUED", "RQ"},   {"REQUEUE_FED", "RF"},  {"REQUEUE_HOLD", "RH"}, {"REVOKED", "RV"},
    {"SIGNALING", "SI"},  {"SPECIAL_EXIT", "SE"}, {"STAGE_OUT", "SO"},    {"STOPPED", "ST"},
};

// The states of the jobs that state_word() may show with this word.
uint32_t states_shown_as(const std::string& word) {
  if (word == "PENDING") return kWaitingStates;
  if (word == "CONFIGURING") return bit_of(JobState::kStarting);
  if (word == "RUNNING") return bit_of(JobState::kStarting) | bit_of(JobState::kRunning);
  if (word == "COMPLETING") return kPlacedStates;
  if (word == "SUSPENDED") return bit_of(JobState::kSuspended);
  return kEndedStates;
}

bool has(const std::vector<std::string>& list, const std::string& value) {
  return list.empty() || std::find(list.begin(), list.end(), value) != list.end();
}

}  // namespace

bool Choice::takes(const Job& job) const {
  const JobOptions& options = job.spec.options.get();
  const bool on_hosts =
      !hosts.has_value() || std::any_of(job.allocs.begin(), job.allocs.end(),
                                        [&](const Alloc& a) { return hosts->contains(a.host); });
  const bool licensed =
      licenses.empty() ||
      std::any_of(options.licenses.begin(), options.licenses.end(),
                  [&](const Gres& license) { return has(licenses, license.name); });
  const bool queued =
      queues.empty() || std::any_of(queues.begin(), queues.end(), [&job](const std::string& name) {
        return is_in_queue(job, name);
      });
  bool named = has(names, job.spec.name);
  for (const JobPart& part : options.parts)
    named = named || (!part.name.empty() && has(names, part.name));
  return on_hosts && licensed && has(states, state_word(job)) &&
         selects_user(users, job.spec.user, job.spec.uid) &&
         named && has(accounts, job.spec.account) &&
         queued && has(qos, qos_text(job)) &&
         has(reservations, options.reservation);
}

JobFilter Choice::filter() const {
  JobFilter filter;
  const auto only = [](const std::vector<std::string>& list) {
    return list.size() == 1 ? list[0] : std::string();
  };
  filter.name = only(names);
  filter.account = only(accounts);
  filter.queue = only(queues);
  if (users.size() == 1 && !users[0].is_unknown_uid()) filter.user = users[0].text();
  for (const std::string& state : states) filter.states |= states_shown_as(state);
  if (hosts.has_value()) {
    const std::vector<std::string> names = hosts->expand(2);
    if (names.size() == 1) filter.host = names[0];
    // A job that waits has no hosts. The filter cannot say "no state", so then takes() decides.
    const uint32_t placed =
        (filter.states == 0 ? kAliveStates | kEndedStates : filter.states) & ~kWaitingStates;
    if (placed != 0) filter.states = placed;
  }
  return filter;
}

bool Window::has(const Job& job) const {
  const auto within = [&](int64_t from, int64_t to) {  // 0: not yet
    return from != 0 && from <= until_ms && (to == 0 || to >= since_ms);
  };
  const int64_t waited_until = job.start_ms != 0 ? job.start_ms : job.end_ms;
  const int64_t waited_from = eligible_time_ms(job);
  if (states.empty())
    return (job.eligible_ms != 0 || !is_waiting(job.state)) && within(waited_from, job.end_ms);
  return std::any_of(states.begin(), states.end(), [&](const std::string& state) {
    if (state == "RUNNING") return within(job.start_ms, job.end_ms);
    if (state == "PENDING") return within(waited_from, waited_until);
    return state == state_word(job) &&
           within(is_ended(job.state) ? job.end_ms : job.submit_ms, job.end_ms);
  });
}

absl::StatusOr<std::vector<std::string>> parse_states(std::string_view text) {
  std::vector<std::string> states;
  for (const std::string& word : cli::split_commas(text)) {
    if (::strcasecmp(word.c_str(), "all") == 0) return std::vector<std::string>();
    const auto* const state =
        std::find_if(std::begin(kStates), std::end(kStates), [&](const State& one) {
          return ::strcasecmp(one.word, word.c_str()) == 0 ||
                 ::strcasecmp(one.in_short, word.c_str()) == 0;
        });
    if (state == std::end(kStates)) return absl::InvalidArgumentError(word);
    states.emplace_back(state->word);
  }
  return states;
}

std::string all_states() {
  std::string all;
  for (const State& state : kStates) absl::StrAppend(&all, all.empty() ? "" : ",", state.word);
  return all;
}

absl::StatusOr<std::vector<StepRef>> parse_steps(std::string_view text) {
  std::vector<StepRef> refs;
  // Commas within brackets belong to the indices.
  while (!text.empty()) {
    size_t end = std::min(text.find(','), text.size());
    if (text.substr(0, end).find('[') != text.npos)
      end = std::min(text.find(',', std::min(text.find(']'), text.size())), text.size());
    std::string word(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (word.empty()) continue;
    const size_t dot = word.find('.');
    StepRef ref;
    if (dot != word.npos) ref.step = word.substr(dot + 1);
    // "17.", as from an unset variable, must not mean the whole job.
    if (dot != word.npos && ref.step.empty()) return absl::InvalidArgumentError(word);
    std::string job = word.substr(0, dot);
    if (const size_t plus = job.find('+'); plus != job.npos) {
      if (job.find_first_not_of("0123456789") != plus ||
          !absl::SimpleAtoi(job.substr(plus + 1), &ref.part.emplace()))
        return absl::InvalidArgumentError(word);
      job.resize(plus);
    }
    if (absl::EndsWith(job, "_*")) job.resize(job.size() - 2);
    if (const size_t list = job.find("_["); list != job.npos) job.erase(list, 1);
    auto parsed = cli::parse_job_ref(job);
    if (!parsed.ok()) return absl::InvalidArgumentError(word);
    ref.job = *std::move(parsed);
    refs.push_back(std::move(ref));
  }
  return refs;
}

absl::StatusOr<std::vector<StepRef>> parse_jobs(std::string_view text) {
  if (text.find('.') != text.npos) return absl::InvalidArgumentError(std::string(text));
  return parse_steps(text);
}

}  // namespace xce::slurm
