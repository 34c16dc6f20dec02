package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADataDirectoryThatOthersCanWriteToGivesAWarningAndKeepsItsMode(t *testing.T) {
	c := prepare(t)
	shared := filepath.Join(c.dir, "shared")
	require.NoError(t, os.Mkdir(shared, 0o700))
	require.NoError(t, os.Chmod(shared, 0o777))
	c.apiFlags = []string{"--data-dir", shared}
	c.startAll()
	output, err := os.ReadFile(filepath.Join(c.dir, "api.log"))
	require.NoError(t, err)
	require.Contains(t, string(output), "shared is writable by every user")
	info, err := os.Stat(shared)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o777), info.Mode().Perm())
	require.FileExists(t, filepath.Join(shared, "samples.jsonl"))
}
