package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestThePoolsPageFollowsPhasesCostAndErrors(t *testing.T) {
	cluster := newMock(6, 0)
	instance := func(host, phase, reason string) object {
		return object{"host": host, "phase": phase, "reason": reason, "running_jobs": 0,
			"requested_time": cluster.now.Add(-time.Hour)}
	}
	status := object{"phases": object{"starting": 1, "running": 0, "stopping": 1}, "cost": 1234.567,
		"host_ms": 7_200_000, "error": "<img src=x> no capacity", "backing_off": true,
		"retry_time": cluster.now.Add(time.Minute), "instances": []object{
			instance("gpu-1", "starting", ""), instance("gpu-2", "stopping", "<b>spot</b>")}}
	cluster.more = object{"pools": object{"pools": []object{{"name": "gpu", "provider": "ec2",
		"cpus": 8, "gres": object{"gpu": 2}, "min_hosts": 0, "max_hosts": 300, "spares": 1,
		"price": 0.0416, "status": status}}}}
	p := browse(t, cluster, "", 1280, 900)
	// A click by position can miss the link while the page is still being filled.
	p.script(`document.querySelector("nav a[href='?view=pools']").click()`)
	p.shows(".pool", "<img src=x> no capacity")
	for _, text := range []string{"No starts until", "1 starting, 1 stopping", "0 to 300, 1 spare",
		"8 CPUs, 2 GPUs", "0.0416 per host and hour", "1,234.57 for 2 h"} {
		require.Contains(t, p.text(".pool"), text)
	}
	require.Regexp(t, `gpu-2\s+stopping\s+<b>spot</b>`, p.text(".pool table"))
	p.inEveryLook("pools")

	cluster.with(func() {
		var many []object
		for i := range 203 {
			many = append(many, instance(fmt.Sprint("gpu-", i+1), "running", ""))
		}
		status["instances"], status["error"], status["backing_off"] = many, "", false
	})
	p.shows(".pool", "and 3 more")
	require.NotRegexp(t, "Error|No starts", p.text(".pool"))
	cluster.with(func() { cluster.more["pools"] = object{"pools": []object{}} })
	p.shows("#job", "No pools are defined.")
}

func TestAStartingOrStoppingHostIsNotAnOutage(t *testing.T) {
	cluster := newMock(3, 0)
	for i, phase := range []string{"starting", "stopping"} {
		cluster.hosts[i]["state"], cluster.hosts[i]["drained"] = "GONE", phase == "stopping"
		cluster.hosts[i]["instance_of_pool"] = object{"phase": phase, "pool": "gpu", "reason": "idle"}
	}
	cluster.more = object{"hosts/node02": cluster.hosts[1],
		"hosts/node02/history": object{"periods": []any{
			object{"start_time": cluster.now, "condition": "starting"}}}}
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#hosts", "stopping")
	require.Equal(t, "starting | stopping", p.text("#hosts .changing small"))
	require.Empty(t, p.text("#hosts-wrong li, #hosts .down"))
	require.Regexp(t, `hosts up\s+1 of 1`, p.text("#figures"))
	p.inEveryLook("changing-hosts")
	p.click("#hosts a[href$=node02]")
	p.shows("#job h2 .state", "stopping")
	require.Regexp(t, `(?s)idle.*Pool\s+gpu`, p.text("#job"))
	require.NotRegexp(t, "gone|down|free|Resume", p.text("#job"))
}
