package e2e

import (
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// freeAddress reserves a port until the test ends. A server can listen on it, also after a restart,
// but the kernel gives it to no other caller and to no outgoing connection.
func freeAddress(t *testing.T) string {
	holder, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	require.NoError(t, err)
	t.Cleanup(func() { _ = syscall.Close(holder) })
	require.NoError(t, syscall.SetsockoptInt(holder, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	require.NoError(t, syscall.Bind(holder, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	bound, err := syscall.Getsockname(holder)
	require.NoError(t, err)
	return fmt.Sprint("127.0.0.1:", bound.(*syscall.SockaddrInet4).Port)
}

// Without the reservation, 600 ports would include a repeated one in almost every run.
func TestFreeAddressesDifferAndCanBeListenedOn(t *testing.T) {
	seen := map[string]bool{}
	for range 600 {
		address := freeAddress(t)
		require.False(t, seen[address], address)
		seen[address] = true
		listener, err := net.Listen("tcp", address)
		require.NoError(t, err)
		require.NoError(t, listener.Close())
	}
}
