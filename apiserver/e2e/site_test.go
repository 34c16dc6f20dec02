package e2e

import (
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// site is a cluster with tokens and roles. Its requests are an administrator's unless they name a token.
type site struct {
	*cluster
	key    string
	tokens map[string]string // by user
}

// newSite has the accounts lab and far. ann and bob are in lab, which cora coordinates.
func newSite(t *testing.T) *site {
	s := &site{cluster: prepare(t), tokens: map[string]string{}}
	s.key = s.write("token.key", secret)
	s.apiFlags = []string{"--auth-key", s.key, "--rate", "0",
		"--config", s.write("api.yaml", "auth: {portals: [web]}")}
	s.startAll()
	s.token = s.issue("eve", "admin")
	s.tokens["eve"], s.tokens["vic"] = s.token, s.issue("vic", "viewer")
	for _, user := range []string{"ann", "bob", "cora", "otto", "ada"} {
		s.tokens[user] = s.issue(user, "user")
	}
	s.eventually(time.Minute, "the cluster has the version with roles", func() bool {
		status, _ := s.send(s.token, `PATCH access {"add": {"operators": ["otto"], "administrators": ["ada"]}}`)
		return status == 200
	})
	s.must(`PUT accounts/lab {"coordinators": ["cora"]}`, `PUT accounts/far {}`, `PUT accounts/far/users/bob {}`)
	for user := range s.tokens {
		s.must(`PUT accounts/lab/users/` + user + ` {"default": true}`)
	}
	return s
}

func (s *site) anotherServer(flags ...string) *site {
	other := *s.cluster
	other.dir, other.url, other.listen, other.apiFlags = s.t.TempDir(), "", "127.0.0.1:0", flags
	other.startAPI()
	s.t.Cleanup(func() { kill(other.apiserver) })
	other.waitReady()
	return &site{cluster: &other}
}

func (s *site) issue(user, role string, flags ...string) string {
	return s.run("apiserver/xce_apiserver", append([]string{"token", "--key", s.key, "--user", user,
		"--role", role, "--uid", "7001", "--gid", "7001"}, flags...)...)
}

// send takes "METHOD PATH BODY". A relative path is below /api/v1. It reads no event stream.
func (s *site) send(token, line string, headers ...string) (int, string) {
	parts := append(strings.SplitN(line, " ", 3), "")
	if !strings.HasPrefix(parts[1], "/") {
		parts[1] = "/api/v1/" + parts[1]
	}
	request, err := http.NewRequest(parts[0], s.url+parts[1], strings.NewReader(parts[2]))
	require.NoError(s.t, err)
	request.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}
	for pair := range slices.Chunk(headers, 2) {
		request.Header.Set(pair[0], pair[1])
	}
	answer, err := s.http.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer answer.Body.Close()
	if answer.Header.Get("Content-Type") == "text/event-stream" {
		return answer.StatusCode, ""
	}
	body, _ := io.ReadAll(answer.Body)
	return answer.StatusCode, string(body)
}

func (s *site) must(lines ...string) {
	s.t.Helper()
	for _, line := range lines {
		status, body := s.send(s.token, line)
		require.Equal(s.t, 2, status/100, "%s: %s", line, body)
	}
}

func (s *site) await(token, line string, want int, text string) {
	s.t.Helper()
	s.eventually(time.Minute, fmt.Sprintf("%s gives %d with %q", line, want, text), func() bool {
		status, body := s.send(token, line)
		return status == want && strings.Contains(body, text)
	})
}

// as makes a token that of the cluster's own helpers, until the result is called.
func (s *site) as(token string) (restore func()) {
	before := s.token
	s.token = token
	return func() { s.token = before }
}

func (s *site) streamAs(token string) <-chan string {
	defer s.as(token)()
	return s.stream()
}

// heldJob returns the ID of a new job, which has these further fields.
func (s *site) heldJob(token, fields string) string {
	s.t.Helper()
	defer s.as(token)()
	return fmt.Sprint(s.expect(201, "POST", "jobs", `{"command": ["true"], "hold": true`+fields+`}`)["id"])
}

// routes returns "METHOD PATH" for each operation of both APIs, with one version of Slurm's.
func (s *site) routes() []string {
	var all []string
	version := regexp.MustCompile(`v0\.0\.\d+`)
	for _, document := range []string{"/openapi.json", "/openapi/v3"} {
		status, answer, _ := s.do("GET", document, "", "")
		require.Equal(s.t, 200, status)
		for path, item := range answer["paths"].(map[string]any) {
			for method := range item.(map[string]any) {
				path = strings.TrimSuffix(version.ReplaceAllString(path, "v0.0.42"), "/")
				all = append(all, strings.ToUpper(method)+" "+strings.TrimPrefix(path, "/api/v1/"))
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}
