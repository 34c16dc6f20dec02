package web

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAnAccountsMetersCountWhatItsJobsBlock(t *testing.T) {
	cluster := newMock(6, 0) // 64 CPUs and 256 GiB each
	for i, host := range cluster.hosts {
		host["location"], host["gres"] = []string{"rack1", "rack2"}[i/3], object{"gpu:h100": 4}
	}
	cluster.hosts[5]["state"] = "GONE"
	cluster.hosts[2]["gres"] = object{"gpu:a100": 8}
	var jobs, accounts []any
	add := func(account, host string, cpus int, gres, more object) {
		held := object{"host": host, "cpus": cpus, "memory_mb": 1024, "gres": gres,
			"gpu_fraction": more["gpu_fraction"]}
		job := object{"account": account, "user": "bob", "state": "RUNNING", "tasks": 1, "gres": gres,
			"allocations": []any{held}}
		maps.Copy(job, more)
		jobs = append(jobs, job)
	}
	add("new", "node01", 64, object{}, object{"exclusive": true})
	add("new", "node02", 1, object{"gpu:h100": 1}, object{"gpu_fraction": 0.25})
	add("new", "node02", 32, object{"gpu:h100": 1}, object{"gres": object{"gpu": 1}})
	add("new", "node03", 1, object{"gpu:a100": 3}, nil)
	accounts = append(accounts, object{"account": "new", "user": "",
		"quota":           object{"max_gpus": 20, "max_hosts": 9, "max_memory_mb": 1 << 20},
		"guaranteed_cpus": 100, "guaranteed_gpus": 8, "guaranteed_gres": object{"gpu:h100": 2}})
	add("racks", "node04", 1, object{}, object{"exclusive_racks": true})
	withGpu, withoutGpu := object{"gres": object{"gpu": 1}}, object{"gres": object{}}
	for _, parts := range [][]object{{withGpu, withGpu}, {withGpu, withoutGpu}} {
		add("parts", "node02", 1, object{"gpu:h100": 1}, object{"gres": object{}, "parts": parts})
	}
	add("stopping", "node01", 2, object{}, object{"desired": "run"})
	add("stopping", "node01", 4, object{}, object{"desired": "kill"})
	accounts = append(accounts,
		object{"account": "stopping", "user": "", "guaranteed_cpus": 8, "quota": object{"max_cpus": 9}},
		object{"account": "parts", "user": "", "guaranteed_cpus": 100, "guaranteed_gpus": 8},
		object{"account": "racks", "user": "", "quota": object{"max_cpus": 500, "max_gpus": 20}},
		object{"account": "new", "user": "bob", "max_gres": object{"gpu:h100": 6, "gpu:a1": 0}})
	cluster.more = object{"report": sampleReport(), "users": object{"users": []any{}},
		"licenses": object{"licenses": []any{}}, "reservations": object{"reservations": []any{}},
		"accounts": object{"accounts": accounts}, "jobs": object{"jobs": jobs}}
	p := browse(t, cluster, "?view=usage", 1400, 900)
	p.shows("#guarantees-and-limits-table", "racks")
	var rows []string
	for _, row := range strings.Split(p.text("#guarantees-and-limits-table tbody tr"), " | ") {
		rows = append(rows, strings.Join(strings.Fields(row), " "))
	}
	// The job with one GPU of any type and half of a host's CPUs counts as two of its four GPUs.
	const guarantees = "64 of 100 CPUs 5 of 8 GPUs 0.25 of 2 gpu:h100"
	require.ElementsMatch(t, []string{
		"new " + guarantees + " 8.25 of 20 GPUs 3 of 9 hosts 259 GiB of 1024 GiB memory",
		"parts 0 of 100 CPUs 1 of 8 GPUs",
		"stopping 2 of 8 CPUs 6 of 9 CPUs",
		"racks 128 of 500 CPUs 8 of 20 GPUs",
		"new bob 0 of 0 gpu:a1 5.25 of 6 gpu:h100",
	}, rows)
	p.script("document.getElementById('guarantees-and-limits-table').scrollIntoView()")
	p.inEveryLook("account-footprints")
}
