package e2e

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	everybody      = "vic ann cora otto ada eve"
	users          = "ann cora otto ada eve"
	labManagers    = "cora otto ada eve"
	coordinators   = "cora ada eve"
	operators      = "otto ada eve"
	administrators = "ada eve"
)

// A trial is a request that gives the status to the allowed users, and 403 to the others. $job and
// $array are bob's in the account lab, $far is his in the account far, and $own is the caller's.
type trial struct {
	route, allowed string
	status         int
	request        string // what follows the method; "": the route's path
	before         string // an administrator's request, which may fail
}

const (
	newReservation = `reservations {"name": "r", "hosts": ["host1"], "users": ["bob"], "start_time": "2090-01-01T00:00:00Z", "end_time": "2090-01-02T00:00:00Z"}`
	newTopology    = `topology {"racks": [{"location": "r1", "hosts": "host1"}]}`
	slurmDB        = "/slurmdb/v0.0.42/"
)

// Requests that would disturb the cluster name a host or controller that does not exist.
var trials = []trial{
	{"GET jobs/{id}", everybody, 200, "jobs/$job", ""},
	{"GET jobs/{id}/why", everybody, 200, "jobs/$job/why", ""},
	{"GET jobs/{id}/estimates", everybody, 200, "jobs/$job/estimates", ""},
	{"GET jobs/{id}/output", administrators, 404, "jobs/$job/output", ""}, // it has not run
	{"GET arrays/{id}", everybody, 200, "arrays/$array", ""},
	{"POST jobs", users, 201, `jobs {"command": ["true"], "hold": true}`, ""},
	{"POST jobs", operators, 201, `jobs {"command": ["true"], "hold": true, "priority": 5}`, ""},
	{"POST jobs", "eve", 201, `jobs {"command": ["true"], "hold": true, "user": "daemon"}`, "PUT accounts/lab/users/daemon {}"},
	{"POST submissions/dry-run", users, 200, `submissions/dry-run {"command": ["true"]}`, ""},
	{"POST submissions/parse", users, 200, `submissions/parse {}`, ""},
	{"DELETE jobs/{id}", users, 202, "jobs/$own", ""},
	{"DELETE jobs/{id}", labManagers, 202, "jobs/$job", ""},
	{"DELETE jobs/{id}", operators, 202, "jobs/$far", ""},
	{"PATCH jobs/{id}", labManagers, 202, `jobs/$job {"memory_mb": 64}`, ""},
	{"PATCH jobs/{id}", operators, 202, `jobs/$job {"priority": 5}`, ""},
	{"POST jobs/{id}/{action}", labManagers, 202, "jobs/$job/kill", ""},
	{"POST job-changes/dry-run", users, 200, `job-changes/dry-run {"action": "kill", "ids": [$own]}`, ""},
	{"POST job-changes", labManagers, 202, `job-changes {"action": "kill", "ids": [$job]}`, ""},
	{"POST jobs/{id}/checkpoint", administrators, 409, "jobs/$job/checkpoint?attempt=1&path=x", ""},
	{"POST jobs/{id}/progress", administrators, 409, "jobs/$job/progress?attempt=1", ""},
	{"DELETE arrays/{id}", labManagers, 202, "arrays/$array", ""},
	{"PATCH arrays/{id}", labManagers, 202, `arrays/$array {"memory_mb": 64}`, ""},
	{"POST arrays/{id}/{action}", labManagers, 202, "arrays/$array/kill", ""},

	{"GET services/{name}", everybody, 404, "services/none", ""},
	{"PUT services/{name}", users, 200, `services/s {"command": ["sleep", "600"]}`, ""},
	{"PUT services/{name}/replicas", users, 200, `services/s/replicas {"replicas": 0}`, ""},
	{"PUT services/{name}/users", users, 200, `services/s/users {"allowed_users": ["bob"]}`, ""},
	{"DELETE services/{name}", users, 200, "services/s", ""},

	{"GET hosts/{name}", everybody, 200, "hosts/host1", ""},
	{"GET hosts/{name}/history", everybody, 200, "hosts/host1/history", ""},
	{"GET report/utilization", everybody, 200, "report/utilization", ""},
	{"GET report/efficiency", everybody, 200, "report/efficiency", ""},
	{"GET report/failures", everybody, 200, "report/failures", ""},
	{"POST hosts/{name}/{action}", operators, 200, "hosts/host1/resume", "POST hosts/host1/drain"},
	{"DELETE hosts/{name}", operators, 404, "hosts/none", ""},
	{"POST reboots", operators, 404, `reboots {"hosts": ["none"]}`, ""},
	{"POST reboots/cancel", operators, 404, `reboots/cancel {"hosts": ["none"]}`, ""},
	{"POST hosts/{name}/stop", operators, 404, "hosts/none/stop", ""},
	{"POST hosts/{name}/notice", operators, 404, "hosts/none/notice", ""},
	{"POST hosts/{name}/adopt", administrators, 404, "hosts/none/adopt?pool=p", ""},
	{"POST hosts/{name}/forget", administrators, 404, "hosts/none/forget", ""},
	{"PATCH host-weights", administrators, 200, `host-weights {"hosts": "host1", "weight": 5}`, ""},
	{"PUT topology", administrators, 200, newTopology, ""},
	{"DELETE topology", administrators, 200, "", "PUT " + newTopology},
	{"PUT pools/{name}", administrators, 200, "pools/p " + idlePool, ""},
	{"GET pools/{name}", everybody, 200, "pools/p", ""},
	{"PATCH pools/{name}", administrators, 200, `pools/p {"cpus": 2}`, ""},
	{"DELETE pools/{name}", administrators, 200, "pools/p", "PUT pools/p " + idlePool},

	{"POST reservations", operators, 201, newReservation, "DELETE reservations/r"},
	{"PATCH reservations/{name}", operators, 200, `reservations/r {"users": ["ann"]}`, ""},
	{"GET " + slurmAPI + "reservation/{reservation_name}", everybody, 200, slurmAPI + "reservation/r", ""},
	{"DELETE reservations/{name}", operators, 200, "reservations/r", "POST " + newReservation},
	{"POST queues", administrators, 201, `queues {"name": "q"}`, "DELETE queues/q"},
	{"GET queues/{name}", everybody, 200, "queues/q", ""},
	{"PATCH queues/{name}", administrators, 200, `queues/q {"priority": 1}`, ""},
	{"POST queues/{name}/{action}", administrators, 200, "queues/q/close", ""},
	{"DELETE queues/{name}", administrators, 200, "queues/q", `POST queues {"name": "q"}`},

	{"PUT accounts/{name}", coordinators, 200, `accounts/sub {"parent": "lab"}`, ""},
	{"PUT accounts/{name}", administrators, 200, `accounts/far {"shares": 2}`, ""},
	{"DELETE accounts/{name}", coordinators, 200, "accounts/sub", `PUT accounts/sub {"parent": "lab"}`},
	{"PUT accounts/{name}/users/{user}", coordinators, 200, "accounts/lab/users/new {}", ""},
	{"PUT accounts/{name}/users/{user}", administrators, 200, "accounts/far/users/ann {}", ""},
	{"DELETE accounts/{name}/users/{user}", coordinators, 200, "accounts/lab/users/new", "PUT accounts/lab/users/new {}"},
	{"PUT qos/{name}", administrators, 200, "qos/fast {}", ""},
	{"GET " + slurmDB + "qos/{qos}", everybody, 200, slurmDB + "qos/fast", ""},
	{"DELETE qos/{name}", administrators, 200, "qos/fast", "PUT qos/fast {}"},
	{"PUT licenses/{name}", administrators, 200, `licenses/l {"total": 1}`, ""},
	{"DELETE licenses/{name}", administrators, 200, "licenses/l", `PUT licenses/l {"total": 1}`},
	{"POST corrections", administrators, 200, `corrections {"user": "bob", "account": "lab", "queue": "default", "reason": "r", "seconds": {"cpu": 60}}`, ""},
	{"GET limits", operators, 200, "limits?user=bob", ""},
	{"PATCH limits", administrators, 200, `limits?user=bob {"jobs": 9999}`, ""},
	{"DELETE limits", administrators, 200, "limits?user=bob", `PATCH limits?user=bob {"jobs": 9999}`},

	{"PATCH access", administrators, 200, `access {"add": {"operators": ["new"]}}`, ""},
	{"GET tokens", administrators, 200, "tokens?user=bob", ""},
	{"GET tokens", administrators, 200, "tokens?user=*", ""},
	{"DELETE tokens/{id}", users, 404, "tokens/none", ""},
	{"DELETE tokens/{id}", administrators, 404, "tokens/none?user=bob", ""},
	{"DELETE tokens", administrators, 200, "tokens?user=new", ""},
	{"POST cluster/transfer", administrators, 404, "cluster/transfer?to=9", ""},
	{"POST cluster/members", administrators, 400, `cluster/members {"id": 9, "host": "127.0.0.1", "port": $port}`, ""},
	{"DELETE cluster/members/{id}", administrators, 404, "cluster/members/9", ""},
	{"POST cluster/members/{id}/replace", administrators, 404, "cluster/members/9/replace", ""},
	{"GET /metrics/controller", everybody, 404, "", ""},

	{"POST " + slurmAPI + "job/submit", users, 200, slurmAPI + "job/submit " + slurmJob(""), ""},
	{"DELETE " + slurmAPI + "job/{job_id}", users, 200, slurmAPI + "job/$own", ""},
	{"DELETE " + slurmAPI + "job/{job_id}", labManagers, 200, slurmAPI + "job/$job", ""},
	{"DELETE " + slurmAPI + "job/{job_id}", operators, 200, slurmAPI + "job/$far", ""},
	{"DELETE " + slurmAPI + "jobs", users, 200, slurmAPI + "jobs?jobs=$own", ""},
	{"POST " + slurmAPI + "job/{job_id}", users, 200, slurmAPI + `job/$own {"name": "x"}`, ""},
	{"POST " + slurmAPI + "job/{job_id}", labManagers, 200, slurmAPI + `job/$job {"memory_per_node": 64}`, ""},
	{"POST " + slurmAPI + "job/{job_id}", operators, 200, slurmAPI + `job/$far {"priority": 5}`, ""},
	{"POST " + slurmAPI + "node/{node_name}", operators, 200, slurmAPI + `node/host1 {"state": ["RESUME"]}`, "POST hosts/host1/drain"},
	{"GET " + slurmAPI + "job/{job_id}", everybody, 200, slurmAPI + "job/$job", ""},
	{"GET " + slurmAPI + "node/{node_name}", everybody, 200, slurmAPI + "node/host1", ""},
	{"GET " + slurmAPI + "partition/{partition_name}", everybody, 200, slurmAPI + "partition/default", ""},
	{"GET " + slurmDB + "job/{job_id}", everybody, 200, slurmDB + "job/$job", ""},
	{"GET " + slurmDB + "account/{account_name}", everybody, 200, slurmDB + "account/lab", ""},
	{"GET " + slurmDB + "user/{name}", everybody, 200, slurmDB + "user/bob", ""},
}

// Everybody may read these, by the beginning of their paths.
var publicReads = map[string]string{
	"": "access accounts cluster cluster/controllers cluster/samples corrections events history hosts jobs licenses limits " +
		"plan pools qos queues report reservations services tokens topology users whoami /livez /readyz /metrics",
	slurmAPI: "ping diag licenses shares jobs jobs/state nodes partitions reservations",
	slurmDB:  "ping jobs accounts associations clusters qos tres users",
}

func (s *site) try(one trial, user string) (int, string) {
	method, path, _ := strings.Cut(one.route, " ")
	line := method + " " + cmp.Or(one.request, path)
	bob, own := s.tokens["bob"], s.tokens[strings.Replace(user, "vic", "bob", 1)]
	for name, job := range map[string][2]string{"$job": {bob, ""}, "$own": {own, ""},
		"$far": {bob, `, "account": "far"`}, "$array": {bob, `, "array": "0-1"`}} {
		if before, after, found := strings.Cut(line, name); found {
			line = before + s.heldJob(job[0], job[1]) + after
		}
	}
	line = strings.Replace(line, "$port", s.masters[strings.LastIndex(s.masters, ":")+1:], 1)
	if one.before != "" {
		s.send(s.token, one.before)
	}
	return s.send(s.tokens[user], line)
}

func TestEveryRouteInEveryRole(t *testing.T) {
	s := newSite(t)
	s.startScheduler("scheduler")
	s.startWorker()
	s.await(s.token, "GET hosts/host1", 200, "")
	s.await(s.token, "GET plan", 200, "")
	all := slices.Clone(trials)
	for prefix, paths := range publicReads {
		for _, path := range strings.Fields(paths) {
			all = append(all, trial{route: "GET " + prefix + path, allowed: everybody, status: 200})
		}
	}
	var tried []string
	for _, one := range all {
		tried = append(tried, one.route)
		for _, user := range strings.Fields(everybody) {
			want := one.status
			if !slices.Contains(strings.Fields(one.allowed), user) {
				want = 403
			}
			status, body := s.try(one, user)
			assert.Equal(t, want, status, "%s (%s) as %s: %.400s", one.route, one.request, user, body)
		}
	}
	slices.Sort(tried)
	require.Equal(t, s.routes(), slices.Compact(tried), "each route needs a row in the table")
	require.Equal(t, []any{"Operator"}, s.list(slurmDB+"user/otto", "users")[0]["administrator_level"])
}

func TestOnlyAUsersOwnUserTokenHasTheirRole(t *testing.T) {
	s := newSite(t)
	s.must(`PATCH access {"add": {"operators": ["daemon", "web"]}}`)
	cancel := "DELETE " + slurmAPI + "job/" + s.heldJob(s.tokens["bob"], "")
	status, body := s.send(s.issue("web", "user"), cancel, "X-SLURM-USER-NAME", "daemon")
	require.Equal(t, 403, status, body)
	status, body = s.send(s.issue("ada", "viewer"), `POST queues {"name": "q"}`)
	require.Equal(t, 403, status, body)
	_, body = s.send(s.tokens["ann"], "POST hosts/none/drain")
	require.Contains(t, body, `requires the right \"hosts\", which ann does not have`)
	status, body = s.send(s.issue("daemon", "user"), cancel)
	require.Equal(t, 200, status, body)

	s.await(s.tokens["otto"], "POST hosts/none/drain", 404, "")
	s.must(`PATCH access {"remove": {"operators": ["otto"]}}`)
	status, body = s.send(s.tokens["otto"], "POST hosts/none/drain")
	require.Equal(t, 403, status, body)
}

func (b *tab) picture(name string) {
	if folder := os.Getenv("PICTURES"); folder != "" {
		var png []byte
		b.do(chromedp.CaptureScreenshot(&png))
		require.NoError(b.c.t, os.WriteFile(fmt.Sprintf("%s/%s.png", folder, name), png, 0o644))
	}
}

func TestThePageOffersWhatARoleAllows(t *testing.T) {
	s := newSite(t)
	s.startWorker()
	s.await(s.token, "GET hosts/host1", 200, "")
	s.must("POST " + newReservation)
	inLab, inFar := s.heldJob(s.tokens["bob"], ""), s.heldJob(s.tokens["bob"], `, "account": "far"`)
	array := s.heldJob(s.tokens["bob"], `, "array": "0-1"`)
	b := s.browse()
	open := func(user, query string) {
		b.do(chromedp.Navigate("about:blank"), chromedp.Navigate(s.url+"/?"+query+"#token="+s.tokens[user]))
	}
	for _, c := range []struct{ user, role, offers string }{
		{"ann", "user", "-----"}, {"cora", "coordinator", "++---"}, {"otto", "operator", "+++++"},
	} {
		for i, page := range [][3]string{{"job=" + inLab, "held", "Kill"}, {"array=" + array, "held", "Kill"},
			{"job=" + inFar, "held", "Kill"}, {"view=host&host=host1", "host1", "Drain"},
			{"view=usage", "Reservations", "Remove"}} {
			open(c.user, page[0])
			b.shows("#who", c.user+", "+c.role)
			b.shows("#job", page[1])
			b.until("[...document.querySelectorAll('#job button')].some((one) => one.innerText.startsWith(%q)) === %t",
				page[2], c.offers[i] == '+')
		}
	}
	b.until("document.getElementById('private').hidden")
	b.press("Remove")
	b.until("!document.getElementById('proposal-do').click()")
	s.await(s.token, "GET reservations", 200, "[]")

	s.must(`PATCH access {"add": {"private_data": ["jobs", "usage"]}}`)
	s.tokens["cora"] = s.issue("cora", "user")
	script := s.issue("cora", "user", "--name", "nightly")
	s.await(script, "GET tokens", 200, "nightly")
	open("cora", "")
	b.shows("#private", "Private data: jobs, usage")
	b.press("Tokens")
	b.shows("#your-tokens-table", "(this page)")
	b.picture("tokens")
	b.until("![...document.querySelectorAll('#job tr')].find((row) => row.innerText.includes('nightly')).querySelector('button').click()")
	b.until("!document.getElementById('proposal-do').click()")
	b.shows("#your-tokens-table", "revoked")
	s.await(script, "GET whoami", 401, "revoked")
}
