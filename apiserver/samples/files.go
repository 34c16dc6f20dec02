package samples

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
)

const fileMode = 0o600 // the samples have each user's usage, which may be private

// readOwn returns a file's text, or nothing if there is no file. It refuses another program's file, which this one would replace.
func readOwn(path string, isOwn func(text []byte) bool) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if !isOwn(bytes.Trim(text, "\x00")) { // a crash can leave zero bytes
		return nil, fmt.Errorf("%s is not a file of the API server; give the server a directory of its own", path)
	}
	return text, nil
}

// isCutShort reports whether a crash may have left this text of a first line that begins with start.
func isCutShort(text []byte, start string) bool {
	return !json.Valid(text) && !bytes.Contains(text, []byte("\n")) &&
		(bytes.HasPrefix(text, []byte(start)) || bytes.HasPrefix([]byte(start), text))
}

func hasSamples(text []byte) bool {
	for _, line := range bytes.Split(text, []byte("\n")) {
		var keys map[string]json.RawMessage
		if json.Unmarshal(line, &keys) == nil && keys["time"] != nil && keys["used_cpus"] != nil && keys["elections"] != nil {
			return true
		}
	}
	return isCutShort(text, `{"time":"`)
}

// replaceFile gives the path a new file, so that nobody who could open the old one can read the text.
func replaceFile(path string, text []byte) error {
	temporary := path + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.WriteFile(temporary, text, fileMode); err != nil {
		return err
	}
	return os.Rename(temporary, path)
}
