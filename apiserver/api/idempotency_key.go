package api

import (
	"regexp"
	"strings"

	"xce.example/apiserver/model"
)

const maxIdempotencyKeyBytes = 255

// A string of an HTTP structured field: printable ASCII in quotes, with \" and \\ as escapes.
var (
	quotedKey    = regexp.MustCompile(`^"(?:[ !#-\[\]-~]|\\["\\])+"$`)
	keyUnescaper = strings.NewReplacer(`\"`, `"`, `\\`, `\`)
)

// parseIdempotencyKey returns the key in an Idempotency-Key header, or "" for an empty header.
// The key may be bare or quoted, and both spellings are the same key.
func parseIdempotencyKey(header string) (string, error) {
	if len(header) <= maxIdempotencyKeyBytes && quotedKey.MatchString(header) {
		return keyUnescaper.Replace(header[1 : len(header)-1]), nil
	}
	if header != "" && !isToken(header, maxIdempotencyKeyBytes) {
		return "", model.Invalid("Idempotency-Key must be 1 to 255 visible ASCII characters, or a quoted string that may also contain spaces")
	}
	return header, nil
}
