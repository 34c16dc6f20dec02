package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/samples"
)

type hostChangesInput struct {
	Name string `path:"name" maxLength:"255"`
}

type hostChangesOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         struct {
		Changes []samples.HostChange `json:"changes"`
	}
}

// registerRecords serves what this API server has recorded about hosts.
func (s *Server) registerRecords(api huma.API) {
	op := operation("list-host-changes", http.MethodGet, "/api/v1/hosts/{name}/changes", "List a host's last 20 outages, drains and faults", "hosts", looks, http.StatusOK)
	op.Description = "Each API server records the changes that occur while it runs."
	huma.Register(api, op, func(_ context.Context, in *hostChangesInput) (*hostChangesOutput, error) {
		out := &hostChangesOutput{CacheControl: noStore}
		out.Body.Changes = s.options.Samples.HostChanges(in.Name)
		return out, nil
	})
}
