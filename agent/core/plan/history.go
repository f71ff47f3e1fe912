package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// This file reads the change history of a local record, as Jira and ServiceNow keep it. It finds when a field was edited, and
// what happened to a field around the agent's write. "Mark" here is a history mark, and not the glossary's mark: the ID of the
// newest history entry at some earlier read. A parameter named locals lists the local fields that one shared field is mapped to.
//
// The parameter observed has the values of those local fields as just read. An entry's actor is who made the change: the agent's
// account (Actor.Self), an automation (a rule or bot of the system), or a user.

// MinClockCorrection is the smallest clock offset that changes the time of an entry. Offsets are estimated from the Date headers
// of HTTP responses, so a smaller one is noise.
const MinClockCorrection = 2 * time.Second

// EditTime is when an edit was made, on the system's clock.
type EditTime struct {
	At    time.Time
	Class crdt.EvidenceClass // the source of At
	// Uncertainty is how much earlier the edit may have been made.
	Uncertainty time.Duration
	By          string // the system's name for the editor; "" if unknown
}

// WriteTrace summarizes the history of one field since the read that preceded a write.
type WriteTrace struct {
	// Complete is true if the history reaches back to that read. Otherwise the other fields are not set.
	Complete bool
	// Wrote is true if the history includes the agent's write.
	Wrote bool
	// At is the time of the write, on the system's clock.
	At time.Time
	// Overwritten has the values that the write replaced, if somebody changed them between the read and the write. Otherwise it
	// is nil.
	Overwritten model.Tuple
	// OverwrittenAt is when a user set the overwritten values. Without a user's edit, it is the time of the write.
	OverwrittenAt EditTime
	// Automated is true if only automations set the overwritten values.
	Automated bool
	// EditedBefore is true if a user edited the field before the write, or edited it and the history lacks the write.
	EditedBefore bool
	// EditedAfter is true if a user edited the field after the write.
	EditedAfter bool
}

// HasHistory reports whether the system's history records every change of locals.
func (rc *Context) HasHistory(locals []string) bool {
	c := &rc.Sys.Capabilities
	if !c.History {
		return false
	}
	for _, name := range locals {
		if c.HistoryFields != nil && !slices.Contains(c.HistoryFields, name) {
			return false
		}
		if slices.ContainsFunc(c.HistoryLacks, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			return false
		}
	}
	return true
}

// LastChange returns the newest history entry of locals.
func LastChange(changes []connectors.Change, locals []string) (connectors.Change, bool) {
	for _, c := range slices.Backward(changes) {
		if slices.Contains(locals, c.Field) {
			return c, true
		}
	}
	return connectors.Change{}, false
}

// lastChangeOf is [LastChange] for a field of the read.
func lastChangeOf(p *FieldPlanner, f crdt.Field) (connectors.Change, bool) {
	return LastChange(p.Rec.History, p.Locals(f))
}

// LastMark returns the ID of the newest history entry.
func LastMark(changes []connectors.Change) string {
	if len(changes) == 0 {
		return ""
	}
	return changes[len(changes)-1].ID
}

// indexOfMark returns the index of the change whose ID is mark, or -1 if no change has that ID or mark is "".
func indexOfMark(changes []connectors.Change, mark string) int {
	if mark == "" {
		return -1
	}
	return slices.IndexFunc(changes, func(c connectors.Change) bool { return c.ID == mark })
}

// Continues reports whether a record's history has the entry mark, and a later entry too. The later entry does not count if it is
// newer than the record's fields, as when the system has returned outdated fields with a current history.
func Continues(rec *connectors.Record, mark string) bool {
	at := indexOfMark(rec.History, mark)
	return at >= 0 && slices.ContainsFunc(rec.History[at+1:], func(c connectors.Change) bool {
		return !c.At.Truncate(time.Second).After(rec.Updated)
	})
}

// TraceWrite summarizes the changes of locals after the entry mark, which is from the read before the agent's write. before has
// the local values at that read.
func TraceWrite(p *FieldPlanner, changes []connectors.Change, mark string, locals []string, before model.Tuple) WriteTrace {
	start := indexOfMark(changes, mark) + 1
	t := WriteTrace{Complete: p.HasHistory(locals) && (mark == "" || start > 0)}
	if !t.Complete {
		return t
	}
	observed := model.Overlay(before, nil) // the values just before the agent's write
	var last EditTime
	var written []string
	automated := false
	for _, h := range changes[start:] {
		if !slices.Contains(locals, h.Field) {
			continue
		}
		switch {
		case h.Actor.Self:
			// One write may change several local fields, and the history then has an entry for each, all with the same time.
			if (!t.Wrote || h.At.Equal(t.At)) && !slices.Contains(written, h.Field) {
				// Only the first change of each local field shows what the write replaced. An automation may change the field
				// again.
				observed.Set(h.Field, h.Old)
				written = append(written, h.Field)
			}
			// This change has replaced any edit that followed an earlier change by the agent.
			t.Wrote, t.At, t.EditedAfter = true, h.At, false
		case h.Actor.Automation:
			automated = automated || !t.Wrote // an automation acted before the write
		case t.Wrote:
			t.EditedAfter = true
		default:
			observed.Set(h.Field, h.New)
			t.EditedBefore, last = true, EditTime{At: h.At, Class: crdt.EvidenceHistory}
		}
	}
	// A value that an automation has only reformatted does not count as overwritten.
	reformatted := automated && !t.EditedBefore && model.EqualNormalized(observed, before, locals)
	// The write has overwritten a change if it replaced other values than the read had. before is nil for a create.
	if t.Wrote && before != nil && !reformatted && !model.EqualTuple(observed, before) {
		t.Overwritten, t.OverwrittenAt, t.Automated = observed, last, automated && !t.EditedBefore
		if last.At.IsZero() {
			t.OverwrittenAt = EditTime{At: t.At, Class: crdt.EvidenceHistory}
		}
	}
	return t
}

// InitialValues returns the values of locals before the first change in the history.
func InitialValues(changes []connectors.Change, locals []string, observed model.Tuple) model.Tuple {
	out := model.Overlay(observed, nil)
	for _, h := range slices.Backward(changes) {
		if slices.Contains(locals, h.Field) {
			out.Set(h.Field, h.Old)
		}
	}
	return out
}

// actorName returns the name of an actor for the journal.
func actorName(a connectors.Actor) string { return cmp.Or(a.Email, a.Name) }

// EstimateEditTime returns the best available estimate of when the observed values of f in r were set. It prefers the time in the
// field's history, and then the record's time of last change. Without either, the result has no time. lastUpdated is the record's
// time of last change at the previous read, in Unix milliseconds, or 0 if there was no such read.
func EstimateEditTime(p *FieldPlanner, r *connectors.Record, f crdt.Field, observed model.Tuple, lastUpdated int64) EditTime {
	if lastUpdated == 0 && hasGuess(p, r, f) {
		return EditTime{At: guessTime, Class: crdt.EvidenceCommit}
	}
	if locals := p.Locals(f); p.HasHistory(locals) {
		last, ok := LastChange(r.History, locals)
		if ok && last.New.Equal(observed.Get(last.Field)) && !last.At.IsZero() {
			return EditTime{At: last.At, Class: crdt.EvidenceHistory, By: actorName(last.Actor)}
		}
		if !ok && lastUpdated == 0 && !r.Created.IsZero() {
			return EditTime{At: r.Created, Class: crdt.EvidenceHistory, By: actorName(r.CreatedBy)} // unchanged since creation
		}
	}
	if !r.Updated.IsZero() {
		m := EditTime{At: r.Updated, Class: crdt.EvidenceCommit}
		if lastUpdated > 0 {
			// The record's last change may concern another field, so f may have been edited at any time since the change before.
			m.Uncertainty = r.Updated.Sub(time.UnixMilli(lastUpdated))
		}
		return m
	}
	return EditTime{Class: crdt.EvidencePoll}
}

// systemNow returns the event's time on the system's clock, in Unix milliseconds.
func (p *Planner) systemNow() int64 { return p.Now + p.ClockAhead.Milliseconds() }
