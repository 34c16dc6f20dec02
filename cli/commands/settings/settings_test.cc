#include "model/settings/settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "cli/commands/config/keys.h"
#include "cli/commands/settings/setting_options.h"
#include "model/configuration/records.h"
#include "model/json/json.h"
#include "model/json/settings.h"
#include "model/settings/setting_syntax.h"

namespace xce::cli {
namespace {

// One value, as an option, in a file and in JSON.
struct Spellings {
  const char *option, *file, *json;
};

Spellings sample_of(SettingType type) {
  using Type = SettingType;
  switch (type) {
    case Type::kText:
    case Type::kName:
    case Type::kHostPattern:
    case Type::kHostNames: return {"a", R"("a")", R"("a")"};
    case Type::kBillingWeights: return {"cpu=2", R"("cpu=2")", R"("cpu=2")"};
    case Type::kAllowedNames:
    case Type::kOptionalNames:
    case Type::kHostList: return {"a,b", R"(["a", "b"])", R"(["a", "b"])"};
    case Type::kYesNo:
    case Type::kRequeue:
    case Type::kSwitch:
    case Type::kMark: return {"yes", "true", "true"};
    case Type::kTimeLimit:
    case Type::kTimeQuota:
    case Type::kDuration:
    case Type::kTimeout: return {"1:30", R"("90s")", "90"};
    case Type::kBudgets:
      return {"gpu=2", "{ gpu = 2 }", R"([{"resource": "gres/gpu", "minutes": 120}])"};
    case Type::kQueueLimits:
      return {"gpu:max-running=1,max-time=1:30", R"({ gpu = { max_running = 1, max_time = 90 } })",
              R"([{"queue": "gpu", "quota": {"max_running": 1, "max_time_s": 90}}])"};
    case Type::kMemory:
    case Type::kMemoryLimit:
    case Type::kHostMemory: return {"2G", R"("2G")", "2048"};
    case Type::kRepetition: return {"daily", R"("daily")", R"("daily")"};
    case Type::kGres: return {"gpu:8", "{ gpu = 8 }", R"({"gpu": 8})"};
    default: return {"7", "7", "7"};
  }
}

JsonRequest request_with(const char* fields, const std::string& key, const char* value) {
  JsonRequest request = JsonRequest::parse(fields);
  const size_t dot = key.find('.');
  (dot == std::string::npos ? request[key] : request[key.substr(0, dot)][key.substr(dot + 1)]) =
      JsonRequest::parse(value);
  return request;
}

void read_from_json(const std::string& key, const char* value, Queue* to) {
  *to = read_queue_control(request_with(R"({"action": "create", "name": "q"})", key, value)).queue;
  to->name.clear();
}
void read_from_json(const std::string& key, const char* value, Reservation* to) {
  *to = read_reservation_control(request_with(R"({"action": "create"})", key, value)).reservation;
}
Policy policy_with(const char* kind, const std::string& key, const char* value) {
  const std::string fields = absl::StrCat(R"({"kind": ")", kind, R"("})");
  return read_policy_control(request_with(fields.c_str(), key, value)).policy;
}
void read_from_json(const std::string& key, const char* value, Association* to) {
  *to = policy_with("association", key, value).association;
}
void read_from_json(const std::string& key, const char* value, Qos* to) {
  *to = policy_with("qos", key, value).qos;
}
void read_from_json(const std::string& key, const char* value, License* to) {
  *to = policy_with("license", key, value).license;
}
void read_from_json(const std::string& key, const char* value, Pool* to) {
  const JsonRequest request = request_with(R"({"kind": "pool", "name": "p"})", key, value);
  *to = read_policy_control(request).policy.pool.get();
  to->name.clear();
}

template <typename Record>
class SettingsTest : public testing::Test {
 protected:
  // The hash of a record that had `before`, after each front end has read one value.
  static std::set<uint64_t> results(size_t row, const Spellings& value, const Record& before) {
    Record by_option = before, by_file = before, by_json;
    const RecordSetting setting = settings_of(&by_file)[row];
    const GivenOptions given = {{option_name(setting), value.option}};
    EXPECT_TRUE(apply_options(given, settings_of(&by_option)).ok()) << setting.key;
    setting_value(setting).read(*parse_toml(absl::StrCat("key = ", value.file)).get("key"));
    read_from_json(json_key_of(setting), value.json, &by_json);
    return {settings_hash(by_option), settings_hash(by_file), settings_hash(by_json)};
  }

  Record record_;
  const RecordSettings settings_ = settings_of(&record_);
};
using RecordTypes = testing::Types<Queue, Association, Qos, License, Reservation, Pool>;
TYPED_TEST_SUITE(SettingsTest, RecordTypes);

TYPED_TEST(SettingsTest, EveryFieldThatIsASettingHasARow) {
  std::set<std::string> members = {"name", "account", "user", "compatibility"};
  for (const RecordSetting& setting : this->settings_) {
    const std::string member = setting.member;
    members.insert(*setting.quota_member != '\0' ? setting.quota_member
                                                 : member.substr(member.find('.') + 1));
  }
  if (members.count("requeue") != 0) members.insert("no_requeue");
  each_field(this->record_, [&members](const char* name, const auto& /*field*/) {
    EXPECT_EQ(members.count(name) != 0, is_setting(name)) << name;
  });
}

TYPED_TEST(SettingsTest, OptionFileAndJsonSetTheSameFieldAndNoOtherRowDoes) {
  std::set<uint64_t> seen = {settings_hash(TypeParam())};
  for (size_t row = 0; row < this->settings_.size(); ++row) {
    const RecordSetting& setting = this->settings_[row];
    if (setting.own_command != nullptr) continue;
    const std::set<uint64_t> hashes = this->results(row, sample_of(setting.type), {});
    EXPECT_EQ(hashes.size(), 1) << setting.key;
    EXPECT_TRUE(seen.insert(*hashes.begin()).second) << setting.key;
  }
}

TYPED_TEST(SettingsTest, UnlimitedRemovesEveryLimit) {
  for (size_t row = 0; row < this->settings_.size(); ++row) {
    TypeParam limited;
    const RecordSetting setting = settings_of(&limited)[row];
    const std::string key = setting.key;
    if (!absl::StartsWith(key, "max_") && key != "default_time") continue;
    ASSERT_TRUE(read_option(setting, absl::StrContains(key, "time") ? "7s" : "7").ok());
    const char* const in_json = setting.type == SettingType::kGres ? "{}" : R"("unlimited")";
    EXPECT_THAT(this->results(row, {"UNLIMITED", R"("unlimited")", in_json}, limited),
                testing::ElementsAre(settings_hash(TypeParam())))
        << key;
  }
}

TYPED_TEST(SettingsTest, AnOptionRefusesAnEmptyValueAndALimitOf0) {
  for (const RecordSetting& setting : this->settings_) {
    for (const char* const empty : {"", ",", " "})
      EXPECT_EQ(read_option(setting, empty).ok(), setting.type == SettingType::kText)
          << setting.key;
    if (!is_limit(setting.type)) continue;
    for (const char* const zero : {"0", "00", "0s", "0:00", "0G"})
      EXPECT_FALSE(read_option(setting, zero).ok()) << setting.key << " " << zero;
  }
}

TEST(Settings, AFileRefusesValuesThatWouldLiftAQueuesRestriction) {
  Queue queue;
  for (const ConfigKey& key : keys_of(&queue)) {
    const char* value = nullptr;
    if (key.name == "allow_users" || key.name == "hosts") value = "key = []";
    if (key.name == "max_time") value = "key = '0s'";
    if (value != nullptr)
      EXPECT_ANY_THROW(key.value.read(*parse_toml(value).get("key"))) << key.name;
  }
}

TEST(Settings, RequeueHasThreeValues) {
  Queue queue;
  const auto exported_after = [&queue](const char* text) {
    EXPECT_TRUE(apply_options({{"--requeue", text}}, settings_of(&queue)).ok());
    for (const ConfigKey& key : keys_of(&queue))
      if (key.name == "requeue") return key.value.write();
    return std::string("missing");
  };
  EXPECT_EQ(exported_after("no"), "false");
  EXPECT_EQ(exported_after("default"), "");
  EXPECT_EQ(exported_after("yes"), "true");
}

TEST(Settings, EveryLimitOfAQuotaAndEveryBitOfAMaskHasARow) {
  const auto mask_of = [](auto record) {
    uint64_t mask = 0;
    for (const RecordSetting& setting : settings_of(&record)) {
      const QuotaLimit* const limit = std::get_if<QuotaLimit>(&setting.field);
      mask |= limit != nullptr ? zero_bit(limit->field) : setting.change;
    }
    return mask;
  };
  EXPECT_EQ(mask_of(Queue()), kAllChanges<QueueChange>);
  EXPECT_EQ(mask_of(Reservation()), kAllChanges<ReservationChange>);
  EXPECT_EQ(mask_of(Qos()) | zero_bit(&Quota::zero_limits) | zero_bit(&Quota::exact_limits),
            (1U << std::size(kQuotaFields)) - 1);
}

TEST(Settings, ZeroAllowsNothingInAFileAndInAnAnswer) {
  Qos qos;
  const RecordSettings settings = settings_of(&qos);
  for (const ConfigKey& key : keys_of(&qos))
    if (key.name == "max_cpus") key.value.read(*parse_toml("key = 0").get("key"));
  EXPECT_EQ(quota_limit(qos.all, &Quota::max_cpus), 0U);
  EXPECT_FALSE(apply_options({{"--max-cpus", "0"}}, settings).ok());

  const Quota answered =
      policy_with("qos", "all", R"({"max_running": "unlimited", "zero_limits": 3})").qos.all;
  EXPECT_EQ(quota_limit(answered, &Quota::max_running), std::nullopt);
  EXPECT_EQ(quota_limit(answered, &Quota::max_pending), 0U);
}

TEST(Settings, HelpAndJsonAddTheirOwnSyntaxToTheSchemasDescription) {
  Queue queue;
  for (const RecordSetting& setting : settings_of(&queue)) {
    if (option_name(setting) != "--max-time") continue;
    EXPECT_EQ(option_help(setting),
              "longest time limit that a job may ask for, such as 8h; or 'unlimited'");
  }
  EXPECT_EQ(json_schemas()["Queue"]["properties"]["max_time_s"]["description"],
            "longest time limit that a job may ask for, in seconds; no limit: null, or "
            "\"unlimited\" in a request");
}

TEST(Settings, QueueLimitsChangeOnlyWhatTheOptionNames) {
  Association member;
  const auto set = [&member](const char* text) {
    return apply_options({{"--queue-limits", text}}, settings_of(&member)).ok();
  };
  ASSERT_TRUE(set("gpu:max-running=1,max-gpus=4,cpu:max-cpus=8,debug:max-running=zero"));
  ASSERT_TRUE(set("gpu:max-gpus=unlimited,cpu:none"));
  EXPECT_EQ(setting_value(settings_of(&member).back()).write(),
            "{ debug = { max_running = 0 }, gpu = { max_running = 1 } }");
  for (const char* const text : {"", "max-running=1", "gpu:", "gpu:shares=1", "gpu:max-cpus=x"})
    EXPECT_FALSE(set(text)) << text;
}

TEST(Settings, OnlyALimitCanBeUnlimited) {
  Queue queue;
  Pool pool;
  EXPECT_FALSE(apply_options({{"--grace", "unlimited"}}, settings_of(&queue)).ok());
  EXPECT_THROW(read_from_json("grace_s", R"("unlimited")", &queue), BadRequest);
  EXPECT_FALSE(apply_options({{"--max", "none"}}, settings_of(&pool)).ok()) << "it would be 0";
}

}  // namespace
}  // namespace xce::cli
