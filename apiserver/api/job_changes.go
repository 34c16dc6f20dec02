package api

import (
	"context"
	"net/http"
	"reflect"

	"github.com/danielgtaylor/huma/v2"
)

// maxJobChanges limits concurrent changes of several jobs, because a requeue searches the history.
const maxJobChanges = 8

// JobsChange is also the request to libxce.
type JobsChange struct {
	Action string   `json:"action" enum:"kill,suspend,resume,hold,release,modify,requeue,requeue_hold"`
	IDs    []uint64 `json:"ids,omitempty" maxItems:"100000" doc:"jobs or single tasks"`
	Arrays []uint64 `json:"arrays,omitempty" maxItems:"2000" doc:"whole arrays"`
	Tags   []string `json:"tags,omitempty" maxItems:"32" doc:"the jobs that have all these tags, each KEY=VALUE or KEY"`
	User   string   `json:"user,omitempty" maxLength:"255" doc:"with tags: only this user's jobs"`
	States []string `json:"states,omitempty" doc:"of a requeue: select only jobs in these states"`
	Causes []string `json:"causes,omitempty" doc:"of a requeue: select only jobs that failed for these causes, such as memory or exit:3"`

	Downstream  *bool              `json:"downstream,omitempty" doc:"whether a requeue also repeats the jobs that depend on the selected ones; default true"`
	Changes     *passed[JobChange] `json:"changes,omitempty"`
	Args        *[]string          `json:"args,omitempty" doc:"of a requeue: new arguments of the script, or a new command"`
	Script      string             `json:"script,omitempty" maxLength:"1048576" doc:"of a requeue: a new script"`
	Env         map[string]string  `json:"env,omitempty" doc:"of a requeue: variables to set"`
	ArchivedEnv map[string]string  `json:"archived_env,omitempty" doc:"of a requeue: the environment of jobs whose own the history has deleted"`

	Precondition string `json:"precondition,omitempty" maxLength:"20" doc:"the digest from a dry run of this request. The change then fails with 409 if it would do something else"`
}

// ChangePreview describes libxce's answer, which is passed on as it is.
type ChangePreview struct {
	Effects     []JobEffect  `json:"effects" doc:"what would happen; jobs that are left out come first"`
	Omitted     uint64       `json:"omitted" doc:"number of further jobs that the list has no room for"`
	Digest      string       `json:"digest" doc:"the precondition for the real request"`
	Notices     []string     `json:"notices,omitempty" doc:"messages to show to the user"`
	NoticeCodes []noticeCode `json:"notice_codes,omitempty" doc:"the code of each notice, in the same order"`
}

// JobEffect is what a change would do to one job, or to similar tasks of one array.
type JobEffect struct {
	JobID      uint64            `json:"job_id" doc:"ID of the job, or of the first of the tasks"`
	Tasks      uint32            `json:"tasks" doc:"number of jobs or tasks"`
	Label      string            `json:"label" doc:"the jobs as the commands name them, such as 17 or 20[3-5]"`
	ArrayID    *uint64           `json:"array_id"`
	Name       string            `json:"name"`
	State      string            `json:"state" doc:"present state of the jobs"`
	Effect     string            `json:"effect" enum:"refused,unchanged,changed,cancelled,stopped,restarted,repeated,timed_out" doc:"cancelled: a waiting job ends; stopped: a running one does; restarted: a running job waits again; repeated: a finished one does; timed_out: the job has already used its new time limit"`
	Downstream bool              `json:"downstream" doc:"whether the jobs are included only because they depend on the selected ones"`
	Message    string            `json:"message" doc:"reason for a refusal, or a notice"`
	Code       *string           `json:"message_code"`
	Arguments  map[string]string `json:"message_arguments"`
}

type previewInput struct {
	Body passed[JobsChange]
}

type jobsChangeInput struct {
	Once
	Body passed[JobsChange]
}

func (s *Server) registerJobChanges(api huma.API) {
	searches := newTurns(maxJobChanges, maxJobChanges, scanPatience,
		"too many changes of jobs are in progress; try again")
	schemas := api.OpenAPI().Components.Schemas
	schemas.Schema(reflect.TypeFor[JobsChange](), true, "JobsChange")
	schema := schemas.Schema(reflect.TypeFor[ChangePreview](), true, "ChangePreview")
	dryRun := operation("dry-run-job-change", http.MethodPost, "/api/v1/job-changes/dry-run",
		"Get what a change of jobs would do", "jobs", changing, http.StatusOK)
	dryRun.MaxBodyBytes = s.options.BodyBytes
	huma.Register(api, shows(dryRun, schema), func(ctx context.Context, in *previewInput) (*plain, error) {
		return inTurn(ctx, searches, func(ctx context.Context) (*plain, error) {
			return s.pass(ctx, "jobchange_dryrun", in.Body)
		})
	})
	change := operation("change-jobs", http.MethodPost, "/api/v1/job-changes",
		"Change several jobs, or requeue jobs with those that depend on them", "jobs", changing, http.StatusAccepted)
	change.Description = "A requeue also covers archived jobs."
	change.MaxBodyBytes = s.options.BodyBytes
	huma.Register(api, change, func(ctx context.Context, in *jobsChangeInput) (*saidOutput, error) {
		return inTurn(ctx, searches, func(ctx context.Context) (*saidOutput, error) {
			return s.change(ctx, &in.Once, write{"jobchange", in.Body.with(object{}), said{Action: in.Body.seen.Action}, true})
		})
	})
}

// inTurn makes a call once it has a turn. libxce continues after the HTTP client has gone, so the
// call keeps its turn until then.
func inTurn[T any](ctx context.Context, of *turns, call func(context.Context) (*T, error)) (*T, error) {
	var out *T
	var failure error
	err := of.run(ctx, func() error {
		out, failure = call(context.WithoutCancel(ctx))
		return nil
	})
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	return out, failure
}
