package health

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
	// ActivityFile is the name of the file in the agent's data directory.
	ActivityFile = "activity.json"
	// ActivityHours is the number of hours that are kept, including the current one.
	ActivityHours = 24
	saveInterval  = time.Minute
)

// Hour holds the counts of one hour in UTC.
type Hour struct {
	Start   time.Time `json:"start"`
	Sent    uint64    `json:"sent"`
	Written uint64    `json:"written"`
}

type system struct {
	Hours [ActivityHours]Hour `json:"hours"` // indexed by the hour of the day in UTC
}

// Activity holds the counts of one agent. It is safe for concurrent use.
type Activity struct {
	path string
	log  *slog.Logger

	saveMu  sync.Mutex // held while the file is written
	mu      sync.Mutex
	systems map[string]system
	changed bool
}

// LoadActivity returns the counts that were last saved in the data directory dir.
func LoadActivity(dir string, log *slog.Logger) *Activity {
	c := &Activity{path: filepath.Join(dir, ActivityFile), log: log}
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
func (c *Activity) Add(name string, now time.Time, sent, written uint64) {
	start := now.UTC().Truncate(time.Hour)
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.systems[name]
	h := s.hour(start)
	s.Hours[start.Hour()] = Hour{start, h.Sent + sent, h.Written + written}
	c.systems[name], c.changed = s, true
}

// hour returns the counts of the hour that begins at start, which must be in UTC.
func (s *system) hour(start time.Time) Hour {
	if h := s.Hours[start.Hour()]; h.Start.Equal(start) {
		return h
	}
	return Hour{Start: start}
}

// Recent returns a system's counts, oldest first and ending with the hour of now.
func (c *Activity) Recent(name string, now time.Time) (hours [ActivityHours]Hour) {
	c.mu.Lock()
	s := c.systems[name]
	c.mu.Unlock()
	for i := range hours {
		hours[i] = s.hour(now.UTC().Truncate(time.Hour).Add(time.Duration(i+1-ActivityHours) * time.Hour))
	}
	return hours
}

// Run saves the counts once a minute until ctx ends.
func (c *Activity) Run(ctx context.Context) {
	for retry.Sleep(ctx, saveInterval) {
		c.Save()
	}
}

// Save writes the file if the counts have changed.
func (c *Activity) Save() {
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
