package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// withOutlook adds a pending job that is not in the plan, and the scheduler's answer about it.
func withOutlook() (cluster *mock, address string) {
	cluster = newMock(6, 0)
	job := cluster.add(row{Name: "waits", User: "ann", State: "PENDING", Reason: "needs 2 hosts"})
	cluster.more = object{fmt.Sprintf("jobs/%d/why", job.ID): object{
		"job_id": job.ID, "state": "PENDING", "queue": "<i>batch</i>", "position": 731,
		"estimated_start_time": cluster.now.Add(3 * time.Hour), "hosts": []string{"node02", "node03"},
		"obstacles": []any{object{"reason": "needs 2 hosts"}, object{"reason": "license <b>x</b>"}},
		"suggestions": []any{
			object{"option": "--time", "value": "2h", "estimated_start_time": cluster.now}},
		"all_changes_tried": false}}
	return cluster, fmt.Sprint("?job=", job.ID)
}

func TestAPendingJobShowsWhatIsInItsWayAndWhatWouldStartItSooner(t *testing.T) {
	cluster, address := withOutlook()
	p := browse(t, cluster, address, 1280, 900)
	p.shows("#why", "Number 731 in line in queue <i>batch</i>.")
	require.Equal(t, "needs 2 hosts | license <b>x</b>", p.text("#why li"))
	require.Equal(t, "--time 2h", p.text("#why td:first-child"))
	require.Contains(t, p.text("#why"), "no time to try other changes")
	require.Contains(t, p.text("#planned"), "Planned on node02, node03 for ")
	p.inEveryLook("job-why")

	cluster.with(func() { cluster.rows[len(cluster.rows)-1].State = "HELD" })
	p.shows("#job h2", "held")
	require.Empty(t, p.text("#why, #planned"))
}

func TestADryRunSaysWhenAJobWouldStartAndSubmitsNothing(t *testing.T) {
	cluster, _ := withOutlook()
	cluster.more["submissions/dry-run"] = cluster.more["jobs/525/why"]
	cluster.more["jobs/525/why"].(object)["notices"] = []string{"a likely mistake"}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#jobs", "sweep")
	p.click("#submit")
	p.fill("script", "true")
	p.fill("gpus", "2")
	p.click("#try")
	p.shows("#dry-run", "It would start in about ")
	require.Regexp(t, `(?s)on node02, node03\. Nothing was submitted.*a likely mistake.*Number 731.*license <b>x</b>.*--time 2h`, p.text("#dry-run"))
	p.inEveryLook("dry-run")
	cluster.with(func() {
		require.Equal(t, object{"gpu": 2.0}, cluster.body["gres"])
		require.Empty(t, cluster.done)
		cluster.more["submissions/dry-run"] = fault{400, "E_XCE_INVALID", "at most 8 GPUs"}
	})

	p.fill("gpus", "0")
	require.Empty(t, p.text("#dry-run"), "the answer was for another job")
	p.click("#try")
	p.shows("#dry-run", "The dry run failed: at most 8 GPUs")
}

func TestASlowSchedulerDoesNotHoldUpAJobsPageAndIsAskedOnce(t *testing.T) {
	cluster, address := withOutlook()
	asked, answer := make(chan struct{}, 100), make(chan struct{})
	cluster.before = func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/why") {
			asked <- struct{}{}
			select {
			case <-answer:
			case <-r.Context().Done():
			}
		}
	}
	p := browse(t, cluster, address, 1280, 900)
	p.shows("#job .story", "needs 2 hosts")
	require.Empty(t, p.text("#why"))
	close(answer)
	p.shows("#why", "Number 731")
	require.Len(t, asked, 1)
}
