package api

import (
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

const maxControllerMetricsBytes = 4 << 20

// Neither a proxy nor a redirect may lead a request away from the local controller.
var controllerClient = &http.Client{
	Timeout:       5 * time.Second,
	Transport:     &http.Transport{DisableKeepAlives: true},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

func (s *Server) registerControllerMetrics(api huma.API, mux *http.ServeMux) {
	op := operation("controller-metrics", http.MethodGet, "/metrics/controller",
		"Get the Prometheus metrics of the controller on this machine", "health", looks, 0)
	op.Responses = plainResponse("metrics in the Prometheus text format", "text/plain",
		&huma.Schema{Type: huma.TypeString})
	s.raw(api, mux, forMonitoring(op), s.relayControllerMetrics)
}

// relayControllerMetrics gives a remote Prometheus what a controller serves only on loopback.
func (s *Server) relayControllerMetrics(w http.ResponseWriter, r *http.Request) {
	id := requestID(r.Context())
	if s.options.ControllerMetrics == "" {
		newProblem(http.StatusNotFound, "E_XCE_NOENT", "this server relays no controller's "+
			"metrics; set controller_metrics to the controller's --metrics-listen address", id).write(w)
		return
	}
	page, err := s.fetchControllerMetrics(r)
	if err != nil {
		newProblem(http.StatusBadGateway, "E_XCE_NOT_READY",
			"cannot read the controller's metrics: "+err.Error(), id).write(w)
		return
	}
	w.Header().Set("Content-Type", "text/plain; version=0.0.4; charset=utf-8")
	_, _ = w.Write(page) // fails only if the client has left
}

func (s *Server) fetchControllerMetrics(r *http.Request) ([]byte, error) {
	request, err := http.NewRequestWithContext(r.Context(), http.MethodGet,
		"http://"+s.options.ControllerMetrics+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	response, err := controllerClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("it answered with status %d", response.StatusCode)
	}
	page, err := io.ReadAll(io.LimitReader(response.Body, maxControllerMetricsBytes+1))
	if len(page) > maxControllerMetricsBytes {
		return nil, fmt.Errorf("they exceed %d bytes", maxControllerMetricsBytes)
	}
	return page, err
}
