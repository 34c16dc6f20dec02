package api

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"slices"
)

// A list of jobs has megabytes of JSON from libxce, so this file reads it once and never encodes it.

// fromLibrary skips the checks that libxce's own JSON does not need.
var fromLibrary = jsonv2.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// jobRow is one job of a list, as libxce wrote it.
type jobRow = json.RawMessage

func parseJobPage(text []byte) (page jobPage, err error) {
	err = jsonv2.Unmarshal(text, &page, fromLibrary)
	return page, err
}

// onlyFields returns the JSON object with just the named fields, or unchanged if there are no names.
func onlyFields(whole json.RawMessage, names []string) (json.RawMessage, error) {
	if len(names) == 0 {
		return whole, nil
	}
	decoder := jsontext.NewDecoder(bytes.NewBuffer(whole), fromLibrary)
	if _, err := decoder.ReadToken(); err != nil {
		return nil, err
	}
	part := []byte{'{'}
	for decoder.PeekKind() != '}' {
		quoted, err := decoder.ReadValue()
		if err != nil {
			return nil, err
		}
		selected := slices.ContainsFunc(names, func(name string) bool { return name == string(quoted[1:len(quoted)-1]) })
		if selected {
			part = append(append(part, quoted...), ':')
		}
		value, err := decoder.ReadValue()
		if err != nil {
			return nil, err
		}
		if selected {
			part = append(append(part, value...), ',')
		}
	}
	return append(bytes.TrimSuffix(part, []byte{','}), '}'), nil
}

// reading encodes the list with these fields of each job. The content leaves out the revision.
func (list jobList) reading(fields []string) (reading, error) {
	rows := list.Jobs
	list.Jobs = nil
	rest, err := json.Marshal(list)
	if err != nil {
		return reading{}, err
	}
	size := len(rest) + len(`{"jobs":[],`)
	for i := range rows {
		if rows[i], err = onlyFields(rows[i], fields); err != nil {
			return reading{}, err
		}
		size += len(rows[i]) + 1
	}
	body := append(make([]byte, 0, size), `{"jobs":[`...)
	for _, row := range rows {
		body = append(append(body, row...), ',')
	}
	body = append(append(bytes.TrimSuffix(body, []byte{','}), "],"...), rest[1:]...)
	return reading{body, body[:bytes.LastIndex(body, []byte(`,"revision":`))], list.Revision}, nil
}
