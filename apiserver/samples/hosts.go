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
	Name     string
	Index    uint64                 `json:"modify_index"`
	Instance struct{ Phase string } `json:"instance_of_pool"`
	HostChange
}

// isChangingPower says that a pool starts or stops the host. It is then GONE, but has no outage.
func (h hostStatus) isChangingPower() bool {
	return h.Instance.Phase == "starting" || h.Instance.Phase == "stopping"
}

// hostLog keeps the latest changes of each host. Hosts that have always been healthy take no space.
type hostLog struct {
	mu      sync.Mutex
	changes map[string][]HostChange
	sampled map[string]uint64 // the modify_index of each host in the last sample
	path    string            // empty: memory only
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
	l.sampled = map[string]uint64{}
	for _, host := range hosts {
		l.record(host, now)
		l.sampled[host.Name] = host.Index
	}
	for name := range l.changes {
		if _, exists := l.sampled[name]; !exists {
			delete(l.changes, name)
			l.unsaved = true
		}
	}
}

// observeOne records the host of an event, unless the last sample is newer.
func (l *hostLog) observeOne(host hostStatus, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if host.Index >= l.sampled[host.Name] {
		l.record(host, now)
	}
}

// record runs under the lock.
func (l *hostLog) record(host hostStatus, now time.Time) {
	changes, previous := l.changes[host.Name], HostChange{State: "UP"}
	if len(changes) > 0 {
		previous = changes[len(changes)-1]
	}
	if host.Time = previous.Time; host.HostChange == previous {
		return
	}
	if l.changes == nil {
		l.changes = map[string][]HostChange{}
	}
	host.Time, l.unsaved = now, true
	kept := changes[max(0, len(changes)-changesKept+1):]
	l.changes[host.Name] = append(slices.Clone(kept), host.HostChange)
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
