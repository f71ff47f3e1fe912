package keyring_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/entente-sync/entente/agent/keys/keyring"
	"github.com/entente-sync/entente/agent/keys/keyringtest"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	"github.com/entente-sync/entente/crdt/value"
	"github.com/entente-sync/entente/proto/identity"
)

// limitedPact returns a pact in which initech may not read the prices and the notes.
func limitedPact() *pact.Pact {
	readers := []crdt.Site{"acme", "globex"}
	return &pact.Pact{
		Name: "ops", Version: 1, Members: []crdt.Site{"acme", "globex", "initech"}, Record: "ticket",
		Fields: []pact.Field{
			{Name: "labels", Type: pact.TypeTextSet},
			{Name: "notes", Type: pact.TypeComments, Readers: readers},
			{Name: "price", Type: pact.TypeText, Readers: readers},
			{Name: "title", Type: pact.TypeText},
		},
		Related: []pact.RecordType{{Name: "order", Fields: []pact.Field{{Name: "price", Type: pact.TypeText, Readers: readers}}}},
	}
}

func keysAt(p *pact.Pact, site crdt.Site, rotations int) *keyring.Keyring {
	return keyring.New(keyringtest.Keys(p, identity.Agent{Site: site, Name: "main"}, nil, rotations))
}

var secretText = value.Text("4711")

func opOn(typ crdt.Type, field crdt.Field) *crdt.Op {
	return &crdt.Op{
		Key:    crdt.Key{Pact: "ops", Type: typ, Record: crdt.RecordID{1}, Field: field},
		Author: crdt.Author{Site: "acme", Agent: "main", Incarnation: 1}, Seq: 1, Stamp: 1, PactVersion: 1,
	}
}

func sealedBy(t *testing.T, k *keyring.Keyring, op *crdt.Op, v value.Value) *crdt.Op {
	t.Helper()
	var err error
	if op.Value, err = k.Seal(op, v); err != nil {
		t.Fatal(err)
	}
	return op
}

func wantOpen(t *testing.T, k *keyring.Keyring, op *crdt.Op, want error) {
	t.Helper()
	v, err := k.Open(op)
	if !errors.Is(err, want) || err == nil && !v.Equal(secretText) || k.LacksKey(op) != errors.Is(want, keyring.ErrKeyMissing) {
		t.Errorf("%s: got %s, %v; want the error %v", op.Key, v, err, want)
	}
}

func TestOnlyReadersOpenALimitedField(t *testing.T) {
	p := limitedPact()
	acme, globex, initech := keysAt(p, "acme", 0), keysAt(p, "globex", 0), keysAt(p, "initech", 0)
	wantOpen(t, initech, sealedBy(t, acme, opOn("ticket", "title"), secretText), nil)
	ids := map[string]bool{}
	for _, op := range []*crdt.Op{opOn("ticket", "price"), opOn("ticket.notes", pact.FieldEntry), opOn("order", "price")} {
		ids[keyring.KeyID(sealedBy(t, acme, op, secretText))] = true
		wantOpen(t, globex, op, nil)
		wantOpen(t, initech, op, keyring.ErrNotReader)
		if _, err := initech.Seal(op, secretText); !errors.Is(err, keyring.ErrNotReader) || bytes.Contains(op.Value, []byte("4711")) {
			t.Errorf("%s: sealing as another site gives %v; envelope %q", op.Key, err, op.Value)
		}
	}
	for _, id := range initech.KeyIDs("ops") {
		delete(ids, id)
	}
	if len(ids) != 3 {
		t.Errorf("three fields have %d keys of their own", len(ids))
	}
}

func TestHostileFormerMemberOpensNothingNewer(t *testing.T) {
	p := limitedPact()
	before, after := keysAt(p, "initech", 0), keysAt(p, "acme", 1)
	wantOpen(t, after, sealedBy(t, before, opOn("ticket", "title"), secretText), nil)
	wantOpen(t, before, sealedBy(t, after, opOn("ticket", "title"), secretText), keyring.ErrKeyMissing)
}

func TestHostileKeyOfAnotherScopeIsRefused(t *testing.T) {
	open := limitedPact()
	open.Fields[2].Readers = nil
	withPactKey := sealedBy(t, keysAt(open, "acme", 0), opOn("ticket", "price"), secretText)
	withOwnKey := sealedBy(t, keysAt(limitedPact(), "acme", 0), opOn("ticket", "price"), secretText)
	swapped := keyringtest.Keys(limitedPact(), identity.Agent{Site: "acme"}, nil, 0)
	swapped.Keys[1].Scope, swapped.Current["price"] = "price", swapped.Current["notes"]
	withNotesKey := sealedBy(t, keyring.New(swapped), opOn("ticket", "price"), secretText)

	wantOpen(t, keysAt(limitedPact(), "globex", 0), withPactKey, keyring.ErrForged)
	wantOpen(t, keysAt(limitedPact(), "globex", 0), withNotesKey, keyring.ErrForged)

	// Ops stay readable when a later version limits the readers or lifts the limit.
	next := limitedPact()
	next.Version = 2
	wantOpen(t, keysAt(next, "globex", 0), withPactKey, nil)
	wantOpen(t, keysAt(next, "globex", 0), withNotesKey, keyring.ErrForged)
	lifted := keyringtest.Keys(next, identity.Agent{Site: "globex"}, nil, 0)
	next.Fields[2].Readers = nil
	wantOpen(t, keyring.New(lifted), withOwnKey, nil)
}

func TestHostilePlainValueIsRefused(t *testing.T) {
	off := limitedPact()
	off.Unencrypted = true
	for _, field := range []crdt.Field{"title", crdt.FieldMergedInto, crdt.NumberField("acme", "desk"), crdt.LinkField("acme", "desk")} {
		op := sealedBy(t, keysAt(off, "acme", 0), opOn("ticket", field), secretText)
		wantOpen(t, keysAt(off, "globex", 0), op, nil)
		wantOpen(t, nil, op, nil)
		wantOpen(t, keysAt(limitedPact(), "globex", 0), op, keyring.ErrForged)
	}
}

func TestHostileElementUnderAnotherNameIsRefused(t *testing.T) {
	k := keysAt(limitedPact(), "acme", 0)
	element := func(text string) *crdt.Op {
		return sealedBy(t, k, opOn("ticket", k.IDKey("ops").ElementField("ops", "ticket", "labels", text)), secretText)
	}
	wantOpen(t, k, element("4711"), nil)
	wantOpen(t, k, element("other"), crdt.ErrMalformed)
}

func TestSealNeverFallsBackToPlain(t *testing.T) {
	keyless := keyringtest.Keys(limitedPact(), identity.Agent{Site: "acme"}, nil, 0)
	delete(keyless.Current, "price")
	for name, k := range map[string]*keyring.Keyring{"unknown pact": keyring.New(), "no current key": keyring.New(keyless)} {
		if _, err := k.Seal(opOn("ticket", "price"), secretText); !errors.Is(err, keyring.ErrKeyMissing) || k.HasCurrentKeys("ops") {
			t.Errorf("%s: %v", name, err)
		}
	}
	k := keysAt(limitedPact(), "initech", 0)
	if _, err := k.Seal(opOn("ticket", "title"), value.Text(strings.Repeat("x", keyring.ValueBytesMax))); !errors.Is(err, keyring.ErrOversize) {
		t.Errorf("oversize value: %v", err)
	}
	if !k.HasCurrentKeys("ops") {
		t.Error("a site needs the keys of fields that it may not read")
	}
}

func TestLinkKey(t *testing.T) {
	key, op := keyring.LinkKey{'S', 'S'}, opOn("ticket", crdt.LinkField("acme", "desk"))
	ring := keyring.New()
	var err error
	if op.Value, err = ring.LinkCipher(key).Seal(op, secretText); err != nil {
		t.Fatal(err)
	}
	if v, err := (*keyring.Keyring)(nil).LinkCipher(key).Open(op); err != nil || !v.Equal(secretText) {
		t.Errorf("got %s, %v", v, err)
	}
	if _, err := ring.LinkCipher(keyring.LinkKey{}).Open(op); err == nil {
		t.Error("another agent opens the link")
	}
	wantOpen(t, keysAt(limitedPact(), "globex", 0), op, keyring.ErrNotReader)
	if out := fmt.Sprintf("%v %v %x %d", ring.LinkCipher(key), key, key, crdt.IDKey(key)); strings.Contains(out, "83") || strings.Contains(out, "53") {
		t.Errorf("a key is printed: %s", out)
	}
}
