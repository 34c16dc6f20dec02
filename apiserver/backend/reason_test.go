package backend

import (
	"runtime"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"xce.example/apiserver/model"
)

func TestARefusedRequestHasItsReason(t *testing.T) {
	_, err := Check("joblst", nil)
	var e *model.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, "E_XCE_INVALID", e.Code)
	require.Equal(t, model.Reason{Code: "unknown_json_operation", Arguments: map[string]string{"operation": "joblst"},
		RetryClass: model.RetryNever, HTTPStatus: 400}, e.Reason)
}

func TestGenericReasonsAreThoseOfLibxce(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, err := Check("joblst", nil) // replaces the thread's last error
	require.Error(t, err)
	statuses := []int{int(syscall.ECANCELED)}
	for status := model.StatusRedirect; status <= model.StatusForked; status++ {
		statuses = append(statuses, status)
	}
	compared := 0
	for _, status := range statuses {
		if own, listed := model.GenericReasons[statusName(status)]; listed {
			library := lastReason(status)
			require.Equal(t, model.Reason{Code: library.Code, RetryClass: library.RetryClass}, own)
			compared++
		}
	}
	require.Len(t, model.GenericReasons, compared)
}
