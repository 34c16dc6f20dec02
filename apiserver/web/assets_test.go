package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAScriptLosesOnlyItsIndentation(t *testing.T) {
	source, err := files.ReadFile("job.js")
	require.NoError(t, err)
	lines := strings.Split(string(source), "\n")
	for i := range lines {
		lines[i] = strings.TrimLeft(lines[i], " ")
	}
	require.Equal(t, lines, strings.Split(get("/assets/job.js").Body.String(), "\n"))
}
