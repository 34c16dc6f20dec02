package api

import (
	"context"
	"net/http"
	"reflect"
	"time"

	"github.com/danielgtaylor/huma/v2"
)

// Outlook describes libxce's answer, which is passed on as it is.
type Outlook struct {
	JobID       *uint64      `json:"job_id" doc:"null for a job that is not submitted"`
	State       string       `json:"state"`
	Queue       string       `json:"queue"`
	Position    *uint64      `json:"position" doc:"place in line in its queue, from 1; null if it is not eligible, or too far behind"`
	Start       *time.Time   `json:"estimated_start_time" doc:"null if it is not known"`
	Hosts       []string     `json:"hosts" doc:"on which it is expected to start"`
	Obstacles   []Obstacle   `json:"obstacles" doc:"each rule that is in its way"`
	Suggestions []Suggestion `json:"suggestions" doc:"for each option, the smallest change that would start it sooner"`
	AllTried    bool         `json:"all_changes_tried" doc:"false if there was no time to try every option"`

	Notices     []string     `json:"notices,omitempty" doc:"of a dry run: messages to show to the user, such as likely mistakes"`
	NoticeCodes []noticeCode `json:"notice_codes,omitempty" doc:"the code of each notice, in the same order"`
}

// Obstacle is one rule that keeps a job waiting.
type Obstacle struct {
	Why       string            `json:"why" doc:"as in a job"`
	Reason    string            `json:"reason"`
	Code      *string           `json:"reason_code"`
	Arguments map[string]string `json:"reason_arguments"`
}

// Suggestion is a change of one option of a job.
type Suggestion struct {
	Option string    `json:"option" doc:"of xce submit, such as --time"`
	Value  string    `json:"value" doc:"such as 2h"`
	Start  time.Time `json:"estimated_start_time" doc:"with this change"`
}

type whyInput struct {
	ID uint64 `path:"id" minimum:"1"`
}

type dryRunInput struct {
	Body passed[Submission]
}

func (s *Server) registerWhy(api huma.API) {
	const noScheduler = "The status is 429 while no scheduler is connected."
	schema := api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[Outlook](), true, "Outlook")
	why := operation("get-job-why", http.MethodGet, "/api/v1/jobs/{id}/why",
		"Get why a job waits, and what would start it sooner", "jobs", looks, http.StatusOK)
	why.Description = noScheduler
	huma.Register(api, shows(why, schema), func(ctx context.Context, in *whyInput) (*plain, error) {
		return s.pass(ctx, "why", object{"id": in.ID})
	})
	dryRun := operation("dry-run-submission", http.MethodPost, "/api/v1/submissions/dry-run",
		"Get when a job would start, without submitting it", "jobs", changing, http.StatusOK)
	dryRun.Description = "The body is that of POST /api/v1/jobs. " + noScheduler
	dryRun.MaxBodyBytes = s.options.BodyBytes
	huma.Register(api, shows(dryRun, schema), s.dryRun)
}

func (s *Server) dryRun(ctx context.Context, in *dryRunInput) (*plain, error) {
	owner, err := ownerOf(ctx, in.Body.seen.User)
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	own := object{"user": owner.Name, "uid": owner.UID, "gid": owner.GID}
	return s.pass(ctx, "dryrun", in.Body.with(own))
}
