package queue

import (
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

// HasUnreadUnlinked reports whether the read of an unlinked local record is queued.
func HasUnreadUnlinked(t *txn.Txn, system string) (waits bool, err error) {
	return waits, work.Range(system).Keys(t.Tx, func(key table.Key) error {
		it, err := parseWorkItem(key.Text(1))
		if err != nil || it.Kind != itemKey {
			return err
		}
		if _, known, err := t.RecordByKey(system, connectors.Key(it.Name)); err != nil || known {
			return err
		}
		waits = true
		return store.ErrStop
	})
}

// EnqueueInOtherSystems enqueues a record in all systems of a pact except from.
func EnqueueInOtherSystems(t *txn.Txn, from string, name crdt.Pact, record crdt.RecordID) error {
	for _, system := range t.SystemsOf(name) {
		if system == from {
			continue
		}
		sh, err := t.LoadShadow(system, record)
		if err != nil {
			return err
		}
		it := RecordItem(record)
		if sh != nil {
			it = KeyItem(sh.Key)
		}
		if err := EnqueueNow(t, system, it); err != nil {
			return err
		}
	}
	return nil
}

// TransferQueue returns the name of a system's queue of transfers. It is stored like the work queue
// of a separate system, and has its own concurrency limit.
func TransferQueue(system string) string { return system + "\x00files" }

func ReadFileItem(key connectors.Key, attachment string) Item {
	return Item{ItemReadFile, string(table.Join(0, string(key), attachment))}
}

func FetchFileItem(parent, child crdt.RecordID) Item {
	return Item{itemFetchFile, string(parent[:]) + string(child[:])}
}

// EnqueueNamed enqueues a read of a key that a webhook or an operator named.
func EnqueueNamed(t *txn.Txn, system string, key connectors.Key, revision string, cause readCause) error {
	if err := WakeMissing(t, system, key); err != nil {
		return err
	}
	return EnqueueRevision(t, system, key, revision, true, cause)
}

// next returns the cause of a read that repeats one with cause c.
func (c readCause) next() readCause {
	if c == CauseHint {
		return CauseHint
	}
	return CauseOther
}

// ReadPending reports whether a read of a local record is queued or in progress.
func ReadPending(tx store.Tx, system string, key connectors.Key) (bool, error) {
	return work.At(system, KeyItem(key).String()).Exists(tx)
}

// EnqueueRevision queues a read of a record. If nothing else asks for that read, it
// is dropped when a read or a write in progress returns the revision first. An empty
// revision is always read.
func EnqueueRevision(t *txn.Txn, system string, key connectors.Key, revision string, fresh bool, cause readCause) error {
	it := KeyItem(key)
	before, queued, err := Load(t, system, it)
	if err != nil {
		return err
	}
	if err := EnqueueItem(t, system, it, t.Now, fresh, cause); err != nil {
		return err
	}
	needsRead := queued && (!before.Issued || before.Requeue)
	if revision == "" || needsRead && before.Revision != revision {
		return nil
	}
	k, _, err := Load(t, system, it)
	if err != nil {
		return err
	}
	k.Revision = revision
	return work.At(system, it.String()).Put(t.Tx, k)
}

// EnqueueInAllSystems enqueues a read of a record in every system where it is linked.
func EnqueueInAllSystems(t *txn.Txn, key crdt.Key) error {
	for _, system := range t.SystemsOf(key.Pact) {
		sh, err := t.LoadShadow(system, key.Record)
		if err == nil && sh != nil {
			err = EnqueueNow(t, system, KeyItem(sh.Key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// QueuedRecords returns the shared records that are queued for creation in a system.
func QueuedRecords(tx store.Tx, system string) (out []crdt.RecordID, err error) {
	err = work.Range(system).Keys(tx, func(key table.Key) error {
		it, err := parseWorkItem(key.Text(1))
		if err == nil && it.Kind == ItemRecord {
			out = append(out, crdt.RecordID([]byte(it.Name)))
		}
		return err
	})
	return out, err
}
