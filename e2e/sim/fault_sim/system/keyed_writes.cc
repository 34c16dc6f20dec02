// Writes that a user repeats from another client, with one operation key.
#include "absl/strings/str_cat.h"
#include "e2e/sim/fault_sim/system/requests.h"
#include "xce/errnox.h"

namespace xce::sim {
namespace {

int write_from_new_client(Caller& caller, const std::string& key, const JobControl& control) {
  UserClient other(&caller.scene.clients, Process::current(), kLoginHost, caller.client.who(),
                   kCommandDeadlineMs);
  xce_op_id_t id;
  if (xce_op_id_of_key(key.c_str(), &id) == 0) xcecli_set_op_id(other.context(), &id);
  return client::write(other.context(), control);
}

// Whether the controllers judged the request, as opposed to being unreachable or busy.
bool is_verdict(int status) {
  return status >= 0 || status == -E_XCE_INVALID || status == -E_XCE_PERM || status == -E_XCE_NOENT;
}

}  // namespace

int control_twice(Caller& caller, const JobControl& control) {
  const std::string key = absl::StrCat("control-", caller.random.next());
  const int first = write_from_new_client(caller, key, control);
  if (first < 0) return first;
  Process::sleep(caller.random.below(2 * kSecond));
  // Most controls would be refused if they were applied again.
  const int second = write_from_new_client(caller, key, control);
  if (is_verdict(second) && second != first)
    caller.scene.findings.broken(Rule::kKeys, "a request about job ", caller.job, " returned ",
                                 first, ", but its repeat with the same key returned ", second);
  JobControl different{control.ids, JobAction::kHold};
  if (control.action == different.action) different.action = JobAction::kRelease;
  if (write_from_new_client(caller, key, different) >= 0)
    caller.scene.findings.broken(Rule::kKeys, "a different request about job ", caller.job,
                                 " was accepted with a used key");
  return first;
}

}  // namespace xce::sim
