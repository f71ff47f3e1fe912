package plan

import (
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/crdt"
)

// This file keeps the versions that a restore has lost, in a sync of tickets within one company. Usually the record in which a
// user made the edit sends it again. But that record may have been unlinked or deleted since, or its value may be a default that
// only a link has shared. The agent's write in the other record is then the only trace of the version.

// keepLostVersion keeps the local value of f if the agent has written it for a version that the pact has lost. It reports whether
// [Update] must leave the field alone.
func keepLostVersion(p *FieldPlanner, f crdt.Field) bool {
	if !p.Self.IsRecovered() || p.Counterparts == nil {
		return false
	}
	observed, want, ok := writtenAfterPact(p, f)
	if !ok {
		return false
	}
	field, known := p.Pact.FieldForRegister(f)
	val, problem := outgoingValue(p, f, observed)
	// If the record is also in another sync, that sync may have written the value.
	sends := known && problem == nil && sendsField(p, f) && field.MayWrite(p.Config.Site) && !p.HasSibling
	rebuilding := false
	for _, other := range p.Counterparts {
		switch theirs := other.Field(f); {
		case other.Generation < p.Self.Generation:
			sends, rebuilding = false, rebuilding || other.State() == shadow.Synced
		case theirs.Version.ID.IsZero():
		case theirs.Version.ID == want.Op.ID() && theirs.Unshared == "":
			return false // another record has the pact's value, so that value is not outdated
		default:
			sends = false // the other record has kept a value of its own, which a new version would replace
		}
	}
	switch {
	case rebuilding:
		p.WaitLonger("the other record is read again first")
	case sends && (!want.IsZero() || !val.IsNull()):
		// The op gets the earliest possible time, so that any user's edit wins over it.
		when := EditTime{At: p.Rec.Created, Class: crdt.EvidenceHistory}
		if !want.IsZero() {
			when.At = time.UnixMilli(want.Op.Stamp.Millis() + p.Self.AheadMillis).Add(p.ClockAhead)
		}
		emitEditOver(p, f, observed, val, want, when)
	case want.IsZero():
		return false
	default:
		setUnshared(p, f, observed, p.VersionOf(&want.Register), shadow.UnsharedInitial)
	}
	return true
}

// writtenAfterPact reports whether the value of f stands for no known version, and an earlier run of the agent has written it
// after the pact's version want was made.
func writtenAfterPact(p *FieldPlanner, f crdt.Field) (observed model.Tuple, want *Register, ok bool) {
	sh := p.Shadow.Field(f)
	if !sh.Version.ID.IsZero() || sh.Unshared != "" || sh.Debounce != nil || p.Shadow.IsFollower() || isDerived(p, f) || !p.Sys.Binding.Receives(f) {
		return nil, nil, false
	}
	last, changed := lastChangeOf(p, f)
	started := time.UnixMilli(IncarnationMillis(p.Self.Incarnation)).Add(p.ClockAhead + MinClockCorrection)
	if !changed || !last.Actor.Self || !last.At.After(p.Rec.Created) || last.At.After(started) {
		return nil, nil, false
	}
	observed, ok = p.Observed(f)
	if _, held := fieldHold(p, f); held || !ok || !sh.Observed.Equal(observed) {
		return nil, nil, false
	}
	if want = desiredRegister(p, f); want.IsZero() {
		return observed, want, true
	}
	// Another agent has its own store, from which it reseeds the hub.
	_, readable := want.readable()
	return observed, want, readable && p.IsOwnAuthor(want.Op.Author) && isAfter(p, last.At, want) && !mapsTo(p, f, observed, want)
}
