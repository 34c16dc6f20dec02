package main

import (
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/yamux"

	"xce.example/apiserver/tunnel"
)

const (
	listenerFD = 3 // from the process that has started this one
	idleFor    = 5 * time.Minute
	lookEvery  = 500 * time.Millisecond // for a logout
	acceptWait = 100 * time.Millisecond // after a lack of descriptors
)

// farewell follows when a command closes a link, or is killed. It is invalid TLS even within the
// longest record, so the host can tell this from a connection that was cut (worker/step/uplink.h).
var farewell [17 << 10]byte

// lane is a session that is opened again when it has ended.
type lane struct {
	open func() (*yamux.Session, error)

	mu       sync.Mutex
	session  *yamux.Session
	failure  error
	failedAt time.Time
}

func (l *lane) stream() (net.Conn, error) {
	asked := time.Now()
	l.mu.Lock()
	if (l.session == nil || l.session.IsClosed()) && l.failedAt.Before(asked) {
		if l.session, l.failure = l.open(); l.failure != nil {
			l.failedAt = time.Now() // those who have waited share this failure
		}
	}
	session, failure := l.session, l.failure
	l.mu.Unlock()
	if failure != nil {
		return nil, failure
	}
	return session.Open()
}

// agent joins the connections of this user's processes to streams.
type agent struct {
	login login
	// Links have a session of their own, so that a large copy delays no request.
	requests, links lane
	open            atomic.Int64 // connections
	hasBeenUsed     atomic.Bool  // since the last look
}

// serve returns after a logout, another login, or a time without connections.
func serve(dir folder) error {
	closeInheritedFiles()
	listener, err := net.FileListener(os.NewFile(listenerFD, "listener"))
	if err != nil {
		return errors.New(usage)
	}
	isCurrent := func() bool { return "@"+dir.socketName() == listener.Addr().String() }
	a := &agent{}
	if a.login, err = dir.read(); err != nil {
		return err
	}
	forLinks, forRequests := a.login.httpClient(), a.login.httpClient()
	a.links.open = func() (*yamux.Session, error) { return a.login.openSession(forLinks) }
	a.requests.open = func() (*yamux.Session, error) {
		session, err := a.login.openSession(forRequests)
		if err == nil {
			go func() { // controllers come and go, and the authority can be replaced
				if settings, err := askSettings(session); err == nil && isCurrent() {
					_ = dir.update(a.login, settings) // the old ones serve meanwhile
				}
			}()
		}
		return session, err
	}
	go a.accept(listener.(*net.UnixListener))
	for used := time.Now(); isCurrent() && time.Since(used) < idleFor; time.Sleep(lookEvery) {
		if a.hasBeenUsed.Swap(false) || a.open.Load() > 0 {
			used = time.Now()
		}
	}
	return nil
}

// The reader of a pipe that the starting process had open would wait for this one to exit.
func closeInheritedFiles() {
	entries, _ := os.ReadDir("/proc/self/fd") // without /proc they stay open
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		flags, _, failure := syscall.Syscall(syscall.SYS_FCNTL, uintptr(fd), syscall.F_GETFD, 0)
		if fd > listenerFD && failure == 0 && flags&syscall.FD_CLOEXEC == 0 {
			_ = syscall.Close(fd)
		}
	}
}

// Any user of this machine can connect to an abstract socket.
func isOwnUser(conn *net.UnixConn) (own bool) {
	if raw, err := conn.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			peer, err := syscall.GetsockoptUcred(int(fd), syscall.SOL_SOCKET, syscall.SO_PEERCRED)
			own = err == nil && int(peer.Uid) == os.Geteuid()
		})
	}
	return own
}

func (a *agent) accept(listener *net.UnixListener) {
	for {
		conn, err := listener.AcceptUnix()
		if err != nil {
			time.Sleep(acceptWait)
			continue
		}
		if !isOwnUser(conn) {
			_ = conn.Close()
			continue
		}
		a.hasBeenUsed.Store(true)
		a.open.Add(1)
		go func() {
			defer a.open.Add(-1)
			defer conn.Close()
			a.join(conn)
		}()
	}
}

func (a *agent) streamFor(request string) (net.Conn, error) {
	if !strings.HasPrefix(request, tunnel.AskLink+" ") {
		return a.requests.stream()
	}
	stream, err := a.links.stream()
	if err != nil && time.Now().After(a.login.Expires) {
		err = errors.New(err.Error()) // not final: a terminal waits for the next login
	}
	return stream, err
}

func (a *agent) join(conn *net.UnixConn) {
	request, err := tunnel.ReadLine(conn, tunnel.MaxRequestBytes)
	var stream net.Conn
	if err == nil {
		stream, err = a.streamFor(request)
	}
	if err != nil {
		_, _ = conn.Write(tunnel.Answer("", err))
		_, _ = io.Copy(io.Discard, conn) // or the process could see a broken pipe before the answer
		return
	}
	_, _ = io.WriteString(stream, request+"\n") // a failure ends the copies too
	var toServer sync.WaitGroup
	toServer.Go(func() {
		tunnel.Pass(stream, conn, func() {})
		if strings.HasPrefix(request, tunnel.AskLink+" ") {
			_, _ = stream.Write(farewell[:]) // nobody reads it if the other end has closed first
		}
		_ = stream.Close()
	})
	tunnel.Pass(conn, stream, func() {})
	_ = conn.CloseWrite()
	toServer.Wait()
}
