package model

import "context"

// Rights is what the controllers say that a person may do and see: the answer of the operation
// "access". Only Filter decides what they see.
type Rights struct {
	User          string            `json:"user"`
	Role          string            `json:"role"`
	Coordinated   []string          `json:"coordinated"` // sorted
	HidesJobs     bool              `json:"hides_jobs"`
	HidesUsage    bool              `json:"hides_usage"`
	HidesAccounts bool              `json:"hides_accounts"`
	Scopes        map[string]string `json:"rights"` // by the name of the right
	Token         string            `json:"token"`
	Filter        PrivacyFilter     `json:"-"`
}

// States of a token.
const (
	TokenUnlisted = "unlisted"
	TokenRevoked  = "revoked"
)

// Names of rights, from model/access/roles.cc.
const (
	RightHosts         = "hosts"
	RightReservations  = "reservations"
	RightAccounts      = "accounts"
	RightUsage         = "usage"
	RightQueues        = "queues"
	RightPolicies      = "policies"
	RightPools         = "pools"
	RightConfiguration = "configuration"
	RightControllers   = "controllers"
)

// HasForAll says whether the right covers everything.
func (r *Rights) HasForAll(right string) bool { return r != nil && r.Scopes[right] == "all" }

// HasForOthers says whether the right covers more than what is the person's own.
func (r *Rights) HasForOthers(right string) bool {
	return r.HasForAll(right) || r != nil && r.Scopes[right] == "account"
}

type rightsKey struct{}

// WithRights returns a context that has the rights of its person.
func WithRights(ctx context.Context, rights *Rights) context.Context {
	return context.WithValue(ctx, rightsKey{}, rights)
}

// RightsOf returns the rights of the context's person, or nil if they are not known.
func RightsOf(ctx context.Context) *Rights {
	rights, _ := ctx.Value(rightsKey{}).(*Rights)
	return rights
}
