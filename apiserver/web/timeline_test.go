package web

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// reads counts the requests that contain the text.
func (m *mock) reads(text string) (n int) {
	m.with(func() {
		for _, request := range m.asked {
			if strings.Contains(request, text) {
				n++
			}
		}
	})
	return n
}

// selectRow lists the periods of a row of the timeline.
func (p *page) selectRow(name string) {
	p.t.Helper()
	p.click(fmt.Sprintf("#timeline button[aria-label^='%s:']", name))
}

// painted says whether a host's track has any color at that fraction of its width.
func (p *page) painted(host string, at float64) string {
	p.t.Helper()
	return p.script(fmt.Sprintf(`((canvas) => canvas.getContext("2d").getImageData(canvas.width * %f, 0, 1, canvas.height)
		.data.filter((value, i) => i %% 4 === 3 && value > 0 && value < 255).length > 0)(document.querySelector("[title=%s] + * canvas"))`, at, host))
}

func TestTheTimelineShowsJobsReservationsOutagesAndEstimates(t *testing.T) {
	cluster, _ := withTraining("RUNNING")
	in := func(minutes time.Duration) time.Time { return cluster.now.Add(minutes * time.Minute) }
	for i, host := range cluster.hosts {
		host["location"] = []string{"rack10", "rack2"}[i/3]
	}
	cluster.hosts[3]["unreachable_time"] = in(-22)
	cluster.hosts[0]["hardware"] = object{"gpus": []any{object{"number": 0, "fault": "Xid 79"}}}
	cluster.more = object{
		"reservations": object{"reservations": []any{
			object{"name": "<i>exam</i>", "hosts": []string{"node01"}, "start_time": in(-690), "end_time": in(-680), "repeat": "hourly"},
			object{"name": "upgrade", "hosts": []string{}, "all_hosts": true, "maintenance": true, "start_time": in(120), "end_time": in(150), "repeat": "none"},
			object{"name": "over", "hosts": []string{"node01"}, "start_time": in(-900), "end_time": in(-800), "repeat": "none"}}},
		"hosts/node06/history": object{"periods": []any{
			object{"start_time": in(-300), "condition": "drained", "drained": true, "reason": "fan"},
			object{"start_time": in(-240), "condition": "up"}}},
	}
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#tracks", "node06")
	require.Equal(t, "rack2 | node04 | node05 | node06 | rack10 | node01 | node02 | node03", p.text("#tracks li"))
	p.shows("#unplanned", "2 jobs")
	require.Empty(t, p.text("#omissions"))

	p.selectRow("node04")
	p.shows("#periods", "ann, lost, host node04 was lost")
	require.Equal(t, "upgrade | out of service | train 525", p.text("#periods td:first-child"))
	p.selectRow("node06")
	p.shows("#periods", "drained: fan")
	require.Equal(t, "true", p.painted("node06", 0.15), "the drain")
	require.Equal(t, "false", p.painted("node06", 0.4), "idle")
	require.Equal(t, "true", p.painted("node06", 0.65), "the job")
	p.selectRow("node01")
	p.shows("#periods", "<b>align</b> 22")
	require.Equal(t, 9, strings.Count(p.text("#periods"), "<i>exam</i>"), "once per hour")
	require.NotRegexp(t, "over|out of service", p.text("#periods"))
	p.selectRow("Waiting")
	p.shows("#periods", "sweep 23[12-499]")
	p.inEveryLook("timeline")
	p.click("#periods a")
	p.shows("#job h2", "sweep")
}

// labels returns the texts that a host's track draws, without the marks of their direction.
func (p *page) labels(host string) []string {
	p.t.Helper()
	return strings.Split(p.script(fmt.Sprintf(`((track) => {
		const texts = [];
		track.canvas.getContext("2d").fillText = (text) => texts.push(text.replace(/[\u2068\u2069]/g, ""));
		track.draw();
		return texts.join("|");
	})(document.querySelector("[title=%s] + *"))`, host)), "|")
}

func TestABusyHostsRowGrowsAndNoLabelCutsAnID(t *testing.T) {
	cluster := newMock(9, 0)
	run := func(name, host string, from, minutes time.Duration) {
		start := cluster.now.Add(-from * time.Minute)
		cluster.add(row{Name: name, User: "ann", State: "COMPLETED", Start: &start,
			End: ptr(start.Add(minutes * time.Minute)), Hosts: []string{host}})
	}
	for i := range time.Duration(8) { // 525 to 532, of which the later ones are longer
		run("busy", "node07", 300-i, 100+10*i)
	}
	run("a-name-that-is-too-long-for-its-bar", "node08", 300, 40) // 533
	run("short", "node08", 260, 14)
	run("tiny", "node08", 246, 1)
	run("last", "node08", 245, 1) // 536
	cluster.add(row{Name: "held", User: "ann", State: "HELD", ArrayID: ptr(537), Tasks: 10, Indices: ptr("0-9")})
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#tracks", "node09")
	require.ElementsMatch(t, []string{"busy 528", "busy 529", "busy 530", "busy 531", "busy 532", "3 more jobs"}, p.labels("node07"))
	require.Regexp(t, `^a-n[\w-]*… 533\|534\|last 536$`, strings.Join(p.labels("node08"), "|"))
	require.Equal(t, "101,32,32 0,0", p.script(`((rows) => rows.map((one) => one.height) + " " +
		rows.slice(1).map((one, i) => one.top - rows[i].bottom))(
		[...document.querySelectorAll("#tracks li")].slice(6).map((one) => one.getBoundingClientRect()))`))
	p.shows("#unplanned", "12 jobs")
	p.picture("timeline-busy")
}

func TestTheTimelineOfAHugeClusterIsBoundedAndSaysWhatItOmits(t *testing.T) {
	cluster := newMock(10000, 2500)
	for i := range 10500 {
		cluster.add(row{Name: "busy", User: "bob", State: "RUNNING", Start: &cluster.now, Hosts: []string{fmt.Sprintf("node%02d", i%10000+1)}})
	}
	cluster.more = object{"reservations": object{"reservations": []any{}}}
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#omissions", "The timeline shows only the 2,000 oldest waiting jobs.")
	p.script("document.getElementById('tracks').scrollTop = 1e6")
	p.shows("#tracks", "node10000")
	require.Equal(t, "true", p.script("document.querySelectorAll('#job *').length < 300"))
	require.Eventually(t, func() bool { return cluster.reads("node10000/history") > 0 }, time.Minute, 50*time.Millisecond)
	require.LessOrEqual(t, cluster.reads("/history?since=8d"), 64*cluster.reads("reservations"), "only for the two screens")
	require.LessOrEqual(t, cluster.reads("host="), 64*cluster.reads("reservations"), "likewise")
	require.LessOrEqual(t, cluster.reads("fields=")-cluster.reads("host="), 4*cluster.reads("reservations"))
	require.LessOrEqual(t, cluster.reads("hosts?"), 1+cluster.reads("reservations"), "each page costs as much as all hosts")

	p.do(chromedp.SendKeys("#track-search", "node9000", chromedp.ByQuery))
	p.shows("#tracks", "node9000")
	p.do(chromedp.Focus("#tracks button", chromedp.ByQuery), chromedp.KeyEvent(kb.Enter))
	p.shows("#periods", "busy")
	require.Equal(t, "node9000: 1 job", p.script("document.activeElement.ariaLabel"))
	require.Positive(t, cluster.reads("host=node9000&"))
}

func TestTheTimelineRepeatsOnlyTheReadThatABusyServerRefused(t *testing.T) {
	cluster := newMock(3, 0)
	cluster.more = object{"reservations": object{"reservations": []any{}},
		"history": fault{http.StatusServiceUnavailable, "E_XCE_NOT_READY", "busy"}}
	cluster.before = func(*http.Request) {
		if cluster.reads("history") == 2 {
			cluster.with(func() { delete(cluster.more, "history") })
		}
	}
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#tracks", "node03")
	require.Less(t, cluster.reads("reservations"), cluster.reads("history")-1)
}
