#include "cli/commands/pool/pool_text.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace xce::cli {
namespace {

class PoolText : public testing::Test {
 protected:
  static constexpr int64_t kHourMs = 3'600'000, kNowMs = 100 * kHourMs;

  PoolText() {
    pool_.name = "gpu";
    pool_.provider = "ec2";
    pool_.cpus = 8;
    pool_.memory_mb = 2048;
    pool_.max_hosts = 12;
    pool_.price_micros = 1'500'000;
    pool_.status.billed_hosts = 3;
    pool_.status.counted_ms = kNowMs - 2 * kHourMs;
    add_host("gpu-10", InstancePhase::kStopping, HostState::kGone);
    add_host("gpu-1", InstancePhase::kRunning, HostState::kUp).running_jobs = 2;
    add_host("gpu-2", InstancePhase::kRunning, HostState::kUp);
    add_host("gpu-3", InstancePhase::kStarting, HostState::kGone);
    add_host("gpu-4", InstancePhase::kNone, HostState::kUp);
    add_host("login", InstancePhase::kNone, HostState::kUp);
  }

  Host& add_host(const std::string& name, InstancePhase phase, HostState state) {
    Instance instance{phase, "gpu", "key"};
    instance.requested_ms = kNowMs - 2 * kHourMs;
    if (instance.starting()) {
      instance.for_job = 7;
    } else {
      instance.provider_id = "i-" + name;
      instance.started_ms = instance.requested_ms;
    }
    if (instance.stopping()) instance.reason = "stopped by \x1b[2Jann";
    Host& host = hosts_.emplace_back();
    host.attrs.name = name;
    host.state = state;
    if (!instance.empty()) host.instance_of_pool = instance;
    return host;
  }

  static std::string squeezed(const std::string& text) {
    std::string out;
    for (const char c : text) {
      if (!out.empty() && out.back() == ' ' && (c == ' ' || c == '\n')) out.pop_back();
      out += c;
    }
    return out;
  }
  std::string list() { return squeezed(pools_table({pool_}, hosts_, kNowMs).render(0, false)); }
  std::string details() { return squeezed(pool_details(pool_, hosts_, kNowMs, 0, false)); }

  Pool pool_;
  std::vector<Host> hosts_;
};

TEST_F(PoolText, TheListCountsHostsAndTheCostUpToNow) {
  EXPECT_EQ(list(),
            "POOL PROVIDER SHAPE RUNNING IDLE STARTING STOPPING MAX PRICE HOURS COST ERROR\n"
            "gpu ec2 8 CPUs, 2G 2 1 1 1 12 1.50 6.00 9.00\n");
}

TEST_F(PoolText, AnErrorShowsItsBackOffWhileThatLasts) {
  pool_.status.error = "no capacity";
  pool_.status.retry_ms = kNowMs + 19'001;
  EXPECT_THAT(list(), testing::EndsWith(" no capacity; next try in 20 s\n"));
  pool_.status.retry_ms = kNowMs;
  EXPECT_THAT(list(), testing::EndsWith(" 9.00 no capacity\n"));
  EXPECT_THAT(details(), testing::HasSubstr(" Error no capacity\n"));
}

TEST_F(PoolText, DetailsListTheHostsAndThoseThatOnlyHaveItsNames) {
  EXPECT_THAT(details(), testing::HasSubstr("HOST PHASE PROVIDER ID JOBS AGE COST REASON\n"
                                            "gpu-1 running i-gpu-1 2 2:00:00 3.00\n"
                                            "gpu-2 running i-gpu-2 0 2:00:00 3.00\n"
                                            "gpu-3 starting - 0 2:00:00 0.00 for job 7\n"
                                            "gpu-10 stopping i-gpu-10 0 2:00:00 3.00 "
                                            "stopped by ?[2Jann\n"));
  EXPECT_THAT(details(), testing::HasSubstr(" Host names gpu-[1-12]\n"));
  EXPECT_THAT(details(), testing::HasSubstr(" Idle time 10 min (default)\n"));
  EXPECT_THAT(details(), testing::HasSubstr("xce pool adopt gpu 'gpu-4'\n"));
}

}  // namespace
}  // namespace xce::cli
