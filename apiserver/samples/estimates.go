package samples

import (
	"context"
	"encoding/json"
	"slices"
	"time"
)

const (
	estimatedJobs = 1000 // that have waited longest
	maxEstimates  = 50   // of one job: the first, and the newest
)

// Estimate is what the scheduler said at some time of a waiting job's start.
type Estimate struct {
	Time  time.Time `json:"time"`
	Start time.Time `json:"start_time"`
}

// Estimates of a job that waits, oldest first: one for each time that it has moved by a minute or more. They are in memory alone.
func (s *Store) Estimates(job uint64) []Estimate {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Estimate{}, s.estimates[job]...)
}

func (s *Store) lookAtEstimates(ctx context.Context, ask Ask, now time.Time) {
	var page struct {
		Jobs []struct {
			ID    uint64
			Start time.Time `json:"estimated_start_time"`
		}
	}
	text, err := ask(ctx, "joblist", map[string]any{"states": []string{"PENDING"}, "limit": estimatedJobs})
	if err != nil || json.Unmarshal(text, &page) != nil {
		return // the next minute will tell
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.estimates
	s.estimates = map[uint64][]Estimate{}
	for _, job := range page.Jobs {
		known := before[job.ID]
		if !job.Start.IsZero() && (len(known) == 0 || job.Start.Sub(known[len(known)-1].Start).Abs() >= time.Minute) {
			known = append(known, Estimate{now.UTC(), job.Start})
		}
		if len(known) > maxEstimates {
			known = slices.Delete(known, 1, 2)
		}
		s.estimates[job.ID] = known
	}
}
