package api

import "github.com/danielgtaylor/huma/v2"

// limitFormat marks the values of libxce's schemas for which a request may give a word, such as
// "unlimited" for a number or "all" for a list.
const limitFormat = "limit"

// acceptUnlimited leaves the validation of limits to libxce. The document still has their
// usual types, so that generated clients keep them.
func acceptUnlimited(schema *huma.Schema) {
	for _, property := range schema.Properties {
		acceptUnlimited(property)
	}
	if schema.Items != nil {
		acceptUnlimited(schema.Items)
	}
	if schema.Format != limitFormat {
		return
	}
	var described any = schema.Type
	if schema.Nullable {
		described = []string{schema.Type, "null"}
	}
	schema.Extensions = map[string]any{"type": described}
	schema.Type, schema.Format = "", ""
}
