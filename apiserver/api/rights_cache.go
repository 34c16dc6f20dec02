package api

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"sync"
	"time"

	"go.uber.org/zap"

	"xce.example/apiserver/model"
)

const (
	rightsFreshFor   = time.Second // libxce/client/revocation.h waits this long
	maxCachedTokens  = 8192
	maxTokenListings = 4           // in progress
	listTokenEvery   = time.Minute // while it stays unlisted
)

// rightsCache asks the controllers for a person's rights and the state of their token, and keeps
// the last answer for each token. Its methods may be called from any goroutine.
type rightsCache struct {
	backend  Backend
	log      *zap.Logger
	freshFor time.Duration
	listings chan struct{}

	mu      sync.Mutex
	entries map[tokenKey]*rightsEntry
}

type tokenKey struct{ user, id string }

type rightsEntry struct {
	last     *model.Rights // nil: no answer yet
	askedAt  time.Time     // when the lookup of last began
	listedAt time.Time
	lookups  map[bool]*rightsLookup // in progress, by whether they are for a change
}

type rightsLookup struct {
	began  time.Time
	done   chan struct{}
	rights *model.Rights
	err    error
}

func newRightsCache(backend Backend, log *zap.Logger) *rightsCache {
	return &rightsCache{backend: backend, log: log, freshFor: rightsFreshFor,
		listings: make(chan struct{}, maxTokenListings), entries: map[tokenKey]*rightsEntry{}}
}

func keyOf(person *model.Person) tokenKey { return tokenKey{person.User, person.Token.ID} }

// last returns the newest answer, or nil. It asks nobody.
func (c *rightsCache) last(person *model.Person) (rights *model.Rights, fresh bool) {
	rights, age := c.lastWithAge(person)
	return rights, age < c.freshFor
}

func (c *rightsCache) lastWithAge(person *model.Person) (*model.Rights, time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry := c.entries[keyOf(person)]; entry != nil {
		return entry.last, time.Since(entry.askedAt)
	}
	return nil, math.MaxInt64
}

// get returns a fresh answer. For a change it waits for a primary as long as a change does, and
// otherwise as long as a read does.
func (c *rightsCache) get(
	ctx context.Context, person *model.Person, forChange bool,
) (*model.Rights, error) {
	c.mu.Lock()
	entry := c.entryOf(person)
	if time.Since(entry.askedAt) < c.freshFor {
		defer c.mu.Unlock()
		return entry.last, nil
	}
	asked := time.Now()
	lookup := c.lookUp(entry, person, forChange)
	c.mu.Unlock()
	select {
	case <-lookup.done:
		if lookup.err == nil && asked.Sub(lookup.began) > c.freshFor { // it may predate a revocation
			return c.get(ctx, person, forChange)
		}
		return lookup.rights, lookup.err
	case <-ctx.Done():
		return nil, model.ClientLeft(ctx)
	}
}

// renew returns the lookup in progress for a person who is known, and starts one if there is none.
func (c *rightsCache) renew(person *model.Person) *rightsLookup {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lookUp(c.entryOf(person), person, false)
}

// lookUp runs under the lock.
func (c *rightsCache) lookUp(entry *rightsEntry, person *model.Person, forChange bool) *rightsLookup {
	if entry.lookups[forChange] == nil {
		entry.lookups[forChange] = &rightsLookup{began: time.Now(), done: make(chan struct{})}
		go c.run(entry.lookups[forChange], entry, person, forChange)
	}
	return entry.lookups[forChange]
}

// expire makes the next requests of a user ask again; "": of all users.
func (c *rightsCache) expire(user string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, entry := range c.entries {
		if user == "" || key.user == user { // lookups in progress keep the old entry
			c.entries[key] = &rightsEntry{last: entry.last, listedAt: entry.listedAt,
				lookups: map[bool]*rightsLookup{}}
		}
	}
}

// entryOf runs under the lock.
func (c *rightsCache) entryOf(person *model.Person) *rightsEntry {
	key := keyOf(person)
	if c.entries[key] != nil {
		return c.entries[key]
	}
	if len(c.entries) >= maxCachedTokens {
		maps.DeleteFunc(c.entries, func(_ tokenKey, entry *rightsEntry) bool {
			return time.Since(entry.askedAt) > time.Minute
		})
		if len(c.entries) >= maxCachedTokens/2 {
			clear(c.entries)
		}
	}
	c.entries[key] = &rightsEntry{lookups: map[bool]*rightsLookup{}}
	return c.entries[key]
}

// run belongs to no request, because several may wait for it.
func (c *rightsCache) run(
	lookup *rightsLookup, entry *rightsEntry, person *model.Person, forChange bool,
) {
	began := lookup.began
	lookup.rights, lookup.err = c.ask(person, forChange)
	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(lookup.done)
	delete(entry.lookups, forChange)
	if isBlocked(lookup.err) {
		entry.last, entry.askedAt = nil, time.Time{} // it must not serve in an outage either
	}
	if lookup.err != nil || began.Before(entry.askedAt) {
		return
	}
	entry.last, entry.askedAt = lookup.rights, began
	if person.Token.ID == "" || entry.last.Token != model.TokenUnlisted ||
		time.Since(entry.listedAt) < listTokenEvery {
		return
	}
	select {
	case c.listings <- struct{}{}:
		entry.listedAt = began
		go c.list(person)
	default: // at the next lookup
	}
}

// isBlocked says whether a lookup failed because the controllers refuse all of a user's requests.
func isBlocked(err error) bool {
	var failure *model.Error
	return errors.As(err, &failure) && failure.Reason.Code == "user_is_blocked"
}

func (c *rightsCache) ask(person *model.Person, forChange bool) (*model.Rights, error) {
	call := c.backend.Ask
	if forChange {
		call = c.backend.Change
	}
	text, err := call(model.WithPerson(context.Background(), person), "access", tokenQuery(person))
	if failure := (*model.Error)(nil); errors.As(err, &failure) {
		unsent := *failure
		unsent.Outcome = model.NotApplied // the request itself has not been forwarded
		return nil, &unsent
	}
	if err != nil {
		return nil, err
	}
	return c.parse(person, text)
}

// parse reads the answer of the operation "access".
func (c *rightsCache) parse(person *model.Person, access json.RawMessage) (*model.Rights, error) {
	filter, err := c.backend.PrivacyFilter(person, access)
	if err != nil {
		return nil, err
	}
	rights := &model.Rights{Filter: filter}
	if err := json.Unmarshal(access, rights); err != nil {
		return nil, err
	}
	return rights, nil
}

// list adds the person's token to the cluster's list, so that it can be revoked by its ID.
func (c *rightsCache) list(person *model.Person) {
	defer func() { <-c.listings }()
	record := tokenQuery(person)
	maps.Copy(record, object{"action": "use", "name": person.Token.Name, "role": person.Role.String(),
		"expires_time": person.Token.Expires.UTC().Format(time.RFC3339Nano)})
	_, err := c.backend.Change(model.WithPerson(context.Background(), person), "tokenctrl", record)
	if err != nil {
		c.log.Info("cannot list a token", zap.String("user", person.User),
			zap.String("token_id", person.Token.ID), zap.Error(err))
	}
}

// tokenQuery is the request of the operation "access".
func tokenQuery(person *model.Person) object {
	query := object{"id": person.Token.ID, "user": person.User}
	if person.Token.Issued.Unix() > 0 {
		query["issued_time"] = person.Token.Issued.UTC().Format(time.RFC3339Nano)
	}
	return query
}
