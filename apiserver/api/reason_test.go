package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestTheReasonDecidesTheStatusAndRetryAfter(t *testing.T) {
	s := newServer(t)
	reason := model.Reason{Code: "some_cause", Arguments: map[string]string{"job": "5"}, RetryClass: model.RetrySoon, HTTPStatus: 503}
	s.fake.err = &model.Error{Status: model.StatusInvalid, Code: "E_XCE_INVALID", Message: "words", Outcome: model.NotApplied, Reason: reason}
	w := s.do("GET", "/api/v1/jobs/5", "")
	p := s.problem(w, 503)
	require.Equal(t, "E_XCE_INVALID", p.Code)
	require.Equal(t, &reason.Code, p.ReasonCode)
	require.Equal(t, reason.Arguments, p.ReasonArguments)
	require.Equal(t, "soon", p.RetryClass)
	require.True(t, p.Retryable)
	require.Equal(t, "1", w.Header().Get("Retry-After"))
}

func TestTheServersOwnErrorsHaveAGenericReason(t *testing.T) {
	s := newServer(t)
	require.Equal(t, "generic_noent", *s.problem(s.do("GET", "/api/v1/nothing", ""), 404).ReasonCode)
	p := s.problem(s.do("PUT", "/api/v1/jobs", ""), 405)
	require.NotNil(t, p.ReasonCode)
	require.Equal(t, "generic_invalid", *p.ReasonCode)
	require.Equal(t, map[string]string{}, p.ReasonArguments)
	require.Equal(t, "never", p.RetryClass)
	for status, want := range map[int]string{408: "generic_timeout", 413: "generic_too_large", 500: "generic_system_error"} {
		require.Equal(t, &want, newProblem(status, codeOfStatus(status), "", "").ReasonCode)
	}
}

func TestNoticesHaveCodes(t *testing.T) {
	s := newServer(t)
	w := s.do("POST", "/api/v1/jobs", `{"script": "#!/bin/sh\r\ntrue\r\n"}`)
	require.Regexp(t, `"notice_codes":.*"script_converted"`, w.Body.String())
}
