package tunnel

import (
	"cmp"
	"context"
	"encoding/json"
	"net"
	"strconv"
	"sync"
	"time"
)

// Ask runs a reading operation of libxce as the API server itself.
type Ask func(ctx context.Context, operation string, request any) (json.RawMessage, error)

const (
	listKeptFor  = 10 * time.Second
	listAskEvery = time.Second // for a name that is not in it
)

// directory has the addresses that the controllers report, by name. It keeps them while there is
// no primary.
type directory struct {
	read func() (map[string]string, error)

	mu        sync.Mutex
	addresses map[string]string // never changed, only replaced
	asked     time.Time
	failure   error
}

// all returns the addresses. If name is not among them, they are at most listAskEvery old, or else
// the error says why not.
func (d *directory) all(name string) (map[string]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, known := d.addresses[name]
	if age := time.Since(d.asked); age > listKeptFor || !known && age > listAskEvery {
		var fresh map[string]string
		if fresh, d.failure = d.read(); d.failure == nil {
			d.addresses = fresh
		}
		d.asked = time.Now()
	}
	if _, known = d.addresses[name]; known {
		return d.addresses, nil
	}
	return d.addresses, d.failure
}

func askFor(ask Ask, operation string, answer any) error {
	text, err := ask(context.Background(), operation, nil)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

// controllersOf lists each controller under its own host:port.
func controllersOf(ask Ask) *directory {
	return &directory{read: func() (map[string]string, error) {
		var status struct {
			Nodes []struct {
				Host string
				Port int
			}
		}
		err := askFor(ask, "clusterstatus", &status)
		addresses := map[string]string{}
		for _, node := range status.Nodes {
			address := net.JoinHostPort(node.Host, strconv.Itoa(node.Port))
			addresses[address] = address
		}
		return addresses, err
	}}
}

func hostsOf(ask Ask) *directory {
	return &directory{read: func() (map[string]string, error) {
		var list struct {
			Hosts []struct {
				Name, Address string
				IPAddress     string `json:"ip_address"`
			}
		}
		err := askFor(ask, "workerlist", &list)
		addresses := map[string]string{}
		for _, host := range list.Hosts {
			if address := cmp.Or(host.IPAddress, host.Address); address != "" {
				addresses[host.Name] = address
			}
		}
		return addresses, err
	}}
}
