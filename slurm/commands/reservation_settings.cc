#include "slurm/commands/reservation_settings.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/base/status_macros.h"
#include "common/calendar/zone_files.h"
#include "frontend/text/user_name.h"
#include "model/text/parse.h"
#include "model/text/words.h"
#include "model/types/host_names.h"
#include "model/types/reservation.h"
#include "submission/slurm/when.h"

namespace xce::slurm {
namespace {

bool has_both_lists(const Reservation& of) { return !of.users.empty() && !of.accounts.empty(); }

class ReservationEditor {
 public:
  ReservationEditor(Reservation old, int64_t now_ms)
      : made_(std::move(old)),
        had_both_lists_(has_both_lists(made_)),
        now_ms_(now_ms),
        length_ms_(made_.end_ms - made_.start_ms) {}

  absl::Status take(const cli::Setting& setting) {
    std::string key = setting.key;
    const std::string& value = setting.value;
    const char sign = !key.empty() && is_sign(key.back()) ? key.back() : '=';
    if (sign != '=') key.pop_back();
    const auto is = [&key](const char* name) {
      return key.size() >= 3 && absl::StartsWithIgnoreCase(name, key);
    };
    if (is("Users"))
      return take_members(sign, value, &made_.users, &made_.denied_users, /*are_users=*/true);
    if (is("Accounts")) return take_members(sign, value, &made_.accounts, &made_.denied_accounts);
    if (is("Nodes")) return take_hosts(sign, value);
    if (is("Flags")) return take_flags(sign, value);
    if (is("Duration")) return take_duration(sign, value);
    if (sign != '=') return absl::InvalidArgumentError("this setting does not accept += or -=");
    if (is("StartTime")) {
      ASSIGN_OR_RETURN(start_ms_, parse_when(value, now_ms_, true));
    } else if (is("EndTime")) {
      ASSIGN_OR_RETURN(end_ms_, parse_when(value, now_ms_, true));
    } else if (is("NodeCnt") || is("NodeCount")) {
      ASSIGN_OR_RETURN(host_count_, cli::parse_number(value, 1, kMaxHosts));
    } else if (is("PartitionName")) {
      made_.hosts_from = value;
    } else if (is("Comment")) {
      made_.comment = value;
    } else {
      return absl::InvalidArgumentError(
          "use StartTime, EndTime, Duration, Nodes, NodeCnt, PartitionName, Users, Accounts, Flags "
          "or Comment");
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Reservation> finish() {
    if (sets_hosts_ && host_count_ && !made_.all_hosts) {
      if (*host_count_ != made_.hosts.size())
        return absl::InvalidArgumentError("specify either Nodes or NodeCnt");
      host_count_.reset();
    }
    if (sets_hosts_ || host_count_) made_.host_count = host_count_.value_or(0);
    if (host_count_ && !sets_hosts_) made_.all_hosts = false;
    if (is_static_ && made_.host_count != 0) {
      return absl::InvalidArgumentError("Flags=STATIC_ALLOC: name the hosts instead of NodeCnt");
    }
    if (start_ms_) {
      const bool repeats = made_.repeat != Repetition::kNone;
      made_.start_ms =
          repeats ? *start_ms_ : std::max(*start_ms_, std::min(made_.start_ms, now_ms_));
    }
    made_.end_ms = end_ms_.value_or(made_.start_ms + length_ms_);
    if ((start_ms_ || sets_repetition_) && Timetable(made_).repeats() && made_.time_zone.empty())
      made_.time_zone = local_zone_rule();
    // As in Slurm, a job must match both lists. A reservation that had both keeps its rule.
    if (!had_both_lists_ || !has_both_lists(made_)) made_.user_and_account = has_both_lists(made_);
    if (made_.all_hosts) made_.hosts.clear();
    return std::move(made_);
  }

 private:
  using NameList = std::vector<std::string>;
  static constexpr size_t kMaxHosts = 10'000;
  static constexpr int64_t kUnlimitedS = int64_t{365} * 86'400;

  static bool is_sign(char letter) { return letter == '+' || letter == '-'; }
  // Removes a leading sign from the word and returns it, or else returns `otherwise`.
  static char take_sign(std::string* word, char otherwise) {
    if (word->empty() || !is_sign(word->front())) return otherwise;
    const char sign = word->front();
    word->erase(0, 1);
    return sign;
  }
  static bool erase_name(const std::string& name, NameList* list) {
    const size_t before = list->size();
    list->erase(std::remove(list->begin(), list->end(), name), list->end());
    return list->size() != before;
  }

  // A minus removes a listed name, and excludes any other. A plus undoes either.
  static absl::Status take_members(char sign, const std::string& value, NameList* allowed,
                                   NameList* denied, bool are_users = false) {
    if (sign == '=' && (value.empty() || !is_sign(value.front()))) {
      allowed->clear();
      denied->clear();
    }
    const bool only_excludes = allowed->empty() && !denied->empty();
    for (std::string name : cli::split_commas(value)) {
      const bool adds = take_sign(&name, sign) != '-';
      if (name.empty()) return absl::InvalidArgumentError("a name is missing");
      // A list can hold a UID as it was typed, and that entry must remain removable.
      bool was_allowed = erase_name(name, allowed);
      erase_name(name, denied);
      if (are_users) name = UserName::typed(name).text();
      was_allowed = erase_name(name, allowed) || was_allowed;
      erase_name(name, denied);
      if (adds && !only_excludes) allowed->push_back(name);
      if (!adds && !was_allowed) denied->push_back(name);
      if (was_allowed && allowed->empty() && !denied->empty()) {
        return absl::InvalidArgumentError(
            "only exclusions would remain, which admit everybody else");
      }
    }
    return absl::OkStatus();
  }

  absl::Status take_hosts(char sign, std::string value) {
    sign = take_sign(&value, sign);
    sets_hosts_ = true;
    if (!host_count_ && made_.host_count != 0) made_.hosts_from.clear();
    made_.all_hosts =
        (sign != '-' && cli::same_word(value, "ALL")) || (sign == '+' && made_.all_hosts);
    if (made_.all_hosts) return absl::OkStatus();
    ASSIGN_OR_RETURN(const HostNames hosts, HostNames::parse(value));
    if (sign == '=') made_.hosts.clear();
    for (const std::string& host : hosts.expand(kMaxHosts + 1)) {
      if (sign != '-') {
        made_.hosts.push_back(host);
      } else if (!erase_name(host, &made_.hosts)) {
        return absl::InvalidArgumentError("the reservation does not have host " + host);
      }
    }
    return absl::OkStatus();
  }

  absl::Status take_flags(char sign, const std::string& value) {
    for (std::string flag : cli::split_commas(value)) {
      const bool on = take_sign(&flag, sign) != '-';
      const std::string word = absl::AsciiStrToLower(flag);
      const Repetition repeat = repetition_named(word).value_or(Repetition::kNone);
      is_static_ = is_static_ || (on && word == "static_alloc");
      if (word == "maint" || word == "maintenance") {
        made_.maintenance = on;
      } else if (word == "overlap") {
        made_.overlap = on;
      } else if (repeat != Repetition::kNone) {
        RETURN_IF_ERROR(take_repetition(repeat, on));
      } else if (!on || (word != "ignore_jobs" && word != "spec_nodes" && word != "static_alloc")) {
        // These three describe every reservation that names its hosts.
        return absl::InvalidArgumentError("unsupported reservation flag " + flag);
      }
    }
    return absl::OkStatus();
  }

  absl::Status take_repetition(Repetition repeat, bool on) {
    if (on && std::exchange(sets_repetition_, true)) {
      return absl::InvalidArgumentError("a reservation can repeat in only one way");
    }
    if (on || made_.repeat == repeat) made_.repeat = on ? repeat : Repetition::kNone;
    return absl::OkStatus();
  }

  absl::Status take_duration(char sign, std::string value) {
    if (length_ms_ != 0) sign = take_sign(&value, sign);  // a new reservation's -1 is unlimited
    ASSIGN_OR_RETURN(const int64_t seconds, cli::parse_slurm_time(value));
    if (sign == '=') {
      const bool is_zero = value.find_first_not_of("0:-") == std::string::npos;
      length_ms_ = (seconds == 0 && !is_zero ? kUnlimitedS : seconds) * 1000;
    } else {
      length_ms_ += (sign == '+' ? seconds : -seconds) * 1000;
    }
    end_ms_.reset();
    return absl::OkStatus();
  }

  Reservation made_;
  const bool had_both_lists_;
  const int64_t now_ms_;
  int64_t length_ms_;
  std::optional<int64_t> start_ms_, end_ms_;
  std::optional<uint32_t> host_count_;
  bool sets_repetition_ = false, sets_hosts_ = false, is_static_ = false;
};

}  // namespace

absl::StatusOr<Reservation> with_settings(Reservation reservation,
                                          const std::vector<cli::Setting>& settings,
                                          int64_t now_ms) {
  ReservationEditor editor(std::move(reservation), now_ms);
  for (const cli::Setting& setting : settings) {
    if (const absl::Status taken = editor.take(setting); !taken.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(setting.key, "=", setting.value, ": ", taken.message()));
    }
  }
  return editor.finish();
}

}  // namespace xce::slurm
