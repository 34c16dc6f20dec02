// Turns failed checks (common/base/check.h) into alarms: those of this controller, and those that
// workers and schedulers report in their hellos. Thread: the consensus thread.
#ifndef XCE_CONTROLLER_SERVICE_ADMIN_CHECK_ALARMS_H_
#define XCE_CONTROLLER_SERVICE_ADMIN_CHECK_ALARMS_H_

#include <cstdint>
#include <string>

#include "controller/service/admin/alarms.h"
#include "controller/service/request.h"

namespace xce::service {

class CheckAlarms {
 public:
  explicit CheckAlarms(Alarms* alarms) : alarms_(alarms) {}

  // `check` is first_failed_check(). The alarm lasts until the controller restarts.
  void on_own_check(uint64_t node_id, const std::string& check);
  // A daemon's alarm lasts as long as its connection. Each hello repeats it.
  void on_hello(const Request& hello);
  void on_closed(ConnId conn);

 private:
  Alarms* const alarms_;
};

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SERVICE_ADMIN_CHECK_ALARMS_H_
