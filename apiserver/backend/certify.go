//go:build !libxce_only

package backend

/*
#include <stdlib.h>
#include "model/tls/certify_c_api.h"
*/
import "C"

import (
	"errors"
	"time"
	"unsafe"

	"xce.example/apiserver/model"
)

// Certify signs a temporary certificate for a user's public key. Both texts are PEM.
func (c *Client) Certify(person *model.Person, publicKey string) (string, error) {
	var texts []*C.char
	for _, text := range []string{c.config.TLSCert, c.config.TLSKey, person.User, publicKey,
		person.Token.ID} {
		texts = append(texts, C.CString(text))
		defer C.free(unsafe.Pointer(texts[len(texts)-1]))
	}
	issued := max(person.Token.Issued.Unix(), 0)
	left := time.Until(person.Token.Expires.Add(model.ClockLeeway))
	var out *C.char
	ok := C.xce_certify_user(texts[0], texts[1], texts[2], C.uint32_t(person.UID),
		C.uint32_t(person.GID), texts[4], C.int64_t(issued), C.int64_t(left/time.Second), texts[3], &out)
	defer C.free(unsafe.Pointer(out))
	if !ok {
		return "", errors.New(C.GoString(out))
	}
	return C.GoString(out), nil
}
