package api

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (b *budget) inUse() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

func TestEachCallerLeavesAsMuchAsItTakes(t *testing.T) {
	b := newBudget(2048)
	for caller, want := range []int64{1024, 512, 256, 128} {
		for b.take(fmt.Sprint(caller), 1) {
		}
		require.Equal(t, want, b.held[fmt.Sprint(caller)])
	}
	got := make(chan bool)
	go func() { got <- b.await(t.Context(), "late", 1000) }()
	b.giveBack("0", 1024)
	require.True(t, <-got)
	require.NotContains(t, b.held, "0")
	left, leave := context.WithCancel(t.Context())
	leave()
	require.False(t, b.await(left, "late", 1000))
}

// serveAs starts a request of the token's user, and returns a channel that receives its panic or nil.
func serveAs(handler http.Handler, w http.ResponseWriter, token string, body io.Reader, length int64) chan any {
	request := httptest.NewRequest("POST", "http://localhost/", body)
	request.ContentLength = length
	request.Header.Set("Authorization", "Bearer "+token)
	ended := make(chan any, 1)
	go func() {
		defer func() { ended <- recover() }()
		handler.ServeHTTP(w, request)
	}()
	return ended
}

func TestSlowUploadsTakeOnlyTheirCallersShare(t *testing.T) {
	s := withTokens(t)
	handler := s.middleware(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { _, _ = io.Copy(w, r.Body) }))
	stalled, sender := io.Pipe()
	var uploads []chan any
	for range 16 {
		uploads = append(uploads, serveAs(handler, httptest.NewRecorder(), "u", stalled, 4<<20))
	}
	require.Eventually(t, func() bool { return s.transit.inUse() == 64<<20 }, time.Minute, time.Millisecond)
	text := strings.Repeat("x", 100_000)
	for token, want := range map[string]int{"u": 429, "a": 200} {
		for _, length := range []int64{int64(len(text)), -1} {
			w := httptest.NewRecorder()
			<-serveAs(handler, w, token, strings.NewReader(text), length)
			require.Equal(t, want, w.Code)
			require.Equal(t, want == 200, w.Body.String() == text)
		}
	}
	sender.CloseWithError(io.ErrUnexpectedEOF)
	for _, upload := range uploads {
		<-upload
	}
	require.Zero(t, s.transit.inUse()+s.decoded.inUse()+s.places.inUse())
}

func TestLargeRequestsAreDecodedInTurns(t *testing.T) {
	s := withTokens(t)
	gate := make(chan struct{})
	handler := s.middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		<-gate
		w.WriteHeader(http.StatusCreated)
	}))
	text, answers := strings.Repeat("x", 2<<20), map[chan any]*httptest.ResponseRecorder{}
	for range 6 {
		w := httptest.NewRecorder()
		answers[serveAs(handler, w, "u", strings.NewReader(text), 2<<20)] = w
	}
	require.Eventually(t, func() bool { return s.transit.inUse() == 12<<20 && s.decoded.inUse() == 4<<20 },
		time.Minute, time.Millisecond)
	close(gate)
	for ended, w := range answers {
		<-ended
		require.Equal(t, http.StatusCreated, w.Code)
	}
}

type unreadAnswer struct {
	*httptest.ResponseRecorder
	read chan struct{}
}

func (w unreadAnswer) Write(data []byte) (int, error) {
	<-w.read
	return len(data), nil
}

func TestUnreadAnswersTakeOnlyTheirCallersShare(t *testing.T) {
	s := withTokens(t)
	page, read := make([]byte, 16<<20), make(chan struct{})
	handler := s.middleware(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(page) }))
	ask := func(token string) chan any {
		return serveAs(handler, unreadAnswer{httptest.NewRecorder(), read}, token, nil, 0)
	}
	unread := []chan any{ask("u"), ask("u"), ask("u"), ask("u")}
	require.Eventually(t, func() bool { return s.transit.inUse() == 64<<20 }, time.Minute, time.Millisecond)
	require.Equal(t, http.ErrAbortHandler, <-ask("u"))
	unread = append(unread, ask("a"))
	close(read)
	for _, ended := range unread {
		require.Nil(t, <-ended)
	}
}
