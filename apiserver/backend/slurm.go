//go:build !libxce_only

package backend

/*
#include <stdlib.h>
#include <string.h>
#include "slurm/rest/c_api.h"
*/
import "C"

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"
	"unsafe"

	"xce.example/apiserver/model"
)

// errNotAsked keeps an answer that needed no controller from counting as a sign of their health.
var errNotAsked = errors.New("the controllers were not asked")

// Slurm gives the next part of the answer to a request to Slurm's REST API, with the rights of the
// context's person. After an error, the same request may be repeated.
func (c *Client) Slurm(ctx context.Context, request model.SlurmRequest) (model.SlurmAnswer, error) {
	write := request.Method != http.MethodGet
	answer, err := callIn(ctx, c.caller, c.caller.slurmCalls, write, func(deadline time.Duration) (answer model.SlurmAnswer, err error) {
		asked := false
		err = c.withThread(ctx, deadline, func() (rc C.int) {
			answer, asked, rc = answerSlurm(c.ctx, request)
			return rc
		})
		if asked && answer.Status == http.StatusForbidden {
			model.DenialOf(ctx).ByController.Store(true)
		}
		if err == nil && !asked {
			err = errNotAsked
		}
		return answer, err
	})
	if errors.Is(err, errNotAsked) {
		err = nil
	}
	return answer, err
}

// SlurmOffline answers a refused request, or one for the OpenAPI document. It asks no controller.
func (*Client) SlurmOffline(request model.SlurmRequest) model.SlurmAnswer {
	answer, _, rc := answerSlurm(nil, request)
	if rc < 0 {
		return model.SlurmAnswer{Status: http.StatusInternalServerError, Text: []byte("this request needs the controllers\n")}
	}
	return answer
}

func answerSlurm(ctx C.xcecli_ctx_t, request model.SlurmRequest) (answer model.SlurmAnswer, asked bool, rc C.int) {
	encoded, _ := json.Marshal(request) // strings and numbers cannot fail
	head, body := C.CString(string(encoded)), C.CString(string(request.Body))
	defer C.free(unsafe.Pointer(head))
	defer C.free(unsafe.Pointer(body))
	var out C.xce_slurm_answer_t
	if rc = C.xce_slurm_answer(ctx, head, body, C.size_t(len(request.Body)), &out); rc < 0 {
		return answer, true, rc
	}
	defer C.free(unsafe.Pointer(out.text))
	defer C.free(unsafe.Pointer(out.cursor))
	text := C.GoBytes(unsafe.Pointer(out.text), C.int(C.strlen(out.text)))
	return model.SlurmAnswer{Status: int(out.status), IsJSON: bool(out.is_json), Text: text, Cursor: C.GoString(out.cursor)}, bool(out.asked), 0
}
