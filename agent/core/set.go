package core

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// A set is one local field, but one register per element. expandSets presents each element as a
// separate field, named after its register. All rules for scalar fields (echoes, ambiguous writes,
// holds, brakes, undo) then apply to elements, and other code need not know about sets.
// collapseSets combines the element writes again.
//
// Systems normalize elements, so one local item may represent several registers, and several items
// one register. An element's field is null if the element is absent, and otherwise its shared text.
// If the local items differ from that text, the field is a list of the text followed by the items.

// maxSetElements limits the elements of one set in one record. A larger set is held.
const maxSetElements = 1000

const codeSetOversize = "set.oversize"

// expandSets gives v a field for each set element of the record id, if the binding has sets. It may
// be called again after the shadow has changed.
func (t *step) expandSets(rc *recordCtx, id crdt.RecordID) error {
	if u, expanded := rc.sys.Binding.(*expandedBinding); expanded {
		rc.sys, rc.rec = u.sys, u.rec
	}
	t.wrapRefBinding(rc, id)
	u := &expandedBinding{Binding: rc.sys.Binding, sys: rc.sys, rec: rc.rec, elements: map[crdt.Field]*setElement{}, sets: map[crdt.Field]*boundSet{}}
	for _, f := range rc.sys.Binding.Fields() {
		field, ok := rc.pact.Field(f)
		if !ok || !field.Type.IsSet() {
			u.fields = append(u.fields, f)
			continue
		}
		local := u.Binding.Locals(f)[0]
		observed, complete := rc.rec.Fields[local]
		u.sets[f] = &boundSet{
			name: f, local: local, items: textsOf(observed), observed: complete, refs: field.Type.IsRef(), owner: map[string]crdt.Field{},
			writable: rc.sys.Capabilities.Conditional || slices.Contains(rc.sys.Capabilities.Deltas, local),
			synced:   rc.syncedBefore(),
		}
	}
	if len(u.sets) == 0 {
		return nil
	}
	if err := errors.Join(t.addSharedElements(u, rc, id), t.addIntentElements(u, rc, id)); err != nil {
		return err
	}
	if err := t.recoverRespellings(u, rc); err != nil {
		return err
	}
	u.addShadowElements(rc)
	u.addObservedElements(rc)
	u.fields = append(u.fields, slices.Sorted(maps.Keys(u.elements))...)
	u.matchItems(rc.sys.Capabilities.Normalizes)
	slices.Sort(u.fields)
	rc.rec, rc.sys = u.expandRecord(rc.sys.Capabilities)
	return nil
}

// syncedBefore reports whether the record was synced under this binding before. It is always false
// in a system without update times and revisions.
func (rc *recordCtx) syncedBefore() bool {
	return rc.shadow != nil && rc.shadow.Binding == rc.sys.Binding.Revision() && (rc.shadow.Updated != 0 || rc.shadow.Revision != "")
}

// addSharedElements adds the elements that have a register, including removed ones.
func (t *step) addSharedElements(u *expandedBinding, rc *recordCtx, id crdt.RecordID) error {
	parts, err := t.partRegisters(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id})
	for i := range parts {
		e := u.ensureElement(parts[i].Op.Key.Field)
		if e == nil {
			continue
		}
		if val, ok := readableValue(rc.pact, &parts[i]); ok && !val.IsNull() {
			e.text, e.present, e.set.present = val.AsText(), true, true
			e.localForm, _ = u.localFormOf(e.set, e.text)
		}
	}
	return err
}

// addIntentElements adds the elements of the open intent.
func (t *step) addIntentElements(u *expandedBinding, rc *recordCtx, id crdt.RecordID) error {
	in, err := t.loadIntent(rc.system, id)
	if err != nil || in == nil {
		return err
	}
	for _, f := range sortedFields(in.Fields) {
		if e := u.ensureElement(f); e != nil {
			e.set.synced = e.set.synced || in.Kind == connectors.WriteCreate
			e.written = in.State == stateDone || in.Kind == connectors.WriteCreate
			if text, forms := decodeElementValue(in.Fields[f].Writes[string(f)]); !e.present && len(forms) > 0 { // removed since
				e.text, e.localForm = text, forms[0]
			} else if e.set.refs { // its target may have another key by now
				e.oldItems = forms
			}
		}
	}
	return nil
}

// collapseSets combines the elements of a write into a delta if the system supports that, and
// otherwise into the whole set. replaces reports that a whole set is written, so the write must be
// conditional on the revision.
func collapseSets(rc *recordCtx, w *connectors.Write) (replaces bool) {
	u, ok := rc.sys.Binding.(*expandedBinding)
	if !ok {
		return false
	}
	changed := map[string]*connectors.Delta{}
	for _, name := range slices.Sorted(maps.Keys(w.Fields)) {
		e := u.elements[crdt.Field(name)]
		if e == nil {
			continue
		}
		d := changed[e.set.local]
		if d == nil {
			d = &connectors.Delta{}
			changed[e.set.local] = d
		}
		if _, forms := decodeElementValue(w.Fields[name]); len(forms) > 0 {
			d.Add = append(d.Add, forms...)
			for _, observed := range outdatedRefItems(u, crdt.Field(name)) {
				if !u.isItemNeeded(e.set, observed) {
					d.Remove = append(d.Remove, observed)
				}
			}
		} else {
			d.Remove = append(d.Remove, e.items...)
		}
		delete(w.Fields, name)
	}
	for _, local := range slices.Sorted(maps.Keys(changed)) {
		d := changed[local]
		if w.Kind == connectors.WriteUpdate && slices.Contains(u.sys.Capabilities.Deltas, local) {
			if w.Deltas == nil {
				w.Deltas = map[string]connectors.Delta{}
			}
			w.Deltas[local] = *d
			continue
		}
		w.Fields[local], replaces = d.Apply(u.rec.Fields[local]), true
	}
	return replaces
}

// updateOversizeSetHolds holds each set that is too large, and closes the hold of one that no
// longer is.
func (t *step) updateOversizeSetHolds(rc *recordCtx) error {
	u, ok := rc.sys.Binding.(*expandedBinding)
	if !ok {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(u.sets)) {
		h, held, err := t.loadHold(rc.system, rc.shadow.ID, name)
		switch tooLarge := len(textsOf(u.rec.Fields[u.sets[name].local])) > maxSetElements; {
		case err != nil:
			return err
		case tooLarge:
			err = t.holdLocalEdit(rc, name, codeSetOversize, fmt.Sprintf("the system shows more than %d elements", maxSetElements), false)
		case held && h.Code == codeSetOversize:
			err = t.closeHold(rc.system, rc.shadow.ID, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// initialSyncElement syncs an element that has no shadow. The result is the union of both sets,
// unless System.OnInitialSync prefers a side whose set is not empty.
func (t *step) initialSyncElement(rc *recordCtx, f crdt.Field, observed tuple, val value.Value, want *crdt.Register, when editTime) error {
	u, ok := rc.sys.Binding.(*expandedBinding)
	if !ok || val.IsNull() && want.IsZero() {
		t.setShadowField(rc, f, observed, shadow.Version{})
		return t.closeCaptureHold(rc, f, false)
	}
	parent := u.elements[f].set
	both := parent.present && len(parent.items) > 0
	local := !val.IsNull() && want.IsZero()
	policy := rc.sys.OnInitialSync
	if _, seen := rc.shadow.Fields[f]; parent.synced && !seen || rc.shadow.Generation == 0 && policy != InitialSyncHold {
		policy = InitialSyncNewest // this store or a lost one synced the set before, so a difference is an edit
	}
	switch {
	case both && policy == InitialSyncHold:
		return t.holdLocalEdit(rc, f, "initial_sync.mismatch", "both sides had a set when they first met, and one lacks this element", false)
	case both && policy == InitialSyncLocal:
		local = true
	case both && policy == InitialSyncPact && want.IsZero():
		val = crdt.Absent() // emit the removal, so that reconcile removes it locally
	case !want.IsZero() && policy != InitialSyncPact:
		// Only the history can prove that a user added or removed it after the shared version.
		last, changed := lastChange(rc.rec.History, rc.sys.Binding.Locals(f))
		at := last.At.Add(-rc.clockAhead).UnixMilli() - t.self.AheadMillis
		local = changed && !last.Actor.Self && last.New.Equal(observed[last.Field]) && at > want.Op.Stamp.Millis()
	}
	if !local {
		t.setShadowField(rc, f, observed, shadow.Version{}) // reconcile writes the shared value
		return nil
	}
	version, err := t.shadowVersionOf(want)
	if err != nil {
		return err
	}
	if !val.IsNull() || !want.IsZero() {
		return t.captureEdit(rc, f, observed, val, editBase{version: version}, when)
	}
	if _, _, err := t.emitEdit(rc, f, val, editBase{}, when); err != nil {
		return err
	}
	t.setShadowField(rc, f, observed, shadow.Version{})
	return nil
}
