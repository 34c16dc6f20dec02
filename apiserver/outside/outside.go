// Package outside asks what lies outside this process and may hang: files of a file server, name services. Such a question has a goroutine of
// its own (and an operating system's thread while it hangs), and the caller waits for a limited time: docs/internals/requests.md.
// Safe for all goroutines.
package outside

import (
	"fmt"
	"os"
	"sync"
	"time"
)

const (
	lookEvery = time.Second
	patience  = time.Second // with a file or a name that hangs, once
)

// Within gives ask's answer; ok is false when it takes longer than limit. ask then ends by itself.
func Within[T any](limit time.Duration, ask func() T) (answer T, ok bool) {
	done := make(chan T, 1)
	go func() { done <- ask() }()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case answer = <-done:
		return answer, true
	case <-timer.C:
		return answer, false
	}
}

// File is what was made of some files. It is made anew when they have changed. While they hang or cannot be used, the one before serves.
type File[T any] struct {
	Now func() time.Time

	paths []string
	load  func() (T, error)
	told  func(error) // of each change: what is wrong with it, or nil

	mu      sync.Mutex
	value   T
	stamp   string
	looked  time.Time
	looking bool
}

// NewFile loads the files for the first time, and waits for them.
func NewFile[T any](load func() (T, error), told func(error), paths ...string) (*File[T], error) {
	f := &File[T]{Now: time.Now, paths: paths, load: load, told: told, stamp: stamp(paths), looked: time.Now()}
	var err error
	f.value, err = load()
	return f, err
}

func stamp(paths []string) (out string) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			out += fmt.Sprint(info.ModTime().UnixNano(), " ", info.Size(), " ")
		}
	}
	return out
}

// Get looks at the files at most once a second.
func (f *File[T]) Get() T {
	now := f.Now()
	f.mu.Lock()
	due := !f.looking && now.Sub(f.looked) >= lookEvery
	if due {
		f.looking, f.looked = true, now
	}
	f.mu.Unlock()
	if due {
		Within(patience, func() struct{} { f.look(); return struct{}{} })
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.value
}

func (f *File[T]) look() {
	now := stamp(f.paths)
	f.mu.Lock()
	changed := now != f.stamp
	f.mu.Unlock()
	var value T
	var err error
	if changed {
		value, err = f.load()
		f.told(err)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stamp, f.looking = now, false
	if changed && err == nil {
		f.value = value
	}
}
