package agent

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/admin"
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/hubsync"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/pact"
	"github.com/entente-sync/entente/proto/wire"
)

// Status implements admin.Agent.
func (a *Agent) Status() (admin.Status, error) {
	problems := a.notReady()
	status := admin.Status{
		Site: string(a.config.Site), Agent: string(a.config.Name),
		Software: a.config.Software, Ready: len(problems) == 0, Problems: problems, Connections: a.connectionStatus(),
	}
	up := a.uplink.Status()
	status.Hub = admin.HubStatus{Connected: up.Connected, Address: up.Address, ID: up.Hub, Problem: up.Problem}
	if up.Epoch != 0 {
		status.Hub.Epoch = up.Epoch.String()
	}
	err := a.store.View(func(tx store.Tx) (err error) {
		if status.Incarnation, err = txn.Incarnation(tx); err != nil {
			return err
		}
		for _, p := range a.config.Pacts {
			state, err := outbox.GetState(tx, p.Name)
			if err != nil {
				return err
			}
			conflicts, err := inbox.CountConflicts(tx, p.Name)
			if err != nil {
				return err
			}
			offer, err := hubsync.ReseedStatusOf(tx, p.Name)
			if err != nil {
				return err
			}
			lag, err := a.lag(tx, p.Name)
			if err != nil {
				return err
			}
			paused, err := a.pausedElsewhere(tx, p)
			if err != nil {
				return err
			}
			at := up.Pacts[p.Name]
			status.Pacts = append(status.Pacts, admin.PactStatus{
				Pact: string(p.Name), Version: p.Version, Paused: paused,
				Refused: at.Refused, Cursor: uint64(at.Cursor), Head: uint64(at.Head), Outbox: state.Len, LagSeconds: lag.Seconds(), Conflicts: conflicts,
				Offering: offer.Open, Offered: offer.Accepted, OfferRefused: offer.Refused, OfferLeft: offer.Remaining,
			})
		}
		for _, s := range a.config.Systems {
			one, err := a.systemStatus(tx, &s)
			if err != nil {
				return err
			}
			status.Systems = append(status.Systems, one)
		}
		status.Holds, err = holds.CountAlerting(tx)
		return err
	})
	return status, err
}

// lag is how long the oldest op that the hub has not taken has waited here. The age
// of the edit says nothing: a backfill brings edits of years ago.
func (a *Agent) lag(tx store.Tx, name crdt.Pact) (time.Duration, error) {
	first, err := outbox.Unacked(tx, name, 0, 1)
	if err != nil || len(first) == 0 {
		return 0, err
	}
	return max(a.config.Now().Sub(time.UnixMilli(first[0].SinceMillis)), 0), nil
}

func (a *Agent) systemStatus(tx store.Tx, s *System) (admin.SystemStatus, error) {
	st, err := core.StatusOf(tx, s.Name)
	if err != nil {
		return admin.SystemStatus{}, err
	}
	waiting, err := intents.WaitingWrites(tx, a.engine.Core(), s.Name)
	if err != nil {
		return admin.SystemStatus{}, err
	}
	paused, err := a.pauseOf(tx, s)
	out := admin.SystemStatus{
		System: s.Name, Connection: s.Connection, Pact: string(s.Binding.Pact()), Paused: paused,
		Sent: a.systems[s.Name].sent.Load(), Written: a.systems[s.Name].written.Load(),
		Linked: st.Linked, Detached: st.Detached, Reads: st.Reads, Intents: st.Intents, InDoubt: st.InDoubt, Files: st.Files,
		Notes: a.systems[s.Name].notes.Pending(),
	}
	for _, w := range waiting[:min(len(waiting), admin.MaxWaitingWrites)] {
		out.WaitingWrites = append(out.WaitingWrites, admin.WaitingWrite{
			Record: w.Record.String(), Key: string(w.Key), Collection: string(w.Collection), RetryAt: time.UnixMilli(w.RetryMillis).UTC(),
		})
	}
	if f := a.systems[s.Name].failures.Last(); f != nil {
		out.Failure = &admin.Failure{At: f.At.UTC(), Code: "system." + string(f.Fault.Class), Message: f.Fault.Message}
	}
	for _, name := range a.systems[s.Name].capture.MissingFields() {
		// The selection also has fields that are only written.
		bound := func(f crdt.Field) bool { return slices.Contains(s.Binding.Locals(f), name) }
		if slices.ContainsFunc(s.Binding.Fields(), bound) {
			out.MissingFields = append(out.MissingFields, name)
		}
	}
	if unix := a.systems[s.Name].capture.ListedUnix(); unix != 0 {
		at := time.Unix(unix, 0).UTC()
		out.Listed = &at
	}
	return out, err
}

// Poll implements admin.Agent: every system is listed now.
func (a *Agent) Poll() {
	for _, gate := range a.gates {
		gate.ProbeNow()
	}
	for _, s := range a.systems {
		s.capture.PollNow()
	}
}

func (a *Agent) pactOf(system string) crdt.Pact {
	for _, s := range a.config.Systems {
		if s.Name == system {
			return s.Binding.Pact()
		}
	}
	return ""
}

// document returns what this site accepted of a pact, nil if nothing.
func (a *Agent) document(name crdt.Pact) ([]byte, uint32) {
	for _, own := range a.config.Pacts {
		if own.Name == name {
			return own.Encode(), own.Version
		}
	}
	return nil, 0
}

// checkDocument compares the hub's pact with the one that this site accepted:
// what a company shares is for that company to say, not for its hub.
func (c *Config) checkDocument(state wire.PactState) error {
	for _, own := range c.Pacts {
		if own.Name != state.Pact {
			continue
		}
		if bytes.Equal(own.Encode(), state.Document) {
			return nil
		}
		theirs, err := pact.Decode(state.Document)
		if err != nil {
			return fmt.Errorf("pact %s of the hub: %w", state.Pact, err)
		}
		if theirs.Version != own.Version {
			return fmt.Errorf("pact %s: the hub has version %d, this site accepted version %d",
				own.Name, theirs.Version, own.Version)
		}
		return fmt.Errorf("pact %s version %d: the hub's text differs from the one this site accepted", own.Name, own.Version)
	}
	return fmt.Errorf("pact %s was not accepted by this site", state.Pact)
}
