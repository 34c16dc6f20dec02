package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"xce.example/apiserver/model"
	"xce.example/apiserver/services"
)

// Each service has a host name of its own, and so an origin of its own in a browser. A request with
// such a name never reaches the REST interface or the dashboard, and no other reaches a service.

const (
	maxServiceCallsEach = 1024        // in progress, of one user
	recheckCallEvery    = time.Second // whether its caller may still make it
)

// serviceCalls is the state of the requests to services.
type serviceCalls struct {
	inProgress shares

	mu       sync.Mutex
	verified map[string]*model.Person // by token, so that not every request pays for a signature
	since    time.Time                // verified is emptied each second
}

// withServices sends the requests for services to them, and all others to next.
func (s *Server) withServices(next http.Handler) http.Handler {
	gateway := s.options.Services
	if gateway == nil {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		label, isService := gateway.LabelIn(r.Host)
		if !isService {
			next.ServeHTTP(w, r)
		} else if p := s.callService(w, r, label); p != nil {
			p.write(basicChallenge{w})
		}
	})
}

// basicChallenge makes a browser ask for a token, as the password.
type basicChallenge struct{ http.ResponseWriter }

func (w basicChallenge) WriteHeader(status int) {
	if status == http.StatusUnauthorized {
		w.Header().Add("WWW-Authenticate", `Basic realm="any user name, and an XCE token as the password"`)
	}
	w.ResponseWriter.WriteHeader(status)
}

func (s *Server) callService(w http.ResponseWriter, r *http.Request, label string) *Problem {
	token, isAmbient := tokenOfCall(r)
	if (isAmbient || s.options.Verifier == nil) && isFromOtherOrigin(r) {
		return newProblem(http.StatusForbidden, "E_XCE_PERM", "a page from another origin cannot "+
			"call this service; enter its address directly", "")
	}
	person, p := s.serviceCaller(r.Context(), token)
	if p != nil {
		return p
	}
	if !s.serviceCalls.inProgress.take(person.User, maxServiceCallsEach) {
		return s.busy(r.Context(), "service_calls", fmt.Sprintf("you have reached your limit of %d "+
			"requests to services in progress", maxServiceCallsEach))
	}
	defer s.serviceCalls.inProgress.giveBack(person.User)
	service := s.options.Services.Find(r.Context(), label)
	if !mayCall(person, service) {
		return newProblem(http.StatusNotFound, "E_XCE_NOENT", "there is no such service that you "+
			"may call; its owner can name you with 'xce serve allow'", "")
	}

	ctx, end := context.WithCancel(r.Context())
	defer end()
	watch := time.AfterFunc(recheckCallEvery, func() {
		s.watchCall(ctx, token, service)
		end()
	})
	defer watch.Stop()
	if r.ContentLength != 0 { // an upload may take long, and go on while the answer comes
		control := http.NewResponseController(w)
		_, _ = control.SetReadDeadline(time.Time{}), control.EnableFullDuplex() // not every writer needs them
	}
	err := service.Serve(ctx, w, r, person.User)
	if unavailable := (*services.Unavailable)(nil); errors.As(err, &unavailable) {
		return problemOf(ctx, model.NotReady(err.Error(), time.Second), true)
	} else if err != nil {
		return newProblem(http.StatusBadGateway, "EIO", "the replica did not answer: "+err.Error(), "")
	}
	return nil
}

// A trusted person stands for everyone on a cluster without authentication.
func mayCall(person *model.Person, service *services.Service) bool {
	return service != nil && (service.Admits(person.User) || person.Trusted && service.Exists())
}

// watchCall returns when a request has ended, or must end because its caller may no longer make it.
func (s *Server) watchCall(ctx context.Context, token string, service *services.Service) {
	for {
		person, p := s.serviceCaller(ctx, token)
		if p == nil && !mayCall(person, service) ||
			p != nil && (p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden) {
			return
		}
		select {
		case <-time.After(recheckCallEvery):
		case <-ctx.Done():
			return
		}
	}
}

// tokenOfCall also says whether a browser may have added the token without being asked to.
func tokenOfCall(r *http.Request) (token string, isAmbient bool) {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token), false
	}
	_, token, _ = r.BasicAuth()
	return token, true
}

func isFromOtherOrigin(r *http.Request) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" {
		return site != "same-origin" && site != "none"
	}
	origin := r.Header.Get("Origin")
	from, err := url.Parse(origin)
	return origin != "" && (err != nil || from.Host != r.Host)
}

func (s *Server) serviceCaller(ctx context.Context, token string) (*model.Person, *Problem) {
	if s.options.Verifier == nil {
		if person := s.options.Anonymous; person != nil && person.Trusted {
			return person, nil
		}
		return nil, newProblem(http.StatusForbidden, "E_XCE_PERM", "this server cannot authenticate "+
			"the callers of a service, because it was started without --auth-key", "")
	}
	if token == "" {
		return nil, unauthorized(ctx, "a service requires a token: send the header Authorization: Bearer TOKEN")
	}
	person, err := s.serviceCalls.verify(s.options.Verifier, token)
	if err != nil {
		return nil, unauthorized(ctx, err.Error())
	}
	if person.Role < model.User {
		return nil, newProblem(http.StatusForbidden, "E_XCE_PERM", "a viewer token cannot call a service", "")
	}
	return person, s.lostAccess(ctx, person)
}

func (c *serviceCalls) verify(verifier Verifier, token string) (*model.Person, error) {
	c.mu.Lock()
	if time.Since(c.since) > time.Second || len(c.verified) >= maxCachedTokens {
		c.verified, c.since = map[string]*model.Person{}, time.Now()
	}
	person := c.verified[token]
	c.mu.Unlock()
	if person != nil {
		return person, nil
	}
	person, err := verifier.Verify(token)
	if err == nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.verified[token] = person
	}
	return person, err
}
