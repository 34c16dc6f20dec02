package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAScriptLosesOnlyItsIndentationAndWholeLineComments(t *testing.T) {
	for _, name := range []string{"timeline.js", "lanes.js", "dashboard.css"} {
		requireSameCode(t, name)
	}
}

func requireSameCode(t *testing.T, name string) {
	source, err := files.ReadFile(name)
	require.NoError(t, err)
	lines := strings.Split(string(source), "\n")
	inComment := false
	for i := range lines {
		line := strings.TrimLeft(lines[i], " ")
		isType := strings.HasPrefix(line, "/** ") && strings.HasSuffix(line, " */") && strings.Count(line, "*") == 3
		inComment = inComment || line == "/**"
		if lines[i] = line; inComment || isType || strings.HasPrefix(line, "//") {
			lines[i] = ""
		}
		inComment = inComment && line != "*/"
	}
	require.Equal(t, lines, strings.Split(get("/assets/"+name).Body.String(), "\n"), name)
}
