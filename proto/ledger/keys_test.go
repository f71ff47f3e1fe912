package ledger

import (
	"crypto/ecdh"
	"encoding/hex"
	"errors"
	"testing"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	pactv1 "github.com/entente-sync/entente/proto/entente/pact/v1"
)

func TestLowOrderPointsAreRefused(t *testing.T) {
	id := NewIdentity("acme", "a1", [32]byte{1})
	if !isUsableWrappingKey(id.public.Wrapping) {
		t.Error("an ordinary key is refused")
	}
	for _, text := range lowOrderPoints {
		for _, topBit := range []byte{0, 0x80} {
			point, _ := hex.DecodeString(text)
			point[31] |= topBit
			public, err := ecdh.X25519().NewPublicKey(point)
			if err == nil {
				_, err = id.wrapping.ECDH(public)
			}
			if err == nil || isUsableWrappingKey([32]byte(point)) {
				t.Errorf("%x: ECDH returned %v, usable = %v", point, err, isUsableWrappingKey([32]byte(point)))
			}
		}
	}
}

func TestHostileKeysAndGrantsAreRefused(t *testing.T) {
	acme, outsider := NewIdentity("acme", "a1", [32]byte{1}), NewIdentity("initech", "a1", [32]byte{2})
	terms := &pact.Pact{Name: "ops", Version: 1, Members: []crdt.Site{"acme"}, Record: "ticket", Fields: []pact.Field{{Name: "title", Type: pact.TypeText}}}
	idKey, existing, fresh := [32]byte{3}, [32]byte{4}, [32]byte{5}
	l := New("ops")
	apply := func(e Entry, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		if l, err = l.Apply(e); err != nil {
			t.Fatal(err)
		}
	}
	apply(Found(terms, idKey, 1, acme))
	apply(l.NewKey(acme, existing, nil, 1))

	for name, c := range map[string]struct {
		signer, recipient *Identity
		secret            [32]byte
		isIDKey           bool
		want              error
	}{
		"a second ID key":                     {acme, acme, fresh, true, ErrMalformed},
		"a key of values granted as ID key":   {acme, acme, existing, true, ErrMalformed},
		"the ID key granted as key of values": {acme, acme, idKey, false, ErrMalformed},
		"a new key for an outsider":           {acme, outsider, fresh, false, ErrSignature},
		"a grant to an outsider":              {acme, outsider, existing, false, ErrSignature},
		"a grant by an outsider":              {outsider, acme, existing, false, ErrSignature},
	} {
		m, err := l.wrap(c.secret, c.isIDKey, []PublicKey{c.recipient.public})
		if err != nil {
			t.Fatal(err)
		}
		body := &pactv1.Statement{Kind: &pactv1.Statement_Grant{Grant: m}}
		if c.secret == fresh {
			body.Kind = &pactv1.Statement_NewKey{NewKey: m}
		}
		if _, err := l.Apply(l.statement(c.signer, 2, body)); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
