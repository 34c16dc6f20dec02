package web

import (
	"bytes"
	"io/fs"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"
)

// lexeme matches what compact removes or protects. Its groups are the parts that stay.
var lexeme = regexp.MustCompile(`(?m)` + strings.Join([]string{
	`^ *(?://.*|/\*\*(?:[^*]|\*[^/])*\*/$)?`, // indentation, and comments that fill their lines
	`/\*\* .*? \*/ ?| ?//.*`,                 // other comments
	`("(?:[^"\\\n]|\\.)*")`,
	`(\x60(?:[^\x60$\\\n]|\$\{[^\x60}\n]*\})*\x60)`, // a template without another one inside
	`([\x60'/].*)`,                                  // other literals take a parser to delimit, so the rest of their line stays
	` ?([{}=?&|<>]) ?|([,:;]) `,
}, "|"))

// compact removes comments, indentation and the spaces around most punctuation from a script or a
// style sheet. Line numbers stay as in the source. No string may span lines.
func compact(source []byte) (out []byte) {
	at := 0
	for _, match := range lexeme.FindAllSubmatchIndex(source, -1) {
		lines := bytes.Count(source[match[0]:match[1]], []byte("\n"))
		out = append(out, source[at:match[0]]...)
		out = lexeme.Expand(out, []byte("$1$2$3$4$5"+strings.Repeat("\n", lines)), source, match)
		at = match[1]
	}
	return append(out, source[at:]...)
}

// assets holds the compacted scripts and style sheets by name.
var assets = sync.OnceValue(func() map[string][]byte {
	all := map[string][]byte{}
	for _, pattern := range []string{"*.js", "*.css"} {
		// The files are in the binary, so nothing here can fail.
		names, _ := fs.Glob(files, pattern)
		for _, name := range names {
			content, _ := files.ReadFile(name)
			// A minified library has literals that compact cannot delimit.
			if !strings.Contains(name, ".min.") {
				content = compact(content)
			}
			all[name] = content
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
