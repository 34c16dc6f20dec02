package api

import (
	"context"
	"sync"
)

// budget divides a fixed amount among callers. Nobody gets more than is left for the others, so one
// caller can have about half of it, and a newcomer finds room beside many busy ones.
type budget struct {
	total int64

	mu    sync.Mutex
	used  int64
	held  map[string]int64
	freed chan struct{} // closed when something is given back; nil: nobody waits
}

func newBudget(total int64) *budget { return &budget{total: total, held: map[string]int64{}} }

// take reports whether the caller got the amount.
func (b *budget) take(caller string, amount int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.takeLocked(caller, amount)
}

// await is like take, but waits for room until ctx is done.
func (b *budget) await(ctx context.Context, caller string, amount int64) bool {
	for {
		b.mu.Lock()
		taken := b.takeLocked(caller, amount)
		if !taken && b.freed == nil {
			b.freed = make(chan struct{})
		}
		freed := b.freed
		b.mu.Unlock()
		if taken {
			return true
		}
		select {
		case <-freed:
		case <-ctx.Done():
			return false
		}
	}
}

func (b *budget) takeLocked(caller string, amount int64) bool {
	if b.held[caller]+amount > b.total-b.used {
		return false
	}
	b.held[caller] += amount
	b.used += amount
	return true
}

func (b *budget) giveBack(caller string, amount int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= amount
	if b.held[caller] -= amount; b.held[caller] == 0 {
		delete(b.held, caller)
	}
	if b.freed != nil {
		close(b.freed)
		b.freed = nil
	}
}
