package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"sync"
	"syscall"
	"time"
)

// drainer is a listener whose server can stop without dropping a client that has connected.
// http.Server.Shutdown alone resets the connections in the kernel's queue, and closes those whose
// first request it has not read yet. An HTTP/2 client gets GOAWAY instead, after which it can retry.
type drainer struct {
	*net.TCPListener
	unanswered sync.WaitGroup // the connections in fresh, and the listener until it is closed
	fresh      sync.Map       // connections whose first request is not finished
	closing    sync.Once
}

// newDrainer returns the listener that the server must use. It sets the server's ConnState.
func newDrainer(server *http.Server, listener *net.TCPListener) *drainer {
	d := &drainer{TCPListener: listener}
	d.unanswered.Add(1)
	server.ConnState = d.track
	return d
}

func (d *drainer) track(conn net.Conn, state http.ConnState) {
	if state == http.StateNew {
		d.unanswered.Add(1)
		d.fresh.Store(conn, nil)
	} else if state != http.StateActive {
		if _, wasFresh := d.fresh.LoadAndDelete(conn); wasFresh {
			d.unanswered.Done()
		}
	}
}

// Accept fails after shutdown has begun, but only once the kernel's queue is empty.
func (d *drainer) Accept() (net.Conn, error) {
	conn, err := d.TCPListener.Accept()
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		return conn, err
	}
	raw, err := d.SyscallConn()
	if err != nil {
		return nil, err
	}
	var accepted int
	var failure error
	err = raw.Control(func(fd uintptr) { accepted, _, failure = syscall.Accept4(int(fd), syscall.SOCK_CLOEXEC) })
	if err != nil || failure != nil {
		return nil, net.ErrClosed
	}
	file := os.NewFile(uintptr(accepted), "connection")
	defer func() { _ = file.Close() }()
	return net.FileConn(file)
}

// Close is called by the server when it has stopped accepting.
func (d *drainer) Close() error {
	defer d.closing.Do(d.unanswered.Done)
	return d.TCPListener.Close()
}

// shutdown stops the server after it has answered every client that has connected.
func (d *drainer) shutdown(limit context.Context, server *http.Server) error {
	server.SetKeepAlivesEnabled(false)
	_ = d.SetDeadline(time.Now()) // fails only if the listener is closed already
	answered := make(chan struct{})
	go func() { d.unanswered.Wait(); close(answered) }()
	select {
	case <-answered:
	case <-limit.Done():
	}
	return server.Shutdown(limit)
}
