package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// startCentralPrometheus follows docs/admin/monitoring.md, with one API server per controller. It
// returns the address of Prometheus.
func startCentralPrometheus(c *cluster) string {
	manual, err := os.ReadFile(program(c.t, "docs/admin/monitoring.md"))
	require.NoError(c.t, err)
	keyFile := c.write("token.key", secret)
	require.NoError(c.t, os.Chmod(keyFile, 0o600))
	command := regexp.MustCompile(`xce_apiserver (token .*)`).FindSubmatch(manual)[1]
	arguments := strings.Fields(strings.Replace(string(command), "/etc/xce/pki/token.key", keyFile, 1))
	cert, key, _ := selfSigned(c.t, c.dir)
	replacements := []string{"15s", "1s", "/etc/prometheus/xce-ca.crt", cert,
		"/etc/prometheus/xce.token", c.write("token", c.run("apiserver/xce_apiserver", arguments...)),
		"/etc/prometheus/prometheus-alerts.yml", program(c.t, "packaging/etc/prometheus-alerts.yml")}
	for i := range nodes {
		name, address := fmt.Sprint("api", i+1), freeAddress(c.t)
		server := c.start(name, "apiserver/xce_apiserver", "--listen", address, "--name", name,
			"--peers", c.masters, "--auth-key", keyFile, "--https-cert", cert, "--https-key", key,
			"--config", c.write(name+".yaml", "controller_metrics: "+c.metrics[i]))
		c.t.Cleanup(func() { kill(server) })
		replacements = append(replacements, fmt.Sprintf("ctl%d:9980", i+1), address)
	}
	block := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(manual)[1]
	address := freeAddress(c.t)
	prometheus := exec.Command(installed(c.t, "prometheus"), "--web.listen-address", address,
		"--storage.tsdb.path", filepath.Join(c.dir, "series"), "--config.file",
		c.write("prometheus.yml", strings.NewReplacer(replacements...).Replace(string(block))))
	require.NoError(c.t, prometheus.Start())
	c.t.Cleanup(func() { kill(prometheus) })
	return address
}

func awaitSeries(c *cluster, prometheus, query string) {
	c.t.Helper()
	c.eventually(2*time.Minute, query, func() bool {
		answer, err := http.PostForm("http://"+prometheus+"/api/v1/query",
			url.Values{"query": {strings.ReplaceAll(query, "$__rate_interval", "1m")}})
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		var body struct{ Data struct{ Result []any } }
		return json.NewDecoder(answer.Body).Decode(&body) == nil && len(body.Data.Result) > 0
	})
}

// dashboardQueries returns the queries of all Grafana panels, by title.
func dashboardQueries(t *testing.T) map[string][]string {
	folder := filepath.Dir(program(t, "packaging/etc/prometheus-alerts.yml"))
	paths, _ := filepath.Glob(folder + "/grafana-*.json")
	require.NotEmpty(t, paths)
	queries := map[string][]string{}
	for _, path := range paths {
		var dashboard struct {
			Panels []struct {
				Title   string
				Targets []struct{ Expr string }
			}
		}
		text, _ := os.ReadFile(path)
		require.NoError(t, json.Unmarshal(text, &dashboard))
		for _, panel := range dashboard.Panels {
			for _, target := range panel.Targets {
				queries[panel.Title] = append(queries[panel.Title], target.Expr)
			}
		}
	}
	return queries
}

// Debian has no Grafana, so the dashboards' queries are sent to Prometheus directly.
func TestTheManualsScrapeConfigurationFeedsTheDashboards(t *testing.T) {
	t.Parallel()
	c := prepare(t)
	c.metrics = []string{freeAddress(t), freeAddress(t), freeAddress(t)}
	prometheus := startCentralPrometheus(c)
	c.startAll()
	c.definePool("lab", idlePool)
	c.startScheduler("s1")
	worker := c.start("worker", "worker/xcecd", "--peers", c.masters, "--name", "host1", "--data-dir",
		filepath.Join(c.dir, "worker"), "--jobs-as-root", "--cpus", "4", "--memory-mb", "1024",
		"--gres", "gpu:a100:2")
	t.Cleanup(func() { kill(worker) })
	awaitSeries(c, prometheus, `count(xce_queue_cpus{queue="default"} == 4) == 3`)
	submit := []string{"submit", "--workdir", c.dir, "--account", "lab", "--cpus", "3",
		"--memory", "256M", "--gres", "gpu:1", "--time", "10m"}
	c.xce(append(submit, "--array", "1-3", "--", "sleep", "600")...)
	c.xce(append(submit, "--hold", "--", "true")...)
	t.Cleanup(func() {
		c.xce("kill", "--state", "alive")
		awaitSeries(c, prometheus, `sum(xce_running_jobs) == 0`)
	})

	queries := dashboardQueries(t)
	for _, panel := range queries {
		for _, query := range panel {
			awaitSeries(c, prometheus, query)
		}
	}
	for title, values := range map[string][]int{
		"CPUs": {3, 4}, "GPUs": {1, 2}, "Memory": {256 << 20, 1024 << 20}, "GPUs by queue": {1, 2},
		"CPUs by account": {3, 0}, "Pending jobs by account": {3, 0},
	} {
		for i, value := range values {
			awaitSeries(c, prometheus, fmt.Sprintf("(%s) == %d", queries[title][i], value))
		}
	}
	awaitSeries(c, prometheus, `count(up == 1) == 6`)
	awaitSeries(c, prometheus, `xce_pending_jobs{account="lab", reason="held"} == 1`)
	awaitSeries(c, prometheus, `xce_pending_jobs{account="lab", reason="resources"} > 0`)
	awaitSeries(c, prometheus, `xce_pending_longest_wait_seconds{account="lab"} > 0`)
	const started = `count(xce_job_wait_seconds_count{queue="default", account="lab"} == %d) == 3`
	awaitSeries(c, prometheus, fmt.Sprintf(started, 1))

	kill(c.controllers[c.primary()])
	c.xce("kill", "--state", "running")
	awaitSeries(c, prometheus, fmt.Sprintf(started, 2))
	awaitSeries(c, prometheus, `count(up{job="xce-controllers"} == 0) == 1`)
}
