//go:build !libxce_only

package backend

/*
#include <stdlib.h>
#include "common/base/data_dir_c_api.h"
*/
import "C"

import (
	"errors"
	"unsafe"
)

// MakeDataDir accepts a directory by the rules of all daemons, and creates it if it is missing.
func MakeDataDir(path string) error {
	text := C.CString(path)
	defer C.free(unsafe.Pointer(text))
	wrong := C.xce_make_data_dir(text)
	if wrong == nil {
		return nil
	}
	defer C.free(unsafe.Pointer(wrong))
	return errors.New(C.GoString(wrong))
}
