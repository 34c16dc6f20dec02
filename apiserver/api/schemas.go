package api

import (
	"encoding/json"

	"github.com/danielgtaylor/huma/v2"
)

// schemaFields is huma's schema without its reader, which knows only OpenAPI 3.1.
type schemaFields huma.Schema

// librarySchema is a schema as libxce writes it. Its keys, such as "nullable", name the fields.
type librarySchema struct {
	schemaFields
	Items      *librarySchema
	OneOf      []*librarySchema
	Properties map[string]*librarySchema
}

func (given *librarySchema) convert() *huma.Schema {
	if given == nil {
		return nil
	}
	schema := huma.Schema(given.schemaFields)
	schema.Items, schema.Properties = given.Items.convert(), convertSchemas(given.Properties)
	for _, choice := range given.OneOf {
		schema.OneOf = append(schema.OneOf, choice.convert())
	}
	return &schema
}

func convertSchemas(given map[string]*librarySchema) map[string]*huma.Schema {
	if given == nil {
		return nil
	}
	schemas := make(map[string]*huma.Schema, len(given))
	for name, schema := range given {
		schemas[name] = schema.convert()
	}
	return schemas
}

// parseSchemas reads libxce's schemas, by name.
func parseSchemas(text []byte) (map[string]*huma.Schema, error) {
	var given map[string]*librarySchema
	err := json.Unmarshal(text, &given)
	return convertSchemas(given), err
}
