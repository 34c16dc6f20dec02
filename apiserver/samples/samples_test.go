package samples

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var noon = time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)

func minute(i int) Sample {
	return Sample{Time: noon.Add(time.Duration(i) * time.Minute), Seconds: 60, Running: float64(i % 10), Failed: 1, Elections: []Election{}}
}

func TestSamplesOutliveARestartAndACutLine(t *testing.T) {
	folder := t.TempDir()
	s, err := Open(folder, anyFolder)
	require.NoError(t, err)
	for i := range 3 {
		require.NoError(t, s.Add(minute(i)))
	}
	text, err := os.ReadFile(s.path)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(s.path, text[:len(text)-9], 0o644))
	s, err = Open(folder, anyFolder)
	require.NoError(t, err)
	require.NoError(t, s.Add(minute(3)))
	s, err = Open(folder, anyFolder)
	require.NoError(t, err)
	require.Equal(t, []Sample{minute(0), minute(1), minute(3)}, s.samples)
}

func TestAMonthIsBoundedAndLosesNoFailure(t *testing.T) {
	s, err := Open("", anyFolder)
	require.NoError(t, err)
	const days = 33
	for i := range days * 24 * 60 {
		require.NoError(t, s.Add(minute(i)))
	}
	require.Less(t, len(s.samples), 31*24*4+26*60)
	now := s.samples[len(s.samples)-1].Time
	month := s.Since(now.Add(-30*24*time.Hour), now, 300)
	require.InDelta(t, 300, len(month), 2)
	failed, running := 0, 0.0
	for _, one := range month {
		failed += one.Failed
		running += one.Running / float64(len(month))
	}
	require.InDelta(t, 4.5, running, 0.1)
	require.InDelta(t, 30*24*60, failed, 30)
	require.Len(t, s.Since(now.Add(-time.Hour), now, 300), 61, "the last day has each minute")
}

func TestALookAtTheClusterHasEachElectionOnce(t *testing.T) {
	s, err := Open("", anyFolder)
	require.NoError(t, err)
	answers := map[string]string{
		"clusterstatus": `{"jobs_running": 3, "jobs_pending": 9, "leader_id": 2, "last_election_time": "2026-01-05T11:00:00Z", "last_election_took_ms": 31}`,
		"workerlist": `{"hosts": [{"state": "UP", "cpus": 8, "used_cpus": 3, "gres": {"gpu": 2, "tape": 1}, "used_gres": {"gpu": 1}},
			{"state": "DRAINED", "drained": true, "cpus": 8, "used_cpus": 1, "gres": {"gpu": 2}, "used_gres": {}},
			{"state": "GONE", "cpus": 8, "used_cpus": 8, "gres": {}, "used_gres": {}}]}`,
		"joblist": `{"jobs": [], "total": 4}`,
	}
	var since any
	ask := func(_ context.Context, operation string, request any) (json.RawMessage, error) {
		if operation == "joblist" && request.(map[string]any)["since_time"] != nil {
			since = request.(map[string]any)["since_time"]
		}
		if answers[operation] == "" {
			return nil, errors.New("no primary")
		}
		return json.RawMessage(answers[operation]), nil
	}
	one, err := s.look(context.Background(), ask, noon)
	require.NoError(t, err)
	require.Equal(t, Sample{Time: noon, Seconds: 60, Running: 3, Waiting: 9, Failed: 4, Hosts: 2, CPUs: 9, UsedCPUs: 4, GPUs: 2, UsedGPUs: 1,
		Elections: []Election{}}, one, "the election before the first sample is no failover")
	require.NoError(t, s.Add(one))
	one, err = s.look(context.Background(), ask, noon.Add(70*time.Second))
	require.NoError(t, err)
	require.Empty(t, one.Elections)
	require.Equal(t, "2026-01-05T12:00:00Z", since, "failures since the sample before")
	answers["clusterstatus"] = `{"leader_id": 3, "last_election_time": "2026-01-05T12:01:00Z", "last_election_took_ms": 31}`
	for _, elections := range [][]Election{{{noon.Add(time.Minute), 31, 3}}, {}} {
		one, err = s.look(context.Background(), ask, noon.Add(80*time.Second))
		require.NoError(t, err)
		require.Equal(t, elections, one.Elections)
		require.NoError(t, s.Add(one))
	}
	answers["clusterstatus"] = ""
	_, err = s.look(context.Background(), ask, noon.Add(130*time.Second))
	require.Error(t, err)
}

func TestEveryFailoverBetweenSamplesCountsOnce(t *testing.T) {
	s, status := &Store{}, ""
	ask := func(_ context.Context, operation string, _ any) (json.RawMessage, error) {
		if operation == "clusterstatus" {
			return json.RawMessage(status), nil
		}
		return json.RawMessage("{}"), nil
	}
	connect := func(address string, leader, term, second int) {
		status = fmt.Sprintf(`{"leader_id": %d, "term": %d, "last_election_time": "2026-01-05T12:00:%02dZ"}`, leader, term, second)
		s.lookAtElection(context.Background(), ask, address)
	}
	sample := func(minutes time.Duration) []Election {
		one, err := s.look(context.Background(), ask, noon.Add(minutes*time.Minute))
		require.NoError(t, err)
		require.NoError(t, s.Add(one))
		return one.Elections
	}
	connect("a", 1, 2, 0) // the cluster's first election
	connect("b", 0, 3, 0) // no primary yet
	connect("b", 2, 3, 3)
	connect("c", 2, 3, 4) // the same election, as another controller saw it
	connect("a", 1, 5, 28)
	require.Equal(t, []Election{{noon.Add(3 * time.Second), 0, 2}, {noon.Add(28 * time.Second), 0, 1}}, sample(1))
	require.Empty(t, sample(2))

	s.elections = electionLog{} // the API server restarts
	connect("a", 1, 5, 28)
	require.Empty(t, sample(3))

	for term := 6; term <= 7; term++ { // the same controller wins again
		connect("", 0, term, 0)
		connect("a", 1, term, 30+term)
	}
	require.Len(t, sample(4), 2)
}

func TestEstimatesAreKeptWhenTheyMoveAndWhileTheJobWaits(t *testing.T) {
	s, first := &Store{}, time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	look := func(id int, start time.Time) {
		s.lookAtEstimates(context.Background(), func(context.Context, string, any) (json.RawMessage, error) {
			return json.Marshal(map[string]any{"jobs": []any{map[string]any{"id": id, "estimated_start_time": start}}})
		}, first)
	}
	look(7, first)
	look(7, first.Add(time.Second))
	require.Len(t, s.Estimates(7), 1)
	for hours := range 200 {
		look(7, first.Add(time.Duration(hours)*time.Hour))
	}
	require.Len(t, s.Estimates(7), maxEstimates)
	require.Equal(t, first, s.Estimates(7)[0].Start)
	look(8, first)
	require.Empty(t, s.Estimates(7))
}
