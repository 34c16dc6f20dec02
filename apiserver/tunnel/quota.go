package tunnel

import (
	"context"
	"fmt"
	"io"
	"sync"

	"golang.org/x/time/rate"
)

// maxStreams of all users. A controller accepts 1,024 connections from one address, and the API
// server needs some for itself.
const maxStreams = 900

// Limits apply to each user.
type Limits struct {
	Streams     int
	MBPerSecond int // in MiB, of both directions together
}

// quotas counts what each user has of the relay.
type quotas struct {
	Limits
	mu      sync.Mutex
	users   map[string]*quota
	streams int
}

type quota struct {
	sessions, streams, refused int // guarded by quotas.mu
	bytes                      *rate.Limiter
}

// enter returns the quota that all the user's sessions share.
func (q *quotas) enter(user string) (_ *quota, leave func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	own := q.users[user]
	if own == nil {
		perSecond := q.MBPerSecond << 20
		own = &quota{bytes: rate.NewLimiter(rate.Limit(perSecond), max(perSecond/10, pieceBytes))}
		q.users[user] = own
	}
	own.sessions++
	return own, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		if own.sessions--; own.sessions == 0 {
			delete(q.users, user)
		}
	}
}

// take counts a stream. A refused one is counted apart, until its client has closed it. If
// giveBack is nil, there are too many of those as well.
func (q *quotas) take(own *quota) (giveBack func(), refusal error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	counts := []*int{&own.refused}
	switch {
	case own.streams >= q.Streams:
		refusal = fmt.Errorf("you have reached your limit of %d streams through the API server "+
			"(limits.tunnel_streams)", q.Streams)
	case q.streams >= maxStreams:
		refusal = fmt.Errorf("the API server has reached its limit of %d streams", maxStreams)
	default:
		counts = []*int{&own.streams, &q.streams}
	}
	if refusal != nil && own.refused >= maxStreams {
		return nil, refusal
	}
	add := func(change int) {
		for _, count := range counts {
			*count += change
		}
	}
	add(1)
	return func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		add(-1)
	}, refusal
}

// pacedWriter delays what exceeds a user's rate. A write has at most pieceBytes.
type pacedWriter struct {
	io.Writer
	ctx   context.Context
	bytes *rate.Limiter
}

func (w pacedWriter) Write(data []byte) (int, error) {
	if err := w.bytes.WaitN(w.ctx, len(data)); err != nil {
		return 0, err
	}
	return w.Writer.Write(data)
}
