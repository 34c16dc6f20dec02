package web

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// sortBy clicks the heading of a column.
func (p *page) sortBy(name string) {
	p.t.Helper()
	p.script(fmt.Sprintf("[...document.querySelectorAll('th button')].find((one) => one.textContent === %q).click()", name))
}

func TestEveryPageCountsTheSameHostsAsUp(t *testing.T) {
	cluster := newMock(7, 0) // node04 is unreachable, and node05 is drained with 18 CPUs in use
	cluster.hosts[0]["fault"] = "disk full"
	maps.Copy(cluster.hosts[6], object{"state": "GONE", "gres": object{"gpu": 8},
		"instance_of_pool": object{"phase": "starting"}})
	for _, host := range cluster.hosts {
		host["location"] = "r1"
	}
	p := browse(t, cluster, "", 1400, 900)
	p.shows("#hosts .rack", "3 of 6 up, 0 idle")
	require.Regexp(t, `hosts up\s+3 of 6`, p.text("#figures"))
	require.Equal(t, "3", p.script("document.querySelectorAll('#hosts .up').length"))
	require.Regexp(t, `CPUs in use\s+119 of 210\s+174 more out of service.*\s+GPUs in use\s+1 of 8`, p.text("#figures"))
	require.Contains(t, p.text("#free-gpus"), "7 of 8")
	require.Contains(t, p.text("#jobs .part small"), "1 job and 1 array")
	p.click("nav a[href='?view=hosts']")
	p.shows("#job h2", "3 of 6 up, 0 idle")
}

func TestTheTableOfHostsIsSearchedAndSorted(t *testing.T) {
	cluster := newMock(6, 0)
	maps.Copy(cluster.hosts[1], object{"gres": object{"gpu:h100": 4}, "features": []string{"<i>ib</i>"}})
	cluster.hosts[2]["features"] = []string{"<i>ib</i>"}
	p := browse(t, cluster, "?view=hosts", 1400, 900)
	const names = "#job td:first-child"
	p.shows("#job table", "disk is replaced")
	require.Regexp(t, `node02\s+up\s+4\s+37 of 64\s+8.8 GiB of 256 GiB\s+1 of 4\s+h100, <i>ib</i>`, p.text("#job tr"))
	p.sortBy("CPUs")
	require.Equal(t, "node06 | node04 | node02 | node05 | node03 | node01", p.text(names))
	require.Equal(t, "CPUs", p.text("th[aria-sort=descending]"))
	p.inEveryLook("hosts")
	p.sortBy("CPUs")
	p.do(chromedp.SendKeys("#host-search", "IB up", chromedp.ByQuery))
	require.Equal(t, "node03 | node02", p.text(names))
	require.Equal(t, "?view=hosts&order=-cpus&search=IB+up", p.script("location.search"))

	p = browse(t, newMock(250, 0), "?view=hosts&order=-host&search=node", 1400, 900)
	p.shows("#hosts-found", "Found 250 hosts. Showing the first 200")
	require.Regexp(t, `^node250 \| node249 .* node51$`, p.text(names))
}

func TestAHostWithAFailedGPUIsSortedBeforeTheHealthyOnes(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.hosts[5]["hardware"] = object{"gpus": []any{object{"number": 0, "fault": "Xid 79"}}}
	p := browse(t, cluster, "?view=hosts&order=state", 1400, 900)
	p.shows("#job table", "Xid 79")
	require.Equal(t, "node05 | node06 | node04 | node01 | node02 | node03", p.text("#job td:first-child"))
}

func TestAPageThatKeepsItsDataIsNotLiveWhileTheClusterIsDown(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"report": sampleReport()}
	p := browse(t, cluster, "?view=report", 1400, 900)
	p.shows("#age", "live, controller 2 is primary")
	cluster.with(func() { cluster.down = true })
	p.visit("?view=report")
	p.shows("#age", "old: the controllers do not answer")
	require.Contains(t, p.text("#hours-table"), "bob")
}

func TestMaintenanceOfTheNextWeekHasABanner(t *testing.T) {
	cluster := newMock(6, 0)
	window := func(name string, fromHours, toHours time.Duration, settings object) object {
		one := object{"name": name, "hosts": []string{"node01"}, "maintenance": true, "repeat": "none",
			"start_time": cluster.now.Add(fromHours * time.Hour), "end_time": cluster.now.Add(toHours * time.Hour)}
		maps.Copy(one, settings)
		return one
	}
	cluster.more = object{"reservations": object{"reservations": []any{
		window("power", 30, 38, object{"all_hosts": true, "comment": "<i>new</i> UPS"}),
		window("bios", -1, 1, nil),
		window("benchmark", -100, -99, object{"all_hosts": true, "maintenance": false, "repeat": "weekly"}),
		window("over", -5, -4, nil),
		window("far", 200, 201, nil),
		window("course", 1, 2, object{"maintenance": false})}}}
	p := browse(t, cluster, "", 1400, 900)
	p.shows("#maintenance", "power")
	require.Regexp(t, `^Maintenance of node01 is under way until [^|]* \(bios\) \| `+
		`Maintenance of all hosts begins in 1 d \d h: from [^|]* until [^|]* \(power: <i>new</i> UPS\) \| `+
		`Reservation of all hosts begins in 2 d [^|]* \(benchmark\)$`, p.text("#maintenance li"))
	p.picture("maintenance")
	p.axe()
}
