package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A notification may be repeated when the active scheduler changes, so they are counted by their ids.
func TestMailWebhookAndCalendarOnceEachWhilePrimariesDie(t *testing.T) {
	t.Parallel() // it waits for the next minute
	c := newCluster(t)
	var mu sync.Mutex
	called, wanted := map[string]int{}, map[string]int{}
	ids := map[string]bool{}
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct{ ID, Text string }
		_ = json.NewDecoder(r.Body).Decode(&body) // else no text is as wanted
		mu.Lock()
		defer mu.Unlock()
		if !ids[body.ID] {
			ids[body.ID] = true
			called[body.Text]++
		}
	}))
	defer hook.Close()
	sendmail := c.write("sendmail", "#!/bin/sh\nsleep 0.1; cat >>"+c.dir+"/mails\n") // failovers find some under way
	require.NoError(t, os.Chmod(sendmail, 0o700))
	for _, name := range []string{"s1", "s2"} {
		c.startScheduler(name, "--sendmail", sendmail, "--webhooks", "chat="+hook.URL)
	}
	c.startWorker()
	version := regexp.MustCompile(`\d+\.\d+`).FindString(c.xce("version"))
	c.eventually(20*time.Second, "all controllers have met", func() bool { return strings.Contains(c.xce("cluster", "status"), "Version    "+version+"\n") })
	submit := func(words ...string) string {
		said := strings.Fields(c.xce(append([]string{"submit", "--quiet", "--workdir", c.dir, "--mail", "ann@example.org", "--webhook", "chat"}, words...)...))
		return said[len(said)-1]
	}
	minute := time.Now().Add(10 * time.Second).Truncate(time.Minute).Add(time.Minute)
	wanted["Job "+submit("--name", "again", "--calendar", fmt.Sprint(minute.Minute(), " * * * *"), "--", "sh", "-c", "date +%M >>ran")+" (again) ended: COMPLETED"] = 1
	wanted["Array "+submit("--array", "0-3", "--notify-failure-only", "--", "sh", "-c", "test $XCE_ARRAY_INDEX != 1")+" (sh) ended: 3 COMPLETED, 1 FAILED"] = 1
	submit("--notify-failure-only", "--", "true")
	forbidden := c.xce("submit", "--quiet", "--workdir", c.dir, "--webhook", hook.URL, "--", "true")
	for range 8 {
		for range 4 {
			wanted["Job "+submit("--name", `"a\b"`, "--wait", "--", "true")+` ("a\b") ended: COMPLETED`] = 1
		}
		primary := c.primary()
		kill(c.controllers[primary])
		c.startController(primary)
	}
	c.eventually(2*time.Minute, "all webhooks are called", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return len(called) >= len(wanted)
	})
	c.eventually(time.Minute, "the refusal is recorded", func() bool {
		return strings.Contains(c.xce("job", forbidden), "this cluster does not allow this webhook")
	})
	mu.Lock()
	defer mu.Unlock()
	require.Equal(t, wanted, called)
	mails, _ := os.ReadFile(c.dir + "/mails")
	mailed := map[string]bool{}
	for _, mail := range regexp.MustCompile(`To: ann@example.org\n.*\nMessage-ID: <(.*)@xce>`).FindAllStringSubmatch(string(mails), -1) {
		mailed[mail[1]] = true
	}
	require.Equal(t, ids, mailed)
	for subject := range wanted {
		require.Contains(t, string(mails), "Subject: [XCE] "+subject)
	}
	ran, _ := os.ReadFile(c.dir + "/ran")
	require.Equal(t, minute.Format("04\n"), string(ran))
	require.Equal(t, 1, strings.Count(c.xce("jobs", "--state", "pending"), "again"), "for the next hour")
	t.Log(c.xce("jobs", "--name", "again"))
}
