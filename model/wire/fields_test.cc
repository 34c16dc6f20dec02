// Every field of the schema survives decoding and encoding: a field that no list of model/types has
// is lost here. What other forms keep of a value: e2e/features/every_field_test.cc.
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "model/wire/by_fields.h"
#include "model/wire/testing/fill.h"

namespace xce::wire {
namespace {

std::string value_of(capnp::DynamicStruct::Reader from, capnp::StructSchema::Field field) {
  return kj::str(from.get(field)).cStr();
}

// Sets each field in turn, and lets `copy` go through the model. What is empty need not come back
// as it was: one value that does is enough.
template <typename Copy>
void expect_every_field(capnp::StructSchema schema, const std::set<std::string>& but,
                        const Copy& copy) {
  capnp::MallocMessageBuilder nothing;
  const auto empty = nothing.initRoot<capnp::DynamicStruct>(schema).asReader();
  for (const auto field : schema.getFields()) {
    const std::string name = field.getProto().getName().cStr();
    bool survives = but.count(name) != 0;
    for (uint64_t seed = 0; seed < 1000 && !survives; ++seed) {
      capnp::MallocMessageBuilder given, copied;
      auto from = given.initRoot<capnp::DynamicStruct>(schema);
      Filler(seed, 3, 10).fill(from, name.c_str());
      auto to = copied.initRoot<capnp::DynamicStruct>(schema);
      copy(from.asReader(), to);
      const std::string value = value_of(from.asReader(), field);
      survives = value != value_of(empty, field) && value_of(to.asReader(), field) == value;
    }
    EXPECT_TRUE(survives) << schema.getShortDisplayName().cStr() << "." << name;
  }
}

template <typename Value, typename Struct>
void expect_listed(const std::set<std::string>& but = {}) {
  expect_every_field(capnp::Schema::from<Struct>(), but, [](auto from, auto to) {
    write_fields(read<Value>(from.template as<Struct>()), to.template as<Struct>());
  });
}

TEST(Fields, OfEachStructAreListed) {
  expect_listed<xce::Host, Host>({"reboot", "attrs", "instanceOfPool"});  // too deep for Filler: see below
  expect_listed<xce::HostReboot, HostReboot>();
  expect_listed<xce::HostLoad, HostLoad>();
  expect_listed<xce::HostAttrs, HostAttrs>();
  expect_listed<xce::Enforcement, Enforcement>();
  expect_listed<xce::Hardware, Hardware>();
  expect_listed<xce::GpuDevice, GpuDevice>();
  expect_listed<xce::GpuUsage, GpuUsage>();
  expect_listed<xce::Topology, Topology>();
  expect_listed<xce::Scheduling, Scheduling>();
  expect_listed<xce::Pool, Pool>();
  expect_listed<xce::PoolStatus, PoolStatus>();
  expect_listed<xce::Instance, Instance>();
  expect_listed<xce::Queue, Queue>();
  expect_listed<xce::Reservation, Reservation>();
  expect_listed<xce::User, User>();
  expect_listed<xce::LimitUse, LimitUse>();
  expect_listed<xce::Limits, Limits>();
  expect_listed<xce::HelloReply, HelloReply>({"members"});  // of which it has the addresses
  expect_listed<xce::Joined, Joined>();
  expect_listed<xce::Submitted, Submitted>();
  expect_listed<xce::ClusterConf, ClusterConf>();
  expect_listed<xce::ClusterStatus, ClusterStatus>({"compatibility", "baseRelease"});  // reserved
  expect_listed<xce::BackupPart, BackupPart>();
  expect_listed<xce::OutputChunk, LogChunk>();
  expect_listed<xce::OutputQuery, LogQuery>();
  expect_listed<xce::Report, Report>();
  expect_listed<xce::JobFilter, JobFilter>();
  expect_listed<xce::Policy, Policy>({"pool", "association", "qos"});  // too deep for Filler
  expect_listed<xce::Association, Association>();
  expect_listed<xce::Qos, Qos>();
  expect_listed<xce::JobOptions, JobOptions>({"parts"});  // too deep for Filler: the next, and below
  expect_listed<xce::JobPart, JobPart>();
  // All options at once are too much for chance.
  expect_every_field(capnp::Schema::from<JobSpec>(), {"options"}, [](auto from, auto to) {
    write_spec(read_spec(from.template as<JobSpec>()), Detail::kFull, to.template as<JobSpec>());
  });
}

TEST(Fields, OfEachWriteAreListed) {
  expect_listed<xce::Join, Join>({"unknown", "host"});  // reserved; too deep: see below
  expect_listed<xce::JobControl, JobCtrl>({"modify", "archived"});  // with a mask only; see below
  expect_listed<xce::QueueControl, QueueCtrl>();
  expect_listed<xce::HostControl, HostCtrl>();
  expect_listed<xce::ReservationControl, ReservationCtrl>();
  expect_listed<xce::LimitControl, LimitCtrl>();
  expect_listed<xce::PolicyControl, PolicyCtrl>({"policy"});  // too deep for Filler: see below
  expect_listed<xce::Dispatches, Dispatches>({"items"});  // too deep for Filler: the next one
  expect_listed<xce::Dispatch, Dispatch>();
  expect_listed<xce::PoolControl, PoolCtrl>({"items"});  // too deep for Filler: see below
  expect_listed<xce::LedgerCorrection, LedgerCorrection>();
  expect_listed<xce::TokenControl, TokenCtrl>();
  expect_listed<xce::ServiceControl, ServiceCtrl>();
  expect_listed<xce::ServiceRecord, ServiceRecord>();
  expect_listed<xce::ServiceReplica, ServiceReplica>();
  expect_listed<xce::CertificateControl, CertificateCtrl>();
  expect_listed<xce::UsageChange, UsageChange>();
  expect_listed<xce::InstanceChange, InstanceChange>();
  expect_listed<xce::PendReasons, PendReasons>();
  expect_listed<xce::Notify, Notify>();
  expect_listed<xce::EstimateList, Estimates>();
  expect_listed<xce::MemberControl, MemberCtrl>();
}

TEST(Fields, OfARequeuesArchivedJobsSurviveWithTheirBodies) {
  capnp::MallocMessageBuilder given, copied;
  auto job = given.initRoot<JobCtrl>().initArchived(1)[0];
  job.setId(7);
  job.initSpec().initArgs(1).set(0, "true");
  write_control(read_control(given.getRoot<JobCtrl>().asReader()), copied.initRoot<JobCtrl>());
  const xce::Job copy = read_control(copied.getRoot<JobCtrl>().asReader()).archived.at(0);
  EXPECT_EQ(copy.id, 7U);
  EXPECT_EQ(copy.spec.body->args, std::vector<std::string>{"true"});
}

TEST(Fields, OfAHostsDevicesSurviveAtEveryDepth) {
  capnp::MallocMessageBuilder given, joined, listed;
  auto from = given.initRoot<Join>();
  from.initHost().initHardware().initGpus(1)[0].initPeers(1).set(0, 3);
  from.getHost().initGres(1)[0].initDevices(1)[0].setUuid("GPU-1");
  const auto join = read<xce::Join>(from.asReader());
  xce::Host host;
  host.attrs = join.host;
  write_fields(join, joined.initRoot<Join>());
  write_fields(host, listed.initRoot<Host>());
  for (const xce::HostAttrs& attrs : {read<xce::Join>(joined.getRoot<Join>().asReader()).host,
                                      read<xce::Host>(listed.getRoot<Host>().asReader()).attrs}) {
    EXPECT_EQ(attrs.hardware->gpus.at(0).peers, std::vector{3U});
    EXPECT_EQ(attrs.gres.at(0).devices.get().at(0).uuid, "GPU-1");
  }
}

TEST(Fields, OfAnInstanceSurviveAtEveryDepth) {
  capnp::MallocMessageBuilder host, control, copied_host, copied_control;
  auto instance = host.initRoot<Host>().initInstanceOfPool();
  instance.setPhase(InstancePhase::RUNNING);
  instance.initPlannedShare(1)[0].initGres(1)[0].setCount(4);
  control.initRoot<PoolCtrl>().initItems(1)[0].initPlannedShare(1)[0].initGres(1)[0].setCount(5);
  write_fields(read<xce::Host>(host.getRoot<Host>().asReader()), copied_host.initRoot<Host>());
  write_fields(read<xce::PoolControl>(control.getRoot<PoolCtrl>().asReader()),
               copied_control.initRoot<PoolCtrl>());
  const auto count_in = [](auto of) { return of.getPlannedShare()[0].getGres()[0].getCount(); };
  EXPECT_EQ(count_in(copied_host.getRoot<Host>().getInstanceOfPool()), 4U);
  EXPECT_EQ(count_in(copied_control.getRoot<PoolCtrl>().getItems()[0]), 5U);
}

TEST(Fields, OfAJobsPartsSurviveAtEveryDepth) {
  capnp::MallocMessageBuilder given, copied;
  auto from = given.initRoot<JobOptions>();
  from.initParts(2)[1].initTaskGres(1)[0].setCount(4);
  auto to = copied.initRoot<JobOptions>();
  write_fields(read<xce::JobOptions>(from.asReader()), to);
  const auto parts = read<xce::JobOptions>(to.asReader()).parts;
  ASSERT_EQ(parts.size(), 2U);
  EXPECT_EQ(parts[1].task_gres.at(0).count, 4U);
}

TEST(Fields, OfThePolicyInAWriteSurviveAtEveryDepth) {
  capnp::MallocMessageBuilder given, copied;
  auto from = given.initRoot<PolicyCtrl>();
  from.initPolicy().setModifyIndex(7);
  auto account = from.getPolicy().initAssociation();
  account.setAccount("lab");
  account.initQuota().setMaxCpus(8);
  account.initBudgets(1)[0].setMinutes(60);
  from.getPolicy().initPool().setName("gpu");
  from.getPolicy().getPool().initGres(1)[0].setCount(4);
  auto to = copied.initRoot<PolicyCtrl>();
  write_fields(read<xce::PolicyControl>(from.asReader()), to);
  const auto policy = to.asReader().getPolicy();
  EXPECT_EQ(policy.getModifyIndex(), 7u);
  EXPECT_STREQ(policy.getPool().getName().cStr(), "gpu");
  ASSERT_EQ(policy.getPool().getGres().size(), 1U);
  EXPECT_EQ(policy.getPool().getGres()[0].getCount(), 4U);
  EXPECT_STREQ(policy.getAssociation().getAccount().cStr(), "lab");
  EXPECT_EQ(policy.getAssociation().getQuota().getMaxCpus(), 8u);
  ASSERT_EQ(policy.getAssociation().getBudgets().size(), 1u);
  EXPECT_EQ(policy.getAssociation().getBudgets()[0].getMinutes(), 60u);
}

TEST(EntryTimes, AreLimitedToWhatAClockCanShow) {
  xce::Entry entry;
  entry.time_ms = INT64_MAX;
  entry.clock_offset_ms = INT64_MIN;
  entry.serving_since_ms = kLastClockMs + 1;
  const xce::Entry decoded = decode_entry(encode_entry(entry));
  EXPECT_EQ(decoded.time_ms, kLastClockMs);
  EXPECT_EQ(decoded.clock_offset_ms, -kLastClockMs);
  EXPECT_EQ(decoded.serving_since_ms, kLastClockMs);
}

}  // namespace
}  // namespace xce::wire
