package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"xce.example/apiserver/backend"
	"xce.example/apiserver/events"
	"xce.example/apiserver/model"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fake is a recording backend. libxce itself judges the requests. Submissions are kept as the controllers do; everything else is answered from the
// fields, with all that a value of libxce has.
type fake struct {
	changeReply json.RawMessage // replaces the usual reply to a control
	parsed      atomic.Int32    // calls of ParseSubmission

	mu         sync.Mutex
	err        error // of every call
	jobs       []model.Job
	more       object // of every job
	byKey      map[string]uint64
	specs      []map[string]any // submissions, as libxce understood them
	queries    []jobQuery
	controls   []string // operation and request of writes
	next       uint64   // next_after_id of listings
	token      *string  // next_page_token of sorted ones
	connection model.Connection
	panics     bool
	chunk      object // of output
	hosts      []model.Host
	queues     []object
	pool       object          // of the one pool, "h"
	persons    []*model.Person // who asked
	keys       []string        // of writes
	access     fakeRights
}

func (f *fake) Schemas() (json.RawMessage, error) { return backend.Check("schemas", nil) }

func (f *fake) ParseSubmission(request any) (json.RawMessage, error) {
	f.parsed.Add(1)
	return backend.Check("parse_submission", request)
}

func (f *fake) Controllers(context.Context) (model.Controllers, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return model.Controllers{Controllers: []model.Controller{{Address: "head1:9990"}}}, f.err
}

func (f *fake) ParseTime(text string) (json.RawMessage, error) {
	return backend.Check("parse_time", map[string]string{"text": text})
}

func (*fake) PrivacyFilter(person *model.Person, access json.RawMessage) (model.PrivacyFilter, error) {
	return new(backend.Client).PrivacyFilter(person, access)
}

var schemas = sync.OnceValue(func() (all map[string]*huma.Schema) {
	text, err := backend.Check("schemas", nil)
	if err == nil {
		all, err = parseSchemas(text)
	}
	if err != nil {
		panic(err)
	}
	return all
})

// blank is a value that a schema allows.
func blank(schema *huma.Schema) any {
	switch {
	case schema.Nullable:
		return nil
	case len(schema.Enum) > 0:
		return schema.Enum[0]
	case schema.Type == huma.TypeObject:
		out := object{}
		for _, name := range schema.Required {
			out[name] = blank(schema.Properties[name])
		}
		return out
	}
	return map[string]any{huma.TypeArray: []any{}, huma.TypeString: "", huma.TypeInteger: 1, huma.TypeNumber: 0.5, huma.TypeBoolean: false}[schema.Type]
}

// whole gives a value as libxce would: with every member that its schema requires, and null where it has nothing.
func whole(name string, values ...any) object {
	out := blank(schemas()[name]).(object)
	for _, value := range values {
		text, _ := json.Marshal(value)
		given := object{}
		_ = json.Unmarshal(text, &given)
		for key, member := range given {
			if schema := schemas()[name].Properties[key]; member == "" || member == 0.0 {
				if member = blank(schema); member == 1 {
					member = 0
				}
			}
			out[key] = member
		}
	}
	return out
}

func wholes[T any](name string, values []T, more object) []any {
	out := []any{}
	for _, value := range values {
		out = append(out, whole(name, value, more))
	}
	return out
}

func notThere() error {
	return &model.Error{Status: model.StatusNoEnt, Code: "E_XCE_NOENT", Message: "there is none"}
}

func (f *fake) Ask(ctx context.Context, operation string, request any) (json.RawMessage, error) {
	if _, err := backend.Check(operation, request); operation == "access" && err == nil {
		return f.access.answer(false)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.panics {
		panic("boom")
	}
	if _, err := backend.Check(operation, request); err != nil {
		return nil, err
	}
	f.persons = append(f.persons, model.PersonOf(ctx))
	if query, ok := request.(jobQuery); ok {
		f.queries = append(f.queries, query)
	}
	if f.err != nil {
		return nil, f.err
	}
	answer, err := f.answer(operation, request)
	if err != nil {
		return nil, err
	}
	return json.Marshal(answer)
}

func (f *fake) answer(operation string, request any) (any, error) {
	switch operation {
	case "joblist", "jobhist":
		return object{"jobs": wholes("Job", f.jobs, f.more), "total": len(f.jobs), "revision": 9, "next_after_id": f.next, "next_page_token": f.token}, nil
	case "jobinfo":
		for _, job := range f.jobs {
			if job.ID == request.(object)["id"] {
				return whole("Job", job, f.more), nil
			}
		}
		return nil, notThere()
	case "arrayinfo":
		tasks := slices.DeleteFunc(slices.Clone(f.jobs), func(job model.Job) bool { return job.ArrayID != request.(object)["id"] })
		if len(tasks) == 0 {
			return nil, notThere()
		}
		return whole("Array", object{"id": tasks[0].ArrayID, "state": tasks[0].State, "tasks": len(tasks)}), nil
	case "joblog":
		return f.chunk, nil
	case "workerlist":
		return object{"hosts": wholes("Host", f.hosts, nil)}, nil
	case "queuelist":
		if f.queues == nil {
			return object{"queues": []any{whole("Queue", object{"name": "default", "default": true})}}, nil
		}
		return object{"queues": wholes("Queue", f.queues, nil)}, nil
	case "reservationlist":
		return object{"reservations": []any{whole("Reservation", object{"name": "exam", "hosts": []string{"n1"}, "users": []string{"ann"}})}}, nil
	case "policylist":
		return object{"policies": []any{whole("Association", object{"kind": "association", "account": "lab"}),
			whole("License", object{"kind": "license", "name": "matlab", "total": 2})}}, nil
	case "poollist":
		return object{"pools": []any{whole("Pool", object{"name": "h"}, f.pool)}}, nil
	case "report":
		return fakeReport(request.(*reportInput)), nil
	case "utilization":
		return whole("Utilization"), nil
	case "efficiency":
		return whole("Efficiency"), nil
	case "failures":
		return whole("Failures"), nil
	case "hosthistory":
		return whole("HostHistory"), nil
	case "plan":
		return Plan{Starts: []PlannedStart{{JobID: 1, Hosts: []string{"h"}}}}, nil
	case "why", "dryrun":
		return Outlook{Hosts: []string{"h"}, Obstacles: []Obstacle{}, Suggestions: []Suggestion{}}, nil
	case "jobchange_dryrun":
		effect := JobEffect{JobID: 1, Tasks: 1, State: "PENDING", Effect: "cancelled", Arguments: map[string]string{}}
		return ChangePreview{Effects: []JobEffect{effect}, Digest: "1"}, nil
	case "correctionlist":
		return object{"corrections": []any{whole("Correction", object{"user": request.(*correctionFilter).User})}}, nil
	case "tokenlist":
		return object{"tokens": []any{whole("Token", object{"id": "01"})}}, nil
	case "servicelist":
		return object{"services": []any{whole("Service", object{"name": "h", "user": me.User})}}, nil
	case "auditdenial":
		return object{}, nil
	case "userlist":
		return object{"users": []any{whole("User", object{"name": "ann"})}}, nil
	case "limitlist":
		mine := whole("LimitUse", object{"user": request.(object)["user"], "jobs": object{"used": 3, "limit": 10000}})
		return object{"limits": []any{mine, whole("LimitUse", object{"user": "*"})}}, nil
	case "clusterstatus":
		status := whole("Cluster", object{"term": 3})
		delete(status, "connection")
		return status, nil
	}
	panic(operation)
}

func (f *fake) Change(ctx context.Context, operation string, request any) (json.RawMessage, error) {
	if _, err := backend.Check(operation, request); operation == "access" && err == nil {
		return f.access.answer(true)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	understood, err := backend.Check(operation, request)
	if err != nil {
		return nil, err
	}
	if operation == "jobsub" {
		return f.submit(understood)
	}
	f.keys = append(f.keys, model.OpKeyOf(ctx))
	text, _ := json.Marshal(request)
	f.controls = append(f.controls, operation+" "+string(text))
	if f.changeReply != nil {
		return f.changeReply, f.err
	}
	return json.RawMessage(`{"changed":1}`), f.err
}

func (f *fake) submit(understood json.RawMessage) (json.RawMessage, error) {
	if f.err != nil {
		return nil, f.err
	}
	spec := map[string]any{}
	_ = json.Unmarshal(understood, &spec)
	f.specs = append(f.specs, spec)
	key := spec["submit_key"].(string)
	if id := f.byKey[key]; id != 0 {
		if !reflect.DeepEqual(spec, f.specs[id-1]) {
			return nil, &model.Error{Status: model.StatusDupJob, Code: "E_XCE_DUP_JOB", Message: "dup", JobID: id}
		}
		return json.Marshal(submitted{ID: id, Count: 1, Existing: true})
	}
	out := submitted{ID: uint64(len(f.jobs) + 1), Count: 1}
	if array := len(spec["array"].([]any)); array > 0 {
		out.ArrayID, out.Count = &out.ID, uint32(array)
	}
	f.jobs = append(f.jobs, model.Job{ID: out.ID, Name: spec["name"].(string), State: "PENDING"})
	if key != "" {
		if f.byKey == nil {
			f.byKey = map[string]uint64{}
		}
		f.byKey[key] = out.ID
	}
	return json.Marshal(out)
}

func (f *fake) Load() (running, waiting, slots int) { return 3, 2, 64 }
func (f *fake) LibraryStats() map[string]float64    { return map[string]float64{"reconnects": 7} }
func (f *fake) Connection() model.Connection        { return f.connection }

type server struct {
	*Server
	t       *testing.T
	fake    *fake
	handler http.Handler
	logs    *observer.ObservedLogs
}

var me = &model.Person{User: "me", Role: model.Admin, UID: 1000, GID: 100, IDsKnown: true, Trusted: true}

func newServer(t *testing.T) *server { return newServerWith(t, Options{Anonymous: me}) }

func newServerWith(t *testing.T, options Options) *server {
	core, logs := observer.New(zap.DebugLevel)
	f := &fake{connection: model.Connection{Ready: true, Joined: true, Detail: "ok"}}
	s := New(f, &events.Hub{}, zap.New(core), "test", options)
	page := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("page")) })
	return &server{Server: s, t: t, fake: f, handler: s.Handler(page), logs: logs}
}

func (s *server) do(method, path, body string, headers ...string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Host = "127.0.0.1:9980"
	if body != "" {
		r.Header.Set("Content-Type", "application/json")
	}
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Host" {
			r.Host = headers[i+1]
		}
		r.Header.Set(headers[i], headers[i+1])
	}
	w := httptest.NewRecorder()
	s.handler.ServeHTTP(w, r)
	return w
}

// problem checks that w is a problem+json of that status and gives it.
func (s *server) problem(w *httptest.ResponseRecorder, status int) *Problem {
	s.t.Helper()
	require.Equal(s.t, status, w.Code, w.Body.String())
	require.Equal(s.t, "application/problem+json", w.Header().Get("Content-Type"))
	p := &Problem{}
	decoder := json.NewDecoder(bytes.NewReader(w.Body.Bytes()))
	decoder.DisallowUnknownFields()
	require.NoError(s.t, decoder.Decode(p), w.Body.String())
	require.Equal(s.t, status, p.Status)
	require.Equal(s.t, http.StatusText(status), p.Title)
	require.NotEmpty(s.t, p.Type)
	require.NotEmpty(s.t, p.Detail)
	require.NotEmpty(s.t, p.Code)
	require.Equal(s.t, w.Header().Get("X-Request-Id"), p.RequestID)
	return p
}

func TestLivezNeverAsksAndReadyzTells(t *testing.T) {
	s := newServer(t)
	s.fake.err = model.NotReady("down", 0)
	s.fake.connection = model.Connection{Detail: "not joined"}
	require.Equal(t, 200, s.do("GET", "/livez", "").Code)
	w := s.do("GET", "/readyz", "")
	require.Equal(t, 503, w.Code)
	require.Contains(t, w.Body.String(), "not joined")
	s.fake.connection.Ready = true
	require.Equal(t, 200, s.do("GET", "/readyz", "").Code)
}

func TestEveryStatusOfLibxceHasAnHTTPStatus(t *testing.T) {
	for status, want := range map[int]int{
		model.StatusRedirect: 503, model.StatusNoMaster: 503, model.StatusStandby: 503, model.StatusNotReady: 503, model.StatusOutcomeUnknown: 504,
		model.StatusDupJob: 409, model.StatusAuth: 401, model.StatusPerm: 403, model.StatusInvalid: 400, model.StatusNoEnt: 404, model.StatusStale: 409,
		model.StatusBusy: 429, model.StatusForked: 500, 110: 503, 111: 503, 22: 400, 125: 503, 7777: 502,
	} {
		s := newServer(t)
		s.fake.err = &model.Error{Status: status, Code: "CODE", Message: "words"}
		p := s.problem(s.do("GET", "/api/v1/jobs/5", ""), want)
		require.Equal(t, "CODE", p.Code)
		require.Equal(t, "words", p.Detail)
	}
}

func TestDegradedIsA503WithRetryAfterOnEveryPath(t *testing.T) {
	s := newServer(t)
	s.fake.err = model.NotReady("the controllers do not answer", 2*time.Second)
	for _, request := range [][3]string{
		{"GET", "/api/v1/jobs", ""}, {"GET", "/api/v1/jobs/1", ""}, {"DELETE", "/api/v1/jobs/1", ""}, {"GET", "/api/v1/hosts", ""}, {"GET", "/api/v1/queues", ""},
		{"GET", "/api/v1/cluster", ""}, {"GET", "/api/v1/users", ""}, {"GET", "/api/v1/arrays/1", ""}, {"PATCH", "/api/v1/jobs/1", `{"priority": 1}`},
		{"GET", "/api/v1/jobs?sort=name", ""}, {"GET", "/api/v1/jobs?index=5&wait=60s", ""}, {"POST", "/api/v1/queues/q/stop", ""}, {"DELETE", "/api/v1/hosts/h", ""},
		{"POST", "/api/v1/cluster/transfer?to=1", ""}, {"POST", "/api/v1/jobs", `{"command": ["true"]}`}, {"POST", "/api/v1/jobs/1/hold", ""}, {"GET", "/api/v1/jobs/1/output", ""},
	} {
		start := time.Now()
		w := s.do(request[0], request[1], request[2])
		p := s.problem(w, 503)
		require.Less(t, time.Since(start), time.Second)
		require.Equal(t, "2", w.Header().Get("Retry-After"), request)
		require.Equal(t, "E_XCE_NOT_READY", p.Code)
		require.True(t, p.Retryable, request)
	}
}

func TestUnknownOutcomeIsRetryableOnlyWhenRepeatingIsSafe(t *testing.T) {
	s := newServer(t)
	s.fake.err = &model.Error{Status: model.StatusOutcomeUnknown, Code: "E_XCE_OUTCOME_UNKNOWN", Message: "?", Outcome: model.Maybe}
	require.False(t, s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["true"]}`), 504).Retryable)
	require.True(t, s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["true"]}`, "Idempotency-Key", "k"), 504).Retryable)
	require.True(t, s.problem(s.do("DELETE", "/api/v1/jobs/1", ""), 504).Retryable)
	require.False(t, s.problem(s.do("POST", "/api/v1/jobs/1/requeue", ""), 504).Retryable)
	require.True(t, s.problem(s.do("POST", "/api/v1/jobs/1/requeue", "", "Idempotency-Key", "k"), 504).Retryable)
	require.False(t, s.problem(s.do("DELETE", "/api/v1/queues/q", ""), 504).Retryable)
	require.True(t, s.problem(s.do("POST", "/api/v1/queues/q/stop", ""), 504).Retryable)
}

func TestPathsAndMethodsThatAreNot(t *testing.T) {
	s := newServer(t)
	s.problem(s.do("GET", "/api/v2", ""), 404)
	s.problem(s.do("GET", "/nothing", ""), 404)
	w := s.do("PUT", "/api/v1/jobs", "")
	require.Equal(t, "METHOD_NOT_ALLOWED", s.problem(w, 405).Code)
	require.Equal(t, "GET, HEAD, POST, OPTIONS", w.Header().Get("Allow"))
	require.Equal(t, "GET, HEAD, PATCH, DELETE, OPTIONS", s.do("PUT", "/api/v1/jobs/1", "").Header().Get("Allow"))
	w = s.do("OPTIONS", "/api/v1/jobs/1", "")
	require.Equal(t, 204, w.Code)
	require.Equal(t, "GET, HEAD, PATCH, DELETE, OPTIONS", w.Header().Get("Allow"))
	s.problem(s.do("OPTIONS", "/nothing", ""), 404)
	require.Equal(t, "page", s.do("GET", "/", "").Body.String())
}

func TestOtherSitesPagesCannotAct(t *testing.T) {
	s := newServer(t)
	s.problem(s.do("GET", "/api/v1/jobs", "", "Host", "evil.example"), 421)
	s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["true"]}`, "Origin", "http://evil.example"), 403)
	s.problem(s.do("DELETE", "/api/v1/jobs/1", "", "Sec-Fetch-Site", "cross-site"), 403)
	require.Empty(t, s.fake.specs)
	require.Empty(t, s.fake.controls)
	require.Equal(t, 202, s.do("DELETE", "/api/v1/jobs/1", "", "Origin", "http://127.0.0.1:9980", "Sec-Fetch-Site", "same-origin").Code)
	for _, host := range []string{"localhost", "localhost:1", "127.0.0.1", "[::1]:80", "[::1]"} {
		require.Equal(t, 200, s.do("GET", "/livez", "", "Host", host).Code, host)
	}
}

func TestRequestIDsGoThrough(t *testing.T) {
	s := newServer(t)
	require.Equal(t, "mine-1", s.do("GET", "/livez", "", "X-Request-Id", "mine-1").Header().Get("X-Request-Id"))
	for _, bad := range []string{"", "a b", "x\x01", strings.Repeat("x", 200), "ü"} {
		id := s.do("GET", "/livez", "", "X-Request-Id", bad).Header().Get("X-Request-Id")
		require.Len(t, id, 24)
	}
	s.do("GET", "/api/v1/hosts", "", "X-Request-Id", "logged")
	entry := s.logs.FilterField(zap.String("request_id", "logged")).All()
	require.Len(t, entry, 1)
	require.Equal(t, int64(200), entry[0].ContextMap()["status"])
}

func TestAPanicEndsOnlyItsRequest(t *testing.T) {
	s := newServer(t)
	s.fake.panics = true
	p := s.problem(s.do("GET", "/api/v1/jobs", ""), 500)
	require.NotContains(t, p.Detail, "boom")
	require.Equal(t, 1, s.logs.FilterMessage("a handler panicked").Len())
	s.fake.panics = false
	require.Equal(t, 200, s.do("GET", "/api/v1/jobs", "").Code)
}

func TestOnlyOwnersAndAdministratorsGetPrivateFieldsInEvents(t *testing.T) {
	event := jobEvent(1, "ann")
	event.JSON, event.Private = []byte(`"public"`), []byte(`"private"`)
	for person, expected := range map[*model.Person]string{
		{User: "ann", Role: model.Viewer}:    "private",
		{User: "bob", Role: model.Admin}:     "private",
		{User: "bob", Role: model.User}:      "public",
		{User: "nobody", Role: model.Viewer}: "public",
		{User: "ada", Role: model.User}:      "private",
	} {
		w := httptest.NewRecorder()
		access := `{"role": "operator"}`
		if person.User == "ada" {
			access = `{"role": "administrator"}`
		}
		rights, err := newServer(t).rights.parse(person, []byte(access))
		require.NoError(t, err)
		require.NoError(t, writeEvent(w, event, rights))
		require.Contains(t, w.Body.String(), `data: "`+expected+`"`, person)
	}
}

func TestEventsStreamAndResume(t *testing.T) {
	s := newServer(t)
	s.keepout = 20 * time.Millisecond
	web := httptest.NewServer(s.handler)
	defer web.Close()
	s.hub.Publish(model.Event{Kind: "job", Revision: 4, Job: &model.Job{ID: 1, Name: "a\nb"}})
	open := func(after string) (*bufio.Scanner, func()) {
		r, err := http.NewRequest("GET", web.URL+"/api/v1/events", nil)
		require.NoError(t, err)
		if after != "" {
			r.Header.Set("Last-Event-ID", after)
		}
		answer, err := web.Client().Do(r)
		require.NoError(t, err)
		require.Equal(t, "text/event-stream", answer.Header.Get("Content-Type"))
		return bufio.NewScanner(answer.Body), func() { answer.Body.Close() }
	}
	until := func(lines *bufio.Scanner, prefix string) string {
		for lines.Scan() {
			if strings.HasPrefix(lines.Text(), prefix) {
				return lines.Text()
			}
		}
		t.Fatalf("the stream ended before %q", prefix)
		return ""
	}
	lines, end := open("4")
	require.Equal(t, "id: 4", until(lines, "id:"))
	require.Equal(t, "event: job", until(lines, "event:"))
	require.Contains(t, until(lines, "data:"), `"name":"a\nb"`)
	s.hub.Publish(model.Event{Kind: "host_removed", Revision: 5, Name: "h"})
	require.Equal(t, "id: 5", until(lines, "id:"))
	until(lines, ": still here")
	end()
	require.Eventually(t, func() bool { return s.hub.Subscribers() == 0 }, 5*time.Second, time.Millisecond)

	gone := func(after string) {
		p := s.problem(s.do("GET", "/api/v1/events", "", "Last-Event-ID", after), 410)
		require.Equal(t, "E_XCE_STALE", p.Code)
		require.False(t, p.Retryable)
	}
	gone("3")
	gone("99")
	lines, end = open("")
	defer end()
	until(lines, ": stream")
	s.Shutdown()
	until(lines, "event: shutdown")
	until(lines, "retry: 1000")
	for lines.Scan() {
	}
	require.NoError(t, lines.Err(), "a stream ends cleanly at shutdown")
	s.problem(s.do("GET", "/api/v1/events", "", "Last-Event-ID", "x"), 400)
	require.Contains(t, s.do("GET", "/readyz", "").Body.String(), "shutting down")
}
