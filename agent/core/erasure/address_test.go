package erasure

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/journal"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

const ann, bob = "ann@example.org", "bob@example.org"

var annsAddress = table.Address{
	Redact: func(text string) string { return strings.ReplaceAll(text, ann, "*") },
	IsIn:   func(v value.Value) bool { return strings.Contains(v.AsText(), ann) },
}

// storeWithAddresses returns a store that has both people in each place that can name one, in the system desk of the pact ops.
func storeWithAddresses(t *testing.T) store.Store {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		errs := []error{table.BoundSystems.At("desk").Put(tx, &agentv1.BoundSystem{Pact: "ops"})}
		for i, who := range []string{ann, bob} {
			id, name, text := crdt.RecordID{byte(i + 1)}, who[:3], table.EncodeValue(value.Text("ask "+who))
			_, undoErr := journal.PutUndo(tx, journal.Undo{Pact: "ops", By: who, Reason: who, Selection: "user " + who})
			_, bindingErr := journal.PutBinding(tx, "desk", &journal.BindingVersion{By: who, Reason: who, Source: []byte("people: {" + who + ": x}")}, 0)
			hold := &model.Hold{System: "desk", Field: "owner", Code: "system.invalid", Message: "no user " + who}
			errs = append(errs, undoErr, bindingErr,
				journal.Add(tx, "ops", id, 1, []journal.Line{{Kind: journal.Edited, By: who}, {Kind: journal.Shared}, {Kind: journal.Undone, Note: "for " + who}}),
				table.Holds.At("desk", table.ID(id)).Put(tx, &agentv1.Holds{
					Open:      []*agentv1.Hold{{Field: "owner", Code: hold.Code, Message: hold.Message}},
					Decisions: []*agentv1.Decision{{Field: "title", By: who, Reason: who}}, Search: &agentv1.CreateSearch{Message: who},
				}),
				table.AlertCounts.At("desk", hold.Code, hold.Cause()).Put(tx, &agentv1.AlertCount{Holds: int64(i + 1)}),
				table.OverwrittenValues.At("desk", table.ID(id), "title", table.Number(1)).Put(tx, &agentv1.OverwrittenValue{User: who, Reason: "kept-" + name}),
				table.OverwrittenValues.At("desk", table.ID(id), "title", table.Number(2)).Put(tx, &agentv1.OverwrittenValue{Locals: []*agentv1.LocalValue{{Value: text}}}),
				table.DefendedEdits.At("desk", table.ID(id), "title").Put(tx, &agentv1.DefendedEdit{Ancestors: []*agentv1.Ancestor{{Value: text}}}),
				table.Scans.At("desk", name).Put(tx, &agentv1.Scan{State: model.ScanDone, By: who, Filter: who, Request: []byte(who)}),
				table.NoteTasks.At("desk", table.ID(id), "x").Put(tx, &agentv1.NoteTask{Answer: who}),
				table.Commands.At("desk", name, "1").Put(tx, &agentv1.NoteTask{Answer: who}),
				table.Work.At("desk", name).Put(tx, &agentv1.WorkState{Reason: who}),
				table.Findings.At("desk", "s", name, table.ID(id)).Put(tx, &agentv1.Finding{Differences: []*agentv1.Difference{{Message: who}}}),
			)
		}
		return errors.Join(append(errs, table.Pauses.At("desk").Put(tx, &agentv1.Pause{By: ann, Reason: ann + " and " + bob, Notice: ann}))...)
	})
	if err != nil {
		t.Fatal(err)
	}
	return db
}

// countInRows returns how often all keys and rows have a text.
func countInRows(t *testing.T, db store.Store, text string) (n int) {
	err := db.View(func(tx store.Tx) error {
		return tx.Scan(nil, nil, func(key, row []byte) error {
			n += bytes.Count(key, []byte(text)) + bytes.Count(row, []byte(text))
			return nil
		})
	})
	if err != nil {
		t.Fatal(err)
	}
	return n
}

func TestEraseAddressLeavesItInNoRow(t *testing.T) {
	want := table.Traces{History: 2, Undos: 1, Notes: 11, Editors: 1, OldValues: 2, OldRules: 1}
	for _, pact := range []crdt.Pact{"", "ops"} {
		db := storeWithAddresses(t)
		anns, bobs := countInRows(t, db, ann), countInRows(t, db, bob)
		if got, err := EraseAddress(db, pact, annsAddress, true); err != nil || got != want || countInRows(t, db, ann) != anns {
			t.Errorf("the dry run found %+v, want %+v and no change; error %v", got, want, err)
		}
		if got, err := EraseAddress(db, "other", annsAddress, false); err != nil || got != (table.Traces{}) || countInRows(t, db, ann) != anns {
			t.Errorf("another pact has %+v; error %v", got, err)
		}
		if got, err := EraseAddress(db, pact, annsAddress, false); err != nil || got != want {
			t.Errorf("erased %+v, want %+v; error %v", got, want, err)
		}
		if a, b, kept := countInRows(t, db, ann), countInRows(t, db, bob), countInRows(t, db, "kept-ann"); a != 0 || b != bobs || kept != 1 {
			t.Errorf("the rows have Ann %d times, Bob %d of %d times, and Ann's value %d times", a, b, bobs, kept)
		}
		if n := countInRows(t, db, string(journal.Shared)); n != 2 {
			t.Errorf("the journal has kept %d of 2 other lines", n)
		}
	}
}

func TestEraseAddressKeepsWhatSyncingNeeds(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		_, err := journal.PutBinding(tx, "desk", &journal.BindingVersion{Source: []byte(ann)}, 0)
		return errors.Join(err, table.Scans.At("desk", "job").Put(tx, &agentv1.Scan{State: model.ScanRunning, By: ann, Filter: ann}))
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := EraseAddress(db, "", annsAddress, false); err != nil || got != (table.Traces{Notes: 1, Rules: 2}) || countInRows(t, db, ann) != 2 {
		t.Errorf("got %+v, %v", got, err)
	}
	if due, err := store.Read(db, IsPurgeDue); err != nil || !due {
		t.Errorf("no purge is due; error %v", err)
	}
}

func TestEraseAddressLeavesItInNoOldValue(t *testing.T) {
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		var lines []journal.Line
		for _, who := range []string{ann, bob} {
			text := value.Text("ask " + who)
			lines = append(lines, journal.Line{Kind: journal.Replaced, Field: "title", Old: string(text.Canonical())},
				journal.Line{Kind: journal.ReplacedLocal, System: "desk", Field: "title", Old: string(shadow.ValuesOf(model.Tuple{{Name: "title", Value: text}}))})
		}
		return journal.Add(tx, "ops", crdt.RecordID{1}, 1, lines)
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := EraseAddress(db, "ops", annsAddress, false); err != nil || got.History != 2 {
		t.Errorf("erased %+v; error %v", got, err)
	}
	var kept []string
	err = db.View(func(tx store.Tx) error {
		return journal.ScanOldValuesSince(tx, "ops", 0, func(v journal.OldValue) error { kept = append(kept, v.Old); return nil })
	})
	if all := strings.Join(kept, " "); err != nil || strings.Contains(all, ann) || strings.Count(all, bob) != 2 || countInRows(t, db, ann) > 0 {
		t.Errorf("the old values are %q; error %v", kept, err)
	}
}
