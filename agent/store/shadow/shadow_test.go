package shadow

import (
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func sample() *Record {
	return &Record{
		ID: crdt.RecordID{1, 2}, Key: "12", Revision: "r1", HistoryID: "7", Updated: -5, Created: 8, Generation: 2, SplitWrites: true, Binding: 9, state: OutOfScope, Exempt: true,
		Fields: SortedMapOf(map[crdt.Field]Field{
			"title": {
				Observed: ValuesOf(map[string]value.Value{"subject": value.Text("a"), "empty": value.Null()}),
				Version: Version{
					ID:    crdt.OpID{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 2},
					Stamp: 3, Origin: crdt.Position{Epoch: 4, Offset: 5},
				},
				WroteMillis: 6, EchoWritten: "w", EchoObserved: "s",
			},
			"never": {},
			"none":  {Observed: ValuesOf(map[string]value.Value{})},
		}),
	}
}

func TestRowsRoundTrip(t *testing.T) {
	r := sample()
	r.Number, r.KeySpace, r.FieldSerial, r.state = "INC12", "space", 3, DetachedOutOfScope
	r.Fields.Set("status", Field{
		Transition: &Transition{Target: r.Fields.Get("title").Version.ID, Visited: []value.Value{value.Text("new")}, Via: value.Int(2)},
		Debounce:   &Debounce{Digest: "\xff", SeenMillis: 3, BeforeMillis: 1, UpdatedMillis: 2},
		Reverts:    1,
		Unshared:   UnsharedOneWay,
		Reverting:  "r",
	})
	r.Rules, r.Partial = "\xff", true
	r.Fields.Set("owner", Field{Observed: "\x01\xff", Person: PersonKept, PartnerHasOwn: true})
	r.Fields.Set("with another source", Field{Version: Version{Origin: crdt.Position{Epoch: 6}}})
	r.Fields.Set("with the same source", Field{Version: r.Fields.Get("title").Version})
	r.Fields.Set("without a source", Field{Version: Version{Stamp: 1}})
	storetest.CheckRows(t, spilled, r)
	storetest.CheckRows(t, links, link{record: r.ID, inactive: true})
	storetest.CheckRows(t, entryLinks, EntryLink{
		Child: r.ID, ObservedDigest: "o", SharedDigest: "s", MissingMillis: 1, Gone: true, AtMillis: -1, CreatedHere: true, Duplicate: true,
	})
}

func TestRowsMatchSchema(t *testing.T) {
	r := sample()
	r.Number, r.KeySpace, r.FieldSerial, r.Partial = "INC12", "space", 3, true
	r.Fields.Set("url", Field{Version: r.Fields.Get("title").Version, Reverts: 1})
	storetest.CheckSchema(t, spilled, r, table.Shadows, &agentv1.Shadow{
		Record: r.ID[:], Key: "12", Number: "INC12", Revision: "r1", HistoryId: "7", UpdatedMillis: -5, CreatedMillis: 8, Generation: 2,
		State: uint32(OutOfScope), Exempt: true, SplitWrites: true, Binding: 9, KeySpace: "space", FieldSerial: 3, Partial: true,
		Sources: []*agentv1.Shadow_Source{{Site: "acme", Agent: "main", Incarnation: 1, Epoch: 4}},
		Fields: []*agentv1.ShadowField{
			{Name: "never"},
			{Name: "none", Observed: "\x01"},
			{
				Name: "title", Observed: "\x01\x05empty\x01\x00\x07subject\x03\x04\x01a",
				Source: 1, Seq: 2, Stamp: 3, OriginOffset: 5,
				WroteMillis: 6, Details: &agentv1.ShadowFieldDetails{EchoWritten: "w", EchoObserved: "s"},
			},
			{Name: "url", Source: 1, Seq: 2, Stamp: 3, OriginOffset: 5, Details: &agentv1.ShadowFieldDetails{Reverts: 1}},
		},
	})
	storetest.CheckSchema(t, links, link{record: r.ID, inactive: true}, table.Links, &agentv1.Link{Record: r.ID[:], Inactive: true})
}

func TestValues(t *testing.T) {
	type tuple = map[string]value.Value
	huge := strings.Repeat("x", value.BytesMax)
	all := []tuple{
		{},
		{"a": value.Null()},
		{"b": value.Null()},
		{"a": value.Int(1)},
		{"a": value.Int(1), "b": value.Text(huge[:300])},
		{"a": value.Text(huge)},
		{"a": value.Text(huge + "y")},
	}
	for i, stored := range all {
		v := ValuesOf(stored)
		if ValuesOf(v.Tuple()) != v || !v.Get("b").Equal(stored["b"]) {
			t.Errorf("tuple %d does not survive a round trip", i)
		}
		for j, read := range all {
			fields := tuple{"unmapped": value.Int(2)}
			maps.Copy(fields, read)
			equal, matches := v.Equal(read), v.Matches(fields, slices.Collect(maps.Keys(read)))
			if equal != (i == j) || matches != (i == j) {
				t.Errorf("tuples %d and %d: Equal is %t, and Matches is %t", i, j, equal, matches)
			}
		}
		for n := range min(len(v), 20) {
			v[:n].Tuple() // must not panic
		}
	}
	if never := ValuesOf(nil); never != "" || never.Tuple() != nil || never.Matches(nil, nil) {
		t.Errorf("ValuesOf(nil) = %q", never)
	}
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
