package api

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

// libxce reports a write that may have been applied under the status of its last attempt.
func TestAWriteThatMayHaveBeenAppliedIsA504(t *testing.T) {
	for _, status := range []int{model.StatusNotReady, model.StatusAuth, model.StatusPerm, int(syscall.ECANCELED), int(syscall.EPROTO)} {
		s := newServer(t)
		s.fake.err = &model.Error{Status: status, Code: "CODE", Message: "words", Outcome: model.Maybe}
		for _, request := range [][3]string{
			{"POST", "/api/v1/jobs", `{"command": ["true"]}`}, {"DELETE", "/api/v1/jobs/1", ""}, {"PATCH", "/api/v1/jobs/1", `{"priority": 1}`},
			{"POST", "/api/v1/arrays/1/kill", ""}, {"POST", "/api/v1/queues", `{"name": "q"}`}, {"POST", "/api/v1/hosts/h/drain", ""},
			{"POST", "/api/v1/cluster/transfer", ""}, {"DELETE", "/api/v1/cluster/members/2", ""},
		} {
			require.Equal(t, "E_XCE_OUTCOME_UNKNOWN", s.problem(s.do(request[0], request[1], request[2]), 504).Code, request)
		}
	}
}

func TestBusyAfterAnUnansweredAttemptIsA504ExceptForAMembershipChange(t *testing.T) {
	s := newServer(t)
	s.fake.err = &model.Error{Status: model.StatusBusy, Code: "E_XCE_BUSY", Message: "words", Outcome: model.Maybe}
	require.False(t, s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["true"]}`), 504).Retryable)
	require.True(t, s.problem(s.do("DELETE", "/api/v1/cluster/members/2", ""), 429).Retryable)
}

// The controllers keep no keys of transfers, so a second one would pass the role on again.
func TestATransferToAnyControllerIsNotRetryableWhenItsOutcomeIsUnknown(t *testing.T) {
	s := newServer(t)
	s.fake.err = &model.Error{Status: model.StatusOutcomeUnknown, Code: "E_XCE_OUTCOME_UNKNOWN", Message: "words", Outcome: model.Maybe}
	require.False(t, s.problem(s.do("POST", "/api/v1/cluster/transfer", "", "Idempotency-Key", "k"), 504).Retryable)
	require.True(t, s.problem(s.do("POST", "/api/v1/cluster/transfer?to=2", ""), 504).Retryable)
}
