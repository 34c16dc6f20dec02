package api

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/danielgtaylor/huma/v2"
)

// jsonFormat skips the byte order mark that some editors put at the start of a file, and names the
// repeated key for which huma refuses a body.
var jsonFormat = huma.Format{
	Marshal: huma.DefaultJSONFormat.Marshal,
	Unmarshal: func(data []byte, value any) error {
		data = bytes.TrimPrefix(data, []byte("\ufeff"))
		err := huma.DefaultJSONFormat.Unmarshal(data, value)
		if err != nil && json.Valid(data) { // which also limits the depth
			decoder := json.NewDecoder(bytes.NewReader(data))
			decoder.UseNumber()
			if key, found := repeatedKey(decoder); found {
				return fmt.Errorf("the key %.64q is repeated in one object", key)
			}
		}
		return err
	},
}

// repeatedKey reads a valid value, up to the first key that occurs twice in one of its objects.
func repeatedKey(decoder *json.Decoder) (key string, found bool) {
	opening, _ := decoder.Token()
	if _, isNested := opening.(json.Delim); !isNested {
		return "", false
	}
	seen := map[string]bool{}
	for decoder.More() {
		if opening == json.Delim('{') {
			token, _ := decoder.Token()
			if key, _ = token.(string); seen[key] {
				return key, true
			}
			seen[key] = true
		}
		if key, found = repeatedKey(decoder); found {
			return key, true
		}
	}
	_, _ = decoder.Token() // the closing bracket
	return "", false
}
