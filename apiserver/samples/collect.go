package samples

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"go.uber.org/zap"
)

const (
	retryAfter        = 5 * time.Second
	checkPrimaryEvery = 250 * time.Millisecond
)

// Ask asks the controllers; xcecli_json has the operations.
type Ask func(ctx context.Context, operation string, request any) (json.RawMessage, error)

// Collect adds a sample each minute until ctx ends. Minutes in which the controllers do not answer have none.
// primary returns the address of the connected controller without sending a request.
func (s *Store) Collect(ctx context.Context, ask Ask, primary func() string, log *zap.Logger) {
	for due := time.Now(); ; {
		s.lookAtElection(ctx, ask, primary())
		if !time.Now().Before(due) {
			pause := retryAfter
			one, err := s.look(ctx, ask, time.Now())
			if err == nil {
				pause = fineStep
				s.lookAtEstimates(ctx, ask, one.Time)
				if err = s.Add(one); err != nil {
					log.Warn("cannot save cluster statistics to --data-dir; keeping them in memory only", zap.Error(err))
				}
			}
			due = time.Now().Add(pause)
		}
		select {
		case <-time.After(checkPrimaryEvery):
		case <-ctx.Done():
			return
		}
	}
}

// look takes a sample.
func (s *Store) look(ctx context.Context, ask Ask, now time.Time) (Sample, error) {
	before, _ := s.last()
	if before.Before(now.Add(-2 * fineStep)) {
		before = now.Add(-fineStep) // what failed while nobody looked is not of this minute
	}
	var cluster clusterStatus
	var workers struct {
		Hosts []struct {
			State    string
			Drained  bool
			Fault    string
			CPUs     float64
			UsedCPUs float64 `json:"used_cpus"`
			Gres     map[string]float64
			UsedGres map[string]float64 `json:"used_gres"`
		}
	}
	var failed struct{ Total int }
	for _, question := range []struct {
		operation string
		request   any
		answer    any
	}{{"clusterstatus", nil, &cluster}, {"workerlist", nil, &workers},
		{"joblist", map[string]any{"states": []string{"FAILED", "TIMEOUT", "LOST"}, "since_time": before.UTC().Format(time.RFC3339Nano),
			"until_time": now.UTC().Format(time.RFC3339Nano), "limit": 1}, &failed}} {
		text, err := ask(ctx, question.operation, question.request)
		if err == nil {
			err = json.Unmarshal(text, question.answer)
		}
		if err != nil {
			return Sample{}, err
		}
	}
	one := Sample{Time: now.UTC(), Seconds: int(now.Sub(before).Seconds() + 0.5), Running: float64(cluster.Running), Waiting: float64(cluster.Waiting), Failed: failed.Total, Elections: []Election{}}
	s.noteElection(cluster)
	for _, host := range workers.Hosts {
		if host.State != "UP" && host.State != "DRAINED" {
			continue
		}
		one.Hosts++
		if host.State == "DRAINED" || host.Drained || host.Fault != "" { // what is idle there cannot be used
			host.CPUs, host.Gres = host.UsedCPUs, host.UsedGres
		}
		one.CPUs += host.CPUs
		one.UsedCPUs += host.UsedCPUs
		one.GPUs += gpus(host.Gres)
		one.UsedGPUs += gpus(host.UsedGres)
	}
	if cluster.Running > 0 {
		var err error
		if one.Users, one.Accounts, err = lookAtShares(ctx, ask); err != nil {
			return Sample{}, err
		}
	}
	one.Elections = append(one.Elections, s.elections.unsampled...)
	s.elections.unsampled = nil
	return one, nil
}

func gpus(gres map[string]float64) (sum float64) {
	for name, n := range gres {
		if strings.HasPrefix(name, "gpu") {
			sum += n
		}
	}
	return sum
}
