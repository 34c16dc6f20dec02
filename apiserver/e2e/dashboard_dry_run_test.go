package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestThePageShowsTheControllersDryRunAndDoesJustThat(t *testing.T) {
	s := &site{cluster: newCluster(t)}
	s.startScheduler("scheduler")
	s.startWorker("--cpus", "4", "--memory-mb", "2048")
	submit := func(name string, words ...string) string {
		return s.xce(append([]string{"submit", "--quiet", "--wait-for-hosts", "--name", name,
			"--memory", "64", "--workdir", s.dir}, words...)...)
	}
	align := submit("align", "--tag", "run=7", "--array", "1-3", "--", "sh", "-c",
		"echo $XCE_ARRAY_INDEX >> ran; test $XCE_ARRAY_INDEX != 2 -o -e repaired")
	merge := submit("merge", "--tag", "run=7", "--afterok", align, "--", "true")
	long := submit("long", "--time", "1h", "--", "sleep", "600")
	lb := s.balance(s.url)
	b := s.browse()
	b.do(chromedp.Navigate(lb.URL + "/?view=tag&tag=run%3D7"))
	b.shows("#job .story", "2 completed")
	b.shows("#job .story", "1 failed")
	b.shows("#job .story", "1 killed")

	// A requeue from the list repeats the failed task and what depends on it, and only once.
	s.write("repaired", "")
	b.visit("?state=failed")
	b.until("!document.querySelector('[aria-label^=\"Select align\"]').click()")
	b.until("![...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Requeue').click()")
	b.shows("#proposal[open] #proposal-warning",
		fmt.Sprintf("Run again: align %s[2].\nRun again (downstream): merge %s.", align, merge))
	b.picture("requeue")
	lb.loseAnswer.Store(true)
	b.confirm()
	b.shows("#changes", "Requeue 1 job: done")
	s.await("", "GET jobs/"+merge, 200, `"state":"COMPLETED"`)
	ran, err := os.ReadFile(s.dir + "/ran")
	require.NoError(t, err)
	require.Equal(t, []string{"1", "2", "2", "3"}, slices.Sorted(strings.FieldsSeq(string(ran))))

	// A time limit that would end the job needs a second confirmation.
	s.await("", `POST job-changes/dry-run {"action": "modify", "ids": [`+long+`], "changes": {"time_limit_s": 1}}`,
		200, "timed_out")
	b.visit("?job=" + long)
	b.shows("#job h2", "running")
	b.press("Change")
	b.until("(document.querySelector('#proposal[open] [name=time_limit_s]').value = 0.01, " +
		"!document.getElementById('proposal-do').click())")
	b.shows("#proposal[open] #proposal-problem", "Nothing was sent")
	b.shows("#proposal-warning", "Ended at once, for having run longer than that: long "+long)
	b.press("Cancel")

	// The job ends between the last dry run and the change, which would now do something else.
	b.press("Requeue")
	b.shows("#proposal[open] #proposal-warning", "losing progress: long "+long)
	lb.beforeChange <- func() {
		status, body := s.send("", "POST jobs/"+long+"/kill")
		assert.Equal(t, 2, status/100, body)
		assert.Eventually(t, func() bool {
			_, job, _ := s.do("GET", "/api/v1/jobs/"+long, "", "")
			return job["state"] == "KILLED"
		}, patience, patience/1000)
	}
	b.confirm()
	b.shows("#changes .failed", "the jobs have changed since the dry run")
	require.Equal(t, "KILLED", s.expect(200, "GET", "jobs/"+long, "")["state"])

	// One confirmation kills an array whose tasks keep starting.
	busy := submit("busy", "--hold", "--array", "1-3", "--", "sleep", "600")
	b.visit("?array=" + busy)
	b.shows("#job h2", "busy")
	b.press("Kill")
	b.shows("#proposal[open] #proposal-warning", "Cancelled before starting")
	s.xce("release", busy+"_1")
	s.await("", "GET arrays/"+busy, 200, `"RUNNING":1`)
	lb.beforeChange <- func() { s.xce("release", busy) }
	b.confirm()
	b.shows("#changes", "Kill array "+busy+": done")
	b.shows("#job .story", "3 tasks: 3 killed")
}

func TestThePageLosesNoReasonAndStrandsNoJobThatCameAfterItsWarning(t *testing.T) {
	s := &site{cluster: newCluster(t)}
	s.startWorker("--cpus", "4", "--memory-mb", "2048")
	s.await("", "GET hosts/host1", 200, "")
	s.must(`POST reservations {"name": "lab", "hosts": ["host1"], "queues": ["default"],
		"start_time": "2090-01-01T00:00:00Z", "end_time": "2090-01-02T00:00:00Z"}`)
	lb := s.balance(s.url)
	b := s.browse()
	b.do(chromedp.Navigate(lb.URL + "/?view=usage"))
	b.press("Remove")
	lb.beforeChange <- func() {
		s.xce("submit", "--name", "exam", "--reservation", "lab", "--time", "1m", "--workdir", s.dir, "--", "true")
	}
	b.confirm()
	b.shows("#changes .failed", "job 1 waits for reservation 'lab'")
	b.press("Remove")
	b.shows("#proposal[open] #proposal-warning", "will be held: exam 1")
	b.confirm()
	b.shows("#changes", "Remove reservation lab: done")

	b.visit("?view=host&host=host1")
	b.press("Drain")
	lb.beforeChange <- func() { s.xce("drain", "host1", "--reason", "DIMM broken") }
	b.confirm()
	b.shows("#proposal[open] #proposal-problem", "host host1 is drained")
	require.Equal(t, "DIMM broken", s.expect(200, "GET", "hosts/host1", "")["drain_reason"])
	b.confirm()
	b.shows("#proposal[open] #proposal-warning", `This replaces the reason "DIMM broken"`)
	b.confirm()
	b.shows("#changes", "Drain host1: done")
}
