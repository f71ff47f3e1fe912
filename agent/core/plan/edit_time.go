package plan

import (
	"math"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file dates the edits of a record that has no history: a row, or a record without any times. It starts at datingOf.
//
// A database's log may give the exact time. Otherwise the edit was made between two listings, and its op has crdt.EvidencePoll with
// that span as its uncertainty; see isOrderUnknown. Both sources last only for one listing. So an edit that is not sent at once
// keeps its time in shadow.Field.Debounce, like an edit that is debounced.

const (
	// unknownSpan is the uncertainty of an edit that may have been made at any earlier time. It is the most that an op can state.
	unknownSpan = math.MaxUint32 * time.Millisecond
	// logWait is how long an edit waits for its entry in the log.
	logWait = time.Second
	// maxLogWait is how long an edit that may be in conflict waits for a listing, as after a start.
	maxLogWait = 30 * time.Second
	// maxListingLag is the age of the last complete listing from which a busy table counts as behind its log.
	maxListingLag = 10 * time.Second
)

// dating has the facts that date the edits in one read of a linked record.
type dating struct {
	*Context
	state     *agentv1.SystemState
	nowMillis int64
}

// datingOf returns the dating of a planner's read. ok is false if [EstimateEditTime] dates f instead, because the system has
// times of its own, or f was never compared.
func datingOf(p *FieldPlanner, f crdt.Field) (d dating, ok bool) {
	return dating{p.Context, p.State, p.Now}, NeedsDating(&p.Sys, p.Rec) && p.Shadow.Field(f).Observed != ""
}

// NeedsDating reports whether the times of a record's edits are known only while it is listed.
func NeedsDating(sys *model.System, rec *connectors.Record) bool {
	return !sys.Capabilities.History && (sys.Capabilities.Table || rec.Updated.IsZero())
}

// editTime returns when the observed values of f were set.
func (d dating) editTime(f crdt.Field, observed model.Tuple) EditTime {
	logged, isLogged := d.loggedTime(f, observed)
	// An entry that is later than the noted time has only repeated the values.
	if n := d.noted(f, observed); n != nil && (!isLogged || logged.At.UnixMilli() > n.UpdatedMillis) {
		return spanOf(n.BeforeMillis, n.UpdatedMillis)
	}
	if isLogged {
		return logged
	}
	ahead := d.ClockAhead.Milliseconds()
	earliest, latest := int64(0), d.nowMillis+ahead
	if dated := d.state.GetDatedMillis(); dated != 0 && dated <= d.nowMillis {
		earliest = dated + ahead - d.Sys.Capabilities.MaxStaleness.Milliseconds()
	}
	if committed := model.Millis(d.Rec.Updated); committed != 0 {
		if d.isOnlyEdit(f) {
			return spanOf(committed, committed)
		}
		earliest, latest = max(earliest, d.Shadow.Updated), committed
	}
	return spanOf(min(earliest, latest-1), latest)
}

// spanOf returns the time of an edit that was made between two times, in Unix milliseconds. earliest is 0 if it is unknown.
func spanOf(earliest, latest int64) EditTime {
	when := EditTime{At: time.UnixMilli(latest), Class: crdt.EvidencePoll, Uncertainty: unknownSpan}
	if earliest == latest {
		when.Class = crdt.EvidenceCommit
	}
	if earliest != 0 {
		when.Uncertainty = min(time.Duration(latest-earliest)*time.Millisecond, unknownSpan)
	}
	return when
}

// loggedTime returns the time at which the log has the last of f's changed columns. ok is false if it lacks any of them.
func (d dating) loggedTime(f crdt.Field, observed model.Tuple) (when EditTime, ok bool) {
	var last connectors.FieldEdit
	for name, v := range observed.All() {
		if len(observed) > 1 && d.Shadow.Field(f).Observed.Tuple().Get(name).Equal(v) {
			continue
		}
		i := slices.IndexFunc(d.Rec.Edits, func(e connectors.FieldEdit) bool { return e.Field == name })
		if i < 0 {
			return when, false
		}
		if d.Rec.Edits[i].At.After(last.At) {
			last = d.Rec.Edits[i]
		}
	}
	return spanOf(last.At.Add(-last.Uncertainty).UnixMilli(), last.At.UnixMilli()), !last.At.IsZero()
}

// noted returns the time that the shadow has for the observed values of f, or nil.
func (d dating) noted(f crdt.Field, observed model.Tuple) *shadow.Debounce {
	if n := d.Shadow.Field(f).Debounce; n != nil && n.UpdatedMillis != 0 && n.Digest == observed.Digest() {
		return n
	}
	return nil
}

// isEdited reports whether the read has other values of f than the shadow.
func (d dating) isEdited(f crdt.Field) bool {
	old, locals := d.Shadow.Field(f).Observed, d.Locals(f)
	return old != "" && !old.Matches(d.Rec.Fields, locals) && model.HasAll(d.Rec.Fields, locals)
}

// isOnlyEdit reports whether no field but f and the row's change time has changed, so that the row's last commit is that of f.
func (d dating) isOnlyEdit(f crdt.Field) bool {
	return !slices.ContainsFunc(d.Sys.Binding.Fields(), func(other crdt.Field) bool {
		if other == f || !d.isEdited(other) {
			return false
		}
		field, known := d.Pact.Field(other)
		return !known || !isDeclaredChangeTime(field)
	})
}

// note returns the time of an edit of f in the form in which the shadow keeps it.
func (d dating) note(f crdt.Field, observed model.Tuple) *shadow.Debounce {
	when := d.editTime(f, observed)
	n := &shadow.Debounce{Digest: observed.Digest(), SeenMillis: d.nowMillis, UpdatedMillis: when.At.UnixMilli()}
	if when.Uncertainty < unknownSpan {
		n.BeforeMillis = n.UpdatedMillis - when.Uncertainty.Milliseconds()
	}
	// A debounce starts over with each new value. The wait for the log must not, or a busy row would never be sent.
	if old := d.Shadow.Field(f).Debounce; old != nil && (old.Digest == n.Digest || d.Sys.Binding.Debounce(f) == 0) {
		n.SeenMillis = old.SeenMillis
	}
	return n
}

// NewEditTimes returns the times that the shadow in rc must get for the edits in rc.Rec, because these are not sent yet. The
// record must satisfy [NeedsDating].
func NewEditTimes(rc *Context, state *agentv1.SystemState, nowMillis int64) (notes shadow.SortedMap[crdt.Field, *shadow.Debounce]) {
	d := dating{rc, state, nowMillis}
	for _, f := range rc.Sys.Binding.Fields() {
		if !d.isEdited(f) || !rc.Sys.Binding.Sends(f) || model.IsCounter(rc.Pact, f) {
			continue
		}
		observed, _ := rc.Observed(f)
		if n, old := d.note(f, observed), rc.Shadow.Field(f).Debounce; old == nil || *n != *old {
			notes.Set(f, n)
		}
	}
	return notes
}

// KeepEditTimes stores the times of the edits that a hold or an open write keeps from being sent.
func KeepEditTimes(p *FieldPlanner) {
	if r := p.Record(p.ID); len(r.Holds.Open) == 0 && r.Write == nil || !NeedsDating(&p.Sys, p.Rec) {
		return
	}
	notes := NewEditTimes(p.Context, p.State, p.Now)
	for f, n := range notes.All() {
		editField(p, f).Debounce = n
	}
}

// newDebounce returns the state of an edit that begins to wait with this read.
func newDebounce(p *FieldPlanner, f crdt.Field, observed model.Tuple) *shadow.Debounce {
	d, ok := datingOf(p, f)
	if !ok {
		return &shadow.Debounce{Digest: observed.Digest(), SeenMillis: p.Now, BeforeMillis: p.Shadow.Updated, UpdatedMillis: model.Millis(p.Rec.Updated)}
	}
	n := d.note(f, observed)
	n.SeenMillis = p.Now
	return n
}

// awaitLog delays an edit briefly if the read has overtaken the database's log, and reports whether it did. The next listing then
// brings the time that would decide a conflict.
func awaitLog(p *FieldPlanner, f crdt.Field, observed model.Tuple) bool {
	d, ok := datingOf(p, f)
	if !ok || !p.Sys.Capabilities.Log || p.DryRun || !p.Sys.Binding.Sends(f) {
		return false
	}
	if _, isLogged := d.loggedTime(f, observed); isLogged {
		return false
	}
	n := d.note(f, observed)
	due := n.SeenMillis + logWait.Milliseconds()
	// If another side has edited the field, or may have, the edit waits for a whole listing. Without its time, a conflict would ask.
	if isUnlisted := p.State.GetDatedMillis() < n.SeenMillis; isUnlisted && (hasNewerVersion(p, f) || !p.IsCaughtUp()) {
		due = min(max(due, p.Now+logWait.Milliseconds()), n.SeenMillis+maxLogWait.Milliseconds())
	} else if !mayConflict(p, f) {
		return false
	}
	if n.BeforeMillis == n.UpdatedMillis || due <= p.Now || n.SeenMillis > p.Now {
		return false
	}
	editField(p, f).Debounce = n
	p.pass.unsettled.Debounced = append(p.pass.unsettled.Debounced, f)
	p.WaitUntil(due, "the log has yet to show when an edit was made")
	return true
}

// mayConflict reports whether another side has edited f too, or the row is busy. A busy row does not count while the listing is
// behind, as in a bulk change, because its entry would not arrive in time.
func mayConflict(p *FieldPlanner, f crdt.Field) bool {
	hasNewer := func(f crdt.Field) bool { return hasNewerVersion(p, f) }
	isBehind := p.Now-p.State.GetDatedMillis() > maxListingLag.Milliseconds()
	return hasNewer(f) || !isBehind && (len(p.Rec.Edits) > 0 || slices.ContainsFunc(p.Sys.Binding.Fields(), hasNewer))
}

// hasNewerVersion reports whether another side has edited f since the version that the row shows.
func hasNewerVersion(p *FieldPlanner, f crdt.Field) bool {
	return isOutdated(p, f) && compareVersion(desiredRegister(p, f), p.Shadow.Field(f).Version) == VersionNewer
}
