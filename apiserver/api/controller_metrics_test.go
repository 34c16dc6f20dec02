package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func fakeController(t *testing.T, page string) *httptest.Server {
	controller := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, page)
	}))
	t.Cleanup(controller.Close)
	return controller
}

func TestControllerMetricsAreRelayedWhileTheControllerAnswers(t *testing.T) {
	controller := fakeController(t, "xce_ready 1\n")
	s := newServer(t)
	s.options.ControllerMetrics = controller.Listener.Addr().String()
	require.Equal(t, "xce_ready 1\n", s.do("GET", "/metrics/controller", "").Body.String())
	controller.Close()
	require.Equal(t, http.StatusBadGateway, s.do("GET", "/metrics/controller", "").Code)
}
