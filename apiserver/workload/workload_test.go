package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
)

// scraper scrapes a collector whose clock and controllers the test controls.
type scraper struct {
	t         *testing.T
	collector *Collector
	handler   http.Handler
	nowMs     atomic.Int64
	reads     atomic.Int64
	reply     func(ctx context.Context) (string, error)
}

func newScraper(t *testing.T) *scraper {
	s := &scraper{t: t}
	s.nowMs.Store(1_000_000)
	s.collector = NewCollector(func(ctx context.Context, _ string, _ any) (json.RawMessage, error) {
		s.reads.Add(1)
		text, err := s.reply(ctx)
		return json.RawMessage(text), err
	}, zap.NewNop())
	s.collector.now = func() time.Time { return time.UnixMilli(s.nowMs.Load()) }
	s.collector.patience = time.Minute
	t.Cleanup(s.collector.Close)
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(s.collector.For(func(account string) bool { return !strings.HasPrefix(account, "hidden") }))
	s.handler = promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
	return s
}

func (s *scraper) pass(d time.Duration) { s.nowMs.Add(d.Milliseconds()) }

func (s *scraper) scrape() map[string]float64 {
	recorder := httptest.NewRecorder()
	s.handler.ServeHTTP(recorder, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	require.Equal(s.t, http.StatusOK, recorder.Code, recorder.Body.String())
	series := map[string]float64{}
	for _, line := range strings.Split(recorder.Body.String(), "\n") {
		if at := strings.LastIndex(line, " "); at > 0 && line[0] != '#' {
			value, err := strconv.ParseFloat(line[at+1:], 64)
			require.NoError(s.t, err)
			series[line[:at]] = value
		}
	}
	return series
}

// scrapeWith scrapes ten seconds later, when the controllers answer with these members.
func (s *scraper) scrapeWith(members string) map[string]float64 {
	s.pass(10 * time.Second)
	s.reply = func(context.Context) (string, error) {
		return `{"wait_bounds_s": [1, 60], ` + members + `}`, nil
	}
	return s.scrape()
}

func total(series map[string]float64, name string) (count int, sum float64) {
	for key, value := range series {
		if strings.HasPrefix(key, name+"{") {
			count, sum = count+1, sum+value
		}
	}
	return count, sum
}

func TestReportsResourcesReasonsAndWaits(t *testing.T) {
	series := newScraper(t).scrapeWith(`
		"hosts": {"UP": {"cpus": 16, "gpus": 2, "memory_mb": 4}},
		"queues": {"gpu": {"cpus": 8, "gpus": 2, "memory_mb": 2}, "idle": {"cpus": 16}},
		"running": [{"queue": "gpu", "account": "lab", "jobs": 2, "cpus": 6, "gpus": 1, "memory_mb": 1,
			"measured_gpus": 1, "busy_gpus": 0.25}],
		"pending": [{"queue": "gpu", "account": "lab", "why": "priority", "jobs": 5, "oldest_ms": 1000000},
		            {"queue": "gpu", "account": "lab", "why": "held", "jobs": 1, "oldest_ms": 1}],
		"start_waits": [{"queue": "gpu", "account": "lab", "counts": [1, 2, 4], "sum_ms": 1500}]`)
	const lab = `{account="lab",queue="gpu"`
	require.Subset(t, series, map[string]float64{
		`xce_workload_up`:                                 1,
		`xce_cluster_cpus{state="up"}`:                    16,
		`xce_cluster_memory_bytes{state="up"}`:            4 << 20,
		`xce_queue_gpus{queue="gpu"}`:                     2,
		`xce_allocated_cpus{account="",queue="idle"}`:     0,
		`xce_allocated_cpus` + lab + `}`:                  6,
		`xce_allocated_gpus` + lab + `}`:                  1,
		`xce_measured_gpus` + lab + `}`:                   1,
		`xce_busy_gpus` + lab + `}`:                       0.25,
		`xce_allocated_memory_bytes` + lab + `}`:          1 << 20,
		`xce_running_jobs` + lab + `}`:                    2,
		`xce_pending_jobs` + lab + `,reason="priority"}`:  5,
		`xce_pending_jobs` + lab + `,reason="held"}`:      1,
		`xce_pending_longest_wait_seconds` + lab + `}`:    10,
		`xce_job_wait_seconds_bucket` + lab + `,le="60"}`: 3,
		`xce_job_wait_seconds_count` + lab + `}`:          7,
		`xce_job_wait_seconds_sum` + lab + `}`:            1.5,
	})
}

func TestWaitsKeepGrowingAcrossAFailover(t *testing.T) {
	s := newScraper(t)
	count := func(epoch, started int) float64 {
		return s.scrapeWith(fmt.Sprintf(
			`"epoch": %d, "start_waits": [{"queue": "q", "account": "", "counts": [%d, 0, 0]}]`,
			epoch, started))[`xce_job_wait_seconds_count{account="",queue="q"}`]
	}
	require.Equal(t, []float64{5, 5, 7, 8, 18},
		[]float64{count(1, 5), count(1, 5), count(1, 7), count(2, 1), count(3, 10)})
}

func running(queues, accounts int, prefix string) string {
	var rows []string
	for queue := range queues {
		for account := range accounts {
			rows = append(rows, fmt.Sprintf(`{"queue": "q%d", "account": "%s%d", "jobs": %d, "cpus": 1}`,
				queue, prefix, account, 1+account))
		}
	}
	return `"running": [` + strings.Join(rows, ",") + `]`
}

func TestLabelsAreBoundedAndNothingIsLeftOut(t *testing.T) {
	series := newScraper(t).scrapeWith(running(150, 40, "a"))
	count, cpus := total(series, "xce_allocated_cpus")
	require.LessOrEqual(t, count, maxPairs+2*maxQueues+1)
	require.Equal(t, 150.0*40, cpus)
	require.Contains(t, series, `xce_allocated_cpus{account="a39",queue="q0"}`, "the busiest")
	require.Contains(t, series, `xce_allocated_cpus{account="(other)",queue="q0"}`)
	require.Equal(t, 50.0*40, series[`xce_allocated_cpus{account="(other)",queue="(other)"}`])
}

func TestIdleAccountsGiveUpTheirLabels(t *testing.T) {
	s := newScraper(t)
	s.scrapeWith(running(1, maxPairs, "old"))
	const newcomer = `xce_allocated_cpus{account="new0",queue="q0"}`
	require.NotContains(t, s.scrapeWith(running(1, 1, "new")), newcomer)
	s.pass(idleFor)
	require.Contains(t, s.scrapeWith(running(1, 1, "new")), newcomer)
}

func TestAccountsThatOnlyWaitCannotTakeAllLabels(t *testing.T) {
	s := newScraper(t)
	invented := strings.Replace(running(1, maxPairs+10, "invented"), "running", "pending", 1)
	s.scrapeWith(invented)
	series := s.scrapeWith(invented + "," + running(1, 1, "lab"))
	require.Equal(t, 1.0, series[`xce_allocated_cpus{account="lab0",queue="q0"}`])
	count, _ := total(series, "xce_allocated_cpus")
	require.LessOrEqual(t, count, maxPairs+2)
}

func TestSlowReadsAreRare(t *testing.T) {
	s := newScraper(t)
	s.reply = func(context.Context) (string, error) {
		s.pass(time.Second)
		return "{}", nil
	}
	for range pauseFactor {
		s.scrape()
		s.pass(time.Second)
	}
	require.EqualValues(t, 1, s.reads.Load())
	s.scrape()
	require.EqualValues(t, 2, s.reads.Load())
}

func TestAScrapeDoesNotWaitForAStalledRead(t *testing.T) {
	s := newScraper(t)
	s.scrapeWith(running(1, 1, "a"))
	s.pass(10 * time.Second)
	s.collector.patience = time.Millisecond
	s.reply = func(ctx context.Context) (string, error) {
		<-ctx.Done()
		return "", ctx.Err()
	}
	for range 3 {
		require.Subset(t, s.scrape(), map[string]float64{
			`xce_workload_age_seconds`: 10, `xce_allocated_cpus{account="a0",queue="q0"}`: 1})
	}
	s.collector.Close()
	require.EqualValues(t, 2, s.reads.Load())
}

func TestOldFiguresAreWithdrawnWhileReadsFail(t *testing.T) {
	s := newScraper(t)
	s.scrapeWith(running(1, 1, "a"))
	s.reply = func(context.Context) (string, error) { return "", errors.New("no primary") }
	s.pass(keepFor)
	require.Equal(t, 1.0, s.scrape()["xce_workload_up"])
	s.pass(time.Second)
	require.Equal(t, map[string]float64{"xce_workload_up": 0}, s.scrape())
}

func TestHiddenAccountsCountAsOther(t *testing.T) {
	series := newScraper(t).scrapeWith(`
		"running": [{"queue": "q", "account": "lab", "jobs": 1}, {"queue": "q", "account": "hidden1", "jobs": 2},
		            {"queue": "q", "account": "hidden2", "jobs": 4}],
		"start_waits": [{"queue": "q", "account": "hidden1", "counts": [1, 2, 4], "sum_ms": 1000}]`)
	require.Subset(t, series, map[string]float64{
		`xce_running_jobs{account="lab",queue="q"}`:               1,
		`xce_running_jobs{account="(other)",queue="q"}`:           6,
		`xce_job_wait_seconds_count{account="(other)",queue="q"}`: 7,
	})
	require.NotContains(t, fmt.Sprint(series), "hidden")
}
