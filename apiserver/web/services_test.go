package web

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTheServicesPageShowsAddressesReplicasAndFailuresAsText(t *testing.T) {
	cluster := newMock(3, 0)
	replica := func(id int, phase, state, host string) object {
		return object{"job_id": id, "revision": 2, "phase": phase, "job_state": state,
			"job_reason": "<b>no GPU</b>", "host": host, "since_time": cluster.now}
	}
	cluster.more = object{"services": object{"domain": "services.test", "services": []object{{
		"name": "llm", "user": "ann", "label": "llm--ann", "revision": 2, "wanted": 2, "restarts": 1,
		"allowed_users": []string{"bob"}, "reason": "<img src=x> crashed", "updated_time": cluster.now,
		"replicas": []object{replica(7, "ready", "RUNNING", "node01"), replica(8, "starting", "PENDING", "")}}}}}
	p := browse(t, cluster, "?view=services", 1280, 900)
	p.shows(".pool", "<img src=x> crashed")
	for _, text := range []string{"//llm--ann.services.test:", "1 of 2", "ann, bob", "waiting: <b>no GPU</b>"} {
		require.Contains(t, p.text(".pool"), text)
	}
	p.inEveryLook("services")
	require.Equal(t, "Stop", p.text(".pool button"))

	cluster.with(func() { cluster.more["whoami"] = object{"user": "bob", "role": "user"} })
	p = browse(t, cluster, "?view=services", 1280, 900)
	p.shows(".pool", "ann, bob")
	require.Empty(t, p.text(".pool button"), "a caller may not stop the service")
}
