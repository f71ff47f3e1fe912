package record

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
)

// loadTracesV02 returns the traces of a ticket's links that ended under version 0.2. It assumes the worst of what that version
// did not store: the other side was a customer, and wrote every entry of the agent's account until the end.
func loadTracesV02(t *txn.Txn, rc *plan.Context) ([]shadow.Trace, error) {
	if len(rc.Pact.Key) > 0 {
		return nil, nil
	}
	origin, err := rc.Sys.Source.Lineage.OriginV02(rc.Rec.Key).Load(t.Tx)
	for i := range origin.Traces {
		trace := &origin.Traces[i]
		trace.Pact, trace.Role = "that ended before the upgrade from 0.2", string(model.RoleProvider)
		for _, collection := range connectors.StandardCollections() {
			for _, e := range rc.Rec.Children[collection] {
				if e.Author.Self && model.Millis(e.At) <= trace.Updated {
					trace.Entries = append(trace.Entries, plan.EntryFingerprint(collection, e.Key))
				}
			}
		}
	}
	return origin.Traces, err
}
