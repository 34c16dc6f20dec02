package samples

import (
	"encoding/json"
	"slices"
	"sync"
	"time"
)

const changesKept = 20 // per host

// HostChange is the status of a host at the time when this server noticed that it had changed.
type HostChange struct {
	Time        time.Time `json:"time"`
	State       string    `json:"state"`
	Drained     bool      `json:"drained"`
	DrainReason string    `json:"drain_reason"`
	Fault       string    `json:"fault"`
}

type hostStatus struct {
	Name string
	HostChange
}

// hostLog keeps the latest changes of each host. Hosts that have always been healthy take no space.
type hostLog struct {
	mu      sync.Mutex
	changes map[string][]HostChange
	path    string // empty: memory only
	unsaved bool
}

func (l *hostLog) open(path string) error {
	l.path = path
	text, err := readOwn(path, hasHostChanges)
	if err != nil {
		return err
	}
	if json.Unmarshal(text, &l.changes) != nil {
		l.changes = nil // a damaged file must not keep the server from starting
	}
	return nil
}

// observe records the differences from the previous observation, and forgets removed hosts.
func (l *hostLog) observe(hosts []hostStatus, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	next := map[string][]HostChange{}
	for _, host := range hosts {
		changes, previous := l.changes[host.Name], HostChange{State: "UP"}
		if len(changes) > 0 {
			previous = changes[len(changes)-1]
		}
		if host.Time = previous.Time; host.HostChange != previous {
			host.Time = now
			changes = append(slices.Clone(changes[max(0, len(changes)-changesKept+1):]), host.HostChange)
			l.unsaved = true
		}
		if len(changes) > 0 {
			next[host.Name] = changes
		}
	}
	l.unsaved = l.unsaved || len(next) != len(l.changes)
	l.changes = next
}

func (l *hostLog) save() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.path == "" || !l.unsaved {
		return nil
	}
	text, err := json.Marshal(l.changes)
	if err == nil {
		err = replaceFile(l.path, text)
	}
	l.unsaved = err != nil
	return err
}

// HostChanges returns the recorded changes of a host, oldest first.
func (s *Store) HostChanges(name string) []HostChange {
	s.hosts.mu.Lock()
	defer s.hosts.mu.Unlock()
	return append([]HostChange{}, s.hosts.changes[name]...)
}
