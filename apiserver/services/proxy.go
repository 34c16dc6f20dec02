package services

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"go.uber.org/zap"
)

const (
	// UserHeader tells a replica who is calling.
	UserHeader = "X-Xce-User"

	dialTimeout    = time.Second
	waitForReplica = 10 * time.Second // of a request, while none is ready
	bufferBytes    = 32 << 10
)

var dialer = net.Dialer{Timeout: dialTimeout, Control: refuseSpecialAddress}

// refuseSpecialAddress covers a cloud's metadata service, whatever a host's name resolves to.
func refuseSpecialAddress(_, address string, _ syscall.RawConn) error {
	to, err := netip.ParseAddrPort(address)
	if err == nil && !to.Addr().IsGlobalUnicast() && !to.Addr().IsLoopback() {
		err = fmt.Errorf("%s is not the address of a host", to.Addr())
	}
	return err
}

type bufferPool struct{ sync.Pool }

func (p *bufferPool) Get() []byte {
	if buffer, ok := p.Pool.Get().(*[bufferBytes]byte); ok {
		return buffer[:]
	}
	return make([]byte, bufferBytes)
}

func (p *bufferPool) Put(buffer []byte) { p.Pool.Put((*[bufferBytes]byte)(buffer)) }

var buffers bufferPool

// call is one request in progress. It is the request's context.
type call struct {
	context.Context
	user    string
	replica *replica
	release func() // ends the try on that replica
	status  int    // of the replica's answer
	failure error
}

type callKey struct{}

func (c *call) Value(key any) any {
	if key == (callKey{}) {
		return c
	}
	return c.Context.Value(key)
}

func callOf(r *http.Request) *call { return r.Context().Value(callKey{}).(*call) }

func (c *call) leaveReplica() {
	if c.replica != nil {
		c.release()
		c.replica.requests.Add(-1)
		c.replica = nil
	}
}

// Unavailable is the error of a request for which no replica was ready. Nothing was sent.
type Unavailable struct{ Reason string }

func (e *Unavailable) Error() string {
	if e.Reason == "" {
		return "the service has no ready replica"
	}
	return "the service has no ready replica; " + e.Reason
}

// Serve passes on a request of a user whom the service admits, until ctx ends. After an error,
// nothing has been written.
func (s *Service) Serve(ctx context.Context, w http.ResponseWriter, r *http.Request, user string) error {
	began, c := time.Now(), &call{Context: ctx, user: user}
	defer func() {
		c.leaveReplica()
		s.counts.add(c.status, time.Since(began))
	}()
	s.proxy.ServeHTTP(w, r.WithContext(c))
	return c.failure
}

func newProxy(s *Service) *httputil.ReverseProxy {
	log, _ := zap.NewStdLogAt(s.gateway.log.Named("services"), zap.DebugLevel) // the level is valid
	return &httputil.ReverseProxy{Rewrite: rewrite, Transport: balancer{s}, BufferPool: &buffers,
		ModifyResponse: confine, ErrorLog: log,
		ErrorHandler: func(_ http.ResponseWriter, r *http.Request, err error) {
			callOf(r).status, callOf(r).failure = 0, err
		}}
}

// rewrite keeps the Host header, so that the service can build its own links and check an Origin.
func rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.Scheme, r.Out.URL.User, r.Out.URL.Opaque = "http", nil, ""
	r.Out.URL.RawQuery = r.In.URL.RawQuery // this server does not read it
	r.SetXForwarded()
	for name := range r.Out.Header {
		// Many frameworks read an underscore as a hyphen.
		if len(name) == len(UserHeader) &&
			strings.EqualFold(strings.ReplaceAll(name, "_", "-"), UserHeader) {
			delete(r.Out.Header, name)
		}
	}
	r.Out.Header.Del("Authorization")
	r.Out.Header.Del("X-Slurm-User-Token")
	r.Out.Header.Set(UserHeader, callOf(r.In).user)
}

// confine removes what would reach beyond the service's own host name in a browser.
func confine(answer *http.Response) error {
	callOf(answer.Request).status = answer.StatusCode
	answer.Header.Del("Clear-Site-Data")
	answer.Header.Del("Alt-Svc")
	cookies := answer.Header["Set-Cookie"]
	for i, cookie := range cookies {
		parts := strings.Split(cookie, ";")
		attributes := slices.DeleteFunc(parts[1:], func(attribute string) bool {
			name, _, _ := strings.Cut(attribute, "=")
			return strings.EqualFold(strings.TrimSpace(name), "Domain")
		})
		cookies[i] = strings.Join(parts[:1+len(attributes)], ";")
	}
	return nil
}

// balancer sends a request to a ready replica. It tries another one if nothing was sent, and once if
// a request that only reads has got no answer.
type balancer struct{ service *Service }

func (b balancer) RoundTrip(r *http.Request) (*http.Response, error) {
	c, giveUp := callOf(r), time.Now().Add(waitForReplica)
	mayRepeat := r.Body == nil && (r.Method == http.MethodGet || r.Method == http.MethodHead)
	for {
		if err := b.choose(c, giveUp); err != nil {
			return nil, err
		}
		answer, err := b.try(c, r)
		switch {
		case err == nil || c.Err() != nil:
			return answer, err
		case isUnreached(err):
			c.replica.suspect()
		case mayRepeat:
			mayRepeat, giveUp = false, time.Now().Add(waitForReplica)
		default:
			return nil, err
		}
		c.leaveReplica()
	}
}

func (b balancer) choose(c *call, giveUp time.Time) error {
	for c.Err() == nil {
		known, left := b.service.record.Load(), time.Until(giveUp)
		if known.Wanted == 0 || left <= 0 {
			return &Unavailable{known.Reason}
		}
		var changed <-chan struct{}
		if c.replica, changed = b.service.take(); c.replica != nil {
			return nil
		}
		sleep(c, left, changed)
	}
	return c.Err()
}

var errReplicaGone = errors.New("the replica has stopped")

func (b balancer) try(c *call, r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(c)
	stop := context.AfterFunc(c.replica.life, func() { cancel(errReplicaGone) })
	c.release = func() { stop(); cancel(nil) }
	sent, to := r.WithContext(ctx), *r.URL
	to.Host = c.replica.address
	sent.URL = &to
	if r.Body != nil {
		sent.Body = io.NopCloser(r.Body) // the next try may need it
	}
	return c.replica.connections.RoundTrip(sent)
}
