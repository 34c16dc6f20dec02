#include "model/fit/contiguous.h"

#include <algorithm>
#include <numeric>
#include <tuple>

#include "model/types/host_names.h"

namespace xce::fit {

bool precedes_by_number(std::string_view a, std::string_view b) {
  const auto key = [](std::string_view name) {
    return std::tuple(name.substr(0, name.find_last_not_of("0123456789") + 1), name.size(), name);
  };
  return key(a) < key(b);
}

std::vector<size_t> choose_contiguous(const std::vector<RoomOnHost>& hosts,
                                      const ContiguousNeed& need) {
  std::vector<size_t> order(hosts.size());
  std::iota(order.begin(), order.end(), 0);
  std::sort(order.begin(), order.end(), [&hosts](size_t a, size_t b) {
    return precedes_by_number(hosts[a].name, hosts[b].name);
  });
  const auto at = [&](size_t place) -> const RoomOnHost& { return hosts[order[place]]; };
  const auto follows_previous = [&at](size_t place) {
    return fold(std::vector{at(place - 1).name, at(place).name}).find(',') == std::string::npos;
  };
  const size_t least = std::max(need.least_hosts, need.wanted);
  // A window of neighbors slides over the hosts. It grows until it has enough hosts and room.
  size_t first = 0, wanted = 0;
  uint64_t room = 0;
  const auto shrink_to = [&](size_t begin) {
    for (; first < begin; ++first) {
      room -= at(first).tasks;
      wanted -= at(first).wanted ? 1 : 0;
    }
  };
  for (size_t last = 0; last < order.size(); ++last) {
    if (last > 0 && !follows_previous(last)) shrink_to(last);
    room += at(last).tasks;
    wanted += at(last).wanted ? 1 : 0;
    if (last + 1 - first > need.most_hosts) shrink_to(first + 1);
    if (last + 1 - first < least || room < need.tasks || wanted < need.wanted) continue;
    while (need.takes_all && last + 1 - first < need.most_hosts && last + 1 < order.size() &&
           follows_previous(last + 1)) {
      ++last;
    }
    while (!need.takes_all && last + 1 - first > least && !at(first).wanted &&
           room - at(first).tasks >= need.tasks) {
      shrink_to(first + 1);
    }
    return {&order[first], &order[last] + 1};
  }
  return {};
}

}  // namespace xce::fit
