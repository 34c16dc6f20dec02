#include "slurm/display/reservation_words.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/types/reservation.h"

namespace xce::slurm {

std::string reserved_state(const std::string& state, const Host& host, const Facts& facts,
                           bool in_short) {
  const auto found = facts.reserved.find(host.attrs.name);
  if (found == facts.reserved.end()) return state;
  if (found->second.maintenance) {
    const std::string plain = state.substr(0, state.find_first_of("*@^+~#!%"));
    return plain == "idle" ? "maint" : plain + "$";
  }
  if (state == "idle" && found->second.reservation.empty()) return in_short ? "plnd" : "planned";
  if (state == "idle") return in_short ? "resv" : "reserved";
  return found->second.planned && (state == "mix" || state == "mixed") ? state + "-" : state;
}

std::string reserved_flags(const Host& host, const Facts& facts) {
  const auto found = facts.reserved.find(host.attrs.name);
  if (found == facts.reserved.end()) return "";
  return absl::StrCat(found->second.maintenance ? "+maintenance" : "",
                      found->second.reservation.empty() ? "" : "+reserved",
                      found->second.planned ? "+planned" : "");
}

std::string reservation_flags(const Reservation& reservation) {
  std::string flags = reservation.maintenance ? "MAINT," : "";
  if (reservation.overlap) flags += "OVERLAP,";
  if (reservation.repeat != Repetition::kNone) {
    flags += absl::AsciiStrToUpper(name_of(reservation.repeat)) + ",";
  }
  return flags + (reservation.all_hosts ? "SPEC_NODES,ALL_NODES" : "SPEC_NODES");
}

std::string members_text(std::vector<std::string> allowed, const std::vector<std::string>& denied) {
  for (const std::string& name : denied) allowed.push_back("-" + name);
  return allowed.empty() ? "(null)" : absl::StrJoin(allowed, ",");
}

}  // namespace xce::slurm
