package links

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// After a failover, a restore or TRUNCATE, a table may have given the id of a lost row to another row. Its links are in doubt until
// all its rows have been read again. Meanwhile no new foreign key or reference to it is sent or written, because it could name the
// wrong row.

// DoubtLinks puts the links of a table in doubt, which has gone back in time or is being listed again since sinceMillis. It does the
// same for the tables that it refers to, which may notice the same event later.
func DoubtLinks(t *txn.Txn, system string, sinceMillis int64) error {
	if t.PactOf(system) == nil {
		return nil
	}
	systems := []string{system}
	for _, k := range pointersOf(t, system) {
		systems = lists.Add(systems, k.system)
	}
	for _, name := range systems {
		if err := waits.UpdateSystemState(t, name, func(st *waits.SystemState) { st.DoubtedMillis = sinceMillis }); err != nil {
			return err
		}
	}
	return nil
}

// A pointer is a field that names rows of the table system by their ids. It is a foreign key or a reference.
type pointer struct {
	field  *pact.Field
	system string
}

// pointersOf returns the fields of a system that name rows of a table, which may be the system's own.
func pointersOf(t *txn.Txn, system string) (all []pointer) {
	for _, k := range plan.ForeignKeys(&t.Env, system) {
		all = append(all, pointer{k.Field, k.System})
	}
	p := t.PactOf(system)
	for _, r := range plan.MappedRefs(&t.Env, p, system) {
		if target := plan.TargetSystem(&t.Env, p, system, r.Ref); t.Config.Systems[target].Capabilities.Table && !r.Field.Type.IsSet() {
			all = append(all, pointer{r.Field, target})
		}
	}
	return all
}

// HasPointers reports whether a system has foreign keys, or references to a table. Its rows may then have to wait for their targets.
func HasPointers(t *txn.Txn, system string) bool {
	sys := t.Config.Systems[system]
	return len(sys.KeyTargets) > 0 || sys.Capabilities.Table && len(pointersOf(t, system)) > 0
}

// awaitDoubted returns the wait for the end of the doubt about the table that k names, or nil if there is no doubt.
func awaitDoubted(t *txn.Txn, k pointer) (*plan.Dependency, error) {
	if st, err := waits.LoadSystemState(t.Tx, k.system); err != nil || st.DoubtedMillis == 0 {
		return nil, err
	}
	return &plan.Dependency{
		Field: k.field.Name, Reason: "a row of system " + k.system + ", whose ids are being checked", Underway: true,
		Until: []wait.Until{{Owner: k.system, Event: wait.Listed}},
	}, nil
}

// awaitFirstDoubted is awaitDoubted for the first of several pointers that must wait.
func awaitFirstDoubted(t *txn.Txn, pointers []pointer) (*plan.Dependency, error) {
	for _, k := range pointers {
		if d, err := awaitDoubted(t, k); err != nil || d != nil {
			return d, err
		}
	}
	return nil, nil
}

// advanceDoubt ends the doubt about a table once a later listing is complete, and all its rows are read. It reports whether the
// doubt remains.
func advanceDoubt(t *txn.Txn, system string) (remains bool, err error) {
	st, err := waits.LoadSystemState(t.Tx, system)
	if err != nil || st.DoubtedMillis == 0 {
		return false, err
	}
	since, delay := min(st.DoubtedMillis, t.Now), model.MinRetryDelay.Milliseconds()
	if since < st.DoubtedMillis { // the clock was set back
		return true, waits.UpdateSystemState(t, system, func(st *waits.SystemState) { st.DoubtedMillis = since })
	}
	if checking, err := waits.IsCheckingRestore(t, system); err != nil || checking || st.ListedMillis < since {
		return true, err
	}
	if next := st.DoubtCheckedMillis + delay; t.Now < next && st.DoubtCheckedMillis <= t.Now { // the check scans the queue
		t.WakeAt(next)
		return true, nil
	}
	if remains, err = waits.HasUnreadSince(t, system, since); err != nil {
		return true, err
	}
	return remains, waits.UpdateSystemState(t, system, func(st *waits.SystemState) {
		if st.DoubtCheckedMillis = t.Now; !remains {
			st.DoubtedMillis, st.DoubtCheckedMillis, st.AwaitedMillis = 0, 0, min(cmp.Or(st.AwaitedMillis, since), since)
		}
	})
}
