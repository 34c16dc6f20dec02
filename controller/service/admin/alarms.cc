#include "controller/service/admin/alarms.h"

#include <string_view>
#include <utility>

#include "absl/strings/match.h"

namespace xce::service {

void Alarms::raise(const std::string& key, CodedText message, std::string remedy) {
  by_key_[key] = Alarm{std::move(message), std::move(remedy), node_id_};
}

void Alarms::clear_prefix(const std::string& prefix) {
  auto it = by_key_.lower_bound(prefix);
  while (it != by_key_.end() && absl::StartsWith(it->first, prefix)) it = by_key_.erase(it);
}

std::vector<Alarm> Alarms::list() const {
  struct Listed {
    size_t count = 0, last = 0;
  };
  std::map<std::string_view, Listed> by_code;
  std::vector<Alarm> alarms;
  for (const auto& [key, alarm] : by_key_) {
    Listed& listed = by_code[alarm.message.code()];
    if (listed.count == kMaxListedAlarmsPerCode) {
      ++alarms[listed.last].more;
      continue;
    }
    listed = {listed.count + 1, alarms.size()};
    alarms.push_back(alarm);
  }
  return alarms;
}

}  // namespace xce::service
