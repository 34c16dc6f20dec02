package api

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"go.uber.org/zap"

	"xce.example/apiserver/model"
)

// audit runs after every request. It reports each denial that no controller has seen.
func (s *Server) audit(r *http.Request, status int) {
	denial := model.DenialOf(r.Context())
	person := cmp.Or(model.PersonOf(r.Context()), denial.Holder)
	if status != http.StatusForbidden || denial.ByController.Load() || person == nil {
		return
	}
	// The audit log marks where it cuts a text, which it does before this length.
	what := fmt.Sprintf("%.300s", r.Method+" "+r.URL.EscapedPath())
	why := fmt.Sprintf("the API server denied this request from %s, with the role %s", r.RemoteAddr, person.Role)
	ctx := model.WithPerson(context.WithoutCancel(r.Context()), person) // even if the client has left
	if _, err := s.backend.Ask(ctx, "auditdenial", object{"what": what, "why": why}); err != nil {
		s.log.Warn("cannot add a denial to the audit log", zap.Error(err), zap.String("request_id", requestID(ctx)))
	}
}
