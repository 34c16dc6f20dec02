package api

import (
	"context"
	"encoding/json"
	"net/http"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

const settingWithin = time.Second // the description is also served without controllers

// description serves the OpenAPI document in two variants, which differ in the type of a job in a
// response. Release 0.4 had Job. Release 0.5 had a union that also covers the fields parameter.
type description struct {
	job *huma.Schema // the union, which all such responses share

	mu       sync.Mutex
	last     string               // the cluster's setting when it last answered
	rendered map[[2]string][]byte // by path and variant
}

func (s *Server) registerDescription(mux *http.ServeMux) {
	s.description.rendered = map[[2]string][]byte{}
	// huma leaves out a schema that nothing refers to. Generated clients have a type for this one.
	s.document.Extensions = map[string]any{"x-selected-job-fields": schemaOf("SelectedJobFields")}
	for path, format := range map[string]struct {
		syntax string
		render func() ([]byte, error)
	}{
		"/openapi.json":     {"json", func() ([]byte, error) { return json.Marshal(s.document) }},
		"/openapi.yaml":     {"yaml", s.document.YAML},
		"/openapi-3.0.json": {"json", s.document.Downgrade},
		"/openapi-3.0.yaml": {"yaml", s.document.DowngradeYAML},
	} {
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, r *http.Request) {
			variant, err := s.describedRelease(r)
			var text []byte
			if err == nil {
				text, err = s.description.text(path, variant, format.render)
			}
			if err != nil {
				problemOf(r.Context(), err, true).write(w)
				return
			}
			w.Header().Set("Content-Type", "application/vnd.oai.openapi+"+format.syntax)
			_, _ = w.Write(text) // the client has gone
		})
	}
}

// describedRelease returns the compatibility parameter, or else the cluster's setting.
func (s *Server) describedRelease(r *http.Request) (string, error) {
	if query := r.URL.Query(); query.Has("compatibility") {
		value := query.Get("compatibility")
		if value != "0.4" && value != "0.5" {
			return "", model.Invalid("compatibility must be 0.4 or 0.5")
		}
		return value, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), settingWithin)
	defer cancel()
	var answer struct{ Compatibility string }
	text, err := s.backend.Ask(ctx, "compatibility", object{})
	s.description.mu.Lock()
	defer s.description.mu.Unlock()
	if err == nil && json.Unmarshal(text, &answer) == nil {
		s.description.last = answer.Compatibility
	}
	return s.description.last, nil
}

// text renders each variant once. Every variant but "0.5" is that of 0.4.
func (d *description) text(path, variant string, render func() ([]byte, error)) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	key := [2]string{path, variant}
	if text, found := d.rendered[key]; found {
		return text, nil
	}
	if variant != "0.5" {
		union := *d.job
		*d.job = *schemaOf("Job")
		defer func() { *d.job = union }()
	}
	text, err := render()
	if err == nil {
		d.rendered[key] = text
	}
	return text, err
}
