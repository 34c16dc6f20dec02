#include "libxce/client/c_values.h"

#include <capnp/message.h>
#include <capnp/schema.h>

#include <cstring>

#include "gtest/gtest.h"
#include "model/wire/codec.h"

namespace xce::client {
namespace {

TEST(CValues, NothingIsNullThatComesOut) {
  Arena arena;
  const xce_job_t job = job_to_c({}, &arena);
  for (const char* text : {job.spec.name, job.spec.user, job.spec.comment, job.reason, job.indices,
                           job.stdout_file, static_cast<const char*>(job.spec.script)})
    EXPECT_STREQ(text, "");
  EXPECT_EQ(job.tasks, 1u);
}

TEST(CValues, EnumerationsOfANewerPeerAreBounded) {
  capnp::MallocMessageBuilder message;
  auto job = message.initRoot<wire::Job>();
  job.setState(static_cast<wire::JobState>(77));
  job.setDesired(static_cast<wire::Desired>(77));
  EXPECT_THROW(wire::read_job(job.asReader()), wire::CodecError);
  const wire::NewerPeer newer;
  EXPECT_EQ(wire::read_job(job.asReader()).state, JobState::kLost);
  EXPECT_EQ(wire::read_job(job.asReader()).desired, Desired::kKill);
}

// A C struct that is older than most fields of its model value.
struct OldQueue {
  const char* name;
  const char* const* allowed_users;
  size_t nallowed_users;
};

TEST(CValues, FieldsThatTheCStructLacksAreSkipped) {
  Queue queue;
  queue.name = "night";
  queue.allowed_users = {"ann"};
  queue.allowed_groups = {"lab"};
  queue.open = false;
  Arena arena;
  OldQueue old = {};
  to_c(queue, &old, &arena);
  const auto back = value_from_c<Queue>(old);
  EXPECT_EQ(back.name, "night");
  EXPECT_EQ(back.allowed_users, queue.allowed_users);
  EXPECT_TRUE(back.allowed_groups.empty());
  EXPECT_TRUE(back.open);  // the model's default, not zero
}

// Compiled programs index tables by state, so to_c must map a new state to one that they know.
TEST(CValues, StructsHoldOnlyTheStatesOfRelease03) {
  Arena arena;
  for (int i = 0; i < kJobStates; ++i) {
    Job job;
    job.state = static_cast<JobState>(i);
    EXPECT_LE(job_to_c(job, &arena).state, XCE_JOB_LOST) << name_of(job.state);
  }
  for (const auto value : capnp::Schema::from<wire::HostState>().getEnumerants()) {
    Host host;
    host.state = static_cast<HostState>(value.getOrdinal());
    xce_host_t c = {};
    to_c(host, &c, &arena);
    EXPECT_LE(c.state, XCE_HOST_GONE) << name_of(host.state);
  }
}

TEST(Arena, HoldsSmallAndLargeAlignedAndZeroed) {
  Arena arena;
  for (size_t n : {1, 100, 5000, 100000, 3}) {
    auto* p = arena.array<uint64_t>(n);
    EXPECT_EQ(reinterpret_cast<uintptr_t>(p) % alignof(std::max_align_t), 0u);
    for (size_t i = 0; i < n; ++i) {
      ASSERT_EQ(p[i], 0u);
      p[i] = ~uint64_t{0};
    }
  }
  EXPECT_NE(arena.array<char>(0), nullptr);
  free_result(nullptr);
  free_result(new_result<xce_host_t>(0).items);
}

TEST(Errors, EveryStatusHasANameAndWords) {
  for (int status = E_XCE_BASE + 1; status <= E_XCE_LAST; ++status) {
    EXPECT_EQ(std::strncmp(xce_errname(-status), "E_XCE_", 6), 0) << status;
    EXPECT_STRNE(xce_strerror(status), "unknown error");
    EXPECT_STREQ(xce_strerror(status), xce_strerror(-status));
  }
  EXPECT_STREQ(xce_errname(-111), "ECONNREFUSED");
  EXPECT_STREQ(xce_errname(999999), "E_UNKNOWN");
  EXPECT_TRUE(xce_is_retriable(-E_XCE_NOT_READY));
  EXPECT_FALSE(xce_is_retriable(-E_XCE_INVALID));
}

}  // namespace
}  // namespace xce::client
