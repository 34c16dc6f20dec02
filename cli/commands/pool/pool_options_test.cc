#include "cli/commands/pool/pool_options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "cli/commands/pool/price.h"
#include "model/configuration/generator_testutil.h"

namespace xce::cli {
namespace {

using Options = GivenOptions;
using testing::ElementsAre;
using testing::HasSubstr;

Pool full_pool() {
  return new_pool("gpu", {{"--provider", "ec2"},
                          {"--set", "region=a=b"},
                          {"--set", "reg="},
                          {"--hosts", "g[1-9]"},
                          {"--cpus", "64"},
                          {"--mem", "1.5G"},
                          {"--gres", "gpu:h100:8"},
                          {"--features", "efa,nvme"},
                          {"--min", "1"},
                          {"--max", "4"},
                          {"--spares", "2"},
                          {"--idle", "1h"},
                          {"--join-timeout", "90"},
                          {"--provider-timeout", "2m"},
                          {"--list-delay", "0:30"},
                          {"--price", "0.0416"},
                          {"--daily-limit", "10"},
                          {"--monthly-limit", "100"}})
      .value();
}

TEST(PoolOptions, EverySettingOfAPoolHasAnOption) {
  const Pool pool = full_pool();
  each_field(pool, [](const char* name, const auto& field) {
    EXPECT_EQ(settings_hash(field) != 0, is_setting(name)) << name;
  });
  EXPECT_THAT(pool.settings, ElementsAre("region=a=b", "reg="));
  EXPECT_EQ(pool.memory_mb, 1536);
  EXPECT_EQ(pool.price_micros, 41'600);
  EXPECT_THAT((std::vector{pool.min_hosts, pool.max_hosts, pool.spares, pool.idle_s,
                           pool.join_timeout_s, pool.provider_timeout_s, pool.list_delay_s}),
              ElementsAre(1, 4, 2, 3600, 90, 120, 30));
}

TEST(PoolOptions, TheMaximumDefaultsToTheNumberOfNames) {
  Options options = {{"--provider", "ipmi"}, {"--cpus", "1"}};
  EXPECT_EQ(new_pool("p", options).status().message(), "a pool needs --max or --hosts");
  options.push_back({"--hosts", "n[1-3],m"});
  EXPECT_EQ(new_pool("p", options)->max_hosts, 4);
  options.push_back({"--max", "0"});
  EXPECT_EQ(new_pool("p", options)->max_hosts, 0);
}

TEST(PoolOptions, ModifyChangesOnlyWhatIsGiven) {
  const Pool before = full_pool();
  const Pool after =
      modified_pool(before, {{"--set", "reg=1"}, {"--idle", "default"}, {"--gres", "none"}})
          .value();
  EXPECT_THAT(differing_settings(before, after), ElementsAre("settings", "gres", "idle_s"));
  EXPECT_THAT(after.settings, ElementsAre("region=a=b", "reg=1"));
  EXPECT_EQ(after.idle_s, 0);
  EXPECT_THAT(modified_pool(before, {{"--unset", "reg"}})->settings, ElementsAre("region=a=b"));
}

TEST(PoolOptions, RefusalsNameTheirCause) {
  const std::pair<Options, const char*> kCases[] = {
      {{{"--idle", "0"}}, "--idle: "},
      {{{"--list-delay", "0s"}}, "--list-delay: "},
      {{{"--idle", "31d"}}, "idle time in seconds must be at most"},
      {{{"--cpus", "0"}}, "--cpus: "},
      {{{"--hosts", ""}}, "--hosts: must not be empty"},
      {{{"--hosts", "n[1-2]"}}, "its host list has only 2"},
      {{{"--min", "5"}}, "minimum must be at most 4"},
      {{{"--set", "region"}}, "not of the form KEY=VALUE"},
      {{{"--set", "a=1"}, {"--unset", "a"}}, "'a' is given twice"},
      {{{"--unset", "re"}}, "has no setting 're'"},
      {{{"--price", "1,5"}}, "not a valid price"},
      {{{"--daily-limit", "0"}}, "cannot be 0"}};
  for (const auto& [options, error] : kCases)
    EXPECT_THAT(std::string(modified_pool(full_pool(), options).status().message()),
                HasSubstr(error));
}

TEST(Price, IsReadAndWrittenExactly) {
  for (uint64_t micros = 0; micros < UINT64_MAX / 4; micros = micros * 3 + 1)
    EXPECT_EQ(parse_price_micros(price_text(micros)).value(), micros);
  EXPECT_EQ(price_text(parse_price_micros("10").value()), "10.00");
  EXPECT_EQ(price_text(parse_price_micros(".5").value()), "0.50");
  for (const char* text : {"", ".", "-1", "$3", "1e3", "1.2.3", "0.0000001", "99999999999999999"})
    EXPECT_FALSE(parse_price_micros(text).ok()) << text;
  EXPECT_EQ(cost_text(994'999), "0.99");
  EXPECT_EQ(cost_text(995'000), "1.00");
}

}  // namespace
}  // namespace xce::cli
