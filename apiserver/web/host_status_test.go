package web

import (
	"maps"
	"strings"
	"testing"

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

func TestTheControllersAlarmsAreShownWithTheirRemedies(t *testing.T) {
	cluster := newMock(3, 0)
	status := cluster.read("cluster", nil).(object)
	status["alarms"] = []any{object{"message": "a <b>check</b> failed", "remedy": "report it", "more": 2}}
	cluster.more = object{"cluster": status}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#troubles", "a <b>check</b> failed (and 2 more): report it")
}
