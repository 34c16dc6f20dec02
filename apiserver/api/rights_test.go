package api

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"xce.example/apiserver/backend"
	"xce.example/apiserver/model"
	"xce.example/apiserver/samples"
)

// fakeRights answers the operation "access".
type fakeRights struct {
	mu      sync.Mutex
	rights  model.Rights
	err     error
	gate    chan struct{} // if set, lookups wait until it is closed
	lookups []bool        // whether each waited for a primary as a write does
}

func (f *fakeRights) set(rights model.Rights, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.rights, f.err = rights, err
}

func (f *fakeRights) answer(asWrite bool) (json.RawMessage, error) {
	if f.gate != nil {
		<-f.gate
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lookups = append(f.lookups, asWrite); f.err != nil {
		return nil, f.err
	}
	rights := f.rights
	rights.Coordinated = append([]string{}, rights.Coordinated...)
	rights.Role = cmp.Or(rights.Role, "user")
	if rights.Scopes == nil {
		rights.Scopes = map[string]string{}
	}
	return json.Marshal(whole("Access", rights))
}

func annWithToken(id string) *model.Person {
	return &model.Person{User: "ann", Role: model.User, IDsKnown: true, UID: 7, GID: 7,
		Token: model.Token{ID: id, Name: "ci", Issued: time.Unix(1e9, 0), Expires: time.Unix(4e9, 0)}}
}

func withRights(t *testing.T, freshFor time.Duration) *server {
	expired := annWithToken("03")
	expired.Token.Expires = time.Unix(1e9, 0)
	workload := prometheus.NewGauge(prometheus.GaugeOpts{Name: "xce_workload_up"})
	s := newServerWith(t, Options{
		Verifier: tokens{"u": annWithToken("01"), "new": annWithToken("02"), "expired": expired},
		Workload: func(func(string) bool) prometheus.Collector { return workload }})
	s.rights.freshFor = freshFor
	s.fake.access.rights.Token = "valid"
	return s
}

func TestRequestsShareOneLookupOfRights(t *testing.T) {
	s := withRights(t, time.Hour)
	s.fake.access.gate = make(chan struct{})
	var answers []chan *httptest.ResponseRecorder
	for range 20 {
		answers = append(answers, s.later("/api/v1/whoami", bearer("u")...))
	}
	require.Eventually(t, func() bool { return s.places.inUse() == 20 }, time.Minute, time.Millisecond)
	close(s.fake.access.gate)
	for _, answer := range answers {
		require.Equal(t, 200, s.comes(answer).Code)
	}
	require.Equal(t, 200, s.do("GET", "/api/v1/whoami", "", bearer("u")...).Code)
	require.Len(t, s.fake.access.lookups, 1)

	for i := range 2 * maxCachedTokens {
		s.rights.entryOf(annWithToken(fmt.Sprint(i)))
	}
	require.LessOrEqual(t, len(s.rights.entries), maxCachedTokens)
}

func TestAnUnlistedTokenIsListedOnce(t *testing.T) {
	s := withRights(t, 0)
	s.fake.access.rights.Token = model.TokenUnlisted
	for range 3 {
		require.Equal(t, 200, s.do("GET", "/api/v1/whoami", "", bearer("u")...).Code)
	}
	require.Eventually(t, func() bool { return len(s.rights.listings) == 0 }, time.Minute, time.Millisecond)
	s.fake.mu.Lock()
	defer s.fake.mu.Unlock()
	require.Equal(t, []string{`tokenctrl {"action":"use","expires_time":"2096-10-02T07:06:40Z","id":"01",` +
		`"issued_time":"2001-09-09T01:46:40Z","name":"ci","role":"user","user":"ann"}`}, s.fake.controls)
}

func TestABlockedUserIsRefusedAlsoWithoutAPrimary(t *testing.T) {
	s := withRights(t, 0)
	status := func(path string) int { return s.do("GET", path, "", bearer("u")...).Code }
	require.Equal(t, 200, status("/api/v1/whoami"))
	refusal := model.Error{Status: model.StatusPerm, Code: "E_XCE_PERM"}
	s.fake.access.set(model.Rights{}, &refusal)
	require.Equal(t, 200, status("/metrics"), "other refusals do not stop monitoring")
	blocked := refusal
	blocked.Reason.Code = "user_is_blocked"
	s.fake.access.set(model.Rights{}, &blocked)
	for _, path := range []string{"/api/v1/whoami", "/metrics"} {
		require.Equal(t, 403, status(path), path)
	}
	s.fake.access.set(model.Rights{}, model.NotReady("no answer", time.Second))
	s.fake.connection.Ready = false
	require.Equal(t, 503, status("/api/v1/whoami"))
}

func TestAnOldAnswerAdmitsOnlyReadsAndOnlyWithoutAPrimary(t *testing.T) {
	s := withRights(t, 0)
	status := func(token, method, path string) int { return s.do(method, path, "", bearer(token)...).Code }
	require.Equal(t, 200, status("u", "GET", "/api/v1/whoami"))
	s.fake.access.set(model.Rights{}, model.NotReady("no answer", time.Second))
	require.Equal(t, 503, status("u", "GET", "/api/v1/whoami"))

	s.fake.connection.Ready = false
	require.Equal(t, 200, status("u", "GET", "/api/v1/whoami"))
	require.Equal(t, 503, status("new", "GET", "/api/v1/whoami"))
	require.True(t, s.problem(s.do("POST", "/api/v1/jobs/1/requeue", "", bearer("u")...), 503).Retryable)
	require.Empty(t, s.fake.controls)
	require.Equal(t, []bool{false, false, false, false, true}, s.fake.access.lookups)

	require.Equal(t, 200, status("new", "GET", "/livez"))
	require.Contains(t, s.do("GET", "/readyz", "", bearer("new")...).Body.String(), `"ready":false`)
	require.Equal(t, 404, status("new", "GET", "/metrics/controller"))
	require.Contains(t, s.do("GET", "/metrics", "", bearer("u")...).Body.String(), "xce_workload_up")
	metrics := s.do("GET", "/metrics", "", bearer("new")...).Body.String()
	require.Contains(t, metrics, "xce_apiserver_backend_ready 0")
	require.NotContains(t, metrics, "xce_workload_up")
}

func TestAStreamEndsIfItsTokenExpiresOrCannotBeChecked(t *testing.T) {
	s := withRights(t, time.Millisecond)
	require.Equal(t, 200, s.comes(s.later(eventsPath, bearer("expired")...)).Code)
	stream := s.later(eventsPath, bearer("u")...)
	s.waits(stream, 1)
	s.fake.access.set(model.Rights{}, &model.Error{Status: model.StatusBusy})
	require.Equal(t, 200, s.comes(stream).Code)
}

func jobEvent(revision uint64, user string) model.Event {
	return model.Event{Kind: "job", Revision: revision, Job: &model.Job{ID: revision, User: user},
		Subject: model.Subject{Kind: backend.JobSubject, User: user}}
}

func TestAHiddenJobDoesNotEndALongPoll(t *testing.T) {
	s := withRights(t, time.Hour)
	s.fake.access.rights = model.Rights{User: "ann", HidesJobs: true, Token: "valid"}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 9})
	poll := s.later("/api/v1/jobs?index=9&wait=1m", bearer("u")...)
	s.waits(poll, 1)
	s.hub.Publish(jobEvent(10, "bob"))
	s.waits(poll, 1)
	s.hub.Publish(jobEvent(11, "ann"))
	require.Equal(t, 200, s.comes(poll).Code)
}

func TestSamplesKeepTheirTotalsWithoutHiddenNames(t *testing.T) {
	s := newServer(t)
	shares := []samples.Share{{Name: "bob", CPUs: 4}, {Name: "ann", CPUs: 2}, {CPUs: 1}}
	require.NoError(t, s.options.Samples.Add(samples.Sample{Time: time.Now(), Users: shares}))
	for _, access := range []string{`{"hides_usage": true}`, `{}`} {
		rights, err := s.rights.parse(annWithToken(""), []byte(access))
		require.NoError(t, err)
		out, err := s.listSamples(model.WithRights(context.Background(), rights), &samplesInput{"1h", 10})
		require.NoError(t, err)
		want := []samples.Share{{Name: "bob", CPUs: 4}, {Name: "ann", CPUs: 2}, {CPUs: 1}}
		if rights.HidesUsage {
			want = []samples.Share{{Name: "ann", CPUs: 2}, {CPUs: 5}}
		}
		require.Equal(t, want, out.Body.Samples[0].Users)
	}
}
