package api

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

const (
	reasonPolicyChanged = "policy_changed"
	maxPoolWrites       = 20 // per request, while the pool's status keeps changing
)

var poolKind = policyKind{kind: "pool", name: "name"}

// PoolSettings has the name of its schema, which is that of a pool with every field optional.
type PoolSettings struct {
	Name        string `json:"name"`
	Digest      string `json:"definition_digest"`
	ModifyIndex uint64 `json:"modify_index"`
}

type storedPool struct {
	PoolSettings
	Status map[string]json.RawMessage `json:"status"`
}

type poolHostInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
}

type drainPoolHostInput struct {
	Once
	Name   string `path:"name" maxLength:"255"`
	Reason string `query:"reason" maxLength:"1024" doc:"the reason, shown to users"`
}

type adoptHostInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
	Pool string `query:"pool" required:"true" maxLength:"64" doc:"a pool that has the host's name"`
}

func (s *Server) registerPools(api huma.API) {
	const one = "/api/v1/pools/{name}"
	op := func(id, method, path, summary string, need access) huma.Operation {
		return operation(id, method, path, summary, "pools", need, http.StatusOK)
	}
	settings := &huma.Schema{Type: huma.TypeObject, AdditionalProperties: false,
		Properties: maps.Clone(s.schemas["Pool"].Properties)}
	settings.Properties["status"] = &huma.Schema{Type: huma.TypeObject, Description: "ignored"}
	settings.PrecomputeMessages()
	api.OpenAPI().Components.Schemas.Map()[reflect.TypeFor[PoolSettings]().Name()] = settings

	all := op("list-pools", http.MethodGet, "/api/v1/pools", "List pools with their hosts", looks)
	huma.Register(api, shows(readable(all), listOf("pools", "Pool")), s.listPools)
	get := op("get-pool", http.MethodGet, one, "Get a pool with its hosts", looks)
	huma.Register(api, shows(readable(get), schemaOf("Pool")), s.getPool)

	const condition = " To avoid overwriting a concurrent change, send the definition_digest " +
		"that you last read; the request fails with 409 if the definition has changed since."
	put := op("put-pool", http.MethodPut, one, "Create or replace a pool", administers(model.RightPools))
	put.Description = "Omitted fields get their defaults." + condition
	huma.Register(api, put, s.writePool(http.MethodPut))
	patch := op("change-pool", http.MethodPatch, one, "Change a pool", administers(model.RightPools))
	patch.Description = "Each given field is replaced as a whole." + condition
	huma.Register(api, patch, s.writePool(http.MethodPatch))
	changes(s, api, op("remove-pool", http.MethodDelete, one, "Remove an empty pool", administers(model.RightPools)),
		func(in *removePolicyInput) write { return poolKind.remove(in.Name, object{}) })
	s.registerPoolHosts(api)
}

func (s *Server) registerPoolHosts(api huma.API) {
	op := func(action, summary, right string) huma.Operation {
		return operation(action+"-host", http.MethodPost, "/api/v1/hosts/{name}/"+action, summary,
			"pools", administers(right), http.StatusOK)
	}
	// Host names are reused, so a repeated request could affect another instance.
	control := func(host, action string, request object) write {
		request["host"] = host
		return write{"poolctrl", request, said{Name: host, Action: action}, true}
	}
	changes(s, api, op("stop", "Stop a pool's host when its jobs have ended", model.RightHosts),
		func(in *drainPoolHostInput) write {
			return control(in.Name, "stop", object{"action": "drain", "reason": in.Reason})
		})
	changes(s, api, op("notice", "Report that a host is about to go away", model.RightHosts),
		func(in *drainPoolHostInput) write {
			return control(in.Name, "notice", object{"action": "notice", "reason": in.Reason})
		})
	changes(s, api, op("adopt", "Hand a running host over to a pool", model.RightPools),
		func(in *adoptHostInput) write {
			return control(in.Name, "adopt", object{"action": "adopt", "pool": in.Pool})
		})
	changes(s, api, op("forget", "Remove a stopping host without its provider's confirmation", model.RightPools),
		func(in *poolHostInput) write { return control(in.Name, "forget", object{"action": "forget"}) })
}

// withoutTotals leaves out what grows with time alone. The rest decides the ETag.
func (p storedPool) withoutTotals() storedPool {
	p.Status = maps.Clone(p.Status)
	for _, name := range []string{"counted_time", "host_ms", "cost"} {
		delete(p.Status, name)
	}
	return p
}

func (s *Server) pollPools(
	ctx context.Context, in *Conditional, read func() (reading, error),
) (*answer, error) {
	out, err := poll(ctx, s, in, aboutHosts, read)
	if err == nil {
		out.CacheControl = noStore // a browser would keep the totals for as long as the ETag holds
	}
	return out, err
}

func (s *Server) listPools(ctx context.Context, in *listInput) (*answer, error) {
	return s.pollPools(ctx, &in.Conditional, func() (reading, error) {
		index := s.hub.Last()
		rows, err := list[storedPool](ctx, s, "poollist")
		var content []storedPool
		for _, row := range rows {
			content = append(content, row.seen.withoutTotals())
		}
		return reading{object{"pools": rows}, content, index}, err
	})
}

func (s *Server) getPool(ctx context.Context, in *nameInput) (*answer, error) {
	return s.pollPools(ctx, &in.Conditional, func() (reading, error) {
		index := s.hub.Last()
		pool, err := s.readPool(ctx, in.Name)
		return reading{pool, pool.seen.withoutTotals(), index}, err
	})
}

func (s *Server) readPool(ctx context.Context, name string) (passed[storedPool], error) {
	rows, err := list[storedPool](ctx, s, "poollist")
	if err != nil {
		return passed[storedPool]{}, problemOf(ctx, err, true)
	}
	for _, row := range rows {
		if row.seen.Name == name {
			return row, nil
		}
	}
	detail := "there is no pool " + name
	missing := newProblem(http.StatusNotFound, "E_XCE_NOENT", detail, requestID(ctx))
	return passed[storedPool]{}, missing.because(model.Reason{Code: "pool_not_defined",
		Arguments: map[string]string{"pool": name}, RetryClass: model.RetryNever})
}

type writePoolInput = putPolicyInput[PoolSettings]

// writePool returns the handler of PUT or PATCH.
func (s *Server) writePool(
	method string,
) func(context.Context, *writePoolInput) (*saidOutput, error) {
	return func(ctx context.Context, in *writePoolInput) (*saidOutput, error) {
		given := in.Body.seen
		switch {
		case given.Name != "" && given.Name != in.Name:
			return nil, problemOf(ctx, model.Invalid("name must match the pool's name in the path"), true)
		case given.ModifyIndex != 0 && given.Digest == "":
			return nil, problemOf(ctx, model.Invalid("a pool's modify_index also changes with its "+
				"status; send its definition_digest instead"), true)
		case method == http.MethodPut && given.Digest == "":
			return s.change(ctx, &in.Once, poolKind.put(in.Name, in.Body.with(object{})))
		}
		// What is written depends on what is read, so the controllers cannot recognize a repetition.
		request := method + " pool " + in.Name + " " + string(in.Body.raw)
		return once(ctx, &s.remembered, &in.Once, request, func() (*saidOutput, error) {
			return s.updatePool(ctx, in, method == http.MethodPatch)
		})
	}
}

// updatePool writes on the condition that the pool is as it has just been read. The controllers
// also refuse that if only the status has changed, so it then reads the pool again.
func (s *Server) updatePool(
	ctx context.Context, in *writePoolInput, merge bool,
) (*saidOutput, error) {
	for attempt := 1; ; attempt++ {
		stored, err := s.readPool(ctx, in.Name)
		if err != nil {
			return nil, err
		}
		if digest := in.Body.seen.Digest; digest != "" && digest != stored.seen.Digest {
			return nil, poolChanged(ctx, in.Name)
		}
		record := in.Body.with(object{"modify_index": stored.seen.ModifyIndex})
		if merge {
			record = stored.with(record)
		}
		delete(record, "status")
		w := poolKind.put(in.Name, record)
		if merge {
			w.said.Action = "change"
		}
		out, err := s.change(ctx, &Once{}, w)
		var refusal *Problem
		overtaken := errors.As(err, &refusal) && refusal.ReasonCode != nil &&
			*refusal.ReasonCode == reasonPolicyChanged
		if !overtaken || attempt == maxPoolWrites {
			return out, err
		}
	}
}

func poolChanged(ctx context.Context, name string) *Problem {
	detail := "the definition of pool " + name + " has changed since you read it"
	return newProblem(http.StatusConflict, "E_XCE_STALE", detail, requestID(ctx)).
		because(model.Reason{Code: reasonPolicyChanged, RetryClass: model.RetryLater,
			Arguments: map[string]string{"record": "pool " + name}})
}
