// Programs before 0.5 get the plain lists of a step, in messages that fit into a frame.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "common/net/frame.h"
#include "controller/client_port/older_client.h"
#include "controller/client_port/wire.h"
#include "controller/push/hub.h"

namespace xce::service {
namespace {

constexpr Recipient kOldUser = {Role::kUser, 4};

std::vector<Job> rows_of_wide_step() {
  Step step{1};
  for (int i = 0; i < 5000; ++i) step.hosts.push_back("compute-node-" + std::to_string(i));
  Job row;
  row.array_id = 2;
  row.spec.step = std::make_shared<const Step>(packed(std::move(step)));
  std::vector<Job> rows;
  for (row.id = 2; row.id < 102; ++row.id) rows.push_back(row);
  return rows;
}

TEST(OlderSteps, APageHasPlainListsAndFewerRows) {
  JobPageBody page;
  page.jobs = rows_of_wide_step();
  const std::optional<Job> seen = job_for_older(page.jobs[0], kOldUser);
  ASSERT_TRUE(seen.has_value());
  EXPECT_EQ(seen.value_or(Job()).spec.step->hosts.size(), 5000);
  EXPECT_EQ(rows_for(page.jobs, Recipient()), 100);
  Answer answer;
  answer.body = page;
  EXPECT_LT(encode_answer(answer).size(), 100'000);
  EXPECT_LT(encode_answer(answer, kOldUser).size(), net::kMaxFrame);
}

TEST(OlderSteps, EveryPushFitsIntoAFrame) {
  push::HubOptions options;
  options.high_water_bytes = INT64_MAX;
  push::Hub hub(options);
  hub.subscribe(1, Role::kUser, "", std::make_shared<push::Flow>(), 0, nullptr);
  hub.watch(2, Role::kUser, std::make_shared<push::Flow>(), {2, 3, 4, 5, 6, 7, 8, 9, 10, 11},
            nullptr);
  hub.count_steps_unpacked(1);
  hub.count_steps_unpacked(2);
  const std::vector<Job> rows = rows_of_wide_step();
  for (Index index = 1; index <= 4; ++index) hub.add(index, {rows.begin(), rows.begin() + 10});
  size_t events = 0;
  for (const push::Delivery& delivery : hub.flush().deliveries) {
    events += delivery.batch->items.size();
    EXPECT_LT(encode_push(*delivery.batch, kOldUser).size(), net::kMaxFrame);
  }
  EXPECT_EQ(events, 80);
}

}  // namespace
}  // namespace xce::service
