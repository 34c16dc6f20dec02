package api

import (
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"xce.example/apiserver/model"
)

// metrics of one server, in a registry of its own.
type metrics struct {
	registry *prometheus.Registry
	requests *prometheus.CounterVec
	seconds  *prometheus.HistogramVec
	inFlight prometheus.Gauge
	refused  *prometheus.CounterVec
}

func newMetrics(s *Server) *metrics {
	m := &metrics{
		registry: prometheus.NewRegistry(),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "xce_apiserver_requests_total", Help: "Requests answered."}, []string{"route", "code"}),
		seconds: prometheus.NewHistogramVec(prometheus.HistogramOpts{Name: "xce_apiserver_request_seconds", Help: "Response time, excluding streams and long polls.",
			Buckets: []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10}}, []string{"route"}),
		inFlight: prometheus.NewGauge(prometheus.GaugeOpts{Name: "xce_apiserver_requests_in_flight", Help: "Requests in progress, including streams."}),
		refused: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "xce_apiserver_requests_refused_total",
			Help: "Requests refused because of a server limit. The 'limit' label identifies the limit."}, []string{"limit"}),
	}
	m.registry.MustRegister(m.requests, m.seconds, m.inFlight, m.refused, &state{server: s}, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if relay := s.options.Tunnel; relay != nil {
		m.registry.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "xce_apiserver_tunnel_streams", Help: "Open streams of machines outside the cluster."},
			func() float64 { return float64(relay.Streams()) }))
	}
	return m
}

func (m *metrics) answered(route string, status int, took time.Duration, waiting bool) {
	if route == "" {
		route = "none"
	}
	m.requests.WithLabelValues(route, strconv.Itoa(status)).Inc()
	if !waiting {
		m.seconds.WithLabelValues(route).Observe(took.Seconds())
	}
}

// serveMetrics leaves out the workload while it is not known what the caller may see of it.
func (s *Server) serveMetrics(w http.ResponseWriter, r *http.Request) {
	workload := prometheus.NewRegistry()
	if rights := model.RightsOf(r.Context()); rights != nil && s.options.Workload != nil {
		workload.MustRegister(s.options.Workload(seesAccount(rights)))
	}
	if rights := model.RightsOf(r.Context()); rights != nil && s.options.Services != nil {
		workload.MustRegister(s.options.Services.Metrics(func(user, account string) bool {
			return !rights.HidesJobs || user == rights.User || slices.Contains(rights.Coordinated, account)
		}))
	}
	promhttp.HandlerFor(prometheus.Gatherers{s.metrics.registry, workload}, promhttp.HandlerOpts{}).ServeHTTP(w, r)
}

// state reads what others know at the time of a scrape.
type state struct{ server *Server }

func gauge(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("xce_apiserver_"+name, help, labels, nil)
}

var (
	descReady    = gauge("backend_ready", "1 if the server is ready to forward requests.")
	descDegraded = gauge("backend_degraded", "1 if the controllers are not responding and "+
		"requests fail immediately.")
	descJoined = gauge("backend_joined", "1 if the server is subscribed to the cluster's events.")
	descAnswer = gauge("backend_last_answer_seconds", "Seconds since a controller last "+
		"responded, or -1 if none has.")
	descCalls   = gauge("backend_calls", "Controller calls in progress.")
	descWaiting = gauge("backend_calls_waiting", "Requests waiting because the limit on "+
		"concurrent calls is reached.")
	descSlots    = gauge("backend_calls_limit", "Limit on concurrent calls to the controllers.")
	descLibrary  = gauge("libxce", "Counters of the client library.", "counter")
	descStreams  = gauge("event_streams", "Streams and long polls subscribed to events.")
	descEvents   = gauge("events_total", "Events received from the controllers.")
	descGaps     = gauge("event_gaps_total", "Number of times that a slow client missed events.")
	descRevision = gauge("event_revision", "Revision of the newest event.")
)

func (c *state) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range []*prometheus.Desc{descReady, descDegraded, descJoined, descAnswer, descCalls, descWaiting, descSlots, descLibrary,
		descStreams, descEvents, descGaps, descRevision} {
		out <- desc
	}
}

func (c *state) Collect(out chan<- prometheus.Metric) {
	put := func(desc *prometheus.Desc, value float64, labels ...string) {
		kind := prometheus.GaugeValue
		if desc == descEvents || desc == descGaps {
			kind = prometheus.CounterValue
		}
		out <- prometheus.MustNewConstMetric(desc, kind, value, labels...)
	}
	truth := func(yes bool) float64 {
		if yes {
			return 1
		}
		return 0
	}
	connection := c.server.backend.Connection()
	put(descReady, truth(connection.Ready))
	put(descDegraded, truth(connection.Degraded))
	put(descJoined, truth(connection.Joined))
	put(descAnswer, max(-1, float64(connection.LastAnswerMs)/1000))
	running, waiting, slots := c.server.backend.Load()
	put(descCalls, float64(running))
	put(descWaiting, float64(waiting))
	put(descSlots, float64(slots))
	for name, value := range c.server.backend.LibraryStats() {
		put(descLibrary, value, name)
	}
	counts := c.server.hub.Counts()
	put(descStreams, float64(counts.Subscribers))
	put(descEvents, float64(counts.Published))
	put(descGaps, float64(counts.Gaps))
	put(descRevision, float64(counts.Last))
}
