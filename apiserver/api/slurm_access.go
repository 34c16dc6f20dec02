package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

// slurmRefusal is why the server refuses a request to Slurm's REST API.
type slurmRefusal struct {
	status int
	text   string
}

type slurmRefusalKey struct{}

// authenticateSlurm gives the request its person, or else a refusal for slurmCaller to return.
func (s *Server) authenticateSlurm(r *http.Request) *http.Request {
	person, refusal := s.tokenHolder(r)
	if name := r.Header.Get("X-SLURM-USER-NAME"); refusal == nil && name != "" && name != person.User {
		model.DenialOf(r.Context()).Holder = person
		person, refusal = s.actFor(person, name)
	}
	if refusal != nil {
		return r.WithContext(context.WithValue(r.Context(), slurmRefusalKey{}, refusal))
	}
	return r.WithContext(model.WithPerson(r.Context(), person))
}

func slurmCaller(r *http.Request) (*model.Person, *slurmRefusal) {
	if person := model.PersonOf(r.Context()); person != nil {
		return person, nil
	}
	if refusal, ok := r.Context().Value(slurmRefusalKey{}).(*slurmRefusal); ok {
		return nil, refusal
	}
	return nil, noSlurmToken
}

var noSlurmToken = &slurmRefusal{http.StatusUnauthorized, "Authentication failure: send the header X-SLURM-USER-TOKEN with a token from 'scontrol token'"}

func (s *Server) tokenHolder(r *http.Request) (*model.Person, *slurmRefusal) {
	if s.options.Verifier == nil && s.options.Anonymous != nil {
		return s.options.Anonymous, nil
	}
	token := r.Header.Get("X-SLURM-USER-TOKEN")
	if scheme, bearer, _ := strings.Cut(r.Header.Get("Authorization"), " "); token == "" && strings.EqualFold(scheme, "Bearer") {
		token = strings.TrimSpace(bearer)
	}
	if token == "" || s.options.Verifier == nil {
		return nil, noSlurmToken
	}
	person, err := s.verify(token)
	if err != nil {
		return nil, &slurmRefusal{http.StatusNetworkAuthenticationRequired, err.Error()}
	}
	return person, nil
}

// checkSlurmToken refuses a revoked token. With a portal, that is the portal's.
func (s *Server) checkSlurmToken(r *http.Request) *slurmRefusal {
	ctx := r.Context()
	holder := cmp.Or(model.DenialOf(ctx).Holder, model.PersonOf(ctx))
	if holder == nil || holder.Token.ID == "" {
		return nil
	}
	var rights *model.Rights
	var err error
	s.repeatSlurm(ctx, func() bool {
		rights, err = s.rights.get(ctx, holder, r.Method != http.MethodGet)
		var e *model.Error
		return errors.As(err, &e) && e.Unreachable()
	})
	var e *model.Error
	switch {
	case errors.As(err, &e) && e.Status == model.StatusBusy:
		return &slurmRefusal{http.StatusServiceUnavailable, err.Error()}
	case isBlocked(err):
		return &slurmRefusal{http.StatusForbidden, err.Error()}
	case err != nil:
		return &slurmRefusal{http.StatusBadGateway, err.Error()}
	case rights.Token == model.TokenRevoked:
		return &slurmRefusal{http.StatusNetworkAuthenticationRequired, errRevoked.Error()}
	}
	return nil
}

// actFor returns the user whom a portal names. The user has no role in the cluster, and no more
// rights than the portal's token.
func (s *Server) actFor(portal *model.Person, name string) (*model.Person, *slurmRefusal) {
	forbidden := func(format string, args ...any) (*model.Person, *slurmRefusal) {
		return nil, &slurmRefusal{http.StatusForbidden, fmt.Sprintf(format, args...)}
	}
	if !slices.Contains(s.options.Portals, portal.User) {
		return forbidden("%s may not act for other users; an administrator can allow that with auth.portals", portal.User)
	}
	if !isToken(name, 63) {
		return forbidden("X-SLURM-USER-NAME must be a user name of 1 to 63 visible ASCII characters")
	}
	user, err := s.options.Users.Find(name)
	switch {
	case errors.Is(err, outside.ErrNoAnswer):
		return nil, &slurmRefusal{http.StatusServiceUnavailable, err.Error()}
	case err != nil:
		return forbidden("user %q does not exist on the API server's host", name)
	case user.UID == 0 || user.GID == 0 || user.Name == "root":
		return forbidden("a portal cannot act for root, or for UID or GID 0")
	}
	return &model.Person{User: user.Name, Role: min(portal.Role, model.User), UID: user.UID, GID: user.GID, IDsKnown: true,
		Portal: portal.User, PortalToken: portal.Token}, nil
}
