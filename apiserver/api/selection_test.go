package api

import (
	"bufio"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestFieldsSelectPartsOfJobs(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, Name: "a", State: "PENDING"}}
	require.JSONEq(t, `{"id": 1, "state": "PENDING"}`, s.do("GET", "/api/v1/jobs/1?fields=id,state", "").Body.String())
	for _, path := range []string{"/api/v1/jobs?", "/api/v1/history?", "/api/v1/jobs?sort=name&"} {
		require.Contains(t, s.do("GET", path+"fields=name", "").Body.String(), `"jobs":[{"name":"a"}]`, path)
	}
	for _, path := range []string{"/api/v1/jobs", "/api/v1/jobs/1"} {
		require.Contains(t, s.problem(s.do("GET", path+"?fields=id,status", ""), 400).Detail, `unknown job field "status"`)
	}
}

func TestUntilEndedWaitsPastOtherChanges(t *testing.T) {
	for _, path := range []string{"/api/v1/jobs/1?fields=id&", "/api/v1/arrays/1?"} {
		s := newServer(t)
		s.fake.jobs = []model.Job{{ID: 1, ArrayID: 1, State: "PENDING"}}
		require.Equal(t, 200, s.do("GET", path+"until=ended&wait=1ms", "").Code, "an expired wait is not an error")
		answer := s.later(path + "until=ended&wait=5m")
		s.waits(answer, 1)
		s.change("RUNNING", 5)
		s.waits(answer, 1)
		s.change("FAILED", 6)
		require.Equal(t, 200, s.comes(answer).Code)
		require.Equal(t, 200, s.comes(s.later(path+"until=ended&wait=5m")).Code, "a finished job is returned at once")
		s.problem(s.do("GET", path+"until=ended", ""), 400)
	}
}

func TestEventFilters(t *testing.T) {
	s := newServer(t)
	s.keepout = 10 * time.Millisecond
	web := httptest.NewServer(s.handler)
	defer web.Close()
	revision := uint64(0)
	for query, want := range map[string]string{
		"user=ann":             "job job_removed gap",
		"id=2":                 "job job_removed gap",
		"id=7":                 "job gap",
		"queue=night&user=ann": "job_removed gap",
		"kind=host":            "host_removed gap",
		"kind=job,host&id=1":   "job host_removed gap",
	} {
		answer, err := web.Client().Get(web.URL + "/api/v1/events?" + query)
		require.NoError(t, err)
		for _, event := range []model.Event{
			{Kind: "job", Job: &model.Job{ID: 1, User: "ann", Queue: "day"}},
			{Kind: "job", Job: &model.Job{ID: 2, User: "bob", Queue: "night"}},
			{Kind: "job", Job: &model.Job{ID: 8, ArrayID: 7, User: "bob"}},
			{Kind: "host_removed", Name: "h"}, {Kind: "job_removed", ID: 2}, {Kind: "gap"},
		} {
			revision++
			event.Revision = revision
			s.hub.Publish(event)
		}
		var kinds []string
		for lines := bufio.NewScanner(answer.Body); lines.Scan() && lines.Text() != "event: gap"; {
			if kind, found := strings.CutPrefix(lines.Text(), "event: "); found {
				kinds = append(kinds, kind)
			}
		}
		require.NoError(t, answer.Body.Close())
		require.Equal(t, want, strings.Join(append(kinds, "gap"), " "), query)
	}
	for _, query := range []string{"kind=jobs", "id=x", "kind=host&user=ann"} {
		s.problem(s.do("GET", "/api/v1/events?"+query, ""), 400)
	}
}

func TestAFloodIsEncodedOnlyForStreamsThatMayWantIt(t *testing.T) {
	for query, skips := range map[string]bool{
		"": false, "kind=job": false, "user=ann": false, "id=1": false, "queue=day": false,
		"kind=host": true, "user=bob": true, "id=2": true, "queue=day&user=bob": true,
	} {
		s := newServer(t)
		web := httptest.NewServer(s.handler)
		answer, err := web.Client().Get(web.URL + "/api/v1/events?" + query)
		require.NoError(t, err)
		outline, now := &model.Event{Kind: "job", Revision: 1, Job: &model.Job{ID: 1, User: "ann"}}, time.Now()
		for range 2000 {
			s.hub.Skips(outline, now)
		}
		require.Equal(t, skips, s.hub.Skips(outline, now), query)
		require.NoError(t, answer.Body.Close())
		web.Close()
	}
}

func TestAGuessedFieldNameGetsASuggestion(t *testing.T) {
	s := newServer(t)
	for field, want := range map[string]string{"memory": "did you mean memory_mb?", "gpus": "did you mean gres"} {
		require.Contains(t, s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["true"], "`+field+`": 1}`), 400).Detail, want)
	}
}
