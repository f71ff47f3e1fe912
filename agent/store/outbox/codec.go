package outbox

import (
	"encoding/binary"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

func putEntry(tx store.Tx, e *Entry) error {
	return tx.Set(entryKey(e.Op.Key.Pact, e.Position), encodeEntry(e))
}

func encodeEntry(e *Entry) []byte {
	w := pack.NewWriter(entryVersion)
	w.OpID(e.After)
	w.Bool(e.Acked)
	w.Uint(uint64(e.Offset))
	w.Bool(e.Rebase != nil)
	if e.Rebase != nil {
		w.Base(*e.Rebase)
	}
	w.Op(&e.Op)
	w.Int(e.SinceMillis)
	w.Bool(e.Awaited)
	return w.Bytes()
}

func decodeEntry(b []byte, at uint64) (Entry, error) {
	r := pack.NewReader(b, entryVersion)
	e := Entry{Position: at, After: r.OpID(), Acked: r.Bool(), Offset: crdt.Offset(r.Uint())}
	if r.Bool() {
		base := r.Base()
		e.Rebase = &base
	}
	e.Op = r.Op()
	e.SinceMillis, e.Awaited = e.Op.Stamp.Millis(), true // version 1 knows neither, and a write may be waiting
	if len(b) > 0 && b[0] > 1 {
		e.SinceMillis, e.Awaited = r.Int(), r.Bool()
	}
	return e, r.Close("outbox entry")
}

func entryKey(pact crdt.Pact, at uint64) []byte {
	return pack.Key(tableEntry, string(pact), pack.Ordered(at))
}

func authorKey(pact crdt.Pact, a crdt.Author) []byte {
	return pack.Key(tableAuthor, string(pact), string(a.Site), string(a.Agent), pack.Ordered(a.Incarnation))
}

// idKey is of a row of version 1, which had one for each op.
func idKey(pact crdt.Pact, id crdt.OpID) []byte {
	return pack.Key(tableAuthor, string(pact), string(id.Author.Site), string(id.Author.Agent),
		pack.Ordered(id.Author.Incarnation), pack.Ordered(uint64(id.Seq)))
}

func recordPrefix(key crdt.Key) []byte {
	return pack.Key(tableRecord, string(key.Pact), string(key.Type), string(key.Record[:]))
}

func windowKey(key crdt.Key, at uint64) []byte {
	return pack.Key(tableRecord, string(key.Pact), string(key.Type), string(key.Record[:]), pack.Ordered(at/windowSize))
}

// registerKey is of a row of version 1, which had one for each op.
func registerKey(key crdt.Key, at uint64) []byte {
	return pack.Key(tableRecord, string(key.Pact), string(key.Type), string(key.Record[:]), string(key.Field),
		pack.Ordered(at))
}

// positionOf decodes the last part of a key.
func positionOf(key []byte) (uint64, error) {
	if len(key) < 9 {
		return 0, fmt.Errorf("outbox key: %w", pack.ErrCorrupt)
	}
	return binary.BigEndian.Uint64(key[len(key)-8:]), nil
}
