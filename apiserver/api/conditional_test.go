package api

import (
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestAHostsLoadDoesNotChangeItsETag(t *testing.T) {
	for _, path := range []string{"/api/v1/hosts", "/api/v1/hosts/h"} {
		s := newServer(t)
		s.fake.hosts = []model.Host{{Name: "h", State: "UP"}}
		tag := s.do("GET", path, "").Header().Get("ETag")
		s.fake.hosts[0].Load = []byte(`{"cpu_percent":37,"total_memory_mb":8,"used_memory_mb":1}`)
		require.Contains(t, s.do("GET", path, "").Body.String(), `"cpu_percent":37`, path)
		require.Equal(t, 304, s.do("GET", path, "", "If-None-Match", tag).Code, path)
		s.fake.hosts[0].UsedCPUs = 1
		require.Equal(t, 200, s.do("GET", path, "", "If-None-Match", tag).Code, path)
	}
}

func TestAnETagHoldsUntilTheContentChanges(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, State: "PENDING", ModifyIndex: 3}}
	for _, path := range []string{"/api/v1/jobs", "/api/v1/jobs/1", "/api/v1/jobs?sort=name", "/api/v1/hosts", "/api/v1/queues"} {
		w := s.do("GET", path, "")
		require.Equal(t, 200, w.Code, path)
		tag := w.Header().Get("ETag")
		require.NotEmpty(t, tag, path)
		for _, header := range []string{tag, `"other", ` + tag, "*"} {
			w = s.do("GET", path, "", "If-None-Match", header)
			require.Equal(t, 304, w.Code, path)
			require.Empty(t, w.Body.String())
			require.Equal(t, tag, w.Header().Get("ETag"))
		}
		require.Equal(t, 200, s.do("GET", path, "", "If-None-Match", `"other"`).Code)
	}
	tag := s.do("GET", "/api/v1/jobs", "").Header().Get("ETag")
	s.fake.jobs[0].State = "RUNNING"
	require.Equal(t, 200, s.do("GET", "/api/v1/jobs", "", "If-None-Match", tag).Code)
}

// later sends a request that is expected to wait, and gives its answer when it comes.
func (s *server) later(path string, headers ...string) chan *httptest.ResponseRecorder {
	out := make(chan *httptest.ResponseRecorder, 1)
	go func() { out <- s.do("GET", path, "", headers...) }()
	return out
}

func (s *server) waits(answer chan *httptest.ResponseRecorder, watchers int) {
	s.t.Helper()
	require.Eventually(s.t, func() bool { return s.hub.Subscribers() == watchers }, 5*time.Second, time.Millisecond)
	select {
	case w := <-answer:
		s.t.Fatalf("it did not wait: %d %s", w.Code, w.Body.String())
	case <-time.After(30 * time.Millisecond): // longer than events are gathered for
	}
}

func (s *server) comes(answer chan *httptest.ResponseRecorder) *httptest.ResponseRecorder {
	s.t.Helper()
	select {
	case w := <-answer:
		return w
	case <-time.After(10 * time.Second):
		s.t.Fatal("no answer came")
		return nil
	}
}

func (s *server) change(state string, revision uint64) {
	s.fake.mu.Lock()
	s.fake.jobs[0].State, s.fake.jobs[0].ModifyIndex = state, revision
	job := s.fake.jobs[0]
	s.fake.mu.Unlock()
	s.hub.Publish(model.Event{Kind: "job", Revision: revision, Job: &job})
}

func TestALongPollEndsWithAChangeOfWhatItIsAbout(t *testing.T) {
	for _, path := range []string{"/api/v1/jobs/1?", "/api/v1/jobs?id=1&", "/api/v1/jobs?user=ann&", "/api/v1/jobs?array_id=1&", "/api/v1/arrays/1?"} {
		s := newServer(t)
		s.fake.jobs = []model.Job{{ID: 1, ArrayID: 1, User: "ann", State: "PENDING"}}
		s.hub.Publish(model.Event{Kind: "gap", Revision: 5}) // joined
		at := s.do("GET", path, "").Header().Get("X-XCE-Index")
		require.Contains(t, []string{"5", "9"}, at)
		answer := s.later(path + "wait=60s&index=" + at)
		s.waits(answer, 1)
		s.hub.Publish(model.Event{Kind: "job", Revision: 20, Job: &model.Job{ID: 2, User: "bob", ArrayID: 7}})
		s.hub.Publish(model.Event{Kind: "host", Revision: 21, Name: "h"})
		s.waits(answer, 1)
		s.change("RUNNING", 22)
		w := s.comes(answer)
		require.Equal(t, 200, w.Code)
		require.Contains(t, w.Body.String(), "RUNNING", path)
		require.Eventually(t, func() bool { return s.hub.Subscribers() == 0 }, 5*time.Second, time.Millisecond)
	}
}

func TestALongPollDoesNotMissWhatCameBeforeIt(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, State: "PENDING"}}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 5})
	s.change("RUNNING", 10)
	require.Contains(t, s.comes(s.later("/api/v1/jobs/1?index=9&wait=60s")).Body.String(), "RUNNING")
	require.Equal(t, 200, s.comes(s.later("/api/v1/jobs/1?index=2&wait=60s")).Code, "older than what is remembered: look now")
	require.Equal(t, 200, s.comes(s.later("/api/v1/jobs/1?wait=60s")).Code, "no index: now")
	require.Equal(t, 404, s.comes(s.later("/api/v1/jobs/77?index=10&wait=60s")).Code)
}

func TestALongPollSleepsOverTheLateEventOfAChangeThatItHasSeen(t *testing.T) {
	s := newServer(t)
	job := model.Job{ID: 1, State: "PENDING", ModifyIndex: 9}
	s.fake.jobs = []model.Job{job}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 5})
	answer := s.later("/api/v1/jobs/1?index=9&wait=60s")
	s.waits(answer, 1)
	s.hub.Publish(model.Event{Kind: "job", Revision: 9, Job: &job})
	s.waits(answer, 1)
	s.change("RUNNING", 10)
	require.Contains(t, s.comes(answer).Body.String(), "RUNNING")
}

func TestALongPollWithAnETagSleepsOverWhatChangesNothing(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, State: "PENDING", ModifyIndex: 3}}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 5})
	tag := s.do("GET", "/api/v1/jobs", "").Header().Get("ETag")
	answer := s.later("/api/v1/jobs?index=9&wait=60s", "If-None-Match", tag)
	s.waits(answer, 1)
	s.hub.Publish(model.Event{Kind: "job", Revision: 20, Job: &model.Job{ID: 99}}) // on another page
	s.waits(answer, 1)
	s.change("RUNNING", 21)
	require.Equal(t, 200, s.comes(answer).Code)
	require.Equal(t, 200, s.comes(s.later("/api/v1/jobs?index=50&wait=60s", "If-None-Match", tag)).Code, "it has changed already")
}

func TestALongPollEndsInTimeAndAtShutdown(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, State: "PENDING"}}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 5})
	w := s.do("GET", "/api/v1/jobs/1?index=9&wait=0.05", "")
	require.Equal(t, 200, w.Code)
	require.Equal(t, 304, s.do("GET", "/api/v1/jobs/1?index=9&wait=50ms", "", "If-None-Match", w.Header().Get("ETag")).Code)
	answer := s.later("/api/v1/jobs/1?index=9&wait=5m")
	s.waits(answer, 1)
	s.Shutdown()
	require.Equal(t, 200, s.comes(answer).Code)
}
