package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/crdt"
)

// OutgoingHold returns a hold that keeps the changes of the whole linked record from being sent.
func (rc *Context) OutgoingHold(code, message string) model.Hold {
	return model.Hold{System: rc.System, Record: rc.Shadow.ID, Key: rc.Shadow.Key, Code: code, Message: message, Outgoing: true}
}

// ForEachRecordHold calls fn for each hold of a record.
func ForEachRecordHold(t *txn.Txn, rc *Context, fn func(*model.Hold) error) error {
	names := append([]crdt.Field{""}, rc.Shadow.Fields.Keys()...)
	names = append(names, rc.Sys.Binding.Fields()...)
	slices.Sort(names)
	for _, f := range slices.Compact(names) {
		h, ok, err := waits.LoadHold(t, rc.System, rc.Shadow.ID, f)
		if err == nil && ok {
			err = fn(&h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
