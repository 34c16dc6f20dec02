package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/coder/websocket"

	"xce.example/apiserver/model"
	"xce.example/apiserver/tunnel"
)

// registerTunnel leaves the route out of the description, because only xce_tunnel can use it.
func (s *Server) registerTunnel(mux *http.ServeMux) {
	op := operation("tunnel", http.MethodGet, tunnel.Path, "", "", changing, 0)
	mux.HandleFunc(op.Method+" "+op.Path, func(w http.ResponseWriter, r *http.Request) {
		ctx, problem := s.admit(r.Context(), &op, r.URL.Query())
		if problem == nil {
			problem = s.refusalOfTunnel(ctx)
		}
		if problem != nil {
			problem.write(w)
			return
		}
		if socket, err := websocket.Accept(w, r, nil); err == nil { // else it has answered
			s.serveTunnel(ctx, socket)
		}
	})
}

func (s *Server) refusalOfTunnel(ctx context.Context) *Problem {
	var detail string
	switch person := model.PersonOf(ctx); {
	case s.options.Tunnel == nil:
		detail = "this server has no tunnel, which requires tokens and a cluster with TLS"
	case s.goingDown():
		return problemOf(ctx, model.NotReady("the apiserver is shutting down", 0), true)
	case person.IDsLate:
		return problemOf(ctx, model.NotReady("cannot look up the UID of "+person.User, 0), true)
	case !person.IDsKnown:
		detail = fmt.Sprintf("user %q does not exist on the API server's host, so the token must "+
			"contain xce_uid and xce_gid", person.User)
	case person.UID == 0 || person.User == "root":
		detail = "root cannot log in from outside the cluster; use your own user"
	default:
		return nil
	}
	return newProblem(http.StatusForbidden, "E_XCE_PERM", detail, requestID(ctx))
}

// serveTunnel ends with the user's access. The client learns the reason when it connects again.
func (s *Server) serveTunnel(ctx context.Context, socket *websocket.Conn) {
	defer func() { _ = socket.CloseNow() }()
	changes, stop := s.followRights(ctx)
	defer stop()
	ctx, end := context.WithCancel(ctx)
	defer end()
	go func() {
		defer end()
		for change := (rightsChange{}); change.problem == nil; {
			select {
			case change = <-changes:
			case <-s.ended:
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	person := model.PersonOf(ctx)
	s.options.Tunnel.Serve(ctx, websocket.NetConn(ctx, socket, websocket.MessageBinary), person,
		func() bool { return s.lostAccess(ctx, person) == nil })
}
