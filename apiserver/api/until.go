package api

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"xce.example/apiserver/model"
)

// Awaited is the query parameter that makes a read wait for a job or an array to finish.
type Awaited struct {
	Until string `query:"until" enum:"ended" doc:"set to 'ended' to block until the job finishes or the time in the 'wait' parameter runs out. Check the returned state to see which happened. To wait for all tasks of an array, use /api/v1/arrays/{id}; /api/v1/jobs/{id} waits for a single task."`
}

var activeStates = []string{"PENDING", "HELD", "STARTING", "RUNNING", "SUSPENDED"}

// pollUntil is poll, except that with until=ended it waits for a final state instead of any change.
// The response has only the given fields, if there are any.
func pollUntil(ctx context.Context, s *Server, in *Conditional, until Awaited, fields []string, about func(*model.Event) bool,
	readWhole func() (reading, error)) (*answer, error) {
	if until.Until == "" {
		return poll(ctx, s, in, about, selecting(fields, readWhole))
	}
	var seen struct{ State string }
	read := selecting(fields, func() (reading, error) {
		got, err := readWhole()
		if err == nil {
			err = json.Unmarshal(got.body.(json.RawMessage), &seen)
		}
		return got, err
	})
	wait, err := in.duration()
	if err == nil && (wait == 0 || in.Index != 0) {
		err = model.Invalid("until=ended requires the wait parameter, such as wait=5m, and " +
			"cannot be used with the index parameter")
	}
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	changes := s.hub.Watch(s.hub.Last(), about) // before the first read, so that no change is missed
	defer changes.Close()
	timer := time.NewTimer(wait)
	defer timer.Stop()
	newRights, stop := s.followRights(ctx)
	defer stop()
	for last := false; ; {
		got, tag, err := readTagged(ctx, read)
		if err != nil {
			return nil, err
		}
		if last || !slices.Contains(activeStates, seen.State) {
			return conclude(in, got, tag), nil
		}
		for changed := false; !changed && !last; {
			select {
			case event, open := <-changes.C:
				changed, last = event.Kind == "gap" || about(&event), !open
			case change := <-newRights:
				if change.problem != nil {
					return nil, change.problem
				}
				changed = true
			case <-timer.C:
				last = true
			case <-s.ended:
				return conclude(in, got, tag), nil
			case <-ctx.Done():
				return conclude(in, got, tag), nil
			}
		}
		// The next read covers every event so far, which spares one read per task of an array.
		time.Sleep(coalesce)
		for len(changes.C) > 0 {
			<-changes.C
		}
	}
}
