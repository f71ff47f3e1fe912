// Package undone stores the undo operations that operators have run, so that they can be listed and
// themselves undone. Its functions operate on a [store.Tx].
package undone

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// tableUndo is the key prefix of this package's table.
const tableUndo = 'u' // number -> Undo

const version = 1

// KeptMax is the number of undos kept; older ones are deleted. ItemsMax limits the items of one
// undo.
const (
	KeptMax  = 100
	ItemsMax = 2000
)

// ErrUnknown means that no undo has the requested number.
var ErrUnknown = errors.New("no such undo")

// Undo is a set of fields that were reverted together.
type Undo struct {
	Number    uint64 // increasing from 1
	AtMillis  int64
	By        string
	Reason    string
	Selection string // human-readable description of the selected edits
	Pact      crdt.Pact
	Items     []Item
}

// Item is one reverted field.
type Item struct {
	Record   crdt.RecordID
	Field    crdt.Field
	Reverted crdt.OpID // the op that was undone
	Op       crdt.OpID // the op that undid it
}

// Put stores u under the next number and returns that number.
func Put(tx store.Tx, u Undo) (uint64, error) {
	if len(u.Items) > ItemsMax {
		return 0, fmt.Errorf("undo of %d fields, limit %d", len(u.Items), ItemsMax)
	}
	all, err := List(tx)
	if err != nil {
		return 0, err
	}
	u.Number = 1
	if n := len(all); n > 0 {
		u.Number = all[n-1].Number + 1
	}
	if n := len(all) - KeptMax + 1; n > 0 {
		for _, old := range all[:n] {
			if err := tx.Delete(key(old.Number)); err != nil {
				return 0, err
			}
		}
	}
	return u.Number, tx.Set(key(u.Number), encode(&u))
}

// Get returns the undo with the given number.
func Get(tx store.Tx, number uint64) (Undo, error) {
	b, ok, err := tx.Get(key(number))
	if err == nil && !ok {
		err = fmt.Errorf("undo %d: %w", number, ErrUnknown)
	}
	if err != nil {
		return Undo{}, err
	}
	return decode(b)
}

// List returns all undos, oldest first.
func List(tx store.Tx) (out []Undo, err error) {
	return out, tx.Scan(pack.Key(tableUndo), nil, func(_, b []byte) error {
		u, err := decode(b)
		out = append(out, u)
		return err
	})
}

func key(number uint64) []byte { return pack.Key(tableUndo, pack.Ordered(number)) }

func encode(u *Undo) []byte {
	w := pack.NewWriter(version)
	w.Uint(u.Number)
	w.Int(u.AtMillis)
	for _, text := range []string{u.By, u.Reason, u.Selection, string(u.Pact)} {
		w.String(text)
	}
	w.Uint(uint64(len(u.Items)))
	for i := range u.Items {
		at := &u.Items[i]
		w.Record(at.Record)
		w.String(string(at.Field))
		w.OpID(at.Reverted)
		w.OpID(at.Op)
	}
	return w.Bytes()
}

func decode(b []byte) (Undo, error) {
	r := pack.NewReader(b, version)
	u := Undo{Number: r.Uint(), AtMillis: r.Int(), By: r.String(), Reason: r.String(), Selection: r.String(), Pact: crdt.Pact(r.String())}
	for range r.Count() {
		u.Items = append(u.Items, Item{Record: r.Record(), Field: crdt.Field(r.String()), Reverted: r.OpID(), Op: r.OpID()})
	}
	return u, r.Close("undo")
}
