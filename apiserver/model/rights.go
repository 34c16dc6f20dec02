package model

import (
	"context"
	"slices"
)

// Rights is what the controllers say that a person may do and see: the answer of the operation
// "access". The zero value has no rights, and hides nothing. model/access/privacy.cc has the same
// rules for what the controllers answer themselves.
type Rights struct {
	User          string            `json:"user"`
	Role          string            `json:"role"`
	Coordinated   []string          `json:"coordinated"` // sorted
	Accounts      []string          `json:"accounts"`    // sorted
	HidesJobs     bool              `json:"hides_jobs"`
	HidesUsage    bool              `json:"hides_usage"`
	HidesAccounts bool              `json:"hides_accounts"`
	Scopes        map[string]string `json:"rights"` // by the name of the right
	Token         string            `json:"token"`
}

// States of a token.
const (
	TokenUnlisted = "unlisted"
	TokenRevoked  = "revoked"
)

// Names of rights, from model/access/roles.cc.
const (
	RightJobContents   = "job_contents"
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

// IsRestricted says whether anything is hidden from the person.
func (r *Rights) IsRestricted() bool { return r.HidesJobs || r.HidesUsage || r.HidesAccounts }

// SeesSameAs says whether both see the same events.
func (r *Rights) SeesSameAs(other *Rights) bool {
	return r.HidesJobs == other.HidesJobs && r.HidesUsage == other.HidesUsage &&
		r.HidesAccounts == other.HidesAccounts &&
		r.HasForAll(RightJobContents) == other.HasForAll(RightJobContents) &&
		(!r.IsRestricted() ||
			slices.Equal(r.Coordinated, other.Coordinated) && slices.Equal(r.Accounts, other.Accounts))
}

// SeesSumsOfUser says whether the person may see sums over a user's jobs.
func (r *Rights) SeesSumsOfUser(user string) bool { return !r.IsRestricted() || user == r.User }

// SeesSumsOfAccount says whether the person may see sums over an account's jobs. Such sums show
// jobs, usage and the account's name, so they are hidden with any of these.
func (r *Rights) SeesSumsOfAccount(account string) bool {
	return !r.IsRestricted() || r.isOwn(account, "")
}

func (r *Rights) coordinates(account string) bool {
	_, found := slices.BinarySearch(r.Coordinated, account)
	return found
}

// user is empty for the account itself.
func (r *Rights) isOwn(account, user string) bool {
	if r.coordinates(account) {
		return true
	}
	if user != "" {
		return user == r.User
	}
	_, found := slices.BinarySearch(r.Accounts, account)
	return found
}

func (r *Rights) seesJob(user, account string) bool {
	return !r.HidesJobs || user == r.User || r.coordinates(account)
}

func (r *Rights) seesUsage(account, user string) bool {
	return !r.HidesUsage && !r.HidesAccounts || r.isOwn(account, user)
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
