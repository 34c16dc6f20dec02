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

void write_series(const state::LedgerSeries& series, wire::SavedLedgerSeries::Builder to) {
  auto points = to.initPoints(series.size());
  for (unsigned i = 0; i < points.size(); ++i) {
    auto point = points[i];
    point.setFirst(series[i].first);
    point.setLast(series[i].last);
    point.setChange(series[i].change);
    point.setAmount(series[i].amount);
  }
}

state::LedgerSeries read_series(wire::SavedLedgerSeries::Reader from) {
  const auto points = from.getPoints();
  state::LedgerSeries series;
  series.reserve(points.size());
  for (const auto point : points)
    series.push_back({point.getFirst(), point.getLast(), point.getChange(), point.getAmount()});
  return series;
}

state::LedgerPeriods read_kept_from(capnp::List<uint32_t>::Reader times) {
  state::LedgerPeriods periods;
  const unsigned kinds = wire::bounded(times, state::LedgerPeriods::kKinds, "keptFrom");
  for (unsigned i = 0; i < kinds; ++i) periods.kept_from[i] = times[i];
  return periods;
}

void write_tally_key(const state::TallyKey& key, wire::SavedTallyKey::Builder to) {
  to.setBook(static_cast<wire::LedgerBook>(key.book));
  wire::write_list(key.names, to.initNames(key.names.size()));
}

state::TallyKey read_tally_key(wire::SavedTallyKey::Reader from) {
  state::TallyKey key;
  wire::read_value(from.getBook(), &key.book, "book");
  wire::read_value(from.getNames(), &key.names, "names");
  return key;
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
  for (unsigned i = 0; i < columns.size(); ++i) write_series(line.columns[i], columns[i]);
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
  head.periods = read_kept_from(from.getKeptFrom());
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
  for (const auto column : from.getColumns()) line.columns.push_back(read_series(column));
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

void write_books_head(const state::SavedTotals& totals, wire::SavedTotals::Builder to) {
  const state::BooksHead& head = totals.books;
  auto books = to.initBooks();
  books.setBegan(head.began);
  books.setRecordedUntil(head.recorded_until);
  books.setKeptFrom(kj::arrayPtr(head.periods.kept_from.data(), head.periods.kept_from.size()));
  write_tally_key(head.next_key, books.initNextKey());
  books.setPeriodsDeletedUntilMs(totals.periods_deleted_until_ms);
  to.setLastBackupMs(totals.last_backup_ms);
}

void read_books_head(wire::SavedTotals::Reader from, state::SavedTotals* totals) {
  if (!from.hasBooks()) return;
  const auto books = from.getBooks();
  totals->books = {books.getBegan(), books.getRecordedUntil(), read_kept_from(books.getKeptFrom()),
                   read_tally_key(books.getNextKey())};
  totals->periods_deleted_until_ms = books.getPeriodsDeletedUntilMs();
  totals->last_backup_ms = from.getLastBackupMs();
}

void write_tally(const state::TallyKey& key, const state::Tally& tally,
                 wire::SavedTally::Builder to) {
  write_tally_key(key, to.initKey());
  auto names = to.initNames(tally.size());
  auto columns = to.initColumns(tally.size());
  unsigned i = 0;
  for (const auto& [name, column] : tally) {
    names.set(i, wire::Bytes{name});
    write_series(column.series, columns[i++]);
  }
}

void read_tally(wire::SavedTally::Reader from, state::StateSink* to) {
  const auto names = from.getNames();
  const auto columns = from.getColumns();
  if (names.size() != columns.size()) throw wire::CodecError("a tally lacks names or columns");
  state::Tally tally;
  for (unsigned i = 0; i < names.size(); ++i)
    tally[wire::text(names[i])].series = read_series(columns[i]);
  to->tally(read_tally_key(from.getKey()), tally);
}

}  // namespace xce::service
