package web

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// requireTablesFit fails if a table must be scrolled sideways.
func (p *page) requireTablesFit() {
	p.t.Helper()
	require.Empty(p.t, p.script(`[...document.querySelectorAll(".scrolls")]
		.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.ariaLabel)`), "tables that are too wide")
}

func TestAPhoneShowsEachCellOfAWideTableWithItsName(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"tokens": object{"tokens": []any{object{"id": "9002c95565e7a3bd",
		"name": strings.Repeat("laptop", 20), "role": "user", "issued_time": cluster.now, "expires_time": cluster.now}}}}
	p := browse(t, cluster, "?view=tokens", 390, 844, chromedp.EmulateMobile)
	p.shows("#job", "Revoke")
	p.requireTablesFit()
	require.Equal(t, "true", p.script("document.querySelector('#job button').getBoundingClientRect().right <= 390"))
	require.Contains(t, p.script("getComputedStyle(document.querySelector('#job td:nth-child(5)'), '::before').content"), "Expires")
	p.picture("tokens-phone")
	p.axe()
}

func TestMyJobsOpenWithTheFilterFoldedOnAPhone(t *testing.T) {
	p := browse(t, newMock(6, 0), "?user=ann", 390, 844, chromedp.EmulateMobile)
	p.shows("#jobs", "sweep")
	require.Equal(t, "Filter user: ann", p.text("#filter-part"))
	p.click("#filter-part summary")
	p.shows("#filter-part", "Show all")
}
