package api

import (
	"context"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

// policyKind is one of the kinds of records that libxce lists together as policies.
type policyKind struct {
	kind, name string // libxce's: its word, and the member with the record's name
	list, one  string // in paths, and for people
	schema     string
	right      string // to change them
}

// AccountSettings, QosSettings and LicenseSettings have the names of their schemas.
type (
	AccountSettings struct{}
	QosSettings     struct{}
	LicenseSettings struct{}
)

type putPolicyInput[T any] struct {
	Once
	Name string `path:"name" maxLength:"64"`
	Body passed[T]
}

type removePolicyInput struct {
	Once
	Name string `path:"name" maxLength:"64"`
}

type putAccountUserInput struct {
	Once
	Name string `path:"name" maxLength:"64"`
	User string `path:"user" maxLength:"256"`
	Body passed[AccountSettings]
}

type removeAccountUserInput struct {
	Once
	Name string `path:"name" maxLength:"64"`
	User string `path:"user" maxLength:"256"`
}

func (s *Server) registerPolicies(api huma.API) {
	accounts := policyKind{"association", "account", "accounts", "an account", "Association", model.RightAccounts}
	registerPolicy[AccountSettings](s, api, accounts)
	registerPolicy[QosSettings](s, api, policyKind{"qos", "name", "qos", "a quality of service", "Qos", model.RightPolicies})
	registerPolicy[LicenseSettings](s, api, policyKind{"license", "name", "licenses", "a license", "License", model.RightPolicies})
	op := func(id, method, summary string) huma.Operation {
		return operation(id, method, "/api/v1/accounts/{name}/users/{user}", summary, "accounts", administers(model.RightAccounts), http.StatusOK)
	}
	changes(s, api, op("put-account-user", http.MethodPut, "Add a user to an account, or replace that user's settings"), func(in *putAccountUserInput) write {
		return accounts.put(in.Name, in.Body.with(object{"user": in.User}))
	})
	changes(s, api, op("remove-account-user", http.MethodDelete, "Remove a user from an account"), func(in *removeAccountUserInput) write {
		return accounts.remove(in.Name, object{"user": in.User})
	})
}

func registerPolicy[T any](s *Server, api huma.API, k policyKind) {
	path := "/api/v1/" + k.list
	op := func(id, method, path, summary string, need access) huma.Operation {
		return operation(id, method, path, summary, "accounts", need, http.StatusOK)
	}
	api.OpenAPI().Components.Schemas.Map()[reflect.TypeFor[T]().Name()] = s.settings(k)
	about := func(event *model.Event) bool { return strings.HasPrefix(event.Kind, "policy") }
	huma.Register(api, shows(readable(op("list-"+k.list, http.MethodGet, path, "List all "+k.list, looks)), listOf(k.list, k.schema)),
		func(ctx context.Context, in *listInput) (*answer, error) {
			return poll(ctx, s, &in.Conditional, about, func() (reading, error) { return s.policies(ctx, k) })
		})
	put := op("put-"+k.list, http.MethodPut, path+"/{name}", "Create or replace "+k.one, administers(k.right))
	put.Description = "Omitted fields get their defaults, except that guaranteed_cpus, " +
		"guaranteed_gpus, parent_shares, preempts and min_run_s keep their values if the request " +
		"has none of them. The same holds for max_gres, guaranteed_gres, each_account, coordinators, " +
		"max_gres_per_user and max_gres_per_account, and for job_budgets, queue_limits, " +
		"deny_on_limit, min_nodes, min_job_cpus and min_job_gpus. To avoid overwriting a concurrent " +
		"change, send the modify_index that you last read; the request fails if the record has " +
		"changed since."
	changes(s, api, put, func(in *putPolicyInput[T]) write { return k.put(in.Name, in.Body.with(object{})) })
	changes(s, api, op("remove-"+k.list, http.MethodDelete, path+"/{name}", "Remove "+k.one, administers(k.right)), func(in *removePolicyInput) write {
		return k.remove(in.Name, object{})
	})
}

func (k policyKind) put(name string, record object) write {
	record["kind"], record[k.name] = k.kind, name
	return write{"policyctrl", record, said{Name: name, Action: "put"}, false}
}

func (k policyKind) remove(name string, record object) write {
	record["kind"], record[k.name], record["remove"] = k.kind, name, true
	return write{"policyctrl", record, said{Name: name, Action: "remove"}, true}
}

// settings describes what may be said of a record: all but its names, and what only answers have.
func (s *Server) settings(k policyKind) *huma.Schema {
	out := &huma.Schema{Type: huma.TypeObject, Properties: map[string]*huma.Schema{}, AdditionalProperties: false}
	for name, property := range s.schemas[k.schema].Properties {
		if !slices.Contains([]string{"kind", k.name, "user", "used"}, name) {
			out.Properties[name] = property
		}
	}
	out.PrecomputeMessages()
	return out
}

// policies reads those of a kind.
func (s *Server) policies(ctx context.Context, k policyKind) (reading, error) {
	type policy struct {
		Kind string `json:"kind"`
	}
	index := s.hub.Last()
	rows, err := list[policy](ctx, s, "policylist")
	some := []passed[policy]{}
	for _, row := range rows {
		if row.seen.Kind == k.kind {
			some = append(some, row)
		}
	}
	body := map[string][]passed[policy]{k.list: some}
	return reading{body, body, index}, err
}
