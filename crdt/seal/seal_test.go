package seal_test

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/blake2b"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/seal"
	"github.com/entente-sync/entente/crdt/value"
)

func key(id string, fill byte) seal.Key {
	k := seal.Key{ID: id}
	for i := range k.Secret {
		k.Secret[i] = fill
	}
	return k
}

func linkOp() crdt.Op {
	return crdt.Op{
		Key: crdt.Key{
			Pact: "helpdesk", Type: "ticket", Record: crdt.RecordID{1},
			Field: crdt.LinkField("acme", "redmine"),
		},
		Stamp:    crdt.StampOf(1_700_000_000_000, 3),
		Author:   crdt.Author{Site: "acme", Agent: "one", Incarnation: 2},
		Seq:      7,
		Base:     crdt.Base{Origin: crdt.Position{Epoch: 9, Offset: 4}},
		Evidence: crdt.Evidence{Class: crdt.EvidenceHistory},
	}
}

func sealed(t testing.TB, k seal.Key, op crdt.Op, v value.Value) crdt.Op {
	t.Helper()
	op.Value = newCipher(t, k).Seal(&op, v)
	return op
}

func newCipher(t testing.TB, k seal.Key) *seal.Cipher {
	t.Helper()
	c, err := seal.NewCipher(k)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestPaddingHidesLengths(t *testing.T) {
	k := key(strings.Repeat("k", seal.KeyIDBytesMax), 5)
	size := func(v value.Value) int {
		op := sealed(t, k, linkOp(), v)
		if got, err := newCipher(t, k).Open(&op); err != nil || !got.Equal(v) {
			t.Fatalf("a value of %d bytes does not open: %v", len(v.Canonical()), err)
		}
		return len(op.Value)
	}
	for _, v := range []value.Value{
		value.Bool(true), value.Int(0), value.Int(1 << 62), value.Text("new"), value.Text(strings.Repeat("x", 61)), value.Bytes([]byte{0x80, 0}),
	} {
		if got, want := size(v), size(value.Null()); got != want {
			t.Errorf("%s has %d bytes, null has %d", v, got, want)
		}
	}
	sizes := map[int]bool{}
	for n := 0; n < seal.ValueBytesMax-4; n += 61 {
		got := size(value.Text(strings.Repeat("x", n)))
		if sizes[got] = true; got > n+n/8+128 {
			t.Errorf("a text of %d bytes grows to %d", n, got)
		}
	}
	if len(sizes) > 128 {
		t.Errorf("envelopes have %d different lengths", len(sizes))
	}
	const proofBytesMax = 400
	if got := size(value.Text(strings.Repeat("x", seal.ValueBytesMax-4))); got+proofBytesMax > crdt.ValueBytesMax {
		t.Errorf("the largest value has %d bytes and leaves no room for its envelope", got)
	}
}

func TestSealRoundTrip(t *testing.T) {
	k, v := key("acme-1", 5), value.Text("4711")
	op := sealed(t, k, linkOp(), v)
	got, err := newCipher(t, k).Open(&op)
	if err != nil || !got.Equal(v) {
		t.Fatalf("got %s, %v", got, err)
	}
	if id, err := seal.KeyID(op.Value); err != nil || string(id) != "acme-1" {
		t.Errorf("key id %q, %v", id, err)
	}
	if bytes.Contains(op.Value, []byte("4711")) {
		t.Error("the envelope shows its content")
	}
	if again := sealed(t, k, linkOp(), v); !bytes.Equal(again.Value, op.Value) {
		t.Error("sealing is not deterministic")
	}
	if other := sealed(t, k, linkOp(), value.Text("4712")); bytes.Equal(nonce(other), nonce(op)) {
		t.Error("two contents of one (author, seq) share a nonce")
	}
}

func nonce(op crdt.Op) []byte { return op.Value[2+len("acme-1"):][:12] }

func TestEnvelopeOpensInNoOtherOp(t *testing.T) {
	k := key("acme-1", 5)
	op := sealed(t, k, linkOp(), value.Text("4711"))
	moves := map[string]func(*crdt.Op){
		"pact":         func(o *crdt.Op) { o.Key.Pact = "other" },
		"type":         func(o *crdt.Op) { o.Key.Type = "task" },
		"record":       func(o *crdt.Op) { o.Key.Record[15] = 1 },
		"field":        func(o *crdt.Op) { o.Key.Field = crdt.LinkField("acme", "rt") },
		"stamp":        func(o *crdt.Op) { o.Stamp++ },
		"site":         func(o *crdt.Op) { o.Author.Site = "globex" },
		"agent":        func(o *crdt.Op) { o.Author.Agent = "two" },
		"incarnation":  func(o *crdt.Op) { o.Author.Incarnation++ },
		"seq":          func(o *crdt.Op) { o.Seq++ },
		"pred":         func(o *crdt.Op) { o.Base.Pred = o.ID() },
		"origin":       func(o *crdt.Op) { o.Base.Origin.Offset++ },
		"pact version": func(o *crdt.Op) { o.PactVersion++ },
		"binding":      func(o *crdt.Op) { o.Binding++ },
		"evidence":     func(o *crdt.Op) { o.Evidence.Class = crdt.EvidencePoll },
	}
	for name, move := range moves {
		moved := op
		move(&moved)
		if _, err := newCipher(t, k).Open(&moved); !errors.Is(err, seal.ErrForged) {
			t.Errorf("another %s: %v, want ErrForged", name, err)
		}
	}
}

func TestEveryFlippedByteIsRefused(t *testing.T) {
	k := key("acme-1", 5)
	op := sealed(t, k, linkOp(), value.Text("4711"))
	for i := range op.Value {
		for bit := range 8 {
			flipped := op
			flipped.Value = bytes.Clone(op.Value)
			flipped.Value[i] ^= 1 << bit
			if _, err := newCipher(t, k).Open(&flipped); err == nil {
				t.Fatalf("byte %d, bit %d: accepted", i, bit)
			}
		}
	}
	for n := range op.Value {
		short := op
		short.Value = op.Value[:n]
		if _, err := newCipher(t, k).Open(&short); err == nil {
			t.Fatalf("first %d bytes: accepted", n)
		}
	}
}

func TestRefusalsHaveTheirOwnErrors(t *testing.T) {
	k := key("acme-1", 5)
	op := sealed(t, k, linkOp(), value.Text("4711"))
	newer := op
	newer.Value = append([]byte{seal.Format + 1}, op.Value[1:]...)
	if _, err := newCipher(t, k).Open(&newer); !errors.Is(err, seal.ErrNewer) || errors.Is(err, seal.ErrInvalid) {
		t.Errorf("newer format: %v", err)
	}
	if _, err := crdt.OpenPlain(newer.Value); !errors.Is(err, seal.ErrNewer) {
		t.Errorf("newer format, plain: %v", err)
	}
	if _, err := newCipher(t, key("acme-2", 5)).Open(&op); !errors.Is(err, seal.ErrKey) {
		t.Errorf("another key: %v", err)
	}
	if _, err := newCipher(t, key("acme-1", 6)).Open(&op); !errors.Is(err, seal.ErrForged) {
		t.Errorf("another secret of the same id: %v", err)
	}
	if _, err := crdt.OpenPlain(op.Value); !errors.Is(err, seal.ErrKey) {
		t.Errorf("sealed, opened as plain: %v", err)
	}
	for _, id := range []string{"", strings.Repeat("k", seal.KeyIDBytesMax+1)} {
		if _, err := seal.NewCipher(key(id, 5)); !errors.Is(err, seal.ErrInvalid) {
			t.Errorf("key id %q: %v", id, err)
		}
	}
	if _, err := crdt.OpenPlain([]byte{seal.Format}); !errors.Is(err, seal.ErrInvalid) {
		t.Errorf("cut envelope: %v", err)
	}
}

func TestKeyNeverPrintsItsSecret(t *testing.T) {
	k := key("acme-1", 'S')
	if out, err := json.Marshal(map[string]any{"key": k, "pointer": &k}); err != nil || strings.Contains(string(out), "83") {
		t.Errorf("the JSON encoding, which logs use, contains the secret: %s, %v", out, err)
	}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		out := fmt.Sprintf(verb, k)
		for _, leak := range []string{"SSSS", "5353", "83 83", "0x53"} {
			if strings.Contains(out, leak) {
				t.Errorf("%s prints %s", verb, out)
			}
		}
	}
}

func FuzzOpen(f *testing.F) {
	k := key("acme-1", 5)
	f.Add(sealed(f, k, linkOp(), value.Text("4711")).Value)
	f.Add(crdt.Plain(value.Null()))
	f.Add([]byte{2, 0, 0})
	f.Add([]byte{1, 33})
	f.Fuzz(func(t *testing.T, envelope []byte) {
		op := linkOp()
		op.Value = envelope
		if v, err := newCipher(t, k).Open(&op); err == nil {
			if again := sealed(t, k, op, v); !bytes.Equal(again.Value, envelope) {
				t.Fatal("Open accepted an envelope that Seal does not produce")
			}
		}
		if v, err := crdt.OpenPlain(envelope); err == nil && !bytes.Equal(crdt.Plain(v), envelope) {
			t.Fatal("a plain envelope has two encodings")
		}
	})
}

func BenchmarkSeal(b *testing.B) {
	c, op, v := newCipher(b, key("acme-1", 5)), linkOp(), value.Text("4711")
	b.ReportAllocs()
	for b.Loop() {
		c.Seal(&op, v)
	}
}

func TestValueKeyOpensOneEnvelope(t *testing.T) {
	k := key("acme-1", 5)
	c, current, old := newCipher(t, k), sealed(t, k, linkOp(), value.Text("new")), sealed(t, k, linkOp(), value.Text("old"))
	valueKey, err := c.ValueKey(&current)
	if err != nil {
		t.Fatal(err)
	}
	if v, err := valueKey.Open(&current); err != nil || v.AsText() != "new" {
		t.Errorf("got %s, %v", v, err)
	}
	if _, err := valueKey.Open(&old); !errors.Is(err, seal.ErrForged) {
		t.Errorf("another envelope gives %v", err)
	}
	old.Seq++
	if _, err := c.ValueKey(&old); !errors.Is(err, seal.ErrForged) {
		t.Errorf("the key of an envelope that was copied into another op: %v", err)
	}
}

// The envelope is rebuilt here from docs/develop/formats.md, with the library's XChaCha20-Poly1305 in one piece.
func TestFormat(t *testing.T) {
	k, v := key("k1", 7), value.Text("hello")
	op := sealed(t, k, linkOp(), v)
	nonceKey, err1 := hkdf.Key(sha256.New, k.Secret[:], nil, "entente seal 1 nonce", 32)
	rootKey, err2 := hkdf.Key(sha256.New, k.Secret[:], nil, "entente seal 1 value key", 32)
	mac, err3 := blake2b.New256(nonceKey)
	aead, err4 := chacha20poly1305.NewX(rootKey)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		t.Fatal(err)
	}
	bare := linkOp()
	bare.Value = []byte(k.ID)
	aad, padded := bare.AppendCanonical([]byte("entente value 1\x00")), make([]byte, 64)
	copy(padded, append(v.Canonical(), 0x80))
	mac.Write(slices.Concat(binary.BigEndian.AppendUint64(nil, uint64(len(aad))), aad, padded))
	nonce := mac.Sum(nil)[:12]
	want := aead.Seal(slices.Concat([]byte("\x01\x02k1"), nonce), slices.Concat(nonce, make([]byte, 12)), padded, aad)
	if !bytes.Equal(op.Value, want) {
		t.Errorf("envelope\n%x, want\n%x", op.Value, want)
	}
}
