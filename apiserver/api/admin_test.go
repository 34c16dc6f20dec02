package api

import (
	"net/url"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestJobsAreModified(t *testing.T) {
	s := newServer(t)
	require.Equal(t, 202, s.do("PATCH", "/api/v1/jobs/3", `{"priority": -2, "queue": "q"}`).Code)
	require.Equal(t, 202, s.do("PATCH", "/api/v1/arrays/3", `{"time_limit_s": 0, "name": "n"}`).Code)
	require.Equal(t, []string{`jobmodify {"ids":[3],"priority":-2,"queue":"q","whole_array":false}`,
		`jobmodify {"ids":[3],"name":"n","time_limit_s":0,"whole_array":true}`}, s.fake.controls)
	for _, body := range []string{`{}`, `{"uid": 3}`, `{"name": ""}`, `{"name": "a\u0000"}`, `{"priority": "high"}`} {
		s.problem(s.do("PATCH", "/api/v1/jobs/3", body), 400)
	}
}

func TestArraysAreOneThing(t *testing.T) {
	s := newServer(t)
	for i, state := range []string{"RUNNING", "COMPLETED", "PENDING"} {
		s.fake.jobs = append(s.fake.jobs, model.Job{ID: 5 + uint64(i), ArrayID: 5, State: state, Name: "many"})
	}
	w := s.do("GET", "/api/v1/arrays/5", "")
	require.Equal(t, 200, w.Code, w.Body.String())
	require.Contains(t, w.Body.String(), `"state":"RUNNING"`)
	require.Contains(t, w.Body.String(), `"tasks":3`)
	require.Contains(t, s.problem(s.do("GET", "/api/v1/arrays/99", ""), 404).Detail, "/api/v1/jobs/99")
	require.Equal(t, 202, s.do("DELETE", "/api/v1/arrays/5?signal=9", "").Code)
	require.Equal(t, 202, s.do("POST", "/api/v1/arrays/5/hold", "").Code)
	require.Equal(t, []string{`jobctrl {"action":"kill","ids":[5],"signal":9,"signal_to":"all","whole_array":true}`,
		`jobctrl {"action":"hold","ids":[5],"whole_array":true}`}, s.fake.controls)
}

func TestRebootsAreRequestedAndCancelled(t *testing.T) {
	s := newServer(t)
	require.Equal(t, 200, s.do("POST", "/api/v1/reboots", `{"hosts": ["h1", "h2"], "at_once": 2}`).Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/reboots/cancel", `{"all": true}`).Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/hosts/h1/reboot?reason=kernel", "").Code)
	s.problem(s.do("POST", "/api/v1/reboots", `{"all": true, "at_once": 0}`), 400)
	require.Equal(t, []string{
		`hostctrl {"action":"reboot","after":"keep","all":false,"at_once":2,"hosts":["h1","h2"],"keep_scheduling":false,"reason":"","timeout_s":0}`,
		`hostctrl {"action":"cancel_reboot","all":true,"hosts":null}`,
		`hostctrl {"action":"reboot","name":"h1","reason":"kernel"}`}, s.fake.controls)
}

func TestHostsArePagedSortedAndControlled(t *testing.T) {
	s := newServer(t)
	for i, name := range []string{"h3", "h1", "h2", "h4"} {
		s.fake.hosts = append(s.fake.hosts, model.Host{Name: name, State: []string{"UP", "DRAINED"}[i%2], RunningJobs: uint32(i / 2)})
	}
	names := func(path string) (list []string) {
		for range 10 {
			w := s.do("GET", path, "")
			require.Equal(t, 200, w.Code, w.Body.String())
			for _, m := range regexp.MustCompile(`"name":"(h\d)"`).FindAllStringSubmatch(w.Body.String(), -1) {
				list = append(list, m[1])
			}
			next := regexp.MustCompile(`"next_page_token":"([^"]+)"`).FindStringSubmatch(w.Body.String())
			if next == nil {
				return list
			}
			path = regexp.MustCompile(`&page_token=.*`).ReplaceAllString(path, "") + "&page_token=" + url.QueryEscape(next[1])
		}
		t.Fatal("pages without end")
		return nil
	}
	require.Equal(t, []string{"h1", "h2", "h3", "h4"}, names("/api/v1/hosts?limit=3"))
	require.Equal(t, []string{"h4", "h3", "h2", "h1"}, names("/api/v1/hosts?limit=1&order=desc"))
	require.Equal(t, []string{"h1", "h3", "h2", "h4"}, names("/api/v1/hosts?limit=3&sort=running_jobs"))
	require.Equal(t, []string{"h2", "h3"}, names("/api/v1/hosts?state=up&limit=5"))
	require.Len(t, names("/api/v1/hosts?limit=100000"), 4)
	s.problem(s.do("GET", "/api/v1/hosts?limit=100001", ""), 400)
	s.problem(s.do("GET", "/api/v1/hosts?state=sleepy", ""), 400)
	s.problem(s.do("GET", "/api/v1/hosts?page_token=x", ""), 400)
	require.Equal(t, 200, s.do("GET", "/api/v1/hosts/h2", "").Code)
	s.problem(s.do("GET", "/api/v1/hosts/h9", ""), 404)
	require.Equal(t, 200, s.do("POST", "/api/v1/hosts/h2/drain?reason=disk%20swap", "").Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/hosts/h2/resume", "").Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/hosts/h2", "").Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/hosts/h2?lost=true", "").Code)
	require.Equal(t, []string{`hostctrl {"action":"drain","name":"h2","reason":"disk swap"}`, `hostctrl {"action":"resume","name":"h2","reason":""}`,
		`hostctrl {"action":"remove","name":"h2"}`, `hostctrl {"action":"remove_lost","name":"h2"}`}, s.fake.controls)
	s.problem(s.do("POST", "/api/v1/hosts/h2/explode", ""), 400)
}

func TestQueuesAreMadeChangedAndRemoved(t *testing.T) {
	s := newServer(t)
	s.fake.queues = []object{{"name": "default", "default": true}, {"name": "q", "max_time_s": 60, "priority": 3}}
	w := s.do("POST", "/api/v1/queues", `{"name": "night", "priority": 5, "max_running": 10}`)
	require.Equal(t, 201, w.Code, w.Body.String())
	require.Equal(t, "/api/v1/queues/night", w.Header().Get("Location"))
	require.Equal(t, `queuectrl {"action":"create","max_running":10,"name":"night","priority":5}`, s.fake.controls[0])
	require.Equal(t, 200, s.do("PATCH", "/api/v1/queues/q", `{"priority": 9}`).Code)
	require.Equal(t, `queuectrl {"action":"update","name":"q","priority":9}`, s.fake.controls[1], "what is not given stays")
	require.Equal(t, 200, s.do("PATCH", "/api/v1/queues/q", `{"max_time_s": "unlimited", "allowed_users": ["ann"], "allowed_groups": "all", "preemptible": false}`).Code)
	require.Equal(t, `queuectrl {"action":"update","allowed_groups":"all","allowed_users":["ann"],"max_time_s":"unlimited","name":"q","preemptible":false}`, s.fake.controls[2])
	for _, action := range []string{"open", "close", "start", "stop"} {
		require.Equal(t, 200, s.do("POST", "/api/v1/queues/q/"+action, "").Code)
	}
	require.Equal(t, 200, s.do("DELETE", "/api/v1/queues/q", "").Code)
	require.Len(t, s.fake.controls, 8)
	require.Equal(t, 200, s.do("GET", "/api/v1/queues/q", "").Code)
	s.problem(s.do("GET", "/api/v1/queues/none", ""), 404)
	s.problem(s.do("PATCH", "/api/v1/queues/q", `{"allowed_users": [""]}`), 400)
	s.problem(s.do("PATCH", "/api/v1/queues/q", `{"allowed_groups": []}`), 400)
	s.problem(s.do("PATCH", "/api/v1/queues/q", `{"max_time_s": 0}`), 400)
	s.problem(s.do("PATCH", "/api/v1/queues/q", `{}`), 400)
	s.problem(s.do("PATCH", "/api/v1/queues/default", `{"default": false}`), 400)
	s.problem(s.do("POST", "/api/v1/queues", `{"priority": 1}`), 400)
	require.Len(t, s.fake.controls, 8)
}

func TestAccountsAreKept(t *testing.T) {
	s := newServer(t)
	body := s.do("GET", "/api/v1/accounts", "").Body.String()
	require.Contains(t, body, `"account":"lab"`)
	require.NotContains(t, body, "matlab")
	require.Contains(t, s.do("GET", "/api/v1/licenses", "").Body.String(), `"name":"matlab"`)
	require.Contains(t, s.do("GET", "/api/v1/qos", "").Body.String(), `{"qos":[]}`)
	require.Equal(t, 200, s.do("PUT", "/api/v1/accounts/lab", `{"shares": 3, "quota": {"max_cpus": 100}}`).Code)
	require.Equal(t, 200, s.do("PUT", "/api/v1/accounts/lab/users/ann", `{"default": true}`).Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/accounts/lab/users/ann", "").Code)
	require.Equal(t, 200, s.do("PUT", "/api/v1/qos/high", `{"priority": 5, "each_user": {"max_running": 2}}`).Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/licenses/matlab", "").Code)
	require.Equal(t, []string{`policyctrl {"account":"lab","kind":"association","quota":{"max_cpus":100},"shares":3}`,
		`policyctrl {"account":"lab","default":true,"kind":"association","user":"ann"}`,
		`policyctrl {"account":"lab","kind":"association","remove":true,"user":"ann"}`,
		`policyctrl {"each_user":{"max_running":2},"kind":"qos","name":"high","priority":5}`,
		`policyctrl {"kind":"license","name":"matlab","remove":true}`}, s.fake.controls)
	for _, bad := range []string{`{"shares": "many"}`, `{"kind": "qos"}`, `{"quota": {"max_jobs": 1}}`} {
		s.problem(s.do("PUT", "/api/v1/accounts/lab", bad), 400)
	}
}

func TestLimitsAreShownAndChanged(t *testing.T) {
	s := newServer(t)
	body := s.do("GET", "/api/v1/limits?user=ann", "").Body.String()
	for _, part := range []string{`"user":"ann"`, `"jobs":{"limit":10000,"used":3}`, `"bytes":{"limit":null,`} {
		require.Contains(t, body, part)
	}
	require.Equal(t, 200, s.do("PATCH", "/api/v1/limits?user=ann", `{"jobs": 20000, "bytes": "unlimited"}`).Code)
	require.Equal(t, 200, s.do("PATCH", "/api/v1/limits", `{"requests_per_s": 50}`).Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/limits?user=*", "").Code)
	require.Equal(t, []string{`limitctrl {"bytes":"unlimited","jobs":20000,"user":"ann"}`, `limitctrl {"requests_per_s":50,"user":""}`, `limitctrl {"reset":true,"user":"*"}`},
		s.fake.controls)
	s.problem(s.do("PATCH", "/api/v1/limits", `{}`), 400)
	s.problem(s.do("PATCH", "/api/v1/limits", `{"jobs": -1}`), 400)
	s.problem(s.do("PATCH", "/api/v1/limits", `{"bytes": 0}`), 400)
}

func TestControllersAreChanged(t *testing.T) {
	s := newServer(t)
	require.Equal(t, 200, s.do("POST", "/api/v1/cluster/transfer?to=2", "").Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/cluster/transfer", "").Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/cluster/members", `{"id": 4, "host": "d", "port": 9990}`).Code)
	require.Equal(t, 200, s.do("DELETE", "/api/v1/cluster/members/4", "").Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/cluster/members/2/replace", "").Code)
	require.Equal(t, 200, s.do("POST", "/api/v1/cluster/members/2/replace?host=e&port=9991", "").Code)
	require.Equal(t, []string{`memberctrl {"action":"transfer","id":2}`, `memberctrl {"action":"transfer","id":0}`,
		`memberctrl {"action":"add","host":"d","id":4,"port":9990}`, `memberctrl {"action":"remove","host":"","id":4,"port":0}`,
		`memberctrl {"action":"replace","host":"","id":2,"port":0}`, `memberctrl {"action":"replace","host":"e","id":2,"port":9991}`}, s.fake.controls)
	s.problem(s.do("POST", "/api/v1/cluster/members/2/replace?host=e", ""), 400)
	s.problem(s.do("POST", "/api/v1/cluster/members", `{"id": 4}`), 400)
	require.Contains(t, s.do("GET", "/api/v1/users", "").Body.String(), `"name":"ann"`)
}

func TestChangesOfControllersHaveKeysToo(t *testing.T) {
	s := newServer(t)
	key := []string{"Idempotency-Key", "k"}
	for range 2 {
		require.Equal(t, 200, s.do("POST", "/api/v1/cluster/transfer", "", key...).Code)
	}
	require.Len(t, s.fake.controls, 1, "the second one gets the first answer")
	for _, request := range [][3]string{{"POST", "/api/v1/cluster/transfer?to=2", ""}, {"DELETE", "/api/v1/cluster/members/2", ""},
		{"POST", "/api/v1/cluster/members", `{"id": 4, "host": "d", "port": 9990}`}, {"POST", "/api/v1/cluster/members/2/replace", ""}} {
		require.Contains(t, s.problem(s.do(request[0], request[1], request[2], key...), 422).Detail, "another request", request)
		s.problem(s.do(request[0], request[1], request[2], "Idempotency-Key", "a b"), 400)
	}
	require.Len(t, s.fake.controls, 1)
	s.fake.err = model.NotReady("words", 0)
	s.problem(s.do("DELETE", "/api/v1/cluster/members/2", "", "Idempotency-Key", "k-2"), 503)
	s.fake.err = nil
	require.Equal(t, 200, s.do("DELETE", "/api/v1/cluster/members/2", "", "Idempotency-Key", "k-2").Code, "what failed may be tried again")
}

func TestWritesCarryTheirKey(t *testing.T) {
	s := newServer(t)
	require.Equal(t, 202, s.do("POST", "/api/v1/jobs/1/requeue", "", "Idempotency-Key", "k-1").Code)
	require.Equal(t, 202, s.do("DELETE", "/api/v1/jobs/1", "").Code)
	require.Equal(t, 202, s.do("POST", "/api/v1/arrays/1/kill", "", "Idempotency-Key", "k-2").Code)
	require.Equal(t, []string{"rest:me:k-1", "", "rest:me:k-2"}, s.fake.keys)
	for _, request := range [][3]string{{"DELETE", "/api/v1/jobs/1", ""}, {"PATCH", "/api/v1/jobs/1", `{"priority": 1}`}, {"POST", "/api/v1/queues", `{"name": "q"}`},
		{"DELETE", "/api/v1/queues/q", ""}, {"POST", "/api/v1/hosts/h/drain", ""}, {"DELETE", "/api/v1/hosts/h", ""}} {
		s.problem(s.do(request[0], request[1], request[2], "Idempotency-Key", "a b"), 400)
		s.fake.err = &model.Error{Status: model.StatusInvalid, Code: "E_XCE_INVALID", Message: "words", KeyReused: true}
		require.Contains(t, s.problem(s.do(request[0], request[1], request[2], "Idempotency-Key", "k"), 422).Detail, "another request", request)
		s.fake.err = nil
	}
}
