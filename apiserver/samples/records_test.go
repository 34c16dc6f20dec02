package samples

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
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
