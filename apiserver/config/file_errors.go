package config

import (
	"errors"
	"fmt"
	"reflect"
	"strings"

	"gopkg.in/yaml.v3"
)

// explainTypeError names the first setting in a YAML document that does not fit Config. The
// library's own message names Go's types instead.
func explainTypeError(data []byte) error {
	var document yaml.Node
	if yaml.Unmarshal(data, &document) == nil && len(document.Content) > 0 {
		if err := checkNode(document.Content[0], reflect.TypeFor[Config](), ""); err != nil {
			return err
		}
	}
	return errors.New("a setting is unknown or has the wrong kind of value")
}

func checkNode(node *yaml.Node, want reflect.Type, path string) error {
	for want.Kind() == reflect.Pointer {
		want = want.Elem()
	}
	if want.Kind() == reflect.Struct && node.Kind == yaml.MappingNode {
		return checkKeys(node, want, path)
	}
	if node.Decode(reflect.New(want).Interface()) == nil {
		return nil
	}
	if path == "" {
		path = "the file"
	}
	return fmt.Errorf("line %d: %s must be %s", node.Line, path, kindOf(want))
}

func checkKeys(mapping *yaml.Node, want reflect.Type, path string) error {
	types, names := map[string]reflect.Type{}, []string{}
	for _, field := range reflect.VisibleFields(want) {
		if name, _, _ := strings.Cut(field.Tag.Get("yaml"), ","); name != "" && name != "-" {
			types[name], names = field.Type, append(names, name)
		}
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		key := mapping.Content[i]
		name := strings.TrimPrefix(path+"."+key.Value, ".")
		switch {
		case key.Tag == "!!merge":
			continue
		case types[key.Value] == nil:
			return fmt.Errorf("line %d: there is no setting '%s'; the keys here are %s",
				key.Line, name, strings.Join(names, ", "))
		case seen[key.Value]:
			return fmt.Errorf("line %d: %s is set twice", key.Line, name)
		}
		seen[key.Value] = true
		if err := checkNode(mapping.Content[i+1], types[key.Value], name); err != nil {
			return err
		}
	}
	return nil
}

// kindOf says what a setting of this type accepts.
func kindOf(want reflect.Type) string {
	switch want.Kind() {
	case reflect.Bool:
		return "true or false"
	case reflect.String:
		return "text"
	case reflect.Float64:
		return "a number"
	case reflect.Slice:
		return "a list, such as [a, b]"
	case reflect.Struct, reflect.Map:
		return "a section of lines such as 'key: value'"
	}
	return "a whole number"
}
