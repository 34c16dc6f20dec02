package e2e

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func tokenID(token string) string {
	sum := sha256.Sum256([]byte(token[:strings.LastIndex(token, ".")]))
	return fmt.Sprintf("%x", sum[:8])
}

func (s *site) refuses(token string) {
	s.t.Helper()
	for line, want := range map[string]int{"GET jobs": 401, "GET events": 401, "GET /metrics": 401,
		`POST jobs {"command": ["true"]}`: 401, "GET " + slurmAPI + "jobs": 511, "DELETE " + slurmAPI + "job/1": 511} {
		status, body := s.send(token, line)
		require.Equal(s.t, want, status, "%s: %s", line, body)
		require.Contains(s.t, body, "revoked")
	}
}

func TestARevokedTokenLosesItsRequestsStreamsAndLongPolls(t *testing.T) {
	s := newSite(t)
	ann, ci := s.tokens["ann"], s.issue("ann", "user", "--name", "ci")
	job := s.heldJob(ci, "")
	s.await(ann, "GET tokens", 200, `"id":"`+tokenID(ci)+`","user":"ann","name":"ci","role":"user"`)
	events, polls := s.streamAs(ci), make(chan int, 2)
	// Nothing else can end these waits: the job is held, and "*" matches whatever the list contains.
	for _, path := range []string{"jobs/" + job + "?until=ended&", "jobs?index=1&"} {
		go func() { status, _ := s.send(ci, "GET "+path+"wait=1m", "If-None-Match", "*"); polls <- status }()
	}
	s.eventually(time.Minute, "all three wait", func() bool { return s.metric("xce_apiserver_event_streams") == 3 })

	// Another API server gets the revocation, so this one must find it out.
	s.anotherServer("--auth-key", s.key).await(ann, "DELETE tokens/"+tokenID(ci), 200, "")
	began := time.Now()
	require.Equal(t, []int{401, 401}, []int{<-polls, <-polls})
	s.eventually(time.Minute, "the stream ends", func() bool {
		select {
		case _, open := <-events:
			return !open
		default:
			return false
		}
	})
	require.Less(t, time.Since(began), 10*time.Second)
	s.refuses(ci)
	s.await(ann, "GET jobs", 200, "")
}

func TestOnlyTheControllersDecideWhetherATokensUserIsAList(t *testing.T) {
	s := newSite(t)
	const name = "CN=ann,O=lab"
	s.await(s.token, "DELETE tokens?user="+url.QueryEscape(name), 400, "token_user_is_list")
	token := s.issue(name, "viewer")
	s.await(token, "GET tokens", 200, tokenID(token))
	require.Contains(t, s.xce("token", "revoke", "--all", "--user", name), "(1 listed)")
	s.await(token, "GET jobs", 401, "revoked")
}

func TestRevokingAllTokensCoversUnlistedOnesAndOutlivesThePrimary(t *testing.T) {
	s := newSite(t)
	used, unused, portal, bob := s.tokens["ann"], s.issue("ann", "admin"), s.issue("web", "user"), s.tokens["bob"]
	s.await(used, "GET tokens", 200, tokenID(used))
	s.await(portal, "GET tokens", 200, tokenID(portal))
	s.expect(400, "DELETE", "tokens?user=*", "")
	s.must("DELETE tokens?user=ann", "DELETE tokens/"+tokenID(portal)+"?user=web")
	s.refuses(used)

	first := s.primary()
	kill(s.controllers[first])
	status, body := s.send(bob, "GET "+slurmAPI+"jobs") // its first lookup has to wait for a primary
	require.Equal(t, 200, status, body)
	s.refuses(used)
	s.refuses(unused)
	status, body = s.send(portal, "GET "+slurmAPI+"jobs", "X-SLURM-USER-NAME", "daemon")
	require.Equal(t, 511, status, body)
	s.eventually(time.Minute, "a newer token is valid", func() bool {
		status, _ := s.send(s.issue("ann", "user"), "GET jobs")
		return status == 200
	})

	s.await(bob, "GET /metrics", 200, "xce_workload_up")
	kill(s.controllers[s.primary()])
	s.await(bob, "GET /readyz", 503, `"ready":false`)
	s.await(bob, "GET /metrics", 200, "xce_workload_up")
	status, body = s.send(s.tokens["vic"], "GET /metrics")
	require.Equal(t, 200, status)
	require.NotContains(t, body, "xce_workload_up")
	status, _ = s.send(used, "GET /metrics")
	require.Equal(t, 401, status)
}
