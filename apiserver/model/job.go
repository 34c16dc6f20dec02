// Package model holds what the apiserver itself looks at of the cluster's values: to page, and to tell whom an event concerns. Their JSON
// comes from libxce and is passed on whole. Pure: no I/O.
package model

import "encoding/json"

// Job, or several tasks of an array in one row.
type Job struct {
	ID          uint64   `json:"id"`
	ArrayID     uint64   `json:"array_id"` // 0: no array
	Tasks       uint32   `json:"tasks"`
	Name        string   `json:"name"`
	User        string   `json:"user"`
	Account     string   `json:"account"`
	Queue       string   `json:"queue"`
	Queues      []string `json:"queues"` // of a job that may start in any of several
	State       string   `json:"state"`
	Service     string   `json:"service"`
	ModifyIndex uint64   `json:"modify_index"`
}

// StandsFor says whether the job of this id is among those that the row stands for.
func (j *Job) StandsFor(id uint64) bool { return id >= j.ID && id-j.ID < uint64(max(1, j.Tasks)) }

// Host is a worker's machine.
type Host struct {
	Name        string `json:"name"`
	State       string `json:"state"`
	CPUs        uint32 `json:"cpus"`
	UsedCPUs    uint32 `json:"used_cpus"`
	RunningJobs uint32 `json:"running_jobs"`

	Load json.RawMessage `json:"load"`
}

// Queue of jobs.
type Queue struct {
	Name string `json:"name"`
}

// Event tells of a change. Revision rises; several events may share one.
type Event struct {
	Kind     string          `json:"kind"`
	Revision uint64          `json:"revision"`
	Job      *Job            `json:"job,omitempty"`
	Subject  Subject         `json:"-"`
	ID       uint64          `json:"id,omitempty"`    // of a removed job
	Tasks    uint32          `json:"tasks,omitempty"` // removed jobs: so many ids from ID on
	Name     string          `json:"name,omitempty"`  // of a removed host or queue
	JSON     json.RawMessage `json:"-"`               // redacted; nil: there is no more
	Private  json.RawMessage `json:"-"`               // the same with its private parts; nil: it has none
}

// Index is the log entry that made the change, as far as the event shows. While the events of one entry
// are still coming, their Revision is that of the entry before.
func (e *Event) Index() uint64 {
	if e.Job == nil {
		return e.Revision
	}
	return max(e.Revision, e.Job.ModifyIndex)
}

// Concerns says whether the event tells of the job or array of this id.
func (e *Event) Concerns(id uint64) bool {
	if e.Kind == "job_removed" {
		return (&Job{ID: e.ID, Tasks: e.Tasks}).StandsFor(id)
	}
	return e.Job != nil && (e.Job.StandsFor(id) || e.Job.ArrayID == id)
}

// Connection says how the apiserver stands to its controllers.
type Connection struct {
	Ready    bool     `json:"ready"`
	Joined   bool     `json:"joined"`
	Degraded bool     `json:"degraded"`
	Master   string   `json:"master" doc:"host:port of the controller that this server is connected to"`
	Peers    []string `json:"peers" doc:"addresses of all controllers"`
	// LastAnswerMs is how long ago a controller last answered; -1: never.
	LastAnswerMs int64  `json:"last_answer_ms"`
	Detail       string `json:"detail"`
}
