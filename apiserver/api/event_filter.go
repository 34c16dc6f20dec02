package api

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

const maxFilterIDs = 500

// eventKinds are the values of the kind parameter. Each includes the object's removal event.
var eventKinds = []string{"job", "host", "queue", "reservation", "policy"}

// eventFilter selects the events of a stream. The zero value selects all of them.
type eventFilter struct {
	kinds       []string
	ids         []uint64
	user, queue string
}

func eventFilterParameters() (all []*huma.Param) {
	for _, one := range [][2]string{
		{"kind", "comma-separated event kinds to send: " + strings.Join(eventKinds, ", ") + ". Events of the kinds 'gap' and 'shutdown' are never filtered out."},
		{"id", "send only events for these job or array IDs, such as 7,8 (at most 500)"},
		{"user", "send only events for this user's jobs"},
		{"queue", "send only events for jobs in this queue"},
	} {
		all = append(all, &huma.Param{Name: one[0], In: "query", Description: one[1], Schema: &huma.Schema{Type: huma.TypeString}})
	}
	return all
}

func parseEventFilter(query url.Values) (eventFilter, error) {
	filter := eventFilter{user: query.Get("user"), queue: query.Get("queue")}
	if query.Has("kind") {
		filter.kinds = strings.Split(query.Get("kind"), ",")
	}
	for _, kind := range filter.kinds {
		if !slices.Contains(eventKinds, kind) {
			return filter, model.Invalid("unknown event kind %.40q; valid kinds are %s", kind, strings.Join(eventKinds, ", "))
		}
	}
	if query.Has("id") {
		for _, text := range strings.Split(query.Get("id"), ",") {
			id, err := strconv.ParseUint(text, 10, 64)
			if err != nil || id == 0 || len(filter.ids) == maxFilterIDs {
				return filter, model.Invalid("id must be a list of at most %d job IDs, such as 7,8", maxFilterIDs)
			}
			filter.ids = append(filter.ids, id)
		}
	}
	if len(filter.ids) > 0 || filter.user != "" || filter.queue != "" {
		if filter.kinds == nil {
			filter.kinds = []string{"job"}
		} else if !slices.Contains(filter.kinds, "job") {
			return filter, model.Invalid("the id, user and queue filters apply only to job " +
				"events; add 'job' to the kind parameter")
		}
	}
	return filter, nil
}

// maySelect is selects for an outline (see events.Wants), which lacks a job's queues.
func (f eventFilter) maySelect(outline *model.Event) bool {
	f.queue = ""
	return f.selects(outline)
}

func (f eventFilter) selects(event *model.Event) bool {
	kind := strings.TrimSuffix(event.Kind, "_removed")
	if kind == "gap" || f.kinds == nil {
		return true
	}
	if !slices.Contains(f.kinds, kind) {
		return false
	}
	if kind != "job" {
		return true
	}
	job := event.Job // nil for a removal, which names neither a user nor a queue
	named := func(id uint64) bool { return event.Concerns(id) || job != nil && job.ArrayID == id }
	return (len(f.ids) == 0 || slices.ContainsFunc(f.ids, named)) &&
		(job == nil || (f.user == "" || job.User == f.user) && (f.queue == "" || job.Queue == f.queue || slices.Contains(job.Queues, f.queue)))
}
