package sim

import (
	"bytes"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// sequel is what befalls a world after it was checked: things that take away what the
// oracle rests on, that a local key names one record and that a system forgets nothing.
// Each happens amid the world's faults, and has checks of its own.
type sequel string

const (
	sequelRestored sequel = "then a system is restored"
	sequelMoved    sequel = "then a record is moved or made again"
	sequelMerged   sequel = "then two records are merged"
)

// reference is the local field that is the natural key where records move.
const reference = "reference"

// drawSequel draws from chances of its own, for worlds in which no field waits for good.
func drawSequel(seed uint64, p *plan) sequel {
	all := []sequel{sequelRestored, sequelMoved, sequelMerged}
	i := chance(seed, 1<<37).IntN(15)
	if i >= len(all) || p.leap > 0 || p.terms.links || len(p.terms.endings) > 0 || p.worse.cleared ||
		slices.ContainsFunc(p.desks, func(d deskPlan) bool { return d.parks }) {
		return ""
	}
	return all[i]
}

// goOn plays the sequel, with records that every system shows.
func (f *final) goOn() {
	whole := slices.DeleteFunc(slices.Clone(f.records), func(id crdt.RecordID) bool {
		return f.deleted[id] || slices.ContainsFunc(f.desks, func(d *desk) bool { return f.truth.deleted[place{d, f.links[d][id]}] })
	})
	if len(whole) < 2 {
		return
	}
	f.rng.Shuffle(len(whole), func(i, j int) { whole[i], whole[j] = whole[j], whole[i] })
	f.retied = f.plan.sequel == sequelMoved || f.plan.sequel == sequelMerged
	switch d := f.anyDesk(); f.plan.sequel {
	case sequelRestored:
		f.restored(d, whole[0])
	case sequelMoved:
		f.moved(d, whole[0])
	case sequelMerged:
		f.merged(d, whole[0], whole[1])
	}
}

func (w *world) anyDesk() *desk { return w.desks[w.rng.IntN(len(w.desks))] }

// storm brings all faults back for a while, in which people do nothing, and comes to rest.
func (w *world) storm() {
	w.chaos = true
	for _, d := range w.desks {
		d.sys.SetFaults(slices.Concat(d.plan.standing, d.plan.faults)...)
	}
	for range 120 {
		a := w.agents[w.rng.IntN(len(w.agents))]
		if a.session == nil {
			a.connect()
		}
		w.happen(a, actsPercent+w.rng.IntN(100-actsPercent))
	}
	w.chaos = false
	w.heal()
	w.rest()
}

// overnight is a storm a day later, when agents sweep.
func (w *world) overnight() {
	w.pass((24 * time.Hour).Milliseconds())
	w.storm()
	for range w.truth.creates / quietMin { // a round reads one record
		w.rest()
	}
	w.rest()
}

// retitle gives a record a new title in d, and returns it.
func (f *final) retitle(d *desk, id crdt.RecordID) string {
	title := f.truth.mark()
	f.pass(roundMillis)
	f.save(place{d, f.links[d][id]}, map[string]value.Value{d.words.title: value.Text(title)})
	return title
}

// titled checks that all systems but one, which may be nil, show a title.
func (f *final) titled(id crdt.RecordID, title string, but *desk) {
	for _, d := range f.desks {
		if rec, _ := d.sys.Get(f.links[d][id]); d != but && marker(rec.Fields[d.words.title]) != title {
			f.fail("2 no lost update", f.names(id), "%s: %s shows %s, want %s", f.plan.sequel, d.at(rec.Key), rec.Fields[d.words.title], title)
		}
	}
}

// census returns a check that no system has more or fewer records than now.
func (f *final) census(id crdt.RecordID) func() {
	count := func() (out []int) {
		for _, d := range f.desks {
			out = append(out, len(d.sys.Keys()))
		}
		return out
	}
	before := count()
	return func() {
		if now := count(); !slices.Equal(now, before) {
			f.fail("5 no duplicate", f.names(id), "%s: systems have %v records, and had %v", f.plan.sequel, now, before)
		}
	}
}

// restored puts a system back to a backup, which no listing tells. Its old values do not
// travel, and once a person discards them it shows the pact's again.
func (f *final) restored(d *desk, id crdt.RecordID) {
	same, backup := f.census(id), d.sys.Snapshot()
	title := f.retitle(f.anyDesk(), id)
	f.storm()
	f.trace.logf(f.nowMillis, "%s goes back to a backup", d)
	d.sys.Restore(backup)
	// A touch would be a person's edit of the old state: see the limits in agent/DESIGN.md.
	d.plan.faults = slices.DeleteFunc(d.plan.faults, func(m memory.Fault) bool { return m.Kind == memory.Touch })
	f.overnight()
	f.titled(id, title, d)
	d.agent.step(core.BrakeTold{NowMillis: d.agent.clock(), System: d.name, Kind: core.BrakeRestored, Discard: true})
	f.storm()
	f.titled(id, title, nil)
	same()
}

// moved gives a record another local key, at once or a while after the old one is gone. By
// its natural key it stays one record, to which and from which edits travel.
func (f *final) moved(d *desk, id crdt.RecordID) {
	same, old := f.census(id), place{d, f.links[d][id]}
	rec, _ := d.sys.Get(old.key)
	f.remove(old, &rec)
	if f.rng.IntN(2) == 0 {
		f.storm()
	}
	f.links[d][id] = d.sys.Create(jane, rec.Fields, time.Time{})
	f.logf(place{d, f.links[d][id]}, "somebody makes it in the place of %s", d.at(old.key))
	f.storm()
	title := f.retitle(f.anyDesk(), id)
	f.storm()
	f.titled(id, title, nil)
	same()
}

// merged joins two records while somebody edits the follower, and tells them apart again.
func (f *final) merged(d *desk, leader, follower crdt.RecordID) {
	if bytes.Compare(leader[:], follower[:]) > 0 {
		leader, follower = follower, leader
	}
	same, where := f.census(follower), f.anyDesk()
	title := f.retitle(where, follower)
	where.agent.step(core.Hinted{NowMillis: where.agent.clock(), System: where.name, Keys: []connectors.Key{f.links[where][follower]}})
	for where.agent.work() { // the edit is captured, and has not reached the hub
		continue
	}
	d.agent.step(core.Merged{NowMillis: d.agent.clock(), Pact: pactName, One: leader, Two: follower})
	f.storm()
	f.titled(leader, title, nil)
	d.agent.step(core.Merged{NowMillis: d.agent.clock(), Pact: pactName, One: leader, Two: follower, Apart: true})
	f.storm()
	own := f.retitle(f.anyDesk(), follower)
	f.storm()
	f.titled(leader, title, nil)
	f.titled(follower, own, nil)
	same()
}
