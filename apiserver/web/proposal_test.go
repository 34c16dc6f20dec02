package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func (p *page) value(name string) string {
	p.t.Helper()
	return p.script("document.querySelector('#proposal [name=" + name + "]').value")
}

// confirmsOnlyAfter confirms a dialog, which must stay open with the warning, and confirms again.
func (p *page) confirmsOnlyAfter(warning string) {
	p.t.Helper()
	p.script("document.getElementById('proposal-do').click()")
	p.shows("#proposal[open] #proposal-problem", "Nothing was sent. Confirm again")
	require.Contains(p.t, p.text("#proposal-warning"), warning)
	p.cluster.with(func() { require.Empty(p.t, p.cluster.changes) })
	p.picture(p.t.Name())
	p.click("#proposal-do")
	p.shows("#changes", "done")
}

func TestARequeueFromTheListRunsOnlyTheTasksThatWereListed(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?state=failed&name=sweep", 1280, 900)
	p.click("#jobs input")
	p.script("[...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Requeue').click()")
	p.shows("#proposal[open]", "sweep 23_4")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, "requeue 27")
}

func TestARequeueStopsIfTheJobHasCompletedMeanwhile(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.press("Requeue")
	p.shows("#proposal-warning", "losing progress: <b>align</b> 22.")
	cluster.with(func() { cluster.rows[21].State = "COMPLETED" })
	p.confirmsOnlyAfter("Run again, although completed: <b>align</b> 22.")
}

func TestATimeLimitThatEndsARunningJobNeedsASecondConfirmation(t *testing.T) {
	p := browse(t, newMock(6, 0), "?job=22", 1280, 900)
	p.press("Change")
	p.shows("#proposal", "The job has run for 25 min")
	p.script("document.querySelector('#proposal [name=time_limit_s]').value = 10")
	p.confirmsOnlyAfter("Ended at once, for having run longer than that: <b>align</b> 22.")
	p.cluster.hasChanged(t, `modify 22 {"time_limit_s":600}`)
}

func TestADrainDoesNotEraseAReasonThatCameMeanwhile(t *testing.T) {
	cluster := newMock(6, 0)
	host := cluster.hosts[1]
	cluster.more = object{"hosts/node02": host}
	p := browse(t, cluster, "?view=host&host=node02", 1280, 900)
	p.shows("#job .actions", "Drain")
	// The page's refresh reads the same path, so this waits for the dialog's own request.
	p.do(chromedp.Evaluate(`(() => {
		const real = fetch;
		let answer;
		window.fetch = (...all) => (answer = real(...all));
		[...document.querySelectorAll("#job button")].find((one) => one.innerText === "Drain").click();
		window.fetch = real;
		return answer.then(() => true);
	})()`, nil, awaited))
	cluster.with(func() { host["drained"], host["drained_by"], host["drain_reason"] = true, "bob", "DIMM broken" })
	p.confirmsOnlyAfter(`node02 is already drained by bob. This replaces the reason "DIMM broken".`)
}

func TestTheTimelineLabelsAReservationAndNamesTheJobsThatItsRemovalStrands(t *testing.T) {
	cluster := newMock(6, 0)
	job := cluster.add(row{Name: "exam", User: "eve", State: "PENDING", Reservation: "lab"})
	cluster.more = object{"reservations": object{"reservations": []any{object{"name": "lab",
		"hosts": []string{"node02"}, "users": []string{"eve"}, "cpus": 4, "repeat": "none",
		"start_time": cluster.now, "end_time": cluster.now.Add(30 * time.Minute)}}}}
	p := browse(t, cluster, "?view=timeline", 1280, 900)
	p.selectRow("node02")
	p.shows("#periods", "4 CPUs reserved for eve")
	p.picture("reservation")
	require.Contains(t, p.labels("node02"), "lab", "a running job covers its time")
	p.click("#periods button")
	p.shows("#proposal-warning", fmt.Sprint("will be held: exam ", job.ID))
	p.axe()
}

func TestATypedScriptOutlivesEscapeAReloadAndItsToken(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.token = "old"
	const script = "#!/bin/bash\nlist=(a b)"
	p := browse(t, cluster, "#token=old", 1280, 900)
	p.click("#submit")
	p.fill("script", script)
	require.Equal(t, script, p.value("script"), "no other #! line comes first")
	p.do(chromedp.KeyEvent(kb.Escape))
	cluster.with(func() { cluster.token = "new" })
	p.do(chromedp.Reload())
	p.shows("#login[open]", "You are signed out")
	p.do(chromedp.SendKeys("#login-token", "new"+kb.Enter, chromedp.ByQuery))
	p.shows("#who", "ann")
	p.click("#submit")
	p.shows("#proposal[open]", "Submits one job")
	require.Equal(t, script, p.value("script"))
	p.click("#proposal-do")
	p.shows("#changes", "done")
	p.click("#submit")
	p.shows("#proposal[open]", "Script")
	require.Empty(t, p.value("script"))
}

func TestTheFormTakesAFolderBelowTheHomeDirectoryAndNamesAnUnknownQueue(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"whoami": object{"user": "ann", "role": "user", "home": "/home/ann"}}
	p := browse(t, cluster, "", 1280, 900)
	p.click("#submit")
	p.fill("folder", "~/w")
	p.shows("#submit-summary", "in /home/ann/w.")
	p.fill("script", "#XCE --queue nosuch")
	p.shows("#submit-summary", "There is no queue nosuch.")
}
