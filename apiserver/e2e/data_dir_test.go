package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestADataDirectoryThatOthersCanWriteToIsRefusedAndKept(t *testing.T) {
	c := prepare(t)
	shared := filepath.Join(c.dir, "shared")
	require.NoError(t, os.Mkdir(shared, 0o700))
	require.NoError(t, os.Chmod(shared, 0o777))
	output, err := exec.Command(program(t, "apiserver/xce_apiserver"), "--peers", c.peers,
		"--listen", "127.0.0.1:0", "--data-dir", shared).CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(output), "shared is writable by every user")
	info, err := os.Stat(shared)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o777), info.Mode().Perm())
	files, err := os.ReadDir(shared)
	require.NoError(t, err)
	require.Empty(t, files)
}
