package samples

import (
	"context"
	"encoding/json"
	"time"
)

// clusterStatus is the part of a controller's status that the samples use.
type clusterStatus struct {
	Running  int        `json:"jobs_running"`
	Waiting  int        `json:"jobs_pending"`
	Leader   int        `json:"leader_id"`
	Term     uint64     `json:"term"`
	Election *time.Time `json:"last_election_time"`
	TookMs   int        `json:"last_election_took_ms"`
}

// electionLog collects the failovers between two samples, because a controller reports only its
// latest election. Only the goroutine of Collect uses it.
type electionLog struct {
	primary   string // the address at the last successful lookAtElection
	term      uint64 // of the latest known election
	time      time.Time
	unsampled []Election
}

// lookAtElection asks about the latest election if the primary's address has changed. The address
// is empty while there is no connection.
func (s *Store) lookAtElection(ctx context.Context, ask Ask, primary string) {
	if primary == "" {
		s.elections.primary = "" // the same controller may be elected again
	}
	if primary == s.elections.primary {
		return
	}
	var status clusterStatus
	text, err := ask(ctx, "clusterstatus", nil)
	if err == nil && json.Unmarshal(text, &status) == nil && status.Leader != 0 {
		s.elections.primary = primary
		s.noteElection(status)
	}
}

// noteElection records the latest election once. The first one that an empty store sees, such as
// a cluster's first, is not a failover.
func (s *Store) noteElection(status clusterStatus) {
	if status.Leader == 0 || status.Election == nil {
		return
	}
	log := &s.elections
	if log.time.IsZero() {
		_, log.time = s.last()
	}
	// Each controller has its own time for the same election, so the term must differ too.
	if !log.time.IsZero() && status.Election.After(log.time) && (log.term == 0 || status.Term != log.term) {
		log.unsampled = append(log.unsampled, Election{*status.Election, status.TookMs, status.Leader})
		log.unsampled = log.unsampled[max(0, len(log.unsampled)-marksKept):]
	}
	if log.term == 0 || status.Election.After(log.time) {
		log.term, log.time = status.Term, *status.Election
	}
}
