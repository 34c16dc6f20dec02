package api

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// NewCorrection has the name of its schema.
type NewCorrection struct {
	User string `json:"user"`
	Key  string `json:"key"`
}

type correctionInput struct {
	Once
	Body passed[NewCorrection]
}

// correctionFilter is also the request to libxce.
type correctionFilter struct {
	Account string `query:"account" json:"account" maxLength:"512" doc:"only this account"`
	User    string `query:"user" json:"user" maxLength:"512" doc:"only this user"`
	Queue   string `query:"queue" json:"queue" maxLength:"512" doc:"only this queue"`
}

func (s *Server) registerCorrections(api huma.API) {
	const path = "/api/v1/corrections"
	all := operation("list-corrections", http.MethodGet, path,
		"List the corrections of the usage ledger", "accounts", looks, http.StatusOK)
	huma.Register(api, shows(all, listOf("corrections", "Correction")), s.listCorrections)
	add := operation("correct-usage", http.MethodPost, path,
		"Credit or charge a user's usage", "accounts", administers(model.RightUsage), http.StatusOK)
	changes(s, api, add, func(in *correctionInput) write {
		given := in.Body.seen
		return write{"ledgerctrl", in.Body.with(object{}),
			said{Name: given.User, Action: "correct"}, given.Key == ""}
	})
}

func (s *Server) listCorrections(
	ctx context.Context, in *correctionFilter,
) (*huma.StreamResponse, error) {
	text, err := s.backend.Ask(ctx, "correctionlist", in)
	if err != nil {
		return nil, problemOf(ctx, err, true)
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		sendReport(out, "application/json", text)
	}}, nil
}
