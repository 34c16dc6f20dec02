// Package services passes requests to the replicas of the cluster's services.
//
// A Gateway keeps a copy of the controllers' list of services, and checks each replica's readiness
// itself. It therefore needs no primary to pass requests on. It reports what it sees to the
// controllers, which decide when a replica is replaced.
package services

import (
	"context"
	"encoding/json"
	"net"
	"os"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
)

const (
	refreshEvery     = 400 * time.Millisecond // well within the 2 s for which an idle replica retires
	refreshIdleEvery = 30 * time.Second       // without services; Wake shortens it
	refreshPause     = 50 * time.Millisecond  // at least, between two reads
	localDomain      = "localhost"
)

// Call runs an operation of libxce as the API server itself.
type Call func(ctx context.Context, operation string, request any) (json.RawMessage, error)

// Gateway knows the services. Its methods may be called from any goroutine.
type Gateway struct {
	ask, change Call
	domain      string
	ownHost     string
	log         *zap.Logger
	wake        chan struct{}

	mu        sync.RWMutex
	services  map[string]*Service // by label
	refreshed chan struct{}       // closed and replaced after each try to read the list
}

// New returns a gateway for the host names below domain, which may be empty, and below localhost.
func New(ask, change Call, domain string, log *zap.Logger) *Gateway {
	ownHost, _ := os.Hostname() // without it, the name is looked up like any other
	if domain == "" {
		domain = localDomain
	}
	return &Gateway{ask: ask, change: change, domain: domain, ownHost: ownHost, log: log,
		wake: make(chan struct{}, 1), refreshed: make(chan struct{})}
}

// Domain returns what follows a service's label in its host name.
func (g *Gateway) Domain() string { return g.domain }

// LabelIn returns the label in the Host header of a request for a service.
func (g *Gateway) LabelIn(host string) (label string, isService bool) {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	label, domain, _ := strings.Cut(strings.ToLower(strings.TrimSuffix(host, ".")), ".")
	return label, (domain == g.domain || domain == localDomain) && strings.Contains(label, "--")
}

// Find returns the service with this label, or nil. It waits briefly for one that is new.
func (g *Gateway) Find(ctx context.Context, label string) *Service {
	service, refreshed := g.lookUp(label)
	if service != nil {
		return service
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for reads := 0; service == nil && reads < 2; reads++ { // the first may have begun too early
		g.Wake()
		select {
		case <-refreshed:
		case <-ctx.Done():
			return nil
		}
		service, refreshed = g.lookUp(label)
	}
	return service
}

func (g *Gateway) lookUp(label string) (*Service, <-chan struct{}) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.services[label], g.refreshed
}

// Wake makes Run read the list soon. It never blocks.
func (g *Gateway) Wake() { signal(g.wake) }

func signal(to chan<- struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}

// Run keeps the list current, and checks the replicas, until the context ends.
func (g *Gateway) Run(ctx context.Context) {
	for ctx.Err() == nil {
		began := time.Now()
		records, err := g.read(ctx)
		took := min(time.Since(began), refreshEvery)
		g.update(ctx, records, err == nil)
		every := refreshEvery
		if err == nil && len(records) == 0 {
			every = refreshIdleEvery
		}
		sleep(ctx, refreshPause+took, nil) // a long list must not keep the primary busy
		sleep(ctx, every-refreshPause, g.wake)
	}
}

func sleep(ctx context.Context, pause time.Duration, unless <-chan struct{}) {
	select {
	case <-time.After(pause):
	case <-unless:
	case <-ctx.Done():
	}
}

func (g *Gateway) read(ctx context.Context) ([]*record, error) {
	text, err := g.ask(ctx, "servicelist", nil)
	if err != nil {
		return nil, err
	}
	var list struct{ Services []*record }
	err = json.Unmarshal(text, &list)
	return list.Services, err
}

// update keeps the old list unless the new one is known.
func (g *Gateway) update(ctx context.Context, records []*record, isKnown bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.refreshed)
	g.refreshed = make(chan struct{})
	if !isKnown {
		return
	}
	old := g.services
	g.services = make(map[string]*Service, len(records))
	for _, one := range records {
		service := old[one.Label]
		delete(old, one.Label)
		if service == nil {
			service = newService(g)
		}
		service.update(ctx, one)
		g.services[one.Label] = service
	}
	for _, gone := range old {
		gone.update(ctx, &record{})
	}
}
