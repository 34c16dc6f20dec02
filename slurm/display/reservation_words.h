// Slurm's words for reservations and reserved hosts. No I/O.
#ifndef XCE_SLURM_DISPLAY_RESERVATION_WORDS_H_
#define XCE_SLURM_DISPLAY_RESERVATION_WORDS_H_

#include <string>
#include <vector>

#include "model/types/host.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// Amends a result of host_state(): "maint", "reserved", "mixed$".
std::string reserved_state(const std::string& state, const Host& host, const Facts& facts,
                           bool in_short);
// What follows full_host_state(): "+maintenance+reserved", or "".
std::string reserved_flags(const Host& host, const Facts& facts);

std::string reservation_flags(const Reservation& reservation);  // "MAINT,SPEC_NODES"
// "ann,-bob", or "(null)".
std::string members_text(std::vector<std::string> allowed, const std::vector<std::string>& denied);

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_RESERVATION_WORDS_H_
