//go:build servers

package hub_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/entente-sync/entente/hub"
	"github.com/entente-sync/entente/hub/backup"
	"github.com/entente-sync/entente/hub/cluster"
	"github.com/entente-sync/entente/hub/hubtest"
)

// clock is a fake clock for the hub.
type clock struct {
	mu  sync.Mutex
	now time.Time
}

func (c *clock) Now() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *clock) add(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.now = c.now.Add(d)
}

// The leader writes one backup per interval, and a new leader finds the backups of its predecessor.
func TestScheduledBackups(t *testing.T) {
	destination := backup.Directory(t.TempDir())
	wall := &clock{now: time.Now().Truncate(24 * time.Hour)}
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) {
		cfg.Backup = &backup.Schedule{Interval: 24 * time.Hour, Retention: backup.Retention{Count: 2}, Destination: destination}
		cfg.Timing.BackupCheckInterval = 5 * time.Millisecond
		cfg.Now = wall.Now
	})
	awaitBackups := func(n int) []string {
		t.Helper()
		var names []string
		hubtest.Eventually(t, "backup", func() bool {
			var err error
			names, err = destination.List(t.Context())
			return err == nil && len(names) == 2*n && strings.HasSuffix(names[2*n-1], ".verified")
		})
		return names
	}
	first := awaitBackups(1)
	leader := c.Leader()
	if err := leader.Stop(); err != nil {
		t.Fatal(err)
	}
	next := c.Leader()
	hubtest.Eventually(t, "the new leader to find the backup", func() bool {
		const name = "entente_hub_backup_last_success_timestamp_seconds"
		return strings.Contains(scrape(next.Hub()), name) && gauge(t, next.Hub(), name) == float64(wall.Now().Unix())
	})
	if again := awaitBackups(1); again[0] != first[0] {
		t.Errorf("backups changed from %[2]q to %[1]q after the election", again, first)
	}
	wall.add(24 * time.Hour)
	awaitBackups(2)
	wall.add(24 * time.Hour)
	hubtest.Eventually(t, "the oldest backup to be pruned", func() bool { return awaitBackups(2)[0] != first[0] })
	r, err := destination.Get(t.Context(), awaitBackups(2)[2])
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	report, err := backup.Check(r, nil)
	if err != nil || report.Hub.String() != c.ID() || len(report.Voters) != 3 || !report.Created.Equal(wall.Now().UTC()) {
		t.Errorf("%+v, %v", report, err)
	}
}

// A failing backup destination affects nothing but backups.
func TestFailingBackupDestination(t *testing.T) {
	blocked := filepath.Join(t.TempDir(), "file")
	writeFile(t, blocked)
	var schedule *backup.Schedule // nil at first, because a hub is not founded until it can list its backups
	c := hubtest.Start(t, 1, tickets(), func(cfg *hub.Config) { cfg.Backup, cfg.Timing.BackupCheckInterval = schedule, time.Millisecond })
	c.Leader().Kill()
	schedule = &backup.Schedule{Interval: time.Hour, Destination: backup.Directory(blocked)}
	c.Restart(c.Nodes()[0])
	h := c.Leader().Hub()
	hubtest.Eventually(t, "failures", func() bool { return gauge(t, h, "entente_hub_backup_failures_total") >= 2 })
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 5); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "health", func() bool { return h.Healthz() == nil && h.Readyz() == nil })
	if text := scrape(h); strings.Contains(text, "entente_hub_backup_last_") {
		t.Errorf("the metrics describe a backup, but there is none:\n%s", text)
	}
}

// Any node, leader or not, can write a backup of the state that it has applied.
func TestBackupOfAnyNode(t *testing.T) {
	c := hubtest.StartStable(t, 3, tickets(), func(cfg *hub.Config) { cfg.SoftwareVersion = "entente/test" })
	p := newPublisher(c, acme)
	if err := p.publish(t.Context(), 1, 30); err != nil {
		t.Fatal(err)
	}
	awaitEqualDigests(t, c)
	want, err := c.Leader().Hub().State().Pact("tickets")
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes() {
		var b bytes.Buffer
		if err := n.Hub().Backup(t.Context(), &b); err != nil {
			t.Fatal(err)
		}
		report, err := backup.Check(&b, nil)
		if err != nil || report.Meta.Pacts[0] != want.Digest || report.Node != n.Name || report.Software != "entente/test" || report.Encrypted {
			t.Errorf("%s: %+v, %v", n.Name, report, err)
		}
	}
}

func TestBackupNeedsInitializedHubButNoMajority(t *testing.T) {
	c := hubtest.StartStable(t, 2, tickets(), nil)
	awaitEqualDigests(t, c)
	n := c.Nodes()[0]
	n.Kill()
	var b bytes.Buffer
	if err := c.Nodes()[1].Hub().Backup(t.Context(), &b); err != nil {
		t.Errorf("a node without a majority: %v", err)
	}
	c.Nodes()[1].Kill()
	uninitialized := hubtest.Start(t, 2, nil, func(cfg *hub.Config) {
		cfg.Peers = append(cfg.Peers, cluster.Peer{Name: "absent", NodeAddress: "127.0.0.1:1", AgentAddress: "127.0.0.1:2"})
	})
	if err := uninitialized.Nodes()[0].Hub().Backup(t.Context(), &b); !errors.Is(err, &backup.Error{Code: backup.CodeUninitialized}) {
		t.Errorf("an uninitialized hub: %v", err)
	}
}
