package api

import (
	"encoding/json"
	"net/http"
	"sync"
)

// registerDescription serves the OpenAPI document, and renders each form of it once.
func (s *Server) registerDescription(mux *http.ServeMux) {
	var rendering sync.Mutex // huma does not promise that rendering only reads the document
	for path, format := range map[string]struct {
		syntax string
		render func() ([]byte, error)
	}{
		"/openapi.json":     {"json", func() ([]byte, error) { return json.Marshal(s.document) }},
		"/openapi.yaml":     {"yaml", s.document.YAML},
		"/openapi-3.0.json": {"json", s.document.Downgrade},
		"/openapi-3.0.yaml": {"yaml", s.document.DowngradeYAML},
	} {
		rendered := sync.OnceValues(func() ([]byte, error) {
			rendering.Lock()
			defer rendering.Unlock()
			return format.render()
		})
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			text, err := rendered()
			if err != nil {
				problemOf(r.Context(), err, true).write(w)
				return
			}
			w.Header().Set("Content-Type", "application/vnd.oai.openapi+"+format.syntax)
			_, _ = w.Write(text) // the client has gone
		})
	}
}
