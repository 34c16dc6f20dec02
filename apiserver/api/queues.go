package api

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type listInput struct{ Conditional }

// NewQueue has the name of its schema.
type NewQueue struct {
	Name string `json:"name"`
}

// QueueChange has the name of its schema.
type QueueChange struct{}

type createQueueInput struct {
	Once
	Body passed[NewQueue]
}

type changeQueueInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
	Body passed[QueueChange]
}

type queueActionInput struct {
	Once
	Name   string `path:"name" maxLength:"255"`
	Action string `path:"action" enum:"open,close,start,stop"`
}

type removeQueueInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
}

type createdQueueOutput struct {
	Location string `header:"Location"`
	Body     said
}

func (s *Server) registerQueues(api huma.API) {
	op := func(id, method, path, summary string, need access, status int) huma.Operation {
		return operation(id, method, path, summary, "queues", need, status)
	}
	about := func(event *model.Event) bool { return strings.HasPrefix(event.Kind, "queue") }
	huma.Register(api, shows(readable(op("list-queues", http.MethodGet, "/api/v1/queues", "List queues", looks, http.StatusOK)), listOf("queues", "Queue")),
		func(ctx context.Context, in *listInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, about, s.ask(ctx, "queuelist", nil))
		})
	huma.Register(api, shows(readable(op("get-queue", http.MethodGet, "/api/v1/queues/{name}", "Get a queue", looks, http.StatusOK)), schemaOf("Queue")),
		func(ctx context.Context, in *nameInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, about, named(s, ctx, "queuelist", "queue", in.Name, func(queue *model.Queue) string { return queue.Name }))
		})
	controlOf := func(name, action string, more object) write {
		more["action"], more["name"] = action, name
		return write{"queuectrl", more, said{Name: name, Action: action}, action == "create" || action == "remove"}
	}
	huma.Register(api, op("create-queue", http.MethodPost, "/api/v1/queues", "Create a queue", administers(model.RightQueues), http.StatusCreated),
		func(ctx context.Context, in *createQueueInput) (*createdQueueOutput, error) {
			name := in.Body.seen.Name
			out, err := s.change(ctx, &in.Once, controlOf(name, "create", in.Body.with(object{})))
			if err != nil {
				return nil, err
			}
			return &createdQueueOutput{"/api/v1/queues/" + name, out.Body}, nil
		})
	changes(s, api, op("change-queue", http.MethodPatch, "/api/v1/queues/{name}", "Change a queue's settings", administers(model.RightQueues), http.StatusOK),
		func(in *changeQueueInput) write {
			w := controlOf(in.Name, "update", in.Body.with(object{}))
			w.said.Action = "change"
			return w
		})
	changes(s, api, op("control-queue", http.MethodPost, "/api/v1/queues/{name}/{action}", "Open or close a queue "+
		"for submissions, or start or stop its scheduling",
		administers(model.RightQueues), http.StatusOK), func(in *queueActionInput) write { return controlOf(in.Name, in.Action, object{}) })
	changes(s, api, op("remove-queue", http.MethodDelete, "/api/v1/queues/{name}", "Remove an "+
		"empty queue", administers(model.RightQueues), http.StatusOK),
		func(in *removeQueueInput) write { return controlOf(in.Name, "remove", object{}) })
}
