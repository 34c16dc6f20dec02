#include "libxce/client/audit.h"

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

#include "absl/strings/str_split.h"
#include "common/base/json_parse.h"
#include "libxce/client/ops.h"
#include "model/wire/by_fields.h"

namespace xce::client {
namespace {

int read_audit_pages(xcecli_ctx_t ctx, const AuditQuery& query,
                     const std::function<bool(std::string_view)>& take) {
  std::string after;
  for (bool more = true; more; more = !after.empty()) {
    Operation op;
    op.category = Category::kListedNode;
    op.encode = [&query](wire::Op::Builder to) { wire::write_fields(query, to.initAuditRead()); };
    op.after = after;
    op.accept = guarded([&](wire::Reply::Reader reply) {
      const std::string next = wire::text(reply.getNextAfter());
      if ((!next.empty() && next <= after) || !reply.getBody().isText()) return kWrongAnswer;
      after = take(wire::text(reply.getBody().getText())) ? next : "";
      return 0;
    });
    if (const int rc = ctx->run(&op); rc < 0) return rc;
  }
  return 0;
}

int check_controller_id(xcecli_ctx_t ctx, uint64_t id) {
  uint64_t answering_id = 0;
  Operation op;
  op.category = Category::kListedNode;
  op.encode = [](wire::Op::Builder to) { to.setClusterStatus(); };
  op.accept = guarded([&answering_id](wire::Reply::Reader reply) {
    if (!reply.getBody().isCluster()) return kWrongAnswer;
    answering_id = reply.getBody().getCluster().getNodeId();
    return 0;
  });
  if (const int rc = ctx->run(&op); rc < 0) return rc;
  return answering_id == id ? 0 : -ENXIO;
}

uint64_t number_in(const Json& record, const char* key) {
  const auto found = record.find(key);
  return found != record.end() && found->is_number_unsigned() ? found->get<uint64_t>() : 0;
}

}  // namespace

int search_audit_log(xcecli_ctx_t ctx, uint64_t id, const std::string& host, uint16_t port,
                     const AuditQuery& query, const std::function<bool(std::string_view)>& take) {
  if (ctx == nullptr) return -EINVAL;
  if (host.empty()) return read_audit_pages(ctx, query, take);
  xce_client_config_t config = ctx->config();
  std::fill_n(config.client_id, 2, 0);  // another client
  config.nmasters = 1;
  config.masters[0][host.copy(config.masters[0], sizeof config.masters[0] - 1)] = '\0';
  config.master_ports[0] = port;
  xcecli_ctx_t made = nullptr;
  if (const int rc = xcecli_ctx_init(&made, &config); rc != 0) return rc;
  const std::unique_ptr<xcecli_ctx> own(made);
  return ctx->call_by(own.get(), [&] {
    int rc = own->start();
    if (rc == 0) rc = check_controller_id(own.get(), id);
    return rc == 0 ? read_audit_pages(own.get(), query, take) : rc;
  });
}

bool AuditRecords::add(uint64_t controller, std::string_view lines) {
  for (const absl::string_view line :
       absl::StrSplit(absl::string_view(lines.data(), lines.size()), '\n', absl::SkipEmpty())) {
    add_line(controller, {line.data(), line.size()});
  }
  return bytes_ <= kMaxBytes;
}

void AuditRecords::add_line(uint64_t controller, std::string_view line) {
  Json record = try_parse_json<Json>(line);
  const bool is_valid = record.is_object() && record["time"].is_string();
  if (!is_valid) record = {{"what", "gap"}, {"why", "a line of the audit log is damaged"}};
  const bool is_replicated = record.contains("command");
  if (!is_replicated) record["controller"] = controller;
  if (!record.contains("result")) {
    bytes_ += line.size();
    gaps_.push_back(std::move(record));
    return;
  }
  // Earlier releases do not mark the refusals that have other causes.
  const bool is_denied = record.contains("why") && record.value("denied", Json(true)) != false;
  if (only_denied_ && !is_denied) return;
  std::string& kept = lines_[{record["time"].get<std::string>(), number_in(record, "index"),
                              is_replicated ? number_in(record, "command") : next_local_++}];
  // During an upgrade, the newer controllers write more about the same command.
  if (kept.size() >= line.size()) return;
  bytes_ += line.size() - kept.size();
  kept = is_replicated ? std::string(line) : json_text(record);
}

Json AuditRecords::records() const {
  Json records = Json::array();
  for (const auto& [key, line] : lines_) records.push_back(parse_json<Json>(line));
  return records;
}

}  // namespace xce::client
