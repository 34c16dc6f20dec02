package e2e

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestEachKindOfChangeNamesItsLikelyMistakes(t *testing.T) {
	c, _, waiting := clusterWithWaitingJob(t)
	c.xce("pool", "add", "p", "--provider", "/bin/true", "--cpus", "1", "--max", "0", "--hosts", "g1", "--gres", "gpu:a100:1")
	job := fmt.Sprint("jobs/", waiting)
	series := c.submit(`{"command": ["true"], "name": "nightly", "calendar": "@yearly"}`)
	const window = `"hosts": ["host1"], "start_time": "2100-01-01T00:00:00Z", "end_time": "2100-01-02T00:00:00Z"`
	for _, one := range []struct{ method, path, body, notice string }{
		{"PATCH", job, `{"priority": 1}`, ""},
		{"POST", job + "/kill", "", ""},
		{"POST", fmt.Sprint("jobs/", series, "/kill"), "", "(nightly) was recurring on the schedule '@yearly'"},
		{"POST", "queues", `{"name": "q", "hosts": "host1,g1,n[1-3]"}`, "queue q: none of the hosts n[1-3] is in"},
		{"PATCH", "queues/q", `{"allowed_groups": ["root", "nogrp"]}`, "machine has no group 'nogrp'"},
		{"PATCH", "queues/q", `{"denied_qos": ["high"]}`, "names qos high, which does not exist"},
		{"PATCH", "queues/q", `{"max_running": "unlimited", "allowed_users": ["root"]}`, ""},
		{"PUT", "accounts/lab", `{"quota": {"max_running": 0, "zero_limits": 1}}`, ""},
		{"PUT", "accounts/lab/users/nousr", `{"queues": ["q"]}`, "has no user 'nousr'"},
		{"DELETE", "accounts/lab/users/nousr", "", ""},
		{"PUT", "accounts/lab/users/root", `{"queue_limits": [{"queue": "q", "quota": {"max_gpus": 1}}]}`, ""},
		{"DELETE", "accounts/lab/users/root", "", ""},
		{"POST", "reservations", `{"name": "r", "users": ["nousr"], ` + window + `}`, "has no user 'nousr'"},
		{"PATCH", "limits?user=nousr", `{"jobs": 1}`, "has no user 'nousr'"},
		{"DELETE", "limits?user=nousr", "", ""},
		{"PATCH", "access", `{"add": {"operators": ["@nogrp"]}}`, "has no group 'nogrp'"},
	} {
		t.Run(one.method+" "+one.path, func(t *testing.T) {
			status, answer, _ := c.do(one.method, "/api/v1/"+one.path, one.body, "")
			require.Less(t, status, 300, answer)
			if one.notice == "" {
				require.NotContains(t, answer, "notices")
				return
			}
			require.Contains(t, fmt.Sprint(answer["notices"]), one.notice)
			require.Contains(t, fmt.Sprint(answer["notice_codes"]), "likely_mistake")
		})
	}
}

func TestALimitOf0AndAnEmptyListAreRefused(t *testing.T) {
	c := newCluster(t)
	for _, one := range []struct{ method, path, body, code string }{
		{"POST", "queues", `{"name": "q", "allowed_users": []}`, "setting_is_empty"},
		{"POST", "queues", `{"name": "q", "allowed_users": ["root"], "hosts": "n1"}`, ""},
		{"PATCH", "queues/q", `{"allowed_users": []}`, "setting_is_empty"},
		{"PATCH", "queues/q", `{"hosts": ""}`, "setting_is_empty"},
		{"PATCH", "queues/q", `{"allowed_users": "all", "hosts": "all"}`, ""},
		{"PATCH", "queues/q", `{"max_running": 0}`, "setting_is_zero"},
		{"PUT", "accounts/lab", `{"quota": {"max_running": 0}}`, "setting_is_zero"},
		{"PUT", "accounts/lab", `{"quota": {"max_running": "zero"}}`, ""},
		{"PUT", "accounts/lab/users/root", `{"queue_limits": [{"queue": "q", "quota": {"max_gpus": 0}}]}`, "setting_is_zero"},
		{"PUT", "qos/low", `{"each_user": {"max_cpus": 0}}`, "setting_is_zero"},
		{"PATCH", "limits?user=root", `{"jobs": 0}`, "setting_is_zero"},
	} {
		status, answer, _ := c.do(one.method, "/api/v1/"+one.path, one.body, "")
		require.Equal(t, one.code != "", status >= 300, "%s: %v", one.body, answer)
		require.Contains(t, fmt.Sprint(answer), one.code, one.body)
	}
	_, queue, _ := c.do("GET", "/api/v1/queues/q", "", "")
	require.Empty(t, queue["allowed_users"])
	require.Empty(t, queue["hosts"])
	_, accounts, _ := c.do("GET", "/api/v1/accounts", "", "")
	require.Contains(t, fmt.Sprint(accounts), "zero_limits:1]")
}
