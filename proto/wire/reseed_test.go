package wire

import (
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

func reseedBatches() *rapid.Generator[ReseedBatch] {
	return rapid.Custom(func(t *rapid.T) ReseedBatch {
		batch := ReseedBatch{
			ID: rapid.Uint64().Draw(t, "id"), Pact: testPact, Epoch: crdt.Epoch(rapid.Uint64().Draw(t, "epoch")),
			Registers: []ReseedRegister{}, Lineage: lineages().Draw(t, "lineage"),
		}
		for range rapid.IntRange(0, 6).Draw(t, "registers") {
			batch.Registers = append(batch.Registers, ReseedRegister{Op: ops().Draw(t, "op"), Origin: origins().Draw(t, "origin"), ReadAt: crdttest.Positions().Draw(t, "read at")})
		}
		if len(batch.Registers) == 0 || rapid.Bool().Draw(t, "ends") {
			batch.End = &ReseedEnd{After: ids().Draw(t, "after")}
			for range rapid.IntRange(0, 3).Draw(t, "cursors") {
				batch.End.Cursors = append(batch.End.Cursors, origins().Draw(t, "cursors"))
			}
		}
		return batch
	})
}

func origins() *rapid.Generator[crdt.Position] {
	return rapid.Custom(func(t *rapid.T) crdt.Position {
		return crdt.Position{
			Epoch:  crdt.Epoch(rapid.Uint64Min(1).Draw(t, "epoch")),
			Offset: crdt.Offset(rapid.Uint64Min(1).Draw(t, "offset")),
		}
	})
}

func sameReseedRegister(a, b ReseedRegister) bool {
	return a.Origin == b.Origin && a.ReadAt == b.ReadAt && sameOp(a.Op, b.Op)
}

func TestReseedRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := reseedBatches().Draw(t, "reseed")
		m, err := encodeReseed(want)
		if err != nil {
			t.Fatal(err)
		}
		got, err := decodeReseed(roundTrip(t, m, &syncv1.ReseedRequest{}))
		if err != nil {
			t.Fatal(err)
		}
		if got.ID != want.ID || got.Pact != want.Pact || got.Epoch != want.Epoch ||
			!slices.EqualFunc(got.Registers, want.Registers, sameReseedRegister) || !reflect.DeepEqual(got.End, want.End) ||
			!slices.Equal(got.Lineage, want.Lineage) {
			t.Fatalf("got %+v, want %+v", got, want)
		}
		r := results().Draw(t, "result")
		answer, err := encodeReseedResult(r)
		if err != nil {
			t.Fatal(err)
		}
		if back, err := decodeReseedResult(roundTrip(t, answer, &syncv1.ReseedResponse{})); err != nil || !reflect.DeepEqual(back, r) {
			t.Fatalf("got %+v, %v, want %+v", back, err, r)
		}
	})
}

func validReseed() *syncv1.ReseedRequest {
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	op.Key.Pact = testPact
	at := crdt.Position{Epoch: 8, Offset: 5}
	m, err := encodeReseed(ReseedBatch{
		ID: 1, Pact: testPact, Epoch: 9, Registers: []ReseedRegister{{Op: op, Origin: at}},
		Lineage: crdt.Lineage{{Child: 8, Parent: 7, At: 3, From: 2}},
		End:     &ReseedEnd{After: op.ID(), Cursors: []crdt.Position{at}},
	})
	if err != nil {
		panic(err)
	}
	return m
}

func TestMalformedReseeds(t *testing.T) {
	long := strings.Repeat("a", 300)
	register := func(m *syncv1.ReseedRequest) *syncv1.ReseedRegister { return m.Registers[0] }
	more := func(m *syncv1.ReseedRequest, n int) {
		m.Registers, m.Changes = slices.Repeat(m.Registers, n), slices.Repeat(m.Changes, n)
	}
	setOp := func(m *syncv1.ReseedRequest, site, field string, valueBytes int) {
		op := validOp()
		op.Author.Site, op.Key.Field, op.Value = crdt.Site(site), crdt.Field(field), make([]byte, valueBytes)
		m.Changes = crdt.EncodeOp(&op)
	}
	cases := map[string]struct {
		modify func(m *syncv1.ReseedRequest)
		reason Reason
	}{
		"valid":       {func(*syncv1.ReseedRequest) {}, ""},
		"end alone":   {func(m *syncv1.ReseedRequest) { more(m, 0) }, ""},
		"no end":      {func(m *syncv1.ReseedRequest) { m.End = nil }, ""},
		"nothing":     {func(m *syncv1.ReseedRequest) { m.End, m.Registers, m.Changes = nil, nil, nil }, ReasonMalformed},
		"pact":        {func(m *syncv1.ReseedRequest) { m.Pact = "Not A Name" }, ReasonMalformed},
		"no register": {func(m *syncv1.ReseedRequest) { m.Registers[0] = nil }, ReasonOpMalformed},
		"no op":       {func(m *syncv1.ReseedRequest) { m.Changes = nil }, ReasonMalformed},
		"no origin":   {func(m *syncv1.ReseedRequest) { register(m).Origin = nil }, ReasonOpMalformed},
		"no epoch":    {func(m *syncv1.ReseedRequest) { register(m).Origin.Epoch = 0 }, ReasonOpMalformed},
		"no offset":   {func(m *syncv1.ReseedRequest) { register(m).Origin.Offset = 0 }, ReasonOpMalformed},
		"long site":   {func(m *syncv1.ReseedRequest) { setOp(m, long, "title", 1) }, ReasonOpMalformed},
		"long after":  {func(m *syncv1.ReseedRequest) { m.End.After.Author.Agent = long }, ReasonOpMalformed},
		"value limit + 1": {
			func(m *syncv1.ReseedRequest) { setOp(m, "acme", "title", crdt.ValueBytesMax+1) }, ReasonOpOversize,
		},
		"conflict record limit": {func(m *syncv1.ReseedRequest) {
			setOp(m, "acme", "~lost/title/0123456789abcdef0123456789abcdef", crdt.ConflictBytesMax)
		}, ""},
		"registers limit":     {func(m *syncv1.ReseedRequest) { more(m, MaxBatchOps) }, ""},
		"registers limit + 1": {func(m *syncv1.ReseedRequest) { more(m, MaxBatchOps+1) }, ReasonBatchOversize},
		"bytes": {func(m *syncv1.ReseedRequest) {
			setOp(m, "acme", "title", crdt.ValueBytesMax)
			more(m, MaxBatchBytes/crdt.ValueBytesMax)
		}, ReasonBatchOversize},
		"cursors limit":     {func(m *syncv1.ReseedRequest) { m.End.Cursors = slices.Repeat(m.End.Cursors, MaxReseedCursors) }, ""},
		"cursors limit + 1": {func(m *syncv1.ReseedRequest) { m.End.Cursors = slices.Repeat(m.End.Cursors, MaxReseedCursors+1) }, ReasonMalformed},
		"lineage limit":     {func(m *syncv1.ReseedRequest) { m.Lineage = slices.Repeat(m.Lineage, MaxLineage) }, ""},
		"lineage limit + 1": {func(m *syncv1.ReseedRequest) { m.Lineage = slices.Repeat(m.Lineage, MaxLineage+1) }, ReasonMalformed},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			m := validReseed()
			c.modify(m)
			batch, err := decodeReseed(m)
			if ReasonOf(err) != c.reason || (err == nil) != (c.reason == "") {
				t.Fatalf("got %v, want reason %q", err, c.reason)
			}
			if err == nil {
				return
			}
			if _, err := encodeReseed(batch); len(batch.Registers) > 0 && ReasonOf(err) != c.reason {
				t.Errorf("sender's error = %v, want %s", err, c.reason)
			}
		})
	}
}

// OpBytes is also an upper bound on the encoded size of a ReseedRegister.
func TestOpBytesBoundsReseedRegisters(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		op := ops().Draw(t, "op")
		m := &syncv1.ReseedRegister{Origin: &syncv1.Position{Epoch: 1, Offset: 1<<64 - 1}}
		m.ReadAt = m.GetOrigin()
		const tagAndLength = 1 + 3
		if size := len(crdt.EncodeOp(&op)) + proto.Size(m) + tagAndLength; size > OpBytes(&op) {
			t.Fatalf("%d bytes in a message, OpBytes %d", size, OpBytes(&op))
		}
	})
}

func FuzzDecodeReseed(f *testing.F) {
	b, err := proto.Marshal(validReseed())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(b)
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, b []byte) {
		var m syncv1.ReseedRequest
		if proto.Unmarshal(b, &m) != nil {
			return
		}
		batch, err := decodeReseed(&m)
		if err != nil {
			if e := new(Error); !errors.As(err, &e) || !e.Reason.Known() {
				t.Fatalf("an error without a known reason: %v", err)
			}
			return
		}
		again, err := encodeReseed(batch)
		if err != nil {
			t.Fatalf("decoded, but not encoded again: %v", err)
		}
		twice, err := decodeReseed(again)
		if err != nil || !slices.EqualFunc(twice.Registers, batch.Registers, sameReseedRegister) || !reflect.DeepEqual(twice.End, batch.End) {
			t.Fatalf("round trip: %v", err)
		}
	})
}
