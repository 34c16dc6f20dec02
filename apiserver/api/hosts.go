package api

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type listHostsInput struct {
	Conditional
	State     []string `query:"state" doc:"only hosts in these states: UP, DRAINED, UNREACHABLE, GONE"`
	Sort      string   `query:"sort" enum:"name,state,cpus,used_cpus,running_jobs" default:"name"`
	Order     string   `query:"order" enum:"asc,desc" default:"asc"`
	Limit     int      `query:"limit" minimum:"1" maximum:"100000" default:"1000" doc:"each page costs the controllers a list of all hosts, so read a large cluster in one page"`
	PageToken string   `query:"page_token" maxLength:"4096" doc:"next_page_token of the previous page, with the same filter, sort and order"`
}

type hostList struct {
	Hosts         []passed[model.Host] `json:"hosts"`
	Total         int                  `json:"total" doc:"number of matching hosts on all pages"`
	NextPageToken *string              `json:"next_page_token" doc:"page_token for the next page; null on the last page"`
}

type nameInput struct {
	Conditional
	Name string `path:"name" maxLength:"255"`
}

type hostActionInput struct {
	Once
	Name   string `path:"name" maxLength:"255"`
	Action string `path:"action" enum:"drain,resume,reboot,cancel_reboot,fenced"`
	Reason string `query:"reason" maxLength:"1024" doc:"reason for the drain or reboot, shown to users"`

	SeenIndex uint64 `query:"seen_index" doc:"the host's modify_index as you last read it. Only for a drain, which then fails with 409 if it might replace a newer reason."`
}

type removeHostInput struct {
	Once
	Name string `path:"name" maxLength:"255"`
	Lost bool   `query:"lost" doc:"remove an unreachable host even if it has jobs; the jobs are requeued or end as LOST"`
}

func (s *Server) registerHosts(api huma.API) {
	op := func(id, method, path, summary string, need access, status int) huma.Operation {
		return operation(id, method, path, summary, "hosts", need, status)
	}
	huma.Register(api, shows(readable(op("list-hosts", http.MethodGet, "/api/v1/hosts", "List hosts", looks, http.StatusOK)),
		api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[hostList](), true, "HostList")), s.listHosts)
	huma.Register(api, shows(readable(op("get-host", http.MethodGet, "/api/v1/hosts/{name}", "Get a host", looks, http.StatusOK)), schemaOf("Host")),
		func(ctx context.Context, in *nameInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, aboutHosts, named(s, ctx, "workerlist", "host", in.Name, func(host *model.Host) string { return host.Name }))
		})
	drain := op("control-host", http.MethodPost, "/api/v1/hosts/{name}/{action}", "Drain or reboot a host, or return it to service", administers(model.RightHosts), http.StatusOK)
	drain.Description = "A drained host finishes its jobs and gets no new ones. `fenced` confirms that an unreachable host is powered off, so that its jobs end or restart elsewhere."
	changes(s, api, drain, func(in *hostActionInput) write {
		twice := in.Action == "reboot" || in.Action == "fenced" // a repetition could fence a later outage
		return write{"hostctrl", object{"action": in.Action, "name": in.Name, "reason": in.Reason}, said{Name: in.Name, Action: in.Action}, twice}.after(in.SeenIndex)
	})
	s.registerReboots(api)
	s.registerHostWeights(api)
	changes(s, api, op("remove-host", http.MethodDelete, "/api/v1/hosts/{name}", "Remove a host", administers(model.RightHosts), http.StatusOK),
		func(in *removeHostInput) write {
			action := map[bool]string{false: "remove", true: "remove_lost"}[in.Lost]
			return write{"hostctrl", object{"action": action, "name": in.Name}, said{Name: in.Name, Action: "remove"}, false}
		})
}

func aboutHosts(event *model.Event) bool { return strings.HasPrefix(event.Kind, "host") }

// list asks for all of a kind. libxce's answer has one member, the list.
func list[T any](ctx context.Context, s *Server, operation string) (rows []passed[T], err error) {
	text, err := s.backend.Ask(ctx, operation, nil)
	if err != nil {
		return nil, err
	}
	var answer map[string][]passed[T]
	err = json.Unmarshal(text, &answer)
	for _, rows = range answer {
	}
	return rows, err
}

// taggedPart leaves a host's load out of what its ETag covers. The load changes all the time, so a
// client that waits for a change with If-None-Match would never wait.
func taggedPart[T any](row passed[T]) json.RawMessage {
	host, isHost := any(row.seen).(model.Host)
	if !isHost || host.Load == nil {
		return row.raw
	}
	return bytes.Replace(row.raw, append([]byte(`"load":`), host.Load...), []byte(`"load":null`), 1)
}

// named reads the one of that name.
func named[T any](s *Server, ctx context.Context, operation, kind, name string, nameOf func(*T) string) func() (reading, error) {
	return func() (reading, error) {
		index := s.hub.Last()
		rows, err := list[T](ctx, s, operation)
		at := slices.IndexFunc(rows, func(row passed[T]) bool { return nameOf(&row.seen) == name })
		if err == nil && at < 0 {
			err = &model.Error{Status: model.StatusNoEnt, Code: "E_XCE_NOENT", Message: fmt.Sprintf("there is no %s %q", kind, name), Outcome: model.NotApplied}
		}
		if err != nil {
			return reading{}, err
		}
		return reading{rows[at].raw, taggedPart(rows[at]), index}, nil
	}
}

// place is where a page of hosts ended: its last host's key. It names no state of a server, so it holds over failovers.
type place struct {
	Sort  string `json:"s"`
	Order string `json:"o"`
	Text  string `json:"t,omitempty"`
	Num   int64  `json:"i,omitempty"`
}

// compare orders by number, then by name.
func (p place) compare(other place) int {
	order := cmp.Or(cmp.Compare(p.Num, other.Num), strings.Compare(p.Text, other.Text))
	if p.Order == "desc" {
		return -order
	}
	return order
}

func (p place) token() *string {
	text, err := json.Marshal(p)
	if err != nil {
		panic(err) // strings and numbers
	}
	token := base64.RawURLEncoding.EncodeToString(text)
	return &token
}

// placeBefore gives where the page before the one that is asked for ended, or nil.
func placeBefore(in *listHostsInput) (*place, error) {
	if in.PageToken == "" {
		return nil, nil
	}
	p := &place{}
	text, err := base64.RawURLEncoding.DecodeString(in.PageToken)
	if err != nil || json.Unmarshal(text, p) != nil || p.Sort != "host "+in.Sort || p.Order != in.Order {
		return nil, badToken(in.PageToken)
	}
	return p, nil
}

func (s *Server) placeOf(host *model.Host, in *listHostsInput) place {
	p := place{Sort: "host " + in.Sort, Order: in.Order, Text: host.Name}
	switch in.Sort {
	case "state":
		p.Num = int64(slices.Index(s.words("Host", "state"), host.State))
	case "cpus":
		p.Num = int64(host.CPUs)
	case "used_cpus":
		p.Num = int64(host.UsedCPUs)
	case "running_jobs":
		p.Num = int64(host.RunningJobs)
	}
	return p
}

func (s *Server) listHosts(ctx context.Context, in *listHostsInput) (*answer, error) {
	states := s.words("Host", "state")
	for i, word := range in.State {
		if in.State[i] = strings.ToUpper(word); !slices.Contains(states, in.State[i]) {
			return nil, problemOf(ctx, model.Invalid("unknown host state %q; valid states are %s", word, strings.Join(states, ", ")), true)
		}
	}
	return poll(ctx, s, &in.Conditional, aboutHosts, func() (reading, error) {
		index := s.hub.Last()
		before, err := placeBefore(in)
		if err != nil {
			return reading{}, err
		}
		rows, err := list[model.Host](ctx, s, "workerlist")
		type placed struct {
			place
			row passed[model.Host]
		}
		body, page := hostList{Hosts: []passed[model.Host]{}}, []placed{}
		for _, row := range rows {
			if len(in.State) > 0 && !slices.Contains(in.State, row.seen.State) {
				continue
			}
			body.Total++
			if at := s.placeOf(&row.seen, in); before == nil || before.compare(at) < 0 {
				page = append(page, placed{at, row})
			}
		}
		slices.SortFunc(page, func(a, b placed) int { return a.compare(b.place) })
		if len(page) > in.Limit {
			page = page[:in.Limit]
			body.NextPageToken = page[in.Limit-1].token()
		}
		content := []any{body}
		for _, one := range page {
			body.Hosts = append(body.Hosts, one.row)
			content = append(content, taggedPart(one.row))
		}
		return reading{body, content, index}, err
	})
}
