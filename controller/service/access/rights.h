// Who may ask, see and change what; decided before anything is put into the log. PURE.
#ifndef XCE_CONTROLLER_SERVICE_ACCESS_RIGHTS_H_
#define XCE_CONTROLLER_SERVICE_ACCESS_RIGHTS_H_

#include "controller/service/request.h"
#include "controller/state/state.h"
#include "model/types/coded_text.h"
#include "model/types/command.h"
#include "model/types/host_names.h"

namespace xce::service {

// Whether this caller may do this operation at all; otherwise *why says who may.
bool may_ask(Role role, OpCode ask, CodedText* why);
// Whether this caller may see a job's submit key, script, arguments, environment and output: its
// owner, an administrator, and workers of hosts that the job has or had. Not the scheduler.
bool may_see(const Job& job, const Identity& who);
// Whether this caller may make such a change, as far as that can be told without the state: see
// model/access/roles.h. Otherwise *why says who may.
bool may_change(const Identity& who, const Op& op, CodedText* why);
// Why the host that signed this user's proxy certificate is not trusted for this user. "": it is
// trusted, or there is no proxy certificate. A worker is trusted if it is one of `login_hosts`, or
// runs a job of that user now: root on that host has the user's rights there anyway.
CodedText doubt_voucher(const Identity& who, const HostNames& login_hosts,
                        const state::State& state);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ACCESS_RIGHTS_H_
