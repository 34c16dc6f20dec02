package api

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/url"
	"strings"
)

const maxSlurmParameterBytes = 64 << 10 // in a body

// slurmBodyParameters reads a body that takes the place of a URL's query, as slurmrestd does.
func slurmBodyParameters(contentType string, body []byte) (url.Values, error) {
	body = bytes.TrimSpace(body)
	if len(body) == 0 || string(body) == "[]" { // PHP's empty object
		return url.Values{}, nil
	}
	if body[0] == '{' { // many clients label JSON as a form
		return slurmJSONParameters(body)
	}
	kind, _, err := mime.ParseMediaType(contentType)
	if err != nil || kind != "application/x-www-form-urlencoded" || !bytes.ContainsRune(body, '=') {
		return nil, errors.New("expected a JSON object or a form")
	}
	return url.ParseQuery(string(body))
}

func slurmJSONParameters(body []byte) (url.Values, error) {
	if !json.Valid(body) { // the decoder would ignore text after the object
		return nil, errors.New("invalid JSON")
	}
	decoder := json.NewDecoder(bytes.NewReader(body))
	decoder.UseNumber()
	var members map[string]any
	if err := decoder.Decode(&members); err != nil {
		return nil, err
	}
	parameters := url.Values{}
	for name, member := range members {
		items, isList := member.([]any)
		parameters[name] = nil // even if it is null or an empty list
		if !isList && member != nil {
			items = []any{member}
		}
		for _, item := range items {
			switch item.(type) {
			case string, json.Number, bool:
			default:
				return nil, fmt.Errorf("%q must be a string, a number, a Boolean or a list of those", name)
			}
			text := fmt.Sprint(item)
			if isList && strings.Contains(text, ",") { // it would become two items
				return nil, fmt.Errorf("an item of %q contains a comma", name)
			}
			parameters.Add(name, text)
		}
	}
	return parameters, nil
}
