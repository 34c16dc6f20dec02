package outside

import (
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAFileThatHangsDelaysNobodyForLong(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	require.NoError(t, os.WriteFile(path, []byte("one"), 0o600))
	read := func() (string, error) { data, err := os.ReadFile(path); return string(data), err }
	var wrong atomic.Value
	f, err := NewFile(read, func(err error) { wrong.Store(err == nil) }, path)
	require.NoError(t, err)
	now := time.Now()
	f.Now = func() time.Time { now = now.Add(2 * lookEvery); return now }
	require.NoError(t, os.WriteFile(path, []byte("second"), 0o600))
	require.Equal(t, "second", f.Get())
	require.Equal(t, true, wrong.Load())
	// Reading a FIFO that nobody writes to takes for ever, as a file of a server that is away does.
	require.NoError(t, os.Remove(path))
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	began := time.Now()
	for range 100 {
		require.Equal(t, "second", f.Get())
	}
	require.Less(t, time.Since(began), 3*patience)
	require.NoError(t, os.WriteFile(path, []byte("third"), 0o600)) // it answers again
	require.Eventually(t, func() bool { f.mu.Lock(); defer f.mu.Unlock(); return f.value == "third" }, 10*time.Second, time.Millisecond)
}

func TestNameServicesThatHangAreAskedByFew(t *testing.T) {
	var asked atomic.Int32
	hang := make(chan struct{})
	u := NewUsers(func(name string) (*user.User, error) {
		if name == "ann" {
			return &user.User{Username: name, Uid: "7", Gid: "8", HomeDir: "/home/ann"}, nil
		}
		asked.Add(1)
		<-hang
		return nil, user.UnknownUserError(name)
	})
	found, err := u.Find("ann")
	require.NoError(t, err)
	require.Equal(t, User{"ann", 7, 8, "/home/ann"}, found)
	began := time.Now()
	for i := range 1000 {
		_, err := u.Find([]string{"bob", "carl"}[i%2])
		require.ErrorIs(t, err, ErrNoAnswer)
	}
	require.Less(t, time.Since(began), 4*patience)
	require.Equal(t, int32(2), asked.Load())
	found, err = u.Find("ann")
	require.NoError(t, err)
	require.Equal(t, uint32(7), found.UID)
	close(hang)
	require.Eventually(t, func() bool {
		_, err := u.Find("bob")
		return err != nil && !errors.Is(err, ErrNoAnswer)
	}, 10*time.Second, time.Millisecond)
}
