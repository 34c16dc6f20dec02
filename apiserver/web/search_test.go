package web

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestJobsAreFoundByPartOfANameAccountAndDate(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?account=lab&from=2026-01-31&to=2026-01-31", 1280, 900)
	p.do(emulation.SetTimezoneOverride("Asia/Tokyo"), chromedp.SendKeys("#filter [name=name_contains]", "sembl", chromedp.ByQuery))
	require.Eventually(t, func() bool { return p.text("#jobs .what b") == "assemble" }, time.Minute, 100*time.Millisecond)
	// The first letters already find the job, so the last request may come later.
	require.EventuallyWithT(t, func(t *assert.CollectT) {
		cluster.with(func() {
			assert.Regexp(t, `history\?name_contains=sembl&account=lab&submitted_since=2026-01-30T15%3A00%3A00.000Z&submitted_until=2026-01-31T15%3A00%3A00.000Z`,
				strings.Join(cluster.asked, " "))
		})
	}, time.Minute, 100*time.Millisecond)
}

func TestAnArrayWithStepsShowsItsTasks(t *testing.T) {
	cluster := newMock(6, 0)
	const id = 9000
	cluster.add(row{ID: id, Name: "odd", User: "ann", ArrayID: ptr(id), ArrayIndex: ptr(1), Tasks: 6, Indices: ptr("1-9:2,20"), State: "HELD"})
	p := browse(t, cluster, "?array=9000", 1280, 900)
	p.shows("#job", "Request per task")
	require.Equal(t, "1 3 5 7 9 20", p.script(`[...document.querySelectorAll(".cells a")].map((a) => a.title.match(/\d+/)[0]).join(" ")`))
}

func TestKilledJobsAreNotListedAsFailed(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.add(row{Name: "unwanted", User: "ann", State: "KILLED", End: ptr(cluster.now)})
	p := browse(t, cluster, "?state=failed", 1280, 900)
	p.shows("#jobs", "assemble")
	require.NotContains(t, p.text("#jobs"), "unwanted")
	browse(t, cluster, "?state=killed", 1280, 900).shows("#jobs", "unwanted")
}

func TestAUserIsOfferedActionsOnlyOnTheirOwnJobs(t *testing.T) {
	for user, offered := range map[string]bool{"ann": true, "bob": false} {
		cluster := newMock(6, 0)
		cluster.more = object{"whoami": object{"user": user, "role": "user", "authenticated": true}}
		p := browse(t, cluster, "?array=23", 1280, 900)
		p.shows("#failures-table", "<i>bad</i> input")
		require.Equal(t, offered, strings.Contains(p.text("#job button"), "Requeue"), user)
	}
}

func TestRestingAfterASlowAnswerIsNoAlarm(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.slow = 4 * time.Second
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#age", "updated")
	require.Equal(t, "good", p.script("document.getElementById('age').className"))
}
