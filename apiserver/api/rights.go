package api

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

const (
	// monitoringKey marks the operations that answer even if the caller's rights are unknown.
	monitoringKey      = "monitoring"
	monitoringPatience = time.Second
	// A stream ends after this number of consecutive failed lookups while there is a primary.
	maxFailedLookups = 3
	// For a call to a service or a stream of the tunnel.
	waitForRights      = time.Second // if older ones are known
	waitForFirstRights = 5 * time.Second
)

var (
	errRevoked = errors.New("the token was revoked: get a new one")
	errExpired = errors.New("the token has expired: get a new one")
)

func forMonitoring(op huma.Operation) huma.Operation {
	op.Metadata[monitoringKey] = true
	return op
}

// verify also refuses a token that is known to be revoked, before it can use up its user's limits.
func (s *Server) verify(token string) (*model.Person, error) {
	person, err := s.options.Verifier.Verify(token)
	if err != nil {
		return nil, err
	}
	if rights, fresh := s.rights.last(person); fresh && rights.Token == model.TokenRevoked {
		return nil, errRevoked
	}
	return person, nil
}

// withRights adds the rights of the context's person, or says why op cannot run without them.
func (s *Server) withRights(ctx context.Context, op *huma.Operation) (context.Context, *Problem) {
	person, isMonitoring := model.PersonOf(ctx), op.Metadata[monitoringKey] == true
	if person == nil || op.Metadata[accessKey] == anybody && !isMonitoring {
		return ctx, nil
	}
	if person.Trusted {
		rights, err := s.rights.parse(person, []byte("{}")) // nothing is hidden
		if err != nil {
			return ctx, problemOf(ctx, err, true)
		}
		return model.WithRights(ctx, rights), nil
	}
	waiting, isChange := ctx, op.Method != http.MethodGet
	if isMonitoring {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, monitoringPatience)
		defer cancel()
	}
	rights, err := s.rights.get(waiting, person, isChange)
	if err != nil && (isMonitoring || !isChange && !s.backend.Connection().Ready) {
		rights, _ = s.rights.last(person)
	}
	switch {
	case rights == nil && !isMonitoring, isBlocked(err):
		return ctx, problemOf(ctx, err, true)
	case rights != nil && rights.Token == model.TokenRevoked:
		return ctx, unauthorized(ctx, errRevoked.Error())
	}
	return model.WithRights(ctx, rights), nil
}

// lostAccess says why a person may start no call to a service and no stream of the tunnel, or nil.
func (s *Server) lostAccess(ctx context.Context, person *model.Person) *Problem {
	rights, err := s.recentRights(ctx, person)
	if rights == nil {
		return problemOf(ctx, err, true)
	}
	if rights.Token == model.TokenRevoked {
		return unauthorized(ctx, errRevoked.Error())
	}
	return nil
}

// recentRights renews an answer before it expires, so steady requests do not wait for the
// controllers. While these do not answer, their last answer holds.
func (s *Server) recentRights(ctx context.Context, person *model.Person) (*model.Rights, error) {
	last, age := s.rights.lastWithAge(person)
	if last == nil {
		ctx, cancel := context.WithTimeout(ctx, waitForFirstRights)
		defer cancel()
		rights, err := s.rights.get(ctx, person, true)
		if rights == nil && ctx.Err() != nil {
			err = model.NotReady("the controllers do not answer, so a new token cannot be checked",
				time.Second)
		}
		return rights, err
	}
	if age < s.rights.freshFor/2 {
		return last, nil
	}
	lookup := s.rights.renew(person)
	if age < s.rights.freshFor || !s.backend.Connection().Ready {
		return last, nil
	}
	select {
	case <-lookup.done:
		if lookup.err == nil || isBlocked(lookup.err) {
			return lookup.rights, lookup.err
		}
	case <-time.After(time.Until(lookup.began.Add(waitForRights))):
	}
	return last, nil
}

// rightsChange has either new rights, or the reason to end a request.
type rightsChange struct {
	rights  *model.Rights
	problem *Problem
}

// followRights reports when the person of a request that stays open may see more or less than
// before, and when their token is no longer valid. The caller must call stop.
func (s *Server) followRights(ctx context.Context) (changes <-chan rightsChange, stop func()) {
	if model.PersonOf(ctx).Trusted {
		return nil, func() {}
	}
	ctx, stop = context.WithCancel(ctx)
	out := make(chan rightsChange)
	go func() {
		for change := (rightsChange{rights: model.RightsOf(ctx)}); change.problem == nil; {
			if change = s.nextRights(ctx, change.rights); ctx.Err() != nil {
				return
			}
			select {
			case out <- change:
			case <-ctx.Done():
				return
			}
		}
	}()
	return out, stop
}

// nextRights waits for a change, or for the end of the context.
func (s *Server) nextRights(ctx context.Context, known *model.Rights) rightsChange {
	person := model.PersonOf(ctx)
	for failures := 0; ; {
		select {
		case <-time.After(s.rights.freshFor / 2):
		case <-ctx.Done():
			return rightsChange{}
		}
		if person.Token.HasExpired(time.Now()) {
			return rightsChange{problem: unauthorized(ctx, errExpired.Error())}
		}
		rights, err := s.rights.get(ctx, person, false)
		switch {
		case isBlocked(err):
			return rightsChange{problem: problemOf(ctx, err, true)}
		case err != nil && s.backend.Connection().Ready:
			if failures++; failures == maxFailedLookups {
				return rightsChange{problem: problemOf(ctx, err, true)}
			}
		case err != nil: // without a primary, there are no events and no changes of rights
		case rights.Token == model.TokenRevoked:
			return rightsChange{problem: unauthorized(ctx, errRevoked.Error())}
		case !rights.Filter.SeesSameAs(known.Filter):
			return rightsChange{rights: rights}
		default:
			failures = 0
		}
	}
}
