package api

import (
	"fmt"
	"net/http"
	"strconv"
	"time"

	"xce.example/apiserver/model"
)

const (
	eventsPath    = "/api/v1/events"
	catchUpWithin = time.Second // with the server that a stream comes from
)

// serveEvents streams changes as server-sent events: `event` is the kind, `id` the revision, `data` all that libxce tells of it. A stream that comes
// back with Last-Event-ID gets what it missed, some of it twice (events show whole values, so that does no harm), or 410, which means: come without it, then list
// anew. A stream that reads too slowly gets `gap`, which means the same. So does one whose rights change. `shutdown` says that this server goes down.
func (s *Server) serveEvents(w http.ResponseWriter, r *http.Request) {
	filter, err := parseEventFilter(r.URL.Query())
	if err != nil {
		problemOf(r.Context(), err, true).write(w)
		return
	}
	var after, skipped uint64
	if text := r.Header.Get("Last-Event-ID"); text != "" {
		if after, err = strconv.ParseUint(text, 10, 64); err != nil || after == 0 {
			newProblem(http.StatusBadRequest, "E_XCE_INVALID", "Last-Event-ID must be a "+
				"numeric event ID", requestID(r.Context())).write(w)
			return
		}
	}
	if after > 0 {
		s.hub.CatchUp(after, catchUpWithin)
	}
	subscription := s.hub.Subscribe(after, filter.maySelect)
	if subscription == nil {
		newProblem(http.StatusGone, "E_XCE_STALE", fmt.Sprintf("the events after ID %d are no "+
			"longer available; reconnect without Last-Event-ID, then fetch the current state again",
			after), requestID(r.Context())).write(w)
		return
	}
	defer subscription.Close()
	rights := model.RightsOf(r.Context())
	newRights, stop := s.followRights(r.Context())
	defer stop()
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", noStore)
	out := http.NewResponseController(w)
	_, err = fmt.Fprint(w, "retry: 1000\n: stream of changes\n\n")
	tick := time.NewTicker(s.keepout)
	defer tick.Stop()
	for err == nil {
		// A client that reads nothing must not keep its place for ever.
		_ = out.SetWriteDeadline(time.Now().Add(30 * time.Second)) //nolint:errcheck // not every writer has one
		if err = out.Flush(); err != nil {
			return
		}
		select {
		case event, open := <-subscription.C:
			if !open {
				return
			}
			if skipped = event.Revision; filter.selects(&event) && event.IsVisibleTo(rights) {
				skipped, err = 0, writeEvent(w, event, rights)
			}
		case change := <-newRights:
			if rights = change.rights; change.problem != nil {
				return // the client learns the reason when it connects again
			}
			err = writeEvent(w, model.Event{Kind: "gap", Revision: max(1, s.hub.Last())}, rights)
		case <-tick.C:
			if skipped != 0 { // advances Last-Event-ID, so that a filtered stream can resume after a quiet time
				_, _ = fmt.Fprintf(w, "id: %d\n", skipped)
				skipped = 0
			}
			_, err = fmt.Fprint(w, ": still here\n\n")
		case <-r.Context().Done():
			return
		case <-s.ended:
			_, _ = fmt.Fprint(w, "event: shutdown\nretry: 1000\ndata: "+
				"{\"kind\":\"shutdown\",\"detail\":\"this server is shutting down; connect "+
				"again with Last-Event-ID\"}\n\n")
			_ = out.Flush() // the client has gone: nobody to tell
			return
		}
	}
}

func writeEvent(w http.ResponseWriter, event model.Event, rights *model.Rights) error {
	data, err := event.JSONFor(rights)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "id: %d\nevent: %s\ndata: %s\n\n", event.Revision, event.Kind, data)
	return err
}
