package tunnel

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/yamux"
	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

// echoServer sends its greeting, and then whatever it receives.
type echoServer struct {
	address, port     string
	callers, received atomic.Int64
}

func newEchoServer(t *testing.T, greeting string) *echoServer {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	server := &echoServer{address: listener.Addr().String()}
	_, server.port, _ = net.SplitHostPort(server.address)
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			server.callers.Add(1)
			go func() {
				defer conn.Close()
				_, _ = io.WriteString(conn, greeting)
				count, _ := io.Copy(conn, conn)
				server.received.Add(count)
			}()
		}
	}()
	return server
}

type site struct {
	*Relay
	t          *testing.T
	controller *echoServer
	noPrimary  atomic.Bool
	revoked    atomic.Bool
}

func newSite(t *testing.T, limits Limits) *site {
	s := &site{t: t, controller: newEchoServer(t, "")}
	s.Relay = NewRelay(Cluster{Ask: func(context.Context, string, any) (json.RawMessage, error) {
		if s.noPrimary.Load() {
			return nil, errors.New("no primary")
		}
		return fmt.Appendf(nil, `{"nodes": [{"host": "127.0.0.1", "port": %s}],
			"hosts": [{"name": "n1", "ip_address": "127.0.0.1"}]}`, s.controller.port), nil
	}}, limits)
	return s
}

func (s *site) session(ctx context.Context, user string) *yamux.Session {
	near, far := net.Pipe()
	go s.Serve(ctx, far, &model.Person{User: user}, func() bool { return !s.revoked.Load() })
	session, err := yamux.Client(near, SessionConfig(windowBytes, time.Minute))
	require.NoError(s.t, err)
	return session
}

// open sends "ping" behind the request, as a client sends its handshake.
func (s *site) open(session *yamux.Session, request string) (net.Conn, error) {
	stream, err := session.Open()
	require.NoError(s.t, err)
	_, err = io.WriteString(stream, request+"\nping\n")
	require.NoError(s.t, err)
	line, err := ReadLine(stream, MaxRequestBytes)
	require.NoError(s.t, err)
	if _, err = ParseAnswer(line); err != nil {
		_ = stream.Close()
		return nil, err
	}
	line, err = ReadLine(stream, MaxRequestBytes)
	require.Equal(s.t, "ping", line)
	return stream, err
}

var generous = Limits{Streams: 10, MBPerSecond: 100}

func TestConnectsOnlyToControllersEvenWithoutAPrimary(t *testing.T) {
	s, other := newSite(t, generous), newEchoServer(t, "")
	session := s.session(t.Context(), "ann")
	_, err := s.open(session, "controller "+other.address)
	require.ErrorContains(t, err, "not a controller")
	require.Zero(t, other.callers.Load())
	s.noPrimary.Store(true)
	s.controllers.asked = time.Time{}
	_, err = s.open(session, "controller "+s.controller.address)
	require.NoError(t, err)
}

func TestPassesBytesOnlyToTheLinkThatWasNamed(t *testing.T) {
	s := newSite(t, generous)
	link, other := newEchoServer(t, "xce-link 7\n"), newEchoServer(t, "xce-link 8\n")
	session := s.session(t.Context(), "ann")
	_, err := s.open(session, "link n1 7 "+other.port+","+link.port)
	require.NoError(t, err)
	_, err = s.open(session, "link n1 7 "+other.port)
	require.ErrorContains(t, err, "no listener")
	require.Zero(t, other.received.Load())
	_, err = s.open(session, "link 127.0.0.1 7 "+link.port)
	require.ErrorContains(t, err, "not a host")
}

func TestDeniesMalformedRequests(t *testing.T) {
	s := newSite(t, generous)
	session := s.session(t.Context(), "ann")
	for _, request := range []string{"", "fetch", "link n1", "link n2 7 1023", "link n2 7 x",
		"link n2 7 2000" + strings.Repeat(",2000", maxLinkPorts), "certify ?",
		strings.Repeat("x", 2*MaxRequestBytes)} {
		_, err := s.open(session, request)
		require.ErrorAs(t, err, new(Denied), request)
	}
}

func TestLimitsTheStreamsOfAllAUsersSessions(t *testing.T) {
	s := newSite(t, Limits{Streams: 1, MBPerSecond: 100})
	request := "controller " + s.controller.address
	first, err := s.open(s.session(t.Context(), "ann"), request)
	require.NoError(t, err)
	second := s.session(t.Context(), "ann")
	_, err = s.open(second, request)
	require.ErrorContains(t, err, "limit of 1 streams")
	_, err = s.open(s.session(t.Context(), "bob"), request)
	require.NoError(t, err)
	require.NoError(t, first.Close())
	require.Eventually(t, func() bool { return s.Streams() == 1 }, time.Minute, time.Millisecond)
	_, err = s.open(second, request)
	require.NoError(t, err)
}

func TestLimitsAUsersBytesPerSecond(t *testing.T) {
	s := newSite(t, Limits{Streams: 1, MBPerSecond: 1})
	stream, err := s.open(s.session(t.Context(), "ann"), "controller "+s.controller.address)
	require.NoError(t, err)
	began, data := time.Now(), make([]byte, 300<<10)
	go func() { _, _ = stream.Write(data) }()
	_, err = io.CopyN(io.Discard, stream, int64(len(data)))
	require.NoError(t, err)
	require.Greater(t, time.Since(began), 450*time.Millisecond) // 600 KiB, less the burst
}

func TestAnOpenSessionStartsNoStreamAfterARevocation(t *testing.T) {
	s := newSite(t, generous)
	session := s.session(t.Context(), "ann")
	_, err := s.open(session, "controller "+s.controller.address)
	require.NoError(t, err)
	s.revoked.Store(true)
	if stream, err := session.Open(); err == nil {
		_, _ = io.WriteString(stream, "controller "+s.controller.address+"\n")
		_, err = ReadLine(stream, MaxRequestBytes)
		require.Error(t, err)
	}
	<-session.CloseChan()
	require.EqualValues(t, 1, s.controller.callers.Load())
}

func TestTheEndOfASessionClosesItsConnections(t *testing.T) {
	s := newSite(t, generous)
	ctx, end := context.WithCancel(t.Context())
	stream, err := s.open(s.session(ctx, "ann"), "controller "+s.controller.address)
	require.NoError(t, err)
	end()
	_, err = stream.Read(make([]byte, 1))
	require.Error(t, err)
	require.Eventually(t, func() bool { return s.controller.received.Load() > 0 && s.Streams() == 0 },
		time.Minute, time.Millisecond)
}
