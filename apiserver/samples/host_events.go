package samples

import (
	"encoding/json"
	"sync"
	"time"

	"xce.example/apiserver/model"
)

// Further events are dropped. The next sample then records the status of their hosts.
const maxUnreadEvents = 4096

type hostEvent struct {
	time time.Time
	text json.RawMessage
}

// hostEvents passes events from libxce's thread, which must not wait for a file, to Collect.
type hostEvents struct {
	mu     sync.Mutex
	unread []hostEvent
}

// NoteEvent gives a change of a host its exact time, which a sample cannot. It never blocks.
func (s *Store) NoteEvent(event *model.Event) {
	if event.Kind != "host" {
		return
	}
	s.events.mu.Lock()
	defer s.events.mu.Unlock()
	if len(s.events.unread) < maxUnreadEvents {
		s.events.unread = append(s.events.unread, hostEvent{time.Now().UTC(), event.JSON})
	}
}

func (s *Store) readEvents() {
	s.events.mu.Lock()
	unread := s.events.unread
	s.events.unread = nil
	s.events.mu.Unlock()
	for _, event := range unread {
		var read struct{ Host hostStatus }
		if json.Unmarshal(event.text, &read) == nil && !read.Host.isChangingPower() {
			s.hosts.observeOne(read.Host, event.time)
		}
	}
}
