package sim

import (
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/hub/state/statetest"
)

// finalState is the state of a drained world. Its check methods form the oracle, which compares it
// with the ground truth.
type finalState struct {
	*world
	registers map[crdt.Key]*crdt.Register
	records   []crdt.RecordID // in order of creation
	deleted   map[crdt.RecordID]bool
	links     map[*system]map[crdt.RecordID]connectors.Key // including deleted records
	ids       map[place]crdt.RecordID
	holds     map[*system]map[sharedField]model.Hold
}

type sharedField struct {
	record crdt.RecordID
	field  crdt.Field
}

// readFinalState reads the hub's registers.
func (w *world) readFinalState() *finalState {
	f := &finalState{
		world: w, registers: map[crdt.Key]*crdt.Register{}, deleted: map[crdt.RecordID]bool{},
		links: map[*system]map[crdt.RecordID]connectors.Key{}, ids: map[place]crdt.RecordID{}, holds: map[*system]map[sharedField]model.Hold{},
	}
	stored, err := statetest.Registers(w.hub.machine)
	if err != nil {
		w.fail("hub", nil, "read the registers: %v", err)
	}
	if w.secondPact != nil {
		w.secondPact.check(stored)
	}
	for _, s := range stored {
		r := &s.Register
		if r.Op.Key.Pact != scenario.PactName {
			continue
		}
		f.registers[r.Op.Key] = r
		if r.Op.Key.Type == w.config.Pact.Record && r.Op.Key.Field == crdt.FieldLifecycle {
			f.records = append(f.records, r.Op.Key.Record)
			l, err := crdt.DecodeLifecycle(r.Op.Value)
			if err != nil {
				w.fail("hub", nil, "lifecycle of %s: %v", r.Op.Key, err)
			}
			f.deleted[r.Op.Key.Record] = l.Deleted
		}
	}
	return f
}

// checkInvariants checks all invariants on a drained world, and returns its state.
func (w *world) checkInvariants() *finalState {
	w.hub.checkDigest()
	f := w.readFinalState()
	for _, a := range w.agents {
		f.checkAgentState(a)
		f.checkAttestationsMatch(a)
	}
	for _, sys := range w.systems {
		f.checkLinks(sys)
	}
	for _, sys := range w.systems {
		f.checkHolds(sys)
		f.checkUnboundFields(sys)
	}
	if len(f.records) > f.truth.creates {
		f.fail("no duplicate", nil, "users created %d records, the pact has %d", f.truth.creates, len(f.records))
	}
	for _, id := range f.records {
		for _, sys := range w.systems {
			f.checkScalars(sys, id)
		}
	}
	f.checkComments()
	f.checkDeletes()
	f.checkNoLostEdit()
	f.checkLabels()
	f.checkStock()
	f.checkParents()
	f.checkWriteCount()
	f.checkDurability()
	w.checkRereadIsNoOp()
	return f
}

// traceFilter returns the names under which a record appears in the trace.
func (f *finalState) traceFilter(id crdt.RecordID, more ...string) []string {
	names := append(more, shortID(id))
	for _, sys := range f.systems {
		if key, ok := f.links[sys][id]; ok {
			names = append(names, sys.recordName(key))
		}
	}
	return names
}

func shortID(id crdt.RecordID) string { return hex.EncodeToString(id[:4]) }

// checkAgentState checks that the agent's outbox is empty and its local feed equals the hub's registers.
func (f *finalState) checkAgentState(a *agent) {
	a.view(func(tx store.Tx) error {
		all, err := outbox.List(tx, scenario.PactName)
		if err != nil || len(all) > 0 {
			f.fail("progress", nil, "%s: outbox has %d ops after the drain (%v)", a.site(), len(all), err)
		}
		n := 0
		err = localfeed.Scan(tx, scenario.PactName, nil, func(_ []byte, r crdt.Register) error {
			n++
			if want := f.registers[r.Op.Key]; want == nil || want.Digest != r.Digest {
				f.fail("convergence", []string{shortID(r.Op.Key.Record)}, "%s and the hub differ in %s: the agent has %s",
					a.site(), r.Op.Key, r.Op.ID())
			}
			return nil
		})
		if n != len(f.registers) {
			f.fail("convergence", nil, "%s has %d registers, the hub %d", a.site(), n, len(f.registers))
		}
		return err
	})
}

// checkLinks fills f.links, and checks that each local record is linked to a shared record of its
// own.
func (f *finalState) checkLinks(sys *system) {
	f.links[sys] = map[crdt.RecordID]connectors.Key{}
	sys.agent.view(func(tx store.Tx) error {
		link := func(key connectors.Key, deleted bool) error {
			id, ok, err := shadow.ByKey(tx, sys.name, key)
			switch {
			case f.unlinkedPlace == place{sys, key} && ok:
				f.fail("authorization", f.traceFilter(id, sys.recordName(key)), "%s is linked to %s after an unlink", sys.recordName(key), shortID(id))
			case f.unlinkedPlace == place{sys, key}:
				id, ok = f.unlinkedID, true
			case !ok && key == f.sourceKeys[sys]:
				id, ok = f.mergeSource, true
			}
			if err != nil || !ok && deleted {
				return err
			}
			_, created := f.deleted[id]
			if deleted && !created && f.plan.Rare.LostStore {
				return nil // partly published when the store was lost, then deleted: no other site ever had it
			}
			if !ok || !created {
				f.fail("no change dropped", []string{sys.recordName(key)}, "%s was never shared", sys.recordName(key))
			}
			if other, twice := f.links[sys][id]; twice {
				f.fail("no duplicate", f.traceFilter(id, sys.recordName(key)), "%s is linked to both %s and %s",
					shortID(id), sys.recordName(other), sys.recordName(key))
			}
			f.links[sys][id], f.ids[place{sys, key}] = key, id
			return nil
		}
		held, err := waits.ListHolds(tx, sys.name)
		if err != nil {
			return err
		}
		for _, key := range sys.mem.Keys() {
			if slices.ContainsFunc(held, func(h model.Hold) bool { return h.Key == key && f.holdsOnlyCopy(sys, &h) }) {
				continue
			}
			if err := link(key, false); err != nil {
				return err
			}
		}
		for _, p := range f.deletedByUsers(sys) {
			if err := link(p.key, true); err != nil {
				return err
			}
		}
		return nil
	})
}

// deletedByUsers returns the records that users deleted in sys, sorted by key.
func (f *finalState) deletedByUsers(sys *system) []place {
	var out []place
	for p := range f.truth.deleted {
		if p.system == sys {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b place) int { return strings.Compare(string(a.key), string(b.key)) })
	return out
}

// checkHolds fills f.holds, and fails on a hold that the scenario does not justify.
func (f *finalState) checkHolds(sys *system) {
	f.holds[sys] = map[sharedField]model.Hold{}
	sys.agent.view(func(tx store.Tx) error {
		held, err := waits.ListHolds(tx, sys.name)
		if err != nil {
			return err
		}
		deleted := 0
		for _, h := range held {
			f.holds[sys][sharedField{h.Record, h.Field}] = h
			key := f.links[sys][h.Record]
			ok := false
			switch h.Code {
			case "value.unmapped":
				ok = h.Field == "priority"
			case "conflict.ask", "conflict.merge":
				ok = f.plan.Policies.Conflict != "" && (h.Field == "title" || h.Field == "description")
			case "write.duplicate":
				ok = f.holdsOnlyCopy(sys, &h)
			case "counter.ambiguous":
				ok = h.Field == "stock"
			case "brake.sync_loop":
				ok = !sys.echoDetectable(sys.profile.Description) && h.Field == "description"
			case "record.not_found":
				deleted++
				ok = f.truth.deleted[place{sys, key}]
			case "record.missing_elsewhere":
				ok = f.missingElsewhere(&h)
			case "system.invalid":
				ok = !h.Outgoing && (sys.plan.RejectsField || f.isDanglingRef(sys, &h))
			case "ref.unresolved":
				ok = f.isDanglingRef(sys, &h)
			case "ref.overwritten": // only a notice; nothing is blocked
				ok = h.Field == "parent" && !h.Outgoing
			case "record.deleted_here":
				ok = f.truth.deleted[place{sys, key}]
			case "brake.delete_out":
				ok = f.truth.deleted[place{sys, key}] || f.isWithdrawn(sys, h.Record)
			case "brake.restored": // all comments of a record were deleted
				ok = f.isWithdrawn(sys, h.Record)
			case "initial_sync.mismatch":
				ok = f.mismatchPlace == place{sys, key}
			case "record.merged":
				ok = h.Record == f.mergeSource
			case "record.deleted_elsewhere":
				ok = f.deleted[h.Record]
			}
			if !ok {
				f.fail("progress", f.traceFilter(h.Record, sys.recordName(h.Key)), "%s has an unexpected hold on %s %s: %s",
					sys.recordName(key), shortID(h.Record), h.Field, h.Code)
			}
		}
		st, err := core.StatusOf(tx, sys.name)
		if st.Intents > deleted { // a write to a record that has disappeared cannot be confirmed
			f.fail("progress", nil, "%s has %d open intents after the drain", sys, st.Intents)
		}
		return err
	})
}

// checkUnboundFields checks that the field outside the binding has the value that users gave it.
func (f *finalState) checkUnboundFields(sys *system) {
	for _, key := range sys.mem.Keys() {
		rec, _ := sys.mem.Get(key)
		if got := rec.Fields[sys.profile.Unbound].AsText(); got != f.truth.unboundValues[place{sys, key}] {
			f.fail("authorization", []string{sys.recordName(key)}, "%s has %q in the unbound field %s",
				sys.recordName(key), got, sys.profile.Unbound)
		}
	}
}

// checkScalars checks that the scalar fields of a local record match the registers, after mapping
// and normalization.
func (f *finalState) checkScalars(sys *system, id crdt.RecordID) {
	key, linked := f.links[sys][id]
	if f.deleted[id] || f.truth.deleted[place{sys, key}] || id == f.mergeSource || f.unlinkedPlace == (place{sys, key}) {
		return // the record no longer syncs
	}
	if f.isNeverCopied(sys, id) {
		return
	}
	if !linked {
		f.fail("convergence", f.traceFilter(id), "%s has no copy of %s", sys, shortID(id))
	}
	rec, _ := sys.mem.Get(key)
	for _, name := range sys.binding.Fields() {
		if name == "labels" || name == "stock" || name == "parent" {
			continue // see checkLabels, checkStock and checkParents
		}
		if _, held := f.holds[sys][sharedField{id, name}]; held {
			continue
		}
		r := f.registers[crdt.Key{Pact: scenario.PactName, Type: f.config.Pact.Record, Record: id, Field: name}]
		if r == nil && !sys.hasHistory(sys.binding.Locals(name)[0]) {
			continue // may be a default that the system filled in on create
		}
		want := value.Null()
		if r != nil {
			var err error
			if want, err = f.open(r.Op); err != nil {
				f.fail("hub", f.traceFilter(id), "%s: %v", r.Op.Key, err)
			}
		}
		got, problem := sys.binding.Get(name, model.Pick(rec.Fields, sys.binding.Locals(name)))
		if problem == nil && got.Equal(want) || f.isReadBack(sys, name, want, &rec) || isUnassignable(sys, name, want) {
			continue
		}
		f.fail("convergence", f.traceFilter(id), "%s has %s = %s, but the register has %s", sys.recordName(key), name, got, want)
	}
}

// isReadBack reports whether rec contains the result of writing want to the system.
func (f *finalState) isReadBack(sys *system, name crdt.Field, want value.Value, rec *connectors.Record) bool {
	writes, problem := sys.binding.Put(name, want, rec.Fields)
	if problem != nil {
		return false
	}
	for local, v := range writes.All() {
		observed := rec.Fields[local]
		if !equalNormalized(sys, local, observed, sys.normalize(local, v, false)) && !equalNormalized(sys, local, observed, sys.normalize(local, v, true)) {
			return false
		}
	}
	return true
}

// equalNormalized compares two values as an agent does, ignoring white space if the field has a
// declared normalizer.
func equalNormalized(sys *system, local string, a, b value.Value) bool {
	if slices.Contains(sys.mem.Capabilities().Normalizes, local) {
		return strings.TrimSpace(trimLines(a)) == strings.TrimSpace(trimLines(b))
	}
	return a.Equal(b)
}

// trimLines returns the text of v with LF line endings and without trailing white space.
func trimLines(v value.Value) string {
	lines := strings.Split(strings.ReplaceAll(v.AsText(), "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \t")
	}
	return strings.Join(lines, "\n")
}

// allRecords returns all records of sys, including those that users deleted.
func (f *finalState) allRecords(sys *system) []place {
	out := f.deletedByUsers(sys)
	for _, key := range sys.mem.Keys() {
		out = append(out, place{sys, key})
	}
	return out
}

// checkNoLostEdit checks that every edit is current, is kept in a conflict record, or was seen by
// the author of another edit that passes this check. An edit of a deleted record passes only if the
// deleting user saw it or a conflict record keeps it.
func (f *finalState) checkNoLostEdit() {
	accounted := maps.Clone(f.truth.seen)
	maps.Copy(accounted, f.truth.unavoidablyLost)
	for _, sys := range f.systems {
		f.accountDetachedEdits(sys, accounted)
		for at, h := range f.holds[sys] {
			if h.Outgoing && at.field != "" { // the edit is held, and still visible where it was made
				rec, _ := sys.mem.Get(f.links[sys][at.record])
				for _, local := range sys.binding.Locals(at.field) {
					for _, id := range markers(rec.Fields[local]) {
						accounted[id] = true
					}
				}
			}
		}
	}
	for key, r := range f.registers {
		var ids []string
		if key.Field.IsConflict() {
			ids = f.losingMarkers(r)
		} else if v, err := f.open(r.Op); err == nil && !f.deleted[key.Record] {
			ids = markers(v)
		}
		for _, id := range ids {
			accounted[id] = true
		}
	}
	for _, e := range slices.Backward(f.truth.edits) {
		if !accounted[e.marker] {
			f.fail("no lost update", f.traceFilter(f.ids[e.place], e.marker, e.place.system.recordName(e.place.key)),
				"edit %s of %s in %s is not current, was not seen by a later editor, and is in no conflict record", e.marker, e.field, e.place.system.recordName(e.place.key))
		}
		accounted[e.replaced] = true
	}
}

// losingMarkers returns the markers of the losing value in a conflict record.
func (f *finalState) losingMarkers(r *crdt.Register) []string {
	l, err := crdt.DecodeConflict(&r.Op)
	if err != nil {
		f.fail("no lost update", []string{shortID(r.Op.Key.Record)}, "conflict record %s: %v", r.Op.Key, err)
	}
	v, err := f.open(l.Loser)
	if err != nil {
		return nil // the envelope holds no plain value, and so no markers
	}
	return markers(v)
}

// checkWriteCount checks that the number of writes is proportional to the number of user edits,
// which rules out endless echoes.
func (f *finalState) checkWriteCount() {
	// A system that rewrites descriptions without declaring it may cause a sync loop, which the
	// agent stops after this many rounds.
	const loopRounds = 10
	mayLoop := slices.ContainsFunc(f.systems, func(sys *system) bool { return !sys.echoDetectable(sys.profile.Description) })
	written, disruptions := 0, 0
	for _, sys := range f.systems {
		c := sys.mem.Counts()
		for _, fields := range c.Fields {
			for name, n := range fields {
				if mayLoop && name == sys.profile.Description {
					n = max(0, n-loopRounds)
				}
				written += n
			}
		}
		written += c.Kinds[connectors.WriteAddEntry]
		disruptions += sys.failedWrites
	}
	for _, a := range f.agents {
		disruptions += a.crashes
	}
	others := len(f.systems) - 1
	const writesPerChange, writesPerDisruption = 4, 8 // generous bounds, for each other system
	if limit := others * (writesPerChange*f.truth.changes + writesPerDisruption*disruptions); written > limit {
		f.fail("no echo", nil, "%d fields and comments were written for %d edits, %d failed writes and crashes",
			written, f.truth.changes, disruptions)
	}
}

// checkDurability checks that every op acknowledged as applied is current or superseded, even after
// a hub restore.
func (f *finalState) checkDurability() {
	for i := range f.hub.applied {
		op := &f.hub.applied[i]
		if _, _, share := op.Key.Field.ShareOf(); share && f.plan.HubRestore {
			continue // a counter delta is never sent twice and may be held instead; see checkStock
		}
		if r := f.registers[op.Key]; op.Key.Pact == scenario.PactName && (r == nil || r.Op.Stamp < op.Stamp) {
			f.fail("durable after ack", f.traceFilter(op.Key.Record), "%s on %s was acknowledged but is lost", op.ID(), op.Key)
		}
	}
}

// missingElsewhere reports whether the system that a hold names has no copy of the record.
func (f *finalState) missingElsewhere(h *model.Hold) bool {
	site, name, _ := h.Field.AbsenceOf()
	return slices.ContainsFunc(f.systems, func(sys *system) bool {
		key, linked := f.links[sys][h.Record]
		return sys.agent.site() == site && sys.name == name && (!linked || f.truth.deleted[place{sys, key}])
	})
}

// isNeverCopied reports whether a system rightly lacks a record, because a user deleted it at the site that
// shared it.
func (f *finalState) isNeverCopied(sys *system, id crdt.RecordID) bool {
	_, linked := f.links[sys][id]
	life := f.registers[crdt.Key{Pact: scenario.PactName, Type: f.config.Pact.Record, Record: id, Field: crdt.FieldLifecycle}]
	return !linked && life != nil && slices.ContainsFunc(f.systems, func(origin *system) bool {
		return origin.agent.site() == life.Op.Author.Site && f.truth.deleted[place{origin, f.links[origin][id]}]
	})
}
