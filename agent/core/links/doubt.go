package links

import (
	"cmp"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// After a failover, a restore or TRUNCATE, a table may have given the id of a lost row to another row. Its links are in doubt until
// all its rows have been read again. Meanwhile no new foreign key to it is sent or written, because it could name the wrong row.

// DoubtLinks puts the links of a table in doubt, which has gone back in time or is being listed again since sinceMillis. It does the
// same for the tables that it refers to, which may notice the same event later.
func DoubtLinks(t *txn.Txn, system string, sinceMillis int64) error {
	if t.PactOf(system) == nil {
		return nil
	}
	systems := []string{system}
	for _, k := range plan.ForeignKeys(&t.Env, system) {
		systems = lists.Add(systems, k.System)
	}
	for _, name := range systems {
		if err := waits.UpdateSystemState(t, name, func(st *waits.SystemState) { st.DoubtedMillis = sinceMillis }); err != nil {
			return err
		}
	}
	return nil
}

// RefersToReplaced reports whether the references of a system name another table that was truncated or replaced, and whose rows are
// still being compared. The system's creates must wait, because a link of that table may have a key that is about to name another row.
func RefersToReplaced(t *txn.Txn, system string) (bool, error) {
	targets := t.Config.Systems[system].Targets
	for _, record := range lists.SortedKeys(targets) {
		if target := targets[record]; target != system && t.Config.Systems[target].Capabilities.Table {
			st, err := waits.LoadSystemState(t.Tx, target)
			if err != nil || st.Restore.GetReplaced() && !st.Restore.Compared {
				return err == nil, err
			}
		}
	}
	return false, nil
}

// awaitDoubted returns the wait for the end of the doubt about the table of k, or nil if there is none.
func awaitDoubted(t *txn.Txn, k plan.ForeignKey) (*plan.Dependency, error) {
	if st, err := waits.LoadSystemState(t.Tx, k.System); err != nil || st.DoubtedMillis == 0 {
		return nil, err
	}
	return &plan.Dependency{
		Field: k.Field.Name, Reason: "a row of system " + k.System + ", whose ids are being checked", Underway: true,
		Until: []wait.Until{{Owner: k.System, Event: wait.Listed}},
	}, nil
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
