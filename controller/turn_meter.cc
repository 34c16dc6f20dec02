#include "controller/turn_meter.h"

#include <ctime>

namespace xce::service {

TurnMeter::TurnMeter(uv_loop_t* loop) {
  uv_prepare_init(loop, &before_wait_);
  before_wait_.data = this;
  uv_prepare_start(&before_wait_,
                   [](uv_prepare_t* p) { static_cast<TurnMeter*>(p->data)->end_turn(); });
}

void TurnMeter::close() { uv_close(reinterpret_cast<uv_handle_t*>(&before_wait_), nullptr); }

void TurnMeter::end_turn() {
  timespec used{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  const double used_s = static_cast<double>(used.tv_sec) + static_cast<double>(used.tv_nsec) / 1e9;
  if (used_s_) seconds_.add(used_s - *used_s_);
  used_s_ = used_s;
}

}  // namespace xce::service
