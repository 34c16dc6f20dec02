// What Slurm's commands show of hosts, queues and reservations. Reads the time zone, else values
// alone.
#ifndef XCE_SLURM_DISPLAY_HOST_ROWS_H_
#define XCE_SLURM_DISPLAY_HOST_ROWS_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "model/types/host.h"
#include "slurm/display/rows.h"

namespace xce::slurm {

// Hosts of a queue that are alike in what is shown of them.
struct HostRow {
  const Queue* queue;
  std::vector<const Host*> hosts;
  const Facts* facts;
};

// One row a queue and host, in the order of the queues; a queue without hosts has one, too.
std::vector<HostRow> rows_of(const std::vector<Queue>& queues, const std::vector<Host>& hosts,
                             const Facts& facts);
// Joins those that are alike in the columns: hosts that drain first, then those with jobs.
std::vector<HostRow> joined(const std::vector<HostRow>& rows,
                            const std::vector<Column<HostRow>>& columns, bool exact);

// "idle", "mixed", "allocated", "draining", "drained", "down*"; in short "mix", "alloc", "drng",
// "drain". A pool's host ends with "~" while it is off, "#" while it starts, "!" while it waits to
// be stopped, and "%" while it stops.
std::string host_state(const Host& host, bool in_short);
// "idle+drain": what it does, and what is wished of it.
std::string full_host_state(const Host& host);
// Whether a pool's host that is off or starting would take no job. Stopping ends a drain.
bool is_drained_while_off(const Host& host);
// When the host went out of service; 0: it is in service, or the time is unknown.
int64_t reason_time_ms(const Host& host);
// Who caused that. Like Slurm, it names root for what the daemons did.
std::string reason_user(const Host& host);
// The load average times 100, and the memory that programs could still get. Nothing: the host is
// unreachable, or its worker is too old.
std::optional<uint64_t> load_average_percent(const Host& host);
std::optional<uint64_t> free_memory_mb(const Host& host);
// Every kind of resource, with how many of it are taken: "gpu:0" also where there are none.
std::string used_gres_text(const Host& host, const Facts& facts);
std::string cores_text(const Host& host);  // "2:16:1": sockets, their cores, threads of a core

// "gpu": those that any host has.
std::set<std::string> kinds_of_gres(const std::vector<Host>& hosts);

struct ReservationRow {
  const Reservation* reservation;
  const Facts* facts;
};

Fields<HostRow> host_fields();                // sinfo
Fields<ReservationRow> reservation_fields();  // sinfo --reservation

}  // namespace xce::slurm

#endif  // XCE_SLURM_DISPLAY_HOST_ROWS_H_
