#include "controller/service/writes/host_list_limits.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/utf8.h"
#include "controller/state/tables/bounds.h"
#include "model/codes/bounded_work.h"
#include "model/configuration/pool_rules.h"
#include "model/configuration/topology_check.h"
#include "model/types/host_list_bounds.h"

namespace xce::service {
namespace {

constexpr size_t kShownBytes = 60, kBytesPerProgress = 16 << 10;

// Keeps the first refusal.
class ListCheck {
 public:
  explicit ListCheck(const std::function<void()>& on_progress) : on_progress_(on_progress) {}

  CodedText take() { return std::move(refusal_); }

  void operator()(const JobSpec& spec) {
    const std::string& wanted = spec.options->wanted_hosts;
    check_expansion(wanted, parse(wanted, state::kMaxTextBytes), state::kMaxNodes);
  }
  void operator()(const JobControl& control) { (*this)(control.modify); }
  void operator()(const PolicyControl& control) {
    if (control.remove) return;
    if (control.policy.kind == PolicyKind::kPool) check_pools({control.policy.pool});
    if (control.policy.kind == PolicyKind::kTopology) check_racks(control.policy.topology);
  }
  void operator()(const ConfigChange& change) {
    check_pools(change.put.pools);
    check_racks(change.put.topology);
  }
  template <typename Other>
  void operator()(const Other& /*op*/) {}

 private:
  HostNames parse(const std::string& text, size_t most_bytes) {
    if (text.empty() || text.size() > most_bytes || !refusal_.empty()) return {};
    if ((parsed_bytes_ += text.size()) > kBytesPerProgress) {
      parsed_bytes_ = 0;
      on_progress_();
    }
    return HostNames::parse(text).value_or(HostNames());
  }

  // Returns the work of expanding a list that may have `most` names.
  uint64_t check_expansion(const std::string& text, const HostNames& names, size_t most) {
    const uint64_t work = names.expansion_work(most + 1);
    if (work <= kMaxVisitsPerName * most) return work;
    refusal_ = code::kHostListTooRepetitive(utf8::cut(text, kShownBytes));
    return 0;
  }

  void check_total(uint64_t work, size_t most) {
    if (refusal_.empty() && work > kMaxVisitsPerName * most)
      refusal_ = code::kHostListsTooLarge(kMaxVisitsPerName * most);
  }

  void check_pools(const std::vector<Pool>& pools) {
    uint64_t work = 0;
    for (const Pool& pool : pools) {
      work += check_expansion(pool.hosts, parse(pool.hosts, kMaxPoolBytes), kMaxPoolHosts);
      check_total(work, kMaxAllPoolHosts);
    }
  }

  void check_racks(const Topology& topology) {
    uint64_t work = 0;
    for (const Rack& rack : topology.racks) {
      work += check_expansion(rack.hosts, parse(rack.hosts, kMaxTopologyBytes), kMaxTopologyHosts);
      check_total(work, kMaxTopologyHosts);
    }
  }

  const std::function<void()>& on_progress_;
  size_t parsed_bytes_ = 0;
  CodedText refusal_;
};

}  // namespace

CodedText host_list_refusal(const Op& op, const std::function<void()>& on_progress) {
  ListCheck check(on_progress);
  std::visit(check, op);
  return check.take();
}

}  // namespace xce::service
