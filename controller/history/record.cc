#include "controller/history/record.h"

#include <capnp/message.h>

#include <algorithm>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/tags/tags.h"
#include "model/types/packed_step.h"
#include "model/wire/codec.h"

namespace xce::history {
namespace {

bool differs(const std::string& wanted, capnp::Text::Reader has) {
  return !wanted.empty() && std::string_view(has.begin(), has.size()) != wanted;
}

// Whether it is worth reading the whole job: the criteria that most rows fail.
bool may_match(wire::Job::Reader job, const JobFilter& filter) {
  if (filter.states != 0 && (filter.states & (1u << static_cast<unsigned>(job.getState()))) == 0)
    return false;
  if (filter.since_ms != 0 && job.getEndMs() < filter.since_ms) return false;
  if (filter.until_ms != 0 && job.getEndMs() >= filter.until_ms) return false;
  if (filter.array_id != 0 && job.getArrayId() != filter.array_id) return false;
  const auto spec = job.getSpec();
  if (differs(filter.user, spec.getUser()) || differs(filter.queue, spec.getQueue()) ||
      differs(filter.name, spec.getName()) || differs(filter.account, spec.getAccount()))
    return false;
  if (filter.steps != Steps::kAll &&
      (filter.steps == Steps::kOnly) != (spec.getStep().getJobId() != 0))
    return false;
  if (filter.host.empty()) return true;
  for (const auto alloc : job.getAllocs())
    if (!differs(filter.host, alloc.getHost())) return true;
  return false;
}

std::string with_index(Index departed, const BodyHash* body, const std::string& message) {
  std::string out(reinterpret_cast<const char*>(&departed), sizeof departed);
  if (body != nullptr) out.append(reinterpret_cast<const char*>(body), sizeof *body);
  return out + message;
}

// Calls `take` with the message behind the first `head` bytes. DataLoss: there is none.
template <typename Take>
absl::Status read(std::string_view record, size_t head, const Take& take) {
  try {
    wire::read_message(record.substr(std::min(head, record.size())), take);
  } catch (const wire::CodecError& error) {
    return absl::DataLossError(absl::StrCat("invalid history record: ", error.what()));
  }
  return absl::OkStatus();
}

}  // namespace

std::shared_ptr<const Step> wide_step_of(const Job& job) {
  constexpr size_t kManyHosts = 16;
  const Step* const step = job.spec.step.get();
  const bool wide = step != nullptr && job_hosts_of(*step) >= kManyHosts && job.spec.body != nullptr;
  return wide ? job.spec.step : nullptr;
}

std::string encode_body(Index departed, const JobBody& body,
                        std::shared_ptr<const Step> wide_step) {
  capnp::MallocMessageBuilder message;
  JobSpec spec;
  spec.step = std::move(wide_step);
  spec.body = std::shared_ptr<const JobBody>(&body, [](const JobBody*) {});  // only for the call
  wire::write_spec(spec, wire::Detail::kFull, message.initRoot<wire::JobSpec>());
  return with_index(departed, nullptr, wire::flatten(message));
}

BodyHash hash_of_body(std::string_view body_record) {
  return hash128(body_record.substr(sizeof(Index)));
}

std::string encode_record(Index departed, const Job& job, const BodyHash& body) {
  Job bare = job;
  bare.spec.body = nullptr;
  if (const auto step = wide_step_of(job)) {
    Step kept{step->job, {}, step->attempt, step->array_id, step->array_index, step->number};
    kept.skipped_ids = step->skipped_ids;
    bare.spec.step = std::make_shared<const Step>(std::move(kept));
  }
  return with_index(departed, &body, wire::encode_job(bare));
}

Index departed_of(std::string_view record) {
  Index departed = 0;
  if (record.size() < sizeof departed) return 0;
  std::memcpy(&departed, record.data(), sizeof departed);
  return departed;
}

BodyHash body_of(std::string_view record) {
  BodyHash body;
  if (record.size() >= sizeof(Index) + sizeof body)
    std::memcpy(&body, record.data() + sizeof(Index), sizeof body);
  return body;
}

std::optional<TimeBounds> times_of(std::string_view record) {
  std::optional<TimeBounds> times;
  read(record, sizeof(Index) + sizeof(BodyHash), [&](capnp::MessageReader& message) {
    const auto job = message.getRoot<wire::Job>();
    times = TimeBounds::of(job.getSubmitMs(), job.getEndMs());
  }).IgnoreError();
  return times;
}

uint32_t tasks_of(std::string_view record) {
  uint32_t tasks = 1;
  read(record, sizeof(Index) + sizeof(BodyHash), [&](capnp::MessageReader& message) {
    tasks = std::max(tasks, message.getRoot<wire::Job>().getTasks());
  }).IgnoreError();
  return tasks;
}

std::vector<std::string> search_terms_in(std::string_view record) {
  std::vector<std::string> terms;
  read(record, sizeof(Index) + sizeof(BodyHash), [&](capnp::MessageReader& message) {
    const auto spec = message.getRoot<wire::Job>().getSpec();
    if (spec.getOptions().hasTags()) terms = search_terms_of(wire::read_spec(spec));
  }).IgnoreError();
  return terms;
}

absl::StatusOr<std::optional<Job>> read_if(std::string_view record, const JobFilter& filter) {
  std::optional<Job> job;
  const absl::Status status =
      read(record, sizeof(Index) + sizeof(BodyHash), [&](capnp::MessageReader& message) {
        const auto root = message.getRoot<wire::Job>();
        if (may_match(root, filter)) job = wire::read_job(root);
      });
  if (!status.ok()) return status;
  if (job) job->spec.body = nullptr;
  return job;
}

absl::StatusOr<std::shared_ptr<const JobBody>> read_body(std::string_view body_record,
                                                         std::shared_ptr<const Step>* wide_step) {
  std::shared_ptr<const JobBody> body;
  const absl::Status status = read(body_record, sizeof(Index), [&](capnp::MessageReader& message) {
    const JobSpec spec = wire::read_spec(message.getRoot<wire::JobSpec>());
    body = spec.body;
    if (wide_step != nullptr) *wide_step = spec.step;
  });
  if (!status.ok()) return status;
  return body;
}

}  // namespace xce::history
