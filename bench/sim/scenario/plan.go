// Package scenario derives the setup of a simulator run from its seed: the systems, their
// capabilities and quirks, the faults, and the pact and bindings. Draw returns a Plan, and
// Configs.For the configuration that goes with it. Package sim executes the plan.
package scenario

import (
	"fmt"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/crdt/pact"
)

// Plan describes the systems and faults of one run.
type Plan struct {
	Systems []System
	// SharedAgent makes the first agent run the last system too, instead of a site of its own.
	SharedAgent   bool
	Crashes       bool
	TornWrites    bool // agents have stores on disk, and a crash writes only part of a commit
	NetworkFaults bool // messages are lost, duplicated, delayed and reordered
	HubRestarts   bool // the hub restarts from a checkpoint or its log
	HubRestore    bool // the hub is restored from a backup once, and starts a new epoch
	FastClock     bool // the first agent's clock is so far ahead that the hub rejects its stamps
	// ClockLeap is how far the last agent's clock is ahead at the start. During the run it is set
	// back twice: to the true time, and then behind it.
	ClockLeap time.Duration
	Actions   int
	Policies  policies
	Rare      rareFaults
	FollowUp  FollowUp
	Assignees bool // users assign records, also to accounts that other systems lack
	// LateWrites makes writes time out and take effect later.
	LateWrites   bool
	CommentEdits bool // users edit and delete their comments
	// KeyDelay is the average number of an agent's actions until it receives a new encryption key. If
	// it is 0, the key is never rotated.
	KeyDelay int
}

// policies are the optional settings of the pact and the bindings.
type policies struct {
	Conflict pact.Policy // for title and description; empty for last writer wins
	// OnDelete has each system's policy for records deleted at acme, the only site whose deletes
	// are synced. If it is empty, all systems open a hold.
	OnDelete     []model.DeletePolicy
	ScopeChanges bool // users move records out of the binding's scope and back
	References   bool // users set the parents of records
}

// rareFaults are large faults that strike at fixed points of a run.
type rareFaults struct {
	OneWayCut  bool // for a time, messages between an agent and the hub pass in one direction only
	StaleStore bool // the first agent's store is replaced by an earlier copy
	MassDelete bool // a user deletes nearly all records of the first system
	SecondPact bool // the hub also serves an unrelated pact
	LostStore  bool // the first agent loses its store but keeps its recovery key
	Webhooks   bool // webhooks report changes, with loss, duplication, delay and reordering
}

// FollowUp is an event that happens after the first check of the invariants, under the plan's
// faults and while users work. The invariants are then checked again.
type FollowUp string

// The follow-ups.
const (
	SystemRestore FollowUp = "then a system is restored"
	RecordMove    FollowUp = "then a record is moved or recreated"
	RecordMerge   FollowUp = "then two records are merged"
	Unlink        FollowUp = "then a record is unlinked and linked again"

	StoreRecovery FollowUp = "then a store is restored or lost"
)

// String describes the plan in one line.
func (p Plan) String() string {
	parts := []string{fmt.Sprintf("%d systems", len(p.Systems))}
	for _, feature := range []struct {
		on   bool
		name string
	}{
		{p.SharedAgent, "two systems on one agent"},
		{p.Crashes, "crashes"},
		{p.TornWrites, "torn writes"},
		{p.NetworkFaults, "network faults"},
		{p.HubRestarts, "hub restarts"},
		{p.HubRestore, "hub restored"},
		{p.FastClock, "fast clock"},
		{p.ClockLeap > 0, "clock of the last agent ahead by " + p.ClockLeap.String()},
		{p.Rare.OneWayCut, "one-way messages"},
		{p.Rare.StaleStore, "stale store of the first agent"},
		{p.Rare.MassDelete, "mass delete in the first system"},
		{p.Rare.SecondPact, "a second pact"},
		{p.Rare.LostStore, "lost store of the first agent"},
		{p.Rare.Webhooks, "webhooks"},
		{p.LateWrites, "late writes"},
		{p.KeyDelay > 0, fmt.Sprintf("keys arrive after %d actions", p.KeyDelay)},
		{p.Assignees, "assignees"},
		{p.CommentEdits, "comment edits"},
		{p.FollowUp != "", string(p.FollowUp)},
	} {
		if feature.on {
			parts = append(parts, feature.name)
		}
	}
	for _, s := range p.Systems {
		parts = append(parts, Profiles()[s.Profile].file+"("+strings.Join(s.traits, ", ")+")")
	}
	return strings.Join(parts, "; ") + p.Policies.String()
}

// String describes the policies, as a suffix for Plan.String.
func (t policies) String() string {
	out := ""
	if t.Conflict != "" {
		out += "; conflicts: " + string(t.Conflict)
	}
	if t.ScopeChanges {
		out += "; scope changes"
	}
	if t.References {
		out += "; parent references"
	}
	for i, e := range t.OnDelete {
		if e.Ignore || e.Delete || e.Comment != "" {
			out += fmt.Sprintf("; on delete %d: ignore %v, delete %v, close %v", i, e.Ignore, e.Delete, e.Set != nil)
		}
	}
	return out
}

// DamagesStore reports whether the first agent loses its store or gets a stale one.
func (p *Plan) DamagesStore() bool { return p.Rare.LostStore || p.Rare.StaleStore }

// lateWriteWait is how long agents wait before they retry an ambiguous write, in runs with late
// writes.
const lateWriteWait = 12 * time.Second

// AmbiguousWait returns how long agents wait before they retry an ambiguous write. Zero selects
// the default.
func (p *Plan) AmbiguousWait() time.Duration {
	if p.LateWrites {
		return lateWriteWait
	}
	return 0
}

// Disablers returns one function for each fault that can be disabled, in a fixed order.
func (p *Plan) Disablers() []func() {
	out := []func(){
		func() { p.Crashes = false }, func() { p.NetworkFaults = false }, func() { p.HubRestarts = false },
		func() { p.HubRestore = false }, func() { p.FastClock = false }, func() { p.KeyDelay = 0 },
	}
	for i := range p.Systems {
		s := &p.Systems[i]
		for j := range s.Faults {
			out = append(out, func() { s.Faults[j].Kind = "" })
		}
	}
	return out
}

// Disable disables the faults with the given indexes in Disablers.
func (p *Plan) Disable(numbers []int) {
	all := p.Disablers()
	for _, n := range numbers {
		if n >= 0 && n < len(all) {
			all[n]()
		}
	}
}
