package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

func TestThePageShowsThePlanAndTheTextsOfARealCluster(t *testing.T) {
	c, _, waiting := clusterWithWaitingJob(t)
	b := c.browse()
	b.do(chromedp.Navigate(fmt.Sprint(c.url, "/?job=", waiting)))
	b.shows("#planned", "Planned on host1")
	b.shows("#why", "Number 1 in line")
	why := c.expect(200, "GET", fmt.Sprint("jobs/", waiting, "/why"), "")
	b.shows("#why li", why["obstacles"].([]any)[0].(map[string]any)["reason"].(string))
	b.press("timeline")
	b.press("host1")
	b.shows("#periods", "planned")

	c.expect(200, "POST", "hosts/host1/drain?reason=%3Cb%3Efan", "")
	require.Regexp(t, `host1 +DRAINED .*<b>fan`, c.xce("hosts"))
	b.press("Open host1")
	b.shows("#job h2 .state", "drained")
	b.until("document.querySelector('#job .story').innerText === '<b>fan'")
}

// The dashboard repeats the scheduler's rules for counting, so this compares the two.
func TestAnAccountsMetersAreFullWhenTheSchedulerFindsItsLimitsReached(t *testing.T) {
	c := newCluster(t)
	c.startScheduler("scheduler")
	c.startWorker("--cpus", "4", "--memory-mb", "2048", "--gres", "gpu:h100:2")
	c.expect(200, "PUT", "accounts/lab", `{"quota": {"max_gpus": 2, "max_memory_mb": 2048},
		"max_gres": {"gpu:h100": 2}, "guaranteed_gpus": 4, "guaranteed_gres": {"gpu:h100": 3}}`)
	user := c.expect(200, "GET", "whoami", "")["user"]
	c.expect(200, "PUT", fmt.Sprint("accounts/lab/users/", user), "{}")
	const job = `{"command": ["sleep", "600"], "account": "lab", "memory_mb": 64,
		"gres": {"gpu:h100": 1}, "exclusive": %t}`
	c.submit(fmt.Sprintf(job, true))
	why := fmt.Sprint("/api/v1/jobs/", c.submit(fmt.Sprintf(job, false)), "/why")
	c.eventually(time.Minute, "the first job has used up the three limits", func() bool {
		_, answer, _ := c.do("GET", why, "", "")
		obstacles, _ := answer["obstacles"].([]any)
		reached := map[any]bool{}
		for _, obstacle := range obstacles {
			reached[obstacle.(map[string]any)["reason_arguments"].(map[string]any)["resource"]] = true
		}
		return reached["gpu"] && reached["mem"] && reached["gres/gpu:h100"]
	})

	b := c.browse()
	b.shows("#free-gpus", "0 of 2")
	b.press("Usage")
	for _, meter := range []string{"2 of 2 GPUs", "2 GiB of 2 GiB memory", "2 of 2 gpu:h100",
		"0 of 4 GPUs", "2 of 3 gpu:h100"} {
		b.shows("#guarantees-and-limits-table", meter)
	}
}
