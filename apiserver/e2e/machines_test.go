package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// inOwnNetwork runs the test in a process with a new network namespace, in which it is root. It
// returns true in that process, and false in the caller once that process has passed.
func inOwnNetwork(t *testing.T) bool {
	const mark = "XCE_TEST_HAS_OWN_NETWORK"
	if os.Getenv(mark) != "" {
		return true
	}
	words := []string{"--net", os.Args[0], "-test.run=^" + t.Name() + "$"}
	if os.Geteuid() != 0 {
		words = slices.Insert(words, 0, "--map-root-user")
	}
	again := exec.Command(installed(t, "unshare"), words...)
	again.Env = append(os.Environ(), mark+"=1")
	again.Stdout, again.Stderr = os.Stdout, os.Stderr
	again.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	require.NoError(t, again.Run())
	return false
}

// machine is a network namespace on a switch. The test reaches it even during a partition.
type machine struct {
	t       *testing.T
	address string
	enter   []string // the command that runs another one there; nil: in the test's own network
}

// ip may be called from any goroutine.
func (m *machine) ip(commands ...string) {
	words := slices.Concat(m.enter, []string{"/usr/sbin/ip", "-batch", "-"})
	command := exec.Command(words[0], words[1:]...)
	command.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	out, err := command.CombinedOutput()
	assert.NoError(m.t, err, "%q: %s", commands, out)
}

// newMachines needs inOwnNetwork.
func newMachines(t *testing.T, count int) (machines []*machine) {
	here := &machine{t: t}
	here.ip("link set lo up", "link add switch type bridge", "addr add 10.77.0.1/24 dev switch",
		"link set switch up")
	for i := range count {
		holder := exec.Command("sleep", "infinity")
		holder.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
		require.NoError(t, holder.Start())
		t.Cleanup(func() { kill(holder) })
		pid := holder.Process.Pid
		m := &machine{t, fmt.Sprint("10.77.0.", 11+i),
			[]string{installed(t, "nsenter"), fmt.Sprintf("--net=/proc/%d/ns/net", pid)}}
		here.ip(fmt.Sprintf("link add port%d type veth peer name card netns %d", i, pid),
			fmt.Sprintf("link set port%d master switch up", i))
		m.ip("link set lo up", "addr add "+m.address+"/24 dev card", "link set card up")
		machines = append(machines, m)
	}
	require.False(t, t.Failed())
	return machines
}

// isolate silently loses all packets between this machine and the others, until heal is called.
func (m *machine) isolate(all []*machine) (heal func()) {
	forEachPair := func(command string) {
		for _, other := range all {
			if other != m {
				m.ip(fmt.Sprintf(command, other.address))
				other.ip(fmt.Sprintf(command, m.address))
			}
		}
	}
	forEachPair("neigh replace %s lladdr 02:00:00:00:00:01 dev card nud permanent") // no card has it
	return func() { forEachPair("neigh del %s dev card") }
}
