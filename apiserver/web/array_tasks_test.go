package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnArrayShowsTheTimeAndMemoryOfEachTask(t *testing.T) {
	cluster := newMock(6, 0)
	for i, task := range cluster.rows[22:34] {
		task.MemoryMB, task.TimeLimit = 4096, ptr(3600)
		task.Usage = map[string]int{"wall_ms": (20 - i) * 60000, "peak_memory_kb": (1 + i*5%12) * 256 << 10}
	}
	p := browse(t, cluster, "?array=23", 1400, 900)
	p.shows("#task-charts", "Peak memory by task")
	require.Equal(t, "median 16 min, at most 20 min of 1 h (task 0) | median 1.5 GiB, at most 3 GiB of 4 GiB (task 7)",
		p.text("#task-charts small"))
	require.Equal(t, "7,1,4,7,1,4", p.script("[...document.querySelectorAll('#task-charts path')].map((one) => one.getAttribute('d').match(/M/g).length)"))
	const first = "#tasks-table tbody tr:first-child"
	require.Regexp(t, `^4\s+failed\s+16 min\s+2.3 GiB`, p.text(first))
	p.sortBy("Memory")
	require.Regexp(t, `^7\s+completed\s+13 min\s+3 GiB`, p.text(first))
	p.sortBy("Task")
	p.sortBy("Task")
	require.Regexp(t, `^499\s+pending\s+–\s+–`, p.text(first))
}

func TestAFailureShowsTheLastLinesOfALongOutput(t *testing.T) {
	const end = "one\n 10%\r100%\n\n\x1b[31m<b>error</b>\x1b[0m\n"
	// The search for the end meets a short piece, an empty one, or both.
	for _, size := range []int{len(end), 1 << 16, 3 << 16, 5<<20 + 7} {
		cluster := newMock(6, 0)
		cluster.output = strings.Repeat("\n", size-len(end)) + end
		p := browse(t, cluster, "?array=23", 1400, 900)
		p.shows("#failures-table pre", "error")
		require.Equal(t, "task 4: <i>bad</i> input\none\n100%\n<b>error</b>", p.text("#failures-table td:last-child"), size)
		require.Equal(t, cluster.reads("/output"), cluster.reads("jobs/27/output?stream=stderr"))
		require.Less(t, cluster.reads("/output"), 20, size)
	}
}

func TestTheOutputOfAnotherUsersTaskIsNotAskedFor(t *testing.T) {
	cluster := newMock(6, 0)
	cluster.more = object{"whoami": object{"user": "bob", "role": "user"}}
	p := browse(t, cluster, "?array=23", 1400, 900)
	p.shows("#failures-table", "task 4")
	require.Equal(t, "task 4: <i>bad</i> input", p.text("#failures-table td:last-child"))
	require.Zero(t, cluster.reads("/output"))
}
