#include "model/wire/redaction.h"

#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <set>
#include <string>

#include "model/codes/worker.h"
#include "model/wire/codec.h"
#include "model/wire/testing/fill.h"

namespace xce {
namespace {

using Names = std::set<std::string>;

std::string name_of(capnp::StructSchema::Field field) {
  return std::string(field.getContainingStruct().getShortDisplayName().cStr()) + "." +
         field.getProto().getName().cStr();
}

void add_public_texts(capnp::StructSchema schema, Names* names) {
  for (const auto field : schema.getFields()) {
    if (!is_public(field)) continue;
    capnp::Type type = field.getType();
    if (type.isList()) type = type.asList().getElementType();
    if (type.isText() || type.isData()) names->insert(name_of(field));
    if (type.isStruct()) add_public_texts(type.asStruct(), names);
  }
}

// The names of the fields that have a value, apart from those that only hold other fields.
void add_set_fields(const capnp::DynamicValue::Reader& value, bool visible, Names* names) {
  if (value.getType() == capnp::DynamicValue::LIST)
    for (const auto item : value.as<capnp::DynamicList>()) add_set_fields(item, visible, names);
  if (value.getType() != capnp::DynamicValue::STRUCT) return;
  const auto part = value.as<capnp::DynamicStruct>();
  for (const auto field : part.getSchema().getFields()) {
    if (!part.has(field, capnp::HasMode::NON_DEFAULT)) continue;
    if (is_public(field) == visible && !field.getType().isStruct()) names->insert(name_of(field));
    if (is_public(field)) add_set_fields(part.get(field), visible, names);
  }
}

Names set_fields(const Job& job, bool visible) {
  capnp::MallocMessageBuilder message;
  wire::write_job(job, wire::Detail::kFull, message.initRoot<wire::Job>());
  Names names;
  add_set_fields(capnp::toDynamic(message.getRoot<wire::Job>().asReader()), visible, &names);
  return names;
}

// Before you add a name here: could a user put a secret into that field? If it is to be public,
// add it to docs/admin/security.md too.
TEST(Redaction, OnlyTheseTextsArePublic) {
  Names names;
  add_public_texts(capnp::Schema::from<wire::Job>(), &names);
  const Names expected = {
      "Alloc.host",
      "Alloc.location",
      "Attempt.hosts",
      "Attempt.lostHost",
      "Attempt.reason",
      "AttemptLog.keptHosts",
      "AttemptLog.lostHost",
      "AttemptLog.outcomeReason",
      "AttemptLog.placedWeights",
      "AvoidedHosts.hosts",
      "Code.arguments",
      "Code.name",
      "DeviceId.pciAddress",
      "DeviceId.uuid",
      "EarlierOutput.host",
      "EarlierOutput.stderrFile",
      "EarlierOutput.stdoutFile",
      "FailedLaunch.host",
      "FailedLaunch.reason",
      "Gres.name",
      "Job.reason",
      "Job.stderrFile",
      "Job.stdoutFile",
      "JobHosts.addresses",
      "JobHosts.cpus",
      "JobHosts.names",
      "JobHosts.tasks",
      "JobOptions.adminComment",
      "JobOptions.calendar",
      "JobOptions.features",
      "JobOptions.mail",
      "JobOptions.preferredFeatures",
      "JobOptions.qos",
      "JobOptions.queues",
      "JobOptions.refusedHosts",
      "JobOptions.reservation",
      "JobOptions.resourceLimits",
      "JobOptions.service",
      "JobOptions.tags",
      "JobOptions.wantedHosts",
      "JobPart.features",
      "JobPart.name",
      "JobPart.queue",
      "JobPart.wantedHosts",
      "JobSpec.account",
      "JobSpec.comment",
      "JobSpec.name",
      "JobSpec.queue",
      "JobSpec.stderrPath",
      "JobSpec.stdinPath",
      "JobSpec.stdoutPath",
      "JobSpec.user",
      "JobSpec.workDir",
      "Step.gpuType",
      "Step.hostAddresses",
      "Step.hosts",
      "Step.packedCounts",
      "Step.packedHosts",
      "Step.partHosts",
      "TaskFailure.host",
  };
  EXPECT_EQ(names, expected);
}

TEST(Redaction, RemovesEveryPrivateFieldAndNoOther) {
  Names removed;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    capnp::MallocMessageBuilder message;
    auto from = message.initRoot<wire::Job>();
    wire::Filler(seed, 3, 10).fill(from);
    from.setTasks(1);
    from.getSpec().getOptions().setHidesContainer(true);  // which the next test covers
    const Job whole = wire::read_job(from.asReader());
    const Names secrets = set_fields(whole, /*visible=*/false);
    Job job = whole;
    remove_private_fields(&job);
    EXPECT_EQ(set_fields(job, /*visible=*/false), Names());
    EXPECT_EQ(set_fields(job, /*visible=*/true), set_fields(whole, /*visible=*/true));
    EXPECT_FALSE(has_private_fields(job));
    EXPECT_EQ(set_fields(whole, /*visible=*/false), secrets) << "copies share their parts";
    removed.insert(secrets.begin(), secrets.end());
  }
  for (const char* name : {"JobSpec.args", "JobOptions.command", "AttemptLog.checkpoint"})
    EXPECT_EQ(removed.count(name), 1U) << name;
}

TEST(Redaction, RemovesPrivateFieldsThatAReasonQuotes) {
  for (const CodedText& reason :
       {code::kContainerStartFailed("n1", "cannot mount SECRET"),
        code::kCommandNotFound("SECRET", "n1"), code::kCommandNotExecutable("SECRET", "n1", "no"),
        code::kInterpreterNotFound("SECRET", "n1"), code::kScriptHasCrlf("SECRET", "n1"),
        code::kInterpreterNotExecutable("SECRET", "n1", "no")}) {
    AttemptLog log;
    log.outcome_reason = log.earlier.emplace_back().reason = reason;
    Job job;
    job.reason = reason;
    job.attempts = log;
    EXPECT_TRUE(has_private_fields(job));
    remove_private_fields(&job);
    EXPECT_FALSE(has_private_fields(job));
    capnp::MallocMessageBuilder message;
    wire::write_job(job, wire::Detail::kFull, message.initRoot<wire::Job>());
    EXPECT_EQ(wire::flatten(message).find("SECRET"), std::string::npos) << reason;
    EXPECT_EQ(job.reason.code(), reason.code());
    EXPECT_NE(job.reason.text().find("host n1"), std::string::npos) << job.reason;
  }
}

TEST(Redaction, KeepsOnlyTheFactThatAJobHasAContainer) {
  for (const std::string image : {"/a.sif", ""}) {
    JobOptions options;
    options.container_image = image;
    options.container_entrypoint = true;  // a public field behind the 64th
    Job job;
    job.spec.options = options;
    remove_private_fields(&job);
    EXPECT_EQ(job.spec.options->container_image, "");
    EXPECT_EQ(job.spec.options->hides_container, !image.empty());
    EXPECT_TRUE(job.spec.options->container_entrypoint);
  }
}

}  // namespace
}  // namespace xce
