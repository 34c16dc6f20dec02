package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAScriptLosesOnlyItsIndentationAndTypeComments(t *testing.T) {
	source, err := files.ReadFile("timeline.js")
	require.NoError(t, err)
	lines := strings.Split(string(source), "\n")
	for i := range lines {
		lines[i] = strings.TrimLeft(lines[i], " ")
		if strings.HasPrefix(lines[i], "/** ") && strings.HasSuffix(lines[i], " */") && strings.Count(lines[i], "*") == 3 {
			lines[i] = ""
		}
	}
	require.Equal(t, lines, strings.Split(get("/assets/timeline.js").Body.String(), "\n"))
}
