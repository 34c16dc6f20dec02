package services

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"strconv"
	"sync/atomic"
	"time"
)

// The protocol is described in worker/shepherd/free_port.h.
const (
	firstPort, lastPort = 10000, 14999
	witnessOffset       = 5000
	questionBytes       = 16
)

var errForeignPort = errors.New("the replica's job does not hold its port")

// witness makes the connections to one replica. Any user of its host could listen on its port
// before or after it does, so the job's shepherd must confirm each connection.
type witness struct {
	address  string // of the shepherd
	question [questionBytes]byte
	proof    atomic.Pointer[[questionBytes]byte] // the first answer, which all others must equal
}

func newWitness(host string, port int) *witness {
	w := &witness{address: net.JoinHostPort(host, strconv.Itoa(port+witnessOffset))}
	_, _ = rand.Read(w.question[:]) // it never fails
	return w
}

// dial asks first if the job has not been seen on its port yet, because it may take the port just
// after another user has given it up.
func (w *witness) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if w.proof.Load() == nil {
		if err := w.confirm(ctx); err != nil {
			return nil, err
		}
	}
	conn, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	if err := w.confirm(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// confirm fails as a dial does.
func (w *witness) confirm(ctx context.Context) error {
	conn, err := dialer.DialContext(ctx, "tcp", w.address)
	if err != nil {
		return err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(checkTimeout))
	var proof [questionBytes]byte
	if _, err = conn.Write(w.question[:]); err == nil {
		_, err = io.ReadFull(conn, proof[:])
	}
	if err == nil && (w.proof.CompareAndSwap(nil, &proof) || *w.proof.Load() == proof) {
		return nil
	}
	return &net.OpError{Op: "dial", Net: "tcp", Err: errForeignPort}
}
