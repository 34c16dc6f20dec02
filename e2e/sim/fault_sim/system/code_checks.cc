#include "e2e/sim/fault_sim/system/code_checks.h"

#include <capnp/serialize.h>

#include <variant>

#include "model/codes/code.h"
#include "model/wire/codec.h"

namespace xce::sim {
namespace {

size_t wanted_arguments(const CodeRow& row, const CodedText& value) {
  const std::vector<std::string_view> names = argument_names(row);
  const bool lacks_optional =
      !names.empty() && names.back() == "oversized" && argument_of(value, "oversized").empty();
  return names.size() - (lacks_optional ? 1 : 0);
}

// Returns the value's row, or null if it has none.
const CodeRow* checked_row(Findings& findings, const char* what, const CodedText& value) {
  const CodeRow* const row = find_code(value.code());
  if (row == nullptr) {
    findings.broken(Rule::kCodes, what, " \"", value.text(), "\" has the code '", value.code(),
                    "', which is not in the table");
  } else if (const size_t wanted = wanted_arguments(*row, value);
             value.arguments().size() != wanted) {
    findings.broken(Rule::kCodes, what, " ", value.code(), " has ", value.arguments().size(),
                    " arguments instead of ", wanted);
  }
  return row;
}

}  // namespace

CodedText check_refusal_code(Findings& findings, const Message& message) {
  capnp::FlatArrayMessageReader reader(kj::arrayPtr(
      reinterpret_cast<const capnp::word*>(message.words.data()), message.words.size()));
  const auto root = reader.getRoot<wire::ServerMessage>();
  if (!root.isReply() || root.getReply().getStatus() == 0) return {};
  const auto reply = root.getReply();
  CodedText why = wire::read_coded_text(reply.getMessage(), reply.getMessageCode());
  const CodeRow* const row = checked_row(findings, "the refusal", why);
  if (row != nullptr && row->status != reply.getStatus()) {
    findings.broken(Rule::kCodes, "the refusal ", row->name, " has the status ", reply.getStatus(),
                    " instead of ", row->status);
  }
  return why;
}

void check_reason_codes(Findings& findings, const state::Applied& applied) {
  for (const Event& event : applied.events) {
    const auto* const job = std::get_if<Job>(&event);
    if (job != nullptr && !job->reason.empty()) checked_row(findings, "the reason", job->reason);
    const auto* const host = std::get_if<Host>(&event);
    if (host != nullptr && !host->drain_reason.empty()) {
      checked_row(findings, "the drain reason", host->drain_reason);
    }
    if (host != nullptr && !host->instance_of_pool->reason.empty())
      checked_row(findings, "the instance's reason", host->instance_of_pool->reason);
    const auto* const policy = std::get_if<Policy>(&event);
    if (policy != nullptr && !policy->pool->status.error.empty())
      checked_row(findings, "the pool's error", policy->pool->status.error);
  }
}

}  // namespace xce::sim
