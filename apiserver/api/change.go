package api

import (
	"context"
	"encoding/json"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// Once is the header of writes that a caller may repeat.
type Once struct {
	IdempotencyKey string `header:"Idempotency-Key" maxLength:"255" doc:"unique key that makes retries safe. If the request is repeated with this key within an hour, the server returns the original response and changes nothing."`
}

func (o *Once) key() *Once { return o }

// context gives the write its key. It is the person's own: others may use the same one.
func (o *Once) context(ctx context.Context) (context.Context, error) {
	if o.IdempotencyKey == "" {
		return ctx, nil
	}
	key, err := parseIdempotencyKey(o.IdempotencyKey)
	if err != nil {
		return ctx, problemOf(ctx, err, false)
	}
	user := ""
	if person := model.PersonOf(ctx); person != nil {
		user = person.User
	}
	return model.WithOpKey(ctx, "rest:"+user+":"+key), nil
}

// write is what a request asks of libxce, and what its caller is told.
type write struct {
	operation string
	request   object
	said      said
	twice     bool // done twice it is something else than done once
}

// after makes the write depend on the revision that its caller has seen, unless that is 0.
func (w write) after(seenIndex uint64) write {
	if seenIndex != 0 {
		w.request["seen_index"], w.twice = seenIndex, true // a repetition would be refused
	}
	return w
}

type said struct {
	ID     uint64 `json:"id,omitempty" doc:"ID of the job, array or controller"`
	Name   string `json:"name,omitempty" doc:"name of the host, queue or user"`
	Action string `json:"action"`

	Changed     *uint32      `json:"changed,omitempty" doc:"of POST /job-changes: number of jobs that changed"`
	Notices     []string     `json:"notices,omitempty" doc:"messages to show to the user, for example why some tasks of an array were not changed"`
	NoticeCodes []noticeCode `json:"notice_codes,omitempty" doc:"the code of each notice, in the same order"`
}

type noticeCode struct {
	Code      *string           `json:"reason_code" doc:"stable code of the notice; null if an older controller sent none"`
	Arguments map[string]string `json:"reason_arguments" doc:"arguments of that code, by name"`
}

type saidOutput struct{ Body said }

func (s *Server) change(ctx context.Context, once *Once, w write) (*saidOutput, error) {
	ctx, err := once.context(ctx)
	if err != nil {
		return nil, err
	}
	reply, err := s.backend.Change(ctx, w.operation, w.request)
	if err != nil {
		return nil, problemOf(ctx, err, !w.twice || once.IdempotencyKey != "")
	}
	var result said
	_ = json.Unmarshal(reply, &result) // the change is made, whatever the reply contains
	w.said.Notices, w.said.NoticeCodes = result.Notices, result.NoticeCodes
	if w.operation == "jobchange" {
		w.said.Changed = result.Changed
	}
	return &saidOutput{w.said}, nil
}

// changes registers an operation that is one write.
func changes[I any, P interface {
	*I
	key() *Once
}](s *Server, api huma.API, op huma.Operation, writeOf func(in *I) write) {
	huma.Register(api, op, func(ctx context.Context, in *I) (*saidOutput, error) { return s.change(ctx, P(in).key(), writeOf(in)) })
}
