package workload

import "github.com/prometheus/client_golang/prometheus"

type pool struct {
	Name     string  `json:"name"`
	MinHosts float64 `json:"min_hosts"`
	MaxHosts float64 `json:"max_hosts"`
	Status   struct {
		poolTotals
		ID         string             `json:"id"`
		Phases     map[string]float64 `json:"phases"`
		Started    float64            `json:"started"`
		BackingOff bool               `json:"backing_off"`
		Error      string             `json:"error"`
	} `json:"status"`
}

type poolTotals struct {
	Cost   float64 `json:"cost"`
	HostMs float64 `json:"host_ms"`
}

var (
	descPoolHosts   = describe("pool_hosts", "Hosts of the pool in each phase.", "pool", "phase")
	descPoolMin     = describe("pool_min_hosts", "The pool's minimum number of hosts.", "pool")
	descPoolMax     = describe("pool_max_hosts", "The pool's maximum number of hosts.", "pool")
	descPoolCost    = describe("pool_cost_total", "Cost of the pool's hosts.", "pool")
	descPoolSeconds = describe("pool_host_seconds_total", "Time of the pool's hosts.", "pool")
	descPoolStarts  = describe("pool_starts_total", "Hosts started or adopted by the pool.", "pool")
	descPoolBackoff = describe("pool_backing_off", "1 if the pool pauses after a failure.", "pool")
	descPoolError   = describe("pool_error", "1 if the pool has an error.", "pool")
)

// poolFigures keeps the highest totals so far, by the pool's ID. The totals are extrapolated with
// this machine's clock, so they can step back a little, which Prometheus would take for a reset.
type poolFigures struct {
	highest map[string]poolTotals
}

func (f *poolFigures) update(pools []pool) (metrics []prometheus.Metric) {
	highest := map[string]poolTotals{}
	for _, p := range pools {
		status, before := p.Status, f.highest[p.Status.ID]
		totals := poolTotals{max(status.Cost, before.Cost), max(status.HostMs, before.HostMs)}
		highest[status.ID] = totals
		for phase, hosts := range status.Phases {
			metrics = append(metrics, gauge(descPoolHosts, hosts, p.Name, phase))
		}
		metrics = append(metrics,
			gauge(descPoolMin, p.MinHosts, p.Name),
			gauge(descPoolMax, p.MaxHosts, p.Name),
			counter(descPoolCost, totals.Cost, p.Name),
			counter(descPoolSeconds, totals.HostMs/1000, p.Name),
			counter(descPoolStarts, status.Started, p.Name),
			gauge(descPoolBackoff, oneIf(status.BackingOff), p.Name),
			gauge(descPoolError, oneIf(status.Error != ""), p.Name))
	}
	f.highest = highest
	return metrics
}

func counter(desc *prometheus.Desc, value float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(desc, prometheus.CounterValue, value, labels...)
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
