package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/user"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

func (m *mock) with(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

// axe says what of the page people with a screen reader, without a mouse or with weak eyes cannot use.
func (p *page) axe() {
	p.t.Helper()
	me, err := user.Current()
	require.NoError(p.t, err)
	source, err := os.ReadFile(me.HomeDir + "/.cache/xce/axe.min.js") // tools/setup.sh puts it there
	require.NoError(p.t, err, "run tools/setup.sh system")
	var found string
	p.do(chromedp.Evaluate(string(source)+";0", nil), chromedp.Evaluate(`axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"] }).then((all) => JSON.stringify(all.violations.map((one) =>
		[one.id, one.nodes.length, one.nodes[0].html.slice(0, 200), one.nodes[0].failureSummary])))`, &found, awaited))
	require.Equal(p.t, "[]", found)
}

func TestWhatRunsComesFirstAndAnArrayIsOneRow(t *testing.T) {
	p := browse(t, newMock(36, 50), "", 1600, 1000)
	p.shows("#jobs", "<b>align</b>")
	p.shows("#jobs", "488 pending")
	require.Equal(t, "running,pending,finished", strings.ToLower(p.script("[...document.querySelectorAll('#jobs .part th')].map((one) => one.firstChild.data).join()")))
	require.Equal(t, "1", p.script("[...document.querySelectorAll('#jobs .what b')].filter((one) => one.innerText === 'sweep').length"))
	p.shows("#hosts-wrong", "node04: unreachable")
	p.shows("#hosts-wrong", "disk is replaced")
	p.shows("#controllers", "unreachable for 1 min")
	p.shows("#queues", "stopped")
	p.shows("#age", "live, controller 2 is primary")
	p.shows("#charts .u-legend", "pending")
	p.picture("cluster")
	p.axe()
}

func TestDarkAndNarrow(t *testing.T) {
	p := browse(t, newMock(6, 5), "", 390, 844, chromedp.EmulateMobile)
	p.do(emulation.SetEmulatedMedia().WithFeatures([]*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: "dark"}}))
	p.shows("#jobs", "488 pending")
	require.Equal(t, "true", p.script("document.documentElement.scrollWidth <= innerWidth"), "nothing is wider than the screen")
	p.picture("narrow")
	p.axe()
}

func TestFiltersAreInTheAddressAndKeysMove(t *testing.T) {
	p := browse(t, newMock(6, 5), "?user=bob", 1280, 900)
	p.shows("#jobs", "old19")
	require.Equal(t, "bob", p.script("document.getElementById('filter').elements.user.value"))
	require.NotContains(t, p.text("#jobs"), "sweep")
	p.do(chromedp.Evaluate("document.querySelector('#filter [name=user]').value = ''", nil), chromedp.SendKeys("#filter [name=user]", "eve", chromedp.ByQuery))
	p.shows("#jobs", "big")
	require.Equal(t, "?user=eve", p.script("location.search"))
	p.do(chromedp.Evaluate("document.activeElement.blur()", nil), chromedp.KeyEvent("j"), chromedp.KeyEvent("j"))
	require.Equal(t, "many0", p.text(":focus b"))
	p.do(chromedp.KeyEvent("x"))
	p.shows("#choice", "1 row selected")
	p.do(chromedp.Evaluate("document.querySelector('a[data-row]').click()", nil))
	p.shows("#job h2", "big")
	p.do(chromedp.KeyEvent(kb.Escape))
	p.shows("#jobs", "sweep")
	p.do(chromedp.Evaluate("history.back()", nil))
	p.shows("#job h2", "big")
}

func TestAJobsPageTellsItsLifeAndItsOutputGrows(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.shows("#output", "step 1 <i>of</i> 3")
	p.shows(".life", "until the time limit")
	p.shows(".used", "20.0 of 32")
	cluster.with(func() { cluster.output += "step 2\n" })
	p.shows("#output", "step 1 <i>of</i> 3\nstep 2")
	p.picture("job")
	p.axe()
	p.do(chromedp.Evaluate("document.querySelector('nav a').click()", nil))
	p.shows("#jobs", "report")
	p.do(chromedp.Evaluate("[...document.querySelectorAll('#jobs a')].find((a) => a.innerText.includes('report')).click()", nil))
	p.shows(".before", "assemble 21")
	p.shows(".estimate", "later")
	p.picture("waits")
}

func TestAJobWithPartsShowsEachPart(t *testing.T) {
	cluster := newMock(6, 0)
	job := cluster.add(row{Name: "mixed", User: "ann", State: "PENDING", Parts: []object{
		{"nodes": 1, "cpus": 2}, {"nodes": 2, "cpus": 6, "gres": object{"gpu": 2}}}})
	p := browse(t, cluster, fmt.Sprint("?job=", job.ID), 1280, 900)
	p.shows("#job-details", "2 CPUs; and 2 hosts of 6 CPUs, 2 GPUs")
}

func TestAnArrayIsAGridOfTasksThatOpen(t *testing.T) {
	p := browse(t, newMock(6, 0), "?array=23", 1280, 900)
	p.shows("#job", "500 tasks")
	require.Equal(t, "500", p.script("document.querySelectorAll('.cells a').length"))
	p.picture("array")
	p.axe()
	p.do(chromedp.Focus(".cells a", chromedp.ByQuery), chromedp.KeyEvent(kb.ArrowRight))
	require.Equal(t, "task 1: completed", p.script("document.activeElement.ariaLabel"))
	p.click(".cells .failed")
	p.shows("#job h2", "task 4 of array")
}

// The primary dies while many jobs are killed, answers are lost, and the page is loaded anew: each job is killed once.
func TestNoChangeIsLostOrDoneTwice(t *testing.T) {
	cluster := newMock(6, 100)
	failover, reloaded := false, false // guarded by the mock's lock
	cluster.before = func(r *http.Request) {
		if r.URL.Path == "/api/v1/job-changes" {
			cluster.with(func() { cluster.down = failover || len(cluster.done) > 0 && !reloaded })
		}
	}
	p := browse(t, cluster, "?user=eve&state=waiting", 1280, 900)
	p.shows("#jobs", "many0")
	p.click("#jobs input")
	p.do(chromedp.Evaluate("[...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Select all matching').click()", nil))
	p.shows("#choice", "101 rows selected")
	cluster.with(func() { cluster.add(row{Name: "late", User: "eve", State: "PENDING"}) })
	p.do(chromedp.Evaluate("[...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Kill').click()", nil))
	p.shows("#proposal", "101 jobs, owned by eve")
	p.shows("#proposal-warning", "and 95 more")
	p.picture("kill")
	p.axe()
	cluster.with(func() { failover = true })
	p.click("#proposal-do")
	p.shows("#changes", "retrying until there is a response")
	p.shows("#age", "old: the controllers do not answer")
	p.picture("failover")
	cluster.with(func() { failover, cluster.lose = false, 1 })
	require.Eventually(t, func() (applied bool) {
		cluster.with(func() { applied = len(cluster.done) > 0 })
		return applied
	}, time.Minute, 10*time.Millisecond)
	p.do(chromedp.Reload())
	cluster.with(func() { reloaded = true })
	p.shows("#changes", "done")
	cluster.with(func() {
		require.Equal(t, map[string]int{"job-changes": 1}, cluster.done)
		require.Equal(t, 101, cluster.count("KILLED"))
		require.Equal(t, "PENDING", cluster.rows[len(cluster.rows)-1].State, "what came later is not touched")
	})
	p.shows("#jobs", "late")
}

func TestANoticeAboutOneOfManyJobsStays(t *testing.T) {
	p := browse(t, newMock(6, 30), "?user=eve&state=waiting", 1280, 900)
	p.shows("#jobs", "many0")
	p.click("#jobs input")
	p.do(chromedp.Evaluate("[...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Select all matching').click()", nil))
	p.shows("#choice", "31 rows selected")
	p.do(chromedp.Evaluate("[...document.querySelectorAll('#choice button')].find((one) => one.innerText === 'Kill').click()", nil))
	p.click("#proposal-do")
	p.shows("#changes", "done")
	require.Contains(t, p.text("#changes"), "its series has ended")
}

func TestSubmitSaysWhatItMakesAndMakesItOnce(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.lose = 3
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#jobs", "sweep")
	p.click("#submit")
	p.fill("script", "true")
	p.do(chromedp.SendKeys("#proposal [name=name]", "fresh", chromedp.ByQuery), chromedp.SendKeys("#proposal [name=gpus]", "2", chromedp.ByQuery))
	p.shows("#proposal output", "Submits one job with 1 CPU, 2 GPUs to the queue batch.")
	p.picture("submit")
	p.axe()
	p.click("#proposal-do")
	p.shows("#job h2", "fresh")
	cluster.with(func() { require.Equal(t, map[string]int{"jobs": 1}, cluster.done) })
}

func TestAnUnknownOutcomeIsNotShownAsARefusal(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.faults = []fault{{status: 502}, {504, "E_XCE_OUTCOME_UNKNOWN", "no answer in time"}}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#jobs", "sweep")
	p.click("#submit")
	p.fill("script", "true")
	p.click("#proposal-do")
	p.shows("#changes", "no answer in time") // the request is repeated after the proxy's error
	require.Contains(t, p.text("#changes"), "1 unknown outcome")
	require.NotContains(t, p.text("#changes"), "refusal")
}

func TestATokenIsAskedForAndForgottenByTheForm(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.token = "T"
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#login[open]", "This server requires a token")
	p.axe()
	p.do(chromedp.SendKeys("#login-token", " T "+kb.Enter, chromedp.ByQuery))
	p.shows("#jobs", "sweep")
	p.shows("#who", "ann")
	require.Equal(t, "", p.script("document.getElementById('login-token').value"))
}

func TestATokenInTheAddressIsTakenOutOfIt(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.token = "T"
	p := browse(t, cluster, "#token=T", 1280, 900)
	p.shows("#jobs", "sweep")
	require.NotContains(t, p.script("location.href"), "token")
}

func TestAHundredThousandJobsAreNoMoreThanAFew(t *testing.T) {
	cluster := newMock(400, 100000)
	p := browse(t, cluster, "", 1600, 1000)
	p.shows("#jobs", "of 100,003")
	var size struct{ Elements, Bytes int }
	require.NoError(t, json.Unmarshal([]byte(p.script(`JSON.stringify({ Elements: document.querySelectorAll("*").length,
		Bytes: performance.getEntriesByType("resource").filter((one) => one.name.includes("/assets/")).reduce((sum, one) => sum + one.transferSize, 0) })`)), &size))
	require.Less(t, size.Elements, 3000)
	require.Less(t, size.Bytes, 200_000)
	p.picture("many")
}
