package links

import (
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/record"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/crdt"
)

// BeforeCutoff reports whether another tool synced an entry before its record was paired.
func BeforeCutoff(t *txn.Txn, rc *record.Context, child crdt.RecordID, atMillis int64) (bool, error) {
	r, err := t.DesiredRegister(rc.Key(crdt.CutoffField(t.Config.Site, rc.System)))
	if err != nil || r.IsZero() {
		return false, err
	}
	list, ok := model.PlainList(&r)
	if !ok || list.Len() == 0 {
		return false, nil
	}
	for i := 1; i < list.Len(); i++ {
		if string(list.At(i).AsBytes()) == string(child[:]) {
			return true, nil
		}
	}
	return atMillis < list.At(0).AsInt(), nil
}
