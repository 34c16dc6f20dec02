package api

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func fakeReport(in *reportInput) object {
	if in.Format != "csv" {
		return whole("Report")
	}
	return object{"csv": in.Month + "," + in.Account + "\r\n",
		"notice_codes": []object{{"reason_code": "report_period_moved"}}}
}

func TestAReportAsCSV(t *testing.T) {
	w := newServer(t).do("GET", "/api/v1/report?month=March&account=lab&format=csv", "")
	require.Equal(t, "March,lab\r\n", w.Body.String())
	require.Equal(t, "text/csv; charset=utf-8", w.Header().Get("Content-Type"))
	require.Equal(t, "report_period_moved", w.Header().Get("X-XCE-Notice"))
}

func TestAReportRefusesMistakes(t *testing.T) {
	for query, code := range map[string]string{
		"month=13":           "invalid_report_month",
		"year=2026&since=7d": "report_period_conflict",
		"by=host":            "invalid_report_group",
		"user=ann,":          "invalid_report_list",
	} {
		w := newServer(t).do("GET", "/api/v1/report?"+query, "")
		require.Equal(t, 400, w.Code, query)
		require.Contains(t, w.Body.String(), code)
	}
}

func TestTheReportsAboutTheSiteRefuseMistakes(t *testing.T) {
	for path, code := range map[string]string{
		"report/utilization?by=user":  "invalid_site_report_group",
		"report/efficiency?by=pool":   "invalid_site_report_group",
		"report/failures?month=13":    "invalid_report_month",
		"hosts/n1/history?since=then": "invalid_report_time",
	} {
		w := newServer(t).do("GET", "/api/v1/"+path, "")
		require.Equal(t, 400, w.Code, path)
		require.Contains(t, w.Body.String(), code)
	}
}

func TestCorrectionsAreMadeAndListed(t *testing.T) {
	s := newServer(t)
	const body = `{"queue":"default","reason":"faulty host","seconds":{"cpu":-60},"user":"ann"}`
	require.Equal(t, 200, s.do("POST", "/api/v1/corrections", body).Code)
	require.Equal(t, []string{"ledgerctrl " + body}, s.fake.controls)
	require.Equal(t, 400, s.do("POST", "/api/v1/corrections", `{"user":"ann"}`).Code)
	require.Contains(t, s.do("GET", "/api/v1/corrections?user=ann", "").Body.String(), `"user":"ann"`)
}
