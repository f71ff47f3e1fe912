package sim

import (
	"bytes"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// parting is an unlink by hand; zero if there is none.
type parting struct {
	apart    place // while it stands
	unlinked crdt.RecordID
	asked    place // was linked again with on_initial_sync: hold
}

// drawParting draws, last and from chances of its own, among the worlds that have no other sequel.
func (p *plan) drawParting(seed uint64) {
	n := chance(seed, 1<<47).IntN(7)
	if p.sequel == "" && !p.persons && p.goesOn() && (n == 0 || n < 4 && p.forgets()) {
		p.sequel = sequelParted
	}
}

func (p *plan) forgets() bool { return p.worse.noDisk || p.worse.oldDisk }

// parted unlinks a record in one system while changes from elsewhere are on their way, and
// links it again after people have worked at both ends.
func (f *final) parted(d *desk, id crdt.RecordID) {
	if f.plan.forgets() {
		d = f.desks[0]
	}
	p := place{d, f.links[d][id]}
	f.focus = f.focus[:1]
	forget := f.forgetter(d.agent)
	f.gust(d)
	doubted := f.tie(p, id, true)
	f.apart, f.unlinked = p, id
	before, edits := f.truth.clone(), len(f.truth.edits)
	f.storm(nil)
	forgot := forget()
	f.storm(nil)
	if doubted { // which movements made here the pact has, nobody knew
		before.moved[p] = f.truth.moved[p] + f.atRest().stock(id) - f.movedIn(id)
	}
	at := f.judgeApart(before, f.truth.edits[edits:])
	forget = f.forgetter(d.agent)
	if forgot { // and nothing of the record was read since
		f.unread(p)
	}
	f.meet(at, before)
	f.storm(nil)
	forget()
	f.storm(nil)
	f.judge()
}

// forgetter returns what may befall an agent later, once the hub has heard all, and reports
// whether it did: in worlds that have such a disaster it loses its disk, or gets the one of now.
func (f *final) forgetter(a *agent) func() bool {
	switch {
	case !f.plan.forgets() || f.rng.IntN(3) == 0:
		return func() bool { return false }
	case f.plan.worse.noDisk:
		return func() bool { a.loseDisk(); return true }
	}
	copied := a.store.(*store.Memory).Clone()
	return func() bool { a.goBack(copied); return true }
}

// tie is a person's word on a record and its local one. Refused for a write under way, it is
// said again at rest. doubted says that the number was held there until then.
func (f *final) tie(p place, id crdt.RecordID, apart bool) (doubted bool) {
	d := p.desk
	for range 2 {
		doubted = d.holds(id, "counter.ambiguous")
		d.agent.step(event.LinkCommand{NowMillis: d.agent.clock(), System: d.name, Record: id, Key: p.key, Unlink: apart})
		linked := false
		d.agent.view(func(tx store.Tx) (err error) { _, linked, err = shadow.ByKey(tx, d.name, p.key); return err })
		if linked != apart {
			f.logf(p, "somebody says: apart from %s %v", short(id), apart)
			return doubted
		}
		f.heal()
		f.rest()
	}
	f.fail("18 progress", f.names(id), "a word on a tie is refused at rest")
	return false
}

// judgeApart judges by a truth in which nothing that was done in the unlinked record is for
// others. before is the truth at the unlink, edits are all since.
func (f *final) judgeApart(before *truth, edits []edit) *final {
	p, whole := f.apart, f.truth
	for _, e := range edits {
		if e.place == p && slices.ContainsFunc(f.hub.applied, func(op crdt.Op) bool { return bytes.Contains(op.Value, []byte(e.id)) }) {
			f.fail("14 privacy", f.names(f.unlinked, e.id), "edit %s of %s was said, and that was unlinked", e.id, p.desk.at(p.key))
		}
	}
	t := *whole
	t.moved, t.tags, t.comments = maps.Clone(whole.moved), nil, nil
	t.moved[p] = before.moved[p]
	for i, g := range whole.tags {
		shared := *g
		switch {
		case i >= len(before.tags) && g.place == p:
			shared.taken = []place{p} // it is nowhere else
		case i >= len(before.tags) || !slices.Contains(before.tags[i].taken, p):
			shared.taken = slices.DeleteFunc(slices.Clone(g.taken), func(at place) bool { return at == p })
		}
		t.tags = append(t.tags, &shared)
	}
	for i, c := range whole.comments {
		shared := *c
		if c.place == p {
			if shared.abroad, shared.unread = "", false; i < len(before.comments) {
				shared.abroad, shared.unread = before.comments[i].abroad, before.comments[i].unread
			}
		}
		t.comments = append(t.comments, &shared)
	}
	f.truth = &t
	defer func() { f.truth = whole }()
	return f.judge()
}

// meet links the unlinked record again, and lets the two meet under all faults while people wait.
// at is how things stand, before the truth at the unlink.
func (f *final) meet(at *final, before *truth) {
	p, id, d := f.apart, f.unlinked, f.apart.desk
	sys := d.agent.cfg.Systems[d.name]
	sys.OnInitialSync = []model.InitialSyncPolicy{model.InitialSyncNewest, model.InitialSyncLocal, model.InitialSyncPact, model.InitialSyncHold}[f.rng.IntN(4)]
	d.agent.cfg.Systems[d.name] = sys
	f.logf(p, "is to meet by %s", sys.OnInitialSync)
	rec, _ := d.sys.Get(p.key)
	if f.parting = (parting{}); sys.OnInitialSync == model.InitialSyncHold {
		f.asked = p
	}
	at.numbersMeet(p, rec.Fields[d.words.stock], before.moved[p], sys.OnInitialSync)
	at.labelsMeet(p, &rec, sys.OnInitialSync)
	for _, name := range d.texts() {
		f.truth.again[saying{d.agent, marker(rec.Fields[name])}] = sys.OnInitialSync != model.InitialSyncPact
	}
	f.tie(p, id, false)
	focus := f.focus
	f.focus = nil
	f.storm(nil)
	f.focus = focus
	at.textsMet(f.atRest(), p, &rec, sys.OnInitialSync)
}

// textsMet checks which texts stand now that rec has met the pact f. Whoever linked the two has seen the others.
func (f *final) textsMet(now *final, p place, rec *connectors.Record, policy model.InitialSyncPolicy) {
	id := f.ids[p]
	for _, field := range []crdt.Field{"title", "description"} {
		local := rec.Fields[p.desk.binding.Locals(field)[0]]
		ours, theirs, got := marker(local), marker(f.value(id, field)), marker(now.value(id, field))
		want := theirs
		switch {
		case local.IsNull():
		case policy == model.InitialSyncLocal, theirs == "" && policy == model.InitialSyncHold, got == ours && (policy == model.InitialSyncNewest || theirs == ""):
			want = ours
		case policy == model.InitialSyncHold:
			ours = "" // held, or the same
		}
		if got != want {
			f.fail("2 no lost update", f.names(id), "%s %q and the pact's %q met by %s, and %q stands", field, ours, theirs, policy, got)
		}
		for _, m := range []string{ours, theirs} {
			f.truth.seen[m] = f.truth.seen[m] || m != got
		}
	}
}

// numbersMeet tells the truth what becomes of the movements at p, of which the pact has shared.
// Where a person is asked, all of them still count.
func (f *final) numbersMeet(p place, shown value.Value, shared int64, policy model.InitialSyncPolicy) {
	moved := f.truth.moved
	more := shown.AsInt() - (f.movedIn(f.ids[p]) - moved[p] + shared)
	switch {
	case more == 0 || shown.IsNull() || policy == model.InitialSyncPact:
		moved[p] = shared
	case policy == model.InitialSyncLocal: // a stocktake
		moved[p] = shared + more
	}
}

// labelsMeet tells the truth what becomes of the labels in which rec and the pact f differ.
func (f *final) labelsMeet(p place, rec *connectors.Record, policy model.InitialSyncPolicy) {
	id, d := f.ids[p], p.desk
	tags := slices.DeleteFunc(slices.Clone(f.truth.tags), func(t *tag) bool { return f.ids[t.place] != id })
	both := rec.Fields[d.words.labels].Len() > 0 && slices.ContainsFunc(tags, func(t *tag) bool { return f.labelled(id, t) })
	for _, t := range tags {
		here, there := t.in(d, rec), f.labelled(id, t)
		stays := len(t.taken) == 0 // united, but for what somebody took off
		switch {
		case here == there:
			continue
		case both && policy == model.InitialSyncLocal:
			stays = here
		case both && policy == model.InitialSyncHold:
			stays, t.raced = there, true // held, until one of the sets is empty
		case policy == model.InitialSyncPact && (both || there), there && !d.remembers(d.words.labels):
			stays = there
		}
		if t.taken, f.truth.again[saying{d.agent, t.id}] = nil, here; !stays {
			t.taken = []place{p}
		}
	}
}

// disputed reports whether a person is asked about a label, since two sets met that differ in it.
func (f *final) disputed(id crdt.RecordID, t *tag) bool {
	return slices.ContainsFunc([]string{"", " ", "Label ", "label "}, func(before string) bool {
		return f.holds[f.asked.desk][heldAt{id, crdt.ElementField(pactName, "labels", before+t.id)}].Code == "initial_sync.mismatch"
	})
}

// value returns what the pact has in a register; null if that was never written.
func (f *final) value(id crdt.RecordID, field crdt.Field) (v value.Value) {
	if r := f.registers[crdt.Key{Pact: pactName, Type: f.agreed.pact.Record, Record: id, Field: field}]; r != nil {
		v, _ = crdt.OpenPlain(r.Op.Value) // shows reports one that cannot be read
	}
	return v
}

// stock returns the pact's sum of a record.
func (f *final) stock(id crdt.RecordID) int64 {
	c := crdt.Counter{Shares: map[crdt.Author]int64{}}
	c.Baseline, _ = crdt.DecodeBaseline(f.value(id, crdt.BaselineField("stock"))) // zero if nobody counted
	for key := range f.registers {
		if _, whose, share := key.Field.ShareOf(); share && key.Record == id {
			c.Shares[whose] = f.value(id, key.Field).AsInt()
		}
	}
	total, _ := c.Total() // people move little
	return total
}

// movedIn returns what all movements make of a record's stock.
func (f *final) movedIn(id crdt.RecordID) int64 {
	sum := int64(stockFirst)
	for _, d := range f.desks {
		sum += f.truth.moved[place{d, f.links[d][id]}]
	}
	return sum
}
