#include "model/requeue/archived_bodies.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace xce::requeue {
namespace {

using Texts = std::vector<std::string>;

std::shared_ptr<const JobBody> body_with(const std::string& argument, const Texts& env) {
  return std::make_shared<const JobBody>(JobBody{"", {argument}, env});
}

TEST(ArchivedBodies, ReturnAsTheyWereAndHoldOnlyWhatDiffers) {
  struct Case {
    std::string argument;
    Texts env;
    size_t packed_entries;
  };
  ArchivedBodies packer, unpacker;
  for (const Case& one : std::vector<Case>{{"a", {"=1 1", "S=1", "Z=1"}, 4},
                                           {"a", {"=1 1", "S=1", "Z=1"}, 0},
                                           {"b", {"=1 1", "S=1", "Z=1"}, 1},
                                           {"b", {"=1 1", "S=2", "Z=1"}, 2},
                                           {"b", {"=1 1", "Z=1"}, 1},
                                           {"b", {"=1 1", "Z=1", "Z=1"}, 2},
                                           {"b", {}, 1}}) {
    const auto packed = packer.pack(body_with(one.argument, one.env));
    EXPECT_EQ(packed == nullptr ? 0 : packed->env.size(), one.packed_entries);
    const auto body = unpacker.unpack(packed);
    EXPECT_EQ(body->args, Texts{one.argument});
    EXPECT_EQ(body->env.list(), one.env);
  }
}

TEST(ArchivedBodies, GrowOnlyUpToABound) {
  ArchivedBodies bodies;
  bodies.unpack(body_with("a", {std::string(ArchivedBodies::kMaxBytes / 4, 'x')}));
  for (int i = 0; i < 4; ++i) EXPECT_NE(bodies.unpack(body_with("a", {"=1 0", "A=1"})), nullptr);
  EXPECT_TRUE(bodies.is_too_large());
  EXPECT_EQ(bodies.unpack(nullptr), nullptr);
}

}  // namespace
}  // namespace xce::requeue
