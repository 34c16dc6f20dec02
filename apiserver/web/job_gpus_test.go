package web

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAJobPageShowsGPUUsageAndWarnsAboutIdleGPUs(t *testing.T) {
	cluster, job := withTraining("RUNNING")
	encoded, err := json.Marshal(job)
	require.NoError(t, err)
	var record object
	require.NoError(t, json.Unmarshal(encoded, &record))
	record["gpu_usage"] = object{
		"start_time": job.Start, "interval_s": 200, "peak_memory_mb": 40960, "idle_s": 360,
		"measured_ms":    []int{800000, 800000, 0, 800000, 800000, 800000},
		"busy_ms":        []int{200000, 760000, 0, 640000, 0, 0},
		"last_busy_time": cluster.now.Add(-7 * time.Minute), "warned_time": cluster.now,
	}
	const warning = "warning: its GPUs have been idle for more than 5m; its queue ends it after 1h"
	record["explanation"] = warning
	cluster.more = object{fmt.Sprint("jobs/", job.ID): record}
	p := browse(t, cluster, fmt.Sprint("?job=", job.ID), 1280, 900)
	p.shows("#idle-gpus", warning)
	p.shows("#idle-gpus", "last busy 7 min ago")
	require.Equal(t, 1, strings.Count(p.text("#job"), "idle for"))
	p.shows("#job .used", "40% busy, up to 40 GiB each")
	p.shows("#job-details figcaption", "GPUs on all 2 hosts")
	require.Equal(t, "GPUs on all 2 hosts: busy peaks at 95%",
		p.script("[...document.querySelectorAll('time-chart')].at(-1).ariaLabel"))
	p.inEveryLook("job-gpus")
}
