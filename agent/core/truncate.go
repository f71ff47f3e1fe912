package core

import (
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Truncater is a Binding whose system may store only the start of a text. Its Merge
// restores the missing end when a user edits such a text.
type Truncater interface {
	Merger
	// Shortened returns the local fields that represent v as field f, if v exceeds the limit that
	// the system declares.
	Shortened(f crdt.Field, v value.Value) (local map[string]value.Value, ok bool)
	// Truncated reports whether local has the start of the text v, without its end.
	Truncated(f crdt.Field, v value.Value, local map[string]value.Value) bool
	// Clipped returns the value of the text field f cut to the pact's max, if it
	// exceeds it.
	Clipped(f crdt.Field, local map[string]value.Value) (v value.Value, ok bool)
}

// minTruncatedBytes is the shortest text that is taken for the result of an undeclared
// limit. A shorter one is more likely a user's edit.
const minTruncatedBytes = 32

// truncaterOf returns v's binding, without the wrappers for sets and references, if it is a
// Truncater.
func (t *step) truncaterOf(rc *recordCtx) (Truncater, bool) {
	truncater, ok := t.recordBinding(rc.system, rc.rec).(Truncater)
	return truncater, ok
}

// isTruncationOf reports whether observed is the text full without its end.
func (t *step) isTruncationOf(rc *recordCtx, f crdt.Field, full value.Value, observed tuple) bool {
	truncater, ok := t.truncaterOf(rc)
	return ok && truncater.Truncated(f, full, observed)
}

// truncatedBySystem reports whether the system truncated the text that was written.
func (t *step) truncatedBySystem(rc *recordCtx, f crdt.Field, written, observed tuple) bool {
	locals := rc.sys.Binding.Locals(f)
	if len(locals) != 1 || len(observed[locals[0]].AsText()) < minTruncatedBytes {
		return false
	}
	full, problem := rc.sys.Binding.Get(f, written)
	return problem == nil && t.isTruncationOf(rc, f, full, observed)
}

// storedBeforeEdit returns what the system stored of a write that a user has edited since: the
// truncated text if the history has one, and otherwise written.
func (t *step) storedBeforeEdit(rc *recordCtx, f crdt.Field, written tuple) tuple {
	locals := rc.sys.Binding.Locals(f)
	stored := initialValues(rc.rec.History, locals, written)
	for _, c := range rc.rec.History {
		if c.Actor.Self && slices.Contains(locals, c.Field) {
			stored[c.Field] = c.New
		}
	}
	if t.truncatedBySystem(rc, f, written, stored) {
		return stored
	}
	return written
}

// restoreTruncatedEnd returns the value of a local text whose base version is unknown or no longer
// stored. If the current version exceeds the system's declared limit, no user there has seen its
// end, which is therefore kept. Otherwise the result is val.
func (t *step) restoreTruncatedEnd(rc *recordCtx, f crdt.Field, observed tuple, val value.Value) (value.Value, error) {
	truncater, ok := t.truncaterOf(rc)
	if !ok || val.Kind() != value.KindText {
		return val, nil
	}
	current, err := t.desiredRegister(rc.key(f))
	if err != nil {
		return val, err
	}
	full, ok := readableValue(rc.pact, &current)
	if sh := rc.shadow.Fields[f]; !ok || sh.Observed != nil && sh.Version.ID == current.Op.ID() {
		return val, nil // mergeLossyEdit has the exact base
	}
	short, ok := truncater.Shortened(f, full)
	if !ok {
		return val, nil
	}
	local := rc.sys.Binding.Locals(f)[0]
	if truncater.Truncated(f, full, observed) && 2*len(observed[local].AsText()) >= len(short[local].AsText()) {
		return full, nil
	}
	if merged, problem := truncater.Merge(f, full, short, observed); problem == nil {
		return merged, nil
	}
	return val, nil
}

// emitClipped sends the start of a required text that exceeds the pact's max, so that other sites
// can create the record. The field itself stays held.
func (t *step) emitClipped(rc *recordCtx, f crdt.Field, observed tuple, when editTime) error {
	truncater, ok := t.truncaterOf(rc)
	if field, known := rc.pact.Field(f); !ok || !known || !field.Required || slices.Contains(rc.pact.Key, f) {
		return nil
	}
	val, ok := truncater.Clipped(f, observed)
	if !ok {
		return nil
	}
	version, sent, err := t.emitEdit(rc, f, val, editBase{}, when)
	if sent {
		rc.shadow.Fields[f] = shadow.Field{Version: version} // the local text differs from this version
		t.markShadowDirty(rc.system, rc.shadow)
	}
	return err
}

// isTruncatedCopy reports whether c may be a copy of d that the system truncated.
func isTruncatedCopy(collection connectors.Collection, c *connectors.Entry, d *connectors.EntryInput) bool {
	words := normalizedBody(c.Body)
	return isKeylessOwnComment(collection, c) && len(words) >= minTruncatedBytes && strings.HasPrefix(normalizedBody(d.Body), words)
}
