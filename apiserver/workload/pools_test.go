package workload

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReportsPools(t *testing.T) {
	series := newScraper(t).scrapeWith(`"hosts": {"STARTING": {"cpus": 8}}, "pools": [
		{"name": "gpu", "min_hosts": 1, "max_hosts": 9, "status": {"id": "1", "cost": 2.5,
		 "host_ms": 1500, "started": 4, "backing_off": true, "error": "no capacity",
		 "phases": {"starting": 2, "running": 0}}},
		{"name": "cpu", "status": {"id": "2"}}]`)
	for name, value := range map[string]float64{
		`xce_cluster_cpus{state="starting"}`:          8,
		`xce_pool_hosts{phase="starting",pool="gpu"}`: 2,
		`xce_pool_hosts{phase="running",pool="gpu"}`:  0,
		`xce_pool_min_hosts{pool="gpu"}`:              1,
		`xce_pool_max_hosts{pool="gpu"}`:              9,
		`xce_pool_cost_total{pool="gpu"}`:             2.5,
		`xce_pool_host_seconds_total{pool="gpu"}`:     1.5,
		`xce_pool_starts_total{pool="gpu"}`:           4,
		`xce_pool_backing_off{pool="gpu"}`:            1,
		`xce_pool_error{pool="gpu"}`:                  1,
		`xce_pool_backing_off{pool="cpu"}`:            0,
		`xce_pool_error{pool="cpu"}`:                  0,
	} {
		require.Contains(t, series, name)
		require.Equal(t, value, series[name], name)
	}
}

func TestThePoolsTotalsFallOnlyWhenItIsAddedAgain(t *testing.T) {
	s := newScraper(t)
	totals := func(id string, value int) [2]float64 {
		series := s.scrapeWith(fmt.Sprintf(
			`"pools": [{"name": "p", "status": {"id": %q, "cost": %d, "host_ms": %[2]d000}}]`, id, value))
		return [2]float64{series[`xce_pool_cost_total{pool="p"}`],
			series[`xce_pool_host_seconds_total{pool="p"}`]}
	}
	require.Equal(t, [2]float64{10, 10}, totals("1", 10))
	require.Equal(t, [2]float64{10, 10}, totals("1", 9))
	require.Equal(t, [2]float64{11, 11}, totals("1", 11))
	require.Equal(t, [2]float64{1, 1}, totals("2", 1))
}
