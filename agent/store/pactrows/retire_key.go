package pactrows

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
)

// PutFormerKey stores the former link f of a record under its natural key, such as a contact's e-mail address. The sync that
// replaces that of the system then knows that the system had this record, even though it no longer has the local key. It does
// nothing for a record without a natural key, and after [Retire].
func PutFormerKey(tx store.Tx, system string, sh *shadow.Record, f shadow.Former) error {
	bound, err := table.BoundSystems.At(system).Load(tx)
	if err != nil || bound.Lineage == "" {
		return err
	}
	at, err := shadow.RowKey(tx, system, sh.ID)
	if err != nil {
		return err
	}
	fields, err := localfeed.NaturalKeyFields(tx, at.Pact, at.Type)
	if err != nil {
		return err
	}
	var values []shadow.Local
	for _, name := range fields {
		values = append(values, sh.Field(name).Observed.Tuple()...)
	}
	row, ok := shadow.Lineage(bound.Lineage).ByNaturalKey(values)
	if !ok {
		return nil
	}
	return row.Put(tx, shadow.Former{Record: f.Record, State: f.State, EndedMillis: f.EndedMillis})
}
