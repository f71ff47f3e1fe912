package sim

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// sequel is what befalls a world after it was judged. It happens amid the world's faults
// while people work, tells the truth what it means, and has the whole oracle judge again.
type sequel string

const (
	sequelRestored sequel = "then a system is restored"
	sequelMoved    sequel = "then a record is moved or made again"
	sequelMerged   sequel = "then two records are merged"
	sequelParted   sequel = "then a record is unlinked and linked again"

	sequelRecovered sequel = "then a store is restored or lost"
)

// reference is the local field that is the natural key where records move.
const reference = "reference"

// drawSequel draws from chances of its own, for worlds in which no field waits for good.
func drawSequel(seed uint64, p *plan) sequel {
	all := []sequel{sequelRestored, sequelMoved, sequelMerged}
	i := chance(seed, 1<<37).IntN(15)
	if i >= len(all) || !p.goesOn() {
		return ""
	}
	return all[i]
}

func (p *plan) goesOn() bool {
	return p.leap == 0 && !p.terms.links && len(p.terms.endings) == 0 && !p.worse.cleared &&
		!slices.ContainsFunc(p.desks, func(d deskPlan) bool { return d.parks })
}

// goOn plays the sequel, with records that every system shows.
func (f *final) goOn() {
	whole := slices.DeleteFunc(slices.Clone(f.records), func(id crdt.RecordID) bool {
		return f.deleted[id] || slices.ContainsFunc(f.desks, func(d *desk) bool { return f.truth.deleted[place{d, f.links[d][id]}] })
	})
	if len(whole) == 0 || len(whole) == 1 && f.plan.sequel == sequelMerged {
		return
	}
	f.rng.Shuffle(len(whole), func(i, j int) { whole[i], whole[j] = whole[j], whole[i] })
	f.inSequel, f.focus = true, whole[:min(2, len(whole))]
	switch d := f.anyDesk(); f.plan.sequel {
	case sequelRestored:
		f.restored(d)
	case sequelMoved:
		f.moved(d, whole[0])
	case sequelMerged:
		f.merged(d, whole[0], whole[1])
	case sequelParted:
		f.parted(d, whole[0])
	case sequelRecovered:
		f.recovered(d)
	}
}

func (w *world) anyDesk() *desk { return w.desks[w.rng.IntN(len(w.desks))] }

// gust brings all faults back for a while, in which people work everywhere but in idle,
// which may be nil, and nowhere without a focus. It leaves things under way.
func (f *final) gust(idle *desk) {
	f.chaos = true
	for _, d := range f.desks {
		d.sys.SetFaults(slices.Concat(d.plan.standing, d.plan.faults)...)
	}
	for range 80 {
		a := f.agents[f.rng.IntN(len(f.agents))]
		if a.session == nil {
			a.connect()
		}
		if k := f.rng.IntN(100); k >= actsPercent {
			f.happen(a, k)
		} else if d := f.anyDesk(); d != idle && len(f.focus) > 0 {
			f.work(place{d, f.links[d][f.focus[f.rng.IntN(len(f.focus))]]})
		}
		if f.hint(); f.rng.IntN(40) == 0 {
			f.lull()
		}
	}
	f.chaos = false
}

// storm is a gust that comes to rest.
func (f *final) storm(idle *desk) {
	f.gust(idle)
	f.heal()
	f.rest()
}

// overnight is a storm a day later, when agents sweep.
func (f *final) overnight(idle *desk) {
	f.pass((24 * time.Hour).Milliseconds())
	f.storm(idle)
	for range 1 + f.truth.creates/quietMin { // a round reads one record
		f.rest()
	}
}

// holds reports whether a whole record is held with a code.
func (d *desk) holds(id crdt.RecordID, code string) (held bool) {
	d.agent.view(func(tx store.Tx) error {
		all, err := holds.List(tx, d.name)
		held = slices.ContainsFunc(all, func(h holds.Hold) bool { return h.Record == id && h.Code == code })
		return err
	})
	return held
}

// desired returns a register as an agent knows it; zero if it knows none.
func (a *agent) desired(id crdt.RecordID, field crdt.Field) (r crdt.Register) {
	a.view(func(tx store.Tx) (err error) {
		r, _, err = txn.Desired(tx, crdt.Key{Pact: pactName, Type: a.w.agreed.pact.Record, Record: id, Field: field})
		return err
	})
	return r
}

// moved gives a record another local key: it is moved with its past, or deleted and made
// again with its fields, at once or after a while. By its natural key it stays one record.
func (f *final) moved(d *desk, id crdt.RecordID) {
	f.focus = f.focus[:1]
	f.gust(nil)
	old, now, remade := place{d, f.links[d][id]}, place{desk: d}, f.rng.IntN(2) == 0
	rec, _ := d.sys.Get(old.key)
	var err error
	if remade {
		if err = d.sys.Delete(old.key); f.rng.IntN(2) == 0 {
			f.storm(d)
		}
		now.key = d.sys.Create(jane, rec.Fields, time.Time{})
	} else {
		now.key, err = d.sys.Move(old.key)
	}
	if err != nil {
		f.fail("world", nil, "move: %v", err)
	}
	f.logf(now, "takes the place of %s, made again %v", d.at(old.key), remade)
	f.links[d][id] = now.key
	f.truth.rename(old, now)
	for _, name := range d.texts() {
		d.known[fieldAt{now.key, name}] = d.known[fieldAt{old.key, name}]
	}
	if remade {
		for _, m := range markers(value.Text(fmt.Sprint(rec.Fields))) { // whoever made it entered them
			f.truth.again[saying{d.agent, m}] = true
		}
	}
	f.unread(now)
	f.storm(nil)
	if remade {
		f.restated(now, id, &rec)
	} else if f.plan.worse.noDisk && d == f.desks[0] { // now no key tells which comments were said
		d.agent.loseDisk()
		f.heal()
		f.rest()
	}
	f.storm(nil)
	f.judge()
}

// restated notes the labels that raced with the making of a record at p, which showed rec.
// Over a delete that travelled it states all of them (SEMANTICS rule 10); otherwise one that
// it lacks may have been left out, which takes nothing off.
func (f *final) restated(p place, id crdt.RecordID, rec *connectors.Record) {
	revived := !p.desk.agent.desired(id, crdt.FieldLifecycle).Op.Base.Pred.IsZero()
	for _, t := range f.truth.tags {
		differs := t.in(p.desk, rec) == (len(t.taken) > 0)
		t.raced = slices.Contains(t.taken, p) || revived && differs && (t.place == p || f.ids[t.place] == id)
	}
}

// rename lets all that was done in a record count for its new place.
func (t *truth) rename(old, now place) {
	follow := func(p *place) {
		if *p == old {
			*p = now
		}
	}
	for i := range t.edits {
		follow(&t.edits[i].place)
	}
	for _, c := range t.comments {
		follow(&c.place)
	}
	for _, g := range t.tags {
		follow(&g.place)
		for i := range g.taken {
			follow(&g.taken[i])
		}
	}
	t.left[old], t.private[now], t.moved[now] = true, t.private[old], t.moved[old]
	delete(t.moved, old)
}

// joint is a merge that stands; zero if there is none.
type joint struct {
	joiner           *agent
	leader, follower crdt.RecordID
	parked           map[*desk]connectors.Key // the follower's local records, from which nothing travels
}

// carries reports whether an op is the joiner's that says on the leader what the follower has.
func (w *world) carries(op *crdt.Op) bool {
	return op.Key.Record == w.leader && op.Author.Site == w.joiner.site() && slices.ContainsFunc(w.hub.applied, func(was crdt.Op) bool {
		return was.Key.Record == w.follower && was.Key.Field == op.Key.Field && bytes.Equal(was.Value, op.Value)
	})
}

// merged joins two records while people work in both, and tells them apart again. Then all
// that was done in the follower meanwhile has travelled.
func (f *final) merged(d *desk, leader, follower crdt.RecordID) {
	if bytes.Compare(leader[:], follower[:]) > 0 {
		leader, follower = follower, leader
	}
	f.joint = joint{d.agent, leader, follower, map[*desk]connectors.Key{}}
	for _, at := range f.desks {
		f.parked[at] = f.links[at][follower]
	}
	f.gust(nil)
	f.join(false)
	f.storm(nil)
	f.judge().led()
	f.gust(nil)
	f.join(true)
	f.storm(nil)
	f.joint = joint{}
	f.judge()
}

// join is a person's word on the joint. Refused for a write under way, it is said again at rest.
func (f *final) join(apart bool) {
	a := f.joiner
	for range 2 {
		was := a.desired(f.follower, crdt.FieldMergedInto)
		saw := []crdt.Register{a.desired(f.leader, "title"), a.desired(f.leader, "description")}
		a.step(event.MergeCommand{NowMillis: a.clock(), Pact: pactName, First: f.leader, Second: f.follower, Unmerge: apart})
		for i := range saw {
			op := &saw[i].Op
			if v, err := crdt.OpenPlain(op.Value); err == nil && a.desired(f.follower, op.Key.Field).Op.Stamp > op.Stamp {
				f.truth.seen[marker(v)] = true
			}
		}
		if a.desired(f.follower, crdt.FieldMergedInto).Op.Stamp != was.Op.Stamp {
			return
		}
		f.heal()
		f.rest()
	}
	f.fail("18 progress", f.names(f.follower), "a word on a merge is refused at rest")
}

// led checks that the follower is reported in every system, and has no single value that is
// newer than the leader's.
func (f *final) led() {
	for _, d := range f.desks {
		if !d.holds(f.follower, "record.merged") {
			f.fail("4 no change dropped", f.names(f.follower), "nobody is told that nothing travels from %s", d.at(f.parked[d]))
		}
	}
	for _, field := range f.desks[0].binding.Fields() {
		ours, theirs := f.joiner.desired(f.leader, field).Op, f.joiner.desired(f.follower, field).Op
		if theirs.Stamp > ours.Stamp && !bytes.Equal(theirs.Value, ours.Value) {
			f.fail("2 no lost update", f.names(f.follower, short(f.leader)), "%s of %s was not carried over", field, short(f.follower))
		}
	}
}
