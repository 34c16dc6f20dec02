package api

import (
	"bytes"
	"encoding/json"
	"reflect"

	"github.com/danielgtaylor/huma/v2"
)

// object is a request to libxce, or a part of one.
type object map[string]any

// passed is a value that is passed on as it came, with what this server looks at of it. T has the name of its schema, which libxce gives.
type passed[T any] struct {
	raw  json.RawMessage
	seen T
}

// UnmarshalJSON keeps all of it.
func (p *passed[T]) UnmarshalJSON(data []byte) error {
	p.raw = bytes.Clone(data)
	return json.Unmarshal(data, &p.seen)
}

// MarshalJSON gives it back.
func (p passed[T]) MarshalJSON() ([]byte, error) { return p.raw, nil }

// Schema tells huma which one it is.
func (passed[T]) Schema(huma.Registry) *huma.Schema { return schemaOf(reflect.TypeFor[T]().Name()) }

// with gives the same object with more in it.
func (p passed[T]) with(more object) object {
	var given map[string]json.RawMessage
	_ = json.Unmarshal(p.raw, &given) // it was an object when it came
	for name, value := range given {
		if _, set := more[name]; !set {
			more[name] = value
		}
	}
	return more
}

func schemaOf(name string) *huma.Schema { return &huma.Schema{Ref: "#/components/schemas/" + name} }

// listOf describes {"hosts": [Host, ...]}.
func listOf(name, item string) *huma.Schema {
	return &huma.Schema{Type: huma.TypeObject, Required: []string{name}, AdditionalProperties: false,
		Properties: map[string]*huma.Schema{name: {Type: huma.TypeArray, Items: schemaOf(item)}}}
}

// shows says what an operation answers with.
func shows(op huma.Operation, schema *huma.Schema) huma.Operation {
	schema.PrecomputeMessages()
	op.Responses["200"] = &huma.Response{Content: map[string]*huma.MediaType{"application/json": {Schema: schema}}}
	return op
}

// learn takes libxce's schemas into the document.
func (s *Server) learn(registry huma.Registry) {
	text, err := s.backend.Schemas()
	if err == nil {
		s.schemas, err = parseSchemas(text)
	}
	if err != nil {
		panic(err) // this program and its libxce are built together
	}
	for name, schema := range s.schemas {
		acceptUnlimited(schema)
		schema.PrecomputeMessages()
		registry.Map()[name] = schema
	}
}

// words of a value's member, in their order: of Job and state PENDING, HELD, ...
func (s *Server) words(schema, member string) (words []string) {
	for _, word := range s.schemas[schema].Properties[member].Enum {
		words = append(words, word.(string))
	}
	return words
}
