package web

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func plannedStart(cluster *mock, job int, minutes time.Duration, hosts ...string) object {
	start := cluster.now.Add(minutes * time.Minute)
	return object{"job_id": job, "start_time": start, "end_time": start.Add(time.Hour), "hosts": hosts}
}

func TestPlannedStartsAreOnTheirHostsAndOnTheirJobsPage(t *testing.T) {
	cluster := newMock(6, 0)
	wide := cluster.add(row{Name: "<i>wide</i>", User: "eve", State: "PENDING", Reason: "needs 2 hosts", TimeLimit: ptr(5400)})
	const running, task = 22, 40
	cluster.more = object{
		"reservations": object{"reservations": []any{}},
		"plan": object{"more": true, "starts": []any{
			plannedStart(cluster, wide.ID, 60, "node03", "node06"),
			plannedStart(cluster, running, 0, "node06"),
			plannedStart(cluster, task, 150, "node06"),
			plannedStart(cluster, task+1, 600, "node06"),
		}},
	}
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#omissions", "the hosts of only 4 planned starts")
	p.selectRow("node06")
	p.shows("#periods", "eve, planned, needs 2 hosts")
	require.Equal(t, fmt.Sprintf("sweep 23[17] | <i>wide</i> %d", wide.ID), p.text("#periods td:first-child"))
	require.Equal(t, "false", p.painted("node06", 0.72), "before the first start")
	require.Equal(t, "true", p.painted("node06", 0.82))
	require.Equal(t, "false", p.painted("node02", 0.82), "another host")
	p.inEveryLook("timeline-plan")

	p.click(fmt.Sprintf("#periods a[href='?job=%d']", wide.ID))
	p.shows("#planned", "Planned on node03, node06 for ")
	require.Equal(t, "needs 2 hosts", p.text("#job .story"))
	require.Contains(t, p.text(".facts"), "Time limit\n1 h 30 min")
	p.inEveryLook("job-planned")
}

func TestPagesWorkWithoutAScheduler(t *testing.T) {
	cluster := newMock(6, 0)
	waits := cluster.add(row{Name: "waits", User: "eve", State: "PENDING", Reason: "needs 2 hosts"})
	cluster.more = object{
		"reservations": object{"reservations": []any{}},
		"plan":         fault{http.StatusTooManyRequests, "E_XCE_BUSY", "no scheduler is connected"},
	}
	p := browse(t, cluster, "?view=timeline", 1400, 900)
	p.shows("#omissions", "no planned starts on hosts (no scheduler is connected)")
	p.shows("#tracks", "node06")
	p = browse(t, cluster, fmt.Sprintf("?job=%d", waits.ID), 1400, 900)
	p.shows("#job .story", "needs 2 hosts")
	p.shows("#why", "no scheduler is connected")
	require.Empty(t, p.text("#planned"))
}

func TestHostsShowTheirMeasuredLoadIfTheyReportIt(t *testing.T) {
	cluster := newMock(3, 0)
	cluster.hosts[1]["load"] = object{"cpu_percent": 4, "used_memory_mb": 2048, "total_memory_mb": 263168}
	cluster.more = object{"hosts/node01": cluster.hosts[0], "hosts/node02": cluster.hosts[1]}
	p := browse(t, cluster, "", 1400, 900)
	p.shows("#hosts", "37/64 CPUs")
	p.click("#hosts-note button")
	p.shows("#hosts", "4% busy")
	require.Equal(t, "no data | 4% busy | no data", p.text("#hosts small"))
	p.inEveryLook("overview-load")

	p.click("#hosts li:nth-child(2) a")
	p.shows("#job .used", "2 GiB of 257 GiB")
	require.Contains(t, p.text("#job .used dd"), "4%")
	p.inEveryLook("host-load")
	p.script("history.back()")
	p.click("#hosts li:first-child a")
	p.shows("#job h2", "node01")
	require.Equal(t, "CPUs allocated | Memory allocated", p.text("#job .used dt"))
}
