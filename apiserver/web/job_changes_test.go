package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func (r *row) hasTag(tag string) bool {
	key, value, _ := strings.Cut(tag, "=")
	return r.Tags[key] == value
}

func (r *row) isSelectedBy(body object) bool {
	has := func(list string, value any) bool {
		items, _ := body[list].([]any)
		return slices.Contains(items, value)
	}
	tags, _ := body["tags"].([]any)
	return (has("ids", float64(r.ID)) || r.ArrayID != nil && has("arrays", float64(*r.ArrayID)) ||
		len(tags) > 0 && r.hasTag(tags[0].(string))) && (body["states"] == nil || has("states", r.State))
}

func (r *row) effectOf(body object) string {
	changes, _ := body["changes"].(map[string]any)
	limit, _ := changes["time_limit_s"].(float64)
	runs := r.State == "RUNNING"
	waits := r.State == "PENDING" || r.State == "HELD"
	switch action := body["action"]; {
	case action == "requeue" && runs:
		return "restarted"
	case action == "requeue" && !waits:
		return "repeated"
	case action == "requeue" || !runs && !waits:
		return "unchanged"
	case action == "kill" && runs:
		return "stopped"
	case action == "kill":
		return "cancelled"
	case runs && limit > 0 && time.Since(*r.Start).Seconds() > limit:
		return "timed_out"
	}
	return "changed"
}

// preview stands in for the server's dry run. Its digest is the list of effects.
func (m *mock) preview(body object) object {
	effects, digest := []object{}, ""
	for _, r := range m.rows {
		if !r.isSelectedBy(body) {
			continue
		}
		label := fmt.Sprint(r.ID)
		if r.ArrayID != nil {
			label = fmt.Sprintf("%d[%d]", *r.ArrayID, *r.ArrayIndex)
		}
		effects = append(effects, object{"job_id": r.ID, "tasks": r.Tasks, "label": label, "array_id": r.ArrayID,
			"name": r.Name, "state": r.State, "effect": r.effectOf(body)})
		digest += label + r.effectOf(body)
	}
	return object{"effects": effects, "digest": digest}
}

func (m *mock) changeJobs(body object) any {
	if digest, given := body["precondition"]; given && digest != m.preview(body)["digest"] {
		return fault{409, "E_XCE_STALE", "the jobs have changed since the dry run"}
	}
	answer := object{"action": body["action"]}
	for _, r := range m.rows {
		if !r.isSelectedBy(body) || r.effectOf(body) == "unchanged" {
			continue
		}
		deed := fmt.Sprint(body["action"], " ", r.ID)
		if changes, _ := json.Marshal(body["changes"]); body["changes"] != nil {
			deed += " " + string(changes)
		}
		m.deeds = append(m.deeds, deed)
		r.ModifyIndex = m.index
		switch body["action"] {
		case "kill":
			r.State, r.End, r.Reason = "KILLED", ptr(time.Now().UTC()), "killed by ann"
			if r.Name == "many15" {
				answer["notices"] = []string{"its series has ended"}
			}
		case "hold":
			r.State, r.Reason = "HELD", "held by ann"
		case "release":
			r.State, r.Reason = "PENDING", ""
		}
	}
	return answer
}

func (m *mock) hasChanged(t *testing.T, deeds ...string) {
	t.Helper()
	m.with(func() { require.Equal(t, deeds, m.deeds) })
}

func TestAChangeFailsIfTheJobEndsAfterTheLastDryRun(t *testing.T) {
	cluster := newMock(6, 0)
	var once sync.Once
	cluster.before = func(r *http.Request) {
		if r.URL.Path == "/api/v1/job-changes" {
			once.Do(func() { cluster.with(func() { cluster.rows[21].State = "COMPLETED" }) })
		}
	}
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.press("Requeue")
	p.shows("#proposal-warning", "losing progress")
	p.click("#proposal-do")
	p.shows("#changes .failed", "the jobs have changed since the dry run")
	cluster.hasChanged(t)
}

func TestARequeueIsNeverSentWithoutItsDryRun(t *testing.T) {
	cluster := newMock(6, 0)
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.shows("#job .actions", "Requeue")
	cluster.with(func() { cluster.down = true })
	p.press("Requeue")
	p.shows("#proposal-warning", "cannot be checked")
	p.click("#proposal-do")
	p.shows("#proposal[open] #proposal-problem", "its dry run has not succeeded")
	cluster.with(func() { cluster.down = false })
	p.confirmsOnlyAfter("losing progress")
}

func TestATagHasAPageThatRepairsItsJobs(t *testing.T) {
	cluster := newMock(6, 0)
	for _, r := range cluster.rows[20:36] {
		r.Tags = object{"run": "<i>7</i>"}
	}
	cluster.rows[20].Archived = true
	p := browse(t, cluster, "?job=22", 1280, 900)
	p.click("#job-details a[href*='view=tag']")
	p.shows("#job h2", "run=<i>7</i>")
	p.shows("#job .story", "503 jobs: 2 failed")
	p.shows("#failures-table", "23[4]")
	p.picture("tag")
	p.axe()
	p.press("Requeue failed jobs")
	p.shows("#proposal-warning", "Run again: assemble 21, sweep 23[4].")
	p.picture("tag-requeue")
	p.click("#proposal-do")
	p.shows("#changes", "done")
	cluster.hasChanged(t, "requeue 21", "requeue 27")
	p.visit("?view=tag&tag=")
	p.shows("#job .story", "No job has this tag.")
}
