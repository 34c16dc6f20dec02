// Package workload exports the cluster's work as Prometheus metrics: resources, pending jobs and
// waiting times, by queue and account.
//
// The controllers sum their jobs in short pages. One read runs at a time, only when there is a
// scrape, and never for more than a small part of the time. A scrape waits briefly for it, and
// otherwise gets the previous figures.
package workload

import (
	"context"
	"encoding/json"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
)

const (
	scrapePatience = 2 * time.Second
	minPause       = time.Second // between two reads
	pauseFactor    = 20          // the pause is also this many times as long as the last read
	maxPause       = time.Minute
	keepFor        = time.Minute // how long figures are served while reads fail
)

// Ask runs an operation of xcecli_json with the server's own identity.
type Ask func(ctx context.Context, operation string, request any) (json.RawMessage, error)

// Collector reads the figures for all scrapes. Its methods may be called from any goroutine.
type Collector struct {
	ask      Ask
	log      *zap.Logger
	now      func() time.Time
	patience time.Duration
	ctx      context.Context
	cancel   context.CancelFunc
	figures  figures // used only by the read in progress

	mu       sync.Mutex
	reading  chan struct{} // closed when the newest read has ended
	nextRead time.Time     // zero while a read is in progress
	newest   *snapshot
	readAt   time.Time
	failed   bool
}

// NewCollector returns a collector, which the caller must close.
func NewCollector(ask Ask, log *zap.Logger) *Collector {
	c := &Collector{ask: ask, log: log, now: time.Now, patience: scrapePatience,
		reading: make(chan struct{}), nextRead: time.Unix(0, 0)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	close(c.reading)
	return c
}

// Close stops the read in progress and waits for it.
func (c *Collector) Close() {
	c.cancel()
	<-c.startRead()
}

// Describe implements prometheus.Collector.
func (c *Collector) Describe(out chan<- *prometheus.Desc) {
	for _, desc := range allDescs {
		out <- desc
	}
}

// For returns a collector that counts the accounts which seesAccount rejects as "(other)".
func (c *Collector) For(seesAccount func(name string) bool) prometheus.Collector {
	return view{c, seesAccount}
}

type view struct {
	*Collector
	seesAccount func(name string) bool
}

// Collect implements prometheus.Collector.
func (v view) Collect(out chan<- prometheus.Metric) { v.collect(out, v.seesAccount) }

func (c *Collector) collect(out chan<- prometheus.Metric, seesAccount func(name string) bool) {
	timer := time.NewTimer(c.patience)
	defer timer.Stop()
	select {
	case <-c.startRead():
	case <-timer.C:
	}
	c.mu.Lock()
	newest, age, failed := c.newest, c.now().Sub(c.readAt), c.failed
	c.mu.Unlock()
	if newest == nil || (failed && age > keepFor) {
		out <- gauge(descUp, 0)
		return
	}
	out <- gauge(descUp, 1)
	out <- gauge(descAge, age.Seconds())
	for _, metric := range newest.metrics(seesAccount) {
		out <- metric
	}
}

// startRead starts a read if one is due. The channel is closed when no read is in progress.
func (c *Collector) startRead() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.nextRead.IsZero() && !c.now().Before(c.nextRead) && c.ctx.Err() == nil {
		c.reading, c.nextRead = make(chan struct{}), time.Time{}
		go c.read(c.reading)
	}
	return c.reading
}

func (c *Collector) read(done chan<- struct{}) {
	defer close(done)
	began := c.now()
	var sums answer
	text, err := c.ask(c.ctx, "workload", nil)
	if err == nil {
		err = json.Unmarshal(text, &sums)
	}
	var newest *snapshot
	if err == nil {
		newest = c.figures.update(&sums, c.now())
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	ended := c.now()
	if err == nil {
		c.newest, c.readAt = newest, ended
	} else if !c.failed && c.ctx.Err() == nil {
		c.log.Warn("cannot read the workload for /metrics", zap.Error(err))
	}
	c.failed = err != nil
	c.nextRead = ended.Add(min(max(minPause, pauseFactor*ended.Sub(began)), maxPause))
}
