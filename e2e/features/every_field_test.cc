// Every field of the schema, set in turn, comes through every form that its value takes on its way: a
// field that was forgotten somewhere fails by name. See docs/internals/extending.md.
#include <capnp/dynamic.h>
#include <capnp/message.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/history/record.h"
#include "controller/saved_state/state_codec.h"
#include "libxce/client/c_values.h"
#include "libxce/client/operations.h"
#include "model/json/json.h"
#include "model/wire/by_fields.h"
#include "model/wire/since.h"
#include "model/wire/testing/fill.h"
#include "worker/common/job_files.h"

namespace xce {
namespace {

using Names = std::set<std::string>;

// The C structs have the fields of release 0.3. C programs access newer ones by their JSON names.
constexpr ClusterVersion kCStructsVersion = 3;

// ---- forms --------------------------------------------------------------------------------------

void put(const Job& job, state::StateBuilder* to) { to->job(job, false); }
void put(const Host& host, state::StateBuilder* to) { to->host(host, false, 0); }
void put(const Queue& queue, state::StateBuilder* to) { to->queue(queue); }
void put(const Policy& policy, state::StateBuilder* to) { to->policy(policy); }
void put(const Reservation& reservation, state::StateBuilder* to) { to->reservation(reservation); }

// A replicated state that has only this.
template <typename Value>
std::unique_ptr<state::State> state_of(const Value& value) {
  state::StateBuilder builder;
  state::SavedTotals totals;
  totals.next_job = ~JobId{0};
  builder.totals(totals);
  put(value, &builder);
  return std::move(builder.finish()).value();
}

template <typename Value>
std::unique_ptr<state::State> through_a_snapshot(const Value& value) {
  std::string bytes;
  service::save_state(*state_of(value), [&](std::string_view more) {
    bytes.append(more);
    return true;
  });
  size_t at = 0;
  return service::load_state([&](char* to, size_t n) {
           n = bytes.copy(to, n, at);
           at += n;
           return n;
         })
      .value();
}

Job through_a_log_entry(const Job& job) {
  Entry entry;
  entry.commands.resize(1);
  entry.commands[0].op = job.spec;
  Job out = job;
  out.spec = std::get<JobSpec>(wire::decode_entry(wire::encode_entry(entry)).commands[0].op);
  return out;
}

Job through_the_history(const Job& job) {
  const std::string body = history::encode_body(1, *job.spec.body);
  const std::string record = history::encode_record(1, job, history::hash_of_body(body));
  Job out = **history::read_if(record, {});
  out.spec.body = *history::read_body(body);
  return out;
}

// Script, arguments and environment are the worker's to prepare.
Job through_the_shepherds_file(const Job& job) {
  worker::ShepherdSpec from, to;
  from.job = job;
  worker::decode_spec(worker::encode_spec(from), &to);
  return to.job;
}

Job through_c(const Job& job) {
  client::Arena arena;
  const xce_job_t c = client::job_to_c(job, &arena);
  Job out = client::value_from_c<Job>(c);
  out.spec = client::spec_from_c(c.spec);
  out.tasks = c.tasks;
  out.indices = job.indices;  // C has them in words
  return out;
}

struct Form {
  const char* name;
  Job (*follow)(const Job& job);
  Names without;  // fields that it leaves out on purpose
  ClusterVersion version = own_version();  // it leaves out newer fields, too
};
const Form kForms[] = {
    {"a message", [](const Job& job) { return wire::decode_job(wire::encode_job(job)); }, {}},
    {"a log entry", through_a_log_entry, {}},
    {"a snapshot",
     [](const Job& job) { return *through_a_snapshot(job)->job(job.id); },
     {"spec.array"}},  // became tasks
    {"the history", through_the_history, {}},
    {"the shepherd's file", through_the_shepherds_file, {}},
    {"the structs of C", through_c, {}, kCStructsVersion},
};

// ---- jobs ---------------------------------------------------------------------------------------

struct Field {
  std::string name;
  ClusterVersion since;                                        // 0: it was always there
  std::function<void(wire::Job::Builder, uint64_t seed)> set;  // to a value that the seed chooses
};

ClusterVersion since_of(capnp::StructSchema::Field field) {
  return version_of(wire::since(field.getProto().getAnnotations()) + ".0");
}

std::vector<Field> fields_of_a_job() {
  std::vector<Field> fields;
  for (const auto field : capnp::Schema::from<wire::Job>().getFields()) {
    const std::string name = field.getProto().getName().cStr();
    if (name == "spec" || name == "id") continue;
    fields.push_back({name, since_of(field), [name](wire::Job::Builder job, uint64_t seed) {
                        if (name != "tasks" && name != "indices")
                          return wire::Filler(seed, 3, 10).fill(job, name.c_str());
                        job.setTasks(static_cast<uint32_t>(seed) + 2);
                        auto range = job.initIndices(1)[0];
                        range.setFirst(7);
                        range.setCount(job.getTasks());
                        range.setStep(1);
                      }});
  }
  for (const auto field : capnp::Schema::from<wire::JobSpec>().getFields()) {
    const std::string name = field.getProto().getName().cStr();
    fields.push_back(
        {"spec." + name, since_of(field), [name](wire::Job::Builder job, uint64_t seed) {
           wire::Filler(seed, 3, 10).fill(job.getSpec(), name.c_str());
         }});
  }
  return fields;
}

// A job with little but what each one has that ran. It is a task, or its index would mean nothing.
void start_plain(wire::Job::Builder job) {
  job.setId(5);
  job.setTasks(1);
  job.setArrayId(3);
  job.setState(wire::JobState::COMPLETED);
  job.setStartMs(1);
  job.initSpec().setCpus(1);
  job.getSpec().setNodes(1);
}
Job plain_job() {
  capnp::MallocMessageBuilder message;
  start_plain(message.initRoot<wire::Job>());
  return wire::read_job(message.getRoot<wire::Job>().asReader());
}

// Expects of each field that some value of it makes `check` true.
void expect_of_each(const std::string& what, const Names& but,
                    const std::function<bool(const Job& job)>& check,
                    ClusterVersion version = own_version()) {
  for (const Field& field : fields_of_a_job()) {
    if (but.count(field.name) != 0 || field.since > version) continue;
    bool good = false;
    for (uint64_t seed = 0; seed < 50 && !good; ++seed) {
      capnp::MallocMessageBuilder message;
      auto job = message.initRoot<wire::Job>();
      start_plain(job);
      field.set(job, seed);
      wire::clear_newer(job, version);
      good = check(wire::read_job(job.asReader()));
    }
    EXPECT_TRUE(good) << field.name << " is lost in " << what;
  }
}

TEST(EveryFieldOfAJob, ComesThroughEveryForm) {
  const std::string plain = wire::encode_job(plain_job());
  for (const Form& form : kForms)
    expect_of_each(
        form.name, form.without,
        [&](const Job& job) {
          const std::string given = wire::encode_job(job);
          return given != plain && wire::encode_job(form.follow(job)) == given;
        },
        form.version);
}

TEST(EveryFieldOfAJob, IsInTheFingerprint) {
  const std::string plain = state_of(plain_job())->fingerprint();
  // A replica that applied an entry under an earlier release has no code.
  expect_of_each("the fingerprint", {"reasonCode"},
                 [&](const Job& job) { return state_of(job)->fingerprint() != plain; });
}

TEST(EveryFieldOfAJob, TellsOneSubmissionFromAnother) {
  Names but = {"spec.submitKey", "spec.bodyHash"};
  for (const Field& field : fields_of_a_job())
    if (field.name.rfind("spec.", 0) != 0) but.insert(field.name);
  const uint64_t plain = client::body_hash(plain_job().spec);
  expect_of_each("the hash of a submission", but,
                 [&](const Job& job) { return client::body_hash(job.spec) != plain; });
}

TEST(EveryFieldOfAJob, IsInItsJson) {
  const Json plain = json_of(plain_job(), true);
  // The array became tasks. The others are for the daemons and for Slurm's commands.
  expect_of_each("JSON",
                 {"spec.array", "spec.bodyHash", "version", "compatibility", "slurmRules",
                  "behindOthers", "keptMeanings", "byVerdict", "restores", "ownArrayId"},
                 [&](const Job& job) { return json_of(job, true) != plain; });
}

// ---- hosts, queues, reservations and policies ---------------------------------------------------

// counted: fields that a state makes anew from its jobs.
template <typename Struct, typename C, typename Value, typename Find>
void expect_every_field(const Names& counted, const Value& plain, const Find& find) {
  const auto bytes_of = [](const Value& value) { return wire::encode<Struct>(value); };
  for (const auto field : capnp::Schema::from<Struct>().getFields()) {
    const std::string name = field.getProto().getName().cStr();
    bool read = false, saved = counted.count(name) != 0, in_c = false;
    bool told = saved || name == "drainReasonCode";  // as for a job's reasonCode
    for (uint64_t seed = 0; seed < 50 && !(read && saved && told && in_c); ++seed) {
      capnp::MallocMessageBuilder message;
      auto from = message.initRoot<Struct>();
      wire::Filler(seed, 3, 10).fill(from, name.c_str());
      const auto value = wire::read<Value>(from.asReader());
      const std::string given = bytes_of(value);
      if (given == bytes_of(plain)) continue;
      read = true;
      saved = saved || bytes_of(find(*through_a_snapshot(value))) == given;
      told = told || state_of(value)->fingerprint() != state_of(plain)->fingerprint();
      client::Arena arena;
      C c = C();
      wire::clear_newer(from, kCStructsVersion);
      const auto older = wire::read<Value>(from.asReader());
      client::to_c(older, &c, &arena);
      in_c = in_c || bytes_of(client::value_from_c<Value>(c)) == bytes_of(older);
    }
    EXPECT_TRUE(read) << name << " is lost in a message";
    EXPECT_TRUE(saved) << name << " is lost in a snapshot";
    EXPECT_TRUE(told) << name << " is lost in the fingerprint";
    EXPECT_TRUE(in_c) << name << " is lost in the struct of C";
  }
}

TEST(EveryField, OfAHostComesThroughEveryForm) {
  expect_every_field<wire::Host, xce_host_t>(
      {}, Host(), [](const state::State& state) { return state.hosts().begin()->second; });
}
TEST(EveryField, OfAQueueComesThroughEveryForm) {
  capnp::MallocMessageBuilder message;
  expect_every_field<wire::Queue, xce_queue_t>(
      {"pending", "running"}, wire::read<Queue>(message.initRoot<wire::Queue>().asReader()),
      [](const state::State& state) { return state.queues().begin()->second; });
}
TEST(EveryField, OfAReservationComesThroughEveryForm) {
  expect_every_field<wire::Reservation, xce_reservation_t>(
      {}, Reservation(),
      [](const state::State& state) { return state.reservations().begin()->second; });
}

TEST(EveryField, OfAPolicyComesThroughEveryForm) {
  expect_every_field<wire::Policy, xce_policy_t>(
      {"license"},  // how many are in use is counted
      Policy(), [](const state::State& state) { return state.policies().begin()->second; });
}

}  // namespace
}  // namespace xce
