package web

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	cdpbrowser "github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

type object = map[string]any

// inEveryLook checks the page in light and dark colors, and at the width of a phone.
func (p *page) inEveryLook(name string) {
	p.t.Helper()
	for _, look := range []struct {
		name, colors string
		width        int64
	}{{"light", "light", 1280}, {"dark", "dark", 1280}, {"phone", "light", 390}} {
		p.do(chromedp.EmulateViewport(look.width, 1500),
			emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: look.colors}}))
		// Colors fade from the previous look, and have no contrast halfway.
		p.script("document.getAnimations().filter((a) => a instanceof CSSTransition).map((a) => a.finish()).length")
		require.Equal(p.t, "true", p.script("document.documentElement.scrollWidth <= innerWidth"), "%s is wider than the screen", look.name)
		p.picture(name + "-" + look.name)
		if look.name != "phone" {
			p.axe()
		} else {
			p.requireTablesFit()
		}
	}
}

// withTraining adds a job on two hosts that lost a host once, and a step of it on each host.
func withTraining(state string) (*mock, *row) {
	m := newMock(6, 0)
	ago := func(minutes time.Duration) *time.Time { return ptr(m.now.Add(-minutes * time.Minute)) }
	held := func(host string) any {
		return object{"host": host, "cpus": 16, "memory_mb": 65536, "gres": object{"gpu": 2}, "gres_indices": object{"gpu": []int{1, 3}}}
	}
	var end *time.Time
	if state == "COMPLETED" {
		end = ago(0)
	}
	job := m.add(row{Name: "train", User: "ann", State: state, Submit: ago(60), Start: ago(20), End: end, Hosts: []string{"node02", "node06"}, CPUs: 16, Nodes: 2,
		MemoryMB: 65536, TimeLimit: ptr(86400), Script: "#!/bin/sh\nsrun train '<img src=x>'\n", Steps: 1, Allocations: []any{held("node02"), held("node06")},
		Usage: map[string]int{"cpu_ms": 4 * 1200000, "peak_memory_kb": 4 << 20, "wall_ms": 1200000}, LostTime: 600000, UsefulShare: 0.8,
		Attempts: []any{
			object{"number": 1, "hosts": "node[02,04]", "start_time": ago(50), "end_time": ago(22), "state": "LOST", "explanation": "host node04 was lost"},
			object{"number": 2, "hosts": "node[02,06]", "start_time": ago(20), "end_time": end, "state": state, "explanation": ""}}})
	job.Attempt = 2
	for i, host := range job.Hosts {
		m.add(row{Name: "rank", User: "ann", State: state, StepOf: job.ID, Submit: ago(19), Start: ago(19), End: end, Hosts: []string{host},
			Usage: map[string]int{"cpu_ms": (1 + 2*i) * 1200000, "peak_memory_kb": 2 << 20}})
	}
	return m, job
}

func TestAJobShowsAttemptsStepsUsagePerHostAndAdvice(t *testing.T) {
	cluster, _ := withTraining("COMPLETED")
	cluster.output = "\x1b[32mepoch 1\x1b[0m loss 4.98\n 10%|#   |\r100%|####|\n"
	p := browse(t, cluster, "?job=525", 1280, 900)
	p.shows(".life", "attempt 1 lost: host node04 was lost")
	p.shows("#attempts-table", "node[02,04]")
	p.shows("#lost-time", "Time lost to restarts: 10 min. Overall, 80% of the time was spent on useful work.")
	p.shows("#steps-table", "525.0")
	require.Regexp(t, `(?s)node02\s+1\.0 of 16.*node06\s+3\.0 of 16\s+2 GiB of 64 GiB`, p.text("#usage-per-host-table"))
	require.Equal(t, "The job used 4.0 of 32 CPUs on average. Try requesting 6 CPUs in total (3 per host). | The job used at most 4 GiB of memory. Try requesting 6 GiB per host. | The job ran for 20 min of its 1 d limit. Try requesting 40 min.",
		p.text(".advice li"))
	p.click("#script summary")
	p.shows("#script", "srun train '<img src=x>'")
	p.shows("#output", "100%")
	p.inEveryLook("training")
}

func TestEveryRestartHasACauseThatAPhoneShows(t *testing.T) {
	cluster, job := withTraining("COMPLETED")
	failed := func(number int, explanation string) object {
		return object{"number": number, "hosts": "node02", "start_time": job.Submit, "end_time": job.Start, "state": "FAILED",
			"explanation": explanation}
	}
	job.Attempts = []any{failed(1, "exit code 75"), failed(2, "killed by signal 11")}
	job.State, job.Start, job.End = "PENDING", nil, nil
	p := browse(t, cluster, "?job=525", 390, 900)
	p.shows(".life", "attempt 1 failed: exit code 75")
	p.shows(".life", "attempt 2 failed: killed by signal 11")
	const causes = "#attempts-table td:nth-child(3)"
	require.Equal(t, "exit code 75 | killed by signal 11", p.text(causes))
	require.Equal(t, "true", p.script("document.querySelector('"+causes+"').getBoundingClientRect().right <= "+
		"document.querySelector('#attempts-table').getBoundingClientRect().right"))
}

func TestTheMemoryAxisHasRoundValues(t *testing.T) {
	cluster, _ := withTraining("RUNNING")
	cluster.output = "1000 0 1024 -1\n2000 500 2048 -1\n3000 900 4096 -1\n" // also served as the samples
	p := browse(t, cluster, "?job=525", 1280, 900)
	p.shows("#job-details .charts", "64 GiB")
	require.Equal(t, "0 MiB,32 GiB,64 GiB", p.script("document.querySelector('[aria-label^=Memory]').plot.axes[1]._values"))
}

func TestAnArrayIDShowsTheStateOfTheWholeArray(t *testing.T) {
	p := browse(t, newMock(6, 0), "?job=23", 1280, 900)
	p.shows("#job h2", "completed")
	require.Regexp(t, `^Array 23\s+running\s+500 tasks: 7 completed, 1 failed, 488 pending, 4 running\.`, p.text("#whole-array"))
	p.inEveryLook("first-task")
	p.click("#whole-array a")
	p.shows("#job", "Requeue failed tasks")
}

func TestAnArrayWithItsOwnIDIsFoundByThatID(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.add(row{ID: 9001, Name: "shards", User: "ann", ArrayID: ptr(9000), ArrayIndex: ptr(0), Tasks: 3, Indices: ptr("0-2"), State: "HELD"})
	cluster.add(row{ID: 9004, Name: "merge", User: "ann", State: "PENDING", Dependencies: []any{object{"kind": "afterok", "job_id": 9000}}})
	p := browse(t, cluster, "?job=9004", 1280, 900)
	p.shows(".before", "shards 9000")
	p.click(".before a")
	p.shows("#whole-array", "3 tasks")
}

func TestADeadHostHasOneStatus(t *testing.T) {
	cluster := newMock(6, 0)
	host := cluster.hosts[5]
	host["state"], host["joined_time"], host["unreachable_time"] = "GONE", cluster.now.Add(-time.Hour), cluster.now
	cluster.more = object{"hosts/node06": host, "hosts/node06/history": object{"periods": []any{
		object{"start_time": cluster.now.Add(-time.Hour), "condition": "up"},
		object{"start_time": cluster.now, "condition": "down"}}}}
	p := browse(t, cluster, "?view=host&host=node06", 1280, 900)
	p.shows("#job", "No contact since")
	require.Equal(t, "gone", p.text("#job h2 .state"))
	require.Equal(t, 1, strings.Count(p.text("#job > :not(#status-history-table)"), "gone"))
	require.Equal(t, "gone", p.text("#status-history-table td:last-child"))
	require.NotRegexp(t, "down|Connected since|free", p.text("#job"))
}

func TestOutputIsRenderedSearchedAndDownloaded(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.output = "\x1b[1;31mError\x1b[0m <b>x</b>\r\n 10%|#  |\r100%|###|\nlong text\r\x1b[Kshort\nouter 1\ninner 1\x1b[A\router 2\n\n" +
		"\x1b]8;;javascript:x\x07link\x1b]8;;\x07 \x1b[38;5;46mno error\x1b[39m\x1b[?25l\nabc\b\bX\n\x1b["
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.shows("#output", "link")
	require.Equal(t, "Error <b>x</b>\n100%|###|\nshort\nouter 2\ninner 1\nlink no error\naXc\n", p.script("document.getElementById('output').textContent"))
	require.Equal(t, "Error | no error", p.text("#output .c1.bold, #output .c2"))
	require.Empty(t, p.text("#output :not(span)"))
	p.do(chromedp.SendKeys("#output-search", "ERROR", chromedp.ByQuery))
	p.shows("#output-note", "2 matching lines")
	require.Equal(t, "Error | error", p.text("#output mark"))

	folder := t.TempDir()
	p.do(cdpbrowser.SetDownloadBehavior(cdpbrowser.SetDownloadBehaviorBehaviorAllow).WithDownloadPath(folder))
	p.click("#output-download")
	require.Eventually(t, func() bool {
		saved, _ := os.ReadFile(filepath.Join(folder, "xce-22.out"))
		return string(saved) == cluster.output
	}, time.Minute, 50*time.Millisecond)
}

func TestAHostPageShowsItsDevicesAndTheirFaults(t *testing.T) {
	cluster, _ := withTraining("RUNNING")
	gpu := func(number int, fault string) object {
		return object{"number": number, "resource": "gpu", "uuid": "GPU-card", "numa_node": 0, "peers": []int{}, "fault": fault}
	}
	host := cluster.hosts[1]
	host["hardware"] = object{"gpus": []any{gpu(1, ""), gpu(2, "<b>Xid 79</b>"), gpu(4, "")},
		"network_cards": []any{object{"name": "mlx5_0", "kind": "infiniband", "numa_node": -1}}}
	cluster.more = object{"hosts/node02": host}
	p := browse(t, cluster, "?view=host&host=node02", 1280, 900)
	p.shows("#gpus-table", "GPU-card")
	require.Equal(t, "train 525 | out of service | free", p.text("#gpus-table td:nth-child(2)"))
	p.shows("#job .story", "GPU 2: <b>Xid 79</b>")
	p.shows("#network-cards-table", "mlx5_0")
}

func TestAHostWithAllGPUsTakenLooksFullAndHasAPage(t *testing.T) {
	cluster, _ := withTraining("RUNNING")
	host := cluster.hosts[1]
	host["used_cpus"], host["used_gres"] = 1, object{"gpu": 4}
	cluster.more = object{"hosts/node02": host, "hosts/node02/history": object{"periods": []any{
		object{"start_time": cluster.now.Add(-2 * time.Hour), "condition": "up"},
		object{"start_time": cluster.now.Add(-time.Hour), "condition": "drained", "drained": true, "reason": "<i>fan</i>"},
		object{"start_time": cluster.now, "condition": "up"}}}}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#hosts", "4/4 GPUs")
	const tile = "#hosts a[href$=node02]"
	require.Equal(t, "1", p.script("document.querySelector('"+tile+"').style.getPropertyValue('--use')"))
	p.click(tile)
	p.shows("#gpus-table", "train 525")
	require.Equal(t, "free | train 525 | free | train 525", p.text("#gpus-table td:nth-child(2)"))
	require.NotContains(t, p.text("#running-jobs-table"), "rank")
	p.shows("#recent-failures-table", "assemble 21")
	require.Equal(t, "back in service | drained: <i>fan</i>", p.text("#status-history-table td:nth-child(2)"))
	p.inEveryLook("host")
	p.click("#job .actions button")
	p.click("#proposal-do")
	p.shows("#job .actions", "Resume")
}

func TestTheMapGroupsHostsByRackInNetworkOrder(t *testing.T) {
	cluster := newMock(12, 0)
	for i, host := range cluster.hosts[:11] {
		host["location"] = []string{"spine1/rack10", "spine1/rack2"}[i/6]
	}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#hosts .rack", "4 of 6 up")
	require.Equal(t, "No location | spine1/rack2 | spine1/rack10", p.text("#hosts .rack b"))
	p.picture("racks")
}

func sampleReport() object {
	line := func(kind, user string, depth int) object {
		return object{"kind": kind, "account": "<i>lab</i>", "user": user, "depth": depth, "jobs": 7,
			"used_s":   object{"cpu": 1200 * 3600, "gres/gpu": 3 * 3600, "gres/gpu:h100": 7200, "mem": 4096 * 3600},
			"failed_s": object{"cpu": 5 * 3600}, "preempted_s": object{}, "mean_wait_s": 5, "max_wait_s": 9}
	}
	return object{"since_time": "2026-03-01T00:00:00Z", "until_time": "2026-04-01T00:00:00Z",
		"notices": []string{"a notice"}, "total": line("total", "", 0),
		"rows": []any{line("account_total", "", 0), line("usage", "bob", 1)}}
}

func TestTheReportPage(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"report": sampleReport()}
	p := browse(t, cluster, "?view=report&month=2026-03", 1280, 900)
	p.shows("#hours-table", "<i>lab</i>")
	require.Regexp(t, `bob\s+7\s+1,200\s+3\s+2\s+4\s+–\s+5\s`, p.text("#hours-table"))
	p.shows("#job", "a notice")
	p.inEveryLook("report")
	asks := func(request string) {
		require.Eventually(t, func() bool {
			cluster.mu.Lock()
			defer cluster.mu.Unlock()
			return slices.Contains(cluster.asked, request)
		}, 30*time.Second, 20*time.Millisecond, request)
	}
	p.do(chromedp.Evaluate("HTMLAnchorElement.prototype.click = () => {}; 0", nil)) // saves no file
	p.click("#job .bar button")
	asks("report?month=2026-03&by=account%2Cuser&format=csv")
	p.do(chromedp.Evaluate("Object.assign(document.querySelector('#job [name=by]'), {value: 'user'})"+
		".dispatchEvent(new Event('change'))", nil))
	asks("report?month=2026-03&by=user")
}

func TestTheUsagePage(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{
		"users": object{"users": []any{object{"name": "<i>ann</i>", "running": 5, "pending": 489}, object{"name": "bob", "running": 1, "pending": 0}}},
		"accounts": object{"accounts": []any{object{"account": "vision", "user": "", "shares": 40,
			"budgets": []any{object{"resource": "gres/gpu", "minutes": 60000}}, "used": []any{object{"resource": "gres/gpu", "seconds": 900000}}},
			object{"account": "vision", "user": "bob", "shares": 0}}},
		"licenses": object{"licenses": []any{object{"name": "matlab", "total": 10, "used": 3, "elsewhere": 1}}},
		"reservations": object{"reservations": []any{object{"name": "exam", "hosts": []string{"node01"}, "start_time": "2020-06-01T09:00:00Z", "end_time": "2020-06-01T10:00:00Z",
			"users": []string{"eve"}, "accounts": []string{}, "queues": []string{},
			"denied_users": []string{}, "denied_accounts": []string{}, "repeat": "daily"}}},
	}
	cluster.more["report"] = sampleReport()
	p := browse(t, cluster, "?view=usage", 1280, 900)
	p.shows("#job .u-legend", "<i>ann</i>")
	require.Equal(t, "CPUs by user | GPUs by user | CPUs by account | GPUs by account", p.text("#job figcaption"))
	require.Regexp(t, `bob\s+1\s+0\s+1,200\s+3`, p.text("#users-table"), "from the ledger, not the samples")
	p.shows("#accounts-table", "250 of 1,000 gres/gpu hours")
	require.Equal(t, "40 | 1", p.text("#accounts-table td:nth-child(3)"))
	p.shows("#licenses-table", "3 of 10")
	p.shows("#reservations-table", "exam")
	p.shows("#reservations-table", "repeats: daily")
	require.NotContains(t, p.text("#reservations-table"), "2020", "the next occurrence, not the first")
	p.inEveryLook("usage")
}

func TestChartsStartAtTheFirstSample(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"cluster/samples": object{"samples": []any{object{"time": cluster.now.Add(-10 * time.Minute), "seconds": 60, "running": 1, "waiting": 0, "failed": 0}}}}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#charts .u-legend", "running")
	require.Equal(t, "true", p.script("Date.now() - document.querySelector('time-chart').plot.scales.x.min < 3600e3"))
}

func TestTheFormSubmitsWhatTheServerParsed(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#jobs", "sweep")
	p.click("#submit")
	p.shows("#submit-summary", "Submits one job")
	paste := func(script string) {
		p.do(chromedp.SetValue("#proposal textarea", script, chromedp.ByQuery),
			chromedp.Evaluate("document.querySelector('#proposal textarea').dispatchEvent(new Event('input', {bubbles: true}))", nil))
	}
	paste("#!/bin/sh\n#XCE --bad")
	p.click("#proposal-do")
	p.shows("#proposal[open] #submit-summary", "the script:2: unknown #XCE option <i>--bad</i>")
	paste("#!/bin/sh\n#XCE -c16")
	p.shows("#submit-summary", "Submits one job with 16 CPUs to the queue batch.")
	p.shows("#submit-summary", "ignoring line 4")
	p.do(chromedp.SendKeys("#proposal [name=name]", "new", chromedp.ByQuery),
		chromedp.Evaluate("for (const _ of [1, 2]) document.getElementById('proposal-do').click()", nil))
	p.shows("#job h2", "new")
	cluster.with(func() {
		require.Equal(t, map[string]int{"jobs": 1}, cluster.done)
		require.Equal(t, "directives=applied", cluster.query)
		require.Equal(t, object{"name": "new", "cpus": 16.0, "script": "#!/bin/sh\n#XCE -c16\n"}, cluster.body)
	})
}

func TestOnlyTheFailedTasksOfAnArrayAreRequeued(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?array=23", 1280, 900)
	p.press("Requeue failed tasks")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, "requeue 27")
}

// A month in which every measure has a share of each day.
func sampleSiteReport(hasAttempts bool, measures ...string) object {
	figures := func(days, phase int, more object) object {
		whole := object{"cpu": 0, "gres/gpu": 0, "mem": 0}
		for i, measure := range measures[1:] {
			cpuS := days * 86400 * (20 + (phase*(i+3))%13) * 4 / (1 + i*i)
			part := object{"cpu": cpuS, "gres/gpu": cpuS / 16, "mem": cpuS * 4096}
			more[measure+"_s"] = part
			for resource, seconds := range part {
				whole[resource] = whole[resource].(int) + seconds.(int)
			}
		}
		more[measures[0]+"_s"] = whole
		if hasAttempts {
			more["attempts"] = days
		}
		return more
	}
	day := func(n int) time.Time { return time.Date(2026, 3, 1+n, 0, 0, 0, 0, time.UTC) }
	var intervals []any
	for n := range 31 {
		intervals = append(intervals, figures(1, n, object{"since_time": day(n), "until_time": day(n + 1)}))
	}
	return object{"since_time": day(0), "until_time": day(31), "notices": []string{}, "intervals": intervals,
		"total": figures(31, 0, object{}), "hosts": []any{},
		"rows": []any{figures(31, 0, object{"queue": "<i>gpu</i>", "user": "ann", "account": "lab"})}}
}

func TestTheReportsAboutTheSite(t *testing.T) {
	failures := sampleSiteReport(true, "lost", "host", "restart", "preemption", "failure")
	failures["hosts"] = []any{object{"host": "node04", "attempts": 3, "lost_s": object{"cpu": 7200, "mem": 1}}}
	cluster := newMock(6, 0)
	cluster.more = object{"report/failures": failures,
		"report/efficiency": sampleSiteReport(true, "allocated", "used"),
		"report/utilization": sampleSiteReport(false, "capacity", "allocated", "idle", "drained", "down",
			"reserved", "maintenance", "powering", "unknown")}
	p := browse(t, cluster, "?view=report&topic=utilization&month=2026-03", 1280, 900)
	p.shows("#hours-table", "<i>gpu</i>")
	require.Regexp(t, `CPUs\s+115,[\d.]+\s+59,520\s`, p.text("#hours-table"))
	require.Equal(t, "CPUs | GPUs | Memory (GiB)", p.text("#job figcaption"))
	p.inEveryLook("utilization")
	choose := func(topic string) {
		p.do(chromedp.Evaluate("Object.assign(document.querySelector('#job [name=topic]'), {value: '"+
			topic+"'}).dispatchEvent(new Event('change'))", nil))
	}
	choose("efficiency")
	p.shows("#hours-table", "100.0%")
	require.Equal(t, "CPUs used | GPUs used | Memory used", p.text("#job figcaption"))
	choose("failures")
	p.shows("#hosts-that-lost-most-table", "node04")
	require.Contains(t, p.text("#hosts-that-lost-most-table"), "<0.01")
}

func TestAChartAveragesOnlyOverTheRecordedTime(t *testing.T) {
	report := sampleSiteReport(false, "capacity", "allocated", "idle", "drained", "down",
		"reserved", "maintenance", "powering", "unknown")
	report["intervals"].([]any)[0].(object)["allocated_s"] = object{"cpu": 5 * 3600}
	report["notice_codes"] = []object{{"reason_code": "records_begin_later",
		"reason_arguments": object{"since": "2026-03-01T23:00:00Z"}}}
	cluster := newMock(6, 0)
	cluster.more = object{"report/utilization": report}
	p := browse(t, cluster, "?view=report&topic=utilization&month=2026-03", 1280, 900)
	p.shows("#job figcaption", "CPUs")
	require.Equal(t, "5", p.script(
		"document.querySelector('time-chart').chart.lines.find((one) => one.name === 'allocated').values[0]"))
}
