package web

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAHostHasTheStateAndTheReasonsThatTheServerGives(t *testing.T) {
	cluster := newMock(8, 0)
	for i, status := range []object{
		{"state": "UNREACHABLE", "drain_reason": "<i>kernel</i>: reboot issued",
			"reboot": object{"phase": "issued", "reason": "<i>kernel</i>"}},
		{"state": "GONE", "drain_reason": "reboot timed out",
			"reboot": object{"phase": "failed", "failure": "reboot timed out"}},
		{"state": "DRAINED", "drain_reason": "disk full", "fault": "disk full"},
		{"state": "UNREACHABLE", "drained": true, "drain_reason": "fan", "fault": "too hot"},
		{"state": "DRAINED", "drained": true, "drain_reason": ""},
		{"state": "UP", "reboot": object{"phase": "waiting", "keep_scheduling": true}},
	} {
		maps.Copy(cluster.hosts[i], status)
	}
	cluster.more = object{"hosts/node01": cluster.hosts[0],
		"reservations": object{"reservations": []any{}}}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#hosts-wrong", "node05")
	require.Equal(t, []string{
		"node01: rebooting: <i>kernel</i>: reboot issued",
		"node02: gone: reboot timed out",
		"node03: drained: disk full",
		"node04: unreachable, drained: fan; too hot",
		"node05: drained",
	}, strings.Split(p.text("#hosts-wrong li"), " | "))
	require.Contains(t, p.script("document.querySelector('#hosts a[href$=node06]').title"),
		"reboot waiting")

	p.script("document.querySelector('#hosts a').click()")
	p.shows("#job h2 .state", "rebooting")
	require.Equal(t, "<i>kernel</i>: reboot issued", p.text("#job .story"))
	p.inEveryLook("host-rebooting")

	p.script(`document.querySelector("nav a[href='?view=timeline']").click()`)
	p.selectRow("node06")
	p.shows("#periods", "On node06")
	require.NotContains(t, p.text("#periods"), "out of service", "it still takes jobs")
}

func TestADrainedHostHasNoFreeGPUsAndDatesItsOutages(t *testing.T) {
	cluster := newMock(6, 0)
	maps.Copy(cluster.hosts[4], object{"gres": object{"gpu": 2},
		"losses": []any{object{"time_time": "2024-06-15T12:00:00Z", "job_id": 21, "attempt": 1}}})
	cluster.more = object{"hosts/node05": cluster.hosts[4]}
	p := browse(t, cluster, "?view=host&host=node05", 1280, 900)
	p.shows("#gpus-table", "GPU")
	require.Equal(t, "unavailable | unavailable", p.text("#gpus-table td:nth-child(2)"))
	require.Contains(t, p.text("#outages-that-interrupted-a-job-table td:first-child"), "2024")
}

func TestTheReasonOfADrainIsDrawnAfterTheJobsThatStillRun(t *testing.T) {
	cluster := newMock(6, 0)
	maps.Copy(cluster.hosts[1], object{"state": "DRAINED", "drained": true, "drain_reason": "fan",
		"drained_time": cluster.now.Add(-10 * time.Minute)})
	cluster.more = object{"reservations": object{"reservations": []any{}}}
	p := browse(t, cluster, "?view=timeline", 1280, 900)
	p.selectRow("node02")
	p.shows("#periods", "drained: fan")
	require.Equal(t, "true", p.script(`(() => {
		const track = [...document.querySelectorAll("time-track")].find((one) =>
			one.content.periods.some((period) => period.text === "drained: fan"));
		const starts = {};
		track.canvas.getContext("2d").fillText = (text, x) => (starts[text] = x);
		track.draw();
		const job = track.boxes.find((box) => box.period.job === 22);
		return starts["drained: fan"] > job.x + job.width;
	})()`))
}

func TestTheControllersAlarmsAreShownWithTheirRemedies(t *testing.T) {
	cluster := newMock(3, 0)
	status := cluster.read("cluster", nil).(object)
	status["alarms"] = []any{object{"message": "a <b>check</b> failed", "remedy": "report it", "more": 2}}
	cluster.more = object{"cluster": status}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#troubles", "a <b>check</b> failed (and 2 more): report it")
}
