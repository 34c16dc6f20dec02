package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
	"xce.example/apiserver/samples"
)

// Cluster is the state of the controllers as the primary sees it.
type Cluster struct {
	LeaderID *uint64 `json:"leader_id"`
}

// plain is an answer that nothing is remembered of.
type plain struct {
	CacheControl string `header:"Cache-Control"`
	Body         any
}

type limitsInput struct {
	User string `query:"user" maxLength:"63" doc:"user to get the limits for (default: the caller). Administrators can specify another user, or * to list all users."`
}

// LimitsChange has the name of its schema.
type LimitsChange struct{}

type changeLimitsInput struct {
	Once
	User string `query:"user" maxLength:"63" doc:"user to change the limits for. Use * to change the cluster-wide limits. If omitted, the default per-user limits are changed."`
	Body passed[LimitsChange]
}

type resetLimitsInput struct {
	Once
	User string `query:"user" maxLength:"63" doc:"user to reset the limits for. Use * to reset the cluster-wide limits. If omitted, the default per-user limits are reset."`
}

type samplesInput struct {
	Since string `query:"since" maxLength:"40" default:"24h" doc:"start of the period, as an RFC 3339 time or an age such as 24h; samples are kept for 31 days" example:"24h"`
	Most  int    `query:"limit" minimum:"1" maximum:"5000" default:"300" doc:"approximate maximum number of samples to return. If the period has more, neighboring samples are averaged."`
}

type samplesOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         struct {
		Samples []samples.Sample `json:"samples"`
	}
}

type estimatesInput struct {
	ID uint64 `path:"id" minimum:"1"`
}

type estimatesOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         struct {
		Estimates []samples.Estimate `json:"estimates"`
	}
}

type transferInput struct {
	Once
	To uint64 `query:"to" doc:"ID of the controller to make primary, or 0 to choose automatically"`
}

type addMemberInput struct {
	Once
	Body struct {
		ID   uint64 `json:"id" minimum:"1"`
		Host string `json:"host" minLength:"1" maxLength:"255" doc:"host name or IP address of the new controller"`
		Port uint16 `json:"port" minimum:"1" maximum:"65535"`
	}
}

type memberInput struct {
	Once
	ID uint64 `path:"id" minimum:"1"`
}

type replaceMemberInput struct {
	Once
	ID   uint64 `path:"id" minimum:"1"`
	Host string `query:"host" maxLength:"255" doc:"new host name or IP address of the controller"`
	Port uint16 `query:"port" maximum:"65535"`
}

type transferred struct {
	LeaderID *uint64 `json:"leader_id" doc:"ID of the primary; null if it is not known yet"`
}

type transferOutput struct{ Body transferred }

func (s *Server) registerCluster(api huma.API) {
	op := func(id, method, path, summary string, need access) huma.Operation {
		return operation(id, method, path, summary, "cluster", need, http.StatusOK)
	}
	cluster := s.schemas["Cluster"]
	cluster.Properties["connection"] = api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[model.Connection](), true, "Connection")
	cluster.PrecomputeMessages()
	huma.Register(api, shows(op("get-cluster", http.MethodGet, "/api/v1/cluster", "List the controllers "+
		"with their roles and replication lag", looks), schemaOf("Cluster")),
		func(ctx context.Context, _ *struct{}) (*plain, error) {
			status, err := s.cluster(ctx)
			if err != nil {
				return nil, problemOf(ctx, err, true)
			}
			return &plain{noStore, status.with(object{"connection": s.backend.Connection()})}, nil
		})
	over := op("list-samples", http.MethodGet, "/api/v1/cluster/samples", "Get cluster "+
		"statistics over time: job counts, resource usage and failovers", looks)
	over.Description = "Sampled once per minute by this API server."
	huma.Register(api, over, s.listSamples)
	s.registerControllers(api)
	s.registerPlan(api)
	s.registerWhy(api)
	huma.Register(api, shows(op("list-users", http.MethodGet, "/api/v1/users", "List job counts and CPU time per user", looks), listOf("users", "User")),
		func(ctx context.Context, _ *struct{}) (*plain, error) { return s.pass(ctx, "userlist", nil) })
	huma.Register(api, op("transfer-primary", http.MethodPost, "/api/v1/cluster/transfer", "Transfer the primary role without interrupting clients", administers(model.RightControllers)), s.transfer)
	s.registerMembers(api, op)
}

func (s *Server) pass(ctx context.Context, operation string, request any) (*plain, error) {
	body, err := s.backend.Ask(ctx, operation, request)
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	return &plain{noStore, body}, nil
}

func (s *Server) cluster(ctx context.Context) (status passed[Cluster], err error) {
	text, err := s.backend.Ask(ctx, "clusterstatus", nil)
	if err != nil {
		return status, err
	}
	return status, json.Unmarshal(text, &status)
}

func (s *Server) registerLimits(api huma.API) {
	op := func(id, method, summary string, need access) huma.Operation {
		return operation(id, method, "/api/v1/limits", summary, "limits", need, http.StatusOK)
	}
	huma.Register(api, shows(op("list-limits", http.MethodGet, "Get per-user and cluster-wide limits, with current usage", looks),
		listOf("limits", "LimitUse")), func(ctx context.Context, in *limitsInput) (*plain, error) {
		return s.pass(ctx, "limitlist", object{"user": in.User})
	})
	changes(s, api, op("change-limits", http.MethodPatch, "Change limits", administers(model.RightPolicies)), func(in *changeLimitsInput) write {
		return write{"limitctrl", in.Body.with(object{"user": in.User}), said{Name: in.User, Action: "change"}, false}
	})
	changes(s, api, op("reset-limits", http.MethodDelete, "Reset limits to their defaults", administers(model.RightPolicies)), func(in *resetLimitsInput) write {
		return write{"limitctrl", object{"user": in.User, "reset": true}, said{Name: in.User, Action: "reset"}, false}
	})
}

func (s *Server) transfer(ctx context.Context, in *transferInput) (*transferOutput, error) {
	return once(ctx, &s.remembered, &in.Once, fmt.Sprint("transfer ", in.To), func() (*transferOutput, error) {
		if _, err := s.backend.Change(ctx, "memberctrl", object{"action": "transfer", "id": in.To}); err != nil {
			return nil, problemOf(ctx, err, in.To != 0) // else a second one would hand it on, even with a key
		}
		status, _ := s.cluster(ctx) //nolint:errcheck // who it is now is only news
		return &transferOutput{transferred{status.seen.LeaderID}}, nil
	})
}

const memberWords = " A success response means that the change is complete. If the change " +
	"takes too long, the server returns status 429 and the change continues in the background. " +
	"The server also returns 429 if another membership change is in progress. " +
	"In both cases, you can safely retry."

// registerMembers has changes of the controllers: see docs/admin/controllers.md for what to do before and after.
func (s *Server) registerMembers(api huma.API, op func(id, method, path, summary string, need access) huma.Operation) {
	control := func(ctx context.Context, key *Once, action string, id uint64, host string, port uint16) (*saidOutput, error) {
		if (host == "") != (port == 0) {
			return nil, problemOf(ctx, model.Invalid("set both host and port, or neither"), true)
		}
		return once(ctx, &s.remembered, key, fmt.Sprint(action, " ", id, " ", host, " ", port), func() (*saidOutput, error) {
			if _, err := s.backend.Change(ctx, "memberctrl", object{"action": action, "id": id, "host": host, "port": port}); err != nil {
				if e := (*model.Error)(nil); errors.As(err, &e) && e.Status == model.StatusBusy {
					// On these routes 429 means that the change is still in progress.
					running := &model.Error{Status: e.Status, Code: e.Code, Message: e.Message, Reason: e.Reason}
					running.Reason.RetryClass = model.RetryLater
					err = running
				}
				return nil, problemOf(ctx, err, true)
			}
			return &saidOutput{said{ID: id, Action: action}}, nil
		})
	}
	add := op("add-controller", http.MethodPost, "/api/v1/cluster/members", "Add a controller that was started with --join", administers(model.RightControllers))
	add.Description = "The change is complete when the controller has caught up and can vote." + memberWords
	huma.Register(api, add, func(ctx context.Context, in *addMemberInput) (*saidOutput, error) {
		return control(ctx, &in.Once, "add", in.Body.ID, in.Body.Host, in.Body.Port)
	})
	remove := op("remove-controller", http.MethodDelete, "/api/v1/cluster/members/{id}", "Remove a controller", administers(model.RightControllers))
	remove.Description = "If the controller is the primary, another controller takes over first." + memberWords
	huma.Register(api, remove, func(ctx context.Context, in *memberInput) (*saidOutput, error) {
		return control(ctx, &in.Once, "remove", in.ID, "", 0)
	})
	replace := op("replace-controller", http.MethodPost, "/api/v1/cluster/members/{id}/replace", "Replace a controller whose disk was lost", administers(model.RightControllers))
	replace.Description = "Start the controller with an empty data directory first." + memberWords
	huma.Register(api, replace, func(ctx context.Context, in *replaceMemberInput) (*saidOutput, error) {
		return control(ctx, &in.Once, "replace", in.ID, in.Host, in.Port)
	})
}
