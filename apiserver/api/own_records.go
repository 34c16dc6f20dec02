package api

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"xce.example/apiserver/model"
)

// This server takes its samples with its own identity, so it must hide private data itself.

func seesAccount(rights *model.Rights) func(name string) bool {
	return func(name string) bool { return rights.Filter.SeesSums("", name) }
}

func (s *Server) listSamples(ctx context.Context, in *samplesInput) (*samplesOutput, error) {
	since, err := s.momentOf("since", in.Since)
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	from, _ := time.Parse(time.RFC3339, since) // as momentOf has found
	out := &samplesOutput{CacheControl: noStore}
	out.Body.Samples = s.options.Samples.Since(from, time.Now(), in.Most)
	if rights := model.RightsOf(ctx); !rights.Filter.SeesSums("", "") {
		seesUser := func(name string) bool { return rights.Filter.SeesSums(name, "") }
		for i, one := range out.Body.Samples {
			out.Body.Samples[i] = one.Restricted(seesUser, seesAccount(rights))
		}
	}
	return out, nil
}

// The controllers say which job the ID means, because it may be an array's. A hidden job has no
// estimates, like one that does not exist.
func (s *Server) listEstimates(ctx context.Context, in *estimatesInput) (*estimatesOutput, error) {
	var job model.Job
	text, err := s.backend.Ask(ctx, "jobinfo", object{"id": in.ID})
	if err == nil {
		err = json.Unmarshal(text, &job)
	}
	if e := (*model.Error)(nil); err != nil && !(errors.As(err, &e) && e.Status == model.StatusNoEnt) {
		return nil, problemOf(ctx, err, true)
	}
	out := &estimatesOutput{CacheControl: noStore}
	out.Body.Estimates = s.options.Samples.Estimates(job.ID)
	return out, nil
}
