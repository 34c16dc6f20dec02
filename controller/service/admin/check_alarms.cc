#include "controller/service/admin/check_alarms.h"

#include "absl/strings/str_cat.h"
#include "model/codes/alarms.h"

namespace xce::service {
namespace {

constexpr char kFailedCheckRemedy[] =
    "this is a bug in XCE; save that daemon's log for a bug report, and then restart the daemon";

std::string check_alarm_key(ConnId conn) { return absl::StrCat("check/connection/", conn); }

}  // namespace

void CheckAlarms::on_own_check(uint64_t node_id, const std::string& check) {
  if (check.empty()) return;
  alarms_->raise("check/", code::kCheckFailed("controller", node_id, check), kFailedCheckRemedy);
}

void CheckAlarms::on_hello(const Request& hello) {
  const Identity& who = *hello.who;
  if (hello.failed_check.empty() || (who.role != Role::kWorker && who.role != Role::kScheduler))
    return;
  const char* const daemon = who.role == Role::kWorker ? "worker" : "scheduler";
  alarms_->raise(check_alarm_key(hello.conn),
                 code::kCheckFailed(daemon, who.name, hello.failed_check), kFailedCheckRemedy);
}

void CheckAlarms::on_closed(ConnId conn) { alarms_->clear(check_alarm_key(conn)); }

}  // namespace xce::service
