package e2e

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestADataDirectoryThatOthersCanWriteToIsRefusedAndLeftAlone(t *testing.T) {
	c := prepare(t)
	shared := filepath.Join(c.dir, "shared")
	require.NoError(t, os.Mkdir(shared, 0o700))
	require.NoError(t, os.Chmod(shared, 0o777))
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	server := exec.CommandContext(ctx, program(t, "apiserver/xce_apiserver"),
		"--listen", "127.0.0.1:0", "--peers", c.masters, "--data-dir", shared)
	output, _ := server.CombinedOutput()
	require.Equal(t, 1, server.ProcessState.ExitCode(), string(output))
	require.Contains(t, string(output), "shared is writable by every user")
	info, err := os.Stat(shared)
	require.NoError(t, err)
	require.Equal(t, os.FileMode(0o777), info.Mode().Perm())
	require.NoFileExists(t, filepath.Join(shared, "samples.jsonl"))
}
