#include "controller/saved_state/saved_check.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "controller/state/snapshot.h"
#include "common/base/hash.h"
#include "common/base/status_macros.h"
#include "model/types/size.h"

namespace xce::service {
namespace {

uint64_t sum_of_points(const state::LedgerSeries& series) {
  uint64_t sum = 0;
  for (const state::LedgerPoint& point : series)
    sum += point.amount + point.change * point.last + point.first;
  return sum;
}

// Eight bytes of each part of a state; afterwards it compares another row of parts with them.
class Parts final : public state::StateSink {
 public:
  explicit Parts(const state::State& state) {
    state.save(*this);
    comparing_ = true;
  }

  void totals(const state::SavedTotals& t) override {
    part("the totals", "", t.version, t.applied, t.next_job, t.finished, t.session_floor,
         t.scheduler.epoch);
  }
  void queue(const Queue& queue) override { part("queue ", queue.name, encoded_bytes(queue)); }
  void access(const AccessPolicy& policy) override {
    part("the roles", "", policy.administrators.size(), policy.operators.size(),
         policy.private_data.size(), policy.blocked_users.size());
  }
  void token(const ApiToken& token) override { part("token ", token.id, token.revoked_ms); }
  void certificate(const CertificateRecord& record) override {
    part("certificate ", record.serial, record.revoked_s);
  }
  void service(const state::StoredService& service) override {
    part("service ", service.record.label, encoded_bytes(service.record),
         encoded_bytes(service.spec, true));
  }
  void user(const User& user) override { part("user ", user.name, user.finished, user.cpu_ms); }
  void host(const Host& host, bool shrunk, JobId holder) override {
    part("host ", host.attrs.name, encoded_bytes(host), shrunk, holder);
  }
  void outbox(const std::string& host, uint64_t seq) override { part("host ", host, seq); }
  void removed_worker(const std::string& host, uint64_t instance) override {
    part("the worker of the removed host ", host, instance);
  }
  void job(const Job& job, bool requeue_wanted) override {
    part("job ", std::to_string(job.id), encoded_bytes(job, true), job.modify_index, requeue_wanted,
         static_cast<uint64_t>(job.state));
  }
  void session(const state::SavedSession& session) override {
    uint64_t bytes = 0;
    for (const auto& [seq, result] : *session.results) bytes += seq + encoded_bytes(result);
    part("the stored replies of a client", "", session.client.lo, session.client.hi, session.lowest,
         bytes);
  }
  void key(const state::SavedKey& key) override {
    part("a submit key of ", key.user, key.key.a, key.key.b, key.job, key.count);
  }
  void orphan(const state::SubmitKeys::Orphan& orphan) override {
    part("an old submit key of ", orphan.user, orphan.key.a, orphan.key.b);
  }
  void reservation(const Reservation& reservation) override {
    part("reservation ", reservation.name, encoded_bytes(reservation));
  }
  void policy(const Policy& policy) override {
    part("", key_of(policy), encoded_bytes(policy), policy.modify_index);
  }
  void ledger_line(const state::LedgerKey& key, const state::LedgerLine& line) override {
    uint64_t sum = 0;
    for (const state::LedgerSeries& series : line.columns) sum += sum_of_points(series);
    part("the recorded usage of ", key.user, line.reset, sum);
  }
  void tally(const state::TallyKey& key, const state::Tally& tally) override {
    uint64_t sum = 0;
    for (const auto& [name, column] : tally) sum += sum_of_points(column.series);
    part("the tally of ", key.names.empty() ? "" : key.names.back(), tally.size(), sum);
  }
  void host_periods(const std::vector<HostPeriod>& periods) override {
    if (periods.empty()) return;
    part("the history of host ", periods.back().host, periods.size(), periods.back().start_ms);
  }
  void meter(JobId id, const state::LedgerMeter& meter) override {
    part("the charge of job ", std::to_string(id), meter.rates.size(), meter.spans.size());
  }
  void limit(const LimitControl& limit) override {
    part("the limits of ", limit.user, limit.mask, limit.limits.jobs, limit.limits.bytes);
  }

  // Empty: the second row was like the first.
  std::string difference() const {
    if (!difference_.empty() || at_ == sums_.size()) return difference_;
    return absl::StrCat("the snapshot contains only ", at_, " of the state's ", sums_.size(),
                        " parts");
  }

 private:
  template <typename... Values>
  void part(const char* kind, const std::string& name, Values... values) {
    Hash128 sum = hash128(name);
    (sum.add(static_cast<uint64_t>(values)), ...);
    if (!comparing_) {
      sums_.push_back(sum.a);
      return;
    }
    if (difference_.empty() && (at_ == sums_.size() || sums_[at_] != sum.a))
      difference_ = absl::StrCat("the snapshot and the in-memory state differ in ", kind, name);
    ++at_;
  }

  std::vector<uint64_t> sums_;
  bool comparing_ = false;
  size_t at_ = 0;
  std::string difference_;
};

}  // namespace

absl::Status check_saved(const state::State& state, const ByteSource& saved) {
  Parts parts(state);
  RETURN_IF_ERROR(read_state(saved, &parts));
  const std::string difference = parts.difference();
  return difference.empty() ? absl::OkStatus() : absl::DataLossError(difference);
}

}  // namespace xce::service
