#include "scheduler/policy/limits/allowance.h"

#include <cstdint>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

namespace xce::sched {

std::shared_ptr<const Allowance> allowance_of(const View& view, const ClassKey& key,
                                              const UseOfHolder& used, size_t* work) {
  const auto covers = [&view, &key, used](std::vector<Share> hosts) {
    return !(used ? limit_for(view, key, use_on(view, key, hosts), used)
                  : limit_on(view, key, &hosts));
  };
  // By the kind of the host, its place if that matters, the tasks and the part.
  using Loads = std::map<std::tuple<uint32_t, uint32_t, uint32_t, uint32_t>, double>;
  const auto load_of = [&view, &key, used, work,
                        loads = std::make_shared<Loads>()](const Share& share) {
    const auto measure = [&] {
      if (work != nullptr) *work += kWorkOfLimits;
      return load_on_limits(view, key, use_on(view, key, {share}), used);
    };
    const HostSlot& host = *share.host;
    if (host.has_mixed_gpus()) return measure();
    const auto [load, is_new] =
        loads->try_emplace({host.kind, limited_place_of(view, key, host), share.tasks, share.part});
    if (is_new) load->second = measure();
    return load->second;
  };
  return std::make_shared<const Allowance>(Allowance{covers, load_of, work});
}

std::optional<Where> beside_kept_parts(const View& view, const ClassKey& key, const Where& where,
                                       TakesKeptPart takes_kept_part, size_t* work) {
  if (where.allowance() == nullptr && !where.is_filtered()) return std::nullopt;
  Allowance left = *allowance_of(view, key, {}, work);
  left.covers = [&view, &key, takes = std::move(takes_kept_part)](std::vector<Share> hosts) {
    return !limit_on(view, key, &hosts) && !takes(hosts);
  };
  return where.with_allowance(std::make_shared<const Allowance>(std::move(left)));
}

}  // namespace xce::sched
