package api

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"xce.example/apiserver/model"
	"xce.example/apiserver/services"
)

const serviceHost = "llm--ann.localhost"

// served is a server with ann's service llm, which bob may call too.
type served struct {
	*server
	front *httptest.Server

	mu       sync.Mutex
	allowed  []string
	replicas []object
	reports  []string
	proof    string // with which every replica's shepherd answers
}

func newServed(t *testing.T) *served {
	s := &served{allowed: []string{"bob"}, proof: strings.Repeat("p", 16)}
	gateway := services.New(s.list, s.report, "services.test", zap.NewNop())
	person := func(name string, role model.Role) *model.Person { return &model.Person{User: name, Role: role} }
	s.server = newServerWith(t, Options{Services: gateway, AnyHost: true, Verifier: tokens{
		"ann": person("ann", model.User), "bob": person("bob", model.User), "eve": person("eve", model.User),
		"viewer": person("ann", model.Viewer), "root": person("root", model.Admin)}})
	s.fake.access.rights.Token = "valid"
	s.front = httptest.NewServer(s.handler)
	ctx, stop := context.WithCancel(context.Background())
	go gateway.Run(ctx)
	t.Cleanup(func() { stop(); s.front.Close() })
	return s
}

func (s *served) list(context.Context, string, any) (json.RawMessage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return json.Marshal(object{"services": []object{{"name": "llm", "user": "ann", "label": "llm--ann",
		"wanted": len(s.replicas), "allowed_users": s.allowed, "replicas": s.replicas, "reason": "it crashed"}}})
}

func (s *served) report(_ context.Context, _ string, request any) (json.RawMessage, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	control := request.(map[string]any)
	s.reports = append(s.reports, fmt.Sprint(control["job_id"], " ", control["action"]))
	return nil, nil
}

func (s *served) with(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

func (s *served) awaitReport(report string) {
	require.Eventually(s.t, func() (has bool) {
		s.with(func() { has = slices.Contains(s.reports, report) })
		return has
	}, time.Minute, 5*time.Millisecond, report)
}

// addReplica listens on a port that a worker could have chosen. Its job ID counts from 1.
func (s *served) addReplica(handler http.HandlerFunc) *httptest.Server {
	for {
		port := 10000 + rand.IntN(5000)
		listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			continue
		}
		shepherd, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port+5000))
		if err != nil {
			_ = listener.Close()
			continue
		}
		s.t.Cleanup(func() { _ = shepherd.Close() })
		go s.confirmPort(shepherd)
		replica := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler}}
		replica.Start()
		s.t.Cleanup(replica.Close)
		s.with(func() {
			s.replicas = append(s.replicas, object{"job_id": len(s.replicas) + 1, "phase": "starting",
				"address": "127.0.0.1", "port": port, "ready_path": "/health"})
		})
		return replica
	}
}

func (s *served) confirmPort(shepherd net.Listener) {
	for conn, err := shepherd.Accept(); err == nil; conn, err = shepherd.Accept() {
		_, _ = io.CopyN(io.Discard, conn, 16)
		s.with(func() { _, _ = io.WriteString(conn, s.proof) })
		_ = conn.Close()
	}
}

func (s *served) call(method, body, token string, headers ...string) *httptest.ResponseRecorder {
	return s.do(method, "/api/v1/whoami", body, slices.Concat([]string{"Host", serviceHost}, bearer(token), headers)...)
}

func TestAServiceGetsOnlyItsCallersAndNeverTheirTokens(t *testing.T) {
	s := newServed(t)
	s.addReplica(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Set-Cookie", "a=b; Path=/; domain =localhost")
		_ = r.Header.Write(w)
	})
	s.awaitReport("1 ready")
	w := s.call("GET", "", "bob", "X-Xce-User", "root", "X_Xce_User", "root")
	require.Equal(t, 200, w.Code)
	require.Contains(t, w.Body.String(), "X-Xce-User: bob")
	require.NotRegexp(t, "Authorization|root", w.Body.String())
	require.Equal(t, "a=b; Path=/", w.Header().Get("Set-Cookie"))
	for token, status := range map[string]int{"ann": 200, "eve": 404, "root": 404, "viewer": 403, "bad": 401, "": 401} {
		require.Equal(t, status, s.call("GET", "", token).Code, token)
	}
	require.Equal(t, 200, s.call("GET", "", "ann", "Host", "LLM--ann.services.test:443").Code)
	require.NotContains(t, s.call("GET", "", "ann", "Host", "xce.test").Body.String(), "X-Xce-User")
	require.Equal(t, 404, s.do("GET", "/", "", "Host", "none--ann.localhost", "Authorization", "Bearer ann").Code)

	s.fake.access.set(model.Rights{Token: model.TokenRevoked}, nil)
	time.Sleep(rightsFreshFor) // as the command that revokes does
	require.Equal(t, 401, s.call("GET", "", "ann").Code)
}

func TestAPageOfAnotherOriginCannotUseABrowsersPassword(t *testing.T) {
	s := newServed(t)
	s.addReplica(func(http.ResponseWriter, *http.Request) {})
	s.awaitReport("1 ready")
	browse := func(name, value string) int {
		return s.do("GET", "/", "", "Host", serviceHost, "Authorization", "Basic eDphbm4=", name, value).Code
	}
	require.Equal(t, 200, browse("Sec-Fetch-Site", "none"))
	require.Equal(t, 200, browse("Origin", "http://"+serviceHost))
	require.Equal(t, 403, browse("Sec-Fetch-Site", "same-site"))
	require.Equal(t, 403, browse("Origin", "http://web--eve.localhost"))
	require.Equal(t, 403, browse("Origin", "null"))
}

func TestRequestsGoOnlyToReadyReplicasAndSurviveADeadOne(t *testing.T) {
	s := newServed(t)
	require.Contains(t, s.problem(s.call("GET", "", "ann"), 503).Detail, "it crashed")
	var loaded atomic.Bool
	first := s.addReplica(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Connection", "close")
		_, _ = io.WriteString(w, "first")
	})
	s.addReplica(func(w http.ResponseWriter, r *http.Request) {
		if !loaded.Load() {
			w.WriteHeader(503)
		}
		_, _ = io.Copy(w, r.Body)
	})
	s.awaitReport("1 ready")
	for range 4 {
		require.Equal(t, "first", s.call("POST", "second", "ann").Body.String())
	}
	s.with(func() { s.replicas[0]["phase"] = "ready" })
	loaded.Store(true)
	s.awaitReport("2 ready")
	first.Close()
	for range 4 {
		require.Equal(t, "second", s.call("POST", "second", "ann").Body.String())
	}
	s.awaitReport("1 unready")
}

func TestNothingIsSentToAPortThatTheJobNoLongerHolds(t *testing.T) {
	for _, proof := range []string{"", strings.Repeat("q", 16)} {
		s := newServed(t)
		s.addReplica(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Connection", "close")
			if r.URL.Path != "/health" {
				s.with(func() { _, _ = io.WriteString(w, s.proof) })
			}
		})
		s.awaitReport("1 ready")
		s.with(func() { s.proof, s.replicas[0]["phase"] = proof, "ready" })
		answer := s.later("/", "Host", serviceHost, "Authorization", "Bearer ann")
		s.awaitReport("1 unready")
		s.with(func() { s.proof = strings.Repeat("p", 16) })
		require.Equal(t, strings.Repeat("p", 16), s.comes(answer).Body.String())
	}
}

func TestAWebSocketKeepsARetiringReplicaBusyAndEndsWithTheRightToCall(t *testing.T) {
	s := newServed(t)
	s.addReplica(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") == "" {
			return
		}
		conn, _, _ := http.NewResponseController(w).Hijack()
		defer func() { _ = conn.Close() }()
		_, _ = io.WriteString(conn, "HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
		_, _ = io.Copy(conn, conn)
	})
	s.awaitReport("1 ready")
	conn, err := net.Dial("tcp", strings.TrimPrefix(s.front.URL, "http://"))
	require.NoError(t, err)
	defer func() { _ = conn.Close() }()
	require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
	_, _ = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: "+serviceHost+
		"\r\nAuthorization: Bearer bob\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
	in := bufio.NewReader(conn)
	answer, err := http.ReadResponse(in, nil)
	require.NoError(t, err)
	require.Equal(t, 101, answer.StatusCode)

	s.with(func() { s.replicas[0]["phase"] = "retiring" })
	s.awaitReport("1 busy")
	_, _ = io.WriteString(conn, "hello\n")
	line, _ := in.ReadString('\n')
	require.Equal(t, "hello\n", line)
	s.with(func() { s.allowed = nil })
	_, err = in.ReadByte()
	require.ErrorIs(t, err, io.EOF)
}
