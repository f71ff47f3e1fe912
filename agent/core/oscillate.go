package core

import (
	"errors"
	"time"

	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
)

const tableMismatches = 'b' // system, record, field -> mismatchCount

const mismatchVersion = 1

// maxMismatches is how many unexplained read-backs of a field are sent as edits within loopWindow.
// The next one is held.
const maxMismatches = 2

const loopWindow = 10 * time.Minute

// mismatchCount counts the read-backs of a field that differ from the written value without
// evidence of a user's edit.
type mismatchCount struct {
	SinceMillis int64 // time of the first
	Count       uint64
}

func mismatchKey(system string, record crdt.RecordID, f crdt.Field) []byte {
	return pack.Key(tableMismatches, system, string(record[:]), string(f))
}

func encodeMismatchCount(n mismatchCount) []byte {
	w := pack.NewWriter(mismatchVersion)
	w.Int(n.SinceMillis)
	w.Uint(n.Count)
	return w.Bytes()
}

func decodeMismatchCount(b []byte) (mismatchCount, error) {
	r := pack.NewReader(b, mismatchVersion)
	n := mismatchCount{SinceMillis: r.Int(), Count: r.Uint()}
	return n, r.Close("flips")
}

// countReadBackMismatch counts an unexplained read-back. Above the limit it holds the field and
// reports true, because two systems that normalize a value differently would update each other
// forever.
func (t *step) countReadBackMismatch(rc *recordCtx, f crdt.Field, w intentField) (bool, error) {
	at := mismatchKey(rc.system, rc.shadow.ID, f)
	n := mismatchCount{SinceMillis: t.now}
	b, ok, err := t.tx.Get(at)
	if err != nil {
		return false, err
	}
	if ok {
		was, err := decodeMismatchCount(b)
		if err != nil {
			return false, err
		}
		if age := t.now - was.SinceMillis; age >= 0 && age < loopWindow.Milliseconds() {
			n = was
		}
	}
	n.Count++
	if err := t.tx.Set(at, encodeMismatchCount(n)); err != nil || n.Count <= maxMismatches {
		return false, err
	}
	return true, t.openHold(Hold{
		System: rc.system, Record: rc.shadow.ID, Field: f, Key: rc.shadow.Key, Code: BrakeSyncLoop.Code(), Outgoing: true, Version: w.Version.ID,
		Message: "the system answers each write of this field with another value; it is left as it is until a person edits or releases it",
	})
}

// resetLoopDetection clears a field's loop counters and enqueues its record, so that it syncs
// again.
func (t *step) resetLoopDetection(system string, record crdt.RecordID, f crdt.Field, key connectors.Key) error {
	return errors.Join(t.tx.Delete(mismatchKey(system, record, f)), t.tx.Delete(syncLoopKey(system, record, f)), t.enqueueAt(system, keyItem(key), t.now))
}
