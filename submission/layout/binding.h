// Which GPUs or CPUs each task on a host gets: the values of --gpu-bind and --cpu-bind. PURE.
#ifndef XCE_SUBMISSION_LAYOUT_BINDING_H_
#define XCE_SUBMISSION_LAYOUT_BINDING_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace xce::layout {

class Binding {
 public:
  Binding() = default;  // every task gets everything

  // Reads "per_task:2", "single:4", "map_gpu:0,1*3", "mask_gpu:0x3,0xc", "map_cpu:..." or
  // "mask_cpu:...". A list has at most 16,384 entries, and numbers are below 16,384.
  static std::optional<Binding> parse(std::string_view text);

  bool binds() const { return kind_ != kAll; }
  // Whether it names devices by number, instead of dividing those that there are.
  bool is_list() const { return kind_ == kList; }

  // The numbers for the n-th task on a host that has `count` devices. Those of a list may be
  // `count` or higher. Lists and devices are reused when there are more tasks.
  std::vector<uint32_t> of_task(uint32_t task, uint32_t count) const;

 private:
  enum { kAll, kPerTask, kSingle, kList } kind_ = kAll;
  uint32_t number_ = 0;  // devices per task, or tasks per device
  std::vector<std::vector<uint32_t>> list_;
};

}  // namespace xce::layout

#endif  // XCE_SUBMISSION_LAYOUT_BINDING_H_
