package shadow

import (
	"errors"
	"reflect"
	"testing"

	"github.com/entente-sync/entente/agent/store/table/tabletest"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func sample() *Record {
	return &Record{
		ID: crdt.RecordID{1, 2}, Key: "12", Revision: "r1", HistoryID: "7", Updated: -5, Created: 8, Generation: 2, SplitWrites: true, Binding: 9, state: OutOfScope, Matched: true,
		Fields: map[crdt.Field]Field{
			"title": {
				Observed: map[string]value.Value{"subject": value.Text("a"), "empty": value.Null()},
				Version: Version{
					ID:    crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 2},
					Stamp: 3, Origin: crdt.Position{Epoch: 4, Offset: 5},
				},
				WroteMillis: 6, EchoWritten: "w", EchoObserved: "s",
			},
			"never": {},
			"none":  {Observed: map[string]value.Value{}},
		},
	}
}

func TestRowsRoundTrip(t *testing.T) {
	r := sample()
	r.Number, r.KeySpace, r.FieldSerial, r.state = "INC12", "space", 3, DetachedOutOfScope
	r.Fields["status"] = Field{
		Transition: &Transition{Target: r.Fields["title"].Version.ID, Visited: []value.Value{value.Text("new")}, Via: value.Int(2)},
		Debounce:   &Debounce{Digest: "\xff", SeenMillis: 3, BeforeMillis: 1, UpdatedMillis: 2},
		Reverts:    1,
	}
	tabletest.Check(t, records, r)
	tabletest.Check(t, links, link{record: r.ID, inactive: true})
	tabletest.Check(t, entryLinks, EntryLink{
		Child: r.ID, ObservedDigest: "o", SharedDigest: "s", MissingMillis: 1, Gone: true, AtMillis: -1, CreatedHere: true, Duplicate: true,
	})
}

func TestLinksGoBothWays(t *testing.T) {
	s := store.NewMemory()
	err := s.Update(func(tx store.Tx) error {
		want := sample()
		if err := Put(tx, "tracker", want); err != nil {
			return err
		}
		got, ok, err := Get(tx, "tracker", want.ID)
		if err != nil || !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("get %+v %v %v", got, ok, err)
		}
		id, ok, err := ByKey(tx, "tracker", want.Key)
		if err != nil || !ok || id != want.ID {
			t.Errorf("by key %s %v %v", id, ok, err)
		}
		if _, ok, _ := Get(tx, "other", want.ID); ok {
			t.Error("the record is visible in another system")
		}
		n, detached, err := Count(tx, "tracker")
		if n != 1 || detached != 1 {
			t.Errorf("%d linked, %d detached", n, detached)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// noScanTx is a transaction in which scans fail.
type noScanTx struct{ store.Tx }

func (noScanTx) Scan(_, _ []byte, _ func(_, _ []byte) error) error { return errors.New("a scan") }

func TestCountTracksLinks(t *testing.T) {
	type linkCount struct{ linked, inactive int }
	a, b := &Record{ID: crdt.RecordID{1}, Key: "a"}, &Record{ID: crdt.RecordID{2}, Key: "b", state: OutOfScope}
	err := store.NewMemory().Update(func(tx store.Tx) error {
		after := func(what string, did error, want linkCount) {
			linked, detached, err := Count(noScanTx{tx}, "tracker")
			if err := errors.Join(did, err); err != nil || want != (linkCount{linked, detached}) {
				t.Errorf("%s: %d linked, %d detached (%v)", what, linked, detached, err)
			}
		}
		after("a link", Put(tx, "tracker", a), linkCount{1, 0})
		after("the same", Put(tx, "tracker", a), linkCount{1, 0})
		after("an inactive link", Put(tx, "tracker", b), linkCount{2, 1})
		a.state = Detached
		after("detached", Put(tx, "tracker", a), linkCount{2, 2})
		after("unlinked twice", errors.Join(Unlink(tx, "tracker", b), Unlink(tx, "tracker", b)), linkCount{1, 1})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
