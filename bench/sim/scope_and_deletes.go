package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/bench/sim/scenario"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// deletePolicy returns the system's policy for records deleted elsewhere.
func (sys *system) deletePolicy() model.DeletePolicy {
	policies := &sys.w.plan.Policies
	i := slices.Index(sys.w.systems, sys)
	if i < 0 || i >= len(policies.OnDelete) {
		return model.DeletePolicy{}
	}
	e := policies.OnDelete[i]
	if e.Set != nil {
		e.Set = map[string]value.Value{sys.profile.Status: sys.profile.Statuses[len(sys.profile.Statuses)-1]}
	}
	return e
}

// toggleScope moves a record out of the binding's scope, or back in.
func (w *world) toggleScope(p place, rec *connectors.Record) {
	v := value.Text("staff")
	if rec.Fields[scenario.AudienceField].Equal(v) {
		v = value.Null()
	}
	w.must("edit", p.system.mem.Edit(userName, p.key, map[string]value.Value{scenario.AudienceField: v}, time.Time{}))
	w.logf(p, "user sets the audience to %s", v)
}

// returnAllToScope moves every record back into scope, so that all records are shared at the end.
func (w *world) returnAllToScope() {
	for _, sys := range w.systems {
		for _, key := range sys.mem.Keys() {
			if rec, _ := sys.mem.Get(key); !rec.Fields[scenario.AudienceField].IsNull() {
				w.toggleScope(place{sys, key}, &rec)
			}
		}
	}
}

// checkDeletes checks every record that an agent deleted: the delete policy allows it, and the
// record had no local edit that the deleting user had not seen.
func (f *finalState) checkDeletes() {
	seen := map[string]bool{"": true}
	for id := range f.truth.seen {
		seen[id] = true
	}
	for _, e := range slices.Backward(f.truth.edits) {
		if seen[e.marker] {
			seen[e.replaced] = true
		}
	}
	for _, sys := range f.systems {
		for n := 1; ; n++ {
			key := connectors.Key(fmt.Sprint(n))
			rec, exists := sys.mem.Get(key)
			if !exists {
				break
			}
			if !rec.Deleted || f.truth.deleted[place{sys, key}] || f.truth.movedFrom[place{sys, key}] || f.isLateDuplicate(sys, &rec) {
				continue
			}
			if !sys.deletePolicy().Delete {
				f.fail("delete safety", []string{sys.recordName(key)}, "%s was deleted by its agent against the delete policy", sys.recordName(key))
			}
			for _, e := range f.truth.edits {
				if e.place == (place{sys, key}) && !seen[e.marker] && !f.truth.unavoidablyLost[e.marker] {
					f.fail("delete safety", f.traceFilter(f.linkedID(sys, key), sys.recordName(key), e.marker),
						"%s was deleted with edit %s, which the deleting user had not seen", sys.recordName(key), e.marker)
				}
			}
		}
	}
}

// accountDetachedEdits adds to accounted the markers in local records that no longer sync, because
// they were deleted elsewhere, merged or unlinked.
func (f *finalState) accountDetachedEdits(sys *system, accounted map[string]bool) {
	sys.agent.view(func(tx store.Tx) error {
		for _, key := range sys.mem.Keys() {
			id := f.ids[place{sys, key}]
			sh, ok, err := localfeed.Shadow(tx, sys.name, id)
			if err != nil {
				return err
			}
			if deletedElsewhere := ok && sh.State().IsDeletedElsewhere() && f.deleted[id]; !deletedElsewhere && id != f.mergeSource && f.unlinkedPlace != (place{sys, key}) {
				continue
			}
			rec, _ := sys.mem.Get(key)
			for _, name := range sys.textFields() {
				for _, m := range markers(rec.Fields[name]) {
					accounted[m] = true
				}
			}
		}
		return nil
	})
}
