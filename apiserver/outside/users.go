package outside

import (
	"errors"
	"os/user"
	"strconv"
	"sync"
	"time"
)

const (
	knownFor   = time.Minute
	failedFor  = 3 * time.Second // until a question that failed is asked again
	maxKnown   = 4096
	maxLookups = 16 // at once: each blocks a thread while name services hang
)

// ErrNoAnswer means that the name services did not answer in time, or not at all.
var ErrNoAnswer = errors.New("the user database (NSS) on the API server's host is not responding")

// User of this host.
type User struct {
	Name     string
	UID, GID uint32
	Home     string
}

// UserOf takes the numbers of a user; ok is false when there are none.
func UserOf(who *user.User) (found User, ok bool) {
	uid, uidErr := strconv.ParseUint(who.Uid, 10, 32)
	gid, gidErr := strconv.ParseUint(who.Gid, 10, 32)
	return User{who.Username, uint32(uid), uint32(gid), who.HomeDir}, uidErr == nil && gidErr == nil
}

// Users looks users up, each once a minute. An older answer serves while the name services are away.
type Users struct {
	Lookup func(name string) (*user.User, error)
	Now    func() time.Time

	mu      sync.Mutex
	known   map[string]*lookup
	lookups int // under way
}

type lookup struct {
	user  User
	err   error
	until time.Time     // then it is asked anew; zero: no answer yet
	done  chan struct{} // closed by the answer that is under way; nil: none is
	since time.Time     // when that was asked for
}

// ThisHost has the users of this host.
var ThisHost = NewUsers(user.Lookup)

// NewUsers makes Users that are asked for with `ask`.
func NewUsers(ask func(name string) (*user.User, error)) *Users {
	return &Users{Lookup: ask, Now: time.Now, known: map[string]*lookup{}}
}

// Find gives a user by name. ErrNoAnswer: nobody has said whether there is one; any other error: there is none.
func (u *Users) Find(name string) (User, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := u.Now()
	l := u.known[name]
	if l == nil {
		if len(u.known) >= maxKnown {
			clear(u.known)
		}
		l = &lookup{err: ErrNoAnswer}
		u.known[name] = l
	}
	if now.Before(l.until) {
		return l.user, l.err
	}
	if l.done == nil && u.lookups < maxLookups {
		l.done, l.since = make(chan struct{}), now
		u.lookups++
		go u.ask(name, l)
	}
	if left := patience - now.Sub(l.since); l.done != nil && left > 0 {
		done := l.done
		u.mu.Unlock()
		timer := time.NewTimer(left)
		select {
		case <-done:
		case <-timer.C:
		}
		timer.Stop()
		u.mu.Lock()
	}
	return l.user, l.err
}

func (u *Users) ask(name string, l *lookup) {
	who, err := u.Lookup(name)
	u.mu.Lock()
	defer u.mu.Unlock()
	u.lookups--
	close(l.done)
	l.done = nil
	unknown := user.UnknownUserError("")
	switch {
	case err == nil:
		found, ok := UserOf(who)
		if l.user, l.err = found, nil; !ok {
			l.err = errors.New("user " + name + " has no numeric UID or GID")
		}
	case errors.As(err, &unknown):
		l.user, l.err = User{}, err
	default: // what was known before still is
		l.until = u.Now().Add(failedFor)
		return
	}
	l.until = u.Now().Add(knownFor)
}
