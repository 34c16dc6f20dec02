package e2e

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"
)

// siteOnMachines has a controller on each machine, with TLS, HTTPS and tokens.
func siteOnMachines(t *testing.T, machines []*machine) *site {
	s := &site{cluster: prepare(t)}
	s.enter = map[string][]string{}
	var peers, masters []string
	for i, m := range machines {
		s.enter[fmt.Sprint("c", i+1)] = m.enter
		masters = append(masters, m.address+":9990")
		peers = append(peers, fmt.Sprintf("%d=%s", i+1, masters[i]))
	}
	s.peers, s.masters = strings.Join(peers, ","), strings.Join(masters, ",")
	s.pki, s.key = filepath.Join(s.dir, "pki"), s.write("token.key", secret)
	s.run("cli/xce", "pki", "init", s.pki)
	cert, key, pool := selfSigned(t, s.dir)
	s.http.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool, ServerName: "127.0.0.1"}}
	s.apiFlags = []string{"--auth-key", s.key, "--https-cert", cert, "--https-key", key, "--timeout-ms", "2000"}
	s.token = s.issue("eve", "admin")
	s.startAll()
	return s
}

// serverOn starts another API server, and returns the site as that one sees it.
func (s *site) serverOn(m *machine, name string) *site {
	other := *s.cluster
	other.url, s.enter[name] = "https://"+m.address+":9980", m.enter
	flags := append([]string{"--listen", m.address + ":9980", "--peers", s.masters, "--name", name}, s.apiFlags...)
	server := s.start(name, "apiserver/xce_apiserver", append(flags, s.tls("apiserver", name)...)...)
	s.t.Cleanup(func() { kill(server) })
	other.waitReady()
	return &site{cluster: &other}
}

// The primary's machine is cut off while a submission is on its way to the API server there.
func TestAcrossAPartitionThePageSubmitsOnceAndSaysWhatItKnows(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	machines := newMachines(t, nodes)
	s := siteOnMachines(t, machines)
	primary := s.primary()
	minority := s.serverOn(machines[primary], "minority")
	majority := s.serverOn(machines[(primary+1)%nodes], "majority")
	lb := s.balance(minority.url, majority.url)
	b := s.browse()
	b.do(chromedp.Navigate(lb.URL + "/#token=" + s.token))
	b.shows("#age", "live")
	b.press("Submit a job")
	b.fill("#proposal [name=script]", "#!/bin/sh\n#XCE --name once --hold --wait-for-hosts\n")

	lb.use(minority.url)
	heal := make(chan func(), 1)
	lb.beforeChange <- func() { heal <- machines[primary].isolate(machines) }
	b.confirm()
	s.eventually(patience, "later attempts have failed too", func() bool { return lb.changes.Load() >= 3 })
	b.shows("#changes", "may have been applied")

	// The other side keeps working, so the page must not say that there is no primary.
	majority.await(s.token, "GET jobs", 200, "")
	other := majority.heldJob(s.token, `, "name": "meanwhile", "wait_for_hosts": true`)
	b.shows("#outage", "The API server finds no primary controller. It reaches 1 of 3 controllers")
	b.shows("#controllers", s.controllerAddress(primary)+"\nrunning, but has found no primary")
	b.shows("#age", "old")
	b.picture("partition-minority")

	lb.use(majority.url)
	b.shows("#changes", "Submit a job: done")
	b.shows("#job h2", "once")
	b.press("Cluster")
	b.shows("#troubles", fmt.Sprint("ontroller ", primary+1))
	b.until("document.getElementById('outage').innerText === ''")
	b.picture("partition-majority")

	// A change waits on the minority's side, and is applied when the partition ends.
	b.visit("?job=" + other)
	b.press("Kill")
	b.shows("#proposal-warning", "Cancelled before starting")
	lb.use(minority.url)
	b.confirm()
	b.shows("#proposal[open] #proposal-problem", "Nothing was sent")
	b.picture("partition-dialog")
	b.confirm()
	b.shows("#changes", "retrying")
	(<-heal)()
	b.shows("#changes", "Kill job "+other+": done")
	b.shows("#job h2", "killed")
	b.shows("#age", "live")
	require.Len(t, minority.expect(200, "GET", "jobs?name=once", "")["jobs"], 1)
}
