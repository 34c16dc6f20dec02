// Package events hands the controllers' pushes to the server-sent event streams. Pure Go, safe for all goroutines.
//
// Encoding events as JSON is costly. The API server encodes every event that a connected client
// wants, but only 1,024 others per second. A client that reconnects cannot resume its stream if it
// has missed an event that was not encoded.
package events

import (
	"sync"
	"time"

	"xce.example/apiserver/model"
)

const (
	kept   = 1024 // events remembered for streams that resume
	behind = 1024 // events that a slow stream may lag behind before it is told of a gap
	// A watch is over at the first event that matters, so it needs little room.
	watchBehind = 64
)

// Hub keeps the newest events and gives each to every subscriber. The zero Hub is ready for use.
type Hub struct {
	// Observe gets each published event, and must not block. Set it before the first one.
	Observe func(*model.Event)

	mu          sync.Mutex
	ring        []model.Event // ascending
	whole       uint64        // the lowest revision from which on no event is missing in ring
	forgotten   uint64        // the highest Index of an event that was skipped or has left ring
	subscribers map[*Subscription]struct{}
	published   uint64
	gaps        uint64
	closed      bool
	second      int64 // Unix time of the newest event that no subscriber wanted
	unread      int   // such events in that second
}

// Counts of a hub since it began, for monitoring.
type Counts struct {
	Published   uint64 // events
	Gaps        uint64 // times that a stream was too slow and missed events
	Subscribers int
	Last        uint64 // newest revision
}

// Subscription is one stream. Read C until it is closed. It may also get events that it does not want.
type Subscription struct {
	C     <-chan model.Event
	c     chan model.Event
	hub   *Hub
	wants Wants
	gap   bool // the newest item put into c is a gap for events that it missed
}

// Wants says whether a subscriber may use an event. It gets only an outline: the kind and the
// revision, and for jobs the IDs and the user. It runs under the hub's lock. Nil wants everything.
type Wants func(outline *model.Event) bool

// Skips says whether an event is not worth its JSON: no subscriber wants it, and more such events
// have come in this second than are kept for streams that resume. Then only those streams get a gap.
func (h *Hub) Skips(outline *model.Event, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if outline.Kind == "gap" {
		return false
	}
	for s := range h.subscribers {
		if !s.isFull() && (s.wants == nil || s.wants(outline)) {
			return false
		}
	}
	if h.second != now.Unix() {
		h.second, h.unread = now.Unix(), 0
	}
	h.unread++
	skips := h.unread > kept
	if skips {
		h.forget(len(h.ring))
		h.forgotten = max(h.forgotten, outline.Index())
		h.keep(model.Event{Kind: "gap", Revision: outline.Revision})
	}
	return skips
}

// Publish gives an event to all subscribers. Never blocks: a subscriber that is too far behind misses events and gets a gap event
// in their place. A revision that goes back (a cluster restored) forgets what was kept.
func (h *Hub) Publish(event model.Event) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return
	}
	if h.Observe != nil {
		h.Observe(&event)
	}
	h.keep(event)
	for s := range h.subscribers {
		s.offer(event)
	}
}

// keep runs under the lock.
func (h *Hub) keep(event model.Event) {
	h.published++
	if n := len(h.ring); n > 0 && event.Revision < h.ring[n-1].Revision {
		h.ring, h.forgotten = nil, 0
	}
	if len(h.ring) == 0 || event.Kind == "gap" {
		h.whole = event.Revision
	}
	h.ring = append(h.ring, event)
	if len(h.ring) > kept {
		h.whole = max(h.whole, h.ring[kept/4-1].Revision+1)
		h.forget(kept / 4)
	}
}

// forget drops the n oldest events. It runs under the lock.
func (h *Hub) forget(n int) {
	for i := range n {
		h.forgotten = max(h.forgotten, h.ring[i].Index())
	}
	h.ring = append([]model.Event(nil), h.ring[n:]...)
}

// Subscribe starts a stream of the events from now on; with after > 0 first those kept whose revision is not lower, because several share
// one. Nil: what came after that is no longer known. A subscriber that sees that lists everything anew.
func (h *Hub) Subscribe(after uint64, wants Wants) *Subscription {
	h.mu.Lock()
	defer h.mu.Unlock()
	if after > 0 && !h.closed && (len(h.ring) == 0 || after < h.whole || after > h.ring[len(h.ring)-1].Revision) {
		return nil
	}
	return h.subscribe(behind, wants, func(event *model.Event) bool { return after > 0 && event.Revision >= after })
}

// CatchUp waits until the events have come that another server had when it told of that revision, but not for long. At once when it is known
// or too old.
func (h *Hub) CatchUp(revision uint64, within time.Duration) {
	s := h.Watch(revision-1, nil)
	defer s.Close()
	timer := time.NewTimer(within)
	defer timer.Stop()
	for {
		select {
		case event, open := <-s.C:
			if !open || event.Revision >= revision || event.Kind == "gap" {
				return
			}
		case <-timer.C:
			return
		}
	}
}

// Watch starts a stream of the events after a revision that a read has given. When they are not all known the first is a gap.
func (h *Hub) Watch(index uint64, wants Wants) *Subscription {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.subscribe(watchBehind, wants, func(event *model.Event) bool { return event.Index() > index })
	if !h.closed && (len(h.ring) == 0 || index+1 < h.whole || index < h.forgotten) {
		s.offer(model.Event{Kind: "gap", Revision: index})
	}
	return s
}

// subscribe runs under the lock; the new stream begins with the kept events that `isNew` takes.
func (h *Hub) subscribe(room int, wants Wants, isNew func(event *model.Event) bool) *Subscription {
	var first []model.Event
	for i := range h.ring {
		if !h.closed && isNew(&h.ring[i]) {
			first = append(first, h.ring[i])
		}
	}
	c := make(chan model.Event, len(first)+room+1) // the last slot is for a gap
	s := &Subscription{C: c, c: c, hub: h, wants: wants}
	if h.closed {
		close(c)
		return s
	}
	for _, event := range first {
		c <- event
	}
	if h.subscribers == nil {
		h.subscribers = map[*Subscription]struct{}{}
	}
	h.subscribers[s] = struct{}{}
	return s
}

// Last gives the newest revision that was published; 0: none yet.
func (h *Hub) Last() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.ring) == 0 {
		return 0
	}
	return h.ring[len(h.ring)-1].Revision
}

// Counts for monitoring.
func (h *Hub) Counts() Counts {
	h.mu.Lock()
	defer h.mu.Unlock()
	counts := Counts{Published: h.published, Gaps: h.gaps, Subscribers: len(h.subscribers)}
	if len(h.ring) > 0 {
		counts.Last = h.ring[len(h.ring)-1].Revision
	}
	return counts
}

// Subscribers counts the streams.
func (h *Hub) Subscribers() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.subscribers)
}

// Close ends all streams, for good.
func (h *Hub) Close() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.closed = true
	for s := range h.subscribers {
		close(s.c)
	}
	h.subscribers = nil
}

// Close ends this stream.
func (s *Subscription) Close() {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	if _, found := s.hub.subscribers[s]; found {
		delete(s.hub.subscribers, s)
		close(s.c)
	}
}

// isFull says whether offer would drop the next event without a trace. It runs under the hub's lock.
func (s *Subscription) isFull() bool { return s.gap && len(s.c) >= cap(s.c)-1 }

// offer runs under the hub's lock. An event is dropped only while an unread gap is last in the channel, so the reader always learns of
// the loss afterwards, even if nothing more is published.
func (s *Subscription) offer(event model.Event) {
	switch {
	case len(s.c) < cap(s.c)-1:
		s.c <- event
		s.gap = false
	case !s.gap:
		s.c <- model.Event{Kind: "gap", Revision: event.Revision}
		s.gap = true
		s.hub.gaps++
	}
}
