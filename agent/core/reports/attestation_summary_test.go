package reports

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

func sampleSummary(changes int) Summary {
	c := Change{Type: "ticket", Record: crdt.RecordID{1}, Field: "comments", Entry: crdt.RecordID{2}, Stamp: 1<<63 + 3, Reason: ReasonHeld, SinceMillis: 4}
	return Summary{
		Check: Check{AtMillis: 5, Matching: 6, Differing: 7, Unreadable: 8, Intended: 9, UnderWay: 10, Partial: true}, Obstacle: ReasonPaused,
		Changes: slices.Repeat([]Change{c}, changes), More: true,
	}
}

func TestSummaryRoundTrip(t *testing.T) {
	want := sampleSummary(2)
	if got, ok := decodeSummary(want.encode()); !ok || !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v, want %v", got, ok, want)
	}
}

func TestSummarySizeHidesAFewChanges(t *testing.T) {
	few := sampleSummary(5)
	if none, some := new(Summary).encode().Size(), few.encode().Size(); none != some {
		t.Errorf("%d bytes without changes, and %d with five", none, some)
	}
}

func TestLargestSummaryFitsAnAttestation(t *testing.T) {
	s := sampleSummary(MaxChanges)
	for i := range s.Changes {
		s.Changes[i].Type, s.Changes[i].Field = crdt.Type(strings.Repeat("t", crdt.TypeBytesMax)), crdt.Field(strings.Repeat("f", crdt.PlainFieldBytesMax))
	}
	h := sampleAttestation()
	h.summary = make([]byte, s.encode().Size()*9/8) // an envelope adds less than an eighth
	if err := keyring.CheckSize(h.encode()); err != nil {
		t.Error(err)
	}
}

func TestHostileSummaryIsNotDecoded(t *testing.T) {
	one, tooMany := sampleSummary(1), sampleSummary(MaxChanges+1)
	valid := one.encode()
	with := func(key string, v value.Value) value.Value {
		parts := map[string]value.Value{}
		for _, name := range valid.Keys() {
			parts[name], _ = valid.Get(name)
		}
		parts[key] = v
		return value.Map(parts)
	}
	changes, _ := valid.Get("changes")
	withPart := func(i int, v value.Value) value.Value {
		var parts []value.Value
		for j := range changes.At(0).Len() {
			parts = append(parts, changes.At(0).At(j))
		}
		parts[i] = v
		return with("changes", value.List(value.List(parts...)))
	}
	malformed := []value.Value{
		value.Null(), value.Int(1), value.List(valid), value.Map(nil), tooMany.encode(),
		with("checked", value.Int(-1)), with("matching", value.Int(-1)), with("differing", value.Int(maxCount+1)),
		with("obstacle", value.Int(int64(ReasonHeld))), with("obstacle", value.Int(256+int64(ReasonPaused))),
		with("changes", value.List(value.Int(1))), with("changes", value.List(value.List())), with("changes", value.List(valid)),
		withPart(1, value.Bytes(make([]byte, 17))), withPart(3, value.Bytes(nil)), withPart(5, value.Int(0)), withPart(5, value.Int(99)), withPart(6, value.Int(-1)),
	}
	for i := range changes.At(0).Len() {
		malformed = append(malformed, withPart(i, value.Null()))
	}
	for _, key := range valid.Keys() {
		if key != "padding" {
			malformed = append(malformed, with(key, value.Null()), with(key, value.Text("x")))
		}
	}
	for _, v := range malformed {
		if _, ok := decodeSummary(v); ok {
			t.Errorf("decoded %.200s", v)
		}
	}
}
