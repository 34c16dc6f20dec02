package backend

/*
#include <stdlib.h>
#include <xce/privacy.h>
*/
import "C"

import (
	"encoding/json"
	"runtime"
	"unsafe"

	"xce.example/apiserver/model"
)

// JobSubject is the kind of a job event's subject.
const JobSubject = model.SubjectKind(C.XCE_SUBJECT_JOB)

var sights = map[C.xce_sight_t]model.Sight{
	C.XCE_SEES_REDACTED: model.SeesRedacted,
	C.XCE_SEES_ALL:      model.SeesAll,
}

// privacyFilter owns a viewer of libxce, which the garbage collector frees.
type privacyFilter struct{ viewer *C.xce_viewer_t }

// PrivacyFilter makes a person's filter from the answer of the operation "access".
func (*Client) PrivacyFilter(person *model.Person, access json.RawMessage) (model.PrivacyFilter, error) {
	text, user := C.CString(string(access)), C.CString(person.User)
	defer C.free(unsafe.Pointer(text))
	defer C.free(unsafe.Pointer(user))
	runtime.LockOSThread() // last errors belong to the operating system's thread
	defer runtime.UnlockOSThread()
	var viewer *C.xce_viewer_t
	if C.xce_viewer_new(text, user, C.bool(person.Role == model.Admin), &viewer) < 0 {
		var last C.xce_error_t
		C.xcecli_last_error(&last)
		return nil, errorOf(&last)
	}
	filter := &privacyFilter{viewer}
	runtime.SetFinalizer(filter, func(f *privacyFilter) { C.xce_free_viewer(f.viewer) })
	return filter, nil
}

func (f *privacyFilter) Sees(subject model.Subject) model.Sight {
	defer runtime.KeepAlive(f)
	asked := C.xce_subject_t{kind: C.xce_subject_kind_t(subject.Kind),
		user: C.CString(subject.User), account: C.CString(subject.Account)}
	defer C.free(unsafe.Pointer(asked.user))
	defer C.free(unsafe.Pointer(asked.account))
	return sights[C.xce_viewer_sees(f.viewer, &asked)]
}

func (f *privacyFilter) SeesSums(user, account string) bool {
	return f.Sees(model.Subject{Kind: C.XCE_SUBJECT_SUMS, User: user, Account: account}) == model.SeesAll
}

func (f *privacyFilter) SeesSameAs(other model.PrivacyFilter) bool {
	defer runtime.KeepAlive(f)
	defer runtime.KeepAlive(other)
	that, ok := other.(*privacyFilter)
	return ok && bool(C.xce_viewer_sees_same(f.viewer, that.viewer))
}

// setContents gives an event its subject and its JSON, whole and redacted.
func setContents(event *model.Event, from *C.xce_event_t, whole []byte) bool {
	var redacted *C.char
	n := C.xce_event_redacted_json(from, &redacted)
	defer C.xce_free_json(redacted)
	var subject C.xce_subject_t
	if n < 0 || C.xce_event_subject(from, &subject) < 0 {
		return false
	}
	event.Subject = model.Subject{Kind: model.SubjectKind(subject.kind),
		User: C.GoString(subject.user), Account: C.GoString(subject.account)}
	event.JSON = whole
	if n > 0 {
		event.Private, event.JSON = whole, C.GoBytes(unsafe.Pointer(redacted), n)
	}
	return true
}
