package sim

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/connectors"
)

// editableKeys returns the records that users work on. It omits those that the agent has created
// twice, until the agent has deleted one copy, because editing a duplicate opens a hold.
func (sys *system) editableKeys() []connectors.Key {
	keys := sys.mem.Keys()
	if !sys.w.plan.LateWrites {
		return keys
	}
	correlation, copies := map[connectors.Key]string{}, map[string]int{}
	for _, key := range keys {
		rec, _ := sys.mem.Get(key)
		correlation[key] = rec.Correlation
		copies[rec.Correlation]++
	}
	for p := range sys.w.truth.deleted {
		if rec, _ := sys.mem.Get(p.key); p.system == sys {
			copies[rec.Correlation]++
		}
	}
	return slices.DeleteFunc(keys, func(key connectors.Key) bool { return correlation[key] != "" && copies[correlation[key]] > 1 })
}

// writesPending reports whether a late write, one that has timed out, has yet to take effect.
func (w *world) writesPending() bool {
	return slices.ContainsFunc(w.systems, func(sys *system) bool { return sys.mem.LateWrites() > 0 })
}

// isLateDuplicate reports whether a deleted record is a second copy made by a late create: it was
// never linked or edited, and the original is linked.
func (f *finalState) isLateDuplicate(sys *system, rec *connectors.Record) bool {
	id, ok := sys.created[rec.Correlation]
	if !ok || !f.plan.LateWrites {
		return false
	}
	edited := slices.ContainsFunc(f.truth.edits, func(e edit) bool { return e.place == place{sys, rec.Key} })
	linked := !f.linkedID(sys, f.links[sys][id]).IsZero() || id == f.mergeSource || id == f.unlinkedID // a merge or an unlink may have removed the link
	return !edited && f.linkedID(sys, rec.Key).IsZero() && linked
}

// holdsOnlyCopy reports whether h is on the duplicate that a late create made, after a user deleted
// the other copy. The agent must neither share nor delete the duplicate: the user may have meant to
// keep it.
func (f *finalState) holdsOnlyCopy(sys *system, h *model.Hold) bool {
	held, _ := sys.mem.Get(h.Key)
	return h.Code == "write.duplicate" && held.Correlation != "" && slices.ContainsFunc(f.deletedByUsers(sys), func(p place) bool {
		other, _ := sys.mem.Get(p.key)
		return p.key != h.Key && other.Correlation == held.Correlation
	})
}
