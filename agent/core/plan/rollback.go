package plan

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// This file explains the rows of a database that has gone back in time. It starts at [ExplainField].
//
// A database goes back in time when a standby takes over that lacks the last writes, or when a backup is restored. A row may then
// differ from its shadow for two reasons: the database has missed a change that was synced, or an application has written to the
// row since.
//
// To tell the two apart, the agent keeps a mark in the database, a number that grows with every synced change. Each field's
// shadow has a past: the field's last values, each with the mark of the change that replaced it. The mark that the database still
// has shows which changes it has missed, and so which value each field had when the database went back. Any other value is a
// later write.
//
// For example, a price changed from 10 to 12 at mark 50, and the database now has mark 40. A price of 10 then means that the
// database has missed the change, and a price of 15 is a later write.
//
// Marks follow the agent's clock, so they can be compared with times in milliseconds. The kept mark is the mark that the database
// still has. The first lost mark and the lost mark are the oldest and the newest mark that it has lost. A failover is the takeover
// by a standby, as opposed to the restore of a backup. A counter's delta is the amount by which its number has changed.

const (
	// recentPast is how long a field's past keeps a value.
	recentPast = 10 * time.Minute
	// minPastValues is how many values a field's past keeps in any case.
	minPastValues = 8
	// maxPastValues limits the past values of a whole row. Each field gets an equal share.
	maxPastValues = 1024

	// markDelay is the longest time between two marks, while a table is in steady use and the agent keeps up.
	markDelay = time.Second
	// A change counts as read late after these delays; see WasReadLate. The limit is higher after a failover, which the agent
	// should handle without asking an operator.
	lateAfterRestore, lateAfterFailover = time.Second, 10 * time.Second
	// maxShortGap is how far a database may go back for the agent to write the missed changes again without asking an operator.
	maxShortGap = 5 * time.Minute
)

// fingerprintOf returns the form in which a past stores the values of f. That is a checksum, except for a counter, whose number
// is needed to compute a delta.
func fingerprintOf(p *FieldPlanner, f crdt.Field, values shadow.Values) shadow.Fingerprint {
	if model.IsCounter(p.Pact, f) {
		return shadow.Fingerprint(values)
	}
	return values.Checksum()
}

// pastAfterChange returns the past of a field whose shadow old is about to get the values next.
func pastAfterChange(p *FieldPlanner, f crdt.Field, old *shadow.Field, next shadow.Values) shadow.Past {
	if !p.Sys.Capabilities.Table || old.Observed == "" || old.Observed == next {
		return old.Past
	}
	change := changeOfRead(p, p.LastWrite.Updates(f))
	change.Value = fingerprintOf(p, f, old.Observed)
	list := append(old.Past.List(), change)
	limit := maxPastValues / max(len(p.Sys.Binding.Fields()), 1)
	// Drop the oldest values while the field has more than its share, or they are no longer recent.
	for len(list) > minPastValues && (len(list) > limit || p.Now-list[1].AtMillis > recentPast.Milliseconds()) {
		list = list[1:]
		// The oldest element now stands for all earlier changes, so its value is unknown.
		list[0].Value = ""
	}
	return shadow.PastOf(list)
}

// changeOfRead describes a change that p.Rec is the first read to show, without its value. byAgent is true for the agent's own
// write. If the record has no mark, the present time stands in, because marks follow the agent's clock.
func changeOfRead(p *FieldPlanner, byAgent bool) shadow.PastValue {
	change := shadow.PastValue{Mark: p.Now, AtMillis: p.Now}
	if p.Rec == nil || p.Rec.Mark == 0 {
		return change
	}
	if change.Mark = p.Rec.Mark; byAgent {
		return change
	}
	// If the row has no time, the last listing stands in. That happens when the read has overtaken the database's log. A listing
	// is a poll for changed rows. Without a log, the change may be up to one interval between polls older.
	committed := p.State.GetListedMillis()
	if at := cmp.Or(model.Millis(p.Rec.Updated), model.Millis(p.Rec.Logged)); at != 0 {
		committed = min(at-p.ClockAhead.Milliseconds(), p.Now)
	} else if !p.Sys.Capabilities.Log {
		committed -= p.Sys.IdlePoll.Milliseconds()
	}
	// An agent that lags also takes that much longer to commit a mark, so the lag is subtracted once more. The result is at least
	// 1, because 0 stands for the agent's own write.
	lag := p.Now - committed
	change.CommittedMillis = max(1, committed-lag)
	return change
}

// NoteExistence stores in the shadow of a row that p.Rec is the first read to show its insert or delete.
func NoteExistence(p *FieldPlanner) {
	byAgent := p.LastWrite != nil && p.LastWrite.Kind == connectors.WriteCreate
	p.EditShadow().Existence = shadow.PastOf([]shadow.PastValue{changeOfRead(p, byAgent)})
}

// Existence returns the last insert or delete of a row that was synced. Its Mark is 0 if that is unknown.
func Existence(sh *shadow.Record) shadow.PastValue {
	if list := sh.Existence.List(); len(list) > 0 {
		return list[0]
	}
	return shadow.PastValue{}
}

// A Rollback describes how far a table has gone back in time. The zero Rollback means that this is unknown.
type Rollback struct{ *agentv1.RestoreCheck }

// IsKnown reports whether the database shows which changes it has missed.
func (r Rollback) IsKnown() bool { return r.GetKeptMark() != 0 }

// HasMissed reports whether the database lacks the mark of a change.
func (r Rollback) HasMissed(mark int64) bool {
	return mark > r.GetKeptMark() && mark <= r.GetLostMark()
}

// HasKeptExistence reports whether the database is known to have the last insert or delete of a row that was synced.
func (r Rollback) HasKeptExistence(sh *shadow.Record) bool {
	mark := Existence(sh).Mark
	return r.IsKnown() && mark != 0 && !r.HasMissed(mark)
}

// WasReadLate reports whether the agent was stopped or far behind when a user made a change, and the database may have gone
// back to that time. The database may then have the change, or a state before it that the agent has never seen.
func (r Rollback) WasReadLate(v shadow.PastValue) bool {
	limit := lateAfterRestore
	if r.GetFailover() {
		limit = lateAfterFailover
	}
	// changeOfRead has subtracted the lag twice, so the difference is halved.
	lag := (v.AtMillis - v.CommittedMillis) / 2
	// A user has made the change, the agent has read it late, and it may have been committed before the first mark that was lost.
	return v.CommittedMillis != 0 && lag > limit.Milliseconds() && v.CommittedMillis <= cmp.Or(r.GetFirstLostMark(), r.GetLostMark())
}

// MayAffect reports whether the table may have missed the insert or a change of the row sh. It is false once all rows of the
// table have been compared.
func (r Rollback) MayAffect(sh *shadow.Record) bool {
	if r.RestoreCheck == nil || r.Compared {
		return false
	}
	affected := !r.HasKeptExistence(sh)
	for _, f := range sh.Fields.All() {
		affected = affected || slices.ContainsFunc(f.Past.List(), func(v shadow.PastValue) bool { return r.HasMissed(v.Mark) })
	}
	return affected
}

// mayHaveKept reports whether the database may well have a change, although it lacks the change's mark.
//
// The database went back to a moment between the mark that it has and the next mark, and a user may have committed the change
// before that moment. That is unlikely for a change that came after a pause in the table's use, so only a change within markDelay
// of the kept mark counts, or a change that the agent has read late.
func (r Rollback) mayHaveKept(v shadow.PastValue) bool {
	before := r.GetKeptMark() + markDelay.Milliseconds()
	return v.CommittedMillis != 0 && v.CommittedMillis <= min(before, cmp.Or(r.GetFirstLostMark(), before)) || r.WasReadLate(v)
}

// NeedsQuestion reports whether an operator must decide on a missed change that was synced at the given time. Only a failover
// that has lost at most a few minutes is certain to be an accident, and needs no decision.
func (r Rollback) NeedsQuestion(syncedMillis int64) bool {
	return !r.IsKnown() || !r.GetFailover() || r.GetIntactMillis()-syncedMillis > maxShortGap.Milliseconds()
}

// A Cause explains the value of a field in a table that has gone back in time.
type Cause uint8

// The values of Cause.
const (
	// CauseNone means that the database has missed no change of the field, so a difference is an ordinary edit.
	CauseNone Cause = iota
	// CauseMissed means that the field has the value from before a missed change.
	CauseMissed
	// CauseRewritten means that the database has missed a change, and that the field was written since.
	CauseRewritten
	// CauseUnknown means that the cause may be CauseMissed or CauseRewritten.
	CauseUnknown
	// CauseUnknownSum means that a counter was written since, and that it is unknown which of the earlier deltas its number includes.
	CauseUnknownSum
)

// A Finding explains the value of one field. It is the result of [ExplainField].
type Finding struct {
	Cause Cause
	// Before is the field's value when the database went back, or "" if that is unknown.
	Before shadow.Fingerprint
	// SyncedMillis is when the field's first missed change was synced, or 0 if that is unknown.
	SyncedMillis int64
}

// ExplainField returns why a field of a row has its present value.
func ExplainField(p *FieldPlanner, r Rollback, f crdt.Field) Finding {
	sh := p.Shadow.Field(f)
	observed, complete := p.Observed(f)
	if sh.Observed == "" || !complete {
		return Finding{}
	}
	now, isCounter := fingerprintOf(p, f, shadow.ValuesOf(observed)), model.IsCounter(p.Pact, f)
	// An earlier read has held the field or its row, and has noted the field's value in Restored. Any other value is a later
	// write.
	if IsHeldAsMissed(p, f) || IsRowHeldAsMissed(p) && sh.Restored != "" {
		if now == sh.Restored {
			return Finding{Cause: CauseMissed, Before: now}
		}
		return Finding{Cause: CauseRewritten, Before: sh.Restored}
	}
	differs := !sh.Observed.Equal(observed)
	if !r.IsKnown() {
		return Finding{Cause: causeIf(differs, CauseUnknown)}
	}
	missed := slices.DeleteFunc(sh.Past.List(), func(v shadow.PastValue) bool { return v.Mark <= r.GetKeptMark() })
	if len(missed) == 0 || !r.HasMissed(missed[len(missed)-1].Mark) {
		// No change was missed, or a change after the rollback shows that the field was compared already.
		return Finding{}
	}
	found := Finding{Cause: CauseRewritten, Before: missed[0].Value, SyncedMillis: missed[0].AtMillis}
	// certain is true if the database surely had the value Before when it went back. beforeUnknown is true if it may have had a
	// value that the agent does not know.
	certain := found.Before != "" && !r.mayHaveKept(missed[0])
	beforeUnknown := found.Before == "" || r.WasReadLate(missed[0])
	switch {
	case !differs:
		// A counter may have been written all the same, because later deltas may add up to the same number as the missed deltas.
		found.Cause = causeIf(isCounter && certain && r.GetFailover() && now != found.Before, CauseRewritten)
	case hadValue(r, missed, now), r.GetFailover() && IsOlderThanShadow(p.Context):
		// The field has a value from before a missed change, or the whole row is older than at its last read.
		found.Cause = CauseMissed
	case beforeUnknown && (isCounter || !r.GetFailover() || !isOnlyChangeSince(p, f)):
		// The value may be that unknown earlier value. It still counts as a later write after a failover, if the row was written
		// since its last read and no other field differs. That does not help for a counter, whose delta needs the earlier number.
		found.Cause = CauseUnknown
	case isCounter && !certain:
		found.Cause = CauseUnknownSum
	}
	return found
}

func causeIf(applies bool, c Cause) Cause {
	if applies {
		return c
	}
	return CauseNone
}

// hadValue reports whether a field may have had a value when the database went back. missed lists the field's changes since.
func hadValue(r Rollback, missed []shadow.PastValue, value shadow.Fingerprint) bool {
	for _, v := range missed {
		if v.Value == value {
			return true
		}
		if !r.mayHaveKept(v) {
			break
		}
	}
	return false
}

// isOnlyChangeSince reports whether a row's commit time shows that it was written after the last read, and no field but f has changed.
func isOnlyChangeSince(p *FieldPlanner, f crdt.Field) bool {
	return p.Shadow.Updated != 0 && model.Millis(p.Rec.Updated) > p.Shadow.Updated && !slices.ContainsFunc(p.Sys.Binding.Fields(), func(other crdt.Field) bool {
		return other != f && !p.Shadow.Field(other).Observed.Matches(p.Rec.Fields, p.Locals(other))
	})
}

// HasNewValue reports whether a field of a row has a value that neither its shadow nor its past has.
func HasNewValue(p *FieldPlanner, f crdt.Field) bool {
	sh := p.Shadow.Field(f)
	observed, complete := p.Observed(f)
	if sh.Observed == "" || !complete || sh.Observed.Equal(observed) {
		return false
	}
	now := fingerprintOf(p, f, shadow.ValuesOf(observed))
	return !slices.ContainsFunc(sh.Past.List(), func(v shadow.PastValue) bool { return v.Value == now })
}

// KeepNewValues keeps, as overwritten values, the values of a row that have never synced. The row is about to be deleted.
func KeepNewValues(p *FieldPlanner) {
	for _, f := range p.Sys.Binding.Fields() {
		if observed, _ := p.Observed(f); HasNewValue(p, f) {
			keepOverwritten(p, f, observed, shadow.UnsharedDiscarded)
		}
	}
}

// IsHeldAsMissed reports whether a field of a row waits for the decision about a missed change. Its value is neither sent nor
// overwritten meanwhile.
func IsHeldAsMissed(p *FieldPlanner, f crdt.Field) bool {
	if len(p.Record(p.Shadow.ID).Holds.Open) == 0 {
		return false
	}
	h, _ := fieldHold(p, f)
	return h.Code == model.BrakeRestored.Code()
}

// IsRowHeldAsMissed reports whether a row waits for the decision about its missed insert or delete.
func IsRowHeldAsMissed(p *FieldPlanner) bool { return IsHeldAsMissed(p, "") }

// NoteRestoredValue stores the present value of a field that is about to be held, so that any other value is recognized as a
// later write.
func NoteRestoredValue(p *FieldPlanner, f crdt.Field) {
	if observed, complete := p.Observed(f); complete && p.Shadow.Field(f).Observed != "" {
		editField(p, f).Restored = fingerprintOf(p, f, shadow.ValuesOf(observed))
	}
}

// IsSuperseded reports whether the pact has a newer version of a field than the version that the database has missed.
func IsSuperseded(p *FieldPlanner, f crdt.Field) bool {
	return !model.IsCounter(p.Pact, f) && compareVersion(desiredRegister(p, f), p.Shadow.Field(f).Version) == VersionNewer
}

// WriteMissedAgain gives up the local value of a field, so that the pact's value is written. isEarlier is true if the local value
// is known to be an earlier value of the field. Otherwise the local value is kept as a conflict, because somebody may have
// written it.
func WriteMissedAgain(p *FieldPlanner, f crdt.Field, isEarlier bool) {
	p = newPass(p)
	observed, complete := p.Observed(f)
	if !complete {
		return
	}
	if KindOf(p.Pact, f).discardLocal(p, f, observed); isEarlier && p.Shadow.Field(f).Unshared == shadow.UnsharedDiscarded {
		editField(p, f).Unshared = ""
	}
}

// RebaseLaterWrite prepares the capture of a field that was written after the database had missed a change of that field. before
// is the field's value when the database went back.
//
// A counter's delta is counted from before. For any other field, the writer has not seen the missed value. So the later write
// wins, and the missed value is kept as a conflict.
func RebaseLaterWrite(p *FieldPlanner, f crdt.Field, before shadow.Fingerprint) {
	sh := p.Shadow.Field(f)
	if model.IsCounter(p.Pact, f) {
		setSynced(p, f, shadow.Values(before).Tuple(), sh.Version)
	} else if observed, _ := p.Observed(f); !sh.Observed.Equal(observed) {
		editField(p, f).Version = shadow.Version{Stamp: sh.Version.Stamp}
	}
}
