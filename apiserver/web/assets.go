package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"regexp"
	"sync"
	"time"
)

// assets holds the scripts and style sheets by name. Their indentation and the comments that fill
// whole lines are removed, so a string must not depend on them. Line numbers stay as in the sources.
var assets = sync.OnceValue(func() map[string][]byte {
	unneeded := regexp.MustCompile(`(?m)^ *(//.*|/\*\*([^*]|\*[^/])*\*/$)?`)
	lineEnds := func(text []byte) []byte {
		return bytes.Repeat([]byte("\n"), bytes.Count(text, []byte("\n")))
	}
	all := map[string][]byte{}
	for _, pattern := range []string{"*.js", "*.css"} {
		// The files are in the binary, so nothing here can fail.
		names, _ := fs.Glob(files, pattern)
		for _, name := range names {
			content, _ := files.ReadFile(name)
			all[name] = unneeded.ReplaceAllFunc(content, lineEnds)
		}
	}
	return all
})

// serveAsset answers with the script or style sheet of this name, if there is one.
func serveAsset(w http.ResponseWriter, r *http.Request, name string) bool {
	content, found := assets()[name]
	if found {
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(content))
	}
	return found
}
