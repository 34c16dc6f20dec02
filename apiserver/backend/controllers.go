package backend

// #include <xce/client.h>
import "C"

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"strings"
	"sync"
	"time"

	"xce.example/apiserver/model"
)

const (
	probeDeadline = 700 * time.Millisecond // to connect, and again for the answer
	surveyKeptFor = 2 * time.Second
)

// survey is one round of questions to all controllers, which concurrent requests share.
type survey struct {
	done   chan struct{}
	result model.Controllers
	ended  time.Time
}

func (s *survey) isOutdated() bool {
	select {
	case <-s.done:
		return time.Since(s.ended) > surveyKeptFor
	default:
		return false
	}
}

// Controllers asks each controller over a connection of its own, so it needs no primary and
// bypasses the circuit breaker. The answer may be two seconds old.
func (c *Client) Controllers(ctx context.Context) (model.Controllers, error) {
	c.surveyMu.Lock()
	if c.survey == nil || c.survey.isOutdated() {
		if !c.caller.begin() {
			c.surveyMu.Unlock()
			return model.Controllers{}, model.NotReady("the apiserver is shutting down", time.Second)
		}
		c.survey = &survey{done: make(chan struct{})}
		go c.runSurvey(c.survey)
	}
	current := c.survey
	c.surveyMu.Unlock()
	select {
	case <-current.done:
		return current.result, nil
	case <-ctx.Done():
		return model.Controllers{}, gaveUp
	}
}

func (c *Client) runSurvey(s *survey) {
	defer c.caller.running.Done()
	defer close(s.done)
	s.result.Controllers = make([]model.Controller, len(c.peers))
	var all sync.WaitGroup
	var mu sync.Mutex
	for i, address := range c.peers {
		all.Go(func() {
			status, err := c.probe(address)
			mu.Lock()
			defer mu.Unlock()
			s.result.Controllers[i] = model.Controller{Address: address, Responds: err == nil,
				Condition: conditionOf(status, err)}
			s.result.PrimaryFound = s.result.PrimaryFound || status.isOfPrimary()
		})
	}
	all.Wait()
	s.ended = time.Now()
}

// probed is the answer of a controller, or that of the primary to which it has redirected.
type probed struct {
	ID         uint64 `json:"answered_by"`
	LeaderID   uint64 `json:"leader_id"`
	Ready      bool   `json:"ready"`
	Disk       string `json:"disk"`
	redirected bool
}

func (p probed) isOfPrimary() bool { return p.Ready && p.ID == p.LeaderID }

func (c *Client) probe(address string) (status probed, err error) {
	config := c.config
	config.Peers, config.Timeout = []string{address}, probeDeadline
	settings, _, err := clientConfig(&config)
	if err != nil {
		return status, err
	}
	alone := &Client{}
	if err := alone.init(settings); err != nil {
		return status, err
	}
	defer C.xcecli_ctx_free(alone.ctx)
	runtime.LockOSThread() // last errors belong to the operating system's thread
	defer runtime.UnlockOSThread()
	var last C.xce_error_t
	var attempts string
	if C.xcecli_start(alone.ctx) < 0 { // it fails without a primary, and leaves the context usable
		C.xcecli_last_error(&last)
		attempts = errorOf(&last).Trail
	}
	text, rc := runJSON(alone.ctx, "clusterstatus", nil)
	if rc < 0 {
		C.xcecli_last_error(&last)
		failure := errorOf(&last)
		failure.Trail = cmp.Or(attempts, failure.Trail)
		return status, failure
	}
	connected := alone.currentMaster()
	status.redirected = connected != "" && connected != address
	return status, json.Unmarshal(text, &status)
}

func conditionOf(status probed, err error) string {
	var failure *model.Error
	switch {
	case errors.As(err, &failure) && strings.Contains(failure.Trail, "ECONNREFUSED"):
		return "not running: connection refused"
	case failure != nil && failure.Unreachable():
		return "does not answer: it may be paused, overloaded or disconnected"
	case err != nil:
		return "cannot be asked: " + err.Error()
	case status.redirected, status.LeaderID != 0 && status.LeaderID != status.ID:
		return "running as a standby"
	case status.isOfPrimary():
		return "primary"
	case status.Disk != "ok":
		return "running: " + status.Disk
	case status.LeaderID != 0:
		return "elected as primary, but not ready yet"
	}
	return "running, but has found no primary"
}
