package samples

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestSharesAddUpAllocationsOverPagesAndSkipSteps(t *testing.T) {
	pages := map[uint64]string{
		0: `{"next_after_id": 2, "jobs": [
			{"user": "ann", "account": "lab", "allocations": [{"cpus": 4, "gres": {"gpu": 1}}, {"cpus": 2, "gres": {}}]},
			{"user": "ann", "account": "lab", "step_of": 1, "allocations": [{"cpus": 4, "gres": {"gpu": 1}}]}]}`,
		2: `{"jobs": [{"user": "bob", "account": "", "step_of": null, "allocations": [{"cpus": 8, "gres": {}}]}]}`,
	}
	users, accounts, err := lookAtShares(context.Background(), func(_ context.Context, _ string, request any) (json.RawMessage, error) {
		return json.RawMessage(pages[request.(map[string]any)["after_id"].(uint64)]), nil
	})
	require.NoError(t, err)
	require.Equal(t, []Share{{"ann", 6, 1}, {"bob", 8, 0}}, users, "ann holds all GPUs in use, so she comes first")
	require.Equal(t, []Share{{"lab", 6, 1}}, accounts)
}

func TestAFractionOfAGPUCountsAsThatFraction(t *testing.T) {
	users, accounts, err := lookAtShares(context.Background(), func(context.Context, string, any) (json.RawMessage, error) {
		return json.RawMessage(`{"jobs": [{"user": "ann", "account": "lab", "allocations": [
			{"cpus": 1, "gres": {"gpu:h100": 1}, "gpu_fraction": 0.25},
			{"cpus": 1, "gres": {"gpu": 2}, "gpu_fraction": null}]}]}`), nil
	})
	require.NoError(t, err)
	require.Equal(t, []Share{{"ann", 2, 2.25}}, users)
	require.Equal(t, []Share{{"lab", 2, 2.25}}, accounts)
}

func TestSmallSharesAreSummedAndMeansAreWeighted(t *testing.T) {
	sums := shareSums{}
	for i := range 11 {
		sums.add(fmt.Sprint("user", i), float64(i+1), 0)
	}
	shares := sums.largest()
	require.Len(t, shares, sharesKept+1)
	require.Equal(t, Share{"", 1 + 2 + 3, 0}, shares[sharesKept])
	both := mean([]Sample{{Seconds: 60, Users: []Share{{"ann", 8, 4}}}, {Seconds: 180}})
	require.Equal(t, []Share{{"ann", 2, 1}}, both.Users)
}

func TestAShortRecordKeepsEverySampleInALongRange(t *testing.T) {
	s := &Store{}
	for i := range 10 {
		require.NoError(t, s.Add(minute(i)))
	}
	require.Len(t, s.Since(noon.Add(-24*time.Hour), minute(10).Time, 300), 10)
}

func TestAnEventRecordsAChangeBetweenSamplesUnlessTheSampleIsNewer(t *testing.T) {
	s := &Store{}
	s.hosts.observe([]hostStatus{{Name: "n1", Index: 5, HostChange: HostChange{State: "UP"}}}, noon)
	for i, state := range []string{"UNREACHABLE", "UP", "DRAINED", "UP"} {
		text := fmt.Sprintf(`{"host": {"name": "n1", "state": %q, "modify_index": %d}}`, state, 4+i)
		s.NoteEvent(&model.Event{Kind: "host", JSON: json.RawMessage(text)})
	}
	s.readEvents()
	changes := s.HostChanges("n1")
	require.Len(t, changes, 2)
	require.Equal(t, "DRAINED UP", changes[0].State+" "+changes[1].State)
}

func TestHostChangesAreBoundedAndSurviveARestart(t *testing.T) {
	folder := t.TempDir()
	s, err := Open(folder, anyFolder)
	require.NoError(t, err)
	healthy := hostStatus{Name: "healthy", HostChange: HostChange{State: "UP"}}
	drained := func(i int) HostChange { return HostChange{State: "DRAINED", Drained: true, DrainReason: fmt.Sprint(i)} }
	for i := range 2 * (changesKept + 5) {
		s.hosts.observe([]hostStatus{healthy, {Name: "flaky", HostChange: drained(i / 2)}}, minute(i).Time)
	}
	require.NoError(t, s.hosts.save())
	s, err = Open(folder, anyFolder)
	require.NoError(t, err)
	require.Empty(t, s.HostChanges("healthy"))
	changes := s.HostChanges("flaky")
	require.Len(t, changes, changesKept)
	require.Equal(t, HostChange{minute(10).Time, "DRAINED", true, "5", ""}, changes[0])
	s.hosts.observe([]hostStatus{healthy}, noon)
	require.Empty(t, s.HostChanges("flaky"), "a removed host is forgotten")
}

func TestAStartingOrStoppingHostHasNoOutage(t *testing.T) {
	s := &Store{}
	_, err := s.look(context.Background(), func(context.Context, string, any) (json.RawMessage, error) {
		return json.RawMessage(`{"hosts": [
			{"name": "new", "state": "GONE", "instance_of_pool": {"phase": "starting"}},
			{"name": "old", "state": "GONE", "instance_of_pool": {"phase": "stopping"}},
			{"name": "lost", "state": "GONE", "instance_of_pool": {"phase": "running"}}]}`), nil
	}, noon)
	require.NoError(t, err)
	require.Empty(t, s.HostChanges("new"))
	require.Empty(t, s.HostChanges("old"))
	require.Len(t, s.HostChanges("lost"), 1)
}
