package samples

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func anyFolder(string) error { return nil }

func TestAnotherProgramsFileIsRefusedAndKept(t *testing.T) {
	const name = "samples.jsonl"
	for _, text := range []string{"notes", `{"sample": "A1"}` + "\n", `{"time":"2026-01-05T12:00:00Z"}`, `{"web": [{"ip": "a"}]}`} {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
		_, err := Open(folder, func(string) error { t.Error("prepared too early"); return nil })
		require.ErrorContains(t, err, name+" is not a file of the API server", text)
		kept, err := os.ReadFile(filepath.Join(folder, name))
		require.NoError(t, err)
		require.Equal(t, text, string(kept))
	}
}

func TestADamagedFileIsReplacedByAPrivateOne(t *testing.T) {
	for _, text := range []string{"", `{"ti`, `{"time":"2026`, "\x00\x00"} {
		folder := t.TempDir()
		for _, name := range []string{"samples.jsonl", "samples.jsonl.new"} {
			require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(text), 0o644))
		}
		s, err := Open(folder, anyFolder)
		require.NoError(t, err, text)
		info, err := os.Stat(s.path)
		require.NoError(t, err)
		require.Equal(t, os.FileMode(0o600), info.Mode())
	}
}
