package web

import (
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// privateCluster answers as it would to a user who sees only their own jobs.
func privateCluster(user string) *mock {
	cluster := newMock(3, 0)
	cluster.rows = slices.DeleteFunc(cluster.rows, func(r *row) bool { return r.User != user })
	for i, jobs := range []int{1, 3, 4} {
		cluster.hosts[i]["running_jobs"] = jobs
	}
	cluster.more = object{
		"whoami":       object{"user": user, "role": "user", "authenticated": true, "hidden": []string{"jobs"}},
		"reservations": object{"reservations": []any{}},
		"hosts/node02": cluster.hosts[1],
		"report":       sampleReport(),
		"users":        object{"users": []any{}},
		"licenses":     object{"licenses": []any{}},
		"accounts":     object{"accounts": []any{object{"account": "lab", "user": "", "guaranteed_cpus": 64}}},
	}
	return cluster
}

func TestAHostWithPrivateJobsDoesNotLookIdleOnTheTimeline(t *testing.T) {
	p := browse(t, privateCluster("ann"), "?view=timeline", 1400, 900)
	p.shows("#tracks", "node03")
	require.Equal(t, "node01: 1 job,node02: 2 jobs, 2 private jobs,node03: 12 jobs",
		p.script("[...document.querySelectorAll('#tracks button')].map((one) => one.ariaLabel)"))
	p.selectRow("node02")
	p.shows("#periods", "2 private jobs")
	require.Equal(t, "true", p.painted("node02", 0.9))
	require.Equal(t, "false", p.painted("node01", 0.9))
	p.inEveryLook("timeline-private")
}

func TestTheLongestWaitIsNotTakenFromTheUsersOwnJobs(t *testing.T) {
	p := browse(t, privateCluster("ann"), "", 1400, 900)
	p.shows("#queues", "batch")
	require.Equal(t, "– | – | –", p.text("#queues td:last-child"))
}

func TestNoPageTakesPrivateJobsForNone(t *testing.T) {
	for _, c := range [][3]string{
		{"", "#jobs .empty", "No jobs that you may see yet. Submit one: xce submit script.sh"},
		{"?view=host&host=node02", "#recent-failures-table .empty", "No jobs that you may see have failed here recently."},
		{"?view=usage", "#users-table .empty", "No jobs that you may see have been submitted yet."},
		{"?view=usage", "#use-notice", "Private jobs are not counted, so the use may be higher."},
	} {
		p := browse(t, privateCluster("new"), c[0], 1400, 900)
		p.shows(c[1], ".")
		require.Equal(t, c[2], p.text(c[1]))
	}
}

func TestOutputThatTheUserMayNotReadHasNoControls(t *testing.T) {
	cluster := newMock(3, 0)
	cluster.more = object{"jobs/1/output": fault{http.StatusForbidden, "E_XCE_PERM", "job 1 is bob's"}}
	p := browse(t, cluster, "?job=1", 1400, 900)
	const offered = "document.getElementById('output-download').checkVisibility()"
	p.shows("#output-note", "job 1 is bob's")
	require.Equal(t, "false", p.script(offered))
	p.script("history.pushState(null, '', '?job=22'), dispatchEvent(new PopStateEvent('popstate'))")
	p.shows("#output", "step 1")
	require.Equal(t, "true", p.script(offered))
}
