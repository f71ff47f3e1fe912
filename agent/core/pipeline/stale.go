package pipeline

import (
	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/fields/sets"
	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
)

// A lost, a damaged and a stale store recover in the same way. The record has a link but no
// shadow (generation 0), and each field that differs from the pact is decided by the record's
// checkpoint and the system's history.

// discardStaleShadow drops a record's field shadows, and its open field write, if they date from
// before the store was restored from a backup.
func discardStaleShadow(t *txn.Txn, rc *record.Context) error {
	if rc.Shadow.Generation == 0 || rc.Shadow.Generation >= t.Self.Generation {
		return nil
	}
	fields.ForgetStale(rc)
	rc.Shadow.Generation = 0
	t.MarkShadowDirty(rc.System, rc.Shadow)
	in, err := intents.Load(t, rc.System, rc.Shadow.ID)
	if err != nil {
		return err
	}
	if in != nil && !in.AwaitsDriver() && !in.IsEntryWrite() && !in.AppliesDelete() {
		if err := intents.Delete(t, rc.System, in); err != nil {
			return err
		}
	}
	if err := children.UnlinkMissingCopies(t, rc); err != nil {
		return err
	}
	return sets.Expand(t, rc, rc.Shadow.ID)
}
