// Package undone remembers what an agent took back at a person's word, so that it
// can be looked at and taken back itself. It is passive: typed tables over one
// transaction.
package undone

import (
	"errors"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/pack"
	"github.com/entente-sync/entente/crdt"
)

// tableUndo is a table of the agent's store; agent/DESIGN.md lists all of them.
const tableUndo = 'u' // number -> Undo

const version = 1

// KeptMax bounds what is remembered; the oldest go. ItemsMax bounds one of them.
const (
	KeptMax  = 100
	ItemsMax = 2000
)

// ErrUnknown means that nothing of that number is remembered.
var ErrUnknown = errors.New("no such undo")

// Undo is fields that were put back together.
type Undo struct {
	Number    uint64 // from 1, growing
	AtMillis  int64
	By        string
	Reason    string
	Selection string // the selection, for people
	Pact      crdt.Pact
	Items     []Item
}

// Item is one field that was put back.
type Item struct {
	Record   crdt.RecordID
	Field    crdt.Field
	Reverted crdt.OpID // the version that was taken back
	Op       crdt.OpID // the one that did it
}

// Put remembers u as the next one, and returns its number.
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

// Get returns one of them.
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

// List returns all of them, oldest first.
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
