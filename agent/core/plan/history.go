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

// MinClockCorrection is the smallest clock offset that changes the time of an entry.
// Offsets are estimated from Date headers, so a smaller one is noise.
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
	Complete bool // the history reaches back to that read
	Wrote    bool // it includes the agent's write
	At       time.Time
	// Overwritten holds the values that the write replaced, if they were changed after the read.
	Overwritten   model.Tuple
	OverwrittenAt EditTime
	Automated     bool // only automations made those changes
	EditedBefore  bool // a user edited the field before the write, or there was no write
	EditedAfter   bool // a user edited the field after the write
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

// indexOfMark returns the index of the change whose ID is mark, or -1 if there is none or mark is "".
func indexOfMark(changes []connectors.Change, mark string) int {
	if mark == "" {
		return -1
	}
	return slices.IndexFunc(changes, func(c connectors.Change) bool { return c.ID == mark })
}

// Continues reports whether a record's history has the entry mark and a later one. An entry does not
// count if it is newer than the record's fields, as in a read that is partly stale.
func Continues(rec *connectors.Record, mark string) bool {
	at := indexOfMark(rec.History, mark)
	return at >= 0 && slices.ContainsFunc(rec.History[at+1:], func(c connectors.Change) bool {
		return !c.At.Truncate(time.Second).After(rec.Updated)
	})
}

// TraceWrite examines the history after the entry mark. before holds the local values at that
// point.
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
			if (!t.Wrote || h.At.Equal(t.At)) && !slices.Contains(written, h.Field) { // an automation may change it again
				observed.Set(h.Field, h.Old)
				written = append(written, h.Field)
			}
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
	reformatted := automated && !t.EditedBefore && model.EqualNormalized(observed, before, locals)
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

// EstimateEditTime returns the best available estimate of when the observed values of f in r were
// set.
func EstimateEditTime(p *FieldPlanner, r *connectors.Record, f crdt.Field, observed model.Tuple, lastUpdated int64) EditTime {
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
			m.Uncertainty = r.Updated.Sub(time.UnixMilli(lastUpdated))
		}
		return m
	}
	return EditTime{Class: crdt.EvidencePoll}
}

// systemNow returns the event's time on the system's clock, in Unix milliseconds.
func (p *Planner) systemNow() int64 { return p.Now + p.ClockAhead.Milliseconds() }
