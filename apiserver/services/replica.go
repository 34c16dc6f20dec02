package services

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
)

const (
	checkReadyEvery   = time.Second
	checkUnreadyEvery = 200 * time.Millisecond
	checkTimeout      = 10 * time.Second // for the answer; the connection has dialTimeout
	maxFailedChecks   = 2                // in a row
	reportEvery       = 500 * time.Millisecond
)

// Phases of a replica, as the controllers name them.
const (
	phaseReady    = "ready"
	phaseUnready  = "unready"
	phaseRetiring = "retiring"
	phaseStopping = "stopping"
)

// replicaRecord has the address that the replica's worker has reported. Its user has no say in it.
type replicaRecord struct {
	Job       uint64 `json:"job_id"`
	Phase     string `json:"phase"`
	ReadyPath string `json:"ready_path"`
	Address   string `json:"address"`
	Port      int    `json:"port"`
}

func (r replicaRecord) hasAddress() bool {
	return r.Address != "" && r.Port >= firstPort && r.Port <= lastPort
}

func (r replicaRecord) isLeaving() bool {
	return r.Phase == phaseRetiring || r.Phase == phaseStopping
}

// replica is a running job of a service.
type replica struct {
	service  *Service
	address  string          // host:port
	life     context.Context // ends the checks, and the requests in progress
	end      context.CancelFunc
	stated   atomic.Pointer[replicaRecord]
	ready    atomic.Bool // by this server's checks
	failed   atomic.Bool // it has failed these, which the controllers have yet to learn
	requests atomic.Int64
	recheck  chan struct{}
	tell     chan struct{}

	connections connections
	checks      *http.Transport
}

func startReplica(ctx context.Context, service *Service, stated replicaRecord) *replica {
	host := stated.Address
	if host == service.gateway.ownHost {
		host = "127.0.0.1"
	}
	r := &replica{service: service, address: net.JoinHostPort(host, strconv.Itoa(stated.Port)),
		recheck: make(chan struct{}, 1), tell: make(chan struct{}, 1)}
	dial := newWitness(host, stated.Port).dial
	r.connections.dial = func(ctx context.Context) (net.Conn, error) { return dial(ctx, "tcp", r.address) }
	r.checks = &http.Transport{DialContext: dial, DisableKeepAlives: true,
		MaxResponseHeaderBytes: maxAnswerHeader}
	r.life, r.end = context.WithCancel(ctx)
	r.stated.Store(&stated)
	go r.connections.closeIdle(r.life)
	go r.keepChecking()
	go r.keepReporting()
	return r
}

func (r *replica) is(other replicaRecord) bool {
	own := r.stated.Load()
	return own.Job == other.Job && own.Address == other.Address && own.Port == other.Port
}

// update ends the requests on a replica that was stopped because it no longer answers. Its host may
// be dead, so they could otherwise wait for a long time.
func (r *replica) update(stated replicaRecord) {
	before := r.stated.Swap(&stated)
	if stated.Phase == phaseStopping && before.Phase != phaseRetiring &&
		before.Phase != phaseStopping && !r.ready.Load() {
		r.end()
	}
}

func (r *replica) takesRequests() bool { return r.ready.Load() && !r.stated.Load().isLeaving() }

// suspect takes the replica out of use until it has passed a check.
func (r *replica) suspect() {
	if r.ready.Swap(false) {
		signal(r.recheck)
	}
}

func (r *replica) keepChecking() {
	for failures := 0; r.life.Err() == nil && !r.stated.Load().isLeaving(); {
		began := time.Now()
		if r.passesCheck() {
			failures = 0
			r.failed.Store(false)
			if !r.ready.Swap(true) {
				r.service.announce()
				signal(r.tell)
			}
			sleep(r.life, checkReadyEvery, r.recheck)
			continue
		}
		r.ready.Store(false)
		if failures++; failures == maxFailedChecks {
			r.failed.Store(true)
			signal(r.tell)
		}
		sleep(r.life, checkUnreadyEvery-time.Since(began), nil)
	}
}

// passesCheck makes a new connection, which shows a dead host sooner than an old one would. It
// follows no redirect.
func (r *replica) passesCheck() bool {
	ctx, cancel := context.WithTimeout(r.life, checkTimeout)
	defer cancel()
	path := r.stated.Load().ReadyPath
	if path == "" {
		conn, err := r.connections.dial(ctx)
		return err == nil && conn.Close() == nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.address+path, nil)
	if err != nil || request.URL.Host != r.address {
		return false
	}
	response, err := r.checks.RoundTrip(request)
	if err != nil {
		return false
	}
	_ = response.Body.Close() // only the status counts
	return response.StatusCode < http.StatusBadRequest
}

// news returns what the controllers should learn, or "". A failure is reported only once, so that a
// server that alone cannot reach the replica does not keep contradicting the others.
func (r *replica) news() string {
	switch stated := r.stated.Load(); {
	case stated.Phase == phaseRetiring && r.requests.Load() > 0:
		return "busy"
	case stated.isLeaving():
		return ""
	case stated.Phase != phaseReady && r.ready.Load():
		return phaseReady
	case stated.Phase == phaseReady && r.failed.Load():
		return phaseUnready
	}
	return ""
}

func (r *replica) keepReporting() {
	gateway := r.service.gateway
	for ; r.life.Err() == nil; sleep(r.life, reportEvery, r.tell) {
		action, known := r.news(), r.service.record.Load()
		if action == "" {
			continue
		}
		_, err := gateway.change(r.life, "servicectrl", map[string]any{"action": action,
			"user": known.User, "name": known.Name, "job_id": r.stated.Load().Job})
		if err != nil {
			gateway.log.Debug("cannot report on a replica", zap.String("service", known.Label),
				zap.Error(err))
			continue
		}
		if action == phaseUnready {
			r.failed.Store(false)
		}
		gateway.Wake()
	}
}

// isUnreached says whether a request failed before any of it was sent.
func isUnreached(err error) bool {
	var failure *net.OpError
	return errors.As(err, &failure) && failure.Op == "dial"
}
