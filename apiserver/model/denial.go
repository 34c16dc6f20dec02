package model

import (
	"context"
	"sync/atomic"
)

// Denial collects what the audit log needs to know if a request is denied.
type Denial struct {
	// ByController is set once a controller has denied the request, and so has audited it.
	ByController atomic.Bool
	// Holder is the token's user, if the request was denied before it got its person.
	Holder *Person
}

type denialKey struct{}

// WithDenial returns the context of one request, with an empty Denial.
func WithDenial(ctx context.Context) context.Context {
	return context.WithValue(ctx, denialKey{}, &Denial{})
}

// DenialOf returns the request's Denial. Outside a request, nobody reads the result.
func DenialOf(ctx context.Context) *Denial {
	if denial, ok := ctx.Value(denialKey{}).(*Denial); ok {
		return denial
	}
	return &Denial{}
}
