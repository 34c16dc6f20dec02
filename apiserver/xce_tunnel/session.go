package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/coder/websocket"
	"github.com/hashicorp/yamux"

	"xce.example/apiserver/tunnel"
)

const (
	windowBytes      = 4 << 20
	serverSilence    = 10 * time.Second
	connectWithin    = 3 * time.Second // to one of the server's addresses
	sessionWithin    = 12 * time.Second
	maxSettingsBytes = 1 << 20
)

// rotation dials a name's addresses in turn. It begins behind the one that last accepted, because a
// server that hangs still accepts connections.
type rotation struct {
	lookUp func(ctx context.Context, host string) ([]string, error)
	next   atomic.Uint32
}

func newRotation() *rotation {
	r := &rotation{lookUp: net.DefaultResolver.LookupHost}
	r.next.Store(rand.Uint32N(1 << 16)) // spreads users over the servers
	return r
}

func (r *rotation) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	host, port, _ := net.SplitHostPort(address) // the transport has joined them
	addresses, err := r.lookUp(ctx, host)
	slices.Sort(addresses)
	for range addresses {
		chosen := net.JoinHostPort(addresses[int(r.next.Add(1))%len(addresses)], port)
		dialer := net.Dialer{Timeout: connectWithin}
		if conn, err = dialer.DialContext(ctx, network, chosen); err == nil {
			break
		}
	}
	return conn, err
}

// httpClient has a rotation of its own.
func (l *login) httpClient() *http.Client {
	var roots *x509.CertPool
	if l.Authority != "" {
		roots = x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(l.Authority))
	}
	return &http.Client{
		Timeout: sessionWithin,
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: newRotation().dial,
			TLSClientConfig: &tls.Config{RootCAs: roots}, TLSHandshakeTimeout: 2 * connectWithin,
			WriteBufferSize: 128 << 10, ReadBufferSize: 128 << 10},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

func (l *login) header() http.Header { return http.Header{"Authorization": {"Bearer " + l.Token}} }

func (l *login) openSession(client *http.Client) (*yamux.Session, error) {
	socket, response, err := websocket.Dial(context.Background(), l.Server+tunnel.Path,
		&websocket.DialOptions{HTTPClient: client, HTTPHeader: l.header()})
	if err != nil && response != nil {
		return nil, l.refusalIn(response)
	} else if err != nil {
		return nil, l.unreachable(err)
	}
	return yamux.Client(websocket.NetConn(context.Background(), socket, websocket.MessageBinary),
		tunnel.SessionConfig(windowBytes, serverSilence))
}

func (l *login) unreachable(err error) error {
	if unknown := (x509.UnknownAuthorityError{}); errors.As(err, &unknown) {
		return fmt.Errorf("this machine does not trust the certificate of %s; give its authority "+
			"with 'xce login --ca FILE'", l.Server)
	}
	var cause *url.Error
	if errors.As(err, &cause) {
		err = cause.Err
	}
	return fmt.Errorf("cannot reach %s: %w", l.Server, err)
}

func (l *login) refusalIn(response *http.Response) error {
	problem := struct{ Detail string }{response.Status}
	_ = json.NewDecoder(io.LimitReader(response.Body, maxSettingsBytes)).Decode(&problem) // a proxy's is not JSON
	text := fmt.Sprintf("%s: %s", l.Server, problem.Detail)
	switch response.StatusCode {
	case http.StatusUnauthorized:
		return tunnel.Denied(fmt.Sprintf("%s; run 'xce login %s'", text, l.Server))
	case http.StatusForbidden:
		return tunnel.Denied(text)
	case http.StatusNotFound:
		return fmt.Errorf("%s has no tunnel; it must be an API server of XCE 0.8 or later", l.Server)
	}
	return errors.New(text)
}

func askSettings(session *yamux.Session) (settings tunnel.Settings, err error) {
	stream, err := session.Open()
	if err != nil {
		return settings, err
	}
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(sessionWithin))
	if _, err = io.WriteString(stream, tunnel.AskSettings+"\n"); err != nil {
		return settings, err
	}
	text, err := tunnel.ReadLine(stream, maxSettingsBytes)
	if err == nil {
		text, err = tunnel.ParseAnswer(text)
	}
	if err == nil {
		err = json.Unmarshal([]byte(text), &settings)
	}
	return settings, err
}
