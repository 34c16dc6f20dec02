package api

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

// Submission is a job to be. libxce reads it; this server looks only at its owner and its script.
type Submission struct {
	User   string `json:"user"`
	Script string `json:"script"`
}

type submitInput struct {
	IdempotencyKey string `header:"Idempotency-Key" maxLength:"255" doc:"unique key that makes retries safe: repeating the request with this key does not create a duplicate job"`
	Directives     string `query:"directives" enum:"applied" doc:"set to 'applied' if you have already copied the script's #XCE or #SBATCH options into the request's fields. Otherwise a script with such lines is refused."`
	Body           passed[Submission]
}

type submitted struct {
	ID       uint64   `json:"id" doc:"ID of the job, or of the array"`
	ArrayID  *uint64  `json:"array_id"`
	Count    uint32   `json:"count" doc:"number of jobs created"`
	Existing bool     `json:"existing" doc:"true if an earlier request with this Idempotency-Key already created the job"`
	Notices  []string `json:"notices,omitempty" doc:"messages to show to the user, for example from the site's submit filter"`

	NoticeCodes []noticeCode `json:"notice_codes,omitempty" doc:"the code of each notice, in the same order"`
}

type submitOutput struct {
	Status   int
	Location string `header:"Location"`
	Body     submitted
}

func (s *Server) registerSubmit(api huma.API, op huma.Operation) {
	for _, own := range []string{"uid", "gid", "submit_key"} { // said by the token and the header
		delete(s.schemas["Submission"].Properties, own)
	}
	s.schemas["Submission"].PrecomputeMessages()
	op.MaxBodyBytes = s.options.BodyBytes
	op.Description = "With an Idempotency-Key, the request can be repeated without creating a " +
		"second job, even across restarts and failovers. A script with #XCE or #SBATCH lines " +
		"is refused without directives=applied. POST /api/v1/submissions/parse " +
		"turns them into fields."
	op.Responses["200"] = &huma.Response{Description: "an earlier request with this " +
		"Idempotency-Key already created the job", Content: map[string]*huma.MediaType{
		"application/json": {Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeOf(submitted{}), true, "Submitted")}}}
	huma.Register(api, op, s.submitJob)
	s.registerParse(api)
}

func (s *Server) submitJob(ctx context.Context, in *submitInput) (*submitOutput, error) {
	repeatable := in.IdempotencyKey != ""
	key, err := parseIdempotencyKey(in.IdempotencyKey)
	if err != nil {
		return nil, problemOf(ctx, err, false)
	}
	owner, err := ownerOf(ctx, in.Body.seen.User)
	if err != nil {
		return nil, problemOf(ctx, err, repeatable)
	}
	// One key is one job, also when xce submit --submit-key has it.
	own := object{"user": owner.Name, "uid": owner.UID, "gid": owner.GID, "submit_key": key}
	notices, err := s.convertScript(ctx, in.Body.seen.Script, in.Directives != "", own)
	if err != nil {
		return nil, problemOf(ctx, err, repeatable)
	}
	text, err := s.backend.Change(ctx, "jobsub", in.Body.with(own))
	out := &submitOutput{Status: http.StatusCreated}
	if err == nil {
		err = json.Unmarshal(text, &out.Body)
	}
	if err != nil {
		p := problemOf(ctx, err, repeatable)
		if e := (*model.Error)(nil); errors.As(err, &e) && e.Status == model.StatusDupJob && repeatable {
			p = newProblem(http.StatusUnprocessableEntity, e.Code,
				fmt.Sprintf("this Idempotency-Key was used for another request, which created job %d; use a new key for a new job", e.JobID), requestID(ctx)).because(e.Reason)
			p.JobID = e.JobID
		}
		if p.Status == http.StatusNotFound { // a queue or a job that the body names
			p.Status, p.Title = http.StatusBadRequest, http.StatusText(http.StatusBadRequest)
		}
		return nil, p
	}
	for i, one := range notices {
		out.Body.Notices = append(out.Body.Notices, one.text)
		out.Body.NoticeCodes = append(out.Body.NoticeCodes, noticeCode{&notices[i].code, one.arguments})
	}
	out.Location = "/api/v1/jobs/" + strconv.FormatUint(out.Body.ID, 10)
	if out.Body.Existing {
		out.Status = http.StatusOK
	}
	return out, nil
}

// ownerOf says whose job it is: the person's own, whom an administrator may choose. Users are looked up here, so that a name without a user id never
// becomes user id 0.
func ownerOf(ctx context.Context, user string) (outside.User, error) {
	person := model.PersonOf(ctx)
	if person == nil {
		return outside.User{}, &model.Error{Status: model.StatusAuth, Code: "E_XCE_AUTH", Message: "the caller is not authenticated", Outcome: model.NotApplied}
	}
	forbidden := func(format string, args ...any) error {
		return &model.Error{Status: model.StatusPerm, Code: "E_XCE_PERM", Outcome: model.NotApplied, Message: fmt.Sprintf(format, args...)}
	}
	late := func(err error, user string) error {
		return model.NotReady(fmt.Sprintf("%v: cannot look up the UID of %s; try again", err, user), time.Second)
	}
	if user == "" || user == person.User {
		if person.IDsLate {
			return outside.User{}, late(outside.ErrNoAnswer, person.User)
		}
		if !person.IDsKnown {
			return outside.User{}, forbidden("user %q does not exist on the API server's host, "+
				"so the token must contain xce_uid and xce_gid", person.User)
		}
		return outside.User{Name: person.User, UID: person.UID, GID: person.GID}, nil
	}
	if person.Role < model.Admin {
		return outside.User{}, forbidden("%s cannot submit jobs as %s: that needs an administrator's token, with the role admin", person.User, user)
	}
	found, err := outside.ThisHost.Find(user)
	switch {
	case errors.Is(err, outside.ErrNoAnswer):
		return found, late(err, user)
	case err != nil:
		return found, model.Invalid("user %q does not exist on the API server's host", user)
	}
	return found, nil
}
