package replica

import (
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/replica/disk"
	"github.com/entente-sync/entente/hub/state/command"
	"github.com/entente-sync/entente/proto/ledger"
)

func TestUndecodableCommandsAreNotProposed(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 1, nil)
	c.bootstrap()
	long := strings.Repeat("x", 300)
	for name, cmd := range map[string]command.Command{
		"node name":      &command.Node{Name: long},
		"node address":   &command.Node{NodeAddress: long},
		"agent address":  &command.Node{AgentAddress: long},
		"software":       &command.Node{Software: long},
		"removal reason": &command.Node{RemovalReason: long},
		"voter":          &command.Tally{Votes: []command.Vote{{Node: long}}},
		"appending site": &command.AppendLedger{Site: crdt.Site(long)},
		"entry":          &command.AppendLedger{Entries: []ledger.Entry{make([]byte, command.MaxEntryBytes)}},
	} {
		if _, err := c.leader().ProposeMembership(t.Context(), cmd); !errors.Is(err, ErrInvalidCommand) {
			t.Fatalf("long %s: got %v, want ErrInvalidCommand", name, err)
		}
	}
	c.publish(1, 1)
}

// The disk can fill between the admission of a command and the write of its entry.
func TestQueuedCommandIsRefusedWhenTheDiskFills(t *testing.T) {
	t.Parallel()
	var full atomic.Pointer[Replica]
	c := newStableCluster(t, 1, func(cfg *Config) {
		cfg.Sizes.Reserve, cfg.spaceInterval = 100<<20, time.Hour
		cfg.Space = func(string) (free, total int64, err error) {
			if full.Load() != nil {
				return 0, 1000 << 20, nil
			}
			return 500 << 20, 1000 << 20, nil
		}
		cfg.SiteLimit = func() SiteLimit { // called when an entry is built
			if r := full.Load(); r != nil {
				r.volume.Refresh()
			}
			return SiteLimit{}
		}
	})
	r := c.leader()
	full.Store(r)
	wait, err := r.ProposeAsync(publishBatch(1, 1))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := wait(t.Context()); !errors.Is(err, disk.ErrLow) || errors.Is(err, ErrOutcomeUnknown) {
		t.Errorf("got %v, want only disk.ErrLow", err)
	}
}
