// Package samples keeps the cluster over time: figures of each minute for a day and a bit, then of each quarter of an hour for a month.
package samples

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

const (
	fineFor, fineStep     = 24 * time.Hour, time.Minute
	coarseFor, coarseStep = 31 * 24 * time.Hour, 15 * time.Minute
	marksKept             = 8 // elections that a sample tells; a cluster may have one each second
)

// Sample is the cluster at a time, or the mean of several.
type Sample struct {
	Time      time.Time  `json:"time"`
	Seconds   int        `json:"seconds" doc:"length of the sampled period, in seconds. No samples are taken while this server or the controllers are down."`
	Running   float64    `json:"running" doc:"number of running jobs"`
	Waiting   float64    `json:"waiting" doc:"number of pending jobs"`
	Failed    int        `json:"failed" doc:"number of jobs that failed, timed out or were lost in this period"`
	Hosts     float64    `json:"hosts" doc:"number of hosts that are up"`
	CPUs      float64    `json:"cpus" doc:"number of usable CPUs; CPU and GPU counts include only hosts that are up, and leave out what is idle on drained or faulty hosts"`
	UsedCPUs  float64    `json:"used_cpus"`
	GPUs      float64    `json:"gpus"`
	UsedGPUs  float64    `json:"used_gpus"`
	Elections []Election `json:"elections" doc:"failovers in this period (at most 8 are listed)"`

	Users    []Share `json:"users,omitempty" doc:"resources allocated per user, for the 8 users with the largest allocations. All other users are summed in one entry that has no name."`
	Accounts []Share `json:"accounts,omitempty" doc:"resources allocated per account, for the 8 accounts with the largest allocations; excludes jobs without an account"`
}

// Election of a primary.
type Election struct {
	Time     time.Time `json:"time"`
	TookMs   int       `json:"took_ms"`
	LeaderID int       `json:"leader_id"`
}

// Store of samples, for all goroutines.
type Store struct {
	mu      sync.Mutex
	samples []Sample  // ascending times
	thinned time.Time // up to there
	path    string    // "": in memory alone

	estimates map[uint64][]Estimate // by job
	elections electionLog
}

// Open reads what a folder has; "" keeps the samples in memory alone. It calls prepare after
// it has recognized the folder's files, and before it writes any.
func Open(folder string, prepare func(folder string) error) (*Store, error) {
	s := &Store{}
	if folder == "" {
		return s, nil
	}
	s.path = filepath.Join(folder, "samples.jsonl")
	text, err := readOwn(s.path, hasSamples)
	if err != nil {
		return nil, err
	}
	if err := prepare(folder); err != nil {
		return nil, err
	}
	for _, line := range bytes.Split(text, []byte("\n")) {
		var one Sample
		if json.Unmarshal(line, &one) == nil && !one.Time.IsZero() { // a crash may have cut the last one short
			s.samples = append(s.samples, one)
		}
	}
	return s, s.write()
}

// Add keeps a newer sample.
func (s *Store) Add(one Sample) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.samples = append(s.samples, one)
	border := one.Time.Add(-fineFor).Truncate(time.Hour)
	if !border.After(s.thinned) {
		return s.append(one)
	}
	s.thinned = border
	at, _ := slices.BinarySearchFunc(s.samples, border, func(sample Sample, border time.Time) int { return sample.Time.Compare(border) })
	s.samples = append(means(s.samples[:at], coarseStep), s.samples[at:]...)
	s.samples = slices.DeleteFunc(s.samples, func(old Sample) bool { return one.Time.Sub(old.Time) > coarseFor })
	return s.write()
}

func (s *Store) append(one Sample) error {
	if s.path == "" {
		return nil
	}
	file, err := os.OpenFile(s.path, os.O_APPEND|os.O_WRONLY|os.O_CREATE, fileMode)
	if err != nil {
		return err
	}
	line, err := json.Marshal(one)
	if err == nil {
		_, err = file.Write(append(line, '\n'))
	}
	return errors.Join(err, file.Close())
}

// write replaces the file.
func (s *Store) write() error {
	if s.path == "" {
		return nil
	}
	var text bytes.Buffer
	lines := json.NewEncoder(&text)
	for _, one := range s.samples {
		if err := lines.Encode(one); err != nil {
			return err
		}
	}
	return replaceFile(s.path, text.Bytes())
}

// Since gives about that many samples at most of the time from then on; each is the mean of some when there are more.
func (s *Store) Since(from, now time.Time, most int) []Sample {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, _ := slices.BinarySearchFunc(s.samples, from, func(sample Sample, from time.Time) int { return sample.Time.Compare(from) })
	if at < len(s.samples) {
		from = s.samples[at].Time // a short record keeps its detail
	}
	return means(s.samples[at:], max(fineStep, now.Sub(from)/time.Duration(most)))
}

// last gives the newest sample's time, and the time up to which elections are known or came before the first sample.
func (s *Store) last() (sample, election time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range slices.Backward(s.samples) {
		if sample.IsZero() {
			sample = one.Time
		}
		if n := len(one.Elections); n > 0 {
			return sample, one.Elections[n-1].Time
		}
		election = one.Time
	}
	return sample, election
}

// means makes one sample of all that fall into the same step.
func means(samples []Sample, step time.Duration) []Sample {
	out := []Sample{}
	for len(samples) > 0 {
		bucket := samples[0].Time.Truncate(step)
		n := slices.IndexFunc(samples, func(one Sample) bool { return !one.Time.Truncate(step).Equal(bucket) })
		if n < 0 {
			n = len(samples)
		}
		out = append(out, mean(samples[:n]))
		samples = samples[n:]
	}
	return out
}

func mean(samples []Sample) Sample {
	if len(samples) == 1 {
		return samples[0]
	}
	sum := Sample{Time: samples[len(samples)-1].Time, Elections: []Election{}}
	all := 0.0
	for _, one := range samples {
		weight := float64(max(1, one.Seconds))
		all += weight
		sum.Seconds += one.Seconds
		sum.Failed += one.Failed
		sum.Elections = append(sum.Elections, one.Elections...)
		for to, value := range map[*float64]float64{&sum.Running: one.Running, &sum.Waiting: one.Waiting, &sum.Hosts: one.Hosts, &sum.CPUs: one.CPUs,
			&sum.UsedCPUs: one.UsedCPUs, &sum.GPUs: one.GPUs, &sum.UsedGPUs: one.UsedGPUs} {
			*to += value * weight
		}
	}
	for _, value := range []*float64{&sum.Running, &sum.Waiting, &sum.Hosts, &sum.CPUs, &sum.UsedCPUs, &sum.GPUs, &sum.UsedGPUs} {
		*value = float64(int(*value/all*100+0.5)) / 100
	}
	sum.Users = meanShares(samples, func(one Sample) []Share { return one.Users })
	sum.Accounts = meanShares(samples, func(one Sample) []Share { return one.Accounts })
	sum.Elections = sum.Elections[max(0, len(sum.Elections)-marksKept):]
	return sum
}
