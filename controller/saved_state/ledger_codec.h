// The parts of the usage ledger in a snapshot. Reading throws wire::CodecError.
#ifndef XCE_CONTROLLER_SAVED_STATE_LEDGER_CODEC_H_
#define XCE_CONTROLLER_SAVED_STATE_LEDGER_CODEC_H_

#include "controller/state/snapshot.h"
#include "model/schema/snapshot.capnp.h"

namespace xce::service {

void write_ledger_head(const state::LedgerHead& head, wire::SavedLedgerHead::Builder to);
void write_ledger_line(const state::LedgerKey& key, const state::LedgerLine& line,
                       wire::SavedLedgerLine::Builder to);
void write_meter(JobId id, const state::LedgerMeter& meter, wire::SavedMeter::Builder to);
state::LedgerHead read_ledger_head(wire::SavedLedgerHead::Reader from);
void read_ledger_line(wire::SavedLedgerLine::Reader from, state::StateSink* to);
void read_meter(wire::SavedMeter::Reader from, state::StateSink* to);

// These two also take the totals about the hosts' history and the last backup.
void write_books_head(const state::SavedTotals& totals, wire::SavedTotals::Builder to);
void read_books_head(wire::SavedTotals::Reader from, state::SavedTotals* totals);
void write_tally(const state::TallyKey& key, const state::Tally& tally,
                 wire::SavedTally::Builder to);
void read_tally(wire::SavedTally::Reader from, state::StateSink* to);

}  // namespace xce::service

#endif  // XCE_CONTROLLER_SAVED_STATE_LEDGER_CODEC_H_
