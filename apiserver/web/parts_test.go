package web

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

var partsInTwoQueues = []object{
	{"nodes": 1, "cpus": 2, "ntasks": 3, "queue": "batch"},
	{"nodes": 1, "cpus": 1, "ntasks": 2, "queue": "gpu", "name": "<i>train</i>",
		"task_gres": object{"gpu": 1}},
}

func TestEachPartHasItsQueueTasksAndHosts(t *testing.T) {
	cluster, job := withTraining("COMPLETED")
	job.Parts, job.PartHosts = partsInTwoQueues, [][]string{{"node02"}, {"node06"}}
	job.MemoryMB, job.AllMemory = 0, true
	p := browse(t, cluster, fmt.Sprint("?job=", job.ID), 1280, 900)
	p.shows("#parts-table", "node06")
	require.Equal(t, "1 | batch | 3 tasks of 2 CPUs | node02 | "+
		"2 <i>train</i> | gpu | 2 tasks of 1 CPU, 1 GPU per task | node06",
		strings.Join(strings.Fields(p.text("#parts-table td")), " "))
	require.Contains(t, p.text(".facts"), "3 tasks of 2 CPUs in queue batch; and 2 tasks")
	require.Contains(t, p.text(".facts"), "in queue gpu; by default all memory")
	require.NotContains(t, p.text(".advice li"), "per host")
	p.inEveryLook("parts")

	p.press("Run again with more")
	require.Equal(t, "time_limit_s",
		p.script("[...document.querySelectorAll('#proposal input')].map((one) => one.name)"))
}

func TestTheListOfJobsSummarizesManyParts(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.add(row{Name: "wide", User: "ann", State: "PENDING",
		Parts: slices.Repeat([]object{{"nodes": 2, "cpus": 1}}, 128)})
	p := browse(t, cluster, "", 1280, 900)
	p.shows("#jobs", "128 parts on 256 hosts")
}

func TestTheFormNamesOnlyTheQueuesOfTheParts(t *testing.T) {
	p := browse(t, newMock(6, 0), "", 1280, 900)
	p.shows("#jobs", "align")
	p.click("#submit")
	p.do(chromedp.SendKeys("#proposal textarea", "#XCE --part", chromedp.ByQuery))
	p.shows("#proposal", "1 GPU per task in queue gpu.")
}
