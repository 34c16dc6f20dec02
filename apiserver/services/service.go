package services

import (
	"context"
	"net/http/httputil"
	"slices"
	"sync"
	"sync/atomic"
)

// record is what a gateway reads of a service. It never changes.
type record struct {
	Name         string          `json:"name"`
	User         string          `json:"user"`
	Account      string          `json:"account"`
	Label        string          `json:"label"`
	Wanted       int             `json:"wanted"`
	AllowedUsers []string        `json:"allowed_users"`
	Restarts     uint64          `json:"restarts"`
	Reason       string          `json:"reason"`
	Replicas     []replicaRecord `json:"replicas"`
}

// Service passes requests to its ready replicas.
type Service struct {
	gateway *Gateway
	proxy   *httputil.ReverseProxy
	record  atomic.Pointer[record]
	counts  counts

	mu       sync.Mutex
	replicas []*replica
	turn     int
	changed  chan struct{} // closed and replaced when a replica may have become ready
}

func newService(gateway *Gateway) *Service {
	s := &Service{gateway: gateway, changed: make(chan struct{})}
	s.proxy = newProxy(s)
	return s
}

// Admits says whether the user may call the service. Nobody may once it is gone.
func (s *Service) Admits(user string) bool {
	known := s.record.Load()
	return user != "" && (known.User == user || slices.Contains(known.AllowedUsers, user))
}

// Exists is false once the service has been removed.
func (s *Service) Exists() bool { return s.record.Load().Label != "" }

func (s *Service) update(ctx context.Context, latest *record) {
	s.record.Store(latest)
	s.mu.Lock()
	defer s.mu.Unlock()
	old := s.replicas
	s.replicas = nil
	for _, stated := range latest.Replicas {
		at := slices.IndexFunc(old, func(r *replica) bool { return r.is(stated) })
		if at >= 0 {
			old[at].update(stated)
			s.replicas = append(s.replicas, old[at])
			old = slices.Delete(old, at, at+1)
		} else if stated.hasAddress() {
			s.replicas = append(s.replicas, startReplica(ctx, s, stated))
		}
	}
	for _, gone := range old {
		gone.end()
	}
}

func (s *Service) announce() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.changed)
	s.changed = make(chan struct{})
}

// take returns the ready replica with the fewest requests in progress, and counts one more. If there
// is none, the channel tells when to try again.
func (s *Service) take() (*replica, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var best *replica
	s.turn++
	for i := range s.replicas {
		one := s.replicas[(s.turn+i)%len(s.replicas)]
		if one.takesRequests() && (best == nil || one.requests.Load() < best.requests.Load()) {
			best = one
		}
	}
	if best != nil {
		best.requests.Add(1)
	}
	return best, s.changed
}

func (s *Service) readyReplicas() (ready int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range s.replicas {
		if one.takesRequests() {
			ready++
		}
	}
	return ready
}
