// What `xce` tells of a cluster: the same before and after an upgrade.
#ifndef XCE_E2E_FEATURES_FORMATS_ANSWERS_H_
#define XCE_E2E_FEATURES_FORMATS_ANSWERS_H_

#include <nlohmann/json.hpp>
#include <string>

namespace xce::formats {

// Jobs in full, the history, hosts, queues, reservations and limits, each under its command.
nlohmann::json answers(const std::string& masters);

// Where `now` lacks something that `before` has, in words; "": nowhere. It may have more fields.
std::string difference(const nlohmann::json& before, const nlohmann::json& now);

}  // namespace xce::formats

#endif  // XCE_E2E_FEATURES_FORMATS_ANSWERS_H_
