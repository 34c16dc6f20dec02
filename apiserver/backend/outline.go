package backend

// #include <xce/client.h>
import "C"

import "xce.example/apiserver/model"

// streamedKinds are the events that streams show, with the names that xce_event_json gives them.
var streamedKinds = map[C.xce_event_kind_t]string{
	C.XCE_EVENT_JOB:                 "job",
	C.XCE_EVENT_JOB_REMOVED:         "job_removed",
	C.XCE_EVENT_HOST:                "host",
	C.XCE_EVENT_HOST_REMOVED:        "host_removed",
	C.XCE_EVENT_QUEUE:               "queue",
	C.XCE_EVENT_QUEUE_REMOVED:       "queue_removed",
	C.XCE_EVENT_RESERVATION:         "reservation",
	C.XCE_EVENT_RESERVATION_REMOVED: "reservation_removed",
	C.XCE_EVENT_POLICY:              "policy",
	C.XCE_EVENT_POLICY_REMOVED:      "policy_removed",
	C.XCE_EVENT_GAP:                 "gap",
}

// outlineOf returns what subscribers choose their events by (see events.Wants), without the cost of
// JSON. ok is false for events that concern other daemons.
func outlineOf(from *C.xce_event_t) (outline model.Event, ok bool) {
	outline.Kind, ok = streamedKinds[from.kind]
	outline.Revision = uint64(from.revision)
	if job := from.job; job != nil {
		outline.Job = &model.Job{
			ID:          uint64(job.id),
			ArrayID:     uint64(job.array_id),
			Tasks:       uint32(job.tasks),
			User:        C.GoString(job.spec.user),
			ModifyIndex: uint64(job.modify_index),
		}
	} else if from.kind == C.XCE_EVENT_JOB_REMOVED {
		outline.ID, outline.Tasks = uint64(from.id), uint32(from.tasks)
	}
	return outline, ok
}
