#include "controller/service/admin/describe_entry.h"

#include <algorithm>
#include <variant>

#include "absl/strings/str_cat.h"
#include "model/types/command.h"
#include "model/types/size.h"
#include "model/wire/codec.h"

namespace xce::service {
namespace {

struct Words {
  std::string operator()(std::monostate) const { return "a request for nothing"; }
  std::string operator()(const Join& op) const {
    return absl::StrCat("a ", name_of(op.role), " that joins");
  }
  std::string operator()(const JobSpec& op) const {
    return absl::StrCat("the submission of job '", op.name.substr(0, 64), "'");
  }
  std::string operator()(const JobControl& op) const {
    return absl::StrCat("a request to kill, hold or modify ", op.ids.size(), " jobs");
  }
  std::string operator()(const QueueControl& op) const {
    return absl::StrCat("a change of queue '", op.queue.name.substr(0, 64), "'");
  }
  std::string operator()(const HostControl&) const { return "a change of a host"; }
  std::string operator()(const Dispatches&) const { return "a set of scheduling decisions"; }
  std::string operator()(const PendReasons&) const {
    return "an update of the reasons why jobs are pending";
  }
  std::string operator()(const Notify&) const { return "reports of a worker"; }
  std::string operator()(const UpdateResvals&) const { return "a host's resources"; }
  std::string operator()(const Tick&) const { return "the time"; }
  std::string operator()(const HostLost&) const { return "a silent host"; }
  std::string operator()(const ReservationControl&) const { return "a change of a reservation"; }
  std::string operator()(const PolicyControl&) const {
    return "a change to an account, a QOS, a license, a pool or the topology";
  }
  std::string operator()(const LimitControl&) const { return "a change of limits"; }
  std::string operator()(const ConfigChange&) const { return "a change of the configuration"; }
  std::string operator()(const PoolControl&) const { return "a change of the hosts of pools"; }
  std::string operator()(const LedgerCorrection&) const { return "a correction of the ledger"; }
  std::string operator()(const TokenControl&) const { return "a change of tokens"; }
  std::string operator()(const ServiceControl&) const { return "a change of a service"; }
  std::string operator()(const CertificateControl&) const { return "a record of certificates"; }
};

std::string sender_of(const Identity& who) {
  return who.user.empty() ? absl::StrCat(name_of(who.role), " ", who.name)
                          : absl::StrCat("user ", who.user, ", uid ", who.uid);
}

}  // namespace

std::string describe_entry(std::string_view bytes) {
  Entry entry;
  try {
    entry = wire::decode_entry(bytes);
  } catch (const wire::CodecError& error) {
    return absl::StrCat(bytes.size(), " bytes that cannot be read: ", error.what());
  }
  std::string out = absl::StrCat(entry.commands.size(), " requests, ", bytes.size(), " bytes");
  const auto largest = std::max_element(
      entry.commands.begin(), entry.commands.end(),
      [](const Command& a, const Command& b) { return encoded_bytes(a) < encoded_bytes(b); });
  if (largest == entry.commands.end()) return out;
  return absl::StrCat(
      entry.commands.size() == 1 ? "" : absl::StrCat(out, ", of which the largest is "),
      std::visit(Words(), largest->op), " by ", sender_of(largest->who), ", ",
      encoded_bytes(*largest), " bytes");
}

}  // namespace xce::service
