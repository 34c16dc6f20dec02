package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"time"

	"xce.example/apiserver/events"
	"xce.example/apiserver/model"
)

const (
	maxWait  = 5 * time.Minute
	coalesce = 20 * time.Millisecond // events that come together are one reason to look again
)

// Conditional are the parameters of reads that can wait for a change.
type Conditional struct {
	IfNoneMatch string `header:"If-None-Match" doc:"ETag of an earlier response; if the content is unchanged, the status is 304"`
	Index       uint64 `query:"index" doc:"value of the X-XCE-Index header from an earlier response. If the 'wait' parameter is also set, the request blocks until the data changes."`
	Wait        string `query:"wait" maxLength:"16" doc:"how long to wait for a change, such as 30s; at most 5m" example:"30s"`
}

// answer to a read. Index is a revision that Body reflects at least.
type answer struct {
	Status       int
	ETag         string `header:"ETag" doc:"version tag of the response, for use in If-None-Match; it does not cover a host's load"`
	Index        string `header:"X-XCE-Index" doc:"revision of the data in this response; pass it as the index parameter to wait for a change"`
	CacheControl string `header:"Cache-Control"`
	ContentType  string `header:"Content-Type" hidden:"true"`
	Body         any    // []byte: JSON that is written as it is
}

// reading is what a read gave: the body, and what of it tells one content from another (a revision alone does not).
type reading struct {
	body    any
	content any
	index   uint64
}

func etag(content any) string {
	text, encoded := content.([]byte)
	if !encoded {
		var err error
		if text, err = json.Marshal(content); err != nil {
			panic(err) // structs of strings and numbers
		}
	}
	sum := sha256.Sum256(text)
	return `W/"` + hex.EncodeToString(sum[:12]) + `"`
}

func matches(header, tag string) bool {
	for _, one := range strings.Split(header, ",") {
		one = strings.TrimSpace(one)
		if one == "*" || one != "" && strings.TrimPrefix(one, "W/") == strings.TrimPrefix(tag, "W/") {
			return true
		}
	}
	return false
}

func (in *Conditional) duration() (time.Duration, error) {
	if in.Wait == "" {
		return 0, nil
	}
	wait, err := time.ParseDuration(in.Wait)
	if seconds, other := strconv.ParseFloat(in.Wait, 64); other == nil {
		wait, err = time.Duration(seconds*float64(time.Second)), nil
	}
	if err != nil || wait < 0 || wait > maxWait {
		return 0, model.Invalid("wait=%s: expected a duration such as 30s, at most 5m", in.Wait)
	}
	return wait, nil
}

// ask reads with one call of libxce.
func (s *Server) ask(ctx context.Context, operation string, request any) func() (reading, error) {
	return func() (reading, error) {
		index := s.hub.Last()
		body, err := s.backend.Ask(ctx, operation, request)
		value := struct {
			ModifyIndex uint64 `json:"modify_index"`
		}{}
		if err == nil {
			err = json.Unmarshal(body, &value)
		}
		return reading{body, body, max(index, value.ModifyIndex)}, err
	}
}

// poll answers a read: at once, or with ?wait= when what `read` gives has changed. That is: at once when If-None-Match no longer holds or
// index is 0; else when an event after index that is `about` it has come (and If-None-Match, if given, no longer holds), or the time is over.
// `about` may look only at an event's outline (see events.Wants).
func poll(ctx context.Context, s *Server, in *Conditional, about func(*model.Event) bool, read func() (reading, error)) (*answer, error) {
	wait, err := in.duration()
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	waits := wait > 0 && in.Index > 0
	var changes *events.Subscription
	if waits { // before the read, so that nothing falls in between
		changes = s.hub.Watch(in.Index, about)
		defer changes.Close()
	}
	got, tag, err := readTagged(ctx, read)
	if err != nil {
		return nil, err
	}
	if !waits || in.IfNoneMatch != "" && !matches(in.IfNoneMatch, tag) {
		return conclude(in, got, tag), nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	rights := model.RightsOf(ctx)
	newRights, stop := s.followRights(ctx)
	defer stop()
	for {
		known := in.IfNoneMatch // content that is no reason to answer
		select {
		case event, open := <-changes.C:
			if !open {
				return conclude(in, got, tag), nil
			}
			if event.Kind != "gap" && !(about(&event) && event.IsVisibleTo(rights)) {
				continue
			}
			if known == "" && event.Job != nil && event.Index() <= in.Index {
				known = tag // a read can show a change before its event arrives
			}
			select {
			case <-time.After(coalesce):
			case <-ctx.Done():
			}
		case change := <-newRights:
			if rights = change.rights; change.problem != nil {
				return nil, change.problem
			}
		case <-timer.C:
			if got, tag, err = readTagged(ctx, read); err != nil {
				return nil, err
			}
			return conclude(in, got, tag), nil
		case <-s.ended:
			return conclude(in, got, tag), nil
		case <-ctx.Done():
			return conclude(in, got, tag), nil // nobody reads it
		}
		if got, tag, err = readTagged(ctx, read); err != nil {
			return nil, err
		}
		if !matches(known, tag) {
			return conclude(in, got, tag), nil
		}
	}
}

func readTagged(ctx context.Context, read func() (reading, error)) (reading, string, error) {
	got, err := read()
	if err != nil {
		return got, "", problemOf(ctx, err, true)
	}
	return got, etag(got.content), nil
}

func conclude(in *Conditional, got reading, tag string) *answer {
	out := &answer{Status: http.StatusOK, ETag: tag, Index: strconv.FormatUint(got.index, 10), CacheControl: "private, no-cache", Body: got.body}
	if _, encoded := got.body.([]byte); encoded {
		out.ContentType = "application/json"
	}
	if in.IfNoneMatch != "" && matches(in.IfNoneMatch, tag) {
		out.Status, out.ContentType, out.Body = http.StatusNotModified, "", []byte{}
	}
	return out
}
