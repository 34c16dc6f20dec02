package api

import (
	"context"
	"encoding/json"
	"net/http"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

const topologyKind = "topology"

// TopologySettings has the name of its schema.
type TopologySettings struct{}

type putTopologyInput struct {
	Once
	Body passed[TopologySettings]
}

type clearTopologyInput struct {
	Once
}

func (s *Server) registerTopology(api huma.API) {
	op := func(id, method, summary string, need access) huma.Operation {
		return operation(id, method, "/api/v1/topology", summary, "hosts", need, http.StatusOK)
	}
	settings := s.settings(policyKind{kind: topologyKind, schema: "Topology"})
	api.OpenAPI().Components.Schemas.Map()[reflect.TypeFor[TopologySettings]().Name()] = settings

	about := func(event *model.Event) bool { return strings.HasPrefix(event.Kind, "policy") }
	get := op("get-topology", http.MethodGet, "Get the stored topology", looks)
	get.Description = "The lists are empty if no topology is stored. A host's worker can override " +
		"its rack, so read a host's location from the host."
	huma.Register(api, shows(readable(get), schemaOf("Topology")),
		func(ctx context.Context, in *listInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, about, func() (reading, error) { return s.topology(ctx) })
		})
	changes(s, api, op("put-topology", http.MethodPut, "Replace the topology", administers(model.RightPolicies)),
		func(in *putTopologyInput) write {
			return write{"policyctrl", in.Body.with(object{"kind": topologyKind}), said{Action: "put"}, false}
		})
	changes(s, api, op("clear-topology", http.MethodDelete, "Remove the topology", administers(model.RightPolicies)),
		func(*clearTopologyInput) write {
			return write{"policyctrl", object{"kind": topologyKind, "remove": true}, said{Action: "remove"}, true}
		})
}

func (s *Server) topology(ctx context.Context) (reading, error) {
	type policy struct {
		Kind string `json:"kind"`
	}
	index := s.hub.Last()
	rows, err := list[policy](ctx, s, "policylist")
	for _, row := range rows {
		if row.seen.Kind == topologyKind {
			return reading{row, row, index}, err
		}
	}
	none := json.RawMessage(`{"kind":"topology","racks":[],"block_sizes":[],"modify_index":0}`)
	return reading{none, none, index}, err
}
