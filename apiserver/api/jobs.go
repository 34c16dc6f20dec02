package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type listJobsInput struct {
	Conditional
	Selection
	ID        []uint64 `query:"id" maxItems:"500" doc:"only the jobs with these IDs, such as 7,8"`
	State     []string `query:"state" doc:"only jobs in these states, such as PENDING,RUNNING; 'active' selects all unfinished jobs and 'ended' all finished jobs" example:"PENDING,RUNNING"`
	User      string   `query:"user" maxLength:"255"`
	Queue     string   `query:"queue" maxLength:"255"`
	Host      string   `query:"host" maxLength:"255" doc:"only jobs allocated to this host"`
	Name      string   `query:"name" maxLength:"1024"`
	NamePart  string   `query:"name_contains" maxLength:"1024" doc:"only jobs whose name contains this text, in any case"`
	Account   string   `query:"account" maxLength:"255" doc:"only jobs charged to this account"`
	Tags      []string `query:"tag,explode" maxItems:"32" doc:"only jobs with this tag, as KEY=VALUE or KEY, including archived ones; may be repeated"`
	From      string   `query:"submitted_since" maxLength:"40" doc:"only jobs submitted at or after this time, given like ended_since" example:"2026-01-31"`
	Before    string   `query:"submitted_until" maxLength:"40" doc:"only jobs submitted before this time"`
	ArrayID   uint64   `query:"array_id" doc:"only tasks of this array"`
	StepOf    uint64   `query:"step_of" doc:"only the steps of this job"`
	Steps     string   `query:"steps" enum:"all,none,only" doc:"'all' (the default) lists jobs and their steps, 'none' omits the steps, and 'only' lists just the steps"`
	Since     string   `query:"ended_since" maxLength:"40" doc:"only jobs that ended at or after this time, given as an RFC 3339 time, a date in UTC or an age such as 24h or 7d" example:"24h"`
	Until     string   `query:"ended_until" maxLength:"40" doc:"only jobs that ended before this time"`
	Sort      string   `query:"sort" enum:"id,submit_time,start_time,end_time,name,user,queue,state,priority,cpus" default:"id" doc:"field to sort by. Sorting by id is fastest. When sorting by start_time or end_time, jobs that have no such time yet come last."`
	Order     string   `query:"order" enum:"asc,desc" default:"asc"`
	Limit     uint32   `query:"limit" minimum:"1" maximum:"1000" default:"100"`
	PageToken string   `query:"page_token" maxLength:"4096" doc:"next_page_token of the previous page, with the same filter, sort and order; tokens do not expire"`
}

// jobQuery is the request of joblist and jobhist.
type jobQuery struct {
	IDs        []uint64 `json:"ids,omitempty"`
	States     []string `json:"states,omitempty"`
	User       string   `json:"user,omitempty"`
	Queue      string   `json:"queue,omitempty"`
	Host       string   `json:"host,omitempty"`
	Name       string   `json:"name,omitempty"`
	NamePart   string   `json:"name_contains,omitempty"`
	Account    string   `json:"account,omitempty"`
	Tags       []string `json:"tags,omitempty"`
	From       string   `json:"submitted_since_time,omitempty"`
	Before     string   `json:"submitted_until_time,omitempty"`
	ArrayID    uint64   `json:"array_id,omitempty"`
	Steps      string   `json:"steps,omitempty"`
	StepsOf    []uint64 `json:"steps_of,omitempty"`
	Since      string   `json:"since_time,omitempty"`
	Until      string   `json:"until_time,omitempty"`
	AfterID    uint64   `json:"after_id,omitempty"`
	Limit      uint32   `json:"limit,omitempty"`
	Descending bool     `json:"descending,omitempty"`
	Sort       string   `json:"sort,omitempty"` // by another key than the id
	PageToken  string   `json:"page_token,omitempty"`

	operation string
}

type jobList struct {
	Jobs          []jobRow   `json:"jobs,omitzero" required:"true"`
	Total         uint64     `json:"total" doc:"lower bound of the number of matching jobs. Archived jobs count only if they were read for this page, and with combined filters the server examines only 5000 jobs. For an exact count, read all pages."`
	NextPageToken *string    `json:"next_page_token" doc:"page_token for the next page; null on the last page"`
	DeletedUntil  *time.Time `json:"deleted_until,omitempty" doc:"present if the history has deleted jobs that may match: the time at which the last of them ended"`
	// Last, so that the ETag can cover all that is before it.
	Revision uint64 `json:"revision" doc:"revision of the cluster state that this page shows"`
}

type jobInput struct {
	Conditional
	Awaited
	Selection
	ID uint64 `path:"id" minimum:"1"`
}

type arrayInput struct {
	Conditional
	Awaited
	ID uint64 `path:"id" minimum:"1"`
}

type killInput struct {
	Once
	ID     uint64 `path:"id" minimum:"1"`
	Signal uint32 `query:"signal" maximum:"64" doc:"number of the signal to send; 0 sends SIGTERM, then SIGKILL"`
	To     string `query:"to" enum:"all,script,steps" default:"all" doc:"which of the job's processes get the signal: all of them, only the batch script, or only the job steps"`
	Array  bool   `query:"array" doc:"treat id as an array ID, and apply the action to all tasks of the array"`
}

type actionInput struct {
	Once
	ID     uint64 `path:"id" minimum:"1"`
	Action string `path:"action" enum:"kill,suspend,resume,hold,release,requeue,requeue_hold"`
	Array  bool   `query:"array" doc:"treat id as an array ID, and apply the action to all tasks of the array"`
}

type killArrayInput struct {
	Once
	ID     uint64 `path:"id" minimum:"1"`
	Signal uint32 `query:"signal" maximum:"64" doc:"number of the signal to send; 0 sends SIGTERM, then SIGKILL"`
	To     string `query:"to" enum:"all,script,steps" default:"all" doc:"which of the job's processes get the signal: all of them, only the batch script, or only the job steps"`
}

type arrayActionInput struct {
	Once
	ID     uint64 `path:"id" minimum:"1"`
	Action string `path:"action" enum:"kill,suspend,resume,hold,release,requeue,requeue_hold"`
}

// JobChange has the name of its schema, as have others below.
type JobChange struct{}

type changeInput struct {
	Once
	ID   uint64 `path:"id" minimum:"1"`
	Body passed[JobChange]
}

type outputInput struct {
	ID     uint64 `path:"id" minimum:"1"`
	Stream string `query:"stream" enum:"stdout,stderr,samples" default:"stdout" doc:"stream to read. The 'samples' stream records the job's resource usage on its first host. Its columns are time_ms, cpu_ms, memory_kb and gpu_percent (-1 if unknown)."`
	Offset uint64 `query:"offset"`
	Limit  uint32 `query:"limit" minimum:"1" maximum:"1048576" default:"65536" doc:"maximum number of bytes to return"`
}

type outputOutput struct {
	ContentType  string `header:"Content-Type"`
	CacheControl string `header:"Cache-Control"`
	NextOffset   string `header:"X-Next-Offset" doc:"offset for the next request"`
	EOF          string `header:"X-End-Of-Output" doc:"true if the job has ended and there is no more output"`
	Body         []byte
}

const noStore = "no-store"

func (s *Server) registerJobs(api huma.API) {
	op := func(id, method, path, summary string, need access, status int) huma.Operation {
		return operation(id, method, path, summary, "jobs", need, status)
	}
	rows := api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[jobList](), true, "JobList")
	oneJob := s.describeSelection(api.OpenAPI().Components.Schemas, rows)
	huma.Register(api, shows(readable(op("list-jobs", http.MethodGet, "/api/v1/jobs", "List jobs", looks, http.StatusOK)), rows),
		func(ctx context.Context, in *listJobsInput) (*answer, error) { return s.list(ctx, in, "joblist") })
	past := readable(op("list-history", http.MethodGet, "/api/v1/history", "List finished jobs", looks, http.StatusOK))
	past.Description = "Includes archived jobs, which /api/v1/jobs no longer lists."
	huma.Register(api, shows(past, rows), func(ctx context.Context, in *listJobsInput) (*answer, error) { return s.list(ctx, in, "jobhist") })
	s.registerSubmit(api, op("submit-job", http.MethodPost, "/api/v1/jobs", "Submit a job or an array", changing, http.StatusCreated))
	get := readable(op("get-job", http.MethodGet, "/api/v1/jobs/{id}", "Get a job", looks, http.StatusOK))
	get.Description = "If id is an array ID, this operation applies only to the array's first " +
		"task. For the whole array, use /api/v1/arrays/{id}."
	huma.Register(api, shows(get, oneJob),
		func(ctx context.Context, in *jobInput) (*answer, error) {
			about := func(event *model.Event) bool { return event.Concerns(in.ID) }
			if err := s.checkFields(in.Fields); err != nil {
				return nil, problemOf(ctx, err, true)
			}
			return pollUntil(ctx, s, &in.Conditional, in.Awaited, in.Fields, about, s.ask(ctx, "jobinfo", object{"id": in.ID}))
		})
	kill := op("kill-job", http.MethodDelete, "/api/v1/jobs/{id}", "Kill a job", changing, http.StatusAccepted)
	kill.Description = "Returns without waiting. The job's state changes once its processes " +
		"have stopped. To kill a whole array, set array=true; otherwise only its first task is killed."
	changes(s, api, kill, func(in *killInput) write { return control(in.ID, "kill", in.Array).signal(in.Signal, in.To) })
	changes(s, api, op("modify-job", http.MethodPatch, "/api/v1/jobs/{id}", "Change a job that has not ended", changing, http.StatusAccepted),
		func(in *changeInput) write { return modify(in, false) })
	changes(s, api, op("control-job", http.MethodPost, "/api/v1/jobs/{id}/{action}", "Kill, suspend, resume, hold, release or requeue a job",
		changing, http.StatusAccepted), func(in *actionInput) write { return control(in.ID, in.Action, in.Array) })
	output := op("get-job-output", http.MethodGet, "/api/v1/jobs/{id}/output", "Read a job's output", looks, http.StatusOK)
	output.Responses["200"] = &huma.Response{Description: "the raw bytes, starting at offset", Content: map[string]*huma.MediaType{
		"text/plain": {Schema: &huma.Schema{Type: huma.TypeString}}}}
	huma.Register(api, output, s.jobOutput)
	huma.Register(api, op("list-estimates", http.MethodGet, "/api/v1/jobs/{id}/estimates", "List the start time estimates made so far for a pending job", looks, http.StatusOK),
		s.listEstimates)
}

// registerArrays has arrays as one thing. Their tasks are jobs.
func (s *Server) registerArrays(api huma.API) {
	op := func(id, method, path, summary string, need access, status int) huma.Operation {
		return operation(id, method, path, summary, "arrays", need, status)
	}
	huma.Register(api, shows(readable(op("get-array", http.MethodGet, "/api/v1/arrays/{id}", "Get a summary of an array", looks, http.StatusOK)),
		schemaOf("Array")), func(ctx context.Context, in *arrayInput) (*answer, error) {
		about := func(event *model.Event) bool { return event.Job != nil && event.Job.ArrayID == in.ID }
		read := s.ask(ctx, "arrayinfo", object{"id": in.ID})
		return pollUntil(ctx, s, &in.Conditional, in.Awaited, nil, about, func() (reading, error) {
			got, err := read()
			if e := (*model.Error)(nil); errors.As(err, &e) && e.Status == model.StatusNoEnt {
				e.Message += fmt.Sprintf("; for a single job, use /api/v1/jobs/%d", in.ID)
			}
			return got, err
		})
	})
	changes(s, api, op("kill-array", http.MethodDelete, "/api/v1/arrays/{id}", "Kill all tasks of an array", changing, http.StatusAccepted),
		func(in *killArrayInput) write { return control(in.ID, "kill", true).signal(in.Signal, in.To) })
	changes(s, api, op("modify-array", http.MethodPatch, "/api/v1/arrays/{id}", "Change all "+
		"unfinished tasks of an array", changing, http.StatusAccepted),
		func(in *changeInput) write { return modify(in, true) })
	changes(s, api, op("control-array", http.MethodPost, "/api/v1/arrays/{id}/{action}", "Kill, suspend, resume, hold, release or requeue all tasks of an array",
		changing, http.StatusAccepted), func(in *arrayActionInput) write { return control(in.ID, in.Action, true) })
}

func control(id uint64, action string, wholeArray bool) write {
	return write{"jobctrl", object{"ids": []uint64{id}, "action": action, "whole_array": wholeArray}, said{ID: id, Action: action},
		strings.HasPrefix(action, "requeue")} // a second one would stop what the first one started
}

func (w write) signal(number uint32, to string) write {
	w.request["signal"], w.request["signal_to"] = number, to
	return w
}

func modify(in *changeInput, wholeArray bool) write {
	return write{"jobmodify", in.Body.with(object{"ids": []uint64{in.ID}, "whole_array": wholeArray}), said{ID: in.ID, Action: "modify"}, false}
}

func (s *Server) list(ctx context.Context, in *listJobsInput, operation string) (*answer, error) {
	query := jobQuery{IDs: in.ID, States: in.State, User: in.User, Queue: in.Queue, Host: in.Host, Name: in.Name, ArrayID: in.ArrayID, Limit: in.Limit,
		Descending: in.Order == "desc", Steps: in.Steps, NamePart: in.NamePart, Account: in.Account, Tags: in.Tags, operation: operation}
	if in.StepOf != 0 {
		query.StepsOf = []uint64{in.StepOf}
	}
	var errs [4]error
	query.Since, errs[0] = s.momentOf("ended_since", in.Since)
	query.Until, errs[1] = s.momentOf("ended_until", in.Until)
	query.From, errs[2] = s.momentOf("submitted_since", in.From)
	query.Before, errs[3] = s.momentOf("submitted_until", in.Before)
	if err := errors.Join(errs[:]...); err != nil {
		return nil, problemOf(ctx, err, true)
	}
	if err := s.checkFields(in.Fields); err != nil {
		return nil, problemOf(ctx, err, true)
	}
	page := s.pageByID
	if in.Sort != "id" {
		page = s.pageSorted
	}
	about := func(event *model.Event) bool {
		if event.Kind != "job_removed" && event.Job == nil || len(in.ID) > 0 && !slices.ContainsFunc(in.ID, event.Concerns) {
			return false
		}
		return event.Job == nil || (in.User == "" || event.Job.User == in.User) && (in.ArrayID == 0 || event.Job.ArrayID == in.ArrayID)
	}
	return poll(ctx, s, &in.Conditional, about, func() (reading, error) {
		body, err := page(ctx, in, query)
		if err != nil {
			return reading{}, err
		}
		return body.reading(in.Fields)
	})
}

// jobPage is the answer to a jobQuery.
type jobPage struct {
	Jobs        []jobRow `json:"jobs"`
	Total       uint64   `json:"total"`
	Revision    uint64   `json:"revision"`
	NextAfterID uint64   `json:"next_after_id"`   // by id; 0: the last page
	NextToken   *string  `json:"next_page_token"` // by another key; nil: the last page
	DeletedMs   int64    `json:"deleted_until_ms"`
}

// deletedUntil is nil unless the history has deleted jobs that may belong on the page.
func (p jobPage) deletedUntil() *time.Time {
	if p.DeletedMs == 0 {
		return nil
	}
	until := time.UnixMilli(p.DeletedMs).UTC()
	return &until
}

func (s *Server) jobs(ctx context.Context, query jobQuery) (page jobPage, err error) {
	text, err := s.backend.Ask(ctx, query.operation, query)
	if err != nil {
		return page, err
	}
	return parseJobPage(text)
}

// pageByID takes the page as the controllers have it: their order is by id.
func (s *Server) pageByID(ctx context.Context, in *listJobsInput, query jobQuery) (jobList, error) {
	if in.PageToken != "" {
		after, found := strings.CutPrefix(in.PageToken, in.Order+"-")
		id, err := strconv.ParseUint(after, 10, 64)
		if !found || err != nil {
			return jobList{}, badToken(in.PageToken)
		}
		query.AfterID = id
	}
	page, err := s.jobs(ctx, query)
	body := jobList{Jobs: page.Jobs, Total: page.Total, Revision: page.Revision, DeletedUntil: page.deletedUntil()}
	if page.NextAfterID != 0 {
		after := page.NextAfterID
		// Tasks that the last row stood for, and that have rows of their own by then, are not told again.
		var last model.Job
		if n := len(page.Jobs); n > 0 && !query.Descending && json.Unmarshal(page.Jobs[n-1], &last) == nil && last.ID == after {
			after += uint64(max(1, last.Tasks)) - 1
		}
		token := fmt.Sprintf("%s-%d", in.Order, after)
		body.NextPageToken = &token
	}
	return body, err
}

// pageSorted takes a page by another key than the id. For that libxce looks at every job that matches, so only a few may ask at once; that their HTTP
// client has gone ends no such look, and makes no room for the next one.
func (s *Server) pageSorted(ctx context.Context, in *listJobsInput, query jobQuery) (jobList, error) {
	query.Sort, query.PageToken = in.Sort, in.PageToken
	var list jobList
	err := s.scans.run(ctx, func() error {
		page, err := s.jobs(context.WithoutCancel(ctx), query)
		list = jobList{page.Jobs, page.Total, page.NextToken, page.deletedUntil(), page.Revision}
		return err
	})
	return list, err
}

func badToken(token string) error {
	return model.Invalid("page_token %.40q does not belong to this listing; use "+
		"next_page_token from the previous page", token)
}

func (s *Server) jobOutput(ctx context.Context, in *outputInput) (*outputOutput, error) {
	text, err := s.backend.Ask(ctx, "joblog", object{"id": in.ID, "stream": in.Stream, "offset": in.Offset, "limit": in.Limit})
	chunk := struct {
		Data   []byte // Base64 in JSON
		Offset uint64
		EOF    bool
	}{Data: []byte{}}
	if err == nil {
		err = json.Unmarshal(text, &chunk)
	}
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	return &outputOutput{ContentType: "text/plain; charset=utf-8", CacheControl: noStore, NextOffset: strconv.FormatUint(chunk.Offset+uint64(len(chunk.Data)), 10),
		EOF: strconv.FormatBool(chunk.EOF), Body: chunk.Data}, nil
}
