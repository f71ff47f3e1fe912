package core

import (
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// SyncRequested asks to sync one local record now. The record is read, and is shared even if its
// system is manual or it is older than System.BackfillBefore. The binding's scope, restrictions and
// brakes still apply.
type SyncRequested struct {
	NowMillis int64
	System    string
	Key       connectors.Key
}

func (e SyncRequested) Now() int64 { return e.NowMillis }

func (t *step) handleSyncRequested(e SyncRequested) error {
	if t.pactOf(e.System) == nil {
		return nil
	}
	if err := t.tx.Set(pack.Key(tableSelected, e.System, string(e.Key)), []byte{selectedVersion}); err != nil {
		return err
	}
	return t.enqueueNamed(e.System, e.Key, "", causeOther)
}

// awaitsRequest reports whether an unlinked record of a manual system must stay unshared. An
// existing link register of id shows that it was requested before the store was lost.
func (t *step) awaitsRequest(rc *recordCtx, id crdt.RecordID, naturalKey bool) (bool, error) {
	if !rc.sys.Manual {
		return false, nil
	}
	_, requested, err := t.tx.Get(pack.Key(tableSelected, rc.system, string(rc.rec.Key)))
	if err != nil {
		return false, err
	}
	if requested || naturalKey { // another local record may have had the same natural key
		return !requested, nil
	}
	link, err := t.desiredRegister(crdt.Key{Pact: rc.pact.Name, Type: rc.pact.Record, Record: id, Field: crdt.LinkField(t.cfg.Site, rc.system)})
	return link.IsZero(), err
}

// ReadPending reports whether a read of a local record is queued or in progress.
func ReadPending(tx store.Tx, system string, key connectors.Key) (bool, error) {
	_, pending, err := tx.Get(pack.Key(tableWork, system, keyItem(key).String()))
	return pending, err
}
