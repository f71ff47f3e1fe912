package sim

import (
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// final is how things stand at rest.
type final struct {
	*world
	registers map[crdt.Key]*crdt.Register
	records   []crdt.RecordID // in order of their birth
	deleted   map[crdt.RecordID]bool
	links     map[*desk]map[crdt.RecordID]connectors.Key // shown and deleted ones
	ids       map[place]crdt.RecordID
	focus     []crdt.RecordID // where people work in a sequel
	holds     map[*desk]map[heldAt]holds.Hold
}

type heldAt struct {
	record crdt.RecordID
	field  crdt.Field
}

// atRest reads the registers of the hub.
func (w *world) atRest() *final {
	f := &final{
		world: w, registers: map[crdt.Key]*crdt.Register{}, deleted: map[crdt.RecordID]bool{},
		links: map[*desk]map[crdt.RecordID]connectors.Key{}, ids: map[place]crdt.RecordID{}, holds: map[*desk]map[heldAt]holds.Hold{},
	}
	stored := w.hub.machine.Image().Registers
	if w.second != nil {
		w.second.check(stored)
	}
	for _, s := range stored {
		r := &s.Register
		if r.Op.Key.Pact != pactName {
			continue
		}
		f.registers[r.Op.Key] = r
		if r.Op.Key.Type == w.agreed.pact.Record && r.Op.Key.Field == crdt.FieldLifecycle {
			f.records = append(f.records, r.Op.Key.Record)
			l, err := crdt.DecodeLifecycle(r.Op.Value)
			if err != nil {
				w.fail("hub", nil, "life of %s: %v", r.Op.Key, err)
			}
			f.deleted[r.Op.Key.Record] = l.Deleted
		}
	}
	return f
}

// judge asks whether the invariants hold at rest.
func (w *world) judge() *final {
	w.hub.recompute()
	f := w.atRest()
	for _, a := range w.agents {
		f.memory(a)
	}
	for _, d := range w.desks {
		f.linked(d)
	}
	for _, d := range w.desks {
		f.held(d)
		f.unmoved(d)
	}
	if len(f.records) > f.truth.creates {
		f.fail("5 no duplicate", nil, "people made %d records, the pact has %d", f.truth.creates, len(f.records))
	}
	for _, id := range f.records {
		for _, d := range w.desks {
			f.shows(d, id)
		}
	}
	f.spoken()
	f.spared()
	f.kept()
	f.tagged()
	f.counted()
	f.belongs()
	f.bounded()
	f.durable()
	w.sweep()
	return f
}

// names is what to look for in the trace to learn about a record.
func (f *final) names(id crdt.RecordID, more ...string) []string {
	names := append(more, short(id))
	for _, d := range f.desks {
		if key, ok := f.links[d][id]; ok {
			names = append(names, d.at(key))
		}
	}
	return names
}

func short(id crdt.RecordID) string { return hex.EncodeToString(id[:4]) }

// memory checks that an agent's registers are the hub's, and that nothing waits.
func (f *final) memory(a *agent) {
	a.view(func(tx store.Tx) error {
		all, err := outbox.List(tx, pactName)
		if err != nil || len(all) > 0 {
			f.fail("18 progress", nil, "%s: outbox has %d ops at rest (%v)", a.site(), len(all), err)
		}
		n := 0
		err = inbox.Scan(tx, pactName, nil, func(_ []byte, r crdt.Register) error {
			n++
			if want := f.registers[r.Op.Key]; want == nil || want.Digest != r.Digest {
				f.fail("1 convergence", []string{short(r.Op.Key.Record)}, "%s holds another version of %s than the hub: %s",
					a.site(), r.Op.Key, r.Op.ID())
			}
			return nil
		})
		if n != len(f.registers) {
			f.fail("1 convergence", nil, "%s holds %d registers, the hub %d", a.site(), n, len(f.registers))
		}
		return err
	})
}

// linked checks that every record of a system is one record of the pact.
func (f *final) linked(d *desk) {
	f.links[d] = map[crdt.RecordID]connectors.Key{}
	d.agent.view(func(tx store.Tx) error {
		link := func(key connectors.Key, gone bool) error {
			id, ok, err := shadow.ByKey(tx, d.name, key)
			switch {
			case f.apart == place{d, key} && ok:
				f.fail("13 authorisation", f.names(id, d.at(key)), "%s is tied to %s, and was unlinked", d.at(key), short(id))
			case f.apart == place{d, key}:
				id, ok = f.unlinked, true
			case !ok && key == f.parked[d]:
				id, ok = f.follower, true
			}
			if err != nil || !ok && gone {
				return err
			}
			_, born := f.deleted[id]
			if gone && !born && f.plan.worse.noDisk {
				return nil // half said when the disk was lost, and deleted: nobody else ever had it
			}
			if !ok || !born {
				f.fail("4 no change dropped", []string{d.at(key)}, "%s is in no pact", d.at(key))
			}
			if other, twice := f.links[d][id]; twice {
				f.fail("5 no duplicate", f.names(id, d.at(key)), "%s is both %s and %s", short(id), d.at(other), d.at(key))
			}
			f.links[d][id], f.ids[place{d, key}] = key, id
			return nil
		}
		held, err := holds.List(tx, d.name)
		if err != nil {
			return err
		}
		for _, key := range d.sys.Keys() {
			if slices.ContainsFunc(held, func(h holds.Hold) bool { return h.Key == key && f.holdsOnlyCopy(d, &h) }) {
				continue
			}
			if err := link(key, false); err != nil {
				return err
			}
		}
		for _, p := range f.gone(d) {
			if err := link(p.key, true); err != nil {
				return err
			}
		}
		return nil
	})
}

// gone lists the records of d that somebody deleted there, in order.
func (f *final) gone(d *desk) []place {
	var out []place
	for p := range f.truth.deleted {
		if p.desk == d {
			out = append(out, p)
		}
	}
	slices.SortFunc(out, func(a, b place) int { return strings.Compare(string(a.key), string(b.key)) })
	return out
}

// held reads a system's holds, and reports those that nothing explains.
func (f *final) held(d *desk) {
	f.holds[d] = map[heldAt]holds.Hold{}
	d.agent.view(func(tx store.Tx) error {
		held, err := holds.List(tx, d.name)
		if err != nil {
			return err
		}
		gone := 0
		for _, h := range held {
			f.holds[d][heldAt{h.Record, h.Field}] = h
			key := f.links[d][h.Record]
			ok := false
			switch h.Code {
			case "value.unmapped":
				ok = h.Field == "priority"
			case "conflict.ask", "conflict.merge":
				ok = f.plan.terms.policy != "" && (h.Field == "title" || h.Field == "description")
			case "write.duplicate":
				ok = f.holdsOnlyCopy(d, &h)
			case "counter.ambiguous":
				ok = h.Field == "stock"
			case "brake.sync_loop":
				ok = !d.declared(d.words.description) && h.Field == "description"
			case "record.not_found":
				gone++
				ok = f.truth.deleted[place{d, key}]
			case "record.missing_elsewhere":
				ok = f.missingElsewhere(&h)
			case "system.invalid":
				ok = !h.Outgoing && (d.plan.parks || f.unassignable(d, &h) || f.loose(d, &h))
			case "ref.unresolved":
				ok = f.loose(d, &h)
			case "ref.overwritten": // told to a person, and nothing waits
				ok = h.Field == "parent" && !h.Outgoing
			case "record.deleted_here":
				ok = f.truth.deleted[place{d, key}]
			case "brake.delete_out":
				ok = f.truth.deleted[place{d, key}] || f.takenBack(d, h.Record)
			case "brake.restored": // all comments of a record were deleted
				ok = f.takenBack(d, h.Record)
			case "initial_sync.mismatch":
				ok = f.asked == place{d, key}
			case "record.merged":
				ok = h.Record == f.follower
			case "record.deleted_elsewhere":
				ok = f.deleted[h.Record]
			}
			if !ok {
				f.fail("18 progress", f.names(h.Record, d.at(h.Key)), "%s holds %s %s at rest: %s", d.at(key), short(h.Record), h.Field, h.Code)
			}
		}
		st, err := core.StatusOf(tx, d.name)
		if st.Intents > gone { // what is not shown any more cannot be settled
			f.fail("18 progress", nil, "%s has %d open writes at rest", d, st.Intents)
		}
		return err
	})
}

// unmoved checks that what is bound to nothing stayed as people left it.
func (f *final) unmoved(d *desk) {
	for _, key := range d.sys.Keys() {
		rec, _ := d.sys.Get(key)
		if got := rec.Fields[d.words.private].AsText(); got != f.truth.private[place{d, key}] {
			f.fail("13 authorisation", []string{d.at(key)}, "%s shows %q in %s, which is bound to nothing", d.at(key), got, d.words.private)
		}
	}
}

// shows checks that a system shows the registers of a record through its
// binding, as its habits leave them.
func (f *final) shows(d *desk, id crdt.RecordID) {
	key, linked := f.links[d][id]
	if f.deleted[id] || f.truth.deleted[place{d, key}] || id == f.follower || f.apart == (place{d, key}) {
		return // nothing is created, and what stays is held
	}
	if !linked {
		f.fail("1 convergence", f.names(id), "%s does not show %s", d, short(id))
	}
	rec, _ := d.sys.Get(key)
	for _, name := range d.binding.Fields() {
		if name == "labels" || name == "stock" || name == "parent" {
			continue // see tagged, counted and belongs
		}
		if _, held := f.holds[d][heldAt{id, name}]; held {
			continue
		}
		r := f.registers[crdt.Key{Pact: pactName, Type: f.agreed.pact.Record, Record: id, Field: name}]
		if r == nil && !d.remembers(d.binding.Locals(name)[0]) {
			continue // may be a default that the system filled in when it created the record
		}
		want := value.Null()
		if r != nil {
			var err error
			if want, err = crdt.OpenPlain(r.Op.Value); err != nil {
				f.fail("hub", f.names(id), "%s: %v", r.Op.Key, err)
			}
		}
		got, problem := d.binding.Get(name, rec.Fields)
		if problem == nil && got.Equal(want) || f.image(d, name, want, &rec) {
			continue
		}
		f.fail("1 convergence", f.names(id), "%s shows %s = %s, the register is %s", d.at(key), name, got, want)
	}
}

// image reports whether what is shown is what a system makes of want.
func (f *final) image(d *desk, name crdt.Field, want value.Value, rec *connectors.Record) bool {
	writes, problem := d.binding.Put(name, want, rec.Fields)
	if problem != nil {
		return false
	}
	for local, v := range writes {
		shown := rec.Fields[local]
		if !same(d, local, shown, d.normal(local, v, false)) && !same(d, local, shown, d.normal(local, v, true)) {
			return false
		}
	}
	return true
}

// same compares as an agent does that was told of a normaliser.
func same(d *desk, local string, a, b value.Value) bool {
	if slices.Contains(d.sys.Capabilities().Normalizes, local) {
		return strings.TrimSpace(flat(a)) == strings.TrimSpace(flat(b))
	}
	return a.Equal(b)
}

// flat is a text with plain line ends and without space before them.
func flat(v value.Value) string {
	lines := strings.Split(strings.ReplaceAll(v.AsText(), "\r\n", "\n"), "\n")
	for i := range lines {
		lines[i] = strings.TrimRight(lines[i], " \t")
	}
	return strings.Join(lines, "\n")
}

// everywhere lists all records of d, deleted ones too.
func (f *final) everywhere(d *desk) []place {
	out := f.gone(d)
	for _, key := range d.sys.Keys() {
		out = append(out, place{d, key})
	}
	return out
}

// kept asks of every edit whether it is current, was seen by somebody whose own
// edit is kept, or stands in a conflict record. What lies in a deleted record is
// kept only if the delete had seen it, or by a conflict record.
func (f *final) kept() {
	fine := maps.Clone(f.truth.seen)
	maps.Copy(fine, f.truth.excused)
	for _, d := range f.desks {
		f.alone(d, fine)
		for at, h := range f.holds[d] {
			if h.Outgoing && at.field != "" { // reported, and shown where it was made
				rec, _ := d.sys.Get(f.links[d][at.record])
				for _, local := range d.binding.Locals(at.field) {
					for _, id := range markers(rec.Fields[local]) {
						fine[id] = true
					}
				}
			}
		}
	}
	for key, r := range f.registers {
		var ids []string
		if key.Field.IsConflict() {
			ids = f.lost(r)
		} else if v, err := crdt.OpenPlain(r.Op.Value); err == nil && !f.deleted[key.Record] {
			ids = markers(v)
		}
		for _, id := range ids {
			fine[id] = true
		}
	}
	for _, e := range slices.Backward(f.truth.edits) {
		if !fine[e.id] {
			f.fail("2 no lost update", f.names(f.ids[e.place], e.id, e.place.desk.at(e.place.key)),
				"edit %s of %s in %s is neither current nor seen nor recorded", e.id, e.field, e.place.desk.at(e.place.key))
		}
		fine[e.saw] = true
	}
}

// lost returns the markers that a conflict record keeps.
func (f *final) lost(r *crdt.Register) []string {
	l, err := crdt.DecodeConflict(&r.Op)
	if err != nil {
		f.fail("2 no lost update", []string{short(r.Op.Key.Record)}, "conflict record %s: %v", r.Op.Key, err)
	}
	v, err := crdt.OpenPlain(l.Loser.Value)
	if err != nil {
		return nil // a link: no edit
	}
	return markers(v)
}

// bounded checks that nobody wrote without end: see DESIGN.md invariant 8.
func (f *final) bounded() {
	// A system that rewrites descriptions without declaring it may cause a sync loop, which the
	// agent stops in this round.
	const loopRounds = 10
	mayLoop := slices.ContainsFunc(f.desks, func(d *desk) bool { return !d.declared(d.words.description) })
	landed, excuse := 0, 0
	for _, d := range f.desks {
		c := d.sys.Counts()
		for _, fields := range c.Fields {
			for name, n := range fields {
				if mayLoop && name == d.words.description {
					n = max(0, n-loopRounds)
				}
				landed += n
			}
		}
		landed += c.Kinds[connectors.WriteAddEntry]
		excuse += d.doubts
	}
	for _, a := range f.agents {
		excuse += a.crashes
	}
	others := len(f.desks) - 1
	if limit := others * (4*f.truth.acts + 8*excuse); landed > limit {
		f.fail("8 no echo", nil, "%d fields and comments were written for %d edits, %d doubts and crashes", landed, f.truth.acts, excuse)
	}
}

// durable checks that every op which the hub answered as applied stands, or lies under a
// newer one, whatever the hub lost since.
func (f *final) durable() {
	for i := range f.hub.applied {
		op := &f.hub.applied[i]
		if _, _, share := op.Key.Field.ShareOf(); share && f.plan.restore {
			continue // a movement is never said twice, and may be held for that: see counted
		}
		if r := f.registers[op.Key]; op.Key.Pact == pactName && (r == nil || r.Op.Stamp < op.Stamp) {
			f.fail("3 durable after ack", f.names(op.Key.Record), "%s on %s was applied, and is gone", op.ID(), op.Key)
		}
	}
}

// missingElsewhere reports whether the system that a hold names has no copy of the record.
func (f *final) missingElsewhere(h *holds.Hold) bool {
	site, system, _ := h.Field.AbsenceOf()
	return slices.ContainsFunc(f.desks, func(d *desk) bool {
		key, linked := f.links[d][h.Record]
		return d.agent.site() == site && d.name == system && (!linked || f.truth.deleted[place{d, key}])
	})
}
