package api

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// HostWeight gives some hosts a weight.
type HostWeight struct {
	Hosts  string `json:"hosts" minLength:"1" maxLength:"262144" doc:"hosts that need not have joined, such as big[1-2]"`
	Weight uint32 `json:"weight" minimum:"1" doc:"jobs prefer hosts with a lower weight; the default is 1"`
}

type hostWeightInput struct {
	Once
	Body HostWeight
}

func (s *Server) registerHostWeights(api huma.API) {
	op := operation("weigh-hosts", http.MethodPatch, "/api/v1/host-weights", "Set the weight of hosts",
		"hosts", administers(model.RightConfiguration), http.StatusOK)
	changes(s, api, op, func(in *hostWeightInput) write {
		request := object{"hosts": in.Body.Hosts, "weight": in.Body.Weight}
		return write{"weightctrl", request, said{Action: "change"}, false}
	})
}
