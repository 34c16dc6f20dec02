package model

// SlurmRequest is a request to Slurm's REST API. Request in slurm/rest/call.h documents the fields.
type SlurmRequest struct {
	Method        string            `json:"method"`
	Path          string            `json:"path"`
	Query         map[string]string `json:"query,omitempty"`
	Body          []byte            `json:"-"`
	Client        string            `json:"client"`
	User          string            `json:"user"`
	UID           uint32            `json:"uid"`
	GID           uint32            `json:"gid"`
	Key           string            `json:"key"`
	InDoubt       bool              `json:"in_doubt"`
	Cursor        string            `json:"cursor"`
	RefusalStatus int               `json:"refusal_status"`
	Refusal       string            `json:"refusal"`
}

// SlurmAnswer is the answer to a SlurmRequest, or a part of it.
type SlurmAnswer struct {
	Status int
	IsJSON bool
	Text   []byte
	Cursor string // with which to request the next part; "": this is the last
}
