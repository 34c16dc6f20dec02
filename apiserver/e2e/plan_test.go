package e2e

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestThePlanAndTheLoadSurviveAFailover(t *testing.T) {
	c, _, waiting := clusterWithWaitingJob(t)
	check := func() {
		var starts []any
		c.eventually(time.Minute, "only the waiting job is planned", func() bool {
			_, plan, _ := c.do("GET", "/api/v1/plan", "", "")
			starts, _ = plan["starts"].([]any)
			return len(starts) == 1 && starts[0].(map[string]any)["job_id"] == waiting
		})
		start := starts[0].(map[string]any)
		require.Equal(t, []any{"host1"}, start["hosts"])
		require.Less(t, start["start_time"], start["end_time"])

		var load map[string]any
		c.eventually(time.Minute, "the host has a load", func() bool {
			_, host, _ := c.do("GET", "/api/v1/hosts/host1", "", "")
			load, _ = host["load"].(map[string]any)
			return load != nil
		})
		require.LessOrEqual(t, load["cpu_percent"], 100.0)
		require.Positive(t, load["used_memory_mb"])
		require.Less(t, load["used_memory_mb"], load["total_memory_mb"])
	}
	check()
	kill(c.controllers[c.primary()])
	check()
}
