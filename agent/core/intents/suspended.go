package intents

import (
	"errors"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// A link that a merge or a move ends may be resumed later. Its shadow and open intent are kept as a
// suspended link, because only they distinguish an edit from an outdated value and give the edit's
// base.

const tableSuspendedIntent = 'I' // system, record -> intent

func SuspendedKey(system string, id crdt.RecordID) []byte {
	return pack.Key(tableSuspendedIntent, system, string(id[:]))
}

func Suspend(t *txn.Txn, system string, in *Intent) error {
	return errors.Join(t.Tx.Set(SuspendedKey(system, in.Record), Encode(in)), Delete(t, system, in))
}

func Resume(t *txn.Txn, system string, sh *shadow.Record) error {
	row := SuspendedKey(system, sh.ID)
	b, ok, err := t.Tx.Get(row)
	if err != nil || !ok {
		return err
	}
	in, err := Decode(b)
	if err != nil {
		return err
	}
	if in.Key != sh.Key { // revisions of different records are not comparable
		in.Key, in.Revision, in.Receipt = sh.Key, "", connectors.Receipt{}
	}
	return errors.Join(t.Tx.Delete(row), Save(t, system, in))
}
