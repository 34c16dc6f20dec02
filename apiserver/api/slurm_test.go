package api

import (
	"context"
	"os/user"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
	"xce.example/apiserver/outside"
)

// fakeSlurm records the calls, and answers each with the next of its replies, or with the last.
type fakeSlurm struct {
	replies  []any // model.SlurmAnswer or error
	requests []model.SlurmRequest
	persons  []model.Person
}

func (f *fakeSlurm) Slurm(ctx context.Context, request model.SlurmRequest) (model.SlurmAnswer, error) {
	reply := f.replies[min(len(f.requests), len(f.replies)-1)]
	f.requests, f.persons = append(f.requests, request), append(f.persons, *model.PersonOf(ctx))
	if err, failed := reply.(error); failed {
		return model.SlurmAnswer{}, err
	}
	return reply.(model.SlurmAnswer), nil
}

func (*fakeSlurm) SlurmOffline(request model.SlurmRequest) model.SlurmAnswer {
	return model.SlurmAnswer{Status: request.RefusalStatus, Text: []byte(request.Refusal)}
}

func slurmPart(text, cursor string) model.SlurmAnswer {
	return model.SlurmAnswer{Status: 200, IsJSON: true, Text: []byte(text), Cursor: cursor}
}

func withSlurm(t *testing.T, replies ...any) (*server, *fakeSlurm) {
	ids := map[string]string{"bob": "1001", "root": "0", "toor": "0"}
	users := outside.NewUsers(func(name string) (*user.User, error) {
		if id, known := ids[name]; known {
			return &user.User{Username: name, Uid: id, Gid: "100"}, nil
		}
		return nil, user.UnknownUserError(name)
	})
	f := &fakeSlurm{replies: replies}
	return newServerWith(t, Options{Slurm: f, Users: users, Portals: []string{"web", "board"}, BodyBytes: 2000, Verifier: tokens{
		"viewer": {User: "vic", Role: model.Viewer},
		"user":   {User: "ann", Role: model.User, UID: 1000, GID: 100, IDsKnown: true},
		"no-ids": {User: "xen", Role: model.User},
		"admin":  {User: "adm", Role: model.Admin, UID: 5, GID: 5, IDsKnown: true},
		"portal": {User: "web", Role: model.Admin, UID: 6, GID: 6, IDsKnown: true},
		"board":  {User: "board", Role: model.Viewer},
	}}), f
}

const slurmJobs, slurmSubmit = "/slurm/v0.0.42/jobs", "/slurm/v0.0.42/job/submit"

func TestSlurmRequestsHaveTheRightsOfTheirUser(t *testing.T) {
	for _, c := range []struct {
		token, name string
		get, post   int
	}{
		{"", "", 401, 401},
		{"", "bob", 401, 401},
		{"wrong", "", 511, 511},
		{"viewer", "", 200, 403},
		{"no-ids", "", 200, 403},
		{"user", "", 200, 200},
		{"user", "ann", 200, 200},
		{"user", "bob", 403, 403},
		{"admin", "bob", 403, 403},
		{"portal", "bob", 200, 200},
		{"portal", "root", 403, 403},
		{"portal", "toor", 403, 403},
		{"portal", "stranger", 403, 403},
		{"board", "bob", 200, 403},
	} {
		s, f := withSlurm(t, slurmPart("{}", ""))
		headers := []string{"X-SLURM-USER-TOKEN", c.token, "X-SLURM-USER-NAME", c.name}
		require.Equal(t, c.get, s.do("GET", slurmJobs, "", headers...).Code, c)
		require.Equal(t, c.get == 200, len(f.requests) == 1, c)
		require.Equal(t, c.post, s.do("POST", slurmSubmit, "{}", headers...).Code, c)
		require.Equal(t, c.post == 200, len(f.requests) == 2, c)
	}
}

func TestAPortalActsAsAnOrdinaryUserAndOnlyInSlurmsAPI(t *testing.T) {
	s, f := withSlurm(t, slurmPart("{}", ""))
	headers := append(bearer("portal"), "X-SLURM-USER-NAME", "bob")
	s.do("POST", slurmSubmit, "{}", headers...)
	require.Equal(t, model.Person{User: "bob", Role: model.User, UID: 1001, GID: 100, IDsKnown: true, Portal: "web"}, f.persons[0])
	require.Equal(t, "bob", f.requests[0].User)
	require.Equal(t, "web", s.logs.FilterMessage("request").All()[0].ContextMap()["portal"])
	require.Contains(t, s.do("GET", "/api/v1/whoami", "", headers...).Body.String(), `"web"`)
}

func TestOnlyASubmissionNeedsTheCallersUID(t *testing.T) {
	for path, status := range map[string]int{"job/1": 200, "node/n1": 200, "job/submit/": 403, "job%2F%2Fsubmit": 403} {
		s, _ := withSlurm(t, slurmPart("{}", ""))
		require.Equal(t, status, s.do("POST", "/slurm/v0.0.42/"+path, "{}", bearer("no-ids")...).Code, path)
	}
}

func TestAnEmptyFilterOfJobsToCancelIsNotDropped(t *testing.T) {
	s, f := withSlurm(t, slurmPart("{}", ""))
	s.do("DELETE", "/slurm/v0.0.42/jobs/", `{"jobs": [], "qos": null, "user_name": "ann"}`, bearer("user")...)
	require.Equal(t, map[string]string{"jobs": "", "qos": "", "user_name": "ann"}, f.requests[0].Query)
}

func TestSlurmParametersInABodyAreUsedOrRefused(t *testing.T) {
	const form, object = "application/x-www-form-urlencoded", "application/json"
	type values = map[string]string
	for _, c := range []struct {
		query, kind, body string
		status            int
		want              values
	}{
		{"", object, `{"a": "x,y", "b": ["u", 1798733121], "c": false, "d": null, "e": []}`, 200, values{"a": "x,y", "b": "u,1798733121", "c": "false"}},
		{"", form, ` {"a": "x"}`, 200, values{"a": "x"}},
		{"", form + "; charset=utf-8", "a=x&a=y+z\n", 200, values{"a": "x,y z"}},
		{"?a=x", object, "{}", 200, values{"a": "x"}},
		{"?a=x", object, "[]", 200, values{"a": "x"}},
		{"?a=x", object, `{"b": "y"}`, 400, nil},
		{"", object, `{"a": {"b": 1}}`, 400, nil},
		{"", object, `{"a": [["b"]]}`, 400, nil},
		{"", object, `{"a": ["x,y"]}`, 400, nil},
		{"", object, `{} {"a": 1}`, 400, nil},
		{"", object, "a=x", 400, nil},
		{"", form, "a: x", 400, nil},
		{"", form, "a=%", 400, nil},
		{"", form, "a=" + strings.Repeat("x", 2000), 413, nil},
	} {
		for _, method := range []string{"GET", "DELETE"} {
			s, f := withSlurm(t, slurmPart("{}", ""))
			headers := append(bearer("user"), "Content-Type", c.kind)
			require.Equal(t, c.status, s.do(method, "/slurm/v0.0.42/job/1"+c.query, c.body, headers...).Code, c)
			if c.want == nil {
				require.Empty(t, f.requests, c)
			} else {
				require.Equal(t, c.want, f.requests[0].Query, c)
			}
		}
	}
}

func TestASlurmSubmissionIsRepeatedUnderOneKey(t *testing.T) {
	lost := &model.Error{Status: model.StatusOutcomeUnknown, Outcome: model.Maybe}
	s, f := withSlurm(t, lost, model.SlurmAnswer{Status: 503}, slurmPart("{}", ""))
	require.Equal(t, 200, s.do("POST", slurmSubmit, "{}", bearer("user")...).Code)
	require.NotEmpty(t, f.requests[0].Key)
	require.Equal(t, f.requests[0].Key, f.requests[2].Key)
	require.True(t, f.requests[2].InDoubt)
	s.do("POST", slurmSubmit, "{}", bearer("user")...)
	require.NotEqual(t, f.requests[0].Key, f.requests[3].Key)
	require.Equal(t, 413, s.do("POST", slurmSubmit, strings.Repeat(" ", 2001), bearer("user")...).Code)
}

func TestALongOutageSaysWhetherASlurmWriteMayHaveBeenApplied(t *testing.T) {
	for status, failure := range map[int]error{502: model.NotReady("down", 0), 504: &model.Error{Status: model.StatusOutcomeUnknown}} {
		s, _ := withSlurm(t, failure)
		s.options.SlurmPatience = time.Millisecond
		require.Equal(t, status, s.do("POST", slurmSubmit, "{}", bearer("user")...).Code)
	}
}

func TestNoSequenceOfFailuresHidesThatASlurmWriteIsInDoubt(t *testing.T) {
	lost := &model.Error{Status: model.StatusOutcomeUnknown, Outcome: model.Maybe}
	down := model.NotReady("down", 0)
	repeated := []any{lost, down, model.SlurmAnswer{Status: 503}}
	final := map[int]any{200: slurmPart("{}", ""), 403: model.SlurmAnswer{Status: 403}, 500: model.SlurmAnswer{Status: 500}}
	for _, first := range repeated {
		for _, second := range repeated {
			for status, last := range final {
				if status != 200 && (first == lost || second == lost) {
					status = 504
				}
				s, _ := withSlurm(t, first, second, last)
				require.Equal(t, status, s.do("POST", slurmSubmit, "{}", bearer("user")...).Code, "%v %v %v", first, second, last)
			}
		}
	}
	s, _ := withSlurm(t, lost, model.SlurmAnswer{Status: 503})
	s.options.SlurmPatience = 3 * slurmRetryPause
	require.Equal(t, 504, s.do("DELETE", "/slurm/v0.0.42/job/1", "", bearer("user")...).Code)
}

func TestASlurmListContinuesAfterAnOutageAndIsNeverCutSilently(t *testing.T) {
	s, f := withSlurm(t, slurmPart("[1", "a"), model.NotReady("down", 0), slurmPart(",2", "b"), slurmPart("]", ""))
	require.Equal(t, "[1,2]", s.do("GET", slurmJobs, "", bearer("viewer")...).Body.String())
	require.Equal(t, "a", f.requests[2].Cursor)
	s, _ = withSlurm(t, slurmPart("[1", "a"), model.SlurmAnswer{Status: 500})
	require.Panics(t, func() { s.do("GET", slurmJobs, "", bearer("viewer")...) }, "the connection is aborted")
}
