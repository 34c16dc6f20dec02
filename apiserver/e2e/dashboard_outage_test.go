package e2e

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// balancer is an HTTPS proxy that uses its API servers in turn.
type balancer struct {
	*httptest.Server
	requests, changes atomic.Int64
	beforeChange      chan func() // each runs once, before the next change is passed on
	servers           atomic.Pointer[[]string]
	loseAnswer        atomic.Bool // of the next change
}

func (lb *balancer) use(servers ...string) { lb.servers.Store(&servers) }

func (c *cluster) balance(servers ...string) *balancer {
	t, lb := c.t, &balancer{beforeChange: make(chan func(), 1)}
	lb.use(servers...)
	lb.Server = httptest.NewTLSServer(&httputil.ReverseProxy{
		Transport: c.http.Transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			servers := *lb.servers.Load()
			target, err := url.Parse(servers[int(lb.requests.Add(1))%len(servers)])
			assert.NoError(t, err)
			r.SetURL(target)
			r.Out.Host = r.In.Host
			if isChange(r.In) && len(lb.beforeChange) > 0 {
				(<-lb.beforeChange)()
			}
		},
		ModifyResponse: func(r *http.Response) error {
			if !isChange(r.Request) {
				return nil
			}
			// On a slow machine the primary can step down before the first change reaches it.
			steppedDown := lb.changes.Add(1) == 1 && r.StatusCode == 503
			if lb.loseAnswer.Swap(false) || steppedDown {
				return errors.New("the answer is lost")
			}
			return nil
		},
	})
	t.Cleanup(func() { lb.CloseClientConnections(); lb.Close() })
	return lb
}

func isChange(r *http.Request) bool { return r.Header.Get("Idempotency-Key") != "" }

func (c *cluster) controllerAddress(i int) string { return strings.Split(c.masters, ",")[i] }

func TestThePageKeepsAnOutcomeUnknownAndNamesALostMajority(t *testing.T) {
	s := &site{cluster: prepare(t)}
	s.apiFlags = []string{"--timeout-ms", "2000"}
	s.startAll()
	s.startWorker()
	s.await("", "GET hosts/host1", 200, "")
	lb := s.balance(s.url, s.anotherServer(s.apiFlags...).url)
	b := s.browse()
	b.do(chromedp.Navigate(lb.URL + "/?view=report"))
	b.shows("#job", "Hours used") // the page keeps this report
	b.visit("?view=host&host=host1")
	b.press("Drain")

	primary := s.primary()
	signalStandbys := func(signal syscall.Signal) {
		for i, controller := range s.controllers {
			if i != primary {
				assert.NoError(t, controller.Process.Signal(signal))
			}
		}
	}
	lb.beforeChange <- func() { signalStandbys(syscall.SIGSTOP) }
	b.confirm()
	s.eventually(patience, "later attempts have failed too", func() bool { return lb.changes.Load() >= 3 })
	b.shows("#changes", "may have been applied")
	b.press("Report")
	b.shows("#outage", "reaches 1 of 3 controllers. A majority must be running")
	b.shows("#age", "no primary controller was found")
	b.press("Stop")
	b.shows("#changes", "stopped, 1 unknown outcome")

	b.do(chromedp.Navigate(lb.URL))
	b.shows("#changes", "host1: may have been applied")
	b.shows("#controllers", s.controllerAddress(primary)+"\nrunning, but has found no primary")
	b.shows("#controllers", s.controllerAddress((primary+1)%nodes)+"\ndoes not answer")
	b.picture("lost-majority")
	signalStandbys(syscall.SIGCONT)
	b.shows("#age", "live")
	b.until("document.getElementById('outage').innerText === ''")

	// A change during a failover has a known outcome.
	job := s.heldJob("", "")
	b.visit("?job=" + job)
	b.press("Kill")
	primary = s.primary()
	lb.beforeChange <- func() { assert.NoError(t, s.controllers[primary].Process.Kill()) }
	b.confirm()
	b.shows("#changes", "Kill job "+job+": done")
	s.await("", "GET cluster/controllers", 200, `"primary_found":true`)
	_, body := s.send("", "GET cluster/controllers")
	require.Regexp(t, s.controllerAddress(primary)+`","responds":false,"condition":"not running`, body)
	s.await("", "GET cluster/controllers", 200, "running as a standby")
}
