package lifecycle

import (
	"time"

	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/crdt"
)

// This file avoids a second copy of a record after a restart of the agent. The store may have been restored from a backup, and
// may have forgotten a create that an earlier run has sent. The agent therefore looks for a copy before it creates a record that
// was shared before the start.

// createOrLookUp starts a create, the intent in. If the store may have lost the intent of an earlier create, it looks for the copy
// first. life is the record's lifecycle register.
func createOrLookUp(p *CreateInput, in *plan.Intent, life *crdt.Register) {
	// restored is true if the store is known to be restored or rebuilt, and the record was shared before the agent found that out.
	restored := plan.MayPredateRestore(&p.Feed, life)
	if !restored && !predatesStart(p, life) {
		startCreate(p, in)
		return
	}
	// The intent is stored but not sent. It stands for the create that may have been forgotten. If it is in doubt, the agent also
	// waits for that create to show before it sends a new create.
	in.MayExist = true
	p.Do(plan.AddWrite{Intent: in, InDoubt: restored && !isSharedSinceStart(p, life)})
	if p.Sys.Capabilities.Correlation {
		p.Do(plan.LookUp{Intent: in})
		return
	}
	// Without correlation keys there is no lookup, so the agent waits for the system's list of changes, as after a timeout.
	in.State, in.SinceMillis = plan.IntentInDoubt, p.Now
	resolveAmbiguousCreate(p, in)
}

// isSharedSinceStart reports whether this run of the agent has itself shared the record, the record is newer than the run, and
// the system has correlation keys. The op of such a record has no place in the feed yet, and so would count as older than the
// restore. One lookup suffices for it, and its create need not wait for an earlier create to show.
func isSharedSinceStart(p *CreateInput, life *crdt.Register) bool {
	started := max(p.Feed.RestartMillis, plan.IncarnationMillis(p.Self.Incarnation))
	return p.Sys.Capabilities.Correlation && life.Op.Author == p.Author() && life.Op.Stamp.Millis()+p.Self.AheadMillis > started
}

// predatesStart reports whether an earlier run of the agent may have created a record, in a system
// with correlation keys. life is its lifecycle register.
//
// The hub cannot detect a stale store if it received no op since the backup, and a create precedes
// the op for its link. So after every start but the first, such a record is looked up before it is
// created.
func predatesStart(p *CreateInput, life *crdt.Register) bool {
	switch {
	case p.Feed.RestartMillis == 0 || !p.Sys.Capabilities.Correlation:
		return false
	// The record comes from another system of this agent. The store may also have forgotten that it had shared the record before.
	case p.IsOwnAuthor(life.Op.Author):
		return life.Op.Author != p.Author() || life.Op.Stamp.Millis()+p.Self.AheadMillis <= p.Feed.RestartMillis
	}
	return life.Origin.Epoch != p.Feed.Epoch || life.Origin.Offset <= p.Feed.FirstHead // any other epoch is older than the start
}

// maxRestartWait limits how long a start delays creates. The wait guards only against a backup that was
// restored right after a create, and searches rarely lag by as much as their connectors allow for.
const maxRestartWait = 15 * time.Second

// deferCreateAfterRestart postpones the create of a record that was shared before the agent started, and reports whether it did.
// The record waits until the system's search includes everything that was created before the start. Newer records are created at
// once.
func deferCreateAfterRestart(p *CreateInput) bool {
	c, restart := &p.Sys.Capabilities, p.Feed.RestartMillis
	searchable := restart + min(c.MaxStaleness, maxRestartWait).Milliseconds()
	if c.MaxStaleness == 0 || p.Now >= searchable || !predatesStart(p, new(p.Life(p.ID))) {
		return false
	}
	RevisitCreate(p.Planner, searchable, "the system's search may still lack a create from before Entente started")
	return true
}
