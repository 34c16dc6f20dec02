package api

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

type progressInput struct {
	Once
	ID      uint64 `path:"id" minimum:"1"`
	Attempt uint32 `query:"attempt" required:"true" minimum:"1" maximum:"4294967295" doc:"attempt number from XCE_ATTEMPT; must be the job's current attempt"`
}

type checkpointInput struct {
	Once
	ID      uint64 `path:"id" minimum:"1"`
	Attempt uint32 `query:"attempt" required:"true" minimum:"1" maximum:"4294967295" doc:"attempt number from XCE_ATTEMPT; must be the job's current attempt"`
	Path    string `query:"path" required:"true" minLength:"1" maxLength:"4095" doc:"location of the checkpoint, passed to later attempts in XCE_CHECKPOINT"`
}

// registerCheckpoints adds the operations by which a job reports on itself.
func (s *Server) registerCheckpoints(api huma.API) {
	op := func(action, summary string) huma.Operation {
		return operation("job-"+action, http.MethodPost, "/api/v1/jobs/{id}/"+action, summary, "jobs", changing, http.StatusOK)
	}
	changes(s, api, op("checkpoint", "Record a running job's latest checkpoint"), func(in *checkpointInput) write {
		w := control(in.ID, "checkpoint", false)
		w.request["attempt"], w.request["checkpoint"] = in.Attempt, in.Path
		return w
	})
	changes(s, api, op("progress", "Reset a running job's progress timeout"), func(in *progressInput) write {
		w := control(in.ID, "progress", false)
		w.request["attempt"] = in.Attempt
		return w
	})
}
