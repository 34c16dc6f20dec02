package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALimitCanBeUnlimitedButIsDescribedAsAnInteger(t *testing.T) {
	s := newServer(t)
	for _, request := range [][3]string{
		{"PATCH", "queues/default", `{"max_time_s": "unlimited"}`},
		{"PUT", "qos/high", `{"each_user": {"max_running": "unlimited"}}`},
		{"PUT", "accounts/lab/users/ann", `{"queue_limits": [{"queue": "gpu", "quota": {"max_cpus": "unlimited"}}]}`},
		{"PATCH", "reservations/r", `{"cpus": "unlimited"}`},
	} {
		w := s.do(request[0], "/api/v1/"+request[1], request[2])
		require.Equal(t, 200, w.Code, w.Body.String())
		require.Contains(t, s.fake.controls[len(s.fake.controls)-1], `:"unlimited"`)
	}
	require.Equal(t, 400, s.do("PATCH", "/api/v1/queues/default", `{"grace_s": "unlimited"}`).Code)

	document := s.do("GET", "/openapi.json", "").Body.String()
	require.Regexp(t, `"max_running":{[^{}]*"type":\["integer","null"\]}`, document)
	require.NotContains(t, document, `"format":"limit"`)
}
