package web

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/require"
)

// visit opens another view without loading the page again.
func (p *page) visit(address string) {
	p.t.Helper()
	p.script(fmt.Sprintf("history.pushState(null, '', %q), dispatchEvent(new PopStateEvent('popstate'))", address))
}

func TestASearchCoversTheArchiveOrSaysThatItDoesNot(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.rows[3].Archived, cluster.rows[20].Archived = true, true
	p := browse(t, cluster, "?state=failed", 1280, 900)
	p.shows("#jobs", "assemble")
	require.Empty(t, p.text("#jobs-note"))
	require.Contains(t, p.text("#filter option"), "completed")
	p.visit("?state=completed&name_contains=old3+")
	p.shows("#jobs", "old3 4")
	p.visit("?name_contains=old3&sort=name")
	p.shows("#jobs-note", "Archived jobs are not searched")
	p.picture("search")
}

func TestAnArchivedJobIsRequeuedLikeAnyOther(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.rows[20].Archived = true
	p := browse(t, cluster, "?job=21", 1280, 900)
	p.press("Requeue")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, "requeue 21")
}

func TestAJobOrATaskIsOpenedByItsID(t *testing.T) {
	p := browse(t, newMock(6, 0), "", 1280, 900)
	p.shows("#jobs", "sweep")
	p.do(chromedp.SendKeys("#find input", "23_4 "+kb.Enter, chromedp.ByQuery))
	p.shows("#job h2", "task 4 of array 23")
	require.Equal(t, "?job=27", p.script("location.search"))
	p.visit("?job=23_900")
	p.shows("#job", "there is no task 23_900")
	p.visit("?job=x")
	p.shows("#job", `"x" is not a job ID`)
	p.visit("?array=y")
	p.shows("#job", `"y" is not a job ID`)
}

func TestTheDatesOfAnAddressMeanTheSameEverywhere(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.rows[20].Submit = ptr(time.Date(2026, 1, 30, 16, 0, 0, 0, time.UTC))
	p := browse(t, cluster, "", 1280, 900)
	p.do(emulation.SetTimezoneOverride("America/New_York"))
	p.visit("?state=failed&from=2026-01-31&zone=Asia/Tokyo")
	p.shows("#jobs .when", "2026-01-31 01:00")
	require.Positive(t, cluster.reads("submitted_since=2026-01-30T15%3A00"))
	require.Contains(t, p.text("#jobs-note"), "Asia/Tokyo")
	p.picture("dates")
}

func TestAFullLastPageHasNoNextPage(t *testing.T) {
	cluster := newMock(6, 100)
	cluster.endsLate = true
	p := browse(t, cluster, "?state=waiting&name_contains=many", 1280, 900)
	p.shows("#jobs", "many99")
	require.Equal(t, "true", p.script("document.getElementById('pager').hidden"))
}
