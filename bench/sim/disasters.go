package sim

import (
	"context"
	"math/rand/v2"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/connectors/memory"
	"github.com/entente-sync/entente/crdt/value"
)

// disasters are what happens seldom, and all at once. They are drawn from chances of
// their own, so that a world without them is what it was.
type disasters struct {
	oneWay  bool // for a time, messages between an agent and the hub pass one way only
	oldDisk bool // the first agent's disk is replaced by an older copy of itself
	cleared bool // somebody deletes nearly all of the first system
	second  bool // another pact lives on the hub
	noDisk  bool // the first agent's disk is lost; its recovery key is not
	hints   bool // webhooks tell of changes, or not, twice, late and in any order
}

// clearedLimit is the brake on deletes where somebody clears a system.
const clearedLimit = 2

// disasters draws them, and what goes wrong with schemas for a time, for worlds that
// have no terms of their own.
func (p *plan) disasters(rng *rand.Rand) {
	if len(p.terms.endings) > 0 {
		return
	}
	one := func(n int) bool { return rng.IntN(n) == 0 }
	p.worse = disasters{oneWay: one(6), oldDisk: one(6) && p.certain(), cleared: one(10), second: one(6) && !p.restore}
	for i := range p.desks {
		d := &p.desks[i]
		words := vocabularies()[d.vocabulary]
		if one(10) {
			d.faults = append(d.faults, memory.Fault{
				Kind: memory.Refuse, Calls: []memory.Call{memory.CallUpdate}, Field: words.status, Value: words.statuses[1+rng.IntN(2)],
			})
			d.parks, d.words = true, append(d.words, "a status is gone")
		}
		if one(10) {
			d.renamed, d.parks, d.words = words.due, true, append(d.words, words.due+" is renamed")
		}
	}
}

// losses draws, from chances of their own, lost webhooks and a lost disk. That one befalls
// an agent whose system is given all that certain asks for.
func (p *plan) losses(rng *rand.Rand) {
	p.worse.hints = rng.IntN(8) == 0
	if rng.IntN(8) > 0 || len(p.terms.endings) > 0 || p.worse.oldDisk {
		return
	}
	d, was := &p.desks[0], p.desks[0]
	d.caps, d.commentKeys, d.standing, d.lossy = memory.All(), true, nil, nil
	d.caps.MaxStaleness, d.caps.Deltas = staleMax, was.caps.Deltas
	d.words = append(d.words, "but able to do all, and without habits")
	if p.worse.noDisk = p.certain(); !p.worse.noDisk {
		*d = was
	}
}

// loseDisk starts an agent with nothing but its recovery key.
func (a *agent) loseDisk() {
	a.w.trace.logf(a.w.nowMillis, "%s loses its disk", a.site())
	a.view(func(tx store.Tx) (err error) { a.recovery, _, err = txn.RecoveryKey(tx); return err })
	a.replaceDisk(store.NewMemory())
}

// goBack starts an agent on an older copy of its store.
func (a *agent) goBack(to *store.Memory) {
	a.w.trace.logf(a.w.nowMillis, "%s goes back to an older disk", a.site())
	a.replaceDisk(to)
}

// replaceDisk starts an agent on another store.
func (a *agent) replaceDisk(with *store.Memory) {
	a.crashes++
	a.forgotten()
	a.store = with
	a.open()
}

// certain reports whether the first agent can always tell what became of a write:
// of an older disk only such an agent can make up for everything.
func (p *plan) certain() bool {
	d := &p.desks[0]
	return !p.shared && !p.restore && !p.runaway && p.leap == 0 && len(d.lossy) == 0 && len(d.standing) == 0 &&
		d.caps.History && d.caps.HistoryFields == nil && d.caps.Correlation && d.caps.Conditional && d.caps.WriteRevision && d.commentKeys
}

// strike lets what the plan has of disasters happen at action i.
func (w *world) strike(i int) {
	worse, at := w.plan.worse, func(part int) bool { return i == part*w.plan.actions/8 }
	first := w.agents[0]
	switch {
	case worse.oneWay && at(2):
		a := w.agents[w.rng.IntN(len(w.agents))]
		a.deaf, a.mute = w.rng.IntN(2) == 0, false
		a.mute = !a.deaf
		w.trace.logf(w.nowMillis, "%s is cut off one way: deaf %v, mute %v", a.site(), a.deaf, a.mute)
	case worse.oneWay && at(4):
		w.hear()
	case worse.oldDisk && at(3):
		w.lull() // what is under way in a copy is a doubt of its own kind, see agent/DESIGN.md
		first.copied = first.store.(*store.Memory).Clone()
	case worse.oldDisk && at(5) && first.copied != nil:
		first.goBack(first.copied)
	case worse.noDisk && at(5):
		first.loseDisk()
	case worse.cleared && at(6):
		w.clear(first.desks[0])
	}
	w.hint()
	if w.second != nil && i%16 == 0 {
		w.second.write()
	}
}

// hear ends one-way connections; what they held is lost with them.
func (w *world) hear() {
	for _, a := range w.agents {
		if a.deaf || a.mute {
			a.deaf, a.mute = false, false
			a.hangUp()
		}
	}
}

// lookAgain has every record of a system whose schema is whole again read, as a
// resync does: what was not shown is no change that a listing tells.
func (w *world) lookAgain() {
	for _, d := range w.desks {
		if d.plan.renamed != "" {
			d.agent.step(event.Hinted{NowMillis: d.agent.clock(), System: d.name, Keys: d.sys.Keys()})
		}
	}
}

// clear deletes all records of a system but one.
func (w *world) clear(d *desk) {
	for _, key := range d.workable()[min(1, len(d.workable())):] {
		rec, _ := d.sys.Get(key)
		w.remove(place{d, key}, &rec)
	}
}

// brakes are the limits of a system's agent.
func (w *world) brakes() map[model.BrakeKind]int {
	if !w.plan.worse.cleared {
		return nil
	}
	return map[model.BrakeKind]int{model.BrakeDeleteOut: clearedLimit}
}

// call is the system's connector as its schema is today: a renamed field is neither
// shown nor taken, until the end of all faults.
func (d *desk) call() memory.Client {
	if d.plan.renamed == "" || !d.w.chaos {
		return d.conn
	}
	return drifted{d.conn, d.plan.renamed}
}

type drifted struct {
	*memory.Connector
	field string
}

func (c drifted) ReadOne(ctx context.Context, key connectors.Key) (connectors.Record, error) {
	rec, err := c.Connector.ReadOne(ctx, key)
	delete(rec.Fields, c.field)
	return rec, err
}

func (c drifted) WriteOne(ctx context.Context, w connectors.Write) (connectors.Receipt, error) {
	if _, named := w.Fields[c.field]; !named {
		return c.Connector.WriteOne(ctx, w)
	}
	if w.Kind != connectors.WriteCreate {
		return connectors.Receipt{}, &connectors.Error{Class: connectors.ClassInvalid, System: "desk", Op: "write", Field: c.field}
	}
	kept := map[string]value.Value{} // a create ignores what it does not know
	for name, v := range w.Fields {
		if name != c.field {
			kept[name] = v
		}
	}
	w.Fields = kept
	return c.Connector.WriteOne(ctx, w)
}
