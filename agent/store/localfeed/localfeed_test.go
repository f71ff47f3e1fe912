package localfeed

import (
	"errors"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/store/storetest"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

func register(stamp crdt.Stamp, origin crdt.Offset) crdt.Register {
	op := crdt.Op{
		Key:   crdt.Key{Pact: "ops", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"},
		Stamp: stamp, Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: crdt.Seq(stamp), PactVersion: 1,
		Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("x")),
	}
	r := crdt.NewRegister(op, crdt.Position{})
	if origin > 0 {
		r.Origin = crdt.Position{Epoch: 1, Offset: origin}
	}
	return r
}

func feed() Feed {
	return Feed{
		Epoch: 1, Offset: 2, Head: 3, Lineage: crdt.Lineage{{Child: 1, Parent: 9, At: 4}}, CaughtUp: true, HandledIncarnation: 5, RestoreHead: 6,
		RestartMillis: 7, FirstHead: 1, MaxHead: 4, CompleteThrough: 2, PastEpochs: []crdt.Position{{Epoch: 9, Offset: 3}},
		Reseed: Reseed{Active: true, Next: []byte("k"), Head: 1, PrevLineage: crdt.Lineage{{Child: 9, Parent: 8, At: 1, From: 1}}, Accepted: 2, Refused: 1},
	}
}

func TestPutJoins(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for i, step := range []struct {
			put     crdt.Register
			changed bool
			stamp   crdt.Stamp
			origin  crdt.Offset
		}{
			{register(5, 0), true, 5, 0},
			{register(5, 7), false, 5, 7}, // the same op, now with its origin
			{register(4, 8), false, 5, 7},
			{register(6, 9), true, 6, 9},
			{register(6, 9), false, 6, 9},
		} {
			changed, err := Put(tx, &step.put)
			if err != nil {
				return err
			}
			now, err := Register(tx, step.put.Op.Key)
			if err != nil || changed != step.changed || now.Op.Stamp != step.stamp || now.Origin.Offset != step.origin {
				t.Errorf("step %d: changed %v, stamp %d, origin %s (%v)", i, changed, now.Op.Stamp, now.Origin, err)
			}
		}
		all, err := OfRecord(tx, register(1, 0).Op.Key)
		if len(all) != 1 {
			t.Errorf("%d registers", len(all))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestCountConflictsCountsOnlyOpenOnes(t *testing.T) {
	loser, winner := register(5, 7), register(6, 8)
	conflict := crdt.NewConflict(&loser, &winner)
	closed := conflict.Resolved(&winner)
	open, resolved := crdt.NewRegister(conflict.Op(), crdt.Position{}), crdt.NewRegister(closed.Op(), crdt.Position{})
	err := store.NewMemory().Update(func(tx store.Tx) error {
		for i, step := range []struct {
			put  crdt.Register
			want int
		}{{winner, 0}, {open, 1}, {open, 1}, {resolved, 0}, {open, 0}} {
			if _, err := Put(tx, &step.put); err != nil {
				return err
			}
			got, err := CountConflicts(tx, "ops")
			other, otherErr := CountConflicts(tx, "op")
			if err != nil || otherErr != nil || got != step.want || other != 0 {
				t.Errorf("step %d: %d open, want %d; %d of another pact (%v, %v)", i, got, step.want, other, err, otherErr)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestChildren(t *testing.T) {
	err := store.NewMemory().Update(func(tx store.Tx) error {
		parent := crdt.RecordID{1}
		err := errors.Join(AddChild(tx, "ops", parent, crdt.RecordID{3}), AddChild(tx, "ops", parent, crdt.RecordID{2}),
			AddChild(tx, "ops", crdt.RecordID{8}, crdt.RecordID{9}))
		if err != nil {
			return err
		}
		got, err := Children(tx, "ops", parent)
		if !slices.Equal(got, []crdt.RecordID{{2}, {3}}) {
			t.Errorf("children %v", got)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestRowsRoundTrip(t *testing.T) {
	storetest.CheckRows(t, feeds, feed())
	r := register(5, 7)
	storetest.CheckRows(t, records, sampleRow())
	storetest.CheckRows(t, echoes, echo{origin: r.Origin})
	storetest.CheckRows(t, echoes, echo{buckets: &[NumBuckets]Bucket{3: {Stamps: StampSum{Low: 1}}}, usage: Usage{garbage: 5}, signature: []byte{1}})
}

// A bucket depends only on the newest versions, not on their order or on the versions they replaced.
func TestBucketsSummarizeTheNewestVersions(t *testing.T) {
	on := func(record crdt.RecordID, stamp crdt.Stamp) crdt.Register {
		op := register(stamp, 0).Op
		op.Key.Record = record
		return crdt.NewRegister(op, crdt.Position{})
	}
	const large = crdt.StampMax - 1
	a, b := on(crdt.RecordID{1}, large), on(crdt.RecordID{1 + NumBuckets}, 5)
	var want [NumBuckets]Bucket
	want[1].Stamps = StampSum{High: 1, Low: 3}
	want[1].Ops.Add(a.Digest)
	want[1].Ops.Add(b.Digest)
	for _, order := range [][]crdt.Register{{a, b}, {b, on(crdt.RecordID{1}, 7), a, a, on(crdt.RecordID{1}, 8), on(crdt.LeaseRecord(), 9)}} {
		err := store.NewMemory().Update(func(tx store.Tx) error {
			for i := range order {
				if _, err := Put(tx, &order[i]); err != nil {
					return err
				}
			}
			got, err := Buckets(tx, "ops")
			if got != want {
				t.Errorf("got %v, want %v", got, want)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	storetest.CheckRows(t, buckets, &want)
	schema := new(agentv1.Buckets)
	for _, b := range want {
		ops := b.Ops.Bytes()
		if b == (Bucket{}) {
			schema.Buckets = append(schema.Buckets, new(agentv1.Bucket))
			continue
		}
		schema.Buckets = append(schema.Buckets, &agentv1.Bucket{Ops: ops[:], StampsHigh: b.Stamps.High, StampsLow: b.Stamps.Low})
	}
	storetest.CheckSchema(t, buckets, &want, table.Buckets, schema)
}
