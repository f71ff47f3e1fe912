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

func opsPact() *pact.Pact {
	return &pact.Pact{
		Name: "ops", Version: 1, Members: []crdt.Site{"acme", "globex", "initech"}, Record: "ticket",
		Fields: []pact.Field{
			{Name: "labels", Type: pact.TypeTextSet},
			{Name: "notes", Type: pact.TypeComments},
			{Name: "price", Type: pact.TypeText},
			{Name: "title", Type: pact.TypeText},
		},
		Related: []pact.RecordType{{Name: "order", Fields: []pact.Field{{Name: "price", Type: pact.TypeText}}}},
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

func TestEveryMemberOpensEveryField(t *testing.T) {
	p := opsPact()
	for _, op := range []*crdt.Op{opOn("ticket", "price"), opOn("ticket.notes", pact.FieldEntry), opOn("order", "price")} {
		if sealedBy(t, keysAt(p, "acme", 0), op, secretText); bytes.Contains(op.Value, []byte("4711")) {
			t.Errorf("%s is not encrypted: %q", op.Key, op.Value)
		}
		for _, site := range p.Members {
			wantOpen(t, keysAt(p, site, 0), op, nil)
		}
	}
}

func TestHostileFormerMemberOpensNothingNewer(t *testing.T) {
	p := opsPact()
	before, after := keysAt(p, "initech", 0), keysAt(p, "acme", 1)
	wantOpen(t, after, sealedBy(t, before, opOn("ticket", "title"), secretText), nil)
	wantOpen(t, before, sealedBy(t, after, opOn("ticket", "title"), secretText), keyring.ErrKeyMissing)
}

func TestHostilePlainValueIsRefused(t *testing.T) {
	off := opsPact()
	off.Unencrypted = true
	for _, field := range []crdt.Field{"title", crdt.FieldMergedInto, crdt.NumberField("acme", "desk"), crdt.LinkField("acme", "desk")} {
		op := sealedBy(t, keysAt(off, "acme", 0), opOn("ticket", field), secretText)
		wantOpen(t, keysAt(off, "globex", 0), op, nil)
		wantOpen(t, nil, op, nil)
		wantOpen(t, keysAt(opsPact(), "globex", 0), op, keyring.ErrForged)
	}
}

func TestHostileElementUnderAnotherNameIsRefused(t *testing.T) {
	k := keysAt(opsPact(), "acme", 0)
	element := func(text string) *crdt.Op {
		return sealedBy(t, k, opOn("ticket", k.IDKey("ops").ElementField("ops", "ticket", "labels", text)), secretText)
	}
	wantOpen(t, k, element("4711"), nil)
	wantOpen(t, k, element("other"), crdt.ErrMalformed)
}

func TestSealNeverFallsBackToPlain(t *testing.T) {
	keyless := keyringtest.Keys(opsPact(), identity.Agent{Site: "acme"}, nil, 0)
	keyless.Current = ""
	for name, k := range map[string]*keyring.Keyring{"unknown pact": keyring.New(), "no current key": keyring.New(keyless)} {
		if _, err := k.Seal(opOn("ticket", "price"), secretText); !errors.Is(err, keyring.ErrKeyMissing) || k.HasCurrentKeys("ops") {
			t.Errorf("%s: %v", name, err)
		}
	}
	k := keysAt(opsPact(), "initech", 0)
	if _, err := k.Seal(opOn("ticket", "title"), value.Text(strings.Repeat("x", keyring.ValueBytesMax))); !errors.Is(err, keyring.ErrOversize) {
		t.Errorf("oversize value: %v", err)
	}
	if !k.HasCurrentKeys("ops") {
		t.Error("the keyring has no current key")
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
	wantOpen(t, keysAt(opsPact(), "globex", 0), op, keyring.ErrNotReader)
	if out := fmt.Sprintf("%v %v %x %d", ring.LinkCipher(key), key, key, crdt.IDKey(key)); strings.Contains(out, "83") || strings.Contains(out, "53") {
		t.Errorf("a key is printed: %s", out)
	}
}
