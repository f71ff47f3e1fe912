package journal

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

var undos = table.Convert(table.Undos, encode, decode)

// UndosKeptMax is the number of undos kept; older ones are deleted.
const UndosKeptMax = 100

// ErrUnknownUndo means that no undo has the requested number.
var ErrUnknownUndo = errors.New("no such undo")

// Undo is a set of changes that were reverted together.
type Undo struct {
	Number    uint64 // increasing from 1
	AtMillis  int64
	By        string
	Reason    string
	Selection string // human-readable description of the selected edits
	Pact      crdt.Pact
	// Records has the records that Selection may name.
	Records []crdt.RecordID
	// Changes counts the reverted fields and records.
	Changes uint64
	// The undo's ops are the restorations from FirstOp up to the sequence number LastSeq.
	FirstOp crdt.OpID
	LastSeq crdt.Seq
}

// Includes reports whether op lies in the range of the undo's ops.
func (u *Undo) Includes(op crdt.OpID) bool {
	return op.Author == u.FirstOp.Author && op.Seq >= u.FirstOp.Seq && op.Seq <= u.LastSeq
}

// PutUndo stores u under u.Number or, if that is 0, under the next number. It returns the number.
func PutUndo(tx store.Tx, u Undo) (uint64, error) {
	if u.Number != 0 {
		return u.Number, undos.At(table.Number(u.Number)).Put(tx, u)
	}
	all, err := ListUndos(tx)
	if err != nil {
		return 0, err
	}
	u.Number = 1
	if n := len(all); n > 0 {
		u.Number = all[n-1].Number + 1
	}
	for _, old := range all[:max(len(all)-UndosKeptMax+1, 0)] {
		if err := undos.At(table.Number(old.Number)).Delete(tx); err != nil {
			return 0, err
		}
	}
	return u.Number, undos.At(table.Number(u.Number)).Put(tx, u)
}

// GetUndo returns the undo with the given number.
func GetUndo(tx store.Tx, number uint64) (Undo, error) {
	u, ok, err := undos.At(table.Number(number)).Get(tx)
	if err == nil && !ok {
		err = fmt.Errorf("undo %d: %w", number, ErrUnknownUndo)
	}
	return u, err
}

// ListUndos returns all undos, oldest first.
func ListUndos(tx store.Tx) ([]Undo, error) { return undos.Range().List(tx) }

// EraseFromUndos removes records of a pact from all undos, and the descriptions that may name them.
func EraseFromUndos(tx store.Tx, pact crdt.Pact, records map[crdt.RecordID]bool) error {
	return undos.Range().Scan(tx, func(_ table.Key, u Undo) error {
		kept := slices.DeleteFunc(u.Records, func(id crdt.RecordID) bool { return u.Pact == pact && records[id] })
		if len(kept) == len(u.Records) {
			return nil
		}
		u.Records, u.Selection = kept, "edits of records that include an erased one"
		return undos.At(table.Number(u.Number)).Put(tx, u)
	})
}

func encode(u Undo) *agentv1.Undo {
	m := &agentv1.Undo{Number: u.Number, AtMillis: u.AtMillis, By: u.By, Reason: u.Reason, Selection: u.Selection, Pact: string(u.Pact)}
	m.FirstOp, m.LastSeq, m.Changes = table.EncodeOpID(u.FirstOp), uint64(u.LastSeq), u.Changes
	for _, id := range u.Records {
		m.Items = append(m.Items, &agentv1.UndoItem{Record: id[:]})
	}
	return m
}

func decode(d *table.Decoder, m *agentv1.Undo) Undo {
	u := Undo{Number: m.Number, AtMillis: m.AtMillis, By: m.By, Reason: m.Reason, Selection: m.Selection, Pact: crdt.Pact(m.Pact)}
	u.FirstOp, u.LastSeq, u.Changes = d.OpID(m.FirstOp), crdt.Seq(m.LastSeq), cmp.Or(m.Changes, uint64(len(m.Items)))
	for _, it := range m.Items {
		u.Records = append(u.Records, d.ID(it.Record))
	}
	return u
}
