package e2e

import (
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// With both standbys stopped, the primary can append a write to its log but cannot commit it.
func TestAWriteThatCannotBeCommittedHasAnUnknownOutcome(t *testing.T) {
	c := prepare(t)
	c.apiFlags = []string{"--timeout-ms", "2000"}
	c.startAll()
	signalStandbys := func(primary int, signal syscall.Signal) {
		for i, controller := range c.controllers {
			if i != primary {
				require.NoError(t, controller.Process.Signal(signal))
			}
		}
	}
	// A write that arrives after the primary has stepped down is not done, so each case may need several tries.
	tryWithoutStandbys := func(write func(primary int) bool) {
		c.eventually(time.Minute, "an unknown outcome is reported", func() bool {
			c.waitReady()
			primary := c.primary()
			signalStandbys(primary, syscall.SIGSTOP)
			defer signalStandbys(primary, syscall.SIGCONT)
			return write(primary)
		})
	}
	tryWithoutStandbys(func(int) bool {
		status, problem, _ := c.do("POST", "/api/v1/jobs", fmt.Sprintf(sleepJob, "rest"), "")
		if status == http.StatusServiceUnavailable {
			require.NotContains(t, problem["detail"], "may have been applied")
			return false
		}
		require.Equal(t, http.StatusGatewayTimeout, status, problem)
		require.Equal(t, "E_XCE_OUTCOME_UNKNOWN", problem["code"])
		require.Equal(t, false, problem["retryable"])
		return true
	})
	tryWithoutStandbys(func(primary int) bool {
		submit := exec.Command(program(t, "cli/xce"), "--masters", strings.Split(c.masters, ",")[primary], "--deadline", "2", "submit", "--", "true")
		out, _ := submit.CombinedOutput()
		if submit.ProcessState.ExitCode() == 5 {
			require.NotContains(t, string(out), "may have been applied")
			return false
		}
		require.Equal(t, 6, submit.ProcessState.ExitCode(), string(out))
		return true
	})
}
