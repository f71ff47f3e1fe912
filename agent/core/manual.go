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

func (e SyncRequested) now() int64 { return e.NowMillis }

func (s *step) handleSyncRequested(e SyncRequested) error {
	if s.pactOf(e.System) == nil {
		return nil
	}
	if err := s.tx.Set(pack.Key(tableSelected, e.System, string(e.Key)), []byte{selectedVersion}); err != nil {
		return err
	}
	return s.enqueueNamed(e.System, e.Key, "", causeOther)
}

// awaitsRequest reports whether an unlinked record of a manual system must stay unshared. An
// existing link register of id shows that it was requested before the store was lost.
func (s *step) awaitsRequest(v *recordCtx, id crdt.RecordID, naturalKey bool) (bool, error) {
	if !v.sys.Manual {
		return false, nil
	}
	_, requested, err := s.tx.Get(pack.Key(tableSelected, v.system, string(v.rec.Key)))
	if err != nil {
		return false, err
	}
	if requested || naturalKey { // another local record may have had the same natural key
		return !requested, nil
	}
	link, err := s.desiredRegister(crdt.Key{Pact: v.pact.Name, Type: v.pact.Record, Record: id, Field: crdt.LinkField(s.cfg.Site, v.system)})
	return link.IsZero(), err
}

// ReadPending reports whether a read of a local record is queued or in progress.
func ReadPending(tx store.Tx, system string, key connectors.Key) (bool, error) {
	_, pending, err := tx.Get(pack.Key(tableWork, system, keyItem(key).String()))
	return pending, err
}
