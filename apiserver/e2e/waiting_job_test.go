package e2e

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

const exclusiveJob = `{"command": ["sleep", "600"], "exclusive": true, "time_limit_s": 600}`

// submit returns the ID of a new job, which is killed at the end of the test.
func (c *cluster) submit(job string) any {
	c.t.Helper()
	// The default is /tmp, where another user's run may have left an output file of the same name.
	job = strings.Replace(job, "{", fmt.Sprintf(`{"work_dir": %q, `, c.dir), 1)
	id := c.expect(201, "POST", "jobs", job)["id"]
	c.t.Cleanup(func() {
		c.xce("kill", fmt.Sprint(id))
		c.expect(200, "GET", fmt.Sprint("jobs/", id, "?until=ended&wait=1m"), "")
	})
	return id
}

// clusterWithWaitingJob has one host and two jobs that each need all of it.
func clusterWithWaitingJob(t *testing.T) (c *cluster, running, waiting any) {
	c = newCluster(t)
	c.startScheduler("scheduler")
	c.startWorker()
	c.eventually(time.Minute, "the host has joined", func() bool {
		status, _, _ := c.do("GET", "/api/v1/hosts/host1", "", "")
		return status == 200
	})
	return c, c.submit(exclusiveJob), c.submit(exclusiveJob)
}
