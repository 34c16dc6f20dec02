package api

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// maxReports limits concurrent reports, because one from before the ledger reads the job history.
const maxReports = 4

// ReportPeriod has the parameters of all reports. Huma sees only exported embedded types.
type ReportPeriod struct {
	Month  string `query:"month" json:"month" doc:"a month in UTC, such as 2026-03 or March; the default is this month"`
	Year   string `query:"year" json:"year" doc:"a whole year, or the year of month"`
	Since  string `query:"since" json:"since" doc:"start of the period in UTC, such as 2026-03-01 or 7d"`
	Until  string `query:"until" json:"until" doc:"end of the period, which is not included"`
	Format string `query:"format" json:"format" enum:"json,csv" default:"json" doc:"with csv, each notice's code is in an X-XCE-Notice header"`
}

func (in ReportPeriod) isCSV() bool { return in.Format == "csv" }

// reportInput is also the request to libxce.
type reportInput struct {
	ReportPeriod
	By      string `query:"by" json:"by" doc:"any of account, user and queue, with commas; the default is account,user"`
	Account string `query:"account" json:"account" doc:"only these accounts and their sub-accounts, with commas"`
	User    string `query:"user" json:"user" doc:"only these users, with commas"`
	Queue   string `query:"queue" json:"queue" doc:"only these queues, with commas"`
	Tag     string `query:"tag" json:"tag,omitempty" doc:"only jobs with these tags, with commas; the sums then come from the job history"`
}

func (s *Server) registerReport(api huma.API) {
	reports := newTurns(maxReports, maxReports, scanPatience,
		"too many reports are in progress; try again")
	serveReport[reportInput](s, api, reports, "report", "Report",
		operation("get-report", http.MethodGet, "/api/v1/report",
			"Report who used what within a period", "accounts", looks, http.StatusOK))
	s.registerSiteReports(api, reports)
}

// serveReport answers op with libxce's operation call, as JSON of this schema or as CSV.
func serveReport[Input interface{ isCSV() bool }](s *Server, api huma.API, reports *turns,
	call, schema string, op huma.Operation) {
	op = shows(op, schemaOf(schema))
	op.Responses["200"].Content["text/csv"] = &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeString}}
	huma.Register(api, op, func(ctx context.Context, in *Input) (*huma.StreamResponse, error) {
		var text json.RawMessage
		err := reports.run(ctx, func() (err error) {
			// libxce continues after the HTTP client has gone, so the report keeps its place.
			text, err = s.backend.Ask(context.WithoutCancel(ctx), call, in)
			return err
		})
		if err != nil {
			return nil, problemOf(ctx, err, true)
		}
		if (*in).isCSV() {
			return csvReport(text, call)
		}
		return &huma.StreamResponse{Body: func(out huma.Context) {
			sendReport(out, "application/json", text)
		}}, nil
	})
}

func csvReport(text json.RawMessage, name string) (*huma.StreamResponse, error) {
	var report struct {
		CSV     string `json:"csv"`
		Notices []struct {
			Code string `json:"reason_code"`
		} `json:"notice_codes"`
	}
	if err := json.Unmarshal(text, &report); err != nil {
		return nil, err
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		for _, notice := range report.Notices {
			out.AppendHeader("X-XCE-Notice", notice.Code)
		}
		out.SetHeader("Content-Disposition", `attachment; filename="xce-`+name+`.csv"`)
		sendReport(out, "text/csv; charset=utf-8", []byte(report.CSV))
	}}, nil
}

func sendReport(out huma.Context, contentType string, body []byte) {
	out.SetHeader("Content-Type", contentType)
	out.SetHeader("Cache-Control", "no-store")
	out.SetStatus(http.StatusOK)
	_, _ = out.BodyWriter().Write(body) // fails only if the client has gone
}
