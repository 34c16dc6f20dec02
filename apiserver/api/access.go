package api

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"golang.org/x/time/rate"

	"xce.example/apiserver/model"
	"xce.example/apiserver/tunnel"
)

// Verifier says whose a bearer token is. Its errors are for the sender.
type Verifier interface {
	Verify(token string) (*model.Person, error)
}

// access is what an operation asks of a person; it is in the operation's metadata.
type access struct {
	open  bool       // it needs no token
	role  model.Role // of the token
	right string     // with which the role user is enough; "": none
}

var (
	anybody  = access{open: true}
	looks    = access{role: model.Viewer}
	changing = access{role: model.User}
)

// administers needs an admin token, or a right that the user has in the cluster.
func administers(right string) access { return access{role: model.Admin, right: right} }

const accessKey = "access"

// authenticate gives the request its person, or says what is wrong with its token. Without a verifier everybody is the anonymous person.
func (s *Server) authenticate(r *http.Request) (*http.Request, *Problem) {
	header := r.Header.Get("Authorization")
	if s.options.Verifier == nil {
		if s.options.Anonymous == nil {
			return r, nil
		}
		return r.WithContext(model.WithPerson(r.Context(), s.options.Anonymous)), nil
	}
	if header == "" {
		return r, nil
	}
	scheme, token, _ := strings.Cut(header, " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return r, unauthorized(r.Context(), "the Authorization header must be 'Bearer TOKEN'")
	}
	person, err := s.verify(strings.TrimSpace(token))
	if err != nil {
		return r, unauthorized(r.Context(), err.Error())
	}
	return r.WithContext(model.WithPerson(r.Context(), person)), nil
}

func unauthorized(ctx context.Context, detail string) *Problem {
	return newProblem(http.StatusUnauthorized, "E_XCE_AUTH", detail, requestID(ctx))
}

// admit adds the person's rights to the context, or says why they may not ask for op in this way.
func (s *Server) admit(ctx context.Context, op *huma.Operation, query url.Values) (context.Context, *Problem) {
	ctx, p := s.withRights(ctx, op)
	if p == nil {
		p = s.lacks(ctx, op.Metadata[accessKey].(access))
	}
	if p == nil {
		p = unknownKeys(ctx, op, query)
	}
	return ctx, p
}

// lacks says why ctx's person does not have that access, or nil.
func (s *Server) lacks(ctx context.Context, need access) *Problem {
	if need == anybody {
		return nil
	}
	person := model.PersonOf(ctx)
	if person == nil {
		return unauthorized(ctx, "this server requires a token: send the header Authorization: Bearer TOKEN")
	}
	if person.Role >= need.role || person.Role == model.User && model.RightsOf(ctx).HasForOthers(need.right) {
		return nil
	}
	detail := fmt.Sprintf("this operation requires the role %s; %s has the role %s", need.role, person.User, person.Role)
	if need.right != "" && person.Role == model.User {
		detail = fmt.Sprintf("this operation requires the right %q, which %s does not have; "+
			"'xce role rights' shows the roles that have it", need.right, person.User)
	}
	if s.options.Verifier == nil {
		detail = "this server is read-only because the cluster requires authentication and the " +
			"server was started without --auth-key"
	}
	return newProblem(http.StatusForbidden, "E_XCE_PERM", detail, requestID(ctx))
}

// unknownKeys refuses query parameters that the operation does not have, and repeated ones: both are mistakes that would go unnoticed.
func unknownKeys(ctx context.Context, op *huma.Operation, query url.Values) *Problem {
	var known, wrong []string
	for _, parameter := range op.Parameters {
		if parameter.In == "query" {
			known = append(known, parameter.Name)
		}
	}
	for name, values := range query {
		switch {
		case !slices.Contains(known, name):
			wrong = append(wrong, fmt.Sprintf("unknown query parameter %q", name))
		case len(values) > 1:
			wrong = append(wrong, fmt.Sprintf("the query parameter %q is given %d times", name, len(values)))
		}
	}
	if len(wrong) == 0 {
		return nil
	}
	slices.Sort(wrong)
	slices.Sort(known)
	here := "this route takes no query parameters"
	if len(known) > 0 {
		here = "this route takes " + strings.Join(known, ", ")
	}
	return newProblem(http.StatusBadRequest, "E_XCE_INVALID", strings.Join(wrong[:min(len(wrong), 5)], "; ")+"; "+here, requestID(ctx))
}

// guard is huma's middleware: before parameters and bodies are looked at.
func (s *Server) guard(ctx huma.Context, next func(huma.Context)) {
	u := ctx.URL()
	admitted, p := s.admit(ctx.Context(), ctx.Operation(), u.Query())
	if p != nil {
		_, w := humago.Unwrap(ctx)
		p.write(w)
		return
	}
	next(huma.WithContext(ctx, admitted))
}

// raw registers a handler that huma does not run, with the same guard, and describes it all the same.
func (s *Server) raw(api huma.API, mux *http.ServeMux, op huma.Operation, handler http.HandlerFunc) {
	described := op
	problem := api.OpenAPI().Components.Schemas.Schema(reflect.TypeOf(Problem{}), true, "Problem")
	for _, status := range op.Errors {
		if code := strconv.Itoa(status); described.Responses[code] == nil {
			described.Responses[code] = &huma.Response{Description: http.StatusText(status),
				Content: map[string]*huma.MediaType{"application/problem+json": {Schema: problem}}}
		}
	}
	api.OpenAPI().AddOperation(&described)
	mux.HandleFunc(op.Method+" "+op.Path, func(w http.ResponseWriter, r *http.Request) {
		admitted, p := s.admit(r.Context(), &described, r.URL.Query())
		if p != nil {
			p.write(w)
			return
		}
		handler(w, r.WithContext(admitted))
	})
}

// ---- limits -------------------------------------------------------------------------------------

const maxCallers = 8192

// limiter keeps how fast each caller asks.
type limiter struct {
	mu      sync.Mutex
	callers map[string]*caller
	rate    rate.Limit
	burst   int
}

type caller struct {
	tokens *rate.Limiter
	seen   time.Time
}

func newLimiter(perSecond float64, burst int) *limiter {
	if perSecond <= 0 {
		return nil
	}
	return &limiter{callers: map[string]*caller{}, rate: rate.Limit(perSecond), burst: burst}
}

// allow says whether a caller may ask now.
func (l *limiter) allow(name string, now time.Time) bool {
	if l == nil {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	c := l.callers[name]
	if c == nil {
		if len(l.callers) >= maxCallers {
			l.forget(now)
		}
		c = &caller{tokens: rate.NewLimiter(l.rate, l.burst)}
		l.callers[name] = c
	}
	c.seen = now
	return c.tokens.AllowN(now, 1)
}

// forget drops who has not asked for a minute, or everybody when that is not enough.
func (l *limiter) forget(now time.Time) {
	for name, c := range l.callers {
		if now.Sub(c.seen) > time.Minute {
			delete(l.callers, name)
		}
	}
	if len(l.callers) >= maxCallers {
		clear(l.callers)
	}
}

func callerOf(r *http.Request) string {
	if person := model.PersonOf(r.Context()); person != nil && !person.Trusted {
		return "user " + person.User
	}
	if host, _, err := net.SplitHostPort(r.RemoteAddr); err == nil {
		return host
	}
	return r.RemoteAddr
}

// shares counts what each caller has of something.
type shares struct {
	mu   sync.Mutex
	each map[string]int
}

// take one more, unless the caller has that many.
func (s *shares) take(name string, most int) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.each[name] >= most {
		return false
	}
	if s.each == nil {
		s.each = map[string]int{}
	}
	s.each[name]++
	return true
}

func (s *shares) giveBack(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.each[name]--; s.each[name] == 0 {
		delete(s.each, name)
	}
}

func staysOpen(r *http.Request) bool {
	return r.URL.Path == eventsPath || r.URL.Path == tunnel.Path || r.URL.Query().Has("wait")
}

// enter takes a place for a request, or says why there is none. Requests that wait for changes have places of their own. The places of the
// health checks are free.
func (s *Server) enter(r *http.Request) (leave func(), p *Problem) {
	switch r.URL.Path {
	case "/livez", "/readyz", "/metrics":
		return func() {}, nil
	}
	ctx, caller := r.Context(), callerOf(r)
	if !s.limiter.allow(caller, time.Now()) {
		return nil, s.busy(ctx, "rate", fmt.Sprintf("rate limit of %v requests per second exceeded; try "+
			"again later", s.options.Rate))
	}
	if !staysOpen(r) {
		if !s.places.take(caller, 1) {
			return nil, s.busy(ctx, "concurrent", fmt.Sprintf("you have used your share of the server's %d "+
				"requests in progress (limits.concurrent); send fewer at once", s.places.total))
		}
		return func() { s.places.giveBack(caller, 1) }, nil
	}
	if !s.waiting.take(caller, s.options.WaitingEach) {
		return nil, s.busy(ctx, "waiting_each", fmt.Sprintf("you have reached your limit of %d open event streams "+
			"and long polls (limits.waiting_each); close some and try again", s.options.WaitingEach))
	}
	select {
	case s.waiters <- struct{}{}:
		return func() { <-s.waiters; s.waiting.giveBack(caller) }, nil
	default:
		s.waiting.giveBack(caller)
		return nil, s.busy(ctx, "waiting", fmt.Sprintf("the server has reached its limit of %d open event streams and long polls", cap(s.waiters)))
	}
}

// busy counts a refusal by the limit of this name.
func (s *Server) busy(ctx context.Context, limit, detail string) *Problem {
	s.metrics.refused.WithLabelValues(limit).Inc()
	p := newProblem(http.StatusTooManyRequests, "E_XCE_BUSY", detail, requestID(ctx))
	p.Retryable, p.retryAfter = true, time.Second
	return p
}
