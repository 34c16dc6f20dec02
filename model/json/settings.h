// The settings of records in JSON. PURE.
#ifndef XCE_MODEL_JSON_SETTINGS_H_
#define XCE_MODEL_JSON_SETTINGS_H_

#include <string>

#include "model/settings/settings.h"

namespace xce {

// Such as "max_time_s" or "each_user.max_cpus".
std::string json_key_of(const RecordSetting& setting);

}  // namespace xce

#endif  // XCE_MODEL_JSON_SETTINGS_H_
