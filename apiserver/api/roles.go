package api

import (
	"context"
	"maps"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"xce.example/apiserver/model"
)

type whoBody struct {
	User          string `json:"user"`
	Role          string `json:"role" doc:"role of the token: viewer, user or admin"`
	Authenticated bool   `json:"authenticated" doc:"whether the caller was authenticated with a token"`

	Home        string            `json:"home" doc:"the user's home directory; empty if the API server's host does not know the user"`
	TokenID     string            `json:"token_id" doc:"ID of the caller's token; empty without one"`
	ClusterRole string            `json:"cluster_role" doc:"user, coordinator, operator or administrator"`
	Rights      map[string]string `json:"rights" doc:"the rights of that role, each of which covers own, account or all. A viewer token can only read"`
	Coordinated []string          `json:"coordinated" doc:"accounts that the caller coordinates, with their sub-accounts"`
	Hidden      []string          `json:"hidden" doc:"what the caller cannot see of other users: jobs, usage or accounts"`
}

type whoOutput struct {
	CacheControl string `header:"Cache-Control"`
	Body         whoBody
}

// AccessLists are entries of the lists of roles and of private data.
type AccessLists struct {
	Administrators []string `json:"administrators,omitempty" maxItems:"1000" doc:"users, or @GROUP"`
	Operators      []string `json:"operators,omitempty" maxItems:"1000" doc:"users, or @GROUP"`
	PrivateData    []string `json:"private_data,omitempty" maxItems:"3" doc:"jobs, usage or accounts"`
	BlockedUsers   []string `json:"blocked_users,omitempty" maxItems:"1000" doc:"users whose requests are all refused"`
}

// AccessChange adds entries to these lists, and removes others.
type AccessChange struct {
	Add    AccessLists `json:"add,omitempty"`
	Remove AccessLists `json:"remove,omitempty"`
}

type changeAccessInput struct {
	Once
	Body AccessChange
}

func (s *Server) registerRoles(api huma.API) {
	const path = "/api/v1/access"
	huma.Register(api, operation("whoami", http.MethodGet, "/api/v1/whoami",
		"Get the caller's identity and rights", "cluster", looks, http.StatusOK), s.whoami)
	get := operation("get-access", http.MethodGet, path,
		"Get the caller's rights, and the cluster's roles and private data", "access", looks, http.StatusOK)
	huma.Register(api, shows(get, schemaOf("Access")),
		func(ctx context.Context, _ *struct{}) (*plain, error) {
			return s.pass(ctx, "access", tokenQuery(model.PersonOf(ctx)))
		})
	change := operation("change-access", http.MethodPatch, path,
		"Add or remove administrators, operators, private data and blocked users", "access",
		administers(model.RightConfiguration), http.StatusOK)
	change.Description = "Coordinators are a field of their account."
	huma.Register(api, change, func(ctx context.Context, in *changeAccessInput) (*saidOutput, error) {
		defer s.rights.expire("")
		request := object{"add": in.Body.Add, "remove": in.Body.Remove}
		return s.change(ctx, &in.Once, write{"accessctrl", request, said{Action: "change"}, false})
	})
}

func (s *Server) whoami(ctx context.Context, _ *struct{}) (*whoOutput, error) {
	person, rights := model.PersonOf(ctx), model.RightsOf(ctx)
	if person.Trusted { // nothing else needs its rights, and it gets an answer without a primary
		rights = &model.Rights{Role: "administrator"}
		if known, err := s.rights.get(ctx, person, false); err == nil {
			rights = known
		}
	}
	who := whoBody{User: person.User, Role: person.Role.String(),
		Authenticated: s.options.Verifier != nil, TokenID: person.Token.ID, ClusterRole: rights.Role,
		Rights: map[string]string{}, Coordinated: append([]string{}, rights.Coordinated...),
		Hidden: []string{}}
	if known, err := s.options.Users.Find(person.User); err == nil && known.UID == person.UID {
		who.Home = known.Home
	}
	maps.Copy(who.Rights, rights.Scopes)
	for i, hidden := range []bool{rights.HidesJobs, rights.HidesUsage, rights.HidesAccounts} {
		if hidden {
			who.Hidden = append(who.Hidden, []string{"jobs", "usage", "accounts"}[i])
		}
	}
	return &whoOutput{noStore, who}, nil
}
