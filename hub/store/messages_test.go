package store

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/crdttest"
	"github.com/entente-sync/entente/hub/command"
	"github.com/entente-sync/entente/hub/state"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

func storedExamples() (state.AuthorRow, state.PactRow, state.Meta) {
	author := state.AuthorRow{
		Pact: "helpdesk", State: state.AuthorState{Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 2}, Seen: 9, Applied: 7},
		Refused: []state.RefusedRange{{From: 3, To: 3, Reason: "pact.writer"}, {From: 8, To: 9, Reason: "stamp.future"}},
	}
	pact := state.PactRow{Pact: "helpdesk", Document: []byte{1, 2, 3}, Lineage: crdt.Lineage{{Child: 5, Parent: 4, At: 77}}}
	var sum crdt.Multiset
	sum.Add(crdt.Digest{1, 2, 3})
	digest := command.PactDigest{
		Pact: "helpdesk", Version: 3, Head: 12, Registers: sum,
		Authors: command.AuthorSum{Count: 1, Seen: 9, Refused: 3},
	}
	meta := state.Meta{
		Index: 40, Hub: [16]byte{0xab}, Epoch: 5, Pacts: []command.PactDigest{digest},
		AuditIndex: 39, AuditPacts: []command.PactDigest{digest},
	}
	return author, pact, meta
}

func membershipExample() state.Membership {
	return state.Membership{
		Nodes: []state.NodeState{{
			Name: "n1", NodeAddress: "n1:1", AgentAddress: "n1:2", Software: "v1", FeatureVersion: 9, ExpiresMillis: 5, UpdatedMillis: 6,
		}, {Name: "n2", Removed: true, RemovalReason: "dead", UpdatedMillis: 7}},
	}
}

func TestStoredRowsRoundTrip(t *testing.T) {
	author, pact, meta := storedExamples()
	gotAuthor, err := readAuthor(appendAuthor(nil, &author))
	checkRow(t, gotAuthor, author, err)
	gotPact, err := readPact(appendPact(nil, &pact))
	checkRow(t, gotPact, pact, err)
	gotMeta, err := readMeta(appendMeta(nil, &meta))
	checkRow(t, gotMeta, meta, err)
	membership := membershipExample()
	gotMembership, err := readMembership(appendMembership(nil, &membership))
	checkRow(t, gotMembership, &membership, err)
	meta.MembershipDigest = [32]byte{1}
	gotMeta, err = readMeta(appendMeta(nil, &meta))
	checkRow(t, gotMeta, meta, err)
	gotMeta, err = readMeta(appendMeta(nil, &state.Meta{}))
	checkRow(t, gotMeta, state.Meta{}, err)
}

func checkRow[T any](t *testing.T, got, want T, err error) {
	t.Helper()
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v, want %+v", got, err, want)
	}
}

// The encoding of version 1 must not change.
func TestStoredBytesAreFixed(t *testing.T) {
	author, pact, meta := storedExamples()
	register := state.StoredRegister{
		Register: crdt.NewRegister(crdttest.Op(1<<20, "acme", 3, "hello"), crdt.Position{Epoch: 5, Offset: 8}), Offset: 11,
	}
	membership := membershipExample()
	for name, got := range map[string][]byte{
		"membership": appendMembership(nil, &membership),
		"register":   appendRegister(nil, &register), "author": appendAuthor(nil, &author), "pact": appendPact(nil, &pact),
		"meta": appendMeta(nil, &meta),
	} {
		file := filepath.Join("testdata", "storage1_"+name+".bin")
		if *update {
			if err := os.WriteFile(file, got, 0o600); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s: got %x, want %x", name, got, want)
		}
	}
}

func TestDamagedRows(t *testing.T) {
	author, _, meta := storedExamples()
	author.Refused[1].To = 10 // greater than Seen
	op := crdttest.Op(1<<20, "acme", 3, "hello")
	newer := crdt.EncodeOp(&op)
	newer[0] = crdt.OpFormat + 1
	in := &recordReader{sum: sha256.New()}
	trailer := marshal(nil, &storagev1.SnapshotTrailer{Sha256: in.sum.Sum(nil)})
	read := map[string]struct {
		err  error
		want error
	}{
		"refused ranges": {second(readAuthor(appendAuthor(nil, &author))), ErrDamaged},
		"op of a newer format": {
			second(readRegister(marshal(nil, &storagev1.StoredRegister{Op: newer}), newInterner())), ErrNewer,
		},
		"no op":             {second(readRegister(nil, newInterner())), ErrDamaged},
		"hub id":            {second(readMeta(marshal(nil, &storagev1.StateMeta{Hub: []byte{1}}))), ErrDamaged},
		"truncated meta":    {second(readMeta(appendMeta(nil, &meta)[:9])), ErrDamaged},
		"pact digest":       {second(readMeta(marshal(nil, &storagev1.StateMeta{Pacts: []*storagev1.PactDigest{{}}}))), ErrDamaged},
		"truncated trailer": {in.checkTrailer(trailer[:9]), ErrDamaged},
		"no digest":         {in.checkTrailer(nil), ErrDamaged},
		"membership digest": {second(readMeta(marshal(nil, &storagev1.StateMeta{MembershipDigest: []byte{1}}))), ErrDamaged},
		"feature version 256": {
			second(readMembership(marshal(nil, &storagev1.Membership{Nodes: []*storagev1.MembershipNode{{FeatureVersion: 256}}}))), ErrDamaged,
		},
		"truncated document": {second(readPact([]byte{0x12, 9, 1})), ErrDamaged},
	}
	for name, c := range read {
		if !errors.Is(c.err, c.want) {
			t.Errorf("%s: %v, want %v", name, c.err, c.want)
		}
	}
}

func second[T any](_ T, err error) error { return err }

func FuzzReadRegister(f *testing.F) {
	s := state.StoredRegister{Register: crdt.NewRegister(crdttest.Op(1<<20, "acme", 3, "hello"), crdt.Position{Epoch: 5, Offset: 8})}
	f.Add(appendRegister(nil, &s))
	f.Fuzz(func(t *testing.T, b []byte) {
		s, err := readRegister(b, newInterner())
		if err != nil {
			return
		}
		if s.Register.Digest != s.Register.Op.Digest() {
			t.Fatal("digest does not belong to the op")
		}
		again := appendRegister(nil, s)
		var m storagev1.StoredRegister
		if err := proto.Unmarshal(again, &m); err != nil {
			t.Fatal(err)
		}
	})
}
