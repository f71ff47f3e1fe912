package fields

import (
	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt/value"
)

// RecordBinding returns a system's binding for rec, which may be nil, without the wrappers for sets
// and references.
func RecordBinding(t *txn.Txn, system string, rec *connectors.Record) model.Binding {
	return model.ForRecord(t.Config.Systems[system].Binding, rec)
}

// UnguardedFields returns the unguarded fields of w, or nil if the system guards all of them.
func UnguardedFields(rc *record.Context, w *connectors.Write) *effect.Unguarded {
	var u *effect.Unguarded
	for name := range w.Fields {
		if read, ok := rc.Rec.Fields[name]; ok && !rc.Sys.Capabilities.Guards(name) {
			if u == nil {
				u = &effect.Unguarded{Fields: map[string]value.Value{}, ReadAt: rc.Rec.ReadAt}
			}
			u.Fields[name] = read
		}
	}
	return u
}
