#include "scheduler/order_flags.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "common/base/flag_values.h"
#include "model/types/descriptions.h"

namespace xce::sched {

OrderFlags::OrderFlags(CLI::App* app) {
  const auto initial = [](const char* description) {
    return std::string("initial value of [scheduling]: ") + description;
  };
  const auto add = [&](const char* name, auto& value, const char* description) {
    CLI::Option* const option = app->add_option(name, value, initial(description));
    options_.push_back(option->capture_default_str());
    return option;
  };
  const auto add_number = [&](const char* name, uint32_t& value, const char* description) {
    return add(name, value, description)->check(in_range(int64_t{0}, int64_t{UINT32_MAX}));
  };
  const auto add_switch = [&](const char* name, bool& value, const char* description) {
    options_.push_back(app->add_flag(name, value, initial(description)));
  };
#define XCE_SETTING(member) settings_.member, XCE_DESCRIPTION_Scheduling_##member
  add("--backfill", XCE_SETTING(backfill))
      ->check(one_of({"none", "easy", "shortest", "conservative"}));
  add_switch("--smallest-first", XCE_SETTING(smallest_first));
  add_number("--overdue-after-s", XCE_SETTING(overdue_after_s));
  half_life_ = add_number("--fair-share-half-life-s", XCE_SETTING(fair_share_half_life_s));
  add_number("--priority-weight-age", XCE_SETTING(priority_weight_age));
  add_number("--priority-weight-size", XCE_SETTING(priority_weight_size));
  add_number("--priority-weight-fair-share", XCE_SETTING(priority_weight_fair_share));
  add_number("--priority-weight-qos", XCE_SETTING(priority_weight_qos));
  add_number("--priority-weight-queue", XCE_SETTING(priority_weight_queue));
  add_number("--priority-max-age-s", XCE_SETTING(priority_max_age_s));
  add_switch("--priority-favor-small", XCE_SETTING(priority_favor_small));
  add("--dead-dependencies", XCE_SETTING(dead_dependencies))->check(one_of({"end", "wait"}));
#undef XCE_SETTING
}

bool OrderFlags::are_given() const {
  return absl::c_any_of(options_, [](const CLI::Option* option) { return option->count() != 0; });
}

}  // namespace xce::sched
