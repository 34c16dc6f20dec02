package backend

/*
#include <stdlib.h>
#include <xce/client.h>
*/
import "C"

import (
	"context"
	"encoding/json"
	"errors"
	"runtime"
	"syscall"
	"time"
	"unsafe"

	"xce.example/apiserver/model"
)

// Ask runs an operation that reads. Requests and answers are those of xcecli_json, which has the operations.
func (c *Client) Ask(ctx context.Context, operation string, request any) (json.RawMessage, error) {
	return c.run(ctx, operation, request, false)
}

// Change runs an operation that writes.
func (c *Client) Change(ctx context.Context, operation string, request any) (json.RawMessage, error) {
	return c.run(ctx, operation, request, true)
}

func (c *Client) run(ctx context.Context, operation string, request any, write bool) (json.RawMessage, error) {
	text, err := encode(request)
	if err != nil {
		return nil, err
	}
	slots := c.caller.slots
	if operation == "joblog" {
		slots = c.caller.outputs
	}
	answer, err := callIn(ctx, c.caller, slots, write, func(deadline time.Duration) (answer json.RawMessage, err error) {
		err = c.write(ctx, deadline, func() (rc C.int) {
			answer, rc = runJSON(c.ctx, operation, text)
			return rc
		})
		return answer, err
	})
	if e := (*model.Error)(nil); errors.As(err, &e) && e.Status == int(syscall.EINVAL) { // libxce's own refusal, which says nothing about the controllers
		err = invalid(e.Message, e.Reason)
	}
	return answer, err
}

func encode(request any) ([]byte, error) {
	if request == nil {
		return nil, nil
	}
	return json.Marshal(request)
}

// Check says what libxce itself finds wrong with a request, or nil. The answer is what it can tell without a cluster: the schemas, or a submission
// as it was understood.
func Check(operation string, request any) (json.RawMessage, error) {
	return check(nil, operation, request)
}

// check needs a context only for what the library remembers, such as the cluster's name.
func check(ctx C.xcecli_ctx_t, operation string, request any) (json.RawMessage, error) {
	text, err := encode(request)
	if err != nil {
		return nil, err
	}
	runtime.LockOSThread() // last errors belong to the operating system's thread
	defer runtime.UnlockOSThread()
	answer, rc := runJSON(ctx, operation, text)
	if rc >= 0 {
		return answer, nil
	}
	var last C.xce_error_t
	C.xcecli_last_error(&last)
	return nil, invalid(C.GoString(&last.message[0]), lastReason(int(-rc)))
}

// Schemas describes the values, by name.
func (c *Client) Schemas() (json.RawMessage, error) { return Check("schemas", nil) }

// ParseSubmission turns options and a script's option lines into the fields of a submission.
func (c *Client) ParseSubmission(request any) (json.RawMessage, error) {
	if !c.caller.begin() {
		return nil, model.NotReady("the apiserver is shutting down", time.Second)
	}
	defer c.caller.running.Done()
	return check(c.ctx, "parse_submission", request)
}

// ParseTime reads a time as users type it.
func (c *Client) ParseTime(text string) (json.RawMessage, error) {
	return Check("parse_time", map[string]string{"text": text})
}

func runJSON(ctx C.xcecli_ctx_t, operation string, request []byte) (json.RawMessage, C.int) {
	name, text := C.CString(operation), C.CString(string(request))
	defer C.free(unsafe.Pointer(name))
	defer C.free(unsafe.Pointer(text))
	var out *C.char
	n := C.xcecli_json(ctx, name, text, &out)
	defer C.xce_free_json(out)
	return C.GoBytes(unsafe.Pointer(out), max(0, n)), n
}

// goEvent converts what streams show; ok is false for events that concern other daemons. One that cannot be converted becomes a gap.
func goEvent(from *C.xce_event_t) (event model.Event, ok bool) {
	var out *C.char
	n := C.xce_event_json(from, &out)
	defer C.xce_free_json(out)
	if n == 0 {
		return event, false
	}
	if !setContents(&event, from, C.GoBytes(unsafe.Pointer(out), max(0, n))) ||
		json.Unmarshal(event.JSON, &event) != nil {
		return model.Event{Kind: "gap", Revision: uint64(from.revision)}, true
	}
	return event, true
}
