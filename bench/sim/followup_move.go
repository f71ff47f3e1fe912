package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// runMove gives a record another local key. The record is either moved with its history, or deleted
// and recreated with the same fields, at once or after a while. Its natural key keeps it one shared
// record.
func (f *followUp) runMove(sys *system, id crdt.RecordID) {
	f.focus = f.focus[:1]
	f.runFaults(nil)
	old, moved, recreated := place{sys, f.links[sys][id]}, place{system: sys}, f.rng.IntN(2) == 0
	rec, _ := sys.mem.Get(old.key)
	var err error
	if recreated {
		if err = sys.mem.Delete(old.key); f.rng.IntN(2) == 0 {
			f.runFaultsAndDrain(sys)
		}
		moved.key = sys.mem.Create(userName, rec.Fields, time.Time{})
	} else {
		moved.key, err = sys.mem.Move(old.key)
	}
	f.must("move", err)
	f.logf(moved, "replaces %s (recreated: %v)", sys.recordName(old.key), recreated)
	f.links[sys][id] = moved.key
	f.truth.moveRecord(old, moved)
	for _, name := range sys.textFields() {
		sys.lastRead[localField{moved.key, name}] = sys.lastRead[localField{old.key, name}]
	}
	if recreated {
		for _, m := range markers(value.Text(fmt.Sprint(rec.Fields))) { // the user who recreated it entered these texts
			f.truth.reemitted[emission{sys.agent, m}] = true
		}
	}
	f.markKeysLost(moved)
	f.runFaultsAndDrain(nil)
	if recreated {
		f.markRacedLabels(moved, id, &rec)
	} else if f.plan.Rare.LostStore && sys == f.systems[0] { // after both, no stored key identifies the published comments
		sys.agent.loseStore()
		f.heal()
		f.drain()
	}
	f.runFaultsAndDrain(nil)
	f.checkInvariants()
}

// markRacedLabels marks the labels that changed while the record at p was recreated as rec. If the
// delete was published, the agent undeletes the shared record and emits all labels again. Otherwise
// the agent cannot tell whether a missing label was removed or only left out of the new record.
func (f *finalState) markRacedLabels(p place, id crdt.RecordID, rec *connectors.Record) {
	revived := !p.system.agent.desired(id, crdt.FieldLifecycle).Op.Base.Pred.IsZero()
	for _, label := range f.truth.labels {
		differs := label.in(p.system, rec) == (len(label.removedAt) > 0)
		label.raced = slices.Contains(label.removedAt, p) || revived && differs && (label.place == p || f.ids[label.place] == id)
	}
}
