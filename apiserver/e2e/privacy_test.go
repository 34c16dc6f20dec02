package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The hidden user, job and account.
var hiddenNames = regexp.MustCompile(`zelda|moonshot|skunkworks`)

// until returns the events up to the first one that has the text.
func (s *site) until(events <-chan string, text string) (all string) {
	s.t.Helper()
	for limit := time.After(20 * time.Second); !strings.Contains(all, text); {
		select {
		case event, open := <-events:
			require.True(s.t, open, "the stream ended before %q", text)
			all += event + "\n"
		case <-limit:
			s.t.Fatalf("no event with %q", text)
		}
	}
	return all
}

// readAll returns the responses of every GET route, by request.
func (s *site) readAll(token string, ids ...string) map[string]string {
	names := strings.NewReplacer("hosts/{name}", "hosts/host1", "{node_name}", "host1", "queues/{name}", "queues/default",
		"{partition_name}", "default", "{account_name}", "skunkworks", "user/{name}", "user/zelda", "{job_id}", "{id}")
	lines := []string{"GET jobs?user=zelda", "GET jobs?account=skunkworks", "GET jobs?sort=name", "GET jobs?host=host1",
		"GET history?name=moonshot", "GET report?user=zelda", "GET report?format=csv", "GET tokens?user=*",
		"GET report/efficiency?by=account,user", "GET report/failures?by=account,user",
		"GET limits?user=*", "GET " + slurmDB + "users?with_assocs=true", "GET " + slurmDB + "jobs?users=zelda"}
	bodies := map[string]string{}
	for _, route := range append(s.routes(), lines...) {
		for _, id := range ids {
			if line := strings.Replace(names.Replace(route), "{id}", id, 1); strings.HasPrefix(line, "GET ") && bodies[line] == "" {
				status, body := s.send(token, line)
				assert.Contains(s.t, []int{200, 400, 403, 404, 422}, status, "%s: %s", line, body)
				bodies[line] = body
			}
		}
	}
	return bodies
}

func TestNoRouteAndNoEventShowsPrivateData(t *testing.T) {
	s := newSite(t)
	s.startScheduler("scheduler")
	s.startWorker()
	ann := s.tokens["ann"]
	streams := map[string]<-chan string{"ann": s.streamAs(ann)}
	s.must(`PATCH access {"add": {"private_data": ["jobs", "usage", "accounts"]}}`)
	s.next(streams["ann"], "gap")
	for _, user := range []string{"vic", "cora", "otto"} {
		streams[user] = s.streamAs(s.tokens[user])
	}

	// Only an admin token can have the test's own UID, with which the worker can run jobs.
	zelda := s.issue("zelda", "admin", "--uid", fmt.Sprint(os.Getuid()), "--gid", fmt.Sprint(os.Getgid()))
	s.must(`PUT accounts/skunkworks {"coordinators": ["zelda"]}`, `PUT accounts/skunkworks/users/zelda {}`,
		`PUT accounts/skunkworks2 {}`, `DELETE accounts/skunkworks2`, `PATCH access {"add": {"operators": ["zelda"]}}`,
		`POST corrections {"user": "zelda", "account": "skunkworks", "queue": "default", "reason": "r", "seconds": {"cpu": 60}}`)
	submit := func(fields string) string {
		defer s.as(zelda)()
		return fmt.Sprint(s.expect(201, "POST", "jobs", `{"name": "moonshot", "account": "skunkworks", "exclusive": true,
			"time_limit_s": 600, "work_dir": "`+s.dir+`", `+fields+`}`)["id"])
	}
	ended := submit(`"command": ["true"]`)
	s.await(s.token, "GET jobs/"+ended, 200, `"state":"COMPLETED"`)
	running := submit(`"command": ["sleep", "600"]`)
	s.await(s.token, "GET jobs/"+running, 200, `"state":"RUNNING"`)
	waiting := submit(`"command": ["true"], "array": "0-1"`)
	firstTask := fmt.Sprint(s.expect(200, "GET", "jobs/"+waiting, "")["id"])
	s.await(s.token, "GET plan", 200, `"job_id":`+firstTask)
	s.await(s.token, "GET jobs/"+waiting, 200, `"estimated_start_time":"`)
	own := s.heldJob(ann, "")
	t.Cleanup(func() {
		s.must("DELETE arrays/"+waiting, "DELETE jobs/"+own, "DELETE jobs/"+running)
		s.await(s.token, "GET jobs/"+running, 200, `"state":"KILLED"`)
	})
	s.must("POST jobs/"+own+"/release", `POST queues {"name": "last"}`)
	for user, events := range streams {
		seen := s.until(events, `"last"`)
		require.Equal(t, user == "otto", hiddenNames.MatchString(seen), "%s: %s", user, seen)
		require.Equal(t, user != "vic", strings.Contains(seen, `"state":"HELD"`), "%s: %s", user, seen)
	}

	kill(s.apiserver) // it takes a sample when it starts
	s.startAPI()
	s.await(s.token, "GET cluster/samples", 200, "zelda")
	s.await(s.token, "GET jobs/"+waiting+"/estimates", 200, "start_time")
	for _, user := range []string{"ann", "vic", "cora"} {
		bodies := s.readAll(s.tokens[user], ended, running, waiting, own)
		for line, body := range bodies {
			assert.Empty(t, hiddenNames.FindString(body), "%s as %s: %.2000s", line, user, body)
		}
		require.NotContains(t, bodies["GET jobs/"+waiting+"/estimates"], "start_time")
		require.NotContains(t, bodies["GET plan"], `"job_id":`+firstTask)
		require.Contains(t, bodies["GET /metrics"], `xce_running_jobs{account="(other)",queue="default"} 1`)
	}
	// An operator's viewer token sees the names, so the search above could have found them.
	bodies := s.readAll(s.issue("otto", "viewer"), running)
	for _, path := range []string{"jobs", "history", "accounts", "users", "report", "corrections", "access",
		"cluster/samples", "/metrics", slurmAPI + "jobs", slurmDB + "jobs", slurmDB + "associations"} {
		assert.Regexp(t, hiddenNames, bodies["GET "+path], path)
	}
}

func TestAnonymousRequestsToAClusterWithTLSSeeNoPrivateData(t *testing.T) {
	s := &site{cluster: prepare(t)}
	s.pki = filepath.Join(s.dir, "pki")
	s.run("cli/xce", "pki", "init", s.pki)
	s.key = s.write("token.key", secret)
	s.apiFlags = []string{"--auth-key", s.key}
	s.startAll()
	s.token = s.issue("zelda", "admin")
	s.await(s.token, `PATCH access {"add": {"private_data": ["jobs"], "operators": ["nobody"]}}`, 200, "")
	anonymous := s.anotherServer()
	events := anonymous.stream()
	s.heldJob(s.token, `, "name": "moonshot", "account": "skunkworks"`)
	s.must(`POST queues {"name": "last"}`)
	require.NotRegexp(t, hiddenNames, s.until(events, `"last"`))
	for _, line := range []string{"GET jobs", "GET /metrics", "GET " + slurmAPI + "jobs"} {
		status, body := anonymous.send("", line)
		require.Equal(t, 200, status)
		require.NotRegexp(t, hiddenNames, body)
		s.await(s.token, line, 200, "skunkworks")
	}
}

func TestACoordinatorDoesNotLearnWhetherAUserExists(t *testing.T) {
	s := newSite(t)
	for user, learns := range map[string]bool{"cora": false, "ada": true, "eve": true} {
		status, body := s.send(s.tokens[user], `PUT accounts/lab/users/nousr {}`)
		require.Equal(t, 200, status, body)
		require.Equal(t, learns, strings.Contains(body, "has no user 'nousr'"), "%s: %s", user, body)
	}
}
