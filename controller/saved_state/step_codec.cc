#include "controller/saved_state/step_codec.h"

#include <capnp/serialize-packed.h>
#include <kj/io.h>

#include <utility>

#include "model/schema/snapshot.capnp.h"
#include "model/types/size.h"
#include "model/wire/by_fields.h"

namespace xce::service {
namespace {

constexpr size_t kMaxStepRecordBytes = size_t{4} << 20;  // before packing

}  // namespace

std::string encode_step_hosts(const state::SavedStep& step, size_t* next) {
  std::vector<Job> statuses;  // rows whose common part is blank
  for (size_t bytes = 0; *next < step.hosts.size() && bytes < kMaxStepRecordBytes; ++*next) {
    const auto& [id, status] = step.hosts[*next];
    statuses.push_back(state::row_of(Job(), id - step.common->array_id, *status));
    bytes += encoded_bytes(statuses.back(), false);
  }
  capnp::MallocMessageBuilder message;
  auto list =
      message.initRoot<wire::SavedStepHosts>().initHosts(static_cast<unsigned>(statuses.size()));
  for (unsigned i = 0; i < statuses.size(); ++i) {
    wire::write_fields(statuses[i], list[i].initStatus());
    list[i].setCpus(statuses[i].spec.cpus);
    list[i].setTimeLimitS(statuses[i].spec.time_limit_s);
  }
  kj::VectorOutputStream out;
  capnp::writePackedMessage(out, message);
  return {out.getArray().asChars().begin(), out.getArray().size()};
}

std::vector<Job> decode_step_rows(const Job& common, const std::string& bytes) {
  kj::ArrayInputStream in(kj::arrayPtr(bytes.data(), bytes.size()).asBytes());
  capnp::PackedMessageReader message(in);
  const auto hosts = message.getRoot<wire::SavedStepHosts>().getHosts();
  std::vector<Job> rows;
  rows.reserve(wire::bounded(hosts, wire::kMostItems<Job>, "a step's list of hosts"));
  for (const auto host : hosts) {
    auto status = wire::read<Job>(host.getStatus());
    status.spec.cpus = host.getCpus();
    status.spec.time_limit_s = host.getTimeLimitS();
    const JobId id = common.array_id + status.id;
    rows.push_back(state::row_of(common, id, state::take_status(status)));
  }
  return rows;
}

}  // namespace xce::service
