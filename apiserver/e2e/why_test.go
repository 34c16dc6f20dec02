package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWhyAndADryRunSayWhatIsInTheWay(t *testing.T) {
	c, running, waiting := clusterWithWaitingJob(t)
	var why map[string]any
	c.eventually(time.Minute, "the second job is first in line", func() bool {
		_, why, _ = c.do("GET", fmt.Sprint("/api/v1/jobs/", waiting, "/why"), "", "")
		return why["position"] == 1.0
	})
	require.Equal(t, waiting, why["job_id"])
	require.Equal(t, []any{"host1"}, why["hosts"])
	obstacle := why["obstacles"].([]any)[0].(map[string]any)
	require.Equal(t, "waiting_for_idle_host", obstacle["reason_code"])

	dryRun := c.expect(200, "POST", "submissions/dry-run", exclusiveJob)
	require.Nil(t, dryRun["job_id"])
	require.Equal(t, 2.0, dryRun["position"])
	require.Less(t, why["estimated_start_time"], dryRun["estimated_start_time"])

	require.Contains(t, c.xce("why", fmt.Sprint(waiting)), "is number 1 in line")
	require.Contains(t, c.xce("submit", "--dry-run", "--", "true"), "It would be number 2 in line")
	after := c.xce("submit", "--dry-run", "--afterok", fmt.Sprint(running), "--", "true")
	require.Contains(t, after, "waiting for job 1 to succeed")
	c.expect(404, "GET", "jobs/3/why", "")
}
