package crdt_test

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/crdt/value"
)

func anyLifecycle() *rapid.Generator[crdt.Lifecycle] {
	fields := rapid.SampledFrom([]crdt.Field{"title", "status", "labels/00112233445566778899aabbccddeeff", "stock/~start"})
	return rapid.Custom(func(t *rapid.T) crdt.Lifecycle {
		if rapid.Bool().Draw(t, "live") {
			return crdt.Lifecycle{}
		}
		return crdt.Lifecycle{Deleted: true, Seen: rapid.MapOf(fields, crdttest.Bases()).Draw(t, "seen")}
	})
}

func TestLifecycleRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := anyLifecycle().Draw(t, "life")
		back, err := crdt.DecodeLifecycle(l.Envelope())
		if err != nil || !bytes.Equal(back.Envelope(), l.Envelope()) || back.Deleted != l.Deleted || len(back.Seen) != len(l.Seen) {
			t.Fatalf("%+v decoded as %+v, %v", l, back, err)
		}
		for f, b := range l.Seen {
			if back.Seen[f] != b {
				t.Fatalf("%s: %+v decoded as %+v", f, b, back.Seen[f])
			}
		}
	})
	if v := (crdt.Lifecycle{}).Value(); v.AsText() != "live" {
		t.Errorf("the zero Lifecycle is %s", v)
	}
}

func TestLifecycleRejectsMalformedValues(t *testing.T) {
	deleted := func(at value.Value) value.Value {
		return value.Map(map[string]value.Value{
			"state": value.Text("deleted"), "seen": value.Map(map[string]value.Value{"title": at}),
		})
	}
	cases := map[string]value.Value{
		"null":             value.Null(),
		"unknown state":    value.Text("dead"),
		"live as a map":    value.Map(map[string]value.Value{"state": value.Text("live"), "seen": value.Map(nil)}),
		"no seen":          value.Map(map[string]value.Value{"state": value.Text("deleted")}),
		"seen as a list":   value.Map(map[string]value.Value{"state": value.Text("deleted"), "seen": value.List()}),
		"position of one":  deleted(value.List(value.Int(1))),
		"position of text": deleted(value.List(value.Text("1"), value.Text("2"))),
		"pred without seq": deleted(value.List(value.Int(1), value.Int(2), value.Text("acme"), value.Text("one"), value.Int(1), value.Int(0))),
		"malformed author": deleted(value.List(value.Int(1), value.Int(2), value.Text("Acme"), value.Text("one"), value.Int(1), value.Int(1))),
	}
	for name, v := range cases {
		if l, err := crdt.LifecycleOf(v); !errors.Is(err, crdt.ErrMalformed) {
			t.Errorf("%s: %+v, %v", name, l, err)
		}
	}
	if _, err := crdt.DecodeLifecycle([]byte{crdt.EnvelopeFormat + 1, 0, 0}); !errors.Is(err, crdt.ErrNewer) {
		t.Errorf("newer envelope: %v", err)
	}
	if _, err := crdt.DecodeLifecycle([]byte{crdt.EnvelopeFormat, 1, 'k', 0}); !errors.Is(err, crdt.ErrSealed) {
		t.Errorf("sealed: %v", err)
	}
}

// A delete carries the version of each field that it had seen. The other versions become conflict
// records.
func TestDeleteReportsUnseenEdits(t *testing.T) {
	register := func(field crdt.Field, offset crdt.Offset) *crdt.Register {
		op := crdttest.Op(crdt.Stamp(offset), "globex", crdt.Seq(offset), "x")
		op.Key.Field = field
		r := crdt.NewRegister(op, crdt.Position{Epoch: 1, Offset: offset})
		return &r
	}
	own := crdttest.Op(70, "acme", 9, "own, not yet acknowledged")
	own.Key.Field = "due"
	ownRegister := crdt.NewRegister(own, crdt.Position{Epoch: 1, Offset: 7})
	record := []*crdt.Register{
		register("title", 3), register("status", 4), register("priority", 5), register("labels/00112233445566778899aabbccddeeff", 6),
		&ownRegister, register(crdt.FieldLifecycle, 1), register(crdt.LinkField("acme", "redmine"), 2),
		{},
	}
	at := func(o crdt.Offset) crdt.Base { return crdt.Base{Origin: crdt.Position{Epoch: 1, Offset: o}} }
	del := crdt.Lifecycle{Deleted: true, Seen: map[crdt.Field]crdt.Base{
		"title": at(3), "status": at(2), "due": {Pred: own.ID()}, // priority and the label were not seen
	}}
	var got []crdt.Field
	for _, r := range del.Unseen(slices.Values(record), nil) {
		got = append(got, r.Op.Key.Field)
	}
	if want := []crdt.Field{"labels/00112233445566778899aabbccddeeff", "priority", "status"}; !slices.Equal(got, want) {
		t.Errorf("unseen %v, want %v", got, want)
	}
	if live := (crdt.Lifecycle{}); live.Unseen(slices.Values(record), nil) != nil {
		t.Error("a live record has unseen edits")
	}
	if len(del.Unseen(slices.Values(record), crdt.Lineage{{Child: 2, Parent: 1, At: 9}})) != 3 {
		t.Error("an unrelated lineage changes the result")
	}
}

func FuzzDecodeLifecycle(f *testing.F) {
	f.Add(crdt.Lifecycle{}.Envelope())
	for _, v := range crdttest.Vectors() {
		if v.Op.Key.Field == crdt.FieldLifecycle {
			f.Add(v.Op.Value)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		l, err := crdt.DecodeLifecycle(b)
		if err == nil && !bytes.Equal(l.Envelope(), b) {
			t.Fatalf("%x has two encodings", b)
		}
	})
}
