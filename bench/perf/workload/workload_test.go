package workload_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/entente-sync/entente/bench/perf/workload"
	"github.com/entente-sync/entente/crdt"
)

func shapes() *rapid.Generator[workload.Shape] {
	return rapid.Custom(func(t *rapid.T) workload.Shape {
		s := workload.Shape{Writers: rapid.IntRange(1, workload.MaxWriters).Draw(t, "writers"), Seed: rapid.Uint64().Draw(t, "seed")}
		s.Registers = workload.RecordFields * rapid.IntRange(s.Writers, 25).Draw(t, "records")
		if s.Writers > 1 {
			s.Contested = rapid.IntRange(0, 9).Draw(t, "contested")
		}
		return s
	})
}

// Winner must agree with a map that merges every op.
func TestWinner(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := shapes().Draw(t, "shape")
		if err := s.Validate(); err != nil {
			t.Fatal(err)
		}
		writers := make([]*workload.Writer, s.Writers)
		for i := range writers {
			writers[i] = s.Writer(i)
		}
		merged := map[uint32]workload.Version{}
		own := make([]map[uint32]uint64, s.Writers)
		for range rapid.IntRange(0, 1000).Draw(t, "ops") {
			n := rapid.IntRange(0, s.Writers-1).Draw(t, "writer")
			w := writers[n]
			filled := w.Filled()
			op := w.Next()
			if own[n] == nil {
				own[n] = map[uint32]uint64{}
			}
			switch mine := s.Owner(op.Register) == n; {
			case op.Seq != w.Seq() || op.Writer != n || int(op.Register) >= s.Registers:
				t.Fatalf("op %+v of writer %d at seq %d", op, n, w.Seq())
			case op.Pred != own[n][op.Register], !mine && op.Pred != 0:
				t.Fatalf("op %+v is based on %d, want the writer's latest version %d", op, op.Pred, own[n][op.Register])
			case !filled && op.Pred != 0:
				t.Fatalf("op %+v rewrites a register during the fill", op)
			case mine:
				own[n][op.Register] = op.Seq
			}
			if v := (workload.Version{Stamp: op.Stamp, Writer: n}); merged[op.Register].Less(v) {
				merged[op.Register] = v
			}
		}
		for r := range uint32(s.Registers) {
			if got := workload.Winner(writers, r); got != merged[r] {
				t.Fatalf("register %d: Winner = %+v, want %+v", r, got, merged[r])
			}
		}
	})
}

func TestFillCoversEverythingOnce(t *testing.T) {
	s := workload.Shape{Registers: 1000, Writers: 4, Contested: 7, Seed: 1}
	seen := map[uint32]bool{}
	for i := range s.Writers {
		for w := s.Writer(i); !w.Filled(); {
			seen[w.Next().Register] = true
		}
	}
	if len(seen) != s.Registers {
		t.Errorf("the fill writes %d of %d registers", len(seen), s.Registers)
	}
}

func TestChangesSetSeveralFieldsOfOneRecord(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := shapes().Draw(t, "shape")
		w := s.Writer(rapid.IntRange(0, s.Writers-1).Draw(t, "writer"))
		for range 100 {
			want := workload.RecordFields
			if w.Filled() {
				want = workload.ChangeFields
			}
			records, fields := map[[16]byte]bool{}, map[string]bool{}
			for range want {
				op := w.Next()
				records[s.Record(op.Register)], fields[s.Field(op.Register)] = true, true
			}
			if len(records) != 1 || len(fields) != want {
				t.Fatalf("a change has %d records and %d fields, want 1 and %d", len(records), len(fields), want)
			}
		}
	})
}

func TestKeysHaveFixedLengthAndRoundTrip(t *testing.T) {
	if got := workload.Fields(); !slices.IsSorted(got) || !slices.IsSorted(workload.Sites()) || len(workload.Sites()) != workload.MaxWriters {
		t.Errorf("fields %v and sites %v must be sorted", got, workload.Sites())
	}
	rapid.Check(t, func(t *rapid.T) {
		s := shapes().Draw(t, "shape")
		r := uint32(rapid.IntRange(0, s.Registers-1).Draw(t, "register"))
		if key := s.Key(r); len(key) != workload.KeyBytes {
			t.Fatalf("key %q has %d bytes", key, len(key))
		}
		key := crdt.Key{Pact: workload.Pact, Type: workload.Type, Record: s.Record(r), Field: crdt.Field(s.Field(r))}
		if err := key.Validate(); err != nil {
			t.Fatal(err)
		}
		if back, ok := s.Register(s.Record(r), s.Field(r)); !ok || back != r {
			t.Fatalf("register %d round-trips as %d, %v", r, back, ok)
		}
	})
}

func TestOpsAreDeterministic(t *testing.T) {
	s := workload.Shape{Registers: 64, Writers: 2, Contested: 5, Seed: 42}
	a, b := s.Writer(1), s.Writer(1)
	for range 200 {
		x, y := a.Next(), b.Next()
		if x.Register != y.Register || x.Pred != y.Pred || !slices.Equal(x.Value, y.Value) || len(x.Value) != workload.ValueBytes {
			t.Fatalf("ops differ: %+v and %+v", x, y)
		}
		if _, err := crdt.OpenPlain(x.Value); err != nil {
			t.Fatal(err)
		}
	}
}

func TestValidateRejectsInvalidShapes(t *testing.T) {
	for _, s := range []workload.Shape{
		{Registers: 80},
		{Registers: 80, Writers: workload.MaxWriters + 1},
		{Registers: 8, Writers: 2},
		{Registers: 81, Writers: 2},
		{Registers: 80, Writers: 1, Contested: 2},
		{Registers: 80, Writers: 2, Contested: -1},
	} {
		if s.Validate() == nil {
			t.Errorf("Validate accepted %+v", s)
		}
	}
}
