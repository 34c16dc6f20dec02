package services

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The first is for requests that no replica has answered.
var statusClasses = [...]string{"failed", "1xx", "2xx", "3xx", "4xx", "5xx"}

// counts of the requests that this server has passed to one service.
type counts struct {
	requests    [len(statusClasses)]atomic.Uint64
	nanoseconds atomic.Int64
}

func (c *counts) add(status int, took time.Duration) {
	c.requests[min(status/100, len(statusClasses)-1)].Add(1)
	c.nanoseconds.Add(took.Nanoseconds())
}

func metric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("xce_service_"+name, help, append([]string{"user", "service"}, labels...), nil)
}

var (
	descWanted   = metric("replicas_wanted", "Replicas that a service should have.")
	descReady    = metric("replicas_ready", "Replicas to which this server sends requests.")
	descRestarts = metric("restarts_total", "Replicas that have ended or been lost.")
	descRequests = metric("requests_total", "Finished requests through this server, by the "+
		"class of the replica's status, or 'failed' if none answered.", "code")
	descSeconds = metric("request_seconds_total", "Total duration of those requests.")
)

type collector struct {
	gateway *Gateway
	sees    func(user, account string) bool
}

// Metrics returns those of the services whose owner and account sees accepts.
func (g *Gateway) Metrics(sees func(user, account string) bool) prometheus.Collector {
	return collector{g, sees}
}

func (collector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{descWanted, descReady, descRestarts, descRequests, descSeconds} {
		out <- desc
	}
}

func (c collector) Collect(out chan<- prometheus.Metric) {
	c.gateway.mu.RLock()
	defer c.gateway.mu.RUnlock()
	for _, service := range c.gateway.services {
		known := service.record.Load()
		if !c.sees(known.User, known.Account) {
			continue
		}
		put := func(desc *prometheus.Desc, kind prometheus.ValueType, value float64, more ...string) {
			out <- prometheus.MustNewConstMetric(desc, kind, value,
				append([]string{known.User, known.Name}, more...)...)
		}
		put(descWanted, prometheus.GaugeValue, float64(known.Wanted))
		put(descReady, prometheus.GaugeValue, float64(service.readyReplicas()))
		put(descRestarts, prometheus.CounterValue, float64(known.Restarts))
		put(descSeconds, prometheus.CounterValue, time.Duration(service.counts.nanoseconds.Load()).Seconds())
		for i, class := range statusClasses {
			put(descRequests, prometheus.CounterValue, float64(service.counts.requests[i].Load()), class)
		}
	}
}
