package e2e

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyAnUnreachableHostCanBeFenced(t *testing.T) {
	c := newCluster(t)
	worker := c.startWorker()
	var hosts []any
	c.eventually(time.Minute, "the worker has joined", func() bool {
		_, answer, _ := c.do("GET", "/api/v1/hosts?state=UP", "", "")
		hosts, _ = answer["hosts"].([]any)
		return len(hosts) == 1
	})
	path := "/api/v1/hosts/" + hosts[0].(map[string]any)["name"].(string)
	_, refusal, _ := c.do("POST", path+"/fenced", "", "")
	require.Equal(t, "cannot_fence_reachable_host", refusal["reason_code"], refusal)

	kill(worker)
	c.eventually(time.Minute, "the host is unreachable", func() bool {
		_, host, _ := c.do("GET", path, "", "")
		return host["state"] == "UNREACHABLE"
	})
	status, answer, _ := c.do("POST", path+"/fenced", "", "")
	require.Equal(t, http.StatusOK, status, answer)
}
