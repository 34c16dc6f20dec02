// encoded_bytes against what the codec writes, for random values of every field of the schema.
#include "model/types/size.h"

#include <capnp/message.h>
#include <gtest/gtest.h>

#include "model/wire/by_fields.h"
#include "model/wire/testing/fill.h"

namespace xce::wire {
namespace {

constexpr size_t kRootBytes = 8;

template <typename Struct, typename Write>
size_t written_bytes(Write write) {
  capnp::MallocMessageBuilder message;
  write(message.initRoot<Struct>());
  return message.sizeInWords() * 8 - kRootBytes;
}

// Never fewer; and not many more, or limits would refuse what is allowed.
void expect_fits(size_t told, size_t written, const char* what) {
  EXPECT_GE(told, written) << what;
  EXPECT_LE(told, written + written / 2 + 512) << what;
}

class Sizes : public testing::TestWithParam<uint64_t> {};

TEST_P(Sizes, OfCommands) {
  Filler filler(GetParam(), 40, 300);
  capnp::MallocMessageBuilder message;
  auto from = message.initRoot<Op>();
  filler.fill(from);
  xce::Entry one;
  xce::Command command;
  try {
    command.op = read_op(from.asReader());
  } catch (const CodecError&) {
    return;  // out of bounds: refused at the door
  }
  command.who.user = "somebody";
  command.who.groups = {"users", "a much longer name of a group"};
  const size_t told = encoded_bytes(command);
  one.commands.push_back(std::move(command));
  expect_fits(told + 64, encode_entry(one).size(), "command");
}

TEST_P(Sizes, OfJobs) {
  Filler filler(GetParam(), 40, 300);
  capnp::MallocMessageBuilder message;
  auto from = message.initRoot<Job>();
  filler.fill(from);
  if (from.getTasks() == 0) from.setTasks(1);
  const xce::Job job = read_job(from.asReader());
  for (const Detail detail : {Detail::kSummary, Detail::kFull})
    expect_fits(encoded_bytes(job, detail == Detail::kFull),
                written_bytes<Job>([&](Job::Builder to) { write_job(job, detail, to); }), "job");
}

TEST_P(Sizes, OfEvents) {
  Filler filler(GetParam(), 40, 300);
  capnp::MallocMessageBuilder message;
  auto from = message.initRoot<Host>();
  filler.fill(from);
  const xce::Host host = read<xce::Host>(from.asReader());
  expect_fits(encoded_bytes(xce::Event(host), false),
              written_bytes<wire::Event>([&](auto to) { write_event(host, Detail::kSummary, to); }),
              "host");
  auto queue_from = message.initRoot<Queue>();
  filler.fill(queue_from);
  const xce::Queue queue = read<xce::Queue>(queue_from.asReader());
  expect_fits(encoded_bytes(xce::Event(queue), false), written_bytes<wire::Event>([&](auto to) {
                write_event(queue, Detail::kSummary, to);
              }),
              "queue");
  auto reservation_from = message.initRoot<Reservation>();
  filler.fill(reservation_from);
  const xce::Reservation reservation = read<xce::Reservation>(reservation_from.asReader());
  expect_fits(
      encoded_bytes(xce::Event(reservation), false),
      written_bytes<wire::Event>([&](auto to) { write_event(reservation, Detail::kSummary, to); }),
      "reservation");
}

// A coordinator's records have a size limit, about which controllers of 0.6 and 0.7 must agree.
TEST(SizeOfAPolicy, IsAsInRelease06WithoutNewerSettings) {
  EXPECT_EQ(encoded_bytes(xce::Policy()), 864U);  // computed by that release
}

INSTANTIATE_TEST_SUITE_P(Seeds, Sizes, testing::Range<uint64_t>(0, 300));

}  // namespace
}  // namespace xce::wire
