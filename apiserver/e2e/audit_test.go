package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// denials counts the refusals by "USER: WHAT", each in the audit log that has the most of them.
func (c *cluster) denials() map[string]int {
	most := map[string]int{}
	for i := range nodes {
		text, _ := os.ReadFile(filepath.Join(c.dir, fmt.Sprint("data", i+1), "audit.jsonl"))
		counts := map[string]int{}
		for _, line := range strings.Split(string(text), "\n") {
			var record struct{ User, What, Result string }
			if json.Unmarshal([]byte(line), &record) == nil && record.Result == "refused" {
				key := record.User + ": " + record.What
				counts[key]++
				most[key] = max(most[key], counts[key])
			}
		}
	}
	return most
}

// It stays within the ten denials that a controller writes in ten seconds.
func TestEachDenialIsAuditedOnce(t *testing.T) {
	c := prepare(t)
	c.pki = filepath.Join(c.dir, "pki")
	c.run("cli/xce", "pki", "init", c.pki)
	key := c.write("key", secret)
	c.apiFlags = []string{"--auth-key", key}
	c.startAll()
	ask := func(user, role, method, path, body, actFor string) int {
		request, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
		require.NoError(t, err)
		request.Header = http.Header{"Content-Type": {"application/json"}, "X-Slurm-User-Name": {actFor},
			"Authorization": {"Bearer " + c.run("apiserver/xce_apiserver", "token", "--key", key,
				"--user", user, "--role", role, "--uid", "7001", "--gid", "7001")}}
		answer, err := c.http.Do(request)
		require.NoError(t, err)
		require.NoError(t, answer.Body.Close())
		return answer.StatusCode
	}
	require.Equal(t, http.StatusCreated, ask("bob", "user", "POST", "/api/v1/jobs", `{"command": ["true"]}`, ""))
	want := map[string]int{}
	for _, each := range []struct{ role, method, path, body, actFor, what string }{
		{role: "user", method: "DELETE", path: "/api/v1/queues/a%0Ab"},
		{role: "viewer", method: "DELETE", path: "/api/v1/jobs/1"},
		{role: "user", method: "POST", path: "/api/v1/jobs", body: `{"command": ["true"], "user": "bob"}`},
		{role: "viewer", method: "DELETE", path: "/slurm/v0.0.42/job/1"},
		{role: "user", method: "GET", path: "/slurm/v0.0.42/ping", actFor: "bob"},
		{role: "user", method: "GET", path: "/api/v1/limits?user=bob", what: "limitList"},
		{role: "user", method: "DELETE", path: "/api/v1/jobs/1", what: "kill"},
	} {
		require.Equal(t, http.StatusForbidden, ask("ann", each.role, each.method, each.path, each.body, each.actFor), each)
		if each.what == "" {
			each.what = each.method + " " + each.path
		}
		want["ann: "+each.what]++
	}
	require.NotEqual(t, http.StatusOK, ask("ann", "user", "DELETE", "/slurm/v0.0.42/job/1", "", ""))
	c.run("cli/xce", "pki", "issue", c.pki, "--role", "user", "--name", "ann", "--uid", "7001", "--gid", "7001")
	export := exec.Command(program(t, "cli/xce"), append(c.tls("user", "ann"), "--masters", c.masters, "config", "export")...)
	require.Error(t, export.Run())
	want["ann: kill"]++
	want["ann: configRead"]++

	c.eventually(20*time.Second, "the last denial is audited", func() bool { return c.denials()["ann: configRead"] > 0 })
	require.Equal(t, want, c.denials())
}
