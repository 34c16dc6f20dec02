package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestARealPrometheusRaisesTheAlerts(t *testing.T) {
	t.Parallel()
	c := prepare(t)
	c.metrics = []string{freeAddress(t), freeAddress(t), freeAddress(t)}
	rules, address := program(t, "packaging/etc/prometheus-alerts.yml"), freeAddress(t)
	prometheus := exec.Command(installed(t, "prometheus"), "--web.listen-address", address, "--storage.tsdb.path", c.dir+"/series", "--config.file",
		c.write("prometheus.yml", fmt.Sprintf("{global: {scrape_interval: 1s, evaluation_interval: 1s}, rule_files: [%q], scrape_configs: [{job_name: xce, static_configs: [{targets: ['%s']}]}]}",
			rules, strings.Join(append([]string{c.listen}, c.metrics...), "','"))))
	require.NoError(t, prometheus.Start())
	defer kill(prometheus)
	c.startAll()
	c.definePool("lab", idlePool)
	finds := func(query string) {
		t.Helper()
		c.eventually(time.Minute, query, func() bool {
			answer, err := http.PostForm("http://"+address+"/api/v1/query", url.Values{"query": {query}})
			if err != nil {
				return false
			}
			defer answer.Body.Close()
			var body struct{ Data struct{ Result []any } }
			return json.NewDecoder(answer.Body).Decode(&body) == nil && len(body.Data.Result) > 0
		})
	}
	text, _ := os.ReadFile(rules)
	for _, metric := range regexp.MustCompile(`xce_\w+`).FindAllString(string(text), -1) {
		finds(metric)
	}
	finds(`ALERTS{alertname="XceNoScheduler"}`)
	c.startScheduler("s1")
	finds(`absent(ALERTS{severity="critical"})`)
	first := c.primary()
	kill(c.controllers[first])
	finds(fmt.Sprintf(`ALERTS{alertname="XceControllerAway", peer="%d"}`, first+1))
	kill(c.controllers[(first+1)%nodes])
	finds(`ALERTS{alertname="XceNoPrimary"}`)
}
