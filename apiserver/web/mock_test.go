package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// row is a job as the interface lists it, or the waiting tasks of an array.
type row struct {
	ID           int            `json:"id"`
	ArrayID      *int           `json:"array_id"`
	ArrayIndex   *int           `json:"array_index"`
	Tasks        int            `json:"tasks"`
	Indices      *string        `json:"indices"`
	Name         string         `json:"name"`
	User         string         `json:"user"`
	Queue        string         `json:"queue"`
	State        string         `json:"state"`
	Reason       string         `json:"explanation"`
	ExitCode     *int           `json:"exit_code"`
	Submit       *time.Time     `json:"submit_time"`
	Eligible     *time.Time     `json:"eligible_time"`
	Start        *time.Time     `json:"start_time"`
	End          *time.Time     `json:"end_time"`
	Estimate     *time.Time     `json:"estimated_start_time"`
	Hosts        []string       `json:"hosts"`
	CPUs         int            `json:"cpus"`
	Nodes        int            `json:"nodes"`
	MemoryMB     int            `json:"memory_mb"`
	Gres         map[string]int `json:"gres"`
	Parts        []object       `json:"parts"`
	PartHosts    [][]string     `json:"part_hosts,omitempty"`
	AllMemory    bool           `json:"all_memory"`
	TimeLimit    *int           `json:"time_limit_s"`
	Priority     int            `json:"priority"`
	Attempt      int            `json:"attempt"`
	Usage        map[string]int `json:"usage"`
	Dependencies []any          `json:"dependencies"`
	Args         []string       `json:"args"`
	WorkDir      string         `json:"work_dir"`
	ModifyIndex  int            `json:"modify_index"`
	Script       string         `json:"script"`
	Steps        int            `json:"steps"`
	StepOf       int            `json:"step_of"`
	StepNumber   int            `json:"step_number"`
	Allocations  []any          `json:"allocations"`
	Attempts     []any          `json:"attempts"`
	LostTime     int            `json:"lost_time_ms"`
	UsefulShare  float64        `json:"useful_share"`
	Account      string         `json:"account"`
	GPUFraction  float64        `json:"gpu_fraction"`
	Env          []string       `json:"env"`
	Reservation  string         `json:"reservation"`
	Tags         object         `json:"tags"`
	Archived     bool           `json:"-"`
}

// mock answers as a cluster would. Names hold markup: it must stay text.
type mock struct {
	mu     sync.Mutex
	rows   []*row // ascending ids
	hosts  []map[string]any
	now    time.Time
	index  int
	keys   map[string]any // answers by Idempotency-Key
	done   map[string]int // how often each change was carried out
	down   bool           // no primary: nothing is done
	lose   int            // so many changes are carried out, but their answers are lost
	faults []fault        // the answers to the next changes, which are not carried out
	output string
	body   map[string]any // of the last change
	query  string         // of the last change
	more   map[string]any // further responses, by path
	asked  []string       // paths and queries of all reads
	slow   time.Duration  // the next read of the queues takes this long
	token  string         // that requests must carry; "": none

	endsLate bool // a full last page has a token, as it has in a search of a real cluster

	changes []string // the path and body of each change that was carried out
	deeds   []string // what was done to each job

	before func(*http.Request) // is called for each request, without the lock
}

func ptr[T any](value T) *T { return &value }

func (m *mock) add(r row) *row {
	m.index++
	if n := len(m.rows); r.ID == 0 && n > 0 {
		r.ID = m.rows[n-1].ID + max(1, m.rows[n-1].Tasks)
	}
	r.ID, r.Tasks, r.CPUs, r.Nodes, r.Attempt, r.ModifyIndex = max(1, r.ID), max(1, r.Tasks), max(1, r.CPUs), max(1, r.Nodes), 1, m.index
	r.Queue = cmp.Or(r.Queue, "batch")
	if r.Submit == nil {
		r.Submit = ptr(m.now.Add(-40 * time.Minute))
	}
	r.Eligible = r.Submit
	if r.Usage == nil {
		r.Usage = map[string]int{}
	}
	if r.Hosts == nil {
		r.Hosts = []string{}
	}
	if r.Dependencies == nil {
		r.Dependencies = []any{}
	}
	m.rows = append(m.rows, &r)
	return &r
}

// newMock has a few jobs of each kind, an array of 500 tasks, and `more` jobs that wait.
func newMock(hosts, more int) *mock {
	m := &mock{now: time.Now().UTC(), keys: map[string]any{}, done: map[string]int{}, output: "step 1 <i>of</i> 3\n"}
	ago := func(minutes int) *time.Time { return ptr(m.now.Add(-time.Duration(minutes) * time.Minute)) }
	for i := range hosts {
		host := map[string]any{"name": fmt.Sprintf("node%02d", i+1), "state": "UP", "drained": false, "drain_reason": "", "fault": "", "cpus": 64, "used_cpus": i * 37 % 65, "memory_mb": 262144,
			"used_memory_mb": i * 9000 % 262144, "gres": map[string]int{}, "used_gres": map[string]int{}, "running_jobs": i * 37 % 65 / 8}
		if i%4 == 1 {
			host["gres"], host["used_gres"] = map[string]int{"gpu": 4}, map[string]int{"gpu": i % 5}
		}
		m.hosts = append(m.hosts, host)
	}
	if hosts > 5 {
		m.hosts[3]["state"], m.hosts[4]["state"], m.hosts[4]["drained"], m.hosts[4]["drain_reason"] = "UNREACHABLE", "DRAINED", true, "disk is replaced"
	}
	for i := range 20 {
		m.add(row{Name: "old" + strconv.Itoa(i), User: "bob", State: "COMPLETED", Submit: ago(300), Start: ago(200), End: ago(100 - i), Hosts: []string{"node01"}, ExitCode: ptr(0)})
	}
	failed := m.add(row{Name: "assemble", User: "ann", State: "FAILED", Submit: ago(90), Start: ago(80), End: ago(12), Hosts: []string{"node02"}, ExitCode: ptr(3), Reason: "exit code 3"})
	m.add(row{Name: "<b>align</b>", User: "ann", State: "RUNNING", Start: ago(25), Hosts: []string{"node01", "node02"}, CPUs: 16, Nodes: 2, MemoryMB: 65536, Gres: map[string]int{"gpu": 2}, TimeLimit: ptr(3600),
		Usage: map[string]int{"cpu_ms": 30000000, "peak_memory_kb": 50000000, "wall_ms": 1500000}, Args: []string{"align", "--fast"}, WorkDir: "/home/ann"})
	first := failed.ID + 2
	for i := range 12 {
		r := row{ID: first + i, Name: "sweep", User: "ann", ArrayID: &first, ArrayIndex: ptr(i), State: "COMPLETED", Start: ago(30), End: ago(20 - i), ExitCode: ptr(0), Hosts: []string{"node03"}}
		if i == 4 {
			r.State, r.ExitCode = "FAILED", ptr(1)
		} else if i > 7 {
			r.State, r.End, r.ExitCode = "RUNNING", nil, nil
		}
		m.add(r)
	}
	m.add(row{Name: "sweep", User: "ann", ArrayID: &first, ArrayIndex: ptr(12), Tasks: 488, Indices: ptr("12-499"), State: "PENDING", Reason: "waits for 1 CPU", Estimate: ptr(m.now.Add(12 * time.Minute))})
	m.add(row{Name: "report", User: "ann", State: "PENDING", Reason: "waits for job 21", Dependencies: []any{map[string]any{"kind": "afterok", "job_id": failed.ID}, map[string]any{"kind": "afterany", "job_id": failed.ID + 1}}})
	m.add(row{Name: "big", User: "eve", Queue: "gpu", State: "HELD", Reason: "held by eve", CPUs: 512})
	for i := range more {
		m.add(row{Name: "many" + strconv.Itoa(i), User: "eve", State: "PENDING", Reason: "waits for 8 CPUs", CPUs: 8})
	}
	return m
}

func (m *mock) count(states string) (n int) {
	for _, r := range m.rows {
		if strings.Contains(states, r.State) {
			n += r.Tasks
		}
	}
	return n
}

type fault struct {
	status int
	code   string
	detail string
}

// answersFor says whether one of the IDs is the row's, or that of the array that begins with the row.
func (r *row) answersFor(ids ...string) bool {
	isFirst := r.ArrayID != nil && *r.ArrayID == r.ID-1
	return slices.Contains(ids, strconv.Itoa(r.ID)) || isFirst && slices.Contains(ids, strconv.Itoa(*r.ArrayID))
}

func (m *mock) list(q map[string][]string, history bool) any {
	get := func(name string) string {
		if values := q[name]; len(values) > 0 {
			return values[0]
		}
		return ""
	}
	states := strings.ToUpper(get("state"))
	var found []*row
	for _, r := range m.rows {
		if r.Archived && !history && get("id") == "" && get("array_id") == "" && get("tag") == "" {
			continue
		}
		if get("tag") != "" && !r.hasTag(get("tag")) {
			continue
		}
		if get("steps") == "none" && r.StepOf != 0 || get("step_of") != "" && get("step_of") != strconv.Itoa(r.StepOf) {
			continue
		}
		if (states == "" || slices.Contains(strings.Split(states, ","), r.State)) && (get("user") == "" || get("user") == r.User) && (get("queue") == "" || get("queue") == r.Queue) &&
			(get("name") == "" || get("name") == r.Name) && strings.Contains(r.Name, get("name_contains")) && (get("host") == "" || slices.Contains(r.Hosts, get("host"))) &&
			(get("array_id") == "" || r.ArrayID != nil && get("array_id") == strconv.Itoa(*r.ArrayID)) && (get("id") == "" || r.answersFor(strings.Split(get("id"), ",")...)) {
			found = append(found, r)
		}
	}
	order, total := cmp.Or(get("order"), "asc"), len(found)
	if order == "desc" {
		slices.Reverse(found)
	}
	if after, _ := strconv.Atoi(strings.TrimPrefix(get("page_token"), order+"-")); after > 0 {
		found = slices.DeleteFunc(found, func(r *row) bool { return (order == "asc") == (r.ID <= after) || r.ID == after })
	}
	limit, _ := strconv.Atoi(cmp.Or(get("limit"), "100"))
	var next any
	if len(found) > limit || m.endsLate && len(found) == limit {
		found = found[:limit]
		next = order + "-" + strconv.Itoa(found[limit-1].ID)
	}
	return map[string]any{"jobs": append([]*row{}, found...), "total": total, "next_page_token": next, "revision": m.index}
}

func (m *mock) listHosts(q url.Values) any {
	first, _ := strconv.Atoi(q.Get("page_token"))
	limit, _ := strconv.Atoi(cmp.Or(q.Get("limit"), "1000"))
	end := min(len(m.hosts), first+limit)
	var next any
	if end < len(m.hosts) {
		next = strconv.Itoa(end)
	}
	return map[string]any{"hosts": m.hosts[first:end], "total": len(m.hosts), "next_page_token": next}
}

func (m *mock) array(id int) any {
	states, all := map[string]int{}, 0
	var one *row
	for _, r := range m.rows {
		if r.ArrayID != nil && *r.ArrayID == id {
			one = cmp.Or(one, r)
			states[r.State] += r.Tasks
			all += r.Tasks
		}
	}
	if one == nil {
		return fault{404, "E_XCE_NOENT", "there is no such array"}
	}
	state := "COMPLETED"
	for _, word := range []string{"FAILED", "KILLED", "PENDING", "RUNNING"} {
		if states[word] > 0 {
			state = word
		}
	}
	var end *time.Time
	if all == 1 {
		end = one.End
	}
	return map[string]any{"id": id, "name": one.Name, "user": one.User, "queue": one.Queue, "state": state, "tasks": all, "limit": 0, "states": states, "submit_time": one.Submit,
		"start_time": one.Start, "end_time": end, "exit_codes": map[string]int{"0": 7, "1": 1}, "failed": []int{4},
		"failures": []any{map[string]any{"cause": "exit:1", "tasks": 1, "indices": "4", "reason": "<i>bad</i> input"}}, "modify_index": m.index}
}

func (m *mock) read(path string, q map[string][]string) any {
	parts := strings.Split(path, "/")
	switch {
	case m.more[path] != nil:
		return m.more[path]
	case path == "jobs" || path == "history":
		if path == "history" && q["state"] == nil {
			q["state"] = []string{"COMPLETED,FAILED,KILLED"}
		}
		return m.list(q, path == "history")
	case strings.HasSuffix(path, "/why"):
		return fault{429, "E_XCE_BUSY", "no scheduler is connected"}
	case parts[0] == "jobs":
		id, _ := strconv.Atoi(parts[1])
		for _, r := range m.rows {
			if id >= r.ID && id < r.ID+r.Tasks || r.answersFor(parts[1]) {
				return r
			}
		}
		return fault{404, "E_XCE_NOENT", "there is no job " + parts[1]}
	case parts[0] == "arrays":
		id, _ := strconv.Atoi(parts[1])
		return m.array(id)
	case parts[0] == "hosts" && strings.HasSuffix(path, "/history"):
		return map[string]any{"periods": []any{}}
	case path == "reservations":
		return map[string]any{"reservations": []any{}}
	case path == "plan":
		return map[string]any{"starts": []any{}, "more": false}
	case path == "hosts":
		return m.listHosts(q)
	case path == "queues":
		queue := func(name string) map[string]any {
			pending, running := 0, 0
			for _, r := range m.rows {
				if r.Queue == name && strings.Contains("PENDING HELD", r.State) {
					pending += r.Tasks
				} else if r.Queue == name && r.State == "RUNNING" {
					running++
				}
			}
			return map[string]any{"name": name, "default": name == "batch", "open": true, "active": name != "night", "priority": 0, "pending": pending, "running": running, "max_time_s": 86400, "preemptible": false}
		}
		return map[string]any{"queues": []any{queue("batch"), queue("gpu"), queue("night")}}
	case path == "cluster":
		return map[string]any{"leader_id": 2, "answered_by": 2, "last_index": m.index, "commit": m.index, "term": 3, "jobs_pending": m.count("PENDING HELD"), "jobs_running": m.count("RUNNING"),
			"jobs_finished": m.count("COMPLETED FAILED KILLED"), "scheduler": "node01", "disk": "ok", "last_election_time": m.now.Add(-26 * time.Hour), "last_election_took_ms": 31, "nodes": []any{
				map[string]any{"id": 1, "host": "head1", "port": 9990, "role": "follower", "connected": true, "match_index": m.index, "last_contact_ms": 8, "release": "0.3.0"},
				map[string]any{"id": 2, "host": "head2", "port": 9990, "role": "leader", "connected": true, "match_index": m.index, "last_contact_ms": nil, "release": "0.3.0"},
				map[string]any{"id": 3, "host": "head3", "port": 9990, "role": "unknown", "connected": false, "match_index": m.index - 9, "last_contact_ms": 95000, "release": "0.3.0"}}}
	case path == "cluster/samples":
		samples := []any{}
		for i := range 288 {
			at := m.now.Add(time.Duration(i-288) * 5 * time.Minute)
			elections, failed := []any{}, 0
			if i == 100 || i == 230 {
				elections = append(elections, map[string]any{"time": at, "took_ms": 31, "leader_id": 1 + i%3})
			}
			if i%37 == 0 {
				failed = i % 5
			}
			if i < 150 || i > 160 {
				samples = append(samples, map[string]any{"time": at, "seconds": 300, "running": 200 + 90*math.Sin(float64(i)/25), "waiting": max(0, 400*math.Sin(float64(i)/60)), "failed": failed, "hosts": 36,
					"cpus": 2304, "used_cpus": 1500 + 700*math.Sin(float64(i)/25), "gpus": 36, "used_gpus": 18 + 16*math.Cos(float64(i)/40), "elections": elections,
					"users":    []any{map[string]any{"name": "<i>ann</i>", "cpus": 900 + 500*math.Sin(float64(i)/25), "gpus": 12}, map[string]any{"name": "bob", "cpus": 600, "gpus": 0}},
					"accounts": []any{map[string]any{"name": "vision", "cpus": 1200, "gpus": 12}}})
			}
		}
		return map[string]any{"samples": samples}
	case path == "whoami":
		return map[string]any{"user": "ann", "role": "admin", "authenticated": false}
	}
	return fault{404, "E_XCE_NOENT", "the page asks for " + path}
}

func (m *mock) change(path string, body map[string]any) any {
	m.done[path]++
	m.body = body
	m.index++
	text, _ := json.Marshal(body) // it was JSON
	m.changes = append(m.changes, path+" "+string(text))
	parts := strings.Split(path, "/")
	switch {
	case path == "job-changes":
		return m.changeJobs(body)
	case path == "jobs":
		r := m.add(row{Name: fmt.Sprint(body["name"]), User: "ann", State: "PENDING", Reason: "waits for 1 CPU"})
		return map[string]any{"id": r.ID, "array_id": nil, "count": 1, "existing": false}
	case parts[0] == "hosts":
		for _, host := range m.hosts {
			if host["name"] == parts[1] {
				host["drained"] = parts[2] == "drain"
			}
		}
		return map[string]any{"name": parts[1], "action": parts[2]}
	}
	return map[string]any{"name": parts[1], "action": parts[len(parts)-1]}
}

// parse stands in for the server's parser. It knows a few options and lines.
func parse(r *http.Request) any {
	var request struct {
		Script  string
		Options map[string]string
	}
	_ = json.NewDecoder(r.Body).Decode(&request)
	if strings.Contains(request.Script, "#XCE --bad") {
		return fault{400, "E_XCE_INVALID", "the script:2: unknown #XCE option <i>--bad</i>"}
	}
	fields, warnings := map[string]any{"script": request.Script, "name": request.Options["name"]}, []string{}
	if gpus, err := strconv.Atoi(request.Options["gpus"]); err == nil {
		fields["gres"] = map[string]int{"gpu": gpus}
	}
	if folder := request.Options["workdir"]; folder != "" {
		fields["work_dir"] = folder
	}
	if _, queue, found := strings.Cut(request.Script, "#XCE --queue "); found {
		fields["queue"] = strings.TrimSpace(queue)
	}
	if strings.Contains(request.Script, "#XCE --part") {
		fields["parts"] = partsInTwoQueues
	}
	if strings.Contains(request.Script, "#XCE -c16") {
		fields["cpus"], warnings = 16, []string{"ignoring line 4"}
	}
	return map[string]any{"fields": fields, "warnings": warnings}
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path, found := strings.CutPrefix(r.URL.Path, "/api/v1/")
	if !found {
		w.Header().Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
		Handler().ServeHTTP(w, r)
		return
	}
	if m.before != nil {
		m.before(r)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	key := r.Header.Get("Idempotency-Key")
	var answer any
	switch {
	case m.token != "" && r.Header.Get("Authorization") != "Bearer "+m.token:
		answer = fault{401, "E_XCE_AUTH", "this server requires a token"}
	case path == "submissions/parse":
		answer = parse(r)
	case path == "submissions/dry-run":
		_ = json.NewDecoder(r.Body).Decode(&m.body)
		answer = m.more[path]
	case m.down:
		answer = fault{503, "E_XCE_NOT_READY", "the controllers do not answer"}
	case path == "job-changes/dry-run":
		body := object{}
		_ = json.NewDecoder(r.Body).Decode(&body)
		answer = m.preview(body)
	case strings.HasSuffix(path, "/estimates"):
		at := func(minutes time.Duration) time.Time { return time.Now().Add(minutes * time.Minute) }
		answer = map[string]any{"estimates": []map[string]time.Time{{"time": at(-9), "start_time": at(5)}, {"time": at(-4), "start_time": at(35)}}}
	case strings.HasSuffix(path, "/output") && m.more[path] == nil:
		offset, _ := strconv.Atoi(r.URL.Query().Get("offset"))
		limit, _ := strconv.Atoi(cmp.Or(r.URL.Query().Get("limit"), "65536"))
		end := min(offset+limit, len(m.output))
		m.asked = append(m.asked, path+"?"+r.URL.RawQuery)
		w.Header().Set("X-Next-Offset", strconv.Itoa(end))
		w.Header().Set("X-End-Of-Output", "false")
		_, _ = w.Write([]byte(m.output[min(offset, end):end]))
		return
	case r.Method == http.MethodGet:
		m.asked = append(m.asked, path+"?"+r.URL.RawQuery)
		if path == "queues" {
			time.Sleep(m.slow)
			m.slow = 0
		}
		answer = m.read(path, r.URL.Query())
	case len(m.faults) > 0:
		answer, m.faults = m.faults[0], m.faults[1:]
	case m.keys[key] != nil:
		answer = m.keys[key]
	default:
		body := map[string]any{}
		_ = json.NewDecoder(r.Body).Decode(&body) // most have none
		m.query = r.URL.RawQuery
		answer = m.change(path, body)
		m.keys[key] = answer
		if m.lose > 0 {
			m.lose--
			panic(http.ErrAbortHandler)
		}
	}
	status := http.StatusOK
	if problem, bad := answer.(fault); bad {
		status = problem.status
		answer = map[string]any{"detail": problem.detail, "code": problem.code, "retryable": problem.status == 503 || problem.status == 409}
		if problem.code == "" {
			answer = "the error page of a proxy"
		}
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // the page may have gone
}
