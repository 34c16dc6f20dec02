package backend

/*
#include <stdbool.h>
#include <stdint.h>
#include <xce/client.h>
*/
import "C"

import (
	"fmt"
	"runtime/cgo"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"
)

const (
	logBurst = 30
	logEvery = 5 * time.Second
)

// throttle lets through logBurst lines at once and one more every logEvery: a long outage must not fill the disk with attempts.
type throttle struct {
	limit   *rate.Limiter
	dropped atomic.Int64
}

func newThrottle() *throttle {
	return &throttle{limit: rate.NewLimiter(rate.Every(logEvery), logBurst)}
}

// pass says whether a line may be logged at now, and how many were dropped before it.
func (t *throttle) pass(now time.Time) (ok bool, dropped int64) {
	if !t.limit.AllowN(now, 1) {
		t.dropped.Add(1)
		return false, 0
	}
	return true, t.dropped.Swap(0)
}

var clibThrottle, clibWarnings = newThrottle(), newThrottle()

//export goBackendAnswered
func goBackendAnswered(handle C.uintptr_t, joined C.bool) {
	cgo.Handle(handle).Value().(*Client).answered(bool(joined))
}

//export goBackendFailed
func goBackendFailed(handle C.uintptr_t, last *C.xce_error_t) C.bool {
	return C.bool(cgo.Handle(handle).Value().(*Client).failed(errorOf(last)))
}

// goBackendInStep logs the end of an outage if the throttle has dropped libxce's own line about it.
//
//export goBackendInStep
func goBackendInStep(handle C.uintptr_t, revision C.uint64_t) {
	if dropped := clibThrottle.dropped.Swap(0); dropped > 0 {
		client := cgo.Handle(handle).Value().(*Client)
		client.log.Named("libxce").Info(fmt.Sprintf("joined the cluster through %s at revision %d", client.Connection().Master, uint64(revision)),
			zap.Int64("lines_dropped", dropped))
	}
}

// goBackendPush runs on libxce's handler thread and must not block: the hub never does.
//
//export goBackendPush
func goBackendPush(handle C.uintptr_t, event *C.xce_event_t) {
	hub := cgo.Handle(handle).Value().(*Client).hub
	if outline, ok := outlineOf(event); !ok || hub.Skips(&outline, time.Now()) {
		return
	}
	if converted, ok := goEvent(event); ok {
		hub.Publish(converted)
	}
}

// goBackendLog takes libxce's log lines, on any thread.
//
//export goBackendLog
func goBackendLog(level C.int, line *C.char) {
	log := clibLog.Load()
	if log == nil {
		return
	}
	text := C.GoString(line)
	limit := clibThrottle
	if level >= C.XCE_LOG_WARN {
		limit = clibWarnings // not crowded out by the rest
	}
	ok, dropped := limit.pass(time.Now())
	if !ok {
		return
	}
	log = log.Named("libxce")
	if dropped > 0 {
		log = log.With(zap.Int64("lines_dropped", dropped))
	}
	switch level {
	case C.XCE_LOG_DEBUG:
		log.Debug(text)
	case C.XCE_LOG_INFO:
		log.Info(text)
	case C.XCE_LOG_WARN:
		log.Warn(text)
	default:
		log.Error(text)
	}
}
