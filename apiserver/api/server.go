// Package api is the REST interface: the JSON of libxce passed on, errors as problem+json, events as server-sent events.
// It knows the controllers only through Backend.
package api

import (
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"xce.example/apiserver/events"
	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
	"xce.example/apiserver/samples"
	"xce.example/apiserver/services"
	"xce.example/apiserver/tunnel"
)

// Backend is what the handlers need of the controllers, asked on behalf of the context's person. Errors are *model.Error.
type Backend interface {
	// Ask runs an operation of libxce that reads, Change one that writes: xcecli_json has their names, requests and answers.
	Ask(ctx context.Context, operation string, request any) (json.RawMessage, error)
	Change(ctx context.Context, operation string, request any) (json.RawMessage, error)
	// Controllers asks each controller by itself, which needs no primary.
	Controllers(ctx context.Context) (model.Controllers, error)
	// ParseSubmission runs libxce's parse_submission, which needs no controller.
	ParseSubmission(request any) (json.RawMessage, error)
	// ParseTime runs libxce's parse_time, which needs none either.
	ParseTime(text string) (json.RawMessage, error)
	// PrivacyFilter makes a person's filter from the answer of the operation "access".
	PrivacyFilter(person *model.Person, access json.RawMessage) (model.PrivacyFilter, error)
	Schemas() (json.RawMessage, error)   // of the values, by name; asks nobody, as do the next three
	Connection() model.Connection        // to the controllers
	Load() (running, waiting, slots int) // calls to the controllers
	LibraryStats() map[string]float64    // counters of libxce
}

// Listings that look at every matching row.
const (
	maxScans     = 2               // at once
	scanPatience = 2 * time.Second // for a turn
)

// Requests to the parse route. Each one can take a CPU for a second or so.
const (
	maxParses         = 4 // at once
	maxParsesEachUser = 2
	parsePatience     = 10 * time.Second // for a turn
)

// Options of a Server. Zero limits: the defaults.
type Options struct {
	Verifier   Verifier      // nil: requests carry no tokens
	Anonymous  *model.Person // who asks when there is no verifier
	SignOn     http.Handler  // serves /auth/; nil: no single sign-on
	BodyBytes  int64
	Concurrent int
	Waiting    int
	// WaitingEach is how many of these one caller may have.
	WaitingEach int
	Rate        float64 // requests a second of one caller; 0: any
	Burst       int
	// AnswerWithin is how long a request may take that does not wait for a change: longer than a call to the controllers.
	AnswerWithin time.Duration
	// Samples of the cluster over time; nil: none are kept.
	Samples *samples.Store
	// Workload adds the metrics about the cluster's work to /metrics; nil: there are none.
	// Only the accounts that seesAccount accepts appear by name.
	Workload func(seesAccount func(name string) bool) prometheus.Collector
	// Services gets the requests for the host names of services; nil: there are none.
	Services *services.Gateway
	// ControllerMetrics is the host:port that /metrics/controller relays; "": none.
	ControllerMetrics string
	// AnyHost: requests may come under any name. Else only under loopback ones, because a page of another site could send them.
	AnyHost bool
	// Slurm answers Slurm's REST API; nil: it is not served.
	Slurm SlurmBackend
	// SlurmPatience is how long such a request waits for a primary.
	SlurmPatience time.Duration
	// Portals are the users who may act for others with X-SLURM-USER-NAME.
	Portals []string
	// Users finds those others; nil: they are this host's.
	Users *outside.Users
	// Tunnel serves machines outside the cluster; nil: they are refused.
	Tunnel *tunnel.Relay
}

// Server makes the HTTP handler.
type Server struct {
	backend    Backend
	hub        *events.Hub
	log        *zap.Logger
	version    string
	options    Options
	limiter    *limiter
	rights     *rightsCache
	metrics    *metrics
	places     *budget // one a request
	transit    *budget // in bytes; see bodies.go
	decoded    *budget
	waiters    chan struct{} // one a stream of events, or a request that waits for a change
	waiting    shares        // of these, by caller
	scans      *turns
	parses     *turns
	slurmParts *turns
	ended      chan struct{} // closed when the server goes down: streams end
	keepout    time.Duration // between comments that keep an idle stream open
	remembered remembered
	document   *huma.OpenAPI // of the interface, after Handler
	schemas    map[string]*huma.Schema

	serviceCalls serviceCalls
}

// New makes a server of backend, whose pushes arrive in hub.
func New(backend Backend, hub *events.Hub, log *zap.Logger, version string, options Options) *Server {
	if options.BodyBytes == 0 {
		options.BodyBytes = 4 << 20
	}
	if options.Concurrent == 0 {
		options.Concurrent = 2048
	}
	if options.Waiting == 0 {
		options.Waiting = 512
	}
	if options.WaitingEach == 0 {
		options.WaitingEach = 64
	}
	if options.AnswerWithin == 0 {
		options.AnswerWithin = 90 * time.Second
	}
	if options.SlurmPatience == 0 {
		options.SlurmPatience = defaultSlurmPatience
	}
	if options.Users == nil {
		options.Users = outside.ThisHost
	}
	if options.Samples == nil {
		options.Samples = &samples.Store{}
	}
	s := &Server{backend: backend, hub: hub, log: log, version: version, options: options, limiter: newLimiter(options.Rate, options.Burst),
		transit: newBudget(max(transitBytes, 4*options.BodyBytes)), decoded: newBudget(max(decodedBytes, 2*options.BodyBytes)),
		places: newBudget(int64(options.Concurrent)), waiters: make(chan struct{}, options.Waiting),
		ended: make(chan struct{}), keepout: 15 * time.Second}
	s.scans = newTurns(maxScans, maxScans, scanPatience,
		"too many sorted listings are in progress; try again, or sort by id")
	s.parses = newTurns(maxParses, maxParsesEachUser, parsePatience,
		"too many submissions are being parsed; try again")
	s.slurmParts = newTurns(maxSlurmParts, maxSlurmPartsEachUser, slurmTurnPatience,
		"too many requests to Slurm's REST API are in progress; try again")
	s.rights = newRightsCache(backend, log)
	s.metrics = newMetrics(s)
	return s
}

// Shutdown ends the streams of events, which would otherwise keep an http.Server from going down, and makes /readyz say so. Call it once.
func (s *Server) Shutdown() { close(s.ended) }

func (s *Server) goingDown() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

// operation describes an operation of the interface; the errors are those that every operation may answer with.
func operation(id, method, path, summary, tag string, need access, status int) huma.Operation {
	op := huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary, Tags: []string{tag}, DefaultStatus: status,
		Metadata: map[string]any{accessKey: need}, Responses: map[string]*huma.Response{},
		Errors: []int{400, 401, 403, 404, 405, 409, 413, 415, 421, 422, 429, 500, 502, 503, 504}}
	if need != anybody {
		op.Security = []map[string][]string{{"bearer": {}}}
	}
	return op
}

// readable adds what a read with Conditional parameters may answer with.
func readable(op huma.Operation) huma.Operation {
	op.Responses["304"] = &huma.Response{Description: "Not Modified: the content still matches " +
		"If-None-Match"}
	return op
}

// Handler gives the whole interface; page serves the dashboard, everything that is not the interface's.
func (s *Server) Handler(page http.Handler) http.Handler {
	mux := http.NewServeMux()
	config := huma.DefaultConfig("XCE", s.version)
	config.CreateHooks = nil // no "$schema" in answers
	config.DocsPath = ""     // its page would load scripts from elsewhere
	config.SchemasPath = ""
	config.Formats = map[string]huma.Format{"application/json": jsonFormat, "json": jsonFormat}
	config.OpenAPIPath = "" // see registerDescription
	config.Info.Description = "REST API of an XCE cluster. Errors are returned as " +
		"application/problem+json, with the fields code, request_id and retryable. For " +
		"examples, see docs/reference/rest.md in the source tree."
	config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"bearer": {Type: "http", Scheme: "bearer", BearerFormat: "JWT",
		Description: "The token needs the claims sub (user name) and xce_role (viewer, user or " +
			"admin). Add xce_uid and xce_gid if the user has no account on the API server's host."}}
	huma.NewErrorWithContext = problemOfHuma
	huma.NewError = func(status int, msg string, errs ...error) huma.StatusError {
		return problemOfHuma(nil, status, msg, errs...)
	}
	api := humago.New(mux, config)
	s.document = api.OpenAPI()
	huma.ValidateStrictCasing = true // libxce knows no "Cpus"
	s.learn(s.document.Components.Schemas)
	api.UseMiddleware(s.guard)
	s.registerJobs(api)
	s.registerJobChanges(api)
	s.registerCheckpoints(api)
	s.registerArrays(api)
	s.registerServices(api)
	s.registerHosts(api)
	s.registerQueues(api)
	s.registerReservations(api)
	s.registerTopology(api)
	s.registerPools(api)
	s.registerLimits(api)
	s.registerPolicies(api)
	s.registerReport(api)
	s.registerCorrections(api)
	s.registerCluster(api)
	s.registerRoles(api)
	s.registerTokens(api)
	s.registerRaw(api, mux)
	s.registerControllerMetrics(api, mux)
	s.registerDescription(mux)
	s.registerSlurm(mux)
	s.registerTunnel(mux)
	if s.options.Verifier == nil {
		withoutTokens(s.document)
	}
	if s.options.SignOn != nil {
		mux.Handle("GET /auth/", s.options.SignOn)
	}
	mux.Handle("GET /{$}", page)
	mux.Handle("GET /assets/", page)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { notFound(mux, w, r) })
	return s.withServices(s.middleware(mux))
}

// withoutTokens makes the description true of a server that asks for none.
func withoutTokens(document *huma.OpenAPI) {
	for _, item := range document.Paths {
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Put, item.Patch, item.Delete} {
			if op != nil {
				op.Security = nil
			}
		}
	}
}

func plainResponse(description, mediaType string, schema *huma.Schema) map[string]*huma.Response {
	return map[string]*huma.Response{"200": {Description: description, Content: map[string]*huma.MediaType{mediaType: {Schema: schema}}}}
}

// registerRaw has what huma does not serve: streams, health, metrics.
func (s *Server) registerRaw(api huma.API, mux *http.ServeMux) {
	stream := operation("stream-events", http.MethodGet, eventsPath, "Stream changes to jobs, "+
		"hosts and queues as server-sent events", "events", looks, 0)
	stream.Responses = plainResponse("A stream of events. Each has a type (such as job, "+
		"job_removed, host, queue, gap or shutdown), a revision number as its ID, and an Event "+
		"object as its data.",
		"text/event-stream", &huma.Schema{Type: huma.TypeString})
	stream.Responses["410"] = &huma.Response{Description: "the events after Last-Event-ID " +
		"are no longer available; reconnect without that header, then fetch the current state again"}
	stream.Parameters = []*huma.Param{{Name: "Last-Event-ID", In: "header", Description: "ID of the last event received; the stream resumes after that event", Schema: &huma.Schema{Type: huma.TypeString}}}
	stream.Parameters = append(stream.Parameters, eventFilterParameters()...)
	s.raw(api, mux, stream, s.serveEvents)

	object := &huma.Schema{Type: huma.TypeObject}
	live := operation("livez", http.MethodGet, "/livez", "Check that the process is running", "health", anybody, 0)
	live.Responses = plainResponse("the process is running", "application/json", object)
	s.raw(api, mux, live, s.livez)
	ready := operation("readyz", http.MethodGet, "/readyz", "Check that the server can handle requests", "health", anybody, 0)
	ready.Responses = plainResponse("the server is ready", "application/json", object)
	ready.Responses["503"] = &huma.Response{Description: "the server is not ready; the detail " +
		"field has the reason", Content: map[string]*huma.MediaType{"application/json": {Schema: object}}}
	s.raw(api, mux, forMonitoring(ready), s.readyz)
	numbers := operation("metrics", http.MethodGet, "/metrics", "Get Prometheus metrics", "health", looks, 0)
	numbers.Responses = plainResponse("metrics in the Prometheus text format", "text/plain", &huma.Schema{Type: huma.TypeString})
	s.raw(api, mux, forMonitoring(numbers), s.serveMetrics)
}

// livez says that the process serves; it never asks the controllers.
func (s *Server) livez(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, map[string]string{"status": "ok", "version": s.version})
}

// readyz says whether requests would be answered now. Where tokens are asked for, others only learn yes or no.
func (s *Server) readyz(w http.ResponseWriter, r *http.Request) {
	state := s.backend.Connection()
	if s.goingDown() {
		state.Ready, state.Detail = false, "the apiserver is shutting down"
	}
	status := http.StatusOK
	if !state.Ready {
		status = http.StatusServiceUnavailable
		w.Header().Set("Retry-After", "1")
	}
	if model.PersonOf(r.Context()) == nil {
		writeJSON(w, status, map[string]any{"ready": state.Ready, "detail": state.Detail})
		return
	}
	writeJSON(w, status, state)
}
