package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// installed finds a program of the system. Without it the test fails.
func installed(t *testing.T, name string) string {
	path, err := exec.LookPath(name)
	if err != nil {
		t.Fatalf("%s is not installed; run tools/setup.sh", name)
	}
	return path
}

func (c *cluster) write(name, text string) string {
	path := filepath.Join(c.dir, name)
	require.NoError(c.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

const patience = time.Minute // for the page to show something

// tab is the cluster's page in a Chromium of its own, which reaches nothing but loopback.
type tab struct {
	c   *cluster
	ctx context.Context
}

func (c *cluster) browse() *tab {
	allocator, end := chromedp.NewExecAllocator(context.Background(), append(chromedp.DefaultExecAllocatorOptions[:], chromedp.NoSandbox, chromedp.DisableGPU,
		chromedp.ExecPath(installed(c.t, "chromium-headless-shell")), chromedp.Env("HOME="+os.TempDir()), chromedp.WSURLReadTimeout(time.Minute),
		chromedp.IgnoreCertErrors, chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.*"))...)
	ctx, _ := chromedp.NewContext(allocator, chromedp.WithErrorf(func(string, ...any) {}))
	ctx, cancel := context.WithTimeout(ctx, 4*time.Minute)
	c.t.Cleanup(func() { _ = chromedp.Cancel(ctx); cancel(); end() })
	b := &tab{c, ctx}
	b.do(chromedp.EmulateViewport(1280, 900), chromedp.Navigate(c.url))
	return b
}

func (b *tab) do(actions ...chromedp.Action) {
	b.c.t.Helper()
	require.NoError(b.c.t, chromedp.Run(b.ctx, actions...))
}

// until runs JavaScript until it is true, on whichever page is there by then.
func (b *tab) until(format string, values ...any) {
	b.c.t.Helper()
	script := fmt.Sprintf(format, values...)
	b.c.eventually(patience, script, func() (yes bool) { return chromedp.Run(b.ctx, chromedp.Evaluate(script, &yes)) == nil && yes })
}

func (b *tab) shows(selector, text string) {
	b.c.t.Helper()
	b.until("document.querySelector(%q).innerText.includes(%q)", selector, text)
}

func (b *tab) fill(selector, text string) {
	b.c.t.Helper()
	b.until("Boolean(document.querySelector(%q).value = %q)", selector, text)
}

func (b *tab) press(text string) {
	b.c.t.Helper()
	b.until("![...document.querySelectorAll('a, button')].findLast((one) => one.checkVisibility() && one.innerText.startsWith(%q)).click()", text)
}

func (b *tab) confirm() {
	b.c.t.Helper()
	b.until("!document.querySelector('#proposal[open] #proposal-do').click()")
}

// visit opens another view without loading the page again.
func (b *tab) visit(address string) {
	b.c.t.Helper()
	b.until("history.pushState(null, '', %q), dispatchEvent(new PopStateEvent('popstate'))", address)
}

func TestSingleSignOnAtARealProvider(t *testing.T) {
	c := signOnCluster(t, "user_claim: preferred_username, user_groups: ['*'], min_uid: 2, admins: [sys]", nil)
	for user, sees := range map[string]string{"bin": "bin, user", "sys": "sys, admin", "root": "not an allowed user name"} {
		b := c.browse()
		b.press("Sign in with")
		b.fill("[name=login]", user)
		b.fill("[name=password]", "any")
		b.press("Sign-in")
		b.press("Continue")
		b.shows("body", sees)
	}
	// A link that somebody else has made signs nobody in.
	b := c.browse()
	b.press("Sign in with")
	b.shows("body", "Sign-in")
	b.do(chromedp.Navigate(c.url + "/auth/callback?code=stolen&state=other"))
	b.shows("body", "was started in another browser")
	status, _, _ := c.do("GET", "/api/v1/jobs", "", "")
	require.Equal(t, http.StatusUnauthorized, status)
}

func TestThePageSubmitsOnceWhileControllersDieAndChartsTheJob(t *testing.T) {
	c := newCluster(t)
	c.startScheduler("s1")
	c.startWorker()
	b := c.browse()
	b.shows("#age", "live")
	b.press("Submit a job")
	b.fill("#proposal [name=script]", "#!/bin/sh\n#XCE -o /dev/null")
	b.fill("#proposal [name=name]", "once")
	primary := c.primary()
	kill(c.controllers[primary])
	kill(c.controllers[(primary+1)%nodes])
	b.until("!document.getElementById('proposal-do').click()")
	b.shows("#age", "old")
	c.startController(primary)
	b.shows("#job h2", "once")
	require.Equal(t, 1, strings.Count(c.xce("jobs", "--all"), "once"))

	id := c.xce("submit", "--quiet", "--memory", "64", "--workdir", c.dir, "--", "sh", "-c", "for i in $(seq 900); do seq 300000 | tail -n 1; sleep 0.1; done")
	b.do(chromedp.Navigate(c.url + "/?job=" + id))
	b.shows("#job-details .charts", "requested")
	b.until("/used peaks at [1-9].*requested peaks at 64/.test(document.querySelector('[aria-label^=Memory]').ariaLabel)")
	if folder := os.Getenv("PICTURES"); folder != "" {
		var png []byte
		b.until("document.querySelector('time-chart').chart.times.length > 3")
		b.do(chromedp.CaptureScreenshot(&png))
		require.NoError(t, os.WriteFile(folder+"/usage.png", png, 0o644))
	}
	b.press("Kill")
	b.shows("#proposal-warning", "Stopped while running")
	b.until("!document.getElementById('proposal-do').click()")
	b.shows("#job h2", "killed")
	b.press("Requeue")
	b.until("!document.getElementById('proposal-do').click()")
	b.shows("#attempts-table", "running")
	b.until("!document.querySelector('.facts a').click()")
	b.shows("#running-jobs-table", id)
	b.press("Usage")
	b.shows("#users-table", "1")
	c.xce("kill", id)

	// The form and the commands agree on what a script's directives mean.
	script := "#!/bin/sh\n#XCE -n head -c2 --memory=1.5G -t 1:30 --gres gpu:2 --hold --wait-for-hosts # note\n#XCE -o 'a b.out' -D /tmp\ntrue\n"
	b.press("Submit a job")
	b.fill("#proposal [name=script]", script)
	b.until("!document.getElementById('proposal-do').click()")
	b.shows("#job h2", "head")
	c.xce("submit", c.write("head.sh", script))
	status, body, _ := c.do("GET", "/api/v1/jobs?name=head&fields=cpus,memory_mb,time_limit_s,gres,state,stdout_path,work_dir", "", "")
	require.Equal(t, http.StatusOK, status)
	want := map[string]any{"cpus": 2.0, "memory_mb": 1536.0, "time_limit_s": 90.0, "gres": map[string]any{"gpu": 2.0}, "state": "HELD", "stdout_path": "a b.out", "work_dir": "/tmp"}
	require.Equal(t, []any{want, want}, body["jobs"])
}
