#include "model/settings/setting_syntax.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace xce {

SettingSyntax syntax_of(SettingType type) {
  using Type = SettingType;
  constexpr const char* kNoLimit = R"(; no limit: null, or "unlimited" in a request)";
  constexpr const char* kNoTimeLimit =
      R"(, in seconds; no limit: null, or "unlimited" in a request)";
  switch (type) {
    case Type::kText: break;
    case Type::kName: return {"NAME", "", "none", "string", ""};
    case Type::kBillingWeights: return {"LIST", "", "none", "string", ""};
    case Type::kAllowedNames:
      return {"LIST", "", "all", "list",
              R"(; empty: all, for which a request about a queue says "all")"};
    case Type::kOptionalNames: return {"LIST", "", "none", "list", ""};
    case Type::kHostPattern:
      return {"LIST", "n[1-64]", "all", "hosts", R"(; empty, or "all" in a request: all hosts)"};
    case Type::kHostNames: return {"LIST", "n[1-8]", "default", "hosts", ""};
    case Type::kHostList: return {"LIST", "n[1-4],m1", "", "hosts", ""};
    case Type::kYesNo:
    case Type::kOnByDefault: return {"yes|no", "", "", "boolean", ""};
    case Type::kRequeue: return {"yes|no", "", "default", "boolean", ""};
    case Type::kSwitch:
    case Type::kMark: return {"", "", "", "boolean", ""};
    case Type::kInteger:
    case Type::kCount: return {"N", "", "", "number", ""};
    case Type::kOptionalCount: return {"N", "", "none", "number", ""};
    case Type::kShares: return {"N", "", "parent", "number", ""};
    case Type::kLimit: return {"N", "", "unlimited", "limit", kNoLimit};
    case Type::kQuota: return {"N", "", "unlimited", "quota", kNoLimit};
    case Type::kTimeLimit: return {"TIME", "8h", "unlimited", "time limit", kNoTimeLimit};
    case Type::kTimeQuota: return {"TIME", "8h", "unlimited", "time quota", kNoTimeLimit};
    case Type::kBudgets: return {"LIST", "cpu=10000,gpu=unlimited (hours)", "", "budgets", ""};
    case Type::kQueueLimits:
      return {"LIST", "gpu:max-running=1,max-gpus=4,debug:none", "none", "queue limits", ""};
    case Type::kDuration: return {"TIME", "", "none", "duration", "; in seconds, 0: not set"};
    case Type::kTimeout: return {"TIME", "", "default", "duration", "; in seconds, 0: the default"};
    case Type::kMemory:
    case Type::kHostMemory: return {"SIZE", "2G", "none", "size", ", in MiB"};
    case Type::kMemoryLimit:
      return {"SIZE", "4G", "unlimited", "size",
              R"(, in MiB; no limit: null, or "unlimited" in a request)"};
    case Type::kTime: return {"TIME", "", "", "time", ""};
    case Type::kRepetition: return {"WHEN", "", "", "string", ""};
    case Type::kGres:
      return {"LIST", "gpu:h100:8", "none", "counts", R"(, such as {"gpu:h100": 8})"};
    case Type::kPrice: return {"AMOUNT", "", "none", "number", ""};
    case Type::kSpendingLimit: return {"AMOUNT", "", "unlimited", "amount", kNoLimit};
    case Type::kProviderSettings:
      return {"KEY=VALUE", "", "", "strings", R"(; such as {"region": "eu-west-1"})"};
  }
  return {"TEXT", "", "", "string", ""};
}

bool is_limit(SettingType type) {
  return type == SettingType::kLimit || type == SettingType::kTimeLimit ||
         type == SettingType::kQuota || type == SettingType::kTimeQuota ||
         type == SettingType::kSpendingLimit || type == SettingType::kMemoryLimit;
}

std::string meaning_of(const RecordSetting& setting) {
  if (setting.is_per_user) return absl::StrCat("for each user: ", setting.description);
  if (setting.is_per_account) return absl::StrCat("for each account: ", setting.description);
  return setting.description;
}

}  // namespace xce
