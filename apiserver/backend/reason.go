package backend

/*
#include <xce/client.h>
*/
import "C"

import (
	"encoding/json"
	"unsafe"

	"xce.example/apiserver/model"
)

// lastReason returns the cause of this operating system thread's last call, which failed with that (positive) status.
func lastReason(status int) (reason model.Reason) {
	var out *C.char
	n := C.xcecli_error_json(C.int(-status), &out)
	defer C.xce_free_json(out)
	if n < 0 || json.Unmarshal(C.GoBytes(unsafe.Pointer(out), n), &reason) != nil {
		return model.Reason{}
	}
	return reason
}

// statusName returns a name such as "E_XCE_PERM".
func statusName(status int) string { return C.GoString(C.xce_errname(C.int(status))) }

// invalid reports a request that libxce refused to send.
func invalid(message string, reason model.Reason) *model.Error {
	e := model.Invalid("%s", message)
	e.Reason = reason
	return e
}
