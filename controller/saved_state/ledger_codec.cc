#include "controller/saved_state/ledger_codec.h"

#include "model/wire/by_fields.h"

namespace xce::service {
namespace {

void write_ledger_key(const state::LedgerKey& key, wire::SavedLedgerKey::Builder to) {
  to.setAccount(wire::Bytes{key.account});
  to.setUser(wire::Bytes{key.user});
  to.setQueue(wire::Bytes{key.queue});
}

state::LedgerKey read_ledger_key(wire::SavedLedgerKey::Reader from) {
  return {wire::text(from.getAccount()), wire::text(from.getUser()), wire::text(from.getQueue())};
}

}  // namespace

void write_ledger_head(const state::LedgerHead& head, wire::SavedLedgerHead::Builder to) {
  to.setBeganMs(head.began_ms);
  to.setKeptFrom(kj::arrayPtr(head.periods.kept_from.data(), head.periods.kept_from.size()));
  write_ledger_key(head.next_key, to.initNextKey());
  to.setNextColumn(head.next_column);
  to.setClockOffsetMs(head.clock_offset_ms);
  if (!head.corrections.empty())
    wire::write_list(head.corrections, to.initCorrections(head.corrections.size()));
}

void write_ledger_line(const state::LedgerKey& key, const state::LedgerLine& line,
                       wire::SavedLedgerLine::Builder to) {
  write_ledger_key(key, to.initKey());
  wire::write_list(line.gpu_types, to.initGpuTypes(line.gpu_types.size()));
  to.setReset(line.reset);
  auto columns = to.initColumns(line.columns.size());
  for (unsigned column = 0; column < columns.size(); ++column) {
    const state::LedgerSeries& series = line.columns[column];
    auto points = columns[column].initPoints(series.size());
    for (unsigned i = 0; i < points.size(); ++i) {
      auto point = points[i];
      point.setFirst(series[i].first);
      point.setLast(series[i].last);
      point.setChange(series[i].change);
      point.setAmount(series[i].amount);
    }
  }
}

void write_meter(JobId id, const state::LedgerMeter& meter, wire::SavedMeter::Builder to) {
  to.setJob(id);
  write_ledger_key(meter.key, to.initKey());
  to.setWeights(wire::Bytes{meter.weights});
  wire::write_list(meter.rates, to.initRates(meter.rates.size()));
  auto spans = to.initSpans(meter.spans.size());
  for (unsigned i = 0; i < spans.size(); ++i) {
    spans[i].setFrom(meter.spans[i].from);
    spans[i].setTo(meter.spans[i].to);
  }
  to.setEarlierS(meter.earlier_s);
  to.setUnseenS(meter.unseen_s);
  to.setUnseenUntil(meter.unseen_until);
  to.setWaivedS(meter.waived_s);
}

state::LedgerHead read_ledger_head(wire::SavedLedgerHead::Reader from) {
  state::LedgerHead head;
  head.began_ms = from.getBeganMs();
  const auto times = from.getKeptFrom();
  const unsigned kinds = wire::bounded(times, state::LedgerPeriods::kKinds, "keptFrom");
  for (unsigned i = 0; i < kinds; ++i) head.periods.kept_from[i] = times[i];
  head.next_key = read_ledger_key(from.getNextKey());
  head.next_column = from.getNextColumn();
  head.clock_offset_ms = from.getClockOffsetMs();
  wire::read_value(from.getCorrections(), &head.corrections, "corrections");
  return head;
}

void read_ledger_line(wire::SavedLedgerLine::Reader from, state::StateSink* to) {
  state::LedgerLine line;
  wire::read_value(from.getGpuTypes(), &line.gpu_types, "gpuTypes");
  line.reset = from.getReset();
  line.columns.clear();
  for (const auto column : from.getColumns()) {
    const auto points = column.getPoints();
    state::LedgerSeries& series = line.columns.emplace_back();
    series.reserve(points.size());
    for (const auto point : points)
      series.push_back({point.getFirst(), point.getLast(), point.getChange(), point.getAmount()});
  }
  to->ledger_line(read_ledger_key(from.getKey()), line);
}

void read_meter(wire::SavedMeter::Reader from, state::StateSink* to) {
  state::LedgerMeter meter;
  meter.key = read_ledger_key(from.getKey());
  meter.weights = wire::text(from.getWeights());
  wire::read_value(from.getRates(), &meter.rates, "rates");
  for (const auto span : from.getSpans()) meter.spans.push_back({span.getFrom(), span.getTo()});
  meter.earlier_s = from.getEarlierS();
  meter.unseen_s = from.getUnseenS();
  meter.unseen_until = from.getUnseenUntil();
  meter.waived_s = from.getWaivedS();
  to->meter(from.getJob(), meter);
}

}  // namespace xce::service
