package api

import (
	"net/http"

	"github.com/danielgtaylor/huma/v2"
)

// These inputs are also the requests to libxce.
type (
	utilizationInput struct {
		ReportPeriod
		By    string `query:"by" json:"by" doc:"queue, pool or both, with commas; the default is only the total"`
		Queue string `query:"queue" json:"queue" doc:"only the hosts of these queues, with commas"`
	}
	attemptsReportInput struct {
		ReportPeriod
		By      string `query:"by" json:"by" doc:"any of account, user and queue, with commas"`
		Account string `query:"account" json:"account" doc:"only these accounts and their sub-accounts, with commas"`
		User    string `query:"user" json:"user" doc:"only these users, with commas"`
		Queue   string `query:"queue" json:"queue" doc:"only these queues, with commas"`
	}
	hostHistoryInput struct {
		Hosts  string `path:"name" json:"hosts" maxLength:"4096" doc:"a host, which may have been removed, or a list such as n[1-4]"`
		Since  string `query:"since" json:"since" doc:"start of the period in UTC, such as 2026-03-01 or 7d; the default is all time"`
		Until  string `query:"until" json:"until" doc:"end of the period"`
		Format string `query:"format" json:"format" enum:"json,csv" default:"json"`
	}
)

func (in hostHistoryInput) isCSV() bool { return in.Format == "csv" }

func (s *Server) registerSiteReports(api huma.API, reports *turns) {
	get := func(id, path, summary, tag string) huma.Operation {
		return operation(id, http.MethodGet, "/api/v1/"+path, summary, tag, looks, http.StatusOK)
	}
	serveReport[utilizationInput](s, api, reports, "utilization", "Utilization",
		get("get-utilization", "report/utilization",
			"Report how much of the hosts was allocated, idle, reserved, drained or down", "accounts"))
	serveReport[attemptsReportInput](s, api, reports, "efficiency", "Efficiency",
		get("get-efficiency", "report/efficiency",
			"Report how much of their allocations the jobs used", "accounts"))
	serveReport[attemptsReportInput](s, api, reports, "failures", "Failures",
		get("get-failures", "report/failures",
			"Report the hours lost to hosts, restarts and preemption", "accounts"))
	// A host's page must not wait for long reports.
	histories := newTurns(maxReports, maxReports, scanPatience,
		"too many histories of hosts are being read; try again")
	serveReport[hostHistoryInput](s, api, histories, "hosthistory", "HostHistory",
		get("get-host-history", "hosts/{name}/history",
			"List the times in which a host was up, drained or down", "hosts"))
}
