package api

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// Selection is the query parameter that limits which fields of a job a response contains.
type Selection struct {
	Fields []string `query:"fields" maxItems:"200" doc:"return only these fields of each job, such as id,state (default: all fields)" example:"id,state"`
}

// describeSelection returns the schema of a job that may have only some fields, and makes the jobs
// of a list such jobs.
func (s *Server) describeSelection(registry huma.Registry, list *huma.Schema) *huma.Schema {
	selected := &huma.Schema{Type: huma.TypeObject, Properties: s.schemas["Job"].Properties, AdditionalProperties: false,
		Description: "the fields of a job that the fields parameter selects"}
	selected.PrecomputeMessages()
	registry.Map()["SelectedJobFields"] = selected
	either := &huma.Schema{AnyOf: []*huma.Schema{schemaOf("Job"), schemaOf("SelectedJobFields")}}
	either.PrecomputeMessages()
	registry.SchemaFromRef(list.Ref).Properties["jobs"].Items = either
	return either
}

// checkFields refuses names that are not fields of a job.
func (s *Server) checkFields(names []string) error {
	known := s.schemas["Job"].Properties
	for _, name := range names {
		if known[name] == nil {
			return model.Invalid("unknown job field %.64q; valid fields are %s", name, strings.Join(slices.Sorted(maps.Keys(known)), ", "))
		}
	}
	return nil
}

// selecting applies the selection to a read of one job. The ETag then covers only the selected fields.
func selecting(names []string, read func() (reading, error)) func() (reading, error) {
	return func() (reading, error) {
		got, err := read()
		if err != nil {
			return got, err
		}
		part, err := onlyFields(got.body.(json.RawMessage), names)
		got.body, got.content = part, part
		return got, err
	}
}

// otherNames maps field names that people guess to the ones that a submission has.
var otherNames = map[string]string{
	"memory": "memory_mb", "mem": "memory_mb",
	"gpus": `gres, such as {"gpu": 1}`, "gpu": `gres, such as {"gpu": 1}`,
	"time": "time_limit_s", "time_limit": "time_limit_s", "walltime": "time_limit_s",
	"partition": "queue", "job_name": "name", "tasks": "ntasks", "cpu": "cpus", "cpus_per_task": "cpus",
	"workdir": "work_dir", "cwd": "work_dir", "chdir": "work_dir",
	"output": "stdout_path", "stdout": "stdout_path", "error": "stderr_path", "stderr": "stderr_path",
	"environment": "env", "cmd": "command",
}

// withSuggestion adds the probable field name to the validation message for an unknown field of a submission.
func withSuggestion(operation, location, message string) string {
	name := otherNames[strings.ToLower(strings.TrimPrefix(location, "body."))]
	if operation != "submit-job" || message != "unexpected property" || name == "" {
		return message
	}
	return message + " (did you mean " + name + "?)"
}
