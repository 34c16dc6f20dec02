package workload

import "maps"

// histogram counts waits by bucket. The counts are not cumulative, and the last has no bound.
type histogram struct {
	Counts []uint64 `json:"counts"`
	SumMs  uint64   `json:"sum_ms"`
}

func (h histogram) total() (total uint64) {
	for _, count := range h.Counts {
		total += count
	}
	return total
}

// since returns what was added to h after it was `earlier`, which may be the zero histogram.
func (h histogram) since(earlier histogram) histogram {
	added := histogram{make([]uint64, len(h.Counts)), h.SumMs - min(h.SumMs, earlier.SumMs)}
	copy(added.Counts, h.Counts)
	for i := range min(len(h.Counts), len(earlier.Counts)) {
		added.Counts[i] -= min(h.Counts[i], earlier.Counts[i])
	}
	return added
}

func (h histogram) plus(more histogram) histogram {
	sum := histogram{make([]uint64, len(more.Counts)), h.SumMs + more.SumMs}
	copy(sum.Counts, h.Counts)
	for i, count := range more.Counts {
		sum.Counts[i] += count
	}
	return sum
}

// waits turns the primary's histograms, which begin at zero after each failover, into histograms
// that only grow.
type waits struct {
	epoch    uint64
	reported map[pair]histogram // by the primary of that epoch
	byLabels map[pair]histogram
}

// added returns the waits that the primary has counted since the last call.
func (w *waits) added(sums *answer) map[pair]histogram {
	if sums.Epoch != w.epoch {
		w.epoch, w.reported = sums.Epoch, nil
	}
	reported, added := map[pair]histogram{}, map[pair]histogram{}
	for _, row := range sums.StartWaits {
		reported[row.pair] = reported[row.pair].plus(row.histogram)
	}
	for p, now := range reported {
		if more := now.since(w.reported[p]); more.total() > 0 {
			added[p] = more
		}
	}
	w.reported = reported
	return added
}

// add counts new waits, and forgets the histograms whose labels have been freed.
func (w *waits) add(added map[pair]histogram, l *labels) {
	if w.byLabels == nil {
		w.byLabels = map[pair]histogram{}
	}
	maps.DeleteFunc(w.byLabels, func(p pair, _ histogram) bool { return l.of(p) != p })
	for p, more := range added {
		w.byLabels[l.of(p)] = w.byLabels[l.of(p)].plus(more)
	}
}
