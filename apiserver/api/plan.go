package api

import (
	"context"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// Plan describes libxce's answer, which is passed on as it is.
type Plan struct {
	Starts []PlannedStart `json:"starts" doc:"in the order in which the scheduler planned them"`
	More   bool           `json:"more" doc:"whether starts were left out because the plan exceeds 900 KiB"`
}

// PlannedStart is where and when a waiting job is expected to run.
type PlannedStart struct {
	JobID uint64    `json:"job_id" doc:"a pending job, or one task of an array"`
	Start time.Time `json:"start_time"`
	End   time.Time `json:"end_time" doc:"by its time limit, or else by its user's past run times"`
	Hosts []string  `json:"hosts"`
}

func (s *Server) registerPlan(api huma.API) {
	op := operation("get-plan", http.MethodGet, "/api/v1/plan",
		"Get the hosts and times at which the first pending jobs are expected to run",
		"cluster", looks, http.StatusOK)
	op.Description = "The plan is an estimate, and reserves nothing. It covers up to 500 jobs, " +
		"and fewer in a cluster of more than 600 hosts. Later jobs have only an " +
		"estimated_start_time. The status is 429 while no scheduler is connected."
	schema := api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Plan](), true, "Plan")
	huma.Register(api, shows(op, schema), func(ctx context.Context, _ *struct{}) (*plain, error) {
		return s.pass(ctx, "plan", nil)
	})
}
