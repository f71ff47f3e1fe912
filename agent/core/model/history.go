package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// HistoryCovers reports whether the system's history records every change of locals.
func HistoryCovers(c *connectors.Capabilities, locals []string) bool {
	if !c.History {
		return false
	}
	for _, name := range locals {
		if c.HistoryFields != nil && !slices.Contains(c.HistoryFields, name) {
			return false
		}
	}
	return true
}

// LastChange returns the newest history entry of locals.
func LastChange(history []connectors.Change, locals []string) (connectors.Change, bool) {
	for _, c := range slices.Backward(history) {
		if slices.Contains(locals, c.Field) {
			return c, true
		}
	}
	return connectors.Change{}, false
}

// LastMark returns the ID of the newest history entry.
func LastMark(history []connectors.Change) string {
	if len(history) == 0 {
		return ""
	}
	return history[len(history)-1].ID
}

// WriteTrace summarizes the history of one field since the read that preceded a write.
type WriteTrace struct {
	Complete bool // the history reaches back to that read
	Wrote    bool // it includes the agent's write
	At       time.Time
	// Overwritten holds the values that the write replaced, if they were changed after the read.
	Overwritten   Tuple
	OverwrittenAt EditTime
	EditedBefore  bool // a user edited the field before the write, or there was no write
	EditedAfter   bool // a user edited the field after the write
}

// TraceWrite examines the history after the entry mark. before holds the local values at that
// point.
func TraceWrite(c *connectors.Capabilities, history []connectors.Change, mark string, locals []string, before Tuple) WriteTrace {
	t := WriteTrace{Complete: HistoryCovers(c, locals)}
	start := 0
	if mark != "" {
		i := slices.IndexFunc(history, func(h connectors.Change) bool { return h.ID == mark })
		t.Complete = t.Complete && i >= 0
		start = i + 1
	}
	if !t.Complete {
		return t
	}
	observed := Overlay(before, nil) // the values just before the agent's write
	var last EditTime
	var written []string
	automated := false
	for _, h := range history[start:] {
		if !slices.Contains(locals, h.Field) {
			continue
		}
		switch {
		case h.Actor.Self:
			if (!t.Wrote || h.At.Equal(t.At)) && !slices.Contains(written, h.Field) { // an automation may change it again
				observed[h.Field], written = h.Old, append(written, h.Field)
			}
			t.Wrote, t.At, t.EditedAfter = true, h.At, false
		case h.Actor.Automation:
			automated = automated || !t.Wrote // an automation acted before the write
		case t.Wrote:
			t.EditedAfter = true
		default:
			observed[h.Field] = h.New
			t.EditedBefore, last = true, EditTime{At: h.At, Class: crdt.EvidenceHistory}
		}
	}
	respelled := automated && !t.EditedBefore && EqualNormalized(observed, before, locals)
	if t.Wrote && before != nil && !respelled && !EqualTuple(observed, before) {
		t.Overwritten, t.OverwrittenAt = observed, last
		if last.At.IsZero() {
			t.OverwrittenAt = EditTime{At: t.At, Class: crdt.EvidenceHistory}
		}
	}
	return t
}

// InitialValues returns the values of locals before the first change in the history.
func InitialValues(history []connectors.Change, locals []string, observed Tuple) Tuple {
	out := Overlay(observed, nil)
	for _, h := range slices.Backward(history) {
		if slices.Contains(locals, h.Field) {
			out[h.Field] = h.Old
		}
	}
	return out
}

// actorName returns the name of an actor for the journal.
func actorName(a connectors.Actor) string { return cmp.Or(a.Email, a.Name) }

// EstimateEditTime returns the best available estimate of when the observed values of locals were
// set.
func EstimateEditTime(c *connectors.Capabilities, r *connectors.Record, locals []string, observed Tuple, lastUpdated int64) EditTime {
	if HistoryCovers(c, locals) {
		last, ok := LastChange(r.History, locals)
		if ok && last.New.Equal(observed[last.Field]) && !last.At.IsZero() {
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

// EditTime is when an edit was made, on the system's clock.
type EditTime struct {
	At    time.Time
	Class crdt.EvidenceClass
	// Uncertainty is how much earlier the edit may have been made.
	Uncertainty time.Duration
	By          string // the system's name for the editor; "" if unknown
}

func Millis(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.UnixMilli()
}

// MinClockCorrection is the smallest clock offset that changes the time of an entry.
// Offsets are estimated from Date headers, so a smaller one is noise.
const MinClockCorrection = 2 * time.Second

// A side effect is a change that a system makes because of the agent's own write, such as
// reopening a ticket that gets a comment. It is not an edit. Capture sees the field as it
// was before the side effect, and reconcile writes that value back. Only a field that
// never had a value in the pact takes the side effect's value.
//
// Side effects are recognized in the record's history, so a lost store does not matter.

const (
	// maxSideEffectDelay is how long after the agent's write an automation's change counts
	// as caused by it. A longer time would revert more automations that have other causes.
	maxSideEffectDelay = 2 * time.Minute
	// MaxReverts limits how often a field is written back between two other writes.
	MaxReverts = 3
)

// FollowsOwnWrite reports whether the last action of any account before History[i] was a
// recent write by the agent. Timestamps can be equal: an entry then counts as later than a
// field change, and a user's entry as later than the agent's.
func FollowsOwnWrite(rec *connectors.Record, i int) bool {
	at, own := rec.Created, rec.CreatedBy.Self
	for _, c := range slices.Backward(rec.History[:i]) {
		if !c.Actor.Automation {
			at, own = c.At, c.Actor.Self
			break
		}
	}
	changed, isEntry := rec.History[i].At, false
	for _, name := range append(connectors.StandardCollections(), userNotes) {
		for _, e := range rec.Children[name] {
			later := e.At.After(at) || e.At.Equal(at) && (!isEntry || !e.Author.Self)
			if later && !e.At.After(changed) && !e.Author.Automation {
				at, own, isEntry = e.At, e.Author.Self, true
			}
		}
	}
	return own && changed.Sub(at) <= maxSideEffectDelay
}
