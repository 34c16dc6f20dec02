package workload

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// snapshot is the result of one read. It never changes.
type snapshot struct {
	general     []prometheus.Metric // those without an account
	uses        map[pair]*use
	waitBoundsS []float64
}

// metrics counts hidden accounts as "(other)", so the totals of each queue stay correct.
func (s *snapshot) metrics(seesAccount func(name string) bool) []prometheus.Metric {
	visible := map[pair]*use{}
	for p, u := range s.uses {
		if p.Account != "" && !seesAccount(p.Account) {
			p.Account = other
		}
		if visible[p] == nil {
			visible[p] = &use{pending: map[string]uint64{}}
		}
		visible[p].add(u)
	}
	metrics := slices.Clone(s.general)
	for p, u := range visible {
		metrics = append(metrics, descAllocated.metrics(u.allocated, p.Queue, p.Account)...)
		metrics = append(metrics, gauge(descRunning, float64(u.running), p.Queue, p.Account),
			gauge(descMeasured, u.gpus.Measured, p.Queue, p.Account),
			gauge(descBusy, u.gpus.Busy, p.Queue, p.Account),
			gauge(descLongest, u.longestWait.Seconds(), p.Queue, p.Account),
			waitMetric(u.waits, s.waitBoundsS, p))
		for reason, jobs := range u.pending {
			metrics = append(metrics, gauge(descPending, float64(jobs), p.Queue, p.Account, reason))
		}
	}
	return metrics
}

func (u *use) add(more *use) {
	u.running += more.running
	u.gpus.add(more.gpus)
	u.allocated.CPUs += more.allocated.CPUs
	u.allocated.GPUs += more.allocated.GPUs
	u.allocated.MemoryMB += more.allocated.MemoryMB
	u.longestWait = max(u.longestWait, more.longestWait)
	for reason, jobs := range more.pending {
		u.pending[reason] += jobs
	}
	if len(more.waits.Counts) > 0 {
		u.waits = u.waits.plus(more.waits)
	}
}
