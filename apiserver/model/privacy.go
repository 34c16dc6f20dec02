package model

import "encoding/json"

// SubjectKind is an xce_subject_kind_t of xce/privacy.h.
type SubjectKind int

// Subject is a piece of data with its owners. The zero value is public.
type Subject struct {
	Kind          SubjectKind
	User, Account string
}

// Sight is how much of a subject a person gets.
type Sight int

// The values of Sight.
const (
	SeesNothing Sight = iota
	SeesRedacted
	SeesAll
)

// PrivacyFilter applies the controllers' rules for private data, which are in libxce, for one
// person. Its methods may be called from any goroutine.
type PrivacyFilter interface {
	Sees(subject Subject) Sight
	// SeesSums says whether the person gets sums over the jobs of a user, of an account or, if
	// both are empty, of anyone.
	SeesSums(user, account string) bool
	SeesSameAs(other PrivacyFilter) bool
}

// IsVisibleTo says whether a person with these rights gets the event at all.
func (e *Event) IsVisibleTo(rights *Rights) bool {
	return rights.Filter.Sees(e.Subject) != SeesNothing
}

// JSONFor returns as much of the event as the person may see, or nil.
func (e *Event) JSONFor(rights *Rights) (json.RawMessage, error) {
	switch sight := rights.Filter.Sees(e.Subject); {
	case sight == SeesNothing:
		return nil, nil
	case sight == SeesAll && e.Private != nil:
		return e.Private, nil
	case e.JSON == nil:
		return json.Marshal(e)
	}
	return e.JSON, nil
}
