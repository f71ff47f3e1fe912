package engine

import (
	"errors"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/wire"
)

func TestPendingReturnsConsecutiveOps(t *testing.T) {
	r := readerWithOutbox(t, 6, 3)
	after, ops, next, err := r.Pending("tickets", 0, 10, 1<<20)
	if err != nil || !after.IsZero() || seqs(ops) != "12" || next != localfeed.PageSize+2 {
		t.Errorf("before the acknowledged op: after %v, %s, next %d, %v", after, seqs(ops), next, err)
	}
	after, ops, next, err = r.Pending("tickets", next, 2, 1<<20)
	if err != nil || after.Seq != 3 || seqs(ops) != "45" || next != localfeed.PageSize+5 {
		t.Errorf("after the acknowledged op: after %v, %s, next %d, %v", after, seqs(ops), next, err)
	}
	if _, ops, next, err = r.Pending("tickets", next, 10, 1); err != nil || seqs(ops) != "6" || next != localfeed.PageSize+6 {
		t.Errorf("with a limit of 1 byte: %s, next %d, %v", seqs(ops), next, err)
	}
	if _, ops, _, err = r.Pending("tickets", next, 10, 1<<20); err != nil || len(ops) != 0 {
		t.Errorf("at the end: %s, %v", seqs(ops), err)
	}
	tinyLimit := wire.OpBytes(&crdt.Op{}) // less than any op
	if _, ops, _, err = r.Pending("tickets", localfeed.PageSize+3, 10, tinyLimit); err != nil || seqs(ops) != "4" {
		t.Errorf("bytes: %s, %v", seqs(ops), err)
	}
}

// readerWithOutbox returns a store whose outbox has n ops. The op number acked is acknowledged.
func readerWithOutbox(t *testing.T, n, acked int) Queries {
	t.Helper()
	db := store.NewMemory()
	err := db.Update(func(tx store.Tx) error {
		o, err := outbox.Open(tx, "tickets")
		if err != nil {
			return err
		}
		for i := range n {
			e := &outbox.Entry{Op: crdt.Op{
				Key:   crdt.Key{Pact: "tickets", Type: "ticket", Record: crdt.RecordID{1}, Field: "title"},
				Stamp: crdt.StampOf(1000, uint16(i)), Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, PactVersion: 1,
				Evidence: crdt.Evidence{Class: crdt.EvidencePoll}, Value: crdt.Plain(value.Text("x")),
			}}
			e.Op.Seq = o.NextSeq(e.Op.Author)
			if err := o.Append(e); err != nil {
				return err
			}
			if i+1 == acked {
				if err := o.Ack(e.Position, 9); err != nil {
					return err
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return Queries{db}
}

func seqs(ops []crdt.Op) string {
	var b strings.Builder
	for i := range ops {
		b.WriteByte('0' + byte(ops[i].Seq))
	}
	return b.String()
}

func TestPendingNoticesChangesBetweenCalls(t *testing.T) {
	supersede := func(tx store.Tx) error {
		step := txn.New(tx, nil, 0)
		step.Self.Superseded = 2
		return step.SaveIdentity()
	}
	refuse := func(tx store.Tx) error {
		o, err := outbox.Open(tx, "tickets")
		if err != nil {
			return err
		}
		return o.Drop(localfeed.PageSize + 1)
	}
	for name, c := range map[string]struct {
		sentBefore int // and then rewound
		change     func(store.Tx) error
		want       string
	}{"superseded": {1, supersede, ""}, "refused late": {3, refuse, "3"}} {
		r := readerWithOutbox(t, 6, 0)
		_, _, _, errBefore := r.Pending("tickets", 0, c.sentBefore, 1<<20)
		_, _, next, errFirst := r.Pending("tickets", 0, 1, 1<<20)
		errChange := r.DB.Update(c.change)
		_, ops, _, err := r.Pending("tickets", next, 1, 1<<20)
		if err := errors.Join(errBefore, errFirst, errChange, err); err != nil || seqs(ops) != c.want {
			t.Errorf("%s: got %q, %v, want %q", name, seqs(ops), err, c.want)
		}
	}
}
