package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type controllersOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         model.Controllers
}

func (s *Server) registerControllers(api huma.API) {
	op := operation("list-controllers", http.MethodGet, "/api/v1/cluster/controllers",
		"Ask each controller for its condition", "cluster", looks, http.StatusOK)
	op.Description = "This also answers while there is no primary."
	huma.Register(api, forMonitoring(op), func(ctx context.Context, _ *struct{}) (*controllersOutput, error) {
		controllers, err := s.backend.Controllers(ctx)
		if err != nil {
			return nil, problemOf(ctx, err, true)
		}
		return &controllersOutput{noStore, controllers}, nil
	})
}
