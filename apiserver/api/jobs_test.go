package api

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestListPassesFiltersAndPages(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 7, Name: "n", State: "RUNNING"}}
	s.fake.next = 7
	w := s.do("GET", "/api/v1/jobs?state=PENDING,running&user=u&queue=q&name=n&limit=5&order=desc", "")
	require.Equal(t, 200, w.Code, w.Body.String())
	require.Equal(t, jobQuery{States: []string{"PENDING", "running"}, User: "u", Queue: "q", Name: "n", Limit: 5, Descending: true, operation: "joblist"}, s.fake.queries[0])
	var list struct {
		Jobs  []map[string]any
		Total int
		Next  string `json:"next_page_token"`
	}
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &list))
	require.Equal(t, "RUNNING", list.Jobs[0]["state"])
	require.Contains(t, list.Jobs[0], "exit_code")
	require.Nil(t, list.Jobs[0]["exit_code"])
	require.NotContains(t, list.Jobs[0], "script")
	require.NotContains(t, w.Body.String(), "$schema")

	s.fake.next = 0
	w = s.do("GET", "/api/v1/jobs?order=desc&page_token="+list.Next, "")
	require.Equal(t, uint64(7), s.fake.queries[1].AfterID)
	require.Equal(t, uint32(100), s.fake.queries[1].Limit)
	require.Contains(t, w.Body.String(), `"next_page_token":null`)
}

// libxce/client/sorted_jobs_test.cc has the order, the pages and their tokens.
func TestLibxceSorts(t *testing.T) {
	s := newServer(t)
	s.fake.jobs = []model.Job{{ID: 7, Name: "n"}, {ID: 3, Name: "m"}}
	w := s.do("GET", "/api/v1/jobs?sort=name&order=desc&limit=2", "")
	require.Equal(t, 200, w.Code, w.Body.String())
	require.Equal(t, []jobQuery{{Limit: 2, Descending: true, Sort: "name", operation: "joblist"}}, s.fake.queries)
	require.Regexp(t, `"id":7,.*"id":3,.*"next_page_token":null`, w.Body.String())
	token := "the next"
	s.fake.token = &token
	require.Contains(t, s.do("GET", "/api/v1/jobs?sort=name", "").Body.String(), `"next_page_token":"the next"`)
}

func TestHistoryAndTheTimesOfEnds(t *testing.T) {
	s := newServer(t)
	require.Equal(t, 200, s.do("GET", "/api/v1/jobs?ended_since=2026-01-31T08:00:00Z&ended_until=2026-02-01T08:00:00%2B01:00&state=ended", "").Code)
	require.Equal(t, jobQuery{States: []string{"ended"}, Limit: 100, Since: "2026-01-31T08:00:00Z", Until: "2026-02-01T07:00:00Z", operation: "joblist"}, s.fake.queries[0])
	require.Equal(t, 200, s.do("GET", "/api/v1/history?user=u&ended_since=24h&sort=end_time&order=desc", "").Code)
	require.Equal(t, "jobhist", s.fake.queries[1].operation)
	since, err := time.Parse(time.RFC3339, s.fake.queries[1].Since)
	require.NoError(t, err)
	require.InDelta(t, time.Now().Add(-24*time.Hour).UnixMilli(), since.UnixMilli(), 60000)
	for _, bad := range []string{"lately", "-3h", "2026-02-31"} {
		s.problem(s.do("GET", "/api/v1/history?ended_since="+bad, ""), 400)
	}
}

func TestAnEmptyListIsAList(t *testing.T) {
	s := newServer(t)
	require.Contains(t, s.do("GET", "/api/v1/jobs", "").Body.String(), `"jobs":[]`)
	require.Contains(t, s.do("GET", "/api/v1/hosts", "").Body.String(), `"hosts":[]`)
}

func TestListRefuses(t *testing.T) {
	s := newServer(t)
	for _, query := range []string{"state=ODD", "limit=0", "limit=99999", "limit=x", "order=up", "page_token=asc-", "page_token=desc-5", "page_token=5", "user=a%00b", "stat=RUNNING", "state=RUNNING&state=PENDING", "sort=colour", "wait=10h", "wait=x", "sort=name&page_token=asc-5"} {
		s.problem(s.do("GET", "/api/v1/jobs?"+query, ""), 400)
	}
	require.Empty(t, s.fake.queries)
}

func TestGetAndKill(t *testing.T) {
	s := newServer(t)
	s.fake.jobs, s.fake.more = []model.Job{{ID: 3}}, object{"args": []string{"sleep", "1"}}
	require.Contains(t, s.do("GET", "/api/v1/jobs/3", "").Body.String(), `"args":["sleep","1"]`)
	s.problem(s.do("GET", "/api/v1/jobs/4", ""), 404)
	for _, id := range []string{"0", "-1", "x", "99999999999999999999999"} {
		s.problem(s.do("GET", "/api/v1/jobs/"+id, ""), 400)
	}
	w := s.do("DELETE", "/api/v1/jobs/3?signal=9&array=true", "")
	require.Equal(t, 202, w.Code)
	require.JSONEq(t, `{"id": 3, "action": "kill"}`, w.Body.String())
	require.Equal(t, 202, s.do("POST", "/api/v1/jobs/3/suspend", "").Code)
	require.Equal(t, []string{`jobctrl {"action":"kill","ids":[3],"signal":9,"signal_to":"all","whole_array":true}`,
		`jobctrl {"action":"suspend","ids":[3],"whole_array":false}`}, s.fake.controls)
	s.problem(s.do("POST", "/api/v1/jobs/3/explode", ""), 400)
}

func TestOutputIsPlainText(t *testing.T) {
	s := newServer(t)
	s.fake.chunk = object{"data": []byte("<script>alert(1)</script>\n"), "offset": 10, "eof": true}
	w := s.do("GET", "/api/v1/jobs/3/output?stream=stderr&offset=10", "")
	require.Equal(t, 200, w.Code)
	require.Equal(t, "text/plain; charset=utf-8", w.Header().Get("Content-Type"))
	require.Equal(t, "nosniff", w.Header().Get("X-Content-Type-Options"))
	require.Equal(t, "<script>alert(1)</script>\n", w.Body.String())
	require.Equal(t, "36", w.Header().Get("X-Next-Offset"))
	require.Equal(t, "true", w.Header().Get("X-End-Of-Output"))
}

func TestSubmitACommand(t *testing.T) {
	s := newServer(t)
	w := s.do("POST", "/api/v1/jobs", `{"command": ["/bin/sleep", "10"], "env": {"B": "2", "A": "1"}, "cpus": 2, "memory_mb": 64, "time_limit_s": 60, "queue": "q",
		"gres": {"gpu": 1}, "hold": true, "requeue": true, "priority": -5, "work_dir": "/tmp", "dependencies": [{"kind": "afterok", "job_id": 1}]}`)
	require.Equal(t, 201, w.Code, w.Body.String())
	require.Equal(t, "/api/v1/jobs/1", w.Header().Get("Location"))
	require.JSONEq(t, `{"id": 1, "array_id": null, "count": 1, "existing": false}`, w.Body.String())
	spec := s.fake.specs[0]
	require.Equal(t, []any{"me", 1000.0, 100.0}, []any{spec["user"], spec["uid"], spec["gid"]})
	require.Equal(t, "sleep", spec["name"])
	require.Equal(t, []any{"/bin/sleep", "10"}, spec["args"])
	require.Equal(t, []any{"A=1", "B=2"}, spec["env"])
	require.Empty(t, spec["submit_key"])
	require.Equal(t, -5.0, spec["priority"])
	require.Equal(t, []any{map[string]any{"kind": "afterok", "job_id": 1.0, "delay_s": 0.0, "one_task": false}}, spec["dependencies"])
}

func TestSubmitAScriptAndArrays(t *testing.T) {
	s := newServer(t)
	for body, want := range map[string][]any{
		`{"script": "#!/bin/sh\necho", "args": ["x"], "array": "0-2%2"}`: {0.0, 1.0, 2.0},
		`{"command": ["true"], "array": [5, 1, 5]}`:                      {1.0, 5.0},
	} {
		w := s.do("POST", "/api/v1/jobs", body)
		require.Equal(t, 201, w.Code, w.Body.String())
		spec := s.fake.specs[len(s.fake.specs)-1]
		require.Equal(t, want, spec["array"])
		require.Contains(t, w.Body.String(), `"array_id":`+string(rune('0'+len(s.fake.specs))))
	}
}

func TestSubmitConvertsAScriptFromWindows(t *testing.T) {
	s := newServer(t)
	w := s.do("POST", "/api/v1/jobs", `{"script": "\ufeff#!/bin/sh\r\necho\r\n"}`)
	require.Equal(t, 201, w.Code, w.Body.String())
	require.Equal(t, "#!/bin/sh\necho\n", s.fake.specs[0]["script"])
	require.Contains(t, w.Body.String(), `"notices":["the script has a byte order mark and Windows line endings`)

	w = s.do("POST", "/api/v1/jobs", `{"script": "#!/bin/sh\ncat <<E\nGET /\r\nE\n"}`)
	require.Equal(t, "#!/bin/sh\ncat <<E\nGET /\r\nE\n", s.fake.specs[1]["script"])
	require.NotContains(t, w.Body.String(), "notices")
}

func TestSubmitRefusesDirectivesThatWereNotApplied(t *testing.T) {
	s := newServer(t)
	for script, notice := range map[string]string{
		`#!/bin/sh\n#SBATCH -c 4\ntrue`:             "#SBATCH lines are not read.*fields.*with sbatch",
		`\ufeff#!/bin/sh\r\n#XCE\t-c 4\r\ntrue\r\n`: "#XCE lines are not read.*with xce submit",
	} {
		body := `{"script": "` + script + `"}`
		w := s.do("POST", "/api/v1/jobs", body)
		require.Equal(t, 400, w.Code)
		require.Regexp(t, notice, w.Body.String())
		require.Contains(t, w.Body.String(), "script_directives_ignored")
		w = s.do("POST", "/api/v1/jobs?directives=applied", body)
		require.Equal(t, 201, w.Code, w.Body.String())
		require.NotContains(t, w.Body.String(), "ignored")
	}
	w := s.do("POST", "/api/v1/jobs", `{"script": "#!/bin/sh\n##SBATCH -c 4\n#XCEL x\necho '#XCE -c 4'"}`)
	require.Equal(t, 201, w.Code, w.Body.String())
	require.NotContains(t, w.Body.String(), "notices")
}

func TestParseTurnsOptionsAndDirectivesIntoASubmission(t *testing.T) {
	s := newServer(t)
	w := s.do("POST", "/api/v1/submissions/parse", `{"script": "#!/bin/sh\n #XCE -c 4 -t 2H\n", "options": {"time": "1.5h"}}`)
	require.JSONEq(t, `{"fields": {"cpus": 4, "time_limit_s": 5400, "script": "#!/bin/sh\n #XCE -c 4 -t 2H\n"}, "warnings": [], "directives": "#XCE"}`, w.Body.String())
	require.Empty(t, s.fake.specs)

	w = s.do("POST", "/api/v1/submissions/parse", `{"script": "#!/bin/sh\n#SBATCH -N2 -a 1-3 --mem=0 --exclusive\n"}`)
	var answer struct{ Fields json.RawMessage }
	require.NoError(t, json.Unmarshal(w.Body.Bytes(), &answer))
	w = s.do("POST", "/api/v1/jobs?directives=applied", string(answer.Fields))
	require.Equal(t, 201, w.Code, w.Body.String())
	require.Equal(t, true, s.fake.specs[0]["all_memory"])

	w = s.do("POST", "/api/v1/submissions/parse", `{"options": {"env": "PATH"}}`)
	require.Equal(t, 400, w.Code, "the server's environment is not the user's")
}

func TestJobsAreFoundByPartOfANameAccountAndDate(t *testing.T) {
	s := newServer(t)
	w := s.do("GET", "/api/v1/history?name_contains=lla&account=lab&submitted_since=2026-01-31&submitted_until=2026-02-01T08:00:00Z", "")
	require.Equal(t, 200, w.Code, w.Body.String())
	query := s.fake.queries[0]
	require.Equal(t, []string{"lla", "lab", "2026-01-31T00:00:00Z", "2026-02-01T08:00:00Z"}, []string{query.NamePart, query.Account, query.From, query.Before})
	require.Equal(t, 400, s.do("GET", "/api/v1/jobs?submitted_since=01/02/2026", "").Code)
}

func TestTimesAreGivenAsOnTheCommandLine(t *testing.T) {
	s := newServer(t)
	for _, parameter := range []string{"submitted_since", "submitted_until", "ended_since", "ended_until"} {
		require.Equal(t, 200, s.do("GET", "/api/v1/history?"+parameter+"=7d", "").Code, parameter)
	}
	for text, want := range map[string]string{
		"2026-01": "2026-01-01T00:00:00Z", "2026-01-31T14:30:05.5+01:00": "2026-01-31T13:30:05.5Z",
		"99999d": "1970-01-01T00:00:00.001Z", "0001-01-01T00:00:00Z": "1970-01-01T00:00:00.001Z",
		"9999-12-31T23:59:59-05:00": "9999-12-31T23:59:59Z",
	} {
		at, err := s.momentOf("since", text)
		require.NoError(t, err, text)
		require.Equal(t, want, at, text)
	}
	for _, text := range []string{"7", "d", "-1d", "1d-1h", "1w", "2026-02-31", "99999d2000000h"} {
		require.Equal(t, 400, s.do("GET", "/api/v1/history?ended_since="+text, "").Code, text)
	}
}

func TestABodyMayBeginWithAByteOrderMark(t *testing.T) {
	s := newServer(t)
	const body = `{"command": ["x"]}`
	plain := s.do("POST", "/api/v1/jobs", body)
	require.Less(t, plain.Code, 300, plain.Body.String())
	require.Equal(t, plain.Code, s.do("POST", "/api/v1/jobs", "\ufeff"+body).Code)
}

func TestARepeatedKeyIsRefusedAndNamed(t *testing.T) {
	s := newServer(t)
	for key, body := range map[string]string{
		"cpus": `{"command": ["x"], "cpus": 1, "cpus": 2}`,
		"SEED": `{"command": ["x", "x"], "env": {"command": "", "SEED": "1", "SEED": "2"}}`,
	} {
		w := s.do("POST", "/api/v1/jobs", body)
		require.Equal(t, 400, w.Code, w.Body.String())
		require.Contains(t, w.Body.String(), `\"`+key+`\" is repeated`)
	}
	require.Empty(t, s.fake.specs)
}

func TestAnUnknownParameterIsRefusedAmongVeryMany(t *testing.T) {
	w := newServer(t).do("GET", "/api/v1/jobs?colour=red"+strings.Repeat("&", 20000), "")
	require.Equal(t, 400, w.Code, w.Body.String())
}

func TestSelectedFieldsMatchTheDescription(t *testing.T) {
	s := sampled(t)
	for path, route := range map[string]string{"/api/v1/jobs/1": "/api/v1/jobs/{id}", "/api/v1/jobs": "/api/v1/jobs", "/api/v1/history": "/api/v1/history"} {
		w := s.do("GET", path+"?fields=id,state", "")
		require.Equal(t, 200, w.Code, w.Body.String())
		s.conforms(described{"GET", route, s.document.Paths[route].Get}, w)
	}
}

func TestTheDescriptionOfAJobPointsToArrays(t *testing.T) {
	require.Contains(t, newServer(t).document.Paths["/api/v1/jobs/{id}"].Get.Description, "/api/v1/arrays/{id}")
}

func TestSubmitACommandInsideAJob(t *testing.T) {
	s := newServer(t)
	w := s.do("POST", "/api/v1/jobs", `{"command": ["hostname"], "step_of": 17, "step_hosts": ["n1", "n2"]}`)
	require.Equal(t, 201, w.Code, w.Body.String())
	require.Equal(t, 17.0, s.fake.specs[0]["step_of"])
	require.Equal(t, []any{"n1", "n2"}, s.fake.specs[0]["step_hosts"])
}

func TestSubmitRefuses(t *testing.T) {
	s := newServer(t)
	for body, says := range map[string]string{
		``:                         "required",
		`{`:                        "JSON",
		`[]`:                       "object",
		`null`:                     "object",
		`{"command": ["x"]} extra`: "invalid character",
		`{}`:                       "nothing to run",
		`{"comand": ["x"]}`:        "unexpected property",
		`{"command": "x"}`:         "array",
		`{"command": [""]}`:        "empty",
		`{"command": ["x"], "script": "#!/bin/sh"}`:                       "not both",
		`{"command": ["x"], "args": ["y"]}`:                               "'args' can be used only with 'script'",
		`{"script": "echo"}`:                                              "#!",
		`{"script": "#!` + strings.Repeat("x", 1<<20) + `"}`:              "the limit is 1048576",
		`{"command": ["x"], "array": "9-1"}`:                              "neither an index nor a range",
		`{"command": ["x"], "array": "0-200000"}`:                         "more than 100000",
		`{"command": ["x"], "array": []}`:                                 "at least one index",
		`{"command": ["x"], "array": [-1]}`:                               "array",
		`{"command": ["x"], "cpus": -1}`:                                  "cpus",
		`{"command": ["x"], "cpus": 1.5}`:                                 "cpus",
		`{"command": ["x"], "cpus": 99999999999}`:                         "cpus",
		`{"command": ["x"], "env": ["A"]}`:                                "KEY=VALUE",
		`{"command": ["x"], "env": {"": "v"}}`:                            "KEY=VALUE",
		`{"command": ["x\u0000y"]}`:                                       "zero byte",
		`{"command": ["x"], "user": "no-such-user-here"}`:                 "does not exist",
		`{"command": ["x"], "step_hosts": ["n1"]}`:                        "step_of",
		`{"command": ["x"], "work_dir": "tmp"}`:                           "absolute",
		`{"command": ["x"], "dependencies": [{"kind": "afterok"}]}`:       "job_id",
		`{"command": ["x"], "dependencies": [{"kind": "x", "job_id":1}]}`: "kind",
	} {
		p := s.problem(s.do("POST", "/api/v1/jobs", body), 400)
		require.Contains(t, p.Detail, says, body[:min(len(body), 80)])
		require.False(t, p.Retryable)
	}
	s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["`+strings.Repeat("x", 5<<20)+`"]}`), 413)
	s.problem(s.do("POST", "/api/v1/jobs", `command=x`, "Content-Type", "application/x-www-form-urlencoded"), 415)
	s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["x"]}`, "Idempotency-Key", "a b"), 400)
	require.Empty(t, s.fake.specs)
}

func TestAMissingQueueIsAnErrorOfTheBody(t *testing.T) {
	s := newServer(t)
	s.fake.err = &model.Error{Status: model.StatusNoEnt, Code: "E_XCE_NOENT", Message: "there is no queue 'x'"}
	require.Equal(t, "E_XCE_NOENT", s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["x"], "queue": "x"}`), 400).Code)
}

func TestAQuotedIdempotencyKeyIsTheSameKey(t *testing.T) {
	s := newServer(t)
	submit := func(key string) int {
		return s.do("POST", "/api/v1/jobs", `{"command": ["x"]}`, "Idempotency-Key", key).Code
	}
	require.Equal(t, 201, submit(`k1`))
	require.Equal(t, 200, submit(`"k1"`))
	require.Equal(t, 201, submit(`"k \"2\" \\"`))
	require.Equal(t, `k "2" \`, s.fake.specs[len(s.fake.specs)-1]["submit_key"])
	require.Equal(t, 400, submit(`"k 3`))
	require.Equal(t, 202, s.do("POST", "/api/v1/jobs/1/requeue", "", "Idempotency-Key", `"k 4"`).Code)
	require.Contains(t, s.fake.keys, "rest:me:k 4")
}

func TestIdempotencyKeys(t *testing.T) {
	s := newServer(t)
	key := []string{"Idempotency-Key", "k-1"}
	w := s.do("POST", "/api/v1/jobs", `{"command": ["sleep", "1"], "env": {"A": "1"}}`, key...)
	require.Equal(t, 201, w.Code)
	require.Equal(t, "k-1", s.fake.specs[0]["submit_key"])

	w = s.do("POST", "/api/v1/jobs", ` {"env": ["A=1"], "command": ["sleep", "1"], "cpus": 1}`, key...) // the same request, written otherwise
	require.Equal(t, 200, w.Code, w.Body.String())
	require.Equal(t, "/api/v1/jobs/1", w.Header().Get("Location"))
	require.JSONEq(t, `{"id": 1, "array_id": null, "count": 1, "existing": true}`, w.Body.String())

	p := s.problem(s.do("POST", "/api/v1/jobs", `{"command": ["sleep", "2"], "env": {"A": "1"}}`, key...), 422)
	require.Equal(t, "E_XCE_DUP_JOB", p.Code)
	require.Equal(t, uint64(1), p.JobID)
	require.False(t, p.Retryable)

	require.Equal(t, 201, s.do("POST", "/api/v1/jobs", `{"command": ["sleep", "1"]}`, "Idempotency-Key", "k-2").Code)
	require.Len(t, s.fake.jobs, 2)
}

// What the last row of a page stands for is not told again on the next, when some of it runs by then.
func TestAPageEndsBehindAllTasksOfItsLastRow(t *testing.T) {
	s := newServer(t)
	s.fake.jobs, s.fake.more = []model.Job{{ID: 42, ArrayID: 40, Tasks: 498, State: "PENDING"}}, object{"array_index": 2, "indices": "2-499"}
	s.fake.next = 42
	body := s.do("GET", "/api/v1/jobs?limit=1", "").Body.String()
	require.Contains(t, body, `"tasks":498`)
	require.Contains(t, body, `"indices":"2-499"`)
	require.Contains(t, body, `"next_page_token":"asc-539"`)
	require.Contains(t, s.do("GET", "/api/v1/jobs?limit=1&order=desc", "").Body.String(), `"next_page_token":"desc-42"`)
}

func TestPartlyRefusedArrayHasNotices(t *testing.T) {
	s := newServer(t)
	s.fake.changeReply = json.RawMessage(`{"changed":1,"notices":["job 6 is running"],"notice_codes":[{"reason_code":"some_cause","reason_arguments":{"job":"6"}}]}`)
	w := s.do("POST", "/api/v1/arrays/5/hold", "")
	require.Equal(t, 202, w.Code, w.Body.String())
	require.JSONEq(t, `{"id":5,"action":"hold","notices":["job 6 is running"],"notice_codes":[{"reason_code":"some_cause","reason_arguments":{"job":"6"}}]}`, w.Body.String())
}
