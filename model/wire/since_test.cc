#include "model/wire/since.h"

#include <capnp/message.h>
#include <gtest/gtest.h>

#include <functional>

#include "model/wire/testing/since.capnp.h"

namespace xce::wire {
namespace {

ClusterVersion newest(const std::function<void(testing::Whole::Builder)>& fill) {
  capnp::MallocMessageBuilder message;
  auto whole = message.initRoot<testing::Whole>();
  whole.setOld("words");
  fill(whole);
  return newest_in(whole.asReader());
}

TEST(Since, IsThatOfTheNewestFieldOrValueThatIsSet) {
  EXPECT_EQ(newest([](auto) {}), 0);
  EXPECT_EQ(newest([](auto whole) { whole.setNew(true); }), 3);
  EXPECT_EQ(newest([](auto whole) { whole.initPart().setOld(7); }), 0);
  EXPECT_EQ(newest([](auto whole) { whole.initPart().setNew("x"); }), 102);
  EXPECT_EQ(newest([](auto whole) { whole.initPart().setColour(testing::Colour::GREEN); }), 4);
  EXPECT_EQ(newest([](auto whole) { whole.initParts(3)[2].setColour(testing::Colour::GREEN); }), 4);
  EXPECT_EQ(newest([](auto whole) { whole.setNumber(5); }), 0);
  EXPECT_EQ(newest([](auto whole) { whole.setSomething(); }), 5);
  EXPECT_EQ(newest([](auto whole) {
              whole.setNew(true);
              whole.setSomething();
            }),
            5);
}

TEST(Since, AStructOfDefaultsIsNotInUse) {
  xce::PolicyControl control;
  EXPECT_LE(version_needed(control), 3);
  control.policy.association.user_defaults.max_running = 1;
  EXPECT_EQ(version_needed(control), 4);
}

TEST(Since, WhatIsNewerCanBeLeftOut) {
  capnp::MallocMessageBuilder message;
  auto whole = message.initRoot<testing::Whole>();
  whole.setOld("words");
  whole.setNew(true);
  auto part = whole.initParts(2)[1];
  part.setOld(7);
  part.setNew("x");
  clear_newer(whole, 3);
  EXPECT_TRUE(whole.getNew());
  EXPECT_EQ(part.getOld(), 7);
  EXPECT_FALSE(part.hasNew());
  clear_newer(whole, 2);
  EXPECT_FALSE(whole.getNew());
  EXPECT_STREQ(whole.asReader().getOld().cStr(), "words");
}

TEST(Since, AHostIsKnownToOlderControllersWithoutItsFeatures) {
  xce::Join join;
  join.host.name = "n1";
  join.host.cpus = 8;
  join.host.features = {"small"};
  const auto older = std::get<xce::Join>(without_newer(join, 2));
  EXPECT_EQ(older.host.name, "n1");
  EXPECT_EQ(older.host.cpus, 8u);
  EXPECT_TRUE(older.host.features.empty());
}

TEST(Since, NothingOfTheFirstReleaseIsNew) {
  xce::JobSpec job;
  job.name = "job";
  job.cpus = 2;
  EXPECT_EQ(version_needed(job), 0);
  EXPECT_EQ(version_needed(Tick{}), 0);
}

}  // namespace
}  // namespace xce::wire
