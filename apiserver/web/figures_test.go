package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
)

func TestAnArrayShowsEachRequestAndTheTimeOfAShortTask(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.rows[34].MemoryMB = 1024
	cluster.rows[22].Start = cluster.rows[22].End
	p := browse(t, cluster, "?array=23", 1280, 900)
	p.shows("#job .facts", "Request per task")
	assert.Contains(t, p.text("#job .facts"), "1 CPU (12 tasks)\n1 CPU, 1 GiB (488 tasks)")
	assert.Regexp(t, `0\s+completed\s+0 s`, p.text("#tasks-table"))
	p.press("Change")
	assert.Contains(t, p.text("#proposal"), "This changes the waiting tasks")
}

func TestAdviceEndsWithAChangeOfItsJob(t *testing.T) {
	cluster, address := withOutlook()
	p := browse(t, cluster, address, 1280, 900)
	p.shows("#why", "Number 731")
	cluster.with(func() {
		job := cluster.rows[len(cluster.rows)-1]
		job.Reason, job.ModifyIndex = "waits for 2 CPUs", job.ModifyIndex+1
		cluster.more["jobs/525/why"].(object)["position"] = 2
	})
	p.visit(address)
	p.shows("#job .story", "waits for 2 CPUs")
	assert.NotContains(t, p.text("#why"), "731")
}

func TestASearchOfOutputEndsWithItsJob(t *testing.T) {
	p := browse(t, newMock(6, 0), "?job=22", 1280, 900)
	p.shows("#output", "step 1")
	p.do(chromedp.SendKeys("#output-search", "absent", chromedp.ByQuery))
	p.visit("?job=21")
	p.shows("#job h2", "assemble")
	p.shows("#output", "step 1")
}

func TestTheClusterPageShowsTheWaitSinceARequeueAndALongElection(t *testing.T) {
	cluster := newMock(6, 0)
	job := cluster.add(row{Name: "again", User: "zoe", State: "PENDING"})
	job.Eligible = ptr(cluster.now.Add(-3 * time.Minute))
	cluster.more = object{"cluster/samples": object{"samples": []any{object{"time": cluster.now, "seconds": 60,
		"running": 1, "waiting": 0, "failed": 0,
		"elections": []any{object{"time": cluster.now, "took_ms": 215144, "leader_id": 2}}}}}}
	p := browse(t, cluster, "?user=zoe", 1280, 900)
	p.shows("#jobs", "again")
	assert.Equal(t, "for 3 min", p.text("#jobs .when"))
	assert.Contains(t, p.text("#failovers"), "took over in 3 min")
}

func TestAHostShowsATimeoutAndADrainThatIsNotRecordedYet(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.add(row{Name: "slow", User: "ann", State: "TIMEOUT", End: &cluster.now, Hosts: []string{"node05"}})
	cluster.more = object{"hosts/node05": cluster.hosts[4]}
	p := browse(t, cluster, "?view=host&host=node05", 1280, 900)
	p.shows("#job h2", "node05")
	assert.Contains(t, p.text("#recent-failures-table"), "slow")
	assert.Contains(t, p.text("#status-history-table"), "drained: disk is replaced")
}

func TestUsageHasOneColorPerUserAndTheHoursOfEveryUser(t *testing.T) {
	cluster := newMock(6, 0)
	share := func(name string, cpus, gpus int) object { return object{"name": name, "cpus": cpus, "gpus": gpus} }
	none := []string{}
	cluster.more = object{"report": sampleReport(), "users": object{"users": []any{}}, "licenses": object{"licenses": []any{}},
		"accounts": object{"accounts": []any{object{"account": "<i>lab</i>", "user": "bob"}}},
		"cluster/samples": object{"samples": []any{object{"time": cluster.now, "seconds": 60,
			"users": []any{share("bob", 9, 1), share("eve", 1, 9)}}}},
		"reservations": object{"reservations": []any{object{"name": "lab", "hosts": []string{"node01"}, "cpus": 4,
			"comment": "a course", "users": none, "accounts": none, "queues": none, "denied_users": none,
			"denied_accounts": none, "repeat": "none"}}}}
	p := browse(t, cluster, "?view=usage", 1280, 900)
	p.shows("#reservations-table", "lab")
	assert.Equal(t, "running,running", p.script(`[...document.querySelectorAll("#job time-chart")]
		.map((one) => one.chart.lines.find((line) => line.name === "bob").kind)`))
	assert.Regexp(t, `bob\s+0\s+0\s+1,200`, p.text("#users-table"))
	assert.Regexp(t, `bob\s+1\s+1,200`, p.text("#accounts-table"))
	assert.Regexp(t, `(?s)4 CPUs each.*a course`, p.text("#reservations-table"))
}

func TestAReportHasFractionsAPeriodInUTCAndOnlyItsOwnDownloadError(t *testing.T) {
	cluster := newMock(6, 0)
	report := sampleReport()
	report["total"].(object)["used_s"].(object)["cpu"] = 20.8 * 3600
	cluster.more = object{"report": report}
	p := browse(t, cluster, "", 1280, 900)
	p.do(emulation.SetTimezoneOverride("America/New_York"))
	p.visit("?view=report&month=2026-03")
	p.shows("#hours-table", "(total)")
	assert.Contains(t, p.text("#hours-table"), "20.8")
	assert.Regexp(t, `from Mar 1, 2026.*\(UTC\)`, p.text("#job"))
	cluster.with(func() { cluster.more["report"] = fault{400, "E_XCE_INVALID", "too many rows"} })
	p.click("#job .bar button")
	p.shows("#job [role=alert]", "too many rows")
	p.visit("?view=report&month=2026-02")
	p.shows("#job", "cannot read the usage")
	assert.Empty(t, p.text("#job [role=alert]"))
}

func TestTheLastLabelOfTheTimelinesAxisIsWhole(t *testing.T) {
	p := browse(t, newMock(3, 0), "", 1280, 900)
	p.shows("#jobs", "sweep")
	// The range ends three hours from now, which is just after a tick.
	p.script(fmt.Sprintf("Date.now = () => %d", time.Now().Truncate(time.Hour).Add(time.Minute).UnixMilli()))
	p.do(emulation.SetTimezoneOverride("UTC"))
	p.visit("?view=timeline")
	p.shows("#tracks", "node03")
	assert.Equal(t, "true", p.script(`[".axis span:last-of-type", ".axis"]
		.map((one) => document.querySelector(one).getBoundingClientRect().right).reduce((label, axis) => label <= axis)`))
}
