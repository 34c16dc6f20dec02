package services

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// scripted is a replica that answers each request with the text in its header Answer.
type scripted struct {
	connections
	t     *testing.T
	dials int
}

func newScripted(t *testing.T) *scripted {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() {
				defer conn.Close()
				in := bufio.NewReader(conn)
				for r, err := http.ReadRequest(in); err == nil; r, err = http.ReadRequest(in) {
					_, _ = io.WriteString(conn, strings.ReplaceAll(r.Header.Get("Answer"), "|", "\r\n"))
					if _, _ = io.Copy(io.Discard, r.Body); r.URL.Path == "/close" {
						return
					}
				}
			}()
		}
	}()
	s := &scripted{t: t}
	s.dial = func(context.Context) (net.Conn, error) {
		s.dials++
		return net.Dial("tcp", listener.Addr().String())
	}
	t.Cleanup(func() { s.closeIdle(t.Context()) }) // which has ended by then
	return s
}

func (s *scripted) send(ctx context.Context, path, answer string, body io.Reader) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://replica"+path, body)
	require.NoError(s.t, err)
	r.Header.Set("Answer", answer)
	return s.RoundTrip(r)
}

func (s *scripted) ask(path, answer string, body io.Reader) string {
	response, err := s.send(s.t.Context(), path, answer, body)
	require.NoError(s.t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(s.t, err)
	return string(text)
}

const plainAnswer = "HTTP/1.1 200 OK|Content-Length: 2||ok"

func TestAConnectionServesAgainOnlyAfterAWholeExchange(t *testing.T) {
	endless, _ := io.Pipe()
	defer endless.Close()
	for name, each := range map[string]struct {
		answer string
		body   io.Reader
		dials  int
	}{
		"plain":         {plainAnswer, nil, 1},
		"chunked":       {"HTTP/1.1 200 OK|Transfer-Encoding: chunked||2|ok|0||", nil, 1},
		"interim":       {"HTTP/1.1 103 Hints||" + plainAnswer, nil, 1},
		"last":          {"HTTP/1.1 200 OK|Connection: close|Content-Length: 2||ok", nil, 2},
		"second answer": {plainAnswer + "HTTP/1.1 200 OK|Content-Length: 2||no", nil, 2},
		"early answer":  {plainAnswer, endless, 2},
	} {
		s := newScripted(t)
		require.Equal(t, "ok", s.ask("/", each.answer, each.body), name)
		require.Equal(t, "ok", s.ask("/", plainAnswer, nil), name)
		require.Equal(t, each.dials, s.dials, name)
	}
}

func TestAnUnreadAnswerDoesNotReachTheNextCaller(t *testing.T) {
	s := newScripted(t)
	response, err := s.send(t.Context(), "/", "HTTP/1.1 200 OK|Content-Length: 9||", nil)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Nil(t, s.newestIdle())
}

func TestNoticesThatTheReplicaHasClosedAnIdleConnection(t *testing.T) {
	s := newScripted(t)
	s.ask("/close", plainAnswer, nil)
	require.Eventually(t, func() bool { return !s.idle[0].isQuiet() }, time.Minute, time.Millisecond)
	require.Equal(t, "ok", s.ask("/", plainAnswer, nil))
}

func TestAnAnswerIsBoundedByItsContextAndTheSizeOfItsHeader(t *testing.T) {
	s := newScripted(t)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	_, err := s.send(ctx, "/", "", nil)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	_, err = s.send(t.Context(), "/", "HTTP/1.1 200 OK|A: "+strings.Repeat("a", maxAnswerHeader)+"||", nil)
	require.Error(t, err)
}
