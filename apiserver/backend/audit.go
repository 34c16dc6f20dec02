package backend

/*
#include <stdlib.h>
#include <xce/client.h>
*/
import "C"

import (
	"context"
	"time"
	"unsafe"
)

// AuditDenial has the primary write to its audit log that this server denied a request of ctx's
// person. what is one line. controller/service/replies.cc reads the report.
func (c *Client) AuditDenial(ctx context.Context, what, why string) error {
	_, err := call(ctx, c.caller, false, func(deadline time.Duration) (struct{}, error) {
		report := C.CString("denied " + what + "\n" + why)
		defer C.free(unsafe.Pointer(report))
		return struct{}{}, c.withThread(ctx, deadline, func() C.int { return C.xcecli_schedadmin(c.ctx, report, nil, 0) })
	})
	return err
}
