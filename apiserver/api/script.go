package api

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type parseInput struct {
	Body struct {
		Script  *string        `json:"script,omitempty" doc:"a script whose #XCE or #SBATCH lines are read"`
		Options map[string]any `json:"options,omitempty" doc:"long options of xce submit without the leading dashes, such as {\"memory\": \"2G\"}; they override the script's lines"`
	}
}

// parsed is the answer of libxce's parse_submission.
type parsed struct {
	Fields     map[string]json.RawMessage `json:"fields" doc:"the fields of a submission that differ from their defaults"`
	Warnings   []string                   `json:"warnings" doc:"messages to show to the user, for example about lines that have no effect"`
	Directives *string                    `json:"directives" doc:"the kind of option lines that the script has: #XCE, #SBATCH or null"`
}

type parseOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         parsed
}

func (s *Server) registerParse(api huma.API) {
	op := operation("parse-submission", http.MethodPost, "/api/v1/submissions/parse",
		"Turn options and a script's option lines into a submission", "jobs", changing, http.StatusOK)
	op.MaxBodyBytes = s.options.BodyBytes
	op.Description = "Uses the parser of xce submit and sbatch, and submits nothing. Send the " +
		"returned fields to POST /api/v1/jobs?directives=applied."
	huma.Register(api, op, func(ctx context.Context, in *parseInput) (*parseOutput, error) {
		var answer parsed
		err := s.parses.run(ctx, func() (err error) {
			answer, err = s.parse(in.Body)
			return err
		})
		if err != nil {
			return nil, problemOf(ctx, err, true)
		}
		return &parseOutput{CacheControl: noStore, Body: answer}, nil
	})
}

func (s *Server) parse(request any) (answer parsed, err error) {
	text, err := s.backend.ParseSubmission(request)
	if err != nil {
		return answer, err
	}
	return answer, json.Unmarshal(text, &answer)
}

// notice is a message of the API server, with a code from model/codes/cli.toml.
type notice struct {
	text, code string
	arguments  map[string]string
}

// convertScript has libxce undo what editors on Windows do to a script, and puts the result into
// the submission. It returns notices about that, and refuses option lines unless they were applied.
// This reads no options, so it is cheap and needs no turn.
func (s *Server) convertScript(ctx context.Context, script string, applied bool, submission object) ([]notice, error) {
	if err := model.ClientLeft(ctx); err != nil || script == "" {
		return nil, err
	}
	answer, err := s.parse(object{"script": script, "read_directives": false})
	if err != nil {
		return nil, err
	}
	submission["script"] = answer.Fields["script"]
	var notices []notice
	for _, text := range answer.Warnings {
		notices = append(notices, notice{text, "script_converted", map[string]string{"message": text}})
	}
	if answer.Directives == nil || applied {
		return notices, nil
	}
	command := map[string]string{"#SBATCH": "sbatch", "#XCE": "xce submit"}[*answer.Directives]
	text := "the script's " + *answer.Directives + " lines are not read here; turn them into fields with " +
		"POST /api/v1/submissions/parse and add ?directives=applied, or submit the script with " + command
	arguments := map[string]string{"directives": *answer.Directives, "command": command}
	reason := model.Reason{Code: "script_directives_ignored", Arguments: arguments, RetryClass: model.RetryNever}
	return nil, &model.Error{Status: model.StatusInvalid, Code: "E_XCE_INVALID", Message: text, Reason: reason, Outcome: model.NotApplied}
}
