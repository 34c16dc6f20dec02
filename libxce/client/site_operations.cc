// The operations of operations.h on the whole site: its configuration, workload and usage.
#include <unistd.h>

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>

#include "common/base/user_database.h"
#include "libxce/client/access.h"
#include "libxce/client/operations.h"
#include "libxce/client/ops.h"
#include "libxce/client/revocation.h"
#include "libxce/client/services.h"
#include "model/codes/client.h"
#include "model/codes/service.h"
#include "model/configuration/records.h"
#include "model/wire/by_fields.h"
#include "xce/errnox.h"

namespace xce::client {
namespace {

constexpr int kMaxConfigReads = 10, kMaxLedgerReads = 10;
constexpr size_t kMaxWorkloadRows = 20'000;  // further accounts are summed as "(other)"

// Calls take(body) for each page of a read. It returns false for a body of another kind.
template <typename Take>
int read_site_pages(xcecli_ctx_t ctx, const Encode& ask, const Take& take) {
  if (ctx == nullptr) return -EINVAL;
  std::string after;
  for (bool more = true; more; more = !after.empty()) {
    Operation op;
    op.encode = ask;
    op.after = after;
    op.accept = guarded([&](wire::Reply::Reader reply) {
      std::string next = wire::text(reply.getNextAfter());
      if ((!next.empty() && next <= after) || !take(reply.getBody())) return kWrongAnswer;
      after = std::move(next);
      return 0;
    });
    if (const int rc = ctx->run(&op); rc < 0) return rc;
  }
  return 0;
}

class WorkloadSums {
 public:
  void add(WorkloadRow row) {
    if (sums_.size() >= kMaxWorkloadRows && sums_.count(key_of(row)) == 0) row.account = "(other)";
    const auto [found, added] = sums_.try_emplace(key_of(row), row);
    if (added) return;
    WorkloadRow& sum = found->second;
    sum.jobs += row.jobs;
    sum.cpus += row.cpus;
    sum.gpus += row.gpus;
    sum.memory_mb += row.memory_mb;
    sum.measured_milli_gpus += row.measured_milli_gpus;
    sum.busy_milli_gpus += row.busy_milli_gpus;
    sum.oldest_ms = std::min(sum.oldest_ms, row.oldest_ms);
  }
  std::vector<WorkloadRow> rows() const {
    std::vector<WorkloadRow> rows;
    rows.reserve(sums_.size());
    for (const auto& [key, row] : sums_) rows.push_back(row);
    return rows;
  }

 private:
  using Key = std::tuple<std::string, std::string, bool, Why>;
  static Key key_of(const WorkloadRow& row) {
    return {row.queue, row.account, row.waiting, row.why};
  }
  std::map<Key, WorkloadRow> sums_;
};

}  // namespace

int configuration(xcecli_ctx_t ctx, ConfigPage* out) {
  for (int attempt = 0; attempt < kMaxConfigReads; ++attempt) {
    ConfigPage whole;
    bool changed = false;
    const auto take = [&](wire::Body::Reader body) {
      if (!body.isConfig()) return false;
      const auto page = wire::read<ConfigPage>(body.getConfig());
      changed = changed || (whole.digest != 0 && whole.digest != page.digest);
      whole.digest = page.digest;
      whole.configuration.slurm_release = page.configuration.slurm_release;
      whole.configuration.cluster_name = page.configuration.cluster_name;
      whole.configuration.scheduling = page.configuration.scheduling;
      if (!page.configuration.access.empty())
        whole.configuration.access = page.configuration.access;
      if (!page.configuration.host_weights.empty())
        whole.configuration.host_weights = page.configuration.host_weights;
      each_record(page.configuration,
                  [&](const auto& record) { add_record(record, &whole.configuration); });
      return true;
    };
    const int rc = read_site_pages(
        ctx, [](wire::Op::Builder to) { to.setConfigRead(); }, take);
    if (rc < 0) return rc;
    if (changed) continue;
    *out = std::move(whole);
    return 0;
  }
  return refuse(-E_XCE_STALE, code::kConfigurationKeptChanging());
}

int change_configuration(xcecli_ctx_t ctx, const ConfigChange& change, uint32_t* refused_item) {
  if (ctx == nullptr) return -EINVAL;
  Operation op;
  op.category = Category::kWrite;
  op.encode = [&change](wire::Op::Builder to) { wire::write_op(change, to); };
  const int rc = ctx->run(&op);
  *refused_item = op.refused_item;
  if (rc >= 0) await_revocation(change);
  return rc;
}

int workload(xcecli_ctx_t ctx, WorkloadPage* out) {
  WorkloadPage first;
  WorkloadSums sums;
  const auto take = [&](wire::Body::Reader body) {
    if (!body.isWorkload()) return false;
    auto page = wire::read<WorkloadPage>(body.getWorkload());
    for (const WorkloadRow& row : page.rows) sums.add(row);
    if (!page.wait_bounds_s.empty()) first = std::move(page);
    return true;
  };
  const int rc = read_site_pages(
      ctx, [](wire::Op::Builder to) { to.setWorkload(); }, take);
  if (rc < 0) return rc;
  first.rows = sums.rows();
  *out = std::move(first);
  return 0;
}

int ledger(xcecli_ctx_t ctx, const LedgerQuery& query, LedgerPage* out) {
  for (int attempt = 0; attempt < kMaxLedgerReads; ++attempt) {
    LedgerPage whole;
    bool first = true, moved = false;  // the ledger can give up a boundary between two pages
    const auto take = [&](wire::Body::Reader body) {
      if (!body.isLedger()) return false;
      auto page = wire::read<LedgerPage>(body.getLedger());
      if (std::exchange(first, false)) {
        whole = std::move(page);
        return true;
      }
      moved = moved || page.since_ms != whole.since_ms || page.until_ms != whole.until_ms;
      for (LedgerRow& row : page.rows) whole.rows.push_back(std::move(row));
      for (LedgerCorrection& one : page.corrections) whole.corrections.push_back(std::move(one));
      for (TallyRow& row : page.tallies) whole.tallies.push_back(std::move(row));
      for (HostPeriod& one : page.periods) whole.periods.push_back(std::move(one));
      for (TallyInterval& one : page.intervals) whole.intervals.push_back(std::move(one));
      return true;
    };
    const int rc = read_site_pages(
        ctx, [&query](wire::Op::Builder to) { wire::write_fields(query, to.initLedger()); }, take);
    if (rc < 0) return rc;
    if (moved) continue;
    *out = std::move(whole);
    return 0;
  }
  return refuse(-E_XCE_STALE, code::kLedgerKeptChanging());
}

std::string caller_name(const AccessInfo& access) {
  if (!access.viewer.user.empty()) return access.viewer.user;
  const auto user = unix_user_with_id(getuid()).entry;
  return user ? user->name : std::to_string(getuid());
}

int access_info(xcecli_ctx_t ctx, const ApiToken& token, AccessInfo* out) {
  const auto take = [out](wire::Body::Reader body) {
    if (body.isAccess()) *out = wire::read<AccessInfo>(body.getAccess());
    return body.isAccess();
  };
  return read_site_pages(
      ctx, [&token](wire::Op::Builder to) { wire::write_fields(token, to.initAccessRead()); },
      take);
}

int tokens(xcecli_ctx_t ctx, const std::string& user, std::vector<ApiToken>* out) {
  std::vector<ApiToken> all;
  const auto take = [&all](wire::Body::Reader body) {
    if (!body.isTokens()) return false;
    for (const auto token : body.getTokens()) all.push_back(wire::read<ApiToken>(token));
    return true;
  };
  const int rc = read_site_pages(
      ctx, [&user](wire::Op::Builder to) { to.setTokenList(user); }, take);
  if (rc >= 0) *out = std::move(all);
  return rc;
}

int certificates(xcecli_ctx_t ctx, std::vector<CertificateRecord>* out) {
  std::vector<CertificateRecord> all;
  const auto take = [&all](wire::Body::Reader body) {
    if (!body.isCertificates()) return false;
    for (const auto one : body.getCertificates()) all.push_back(wire::read<CertificateRecord>(one));
    return true;
  };
  const int rc = read_site_pages(
      ctx, [](wire::Op::Builder to) { to.setCertificateList(); }, take);
  if (rc >= 0) *out = std::move(all);
  return rc;
}

int services(xcecli_ctx_t ctx, std::vector<ServiceRecord>* out) {
  std::vector<ServiceRecord> all;
  const auto take = [&all](wire::Body::Reader body) {
    if (!body.isServices()) return false;
    for (const auto one : body.getServices()) all.push_back(wire::read<ServiceRecord>(one));
    return true;
  };
  const int rc = read_site_pages(
      ctx, [](wire::Op::Builder to) { to.setServiceList(); }, take);
  if (rc >= 0) *out = std::move(all);
  return rc;
}

int report_denial(xcecli_ctx_t ctx, const AuditDenial& denial) {
  return read(ctx,
              [&denial](wire::Op::Builder to) { wire::write_fields(denial, to.initAuditDenial()); },
              {});
}

}  // namespace xce::client
