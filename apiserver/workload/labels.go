package workload

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	maxQueues = 100              // that have their own label
	maxPairs  = 300              // of a queue and an account that have their own labels
	idleFor   = time.Hour        // then a queue or a pair gives up its label
	ranWithin = 10 * time.Minute // otherwise a pair's label may go to a pair that runs jobs
	other     = "(other)"        // the label of all others; no queue or account can have this name
)

// pair is a queue and an account. Jobs without an account have the account "".
type pair struct {
	Queue   string `json:"queue"`
	Account string `json:"account"`
}

// labels decides which queues and accounts appear under their own names. A name keeps its label
// while it runs jobs, so that its series does not jump to "(other)" and back.
type labels struct {
	queues map[string]time.Time // when each last had jobs
	pairs  map[pair]time.Time
	ran    map[pair]time.Time // when those with a label last ran jobs
}

// assign gives free labels to the pairs with the most jobs, and frees the labels of idle ones.
func (l *labels) assign(jobs map[pair]uint64, running map[pair]bool, now time.Time) {
	if l.queues == nil {
		l.queues, l.pairs, l.ran = map[string]time.Time{}, map[pair]time.Time{}, map[pair]time.Time{}
	}
	maps.DeleteFunc(l.queues, func(_ string, used time.Time) bool { return now.Sub(used) > idleFor })
	maps.DeleteFunc(l.pairs, func(_ pair, used time.Time) bool { return now.Sub(used) > idleFor })
	maps.DeleteFunc(l.ran, func(_ pair, ran time.Time) bool { return now.Sub(ran) > ranWithin })
	var unlabelled []pair // that run jobs
	for _, p := range slices.SortedFunc(maps.Keys(jobs), func(a, b pair) int {
		return cmp.Or(cmp.Compare(jobs[b], jobs[a]), cmp.Compare(a.Queue, b.Queue),
			cmp.Compare(a.Account, b.Account))
	}) {
		if !claim(l.queues, p.Queue, maxQueues, now) || p.Account == "" {
			continue
		}
		if labelled := claim(l.pairs, p, maxPairs, now); running[p] && labelled {
			l.ran[p] = now
		} else if running[p] {
			unlabelled = append(unlabelled, p)
		}
	}
	// Without accounts, a user can invent any number of names, and waiting jobs cost nothing.
	for _, holder := range slices.Collect(maps.Keys(l.pairs)) {
		if _, hasRun := l.ran[holder]; !hasRun && len(unlabelled) > 0 {
			delete(l.pairs, holder)
			l.pairs[unlabelled[0]], l.ran[unlabelled[0]] = now, now
			unlabelled = unlabelled[1:]
		}
	}
}

func claim[Key comparable](slots map[Key]time.Time, key Key, most int, now time.Time) bool {
	if _, has := slots[key]; !has && len(slots) >= most {
		return false
	}
	slots[key] = now
	return true
}

// of returns the labels under which a pair's jobs are counted.
func (l *labels) of(p pair) pair {
	if _, has := l.queues[p.Queue]; !has {
		return pair{other, other}
	}
	if _, has := l.pairs[p]; !has && p.Account != "" {
		return pair{p.Queue, other}
	}
	return p
}

// shownQueues returns those of the existing queues that have a label, and idle ones if there is room.
func (l *labels) shownQueues(existing map[string]resources) []string {
	var shown []string
	room := maxQueues - len(l.queues)
	for _, queue := range slices.Sorted(maps.Keys(existing)) {
		if _, has := l.queues[queue]; has {
			shown = append(shown, queue)
		} else if room > 0 {
			shown = append(shown, queue)
			room--
		}
	}
	return shown
}
