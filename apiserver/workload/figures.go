package workload

import (
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// answer of the operation "workload".
type answer struct {
	Hosts   map[string]resources `json:"hosts"`  // by state
	Queues  map[string]resources `json:"queues"` // of their reachable hosts
	Running []struct {
		pair
		resources
		gpuUse
		Jobs uint64 `json:"jobs"`
	} `json:"running"`
	Pending []struct {
		pair
		Why      string `json:"why"`
		Jobs     uint64 `json:"jobs"`
		OldestMs int64  `json:"oldest_ms"`
	} `json:"pending"`
	StartWaits []struct {
		pair
		histogram
	} `json:"start_waits"`
	WaitBoundsS []float64 `json:"wait_bounds_s"`
	Epoch       uint64    `json:"epoch"`
	Pools       []pool    `json:"pools"`
}

type resources struct {
	CPUs     float64 `json:"cpus"`
	GPUs     float64 `json:"gpus"`
	MemoryMB float64 `json:"memory_mb"`
}

// gpuUse counts the allocated GPUs whose utilization is known.
type gpuUse struct {
	Measured float64 `json:"measured_gpus"`
	Busy     float64 `json:"busy_gpus"`
}

func (g *gpuUse) add(more gpuUse) {
	g.Measured += more.Measured
	g.Busy += more.Busy
}

// Jobs that wait for these reasons do not wait for the cluster.
var notReady = []string{"held", "held_by_admin", "requeued_held", "begin", "dependency",
	"never_dependency", "array_limit"}

var allDescs []*prometheus.Desc

func describe(name, help string, labels ...string) *prometheus.Desc {
	desc := prometheus.NewDesc("xce_"+name, help, labels, nil)
	allDescs = append(allDescs, desc)
	return desc
}

type resourceDescs struct{ cpus, gpus, memory *prometheus.Desc }

func describeResources(prefix, help string, labels ...string) resourceDescs {
	return resourceDescs{describe(prefix+"_cpus", "CPUs "+help, labels...),
		describe(prefix+"_gpus", "GPUs "+help, labels...),
		describe(prefix+"_memory_bytes", "Memory "+help, labels...)}
}

var (
	descUp        = describe("workload_up", "1 if the metrics about the work are available.")
	descAge       = describe("workload_age_seconds", "Age of the metrics about the work.")
	descCluster   = describeResources("cluster", "of the hosts in each state.", "state")
	descQueue     = describeResources("queue", "of the queue's reachable hosts.", "queue")
	descAllocated = describeResources("allocated", "allocated to jobs.", "queue", "account")
	descMeasured  = describe("measured_gpus", "Allocated GPUs whose utilization is known.", "queue", "account")
	descBusy      = describe("busy_gpus", "Measured GPUs, multiplied by their recent utilization.", "queue", "account")
	descRunning   = describe("running_jobs", "Jobs that hold an allocation.", "queue", "account")
	descPending   = describe("pending_jobs", "Pending and held jobs.", "queue", "account", "reason")
	descLongest   = describe("pending_longest_wait_seconds",
		"Longest wait so far among the pending jobs that are ready to run.", "queue", "account")
	descWait = describe("job_wait_seconds", "How long jobs waited until they were dispatched.",
		"queue", "account")
)

func gauge(desc *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, value, labels...)
}

func (d resourceDescs) metrics(r resources, labels ...string) []prometheus.Metric {
	return []prometheus.Metric{gauge(d.cpus, r.CPUs, labels...), gauge(d.gpus, r.GPUs, labels...),
		gauge(d.memory, r.MemoryMB*(1<<20), labels...)}
}

// use is what the jobs with one pair of labels have and wait for.
type use struct {
	allocated   resources
	gpus        gpuUse
	running     uint64
	pending     map[string]uint64 // by reason
	longestWait time.Duration
	waits       histogram
}

// figures turns successive answers into metrics.
type figures struct {
	labels labels
	waits  waits
	pools  poolFigures
}

func (f *figures) update(sums *answer, now time.Time) *snapshot {
	added := f.waits.added(sums)
	running := map[pair]bool{}
	for _, row := range sums.Running {
		running[row.pair] = true
	}
	f.labels.assign(activity(sums, added), running, now)
	f.waits.add(added, &f.labels)

	metrics := append([]prometheus.Metric{}, f.pools.update(sums.Pools)...)
	for state, total := range sums.Hosts {
		metrics = append(metrics, descCluster.metrics(total, strings.ToLower(state))...)
	}
	queues := f.labels.shownQueues(sums.Queues)
	for _, queue := range queues {
		metrics = append(metrics, descQueue.metrics(sums.Queues[queue], queue)...)
	}
	return &snapshot{metrics, f.uses(sums, queues, now), sums.WaitBoundsS}
}

// activity counts the jobs of each pair that are unfinished or have just started.
func activity(sums *answer, started map[pair]histogram) map[pair]uint64 {
	jobs := map[pair]uint64{}
	for _, row := range sums.Running {
		jobs[row.pair] += row.Jobs
	}
	for _, row := range sums.Pending {
		jobs[row.pair] += row.Jobs
	}
	for p, waits := range started {
		jobs[p] += waits.total()
	}
	return jobs
}

// uses sums the rows by their labels. Idle queues and recently active accounts get zeros.
func (f *figures) uses(sums *answer, queues []string, now time.Time) map[pair]*use {
	uses := map[pair]*use{}
	at := func(p pair) *use {
		if uses[p] == nil {
			uses[p] = &use{pending: map[string]uint64{"resources": 0}}
		}
		return uses[p]
	}
	for _, queue := range queues {
		at(pair{Queue: queue})
	}
	for p, waits := range f.waits.byLabels {
		at(p).waits = waits
	}
	for _, row := range sums.Running {
		u := at(f.labels.of(row.pair))
		u.running += row.Jobs
		u.gpus.add(row.gpuUse)
		u.allocated.CPUs += row.CPUs
		u.allocated.GPUs += row.GPUs
		u.allocated.MemoryMB += row.MemoryMB
	}
	for _, row := range sums.Pending {
		u := at(f.labels.of(row.pair))
		u.pending[row.Why] += row.Jobs
		if !slices.Contains(notReady, row.Why) {
			u.longestWait = max(u.longestWait, now.Sub(time.UnixMilli(row.OldestMs)))
		}
	}
	return uses
}

func waitMetric(h histogram, boundsS []float64, p pair) prometheus.Metric {
	buckets := map[float64]uint64{}
	var count uint64
	for i, bound := range boundsS {
		if i < len(h.Counts) {
			count += h.Counts[i]
		}
		buckets[bound] = count
	}
	return prometheus.MustNewConstHistogram(descWait, h.total(), float64(h.SumMs)/1000, buckets,
		p.Queue, p.Account)
}
