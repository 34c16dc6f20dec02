package e2e

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const idlePool = `{"provider": "/bin/false", "cpus": 1, "max_hosts": 0}`

func (c *cluster) expect(status int, method, path, body string) map[string]any {
	c.t.Helper()
	got, answer, _ := c.do(method, "/api/v1/"+path, body, "")
	require.Equal(c.t, status, got, "%s %s: %v", method, path, answer)
	return answer
}

// definePool waits until the cluster has reached the version that has pools.
func (c *cluster) definePool(name, body string) {
	c.t.Helper()
	c.eventually(time.Minute, "the pool is accepted", func() bool {
		status, _, _ := c.do("PUT", "/api/v1/pools/"+name, body, "")
		return status == 200
	})
}

// Without a scheduler, no provider is called and the host stays in each phase.
func TestAPoolIsManagedAndMeteredOverREST(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.startWorker()
	c.definePool("lab", `{"provider": "/bin/false", "hosts": "host[1-2]", "cpus": 1, "max_hosts": 2,
		"price": 3600.25, "settings": {"bmc": "a=b"}}`)
	before := c.expect(200, "GET", "pools/lab", "")
	require.Equal(t, 3600.25, before["price"])
	require.Equal(t, map[string]any{"bmc": "a=b"}, before["settings"])
	c.eventually(time.Minute, "the host has joined", func() bool {
		status, _, _ := c.do("GET", "/api/v1/hosts/host1", "", "")
		return status == 200
	})
	require.Nil(t, c.expect(200, "GET", "hosts/host1", "")["instance_of_pool"])
	require.Equal(t, "host_not_in_pool", c.expect(400, "POST", "hosts/host1/stop", "")["reason_code"])

	c.expect(200, "POST", "hosts/host1/adopt?pool=lab", "")
	status := func() map[string]any {
		return c.expect(200, "GET", "pools/lab", "")["status"].(map[string]any)
	}
	cost := status()["cost"].(float64)
	c.eventually(time.Minute, "the cost grows", func() bool {
		return status()["cost"].(float64) > cost
	})
	c.eventually(time.Minute, "the metrics have the host and its cost", func() bool {
		return c.metric(`xce_pool_hosts{phase="running",pool="lab"}`) == 1 &&
			c.metric(`xce_pool_cost_total{pool="lab"}`) > 0
	})

	unchanged, err := json.Marshal(before)
	require.NoError(t, err)
	c.expect(200, "PUT", "pools/lab", string(unchanged))
	c.expect(200, "PATCH", "pools/lab", `{"spares": 1}`)
	c.expect(409, "PUT", "pools/lab", string(unchanged))
	require.Equal(t, before["settings"], c.expect(200, "GET", "pools/lab", "")["settings"])
	require.Equal(t, "pool_has_hosts", c.expect(400, "DELETE", "pools/lab", "")["reason_code"])

	c.expect(200, "POST", "hosts/host1/notice?reason=spot", "")
	instance := status()["instances"].([]any)[0].(map[string]any)
	require.Equal(t, []any{"host1", "draining", true, "host_notice"},
		[]any{instance["host"], instance["phase"], instance["noticed"], instance["reason_code"]})
	require.NotContains(t, instance, "host_key")
	require.Equal(t, "host_not_stopping",
		c.expect(400, "POST", "hosts/host1/forget", "")["reason_code"])

	c.definePool("empty", idlePool)
	require.Len(t, c.expect(200, "GET", "pools", "")["pools"], 2)
	c.expect(200, "DELETE", "pools/empty", "")
	c.expect(404, "GET", "pools/empty", "")
}
