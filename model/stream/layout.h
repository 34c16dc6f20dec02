// The ranks of a step's tasks: which task runs on which of its hosts. PURE.
#ifndef XCE_MODEL_STREAM_LAYOUT_H_
#define XCE_MODEL_STREAM_LAYOUT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace xce::stream {

inline constexpr uint32_t kMaxTasks = 1000000;    // of a step
inline constexpr uint32_t kMaxHostTasks = 16384;  // of it on one host

// The numbers that "2(x3),1" stands for. Nothing: that is no such list, or of more than a million
// tasks.
std::optional<std::vector<uint32_t>> parse_counts(std::string_view text);

class Layout {
 public:
  // `counts`: how many tasks each host has, at least one. Ranks go host by host, or (cyclic) round
  // and round the hosts.
  Layout(const std::vector<uint32_t>& counts, bool cyclic);
  // The ranks in the order that `order` describes: "" as `cyclic` says, "plane=N" N at a time round
  // the hosts, or the host of each rank as in "0(x2),1,0". Nothing: it does not match `counts`.
  static std::optional<Layout> ordered(const std::vector<uint32_t>& counts, bool cyclic,
                                       std::string_view order);

  uint32_t tasks() const { return tasks_; }
  uint32_t hosts() const { return static_cast<uint32_t>(ranks_.size()); }
  const std::vector<uint32_t>& ranks(size_t host) const { return ranks_[host]; }  // ascending
  uint32_t host_of(uint32_t rank) const;
  // As PMI tells it to MPI programs: "(vector,(0,3,2),(3,1,1))", blocks of {first host, hosts, tasks
  // on each}.
  std::string process_mapping() const;

 private:
  struct Block {
    uint32_t first, hosts, each;
  };
  void add(uint32_t host, uint32_t tasks);

  uint32_t tasks_ = 0;
  std::vector<std::vector<uint32_t>> ranks_;
  std::vector<Block> blocks_;
};

}  // namespace xce::stream

#endif  // XCE_MODEL_STREAM_LAYOUT_H_
