package core

import (
	"cmp"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

type tuple = map[string]value.Value

// tupleOf selects the local fields that make up one shared field. ok is false if any of them is
// missing.
func tupleOf(observed tuple, locals []string) (t tuple, ok bool) {
	t = make(tuple, len(locals))
	for _, name := range locals {
		v, ok := observed[name]
		if !ok {
			return nil, false
		}
		t[name] = v
	}
	return t, true
}

func equalTuple(a, b tuple) bool {
	if len(a) != len(b) {
		return false
	}
	for name, v := range a {
		w, ok := b[name]
		if !ok || !v.Equal(w) {
			return false
		}
	}
	return true
}

// overlay returns a copy of base with the values that over has for the same names.
func overlay(base, over tuple) tuple {
	out := make(tuple, len(base))
	for name, v := range base {
		if w, ok := over[name]; ok {
			v = w
		}
		out[name] = v
	}
	return out
}

// equalNormalized compares two tuples, applying normalizeText to the named fields.
func equalNormalized(a, b tuple, normalizes []string) bool {
	if len(a) != len(b) {
		return false
	}
	for name, v := range a {
		w, ok := b[name]
		if !ok {
			return false
		}
		if slices.Contains(normalizes, name) {
			v, w = normalizeText(v), normalizeText(w)
		}
		if !v.Equal(w) {
			return false
		}
	}
	return true
}

// trimTextValue undoes common changes to text: line ends, and trailing and surrounding white space.
// An empty text becomes null.
func trimTextValue(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	s := trimText(v.AsText())
	if s == "" {
		return value.Null()
	}
	return value.Text(s)
}

// normalizeText reduces a text to its lowercase letters and digits, so that case, white space and
// markup do not matter. A text without any is only trimmed.
func normalizeText(v value.Value) value.Value {
	if v.Kind() != value.KindText {
		return v
	}
	letters := strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsNumber(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, v.AsText())
	if letters == "" {
		return trimTextValue(v)
	}
	return value.Text(letters)
}

func trimText(s string) string {
	lines := strings.Split(strings.ReplaceAll(s, "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \t\r\u00a0")
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// historyCovers reports whether the system's history records every change of locals.
func historyCovers(c *connectors.Capabilities, locals []string) bool {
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

// lastChange returns the newest history entry of locals.
func lastChange(history []connectors.Change, locals []string) (connectors.Change, bool) {
	for _, c := range slices.Backward(history) {
		if slices.Contains(locals, c.Field) {
			return c, true
		}
	}
	return connectors.Change{}, false
}

// lastMark returns the ID of the newest history entry.
func lastMark(history []connectors.Change) string {
	if len(history) == 0 {
		return ""
	}
	return history[len(history)-1].ID
}

// writeTrace summarizes the history of one field since the read that preceded a write.
type writeTrace struct {
	complete bool // the history reaches back to that read
	wrote    bool // it includes the agent's write
	at       time.Time
	// overwritten holds the values that the write replaced, if they were changed after the read.
	overwritten   tuple
	overwrittenAt editTime
	editedBefore  bool // a user edited the field before the write, or there was no write
	editedAfter   bool // a user edited the field after the write
}

// traceWrite examines the history after the entry mark. before holds the local values at that
// point.
func traceWrite(c *connectors.Capabilities, history []connectors.Change, mark string, locals []string, before tuple) writeTrace {
	t := writeTrace{complete: historyCovers(c, locals)}
	start := 0
	if mark != "" {
		i := slices.IndexFunc(history, func(h connectors.Change) bool { return h.ID == mark })
		t.complete = t.complete && i >= 0
		start = i + 1
	}
	if !t.complete {
		return t
	}
	observed := overlay(before, nil) // the values just before the agent's write
	var last editTime
	var written []string
	automated := false
	for _, h := range history[start:] {
		if !slices.Contains(locals, h.Field) {
			continue
		}
		switch {
		case h.Actor.Self:
			if (!t.wrote || h.At.Equal(t.at)) && !slices.Contains(written, h.Field) { // an automation may change it again
				observed[h.Field], written = h.Old, append(written, h.Field)
			}
			t.wrote, t.at, t.editedAfter = true, h.At, false
		case h.Actor.Automation:
			automated = automated || !t.wrote // an automation acted before the write
		case t.wrote:
			t.editedAfter = true
		default:
			observed[h.Field] = h.New
			t.editedBefore, last = true, editTime{at: h.At, class: crdt.EvidenceHistory}
		}
	}
	respelled := automated && !t.editedBefore && equalNormalized(observed, before, locals)
	if t.wrote && before != nil && !respelled && !equalTuple(observed, before) {
		t.overwritten, t.overwrittenAt = observed, last
		if last.at.IsZero() {
			t.overwrittenAt = editTime{at: t.at, class: crdt.EvidenceHistory}
		}
	}
	return t
}

// initialValues returns the values of locals before the first change in the history.
func initialValues(history []connectors.Change, locals []string, observed tuple) tuple {
	out := overlay(observed, nil)
	for _, h := range slices.Backward(history) {
		if slices.Contains(locals, h.Field) {
			out[h.Field] = h.Old
		}
	}
	return out
}

// actorName returns the name of an actor for the journal.
func actorName(a connectors.Actor) string { return cmp.Or(a.Email, a.Name) }

// estimateEditTime returns the best available estimate of when the observed values of locals were
// set.
func estimateEditTime(c *connectors.Capabilities, r *connectors.Record, locals []string, observed tuple, lastUpdated int64) editTime {
	if historyCovers(c, locals) {
		last, ok := lastChange(r.History, locals)
		if ok && last.New.Equal(observed[last.Field]) && !last.At.IsZero() {
			return editTime{at: last.At, class: crdt.EvidenceHistory, by: actorName(last.Actor)}
		}
		if !ok && lastUpdated == 0 && !r.Created.IsZero() {
			return editTime{at: r.Created, class: crdt.EvidenceHistory, by: actorName(r.CreatedBy)} // unchanged since creation
		}
	}
	if !r.Updated.IsZero() {
		m := editTime{at: r.Updated, class: crdt.EvidenceCommit}
		if lastUpdated > 0 {
			m.uncertainty = r.Updated.Sub(time.UnixMilli(lastUpdated))
		}
		return m
	}
	return editTime{class: crdt.EvidencePoll}
}
