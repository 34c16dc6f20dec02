// The settings of queues, accounts, QOS, licenses, reservations and pools. The commands, `xce
// config`, JSON, the Slurm commands, `xce import` and the manual's reference read this table. PURE.
#ifndef XCE_MODEL_SETTINGS_SETTINGS_H_
#define XCE_MODEL_SETTINGS_SETTINGS_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "model/accounting/quota.h"
#include "model/types/command.h"

namespace xce {

// Decides how each front end reads and writes a value. setting_syntax.h has the words for each.
enum class SettingType : uint8_t {
  kText,
  kName,  // of another record; may be empty
  kBillingWeights,
  kAllowedNames,  // an empty list allows all
  kOptionalNames,
  kHostPattern,  // empty: all hosts
  kHostNames,    // empty: the default names
  kHostList,
  kYesNo,
  kSwitch,       // --NAME and --no-NAME
  kMark,         // of one record among several, so a command can only set it
  kOnByDefault,  // a flag that is true unless it is given
  kRequeue,      // yes, no, or each front end's default
  kInteger,
  kCount,
  kOptionalCount,
  kShares,
  kLimit,      // 0: no limit
  kTimeLimit,  // the same, in seconds
  kQuota,      // a limit that can also be 0
  kTimeQuota,
  kBudgets,
  kQueueLimits,
  kDuration,  // in seconds; 0: none
  kTimeout,   // in seconds; 0: the default
  kMemory,    // in MiB; 0: none
  kHostMemory,
  kMemoryLimit,
  kTime,
  kRepetition,
  kGres,
  kPrice,
  kSpendingLimit,  // 0: no limit
  kProviderSettings,
};

struct QuotaLimit {
  Quota* quota;
  QuotaField field;
};

// Of an Association, which describes an account, or one user in an account.
enum class SettingScope : uint8_t { kAll, kAccounts, kUsers };

// One setting of one record, which must outlive this object.
struct RecordSetting {
  // kShares and kRequeue set two members, so their field is the whole record.
  using Field = std::variant<bool*, int32_t*, uint32_t*, int64_t*, uint64_t*, std::string*,
                             std::vector<std::string>*, Repetition*, std::vector<Gres>*,
                             std::vector<TimeBudget>*, std::vector<QueueQuota>*, QuotaLimit,
                             Association*, Queue*>;

  const char* key;  // in the file of `xce config`
  SettingType type;
  Field field;
  const char* member;       // such as "Queue.max_time_s"
  const char* description;  // from the schema
  uint64_t change = 0;      // its bit in the mask of an update, if the record has such a mask

  const char* option_names = "";      // "": the key, with dashes
  const char* own_command = nullptr;  // what sets it instead of such an option; "": nothing
  const char* slurm_keys = "";        // of slurm.conf or sacctmgr, with spaces between them
  const char* saved_key = "";         // in the comment that `scontrol write config` adds
  const char* quota_member = "";      // the record's member that holds a QuotaLimit
  bool is_per_user = false;           // of a QuotaLimit
  bool is_per_account = false;        // likewise
  SettingScope scope = SettingScope::kAll;
  uint32_t min = 0, max = UINT32_MAX;  // of a kCount, or of the counts of a kGres

  template <typename Value>
  Value* value() const {
    return std::get<Value*>(field);
  }
};
using RecordSettings = std::vector<RecordSetting>;

// In the order in which `xce config` exports them.
RecordSettings settings_of(Queue* record);
RecordSettings settings_of(Association* record);  // those of accounts and those of users
RecordSettings settings_of(Qos* record);
RecordSettings settings_of(QueueQuota* record);  // of one entry of a kQueueLimits
RecordSettings settings_of(License* record);
RecordSettings settings_of(Reservation* record);
RecordSettings settings_of(Pool* record);
RecordSettings settings_of(Scheduling* record);

// The type of the setting that a member holds, such as "Queue.max_time_s". Null: it holds none.
const SettingType* setting_type_of(std::string_view member);

}  // namespace xce

#endif  // XCE_MODEL_SETTINGS_SETTINGS_H_
