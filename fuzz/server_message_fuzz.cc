// What a controller says, as libxce takes it: every kind of push and of answer.
#include <capnp/serialize.h>
#include <kj/exception.h>

#include "fuzz/fuzz.h"
#include "libxce/client/c_values.h"
#include "model/wire/by_fields.h"

namespace {

namespace wire = xce::wire;
using xce::client::Arena;

template <typename List, typename Take>
void each(const List& list, Take take) {
  for (unsigned i = 0; i < list.size() && i < 100000; ++i) take(list[i]);
}

void take_body(wire::Body::Reader body, Arena* arena) {
  if (body.isJobs())
    each(body.getJobs().getJobs(),
         [&](auto job) { xce::client::job_to_c(wire::read_job(job), arena); });
  if (body.isHosts()) each(body.getHosts(), [](auto host) { wire::read<xce::Host>(host); });
  if (body.isQueues()) each(body.getQueues(), [](auto queue) { wire::read<xce::Queue>(queue); });
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::vector<uint64_t> words = xce::fuzz::words(xce::fuzz::view(data, size));
  const wire::NewerPeer newer;
  try {
    capnp::FlatArrayMessageReader reader(
        kj::arrayPtr(reinterpret_cast<const capnp::word*>(words.data()), words.size()),
        wire::reader_options(words.size() * 8));
    const auto message = reader.getRoot<wire::ServerMessage>();
    Arena arena;
    if (message.isPush()) {
      const auto push = message.getPush();
      for (const auto event : push.getEvents())
        xce::client::push_to_c(push.getRevision(), wire::read_push(event, push.getRevision()),
                               &arena);
    } else {
      take_body(message.getReply().getBody(), &arena);
    }
  } catch (const kj::Exception&) {
    return 0;
  } catch (const wire::CodecError&) {
    return 0;
  }
  return 0;
}
