package sim

import (
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/holds"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt"
)

// ambiguousWait is the agents' wait before a retry in worlds with late writes.
const ambiguousWait = 12 * time.Second

// drawLateWrites makes the writes of one world in four time out and take effect later: some
// during the agent's wait and some after its retry. A duplicate that stays breaks
// invariant 5 or 6, and an overwritten edit invariant 1 or 2.
//
// It leaves out the cases in which the agent can only open a hold, which the tests of
// agent/core cover: a lost or restored store, creates without a correlation key, and
// unconditional updates without a history.
func (p *plan) drawLateWrites(seed uint64) {
	if chance(seed, 1<<50).IntN(4) != 0 || p.worse.noDisk || p.worse.oldDisk || p.sequel == sequelRecovered {
		return
	}
	p.lateWrites = true
	for i := range p.desks {
		d := &p.desks[i]
		calls := []memory.Call{memory.CallAddEntry}
		if d.caps.Correlation && p.sequel != sequelMoved { // with a natural key, a twin of the same time is held as key.duplicate
			calls = append(calls, memory.CallCreate)
		}
		if d.caps.History && d.caps.HistoryFields == nil {
			calls = append(calls, memory.CallUpdate)
		}
		for _, delay := range []time.Duration{ambiguousWait - 4*time.Second, 3 * ambiguousWait} {
			d.faults = append(d.faults, memory.Fault{Kind: memory.Late, Share: 0.15, Calls: calls, Duration: delay})
		}
	}
}

func (p *plan) ambiguousWait() time.Duration {
	if p.lateWrites {
		return ambiguousWait
	}
	return 0
}

// workable returns the records that people work on. They leave out those that the agent has
// created twice, until it has deleted one: work on a duplicate ends in a hold.
func (d *desk) workable() []connectors.Key {
	keys := d.sys.Keys()
	if !d.w.plan.lateWrites {
		return keys
	}
	correlation, copies := map[connectors.Key]string{}, map[string]int{}
	for _, key := range keys {
		rec, _ := d.sys.Get(key)
		correlation[key] = rec.Correlation
		copies[rec.Correlation]++
	}
	for p := range d.w.truth.deleted {
		if rec, _ := d.sys.Get(p.key); p.desk == d {
			copies[rec.Correlation]++
		}
	}
	return slices.DeleteFunc(keys, func(key connectors.Key) bool { return correlation[key] != "" && copies[correlation[key]] > 1 })
}

// writesPending reports whether a late write has yet to take effect.
func (w *world) writesPending() bool {
	return slices.ContainsFunc(w.desks, func(d *desk) bool { return d.sys.LateWrites() > 0 })
}

// isLateDuplicate reports whether a deleted record is a second copy that a late create made:
// it was never linked, nobody edited it, and the record that it repeats is linked.
func (f *final) isLateDuplicate(d *desk, rec *connectors.Record) bool {
	id, err := crdt.ParseRecordID(rec.Correlation)
	if err != nil || !f.plan.lateWrites {
		return false
	}
	edited := slices.ContainsFunc(f.truth.edits, func(e edit) bool { return e.place == place{d, rec.Key} })
	linked := !f.standsFor(d, f.links[d][id]).IsZero() || id == f.follower || id == f.unlinked // or was, until a sequel
	return !edited && f.standsFor(d, rec.Key).IsZero() && linked
}

// holdsOnlyCopy reports whether h holds the result of a late create whose other copy a user
// deleted. The agent must neither export nor delete it: the user may have meant to keep it.
func (f *final) holdsOnlyCopy(d *desk, h *holds.Hold) bool {
	held, _ := d.sys.Get(h.Key)
	return h.Code == "write.duplicate" && held.Correlation != "" && slices.ContainsFunc(f.gone(d), func(p place) bool {
		other, _ := d.sys.Get(p.key)
		return p.key != h.Key && other.Correlation == held.Correlation
	})
}
