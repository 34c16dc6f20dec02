#include "libxce/client/corrections.h"

#include <utility>

#include "libxce/client/operations.h"
#include "libxce/client/report_json.h"
#include "model/codes/client.h"
#include "model/codes/coded_status.h"

namespace xce::client {
namespace {

std::vector<UsageChange> read_usage_changes(const JsonRequest& from) {
  const BadRequest invalid(
      code::kInvalidJsonValue("seconds", "must be an object of whole numbers by resource"));
  if (!from.is_object()) throw BadRequest(invalid);
  std::vector<UsageChange> changes;
  for (const auto& [resource, seconds] : from.items()) {
    if (!seconds.is_number_integer() ||
        (seconds.is_number_unsigned() && seconds.get<uint64_t>() > INT64_MAX)) {
      throw BadRequest(invalid);
    }
    changes.push_back({resource, seconds.get<int64_t>()});
  }
  return changes;
}

Json time_or_null(int64_t time_ms) {
  return time_ms == 0 ? Json() : Json(report::utc_text(time_ms));
}

}  // namespace

absl::Status set_correction_period(const report::PeriodOptions& options, int64_t now_ms,
                                   LedgerCorrection* correction) {
  if ((options.month + options.year + options.since + options.until).empty()) {
    return absl::OkStatus();
  }
  const absl::StatusOr<report::Period> period = report::parse_period(options, now_ms);
  if (!period.ok()) return period.status();
  correction->since_ms = period->since_ms;
  correction->until_ms = period->until_ms == now_ms ? 0 : period->until_ms;
  return absl::OkStatus();
}

int corrections(xcecli_ctx_t ctx, const CorrectionFilter& filter,
                std::vector<LedgerCorrection>* out) {
  LedgerQuery query;
  query.user = filter.user;
  query.queue = filter.queue;
  query.corrections = true;
  LedgerPage page;
  if (const int rc = ledger(ctx, query, &page); rc < 0) return rc;
  out->clear();
  for (LedgerCorrection& one : page.corrections) {
    if (filter.account.empty() || one.account == filter.account) out->push_back(std::move(one));
  }
  return 0;
}

LedgerCorrection read_correction(const JsonRequest& from, int64_t now_ms) {
  LedgerCorrection out;
  report::PeriodOptions period;
  read_texts(from, {{"account", &out.account},
                    {"user", &out.user},
                    {"queue", &out.queue},
                    {"qos", &out.qos},
                    {"month", &period.month},
                    {"year", &period.year},
                    {"since", &period.since},
                    {"until", &period.until},
                    {"seconds", nullptr},
                    {"reason", &out.reason},
                    {"key", &out.key}});
  out.changes = read_usage_changes(from.contains("seconds") ? from["seconds"] : JsonRequest());
  if (const absl::Status status = set_correction_period(period, now_ms, &out); !status.ok()) {
    throw BadRequest(coded_text_of(status));
  }
  return out;
}

CorrectionFilter read_correction_filter(const JsonRequest& from) {
  CorrectionFilter out;
  read_texts(from, {{"account", &out.account}, {"user", &out.user}, {"queue", &out.queue}});
  return out;
}

Json corrections_json(const std::vector<LedgerCorrection>& list) {
  Json rows = Json::array();
  for (const LedgerCorrection& one : list) {
    Json seconds = Json::object();
    for (const UsageChange& change : one.changes) seconds[change.resource] = change.seconds;
    rows.push_back({{"number", one.number},
                    {"time", report::utc_text(one.made_ms)},
                    {"author", one.author},
                    {"reason", one.reason},
                    {"key", one.key},
                    {"account", one.account},
                    {"user", one.user},
                    {"queue", one.queue},
                    {"qos", one.qos},
                    {"since_time", time_or_null(one.since_ms)},
                    {"until_time", time_or_null(one.until_ms)},
                    {"seconds", std::move(seconds)}});
  }
  return {{"corrections", std::move(rows)}};
}

}  // namespace xce::client
