package services

import (
	"bufio"
	"context"
	"io"
	"math"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	maxIdleEach     = 256 // connections to one replica
	maxAnswerHeader = 64 << 10
	// Shorter than most servers' limit, so that a request seldom meets a connection that is closing.
	idleFor = 1500 * time.Millisecond
)

// connections sends requests to one replica. http.Transport hands each request to two further
// goroutines, which costs more CPU time than reading and writing it. This uses the caller's.
type connections struct {
	dial func(context.Context) (net.Conn, error)

	mu   sync.Mutex
	idle []*connection // the oldest first
}

type connection struct {
	*net.TCPConn
	limit     io.LimitedReader // below in
	in        *bufio.Reader
	out       *bufio.Writer
	idleSince time.Time
}

// isQuiet is false if the replica has closed the connection, or sent something without a request.
func (c *connection) isQuiet() (quiet bool) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			var one [1]byte
			_, err := syscall.Read(int(fd), one[:])
			quiet = err == syscall.EAGAIN
		})
	}
	return quiet && c.in.Buffered() == 0
}

func (p *connections) newestIdle() (c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := len(p.idle) - 1; last >= 0 {
		c, p.idle = p.idle[last], p.idle[:last]
	}
	return c
}

func (p *connections) take(ctx context.Context) (*connection, error) {
	for c := p.newestIdle(); c != nil; c = p.newestIdle() {
		if c.isQuiet() {
			return c, nil
		}
		_ = c.Close()
	}
	conn, err := p.dial(ctx)
	if err != nil {
		return nil, err
	}
	c := &connection{TCPConn: conn.(*net.TCPConn), limit: io.LimitedReader{R: conn},
		out: bufio.NewWriter(conn)}
	c.in = bufio.NewReader(&c.limit)
	return c, nil
}

func (p *connections) keep(c *connection) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.idle) == maxIdleEach {
		return false
	}
	c.idleSince = time.Now()
	p.idle = append(p.idle, c)
	return true
}

// closeIdle closes unused connections until the context ends, and then all.
func (p *connections) closeIdle(ctx context.Context) {
	for hasEnded := false; !hasEnded; {
		sleep(ctx, idleFor/6, nil)
		hasEnded = ctx.Err() != nil
		p.mu.Lock()
		p.idle = slices.DeleteFunc(p.idle, func(c *connection) bool {
			isOld := hasEnded || time.Since(c.idleSince) > idleFor
			if isOld {
				_ = c.Close()
			}
			return isOld
		})
		p.mu.Unlock()
	}
}

// write ends its direction if it fails, because the replica may still answer.
func (c *connection) write(r *http.Request, whole chan<- struct{}) {
	if r.Write(c.out) == nil && c.out.Flush() == nil {
		close(whole)
	} else {
		_ = c.CloseWrite()
	}
}

// readAnswer passes on interim answers, such as 100 Continue.
func (c *connection) readAnswer(r *http.Request) (*http.Response, error) {
	c.limit.N = maxAnswerHeader
	defer func() { c.limit.N = math.MaxInt64 }()
	for {
		answer, err := http.ReadResponse(c.in, r)
		if err != nil || answer.StatusCode/100 != 1 || answer.StatusCode == http.StatusSwitchingProtocols {
			return answer, err
		}
		if trace := httptrace.ContextClientTrace(r.Context()); trace != nil && trace.Got1xxResponse != nil {
			if err := trace.Got1xxResponse(answer.StatusCode, textproto.MIMEHeader(answer.Header)); err != nil {
				return nil, err
			}
		}
	}
}

// RoundTrip closes the connection when the request's context ends before the answer does.
func (p *connections) RoundTrip(r *http.Request) (*http.Response, error) {
	c, err := p.take(r.Context())
	if err != nil {
		return nil, err
	}
	body := &answerBody{pool: p, conn: c, written: make(chan struct{}),
		detach: context.AfterFunc(r.Context(), func() { _ = c.Close() })}
	if r.Body == nil {
		c.write(r, body.written)
	} else {
		go c.write(r, body.written) // the answer may begin before the request ends
	}
	answer, err := c.readAnswer(r)
	switch {
	case err != nil:
		_ = body.Close()
		if r.Context().Err() != nil {
			err = context.Cause(r.Context())
		}
	case answer.StatusCode == http.StatusSwitchingProtocols:
		answer.Body = upgraded{c.in, c.TCPConn}
	default:
		body.from, body.isLast, answer.Body = answer.Body, answer.Close, body
	}
	return answer, err
}

// answerBody returns its connection to the pool if the request and the answer were complete.
type answerBody struct {
	from             io.Reader
	pool             *connections
	conn             *connection
	written          chan struct{}
	detach           func() bool // from the context; false if that has ended, or the second time
	isLast, hasEnded bool
}

func (b *answerBody) Read(data []byte) (int, error) {
	count, err := b.from.Read(data)
	b.hasEnded = b.hasEnded || err == io.EOF
	return count, err
}

func (b *answerBody) Close() error {
	if !b.detach() {
		return nil
	}
	select {
	case <-b.written:
		if b.hasEnded && !b.isLast && b.pool.keep(b.conn) {
			return nil
		}
	default:
	}
	return b.conn.Close()
}

// upgraded is a connection that no longer carries HTTP.
type upgraded struct {
	io.Reader
	halfCloser
}

type halfCloser interface {
	io.WriteCloser
	CloseWrite() error
}
