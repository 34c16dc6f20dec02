package e2e

import (
	"fmt"
	"os/user"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestThePageKeepsARefusedScriptAndRunsItAtHome(t *testing.T) {
	s := &site{cluster: newCluster(t)}
	s.startScheduler("scheduler")
	s.startWorker("--memory-mb", "2048")
	me, err := user.Current()
	require.NoError(t, err)
	script := "#!/bin/sh\n#XCE -o " + s.dir + "/out\necho $PWD $HOME $USER\n"
	b := s.browse()
	b.press("Submit a job")
	refused := "#!/bin/sh\n#XCE --afterok 4711\n"
	b.fill("#proposal [name=script]", refused)
	b.confirm()
	b.shows("#proposal[open] #proposal-problem", "4711")
	b.until("document.querySelector('#proposal [name=script]').value === %q", refused)
	b.picture("refused")
	b.fill("#proposal [name=script]", script)
	b.confirm()
	b.shows("#output", fmt.Sprintln(me.HomeDir, me.HomeDir, me.Username))
	b.shows("#job-details", "Working directory\n"+me.HomeDir)

	b.press("Run again with more")
	b.fill("#proposal [name=memory_mb]", "500")
	b.until("document.getElementById('proposal-form').dispatchEvent(new Event('input'))")
	b.shows("#proposal[open] #proposal-warning", "It would not start: no host has")
	b.press("Cancel")

	array := s.heldJob("", `, "array": "3-9:2"`)
	b.visit("?job=" + array + "_7")
	b.shows("#job h2", "task 7 of array "+array)

	s.must("POST hosts/host1/drain?reason=fan", "POST hosts/host1/resume")
	b.visit("?view=host&host=host1")
	b.shows("#status-history-table", "drained: fan")
	b.shows("#status-history-table", "back in service")
}
