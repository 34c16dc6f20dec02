package api

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

// busyPool is a backend whose pool changes between a read and the next write.
type busyPool struct {
	*fake
	overtakes int    // how many writes it overtakes
	change    object // of the pool, beside its modify_index
}

func (b *busyPool) Change(ctx context.Context, name string, request any) (json.RawMessage, error) {
	if b.overtakes == 0 {
		return b.fake.Change(ctx, name, request)
	}
	b.overtakes--
	b.pool["modify_index"] = b.pool["modify_index"].(int) + 1
	for key, value := range b.change {
		b.pool[key] = value
	}
	return nil, &model.Error{Status: model.StatusStale, Code: "E_XCE_STALE", Message: "changed",
		Outcome: model.NotApplied, Reason: model.Reason{Code: "policy_changed"}}
}

func withBusyPool(t *testing.T, overtakes int, change object) *server {
	s := newServer(t)
	s.fake.pool = object{"modify_index": 7, "definition_digest": "d1", "provider": "ec2",
		"max_hosts": 4, "price": 0.25, "settings": object{"region": "x"}}
	s.backend = &busyPool{s.fake, overtakes, change}
	return s
}

func TestAPoolThatWasReadIsAcceptedBackAfterItsStatusHasChanged(t *testing.T) {
	s := withBusyPool(t, 3, nil)
	w := s.do("PUT", "/api/v1/pools/h", s.do("GET", "/api/v1/pools/h", "").Body.String())
	require.Equal(t, 200, w.Code, w.Body.String())
	require.Len(t, s.fake.controls, 1)
	require.Contains(t, s.fake.controls[0], `"modify_index":10`)
	require.NotContains(t, s.fake.controls[0], `"status"`)
}

func TestAConditionalWriteFailsAfterTheDefinitionHasChanged(t *testing.T) {
	for _, method := range []string{"PUT", "PATCH"} {
		s := withBusyPool(t, 1, object{"definition_digest": "d2"})
		p := s.problem(s.do(method, "/api/v1/pools/h", `{"definition_digest": "d1"}`), 409)
		require.Equal(t, "policy_changed", *p.ReasonCode)
		require.False(t, p.Retryable)
		require.Empty(t, s.fake.controls)
	}
}

func TestAPatchKeepsConcurrentChangesAndIsAppliedOncePerKey(t *testing.T) {
	s := withBusyPool(t, 1, object{"definition_digest": "d2", "spares": 3})
	for range 2 {
		w := s.do("PATCH", "/api/v1/pools/h", `{"max_hosts": 0}`, "Idempotency-Key", "k")
		require.Equal(t, 200, w.Code, w.Body.String())
	}
	require.Len(t, s.fake.controls, 1)
	for _, part := range []string{`"max_hosts":0`, `"spares":3`, `"price":0.25`, `"modify_index":8`,
		`"settings":{"region":"x"}`} {
		require.Contains(t, s.fake.controls[0], part)
	}
	s.problem(s.do("PATCH", "/api/v1/pools/h", `{"max_hosts": 1}`, "Idempotency-Key", "k"), 422)
}

func TestAPatchGivesUpOnAPoolThatNeverRests(t *testing.T) {
	s := withBusyPool(t, maxPoolWrites, nil)
	require.True(t, s.problem(s.do("PATCH", "/api/v1/pools/h", `{"spares": 1}`), 409).Retryable)
}

func TestInvalidRequestsAboutPoolsAreRefused(t *testing.T) {
	s := newServer(t)
	for _, body := range []string{`{"name": "other"}`, `{"kind": "qos"}`, `{"modify_index": 7}`,
		`{"price": -1}`, `{"price": 0.0000001}`, `{"settings": {"a": 1}}`, `{"remove": true}`} {
		s.problem(s.do("PUT", "/api/v1/pools/h", body), 400)
	}
	s.problem(s.do("POST", "/api/v1/hosts/h/adopt", ""), 400)
	s.problem(s.do("POST", "/api/v1/hosts/h/forget?reason=x", ""), 400)
	missing := s.problem(s.do("GET", "/api/v1/pools/x", ""), 404)
	require.Equal(t, "pool_not_defined", *missing.ReasonCode)
	s.problem(s.do("PATCH", "/api/v1/pools/x", `{"spares": 1}`), 404)
	require.Empty(t, s.fake.controls)
}

func TestTheETagOfAPoolIgnoresOnlyItsRunningTotals(t *testing.T) {
	for _, path := range []string{"/api/v1/pools", "/api/v1/pools/h"} {
		s := newServer(t)
		s.fake.pool = object{"status": object{"cost": 1, "host_ms": 1, "error": ""}}
		tag := s.do("GET", path, "").Header().Get("ETag")
		s.fake.pool = object{"status": object{"cost": 2, "host_ms": 2, "error": ""}}
		require.Equal(t, 304, s.do("GET", path, "", "If-None-Match", tag).Code)
		require.Contains(t, s.do("GET", path, "").Body.String(), `"cost":2`)
		s.fake.pool = object{"status": object{"cost": 2, "host_ms": 2, "error": "no capacity"}}
		require.Equal(t, 200, s.do("GET", path, "", "If-None-Match", tag).Code)
	}
}

func TestActionsOnTheHostsOfPoolsReachTheControllers(t *testing.T) {
	s := newServer(t)
	for _, action := range []string{"stop", "notice?reason=spot", "adopt?pool=gpu", "forget"} {
		require.Equal(t, 200, s.do("POST", "/api/v1/hosts/n1/"+action, "").Code, action)
	}
	require.Equal(t, []string{
		`poolctrl {"action":"drain","host":"n1","reason":""}`,
		`poolctrl {"action":"notice","host":"n1","reason":"spot"}`,
		`poolctrl {"action":"adopt","host":"n1","pool":"gpu"}`,
		`poolctrl {"action":"forget","host":"n1"}`,
	}, s.fake.controls)
}
