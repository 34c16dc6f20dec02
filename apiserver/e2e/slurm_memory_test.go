package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	mebibyte    = 1 << 20
	jobsPerUser = 10_000 // the default limit
)

// peakMemory is the most that has been resident since resetPeakMemory, in bytes.
func (c *cluster) peakMemory(daemon *exec.Cmd) int64 {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", daemon.Process.Pid))
	require.NoError(c.t, err)
	kib, err := strconv.ParseInt(string(regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)[1]), 10, 64)
	require.NoError(c.t, err)
	return kib << 10
}

// resetPeakMemory returns what is resident now, in bytes.
func (c *cluster) resetPeakMemory(daemon *exec.Cmd) int64 {
	require.NoError(c.t, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", daemon.Process.Pid), []byte("5"), 0))
	return c.peakMemory(daemon)
}

// submitHeldJob repeats a request that is refused for now, as the API asks its clients to.
func (c *cluster) submitHeldJob() int {
	for deadline := time.Now().Add(time.Minute); ; {
		status, _, _ := c.do("POST", "/api/v1/jobs", `{"command": ["true"], "hold": true}`, "")
		if status != http.StatusTooManyRequests || time.Now().After(deadline) {
			return status
		}
	}
}

// submitHeldJobs uses XCE's own API, which takes many more requests at once from one user.
func (c *cluster) submitHeldJobs(count int) {
	const clients = 48
	c.http.Transport = &http.Transport{MaxIdleConnsPerHost: clients}
	var sent, failed atomic.Int64
	var running sync.WaitGroup
	for range clients {
		running.Add(1)
		go func() {
			defer running.Done()
			for sent.Add(1) <= int64(count) && failed.Load() == 0 {
				if c.submitHeldJob() != http.StatusCreated {
					failed.Add(1)
				}
			}
		}()
	}
	running.Wait()
	require.Zero(c.t, failed.Load())
}

// countSlurmJobs reads a list without keeping it, and returns its number of jobs and bytes.
func (c *cluster) countSlurmJobs(path string) (jobs int, size int64) {
	request, err := http.NewRequest("GET", c.url+path, nil)
	require.NoError(c.t, err)
	request.Header.Set("Authorization", "Bearer "+c.token)
	answer, err := http.DefaultClient.Do(request) // a long list outlasts the timeout of c.http
	require.NoError(c.t, err)
	defer answer.Body.Close()
	require.Equal(c.t, http.StatusOK, answer.StatusCode)
	decoder := json.NewDecoder(answer.Body)
	next := func() json.Token {
		token, err := decoder.Token()
		require.NoError(c.t, err)
		return token
	}
	var value json.RawMessage
	for next(); decoder.More(); {
		if next() != "jobs" {
			require.NoError(c.t, decoder.Decode(&value))
			continue
		}
		for next(); decoder.More(); jobs++ {
			require.NoError(c.t, decoder.Decode(&value))
		}
		next()
	}
	require.Equal(c.t, json.Delim('}'), next())
	return jobs, decoder.InputOffset()
}

// XCE_LISTED_JOBS sets the length of the longer list. The shorter one has a tenth of that.
func TestSlurmsListOfJobsNeedsBoundedMemory(t *testing.T) {
	longer := 10_000
	if text := os.Getenv("XCE_LISTED_JOBS"); text != "" {
		var err error
		longer, err = strconv.Atoi(text)
		require.NoError(t, err)
	}
	c, become := startSlurmCluster(t)
	var submitted int
	var sizes, peaks []int64
	for _, length := range []int{longer / 10, longer} {
		for submitted < length {
			count := min(length-submitted, jobsPerUser)
			become(fmt.Sprint("user", submitted), 10_000+submitted)
			c.submitHeldJobs(count)
			submitted += count
		}
		kill(c.apiserver) // a new one has no spare memory from the submissions
		c.startAPI()
		c.waitReady()
		primary := c.controllers[c.primary()]
		idle, stored := c.resetPeakMemory(c.apiserver), c.resetPeakMemory(primary)
		jobs, size := c.countSlurmJobs(slurmAPI + "jobs")
		require.Equal(t, length, jobs)
		server, controller := c.peakMemory(c.apiserver), c.peakMemory(primary)
		t.Logf("%d jobs, %d MiB of JSON; resident MiB before and at the peak: API server %d, %d; primary %d, %d",
			jobs, size/mebibyte, idle/mebibyte, server/mebibyte, stored/mebibyte, controller/mebibyte)
		sizes, peaks = append(sizes, size), append(peaks, server-idle+controller-stored)
	}
	// Keeping the list would cost at least its size.
	require.Less(t, peaks[1]-peaks[0], (sizes[1]-sizes[0])/2)
}
