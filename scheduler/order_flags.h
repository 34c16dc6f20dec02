// The flags of xce_scheduler for the scheduling policy. They apply to the trace simulator, and are
// the initial settings of a cluster that has stored none.
#ifndef XCE_SCHEDULER_ORDER_FLAGS_H_
#define XCE_SCHEDULER_ORDER_FLAGS_H_

#include <CLI/CLI.hpp>
#include <vector>

#include "model/configuration/scheduling.h"

namespace xce::sched {

class OrderFlags {
 public:
  // Parsing `app` then fills in this object.
  explicit OrderFlags(CLI::App* app);
  OrderFlags(const OrderFlags&) = delete;
  OrderFlags& operator=(const OrderFlags&) = delete;

  const Scheduling& settings() const { return settings_; }
  // Whether the command line or the settings file has any of the flags.
  bool are_given() const;
  bool has_half_life() const { return half_life_->count() != 0; }

 private:
  Scheduling settings_ = default_scheduling();
  std::vector<const CLI::Option*> options_;
  const CLI::Option* half_life_ = nullptr;
};

}  // namespace xce::sched

#endif  // XCE_SCHEDULER_ORDER_FLAGS_H_
