// Package activity counts the changes of each system by the hour, for the console's chart.
//
// Counting touches only memory. The counts are saved to a file of their own once a minute and when the
// agent stops. Syncing never depends on them, so a file that cannot be read or written is only logged.
package activity

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/entente-sync/entente/proto/platform/atomicfile"
	"github.com/entente-sync/entente/proto/platform/retry"
)

const (
	// FileName is the name of the file in the agent's data directory.
	FileName = "activity.json"
	// Hours is the number of hours that are kept, including the current one.
	Hours        = 24
	saveInterval = time.Minute
)

// Hour holds the counts of one hour in UTC.
type Hour struct {
	Start   time.Time `json:"start"`
	Sent    uint64    `json:"sent"`
	Written uint64    `json:"written"`
}

type system struct {
	Last  time.Time   `json:"last"`
	Hours [Hours]Hour `json:"hours"` // indexed by the hour of the day in UTC
}

// Counts holds the counts of one agent. It is safe for concurrent use.
type Counts struct {
	path string
	log  *slog.Logger

	saveMu  sync.Mutex // held while the file is written
	mu      sync.Mutex
	systems map[string]system
	changed bool
}

// Load returns the counts that were last saved in the data directory dir.
func Load(dir string, log *slog.Logger) *Counts {
	c := &Counts{path: filepath.Join(dir, FileName), log: log}
	text, err := os.ReadFile(c.path)
	if err == nil {
		err = json.Unmarshal(text, &c.systems)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("cannot read the hourly counts of changes; they start at zero", "file", c.path, "error", err)
	}
	if err != nil || c.systems == nil {
		c.systems = map[string]system{}
	}
	return c
}

// Add counts outgoing changes of a system and writes to it.
func (c *Counts) Add(name string, now time.Time, sent, written uint64) {
	start := now.UTC().Truncate(time.Hour)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.systems[name]
	h := s.hour(start)
	s.Last, s.Hours[start.Hour()] = now, Hour{start, h.Sent + sent, h.Written + written}
	c.systems[name], c.changed = s, true
}

// hour returns the counts of the hour that begins at start, which must be in UTC.
func (s *system) hour(start time.Time) Hour {
	if h := s.Hours[start.Hour()]; h.Start.Equal(start) {
		return h
	}
	return Hour{Start: start}
}

// Recent returns a system's counts, oldest first and ending with the hour of now, and the time of its
// last change, which is zero if there has been none.
func (c *Counts) Recent(name string, now time.Time) (hours [Hours]Hour, last time.Time) {
	c.mu.Lock()
	s := c.systems[name]
	c.mu.Unlock()
	for i := range hours {
		hours[i] = s.hour(now.UTC().Truncate(time.Hour).Add(time.Duration(i+1-Hours) * time.Hour))
	}
	return hours, s.Last
}

// Run saves the counts once a minute until ctx ends.
func (c *Counts) Run(ctx context.Context) {
	for retry.Sleep(ctx, saveInterval) {
		c.Save()
	}
}

// Save writes the file if the counts have changed.
func (c *Counts) Save() {
	c.saveMu.Lock()
	defer c.saveMu.Unlock()
	c.mu.Lock()
	changed := c.changed
	text, err := json.Marshal(c.systems)
	c.changed = false
	c.mu.Unlock()
	if changed && err == nil {
		err = atomicfile.WriteFile(c.path, text)
	}
	if err != nil {
		c.log.Warn("cannot save the hourly counts of changes", "file", c.path, "error", err)
		c.mu.Lock()
		c.changed = true
		c.mu.Unlock()
	}
}
