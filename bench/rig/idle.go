package rig

import (
	"fmt"
	"time"

	adminv1 "github.com/entente-sync/entente/proto/entente/admin/v1"
)

// IdleWatch follows the statuses of a group of agents. The zero value has seen none.
type IdleWatch struct {
	since    time.Time // when the agents last had work
	progress uint64    // the sum of their feeds' heads and their writes
}

// Check takes the current status of each agent. It returns nil if they have sent and written nothing for the
// time quiet, have polled in the second half of that time, and have no read left. Otherwise it returns the reason.
//
// A read that finds no change does not restart that time, because some systems are reread every few seconds.
func (w *IdleWatch) Check(now time.Time, quiet time.Duration, statuses ...*adminv1.AgentStatus) error {
	var progress uint64
	var busy error
	for _, s := range statuses {
		for _, p := range s.Pacts {
			if progress += p.Head; p.Cursor < p.Head || p.Outbox > 0 {
				busy = fmt.Errorf("%s: feed %d of %d, outbox %d", s.Site, p.Cursor, p.Head, p.Outbox)
			}
		}
		for _, system := range s.Systems {
			if progress += system.Written; system.PendingWrites > 0 {
				busy = fmt.Errorf("%s: %d writes (%d in doubt)", s.Site, system.PendingWrites, system.InDoubt)
			}
		}
		if len(s.Systems) == 0 {
			busy = fmt.Errorf("%s: no system is running", s.Site)
		}
	}
	if busy != nil || progress != w.progress || w.since.IsZero() {
		w.since, w.progress = now, progress
	}
	if busy != nil {
		return busy
	}
	if d := now.Sub(w.since); d < quiet {
		return fmt.Errorf("the last work was %s ago", d)
	}
	for _, s := range statuses {
		for _, system := range s.Systems {
			if !system.LastPoll.AsTime().After(w.since.Add(quiet/2)) || system.PendingReads > 0 {
				return fmt.Errorf("%s: %d reads, and the last poll at %s", s.Site, system.PendingReads, system.LastPoll.AsTime())
			}
		}
	}
	return nil
}
