package model

import (
	"encoding/json"
	"maps"
)

// EventPolicy says whose the record in a policy event is.
type EventPolicy struct {
	Kind    string `json:"kind"`
	Account string `json:"account"`
	User    string `json:"user"`
}

// EventHost says whose job pays for the host in a host event.
type EventHost struct {
	Instance struct {
		OwnerUser    string `json:"owner_user"`
		OwnerAccount string `json:"owner_account"`
	} `json:"instance_of_pool"`
}

type members = map[string]json.RawMessage

var (
	noUsage = members{"used": []byte(`[]`)}
	noOwner = members{"owner_user": []byte(`""`), "owner_account": []byte(`""`),
		"owner_queue": []byte(`""`), "owner_qos": []byte(`""`),
		"owner_job": []byte(`null`), "for_job": []byte(`null`),
		"reason": []byte(`""`), "reason_code": []byte(`null`), "reason_arguments": []byte(`{}`)}
)

func (e *Event) isOfAssociation() bool { return e.Policy != nil && e.Policy.Kind == "association" }

// IsVisibleTo says whether a person with these rights gets the event at all.
func (e *Event) IsVisibleTo(rights *Rights) bool {
	if e.isOfAssociation() {
		return !rights.HidesAccounts || rights.isOwn(e.Policy.Account, e.Policy.User)
	}
	return e.Job == nil || rights.seesJob(e.Job.User, e.Job.Account)
}

// JSONFor returns as much of a visible event as the person may see.
func (e *Event) JSONFor(person *Person, rights *Rights) (json.RawMessage, error) {
	switch {
	case e.JSON == nil:
		return json.Marshal(e)
	case e.Private != nil &&
		(person.Role == Admin || person.User == e.Job.User || rights.HasForAll(RightJobContents)):
		return e.Private, nil
	case e.isOfAssociation() && !rights.seesUsage(e.Policy.Account, e.Policy.User):
		return overwrite(e.JSON, noUsage, "policy")
	case e.Host != nil && e.Host.Instance.OwnerUser != "":
		user, account := e.Host.Instance.OwnerUser, e.Host.Instance.OwnerAccount
		if !rights.seesJob(user, account) || !rights.seesUsage(account, user) {
			return overwrite(e.JSON, noOwner, "host", "instance_of_pool")
		}
	}
	return e.JSON, nil
}

// overwrite sets members of the object at the given path.
func overwrite(text json.RawMessage, with members, path ...string) (json.RawMessage, error) {
	object := members{}
	err := json.Unmarshal(text, &object)
	if err == nil && len(path) == 0 {
		maps.Copy(object, with)
	} else if err == nil {
		object[path[0]], err = overwrite(object[path[0]], with, path[1:]...)
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(object)
}
