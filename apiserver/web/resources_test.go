package web

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// press clicks the button that has this text.
func (p *page) press(text string) {
	p.t.Helper()
	p.shows("#job .actions", text)
	p.script(fmt.Sprintf("[...document.querySelectorAll('#job button')].find((one) => one.innerText === %q).click()", text))
}

func (p *page) fill(name, text string) {
	p.t.Helper()
	p.do(chromedp.SendKeys("#proposal [name="+name+"]", text, chromedp.ByQuery))
}

func TestAPreemptedJobShowsTheCauseAndItsOutput(t *testing.T) {
	cluster, job := withTraining("RUNNING")
	job.Attempts = []any{object{"number": 1, "hosts": "node02", "start_time": job.Submit, "end_time": job.Start,
		"state": "KILLED", "explanation": "preempted", "exit_code": 143, "exit_signal": 15}}
	job.State, job.Attempt, job.Eligible, job.Start, job.Hosts = "PENDING", 1, job.Start, nil, []string{}
	p := browse(t, cluster, "?job=525", 1400, 900)
	p.shows("#attempts-table", "preempted")
	require.Equal(t, "killed: preempted | pending", p.text(".life span"))
	p.shows("#output", "step 1")
	require.Equal(t, "up to attempt 1: 19 bytes", p.text("#output-note"))
}

func TestFractionsOfAGPUAreShownAsSuch(t *testing.T) {
	cluster := newMock(6, 0)
	for _, name := range []string{"gpu", "gpu:h100"} {
		held := object{"host": "node02", "gres": object{name: 1}, "gres_indices": object{name: []int{0}}, "gpu_fraction": 0.25}
		cluster.add(row{Name: "part", User: "ann", State: "RUNNING", Start: &cluster.now, Hosts: []string{"node02"},
			Gres: map[string]int{name: 1}, GPUFraction: 0.25, Allocations: []any{held}})
	}
	cluster.more = object{"hosts/node02": cluster.hosts[1]}
	p := browse(t, cluster, "?view=host&host=node02", 1400, 900)
	p.shows("#running-jobs-table", "1 CPU, 0.25 GPU")
	p.shows("#running-jobs-table", "1 CPU, 0.25 gpu:h100")
	p.shows("#gpus-table", "part 525 (0.25)\npart 526 (0.25)")
}

func TestFreeGPUsAreCountedByTypeOnHostsInService(t *testing.T) {
	cluster := newMock(6, 0)
	for i, used := range map[int]int{0: 1, 2: 6, 3: 0, 4: 0} { // 3 is unreachable, and 4 is drained
		cluster.hosts[i]["gres"], cluster.hosts[i]["used_gres"] = object{"gpu:h100": 8, "gpumem": 80}, object{"gpu:h100": used}
	}
	p := browse(t, cluster, "", 1400, 900)
	p.shows("#free-gpus", "h100")
	require.Equal(t, "no type | 7 of 8 | 4 | h100 | 9 of 32 | 7", p.text("#free-gpus td"))
	cluster.with(func() { cluster.hosts[0]["used_cpus"] = 64 })
	p.shows("#free-gpus", "2 of 32")
}

func TestAccountsShowTheirUseOfGuaranteesAndLimits(t *testing.T) {
	cluster := newMock(6, 0)
	for _, gres := range []map[string]int{{}, {"gpu": 2}} {
		cluster.add(row{User: "bob", Account: "optics", State: "RUNNING", Gres: gres,
			Allocations: []any{object{"host": "node02", "cpus": 8, "memory_mb": 1024, "gres": gres}}})
	}
	cluster.add(row{User: "bob", Account: "optics", State: "PENDING", Tasks: 5})
	cluster.more = object{"report": sampleReport(), "users": object{"users": []any{}},
		"licenses": object{"licenses": []any{}}, "reservations": object{"reservations": []any{}},
		"accounts": object{"accounts": []any{
			object{"account": "physics", "user": "", "guaranteed_cpus": 64, "guaranteed_gpus": 4, "user_defaults": object{"max_running": 3},
				"quota": object{"max_pending": 9, "max_cpus": 100, "max_submitted": 20, "max_memory_mb": 4096}},
			object{"account": "optics", "user": "", "parent": "physics"},
			object{"account": "optics", "user": "bob", "quota": object{"zero_limits": 1 << 3}}}}}
	p := browse(t, cluster, "?view=usage", 1400, 900)
	p.shows("#guarantees-and-limits-table", "physics")
	require.Equal(t, "8 of 64 CPUs | 2 of 4 GPUs | 0 of 9 pending jobs | 16 of 100 CPUs | 7 of 20 unfinished jobs | 2 GiB of 4 GiB memory | "+
		"2 of 3 running jobs | 2 of 0 GPUs", p.text("#guarantees-and-limits-table td div"))
	p.inEveryLook("accounts")
}

func TestAnArrayNamesItsSamples(t *testing.T) {
	cluster := newMock(6, 0)
	sheet := "XCE_SHEET_ROWS=\x1fLANE\x1fSAMPLE_ID"
	for i := range 500 {
		sheet += fmt.Sprintf("\x1e%d\x1f1\x1f<b>s%d</b>", i, i)
	}
	for _, task := range cluster.rows[22:35] {
		task.Env = []string{"HOME=/", sheet}
	}
	p := browse(t, cluster, "?array=23", 1400, 900)
	p.shows("#failures-table", "<b>s4</b>")
	p.shows("#job", "Showing 200 of 500 samples")
	require.Equal(t, "task 1 (<b>s1</b>): completed", p.script("document.querySelectorAll('.cells a')[1].ariaLabel"))
	p.picture("samples")
	p.click("#samples-table a")
	p.shows("#job h2", "sweep: <b>s4</b>")
	p.shows("#job-details", "LANE: 1")
}

func TestAWaitingJobIsChanged(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?job=524", 1400, 900)
	p.press("Change")
	p.fill("cpus", "64")
	p.axe()
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, `modify 524 {"cpus":64}`)
}

func TestChangeOffersEachOptionThatTheAdviceNames(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.add(row{Name: "fold", User: "ann", State: "PENDING", Nodes: 2, Gres: map[string]int{"gpu:a100": 4, "scratch": 1}})
	p := browse(t, cluster, "?job=525", 1400, 900)
	p.press("Change")
	require.Equal(t, "4", p.script("document.querySelector('#proposal [name=gres]').placeholder"))
	p.fill("gres", "2")
	p.fill("nodes", "1")
	p.fill("queue", "gpu")
	p.picture("change")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, `modify 525 {"gres":{"gpu:a100":2,"scratch":1},"nodes":1,"queue":"gpu"}`)
}

func TestAJobRunsAgainOnlyOnceItHasMoreMemoryAndTime(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.lose = 2
	p := browse(t, cluster, "?job=21", 1400, 900)
	p.press("Run again with more")
	p.fill("memory_mb", "1.5")
	p.fill("time_limit_s", "90")
	p.picture("run-again")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, `requeue 21 {"memory_mb":1536,"time_limit_s":5400}`)
}

func TestAPhoneShowsTheUsersJobsFirst(t *testing.T) {
	cluster := newMock(6, 5)
	cluster.add(row{Name: "foreign", User: "bob", State: "RUNNING", Start: &cluster.now})
	p := browse(t, cluster, "", 390, 844, chromedp.EmulateMobile)
	p.shows("#jobs", "foreign")
	var names []string
	require.NoError(t, json.Unmarshal([]byte(p.script("JSON.stringify([...document.querySelectorAll('#jobs b')].map((one) => one.innerText))")), &names))
	require.Equal(t, []string{"sweep", "<b>align</b>", "report", "assemble", "foreign"}, names[:5])
	require.Equal(t, "true", p.script("document.querySelector('#jobs b').getBoundingClientRect().top < innerHeight / 2"))
	p.picture("phone")
}
