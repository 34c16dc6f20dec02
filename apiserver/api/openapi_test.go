package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"mime"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

// sampled is a server with something of everything in it.
func sampled(t *testing.T) *server {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 1, ArrayID: 1, Name: "n", State: "FAILED"}}
	s.fake.more = object{"exit_code": 3, "hosts": []string{"h"}, "gres": object{"gpu": 1}, "args": []string{"true"}, "env": []string{"A=1"},
		"start_time": "2026-01-01T00:00:00.000Z",
		"cpus":       1, "nodes": 1, "dependencies": []object{{"kind": "afterok", "job_id": 7}}, "allocations": []object{{"host": "h", "cpus": 1, "gres": object{}, "gres_indices": object{}, "gpu_devices": []object{}}}}
	s.fake.hosts = []model.Host{{Name: "h", State: "UP"}}
	s.fake.chunk = object{"data": []byte("out"), "eof": true}
	s.hub.Publish(model.Event{Kind: "gap", Revision: 5})
	return s
}

var sampleBodies = map[string]string{
	"submit-job": `{"command": ["true"], "array": "0-1"}`, "modify-job": `{"priority": 1}`, "modify-array": `{"priority": 1}`,
	"add-controller": `{"id": 4, "host": "d", "port": 9990}`, "create-queue": `{"name": "q"}`, "change-queue": `{"priority": 1}`, "change-limits": `{"jobs": 5}`,
	"reboot-hosts": `{"all": true}`, "cancel-reboots": `{"hosts": ["h"]}`,
	"dry-run-submission": `{"command": ["true"]}`,
	"dry-run-job-change": `{"action": "kill", "ids": [1]}`, "change-jobs": `{"action": "requeue", "tags": ["run=7"]}`,
	"parse-submission": `{"script": "#!/bin/sh\n#XCE -c 2", "options": {"memory": "1G"}}`,
	"put-accounts":     `{"shares": 2}`, "put-account-user": `{"default": true}`, "put-qos": `{"priority": 1}`, "put-licenses": `{"total": 2}`,
	"put-topology": `{"racks": [{"location": "r1", "hosts": "n[1-2]"}]}`,
	"put-pool":     `{"provider": "ec2", "cpus": 8}`, "change-pool": `{"max_hosts": 0}`,
	"create-reservation": `{"name": "r", "all_hosts": true}`, "change-reservation": `{"repeat": "daily"}`,
	"weigh-hosts":   `{"hosts": "n[1-2]", "weight": 10}`,
	"change-access": `{"add": {"operators": ["ann"]}}`,
	"put-service":   `{"command": ["true"], "replicas": 2}`, "scale-service": `{"replicas": 0}`,
	"share-service": `{"allowed_users": ["bob"]}`,
	"correct-usage": `{"queue": "q", "reason": "r", "seconds": {"cpu": -1}, "user": "ann"}`,
}

// pathOf fills a path's parameters with what the sampled server has.
func pathOf(path string, op *huma.Operation) string {
	var query []string
	for _, p := range op.Parameters {
		if p.In == "query" && p.Required {
			query = append(query, p.Name+"=1")
		}
		if p.In != "path" {
			continue
		}
		value := "1"
		switch {
		case len(p.Schema.Enum) > 0:
			value = fmt.Sprint(p.Schema.Enum[0])
		case p.Name == "name" && strings.Contains(path, "queues"):
			value = "default"
		case p.Name == "name":
			value = "h"
		}
		path = strings.ReplaceAll(path, "{"+p.Name+"}", value)
	}
	if len(query) > 0 {
		return path + "?" + strings.Join(query, "&")
	}
	return path
}

type described struct {
	method, path string
	op           *huma.Operation
}

func (s *server) operations() (list []described) {
	for path, item := range s.document.Paths {
		for method, op := range map[string]*huma.Operation{"GET": item.Get, "POST": item.Post, "PUT": item.Put, "PATCH": item.Patch, "DELETE": item.Delete} {
			if op != nil {
				list = append(list, described{method, path, op})
			}
		}
	}
	return list
}

// conforms checks an answer against the description of its operation.
func (s *server) conforms(d described, w *httptest.ResponseRecorder) {
	s.t.Helper()
	what := fmt.Sprintf("%s %s: %d %s", d.method, d.path, w.Code, w.Body.String())
	response := d.op.Responses[fmt.Sprint(w.Code)]
	require.NotNil(s.t, response, "a status that is not described: %s", what)
	for name := range response.Headers {
		require.NotEmpty(s.t, w.Header().Get(name), "%s of %s", name, what)
	}
	if w.Code == 304 {
		return
	}
	kind, _, err := mime.ParseMediaType(w.Header().Get("Content-Type"))
	require.NoError(s.t, err, what)
	media := response.Content[kind]
	if media == nil && strings.HasPrefix(kind, "text/") && d.op.OperationID == "get-job-output" {
		return // bytes
	}
	require.NotNil(s.t, media, "a media type that is not described: %s", what)
	if !strings.HasSuffix(kind, "json") {
		return
	}
	var value any
	require.NoError(s.t, json.Unmarshal(w.Body.Bytes(), &value), what)
	result := &huma.ValidateResult{}
	huma.Validate(s.document.Components.Schemas, media.Schema, huma.NewPathBuffer(nil, 0), huma.ModeReadFromServer, value, result)
	require.Empty(s.t, result.Errors, what)
}

// huma parses a parameter as 64 bits, and truncates it to fit its field.
func TestEveryNarrowParameterRefusesANumberThatDoesNotFit(t *testing.T) {
	narrow := 0
	for _, d := range sampled(t).operations() {
		for _, p := range d.op.Parameters {
			if p.Schema.Type == huma.TypeInteger && p.Schema.Format != "int64" {
				narrow++
				require.NotNil(t, p.Schema.Maximum, "%s of %s has no maximum", p.Name, d.path)
			}
		}
	}
	require.Greater(t, narrow, 3)
}

func TestEveryOperationAnswersAsItIsDescribed(t *testing.T) {
	operations := sampled(t).operations()
	require.Greater(t, len(operations), 28)
	ids := map[string]bool{}
	for _, d := range operations {
		require.NotEmpty(t, d.op.OperationID, d.path)
		require.False(t, ids[d.op.OperationID], d.op.OperationID)
		ids[d.op.OperationID] = true
		require.NotEmpty(t, d.op.Summary, d.path)
		require.NotEmpty(t, d.op.Tags, d.path)
		require.Contains(t, d.op.Metadata, accessKey, "%s: who may?", d.path)
		if d.op.OperationID == "stream-events" {
			continue // does not end; see TestEventsStreamAndResume
		}
		s := sampled(t)
		if d.op.OperationID == "controller-metrics" {
			s.options.ControllerMetrics = fakeController(t, "xce_ready 1\n").Listener.Addr().String()
		}
		path, body := pathOf(d.path, d.op), sampleBodies[d.op.OperationID]
		w := s.do(d.method, path, body)
		require.Less(t, w.Code, 300, "%s %s %s", d.method, path, w.Body.String())
		s.conforms(d, w)
		// Each error the same way: what nobody knows, and what the controllers may say.
		bare, _, _ := strings.Cut(path, "?")
		s.conforms(d, s.do(d.method, bare+"?no_such_key=1", body))
		if need := d.op.Metadata[accessKey].(access); need == anybody || d.op.OperationID == "metrics" || d.op.OperationID == "whoami" || d.op.OperationID == "list-samples" ||
			d.op.OperationID == "parse-submission" || d.op.OperationID == "controller-metrics" {
			continue
		}
		s = sampled(t)
		for _, status := range slices.AppendSeq([]int{model.StatusNotReady}, maps.Keys(httpStatus)) {
			s.fake.err = &model.Error{Status: status, Code: "CODE", Message: "words"}
			s.fake.access.err = s.fake.err
			w := s.do(d.method, path, body)
			hasNoEstimates := d.op.OperationID == "list-estimates" && status == model.StatusNoEnt
			require.Equal(t, !hasNoEstimates, w.Code >= 400, "%s %s: %d", d.method, path, w.Code)
			s.conforms(d, w)
		}
	}
}

// What is served under /api is described: both are made by the same two functions, and this looks at the document as clients get it.
func TestTheDocumentIsServed(t *testing.T) {
	s := newServer(t)
	w := s.do("GET", "/openapi.json", "")
	require.Equal(t, 200, w.Code)
	var document struct {
		OpenAPI    string
		Paths      map[string]map[string]any
		Components struct{ SecuritySchemes map[string]any }
	}
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &document))
	require.True(t, strings.HasPrefix(document.OpenAPI, "3.1"))
	require.Contains(t, document.Components.SecuritySchemes, "bearer")
	for _, d := range s.operations() {
		require.Contains(t, document.Paths[d.path], strings.ToLower(d.method))
	}
	for _, path := range []string{"/api/v1/jobs/{id}", "/api/v1/arrays/{id}", "/api/v1/hosts/{name}", "/api/v1/queues/{name}/{action}", "/api/v1/cluster/transfer",
		"/api/v1/events", "/livez", "/readyz", "/metrics", "/metrics/controller"} {
		require.Contains(t, document.Paths, path)
	}
}

func TestEveryFormOfTheDescriptionAllowsSelectedFieldsAlsoDuringAnOutage(t *testing.T) {
	s := newServer(t)
	s.fake.err = notThere()
	for _, path := range []string{"/openapi.json", "/openapi.yaml", "/openapi-3.0.json", "/openapi-3.0.yaml"} {
		w := s.do("GET", path, "")
		require.Equal(t, 200, w.Code, path)
		require.Regexp(t, `anyOf\W+ref\W+components/schemas/Job\W+ref\W+components/schemas/SelectedJobFields`, w.Body.String(), path)
	}
	require.Contains(t, s.do("GET", "/openapi.yaml", "").Body.String(), "openapi: 3.1")
}
