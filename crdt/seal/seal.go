// Package seal encrypts values into envelopes that only holders of a key can read. The hub stores
// and merges envelopes without opening them. See crdt.Plain for unencrypted envelopes.
//
// Within crdt, it may import crdt and value/...
package seal

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"math/bits"
	"sync"

	"golang.org/x/crypto/blake2b"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// Format is the version byte of an envelope; see crdt.EnvelopeFormat.
const Format = crdt.EnvelopeFormat

// KeyIDBytesMax limits the length of a key ID.
const KeyIDBytesMax = crdt.KeyIDBytesMax

// Errors, to be matched with errors.Is.
var (
	ErrNewer   = crdt.ErrNewer
	ErrKey     = crdt.ErrSealed
	ErrInvalid = crdt.ErrEnvelope
	ErrForged  = errors.New("sealed value does not belong to this op")
)

// Key is an encryption key. ID is public, and Secret must be uniformly random. Retire a key before
// it has sealed 2^32 values.
type Key struct {
	ID     string
	Secret [32]byte
}

// String returns the ID and hides the secret.
func (k Key) String() string { return "key " + k.ID + " ***" }

// Format hides the secret from every fmt verb.
func (k Key) Format(f fmt.State, _ rune) { _, _ = f.Write([]byte(k.String())) }

// MarshalText hides the secret from JSON and structured logs. The result cannot be unmarshaled.
func (k Key) MarshalText() ([]byte, error) { return []byte(k.String()), nil }

// KeyID returns the ID of the key that sealed envelope, which is empty if it is unencrypted. The
// result aliases envelope.
func KeyID(envelope []byte) ([]byte, error) {
	id, _, err := crdt.SplitEnvelope(envelope)
	return id, err
}

// ValueBytesMax limits the canonical encoding of a value. The rest of crdt.ValueBytesMax is for the
// envelope's header, the nonce and the tag.
const ValueBytesMax = crdt.ValueBytesMax - 512

// Cipher seals and opens values with one key. It is safe for concurrent use.
type Cipher struct {
	id      []byte
	root    []byte // from which the value keys are derived
	scratch sync.Pool
}

// scratch is the memory of one call of Seal or Open.
type scratch struct {
	mac         hash.Hash // with the key for nonces
	aad, padded []byte
	sum         [blake2b.Size256]byte
}

// NewCipher derives the keys for encryption and for nonces from k. It returns ErrInvalid if the key
// ID is empty or too long.
func NewCipher(k Key) (*Cipher, error) {
	if k.ID == "" || len(k.ID) > KeyIDBytesMax {
		return nil, fmt.Errorf("%w: key id of %d bytes", ErrInvalid, len(k.ID))
	}
	rootKey, err := k.derive("entente seal 1 value key")
	if err != nil {
		return nil, err
	}
	nonceKey, err := k.derive("entente seal 1 nonce")
	if err != nil {
		return nil, err
	}
	c := &Cipher{id: []byte(k.ID), root: rootKey}
	c.scratch.New = func() any { return &scratch{mac: must(blake2b.New256(nonceKey))} }
	return c, nil
}

// Format hides the keys from every fmt verb.
func (c *Cipher) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, Key{ID: string(c.id)}) }

// Seal pads v, encrypts it with XChaCha20-Poly1305 and returns the envelope. All fields of op
// except Value are authenticated, so the envelope cannot be moved to another op. The nonce is a MAC of those
// fields and v. Sealing is therefore deterministic, and different contents never share a nonce, even
// with the same author and sequence number.
func (c *Cipher) Seal(op *crdt.Op, v value.Value) []byte {
	s := c.scratch.Get().(*scratch)
	defer c.scratch.Put(s)
	s.aad, s.padded = appendAdditionalData(s.aad[:0], op, c.id), pad(v.Append(s.padded[:0]))
	nonce := s.nonce()
	aead := c.valueKey(nonce).aead()
	out := make([]byte, 0, 2+len(c.id)+NonceBytes+len(s.padded)+aead.Overhead())
	out = append(append(out, Format, byte(len(c.id))), c.id...)
	out = append(out, nonce...)
	return aead.Seal(out, zeroNonce, s.padded, s.aad)
}

// Open decrypts op.Value. It returns ErrNewer or ErrInvalid for an unreadable envelope, ErrKey if
// another key sealed it, and ErrForged if it was modified or sealed for another op.
func (c *Cipher) Open(op *crdt.Op) (value.Value, error) { return decode(c.OpenEncoded(op)) }

// OpenEncoded is like Open, but returns the value's encoding without checking it.
func (c *Cipher) OpenEncoded(op *crdt.Op) ([]byte, error) {
	id, body, err := crdt.SplitEnvelope(op.Value)
	switch {
	case err != nil:
		return nil, err
	case !bytes.Equal(id, c.id):
		return nil, fmt.Errorf("%w: key %q", ErrKey, id)
	case len(body) < NonceBytes:
		return nil, fmt.Errorf("%w: body of %d bytes", ErrInvalid, len(body))
	}
	s := c.scratch.Get().(*scratch)
	defer c.scratch.Put(s)
	return s.open(c.valueKey(body[:NonceBytes]), op, c.id, body)
}

func (s *scratch) open(key ValueKey, op *crdt.Op, id, body []byte) (_ []byte, err error) {
	s.aad = appendAdditionalData(s.aad[:0], op, id)
	s.padded, err = key.aead().Open(s.padded[:0], zeroNonce, body[NonceBytes:], s.aad)
	if err != nil {
		return nil, fmt.Errorf("%w: op %s", ErrForged, op.ID())
	}
	plain, ok := bytes.CutSuffix(bytes.TrimRight(s.padded, "\x00"), []byte{padMark})
	if !ok || len(plain) == 0 {
		return nil, fmt.Errorf("%w: padding", ErrInvalid)
	}
	return bytes.Clone(plain), nil
}

// decode decodes the result of open.
func decode(plain []byte, err error) (value.Value, error) {
	if err != nil {
		return value.Value{}, err
	}
	v, err := value.Decode(plain)
	if err != nil {
		return value.Value{}, fmt.Errorf("%w: %w", ErrInvalid, err)
	}
	return v, nil
}

// A plaintext is followed by padMark and zeros (ISO/IEC 7816-4), up to a multiple of padBytesMin or
// of a larger power of two.
const (
	padMark     = 0x80
	padBytesMin = 64
)

// pad pads b so that all short values have the same length. For long ones it uses Padmé (Nikitin
// et al., "Reducing Metadata Leakage from Encrypted Files and Communication with PURBs", 2019),
// which reveals only the leading bits of the length.
func pad(b []byte) []byte {
	b = append(b, padMark)
	exponent := bits.Len(uint(len(b))) - 1
	step := max(padBytesMin, 1<<(exponent-bits.Len(uint(exponent))))
	size := min((len(b)+step-1)/step*step, ValueBytesMax+1)
	return append(b, make([]byte, max(size-len(b), 0))...)
}

// appendAdditionalData appends the authenticated data: the op's canonical encoding with the key ID in
// place of the value.
func appendAdditionalData(b []byte, op *crdt.Op, keyID []byte) []byte {
	bare := *op
	bare.Value = keyID
	return bare.AppendCanonical(append(b, "entente value 1\x00"...))
}

// NonceBytes is the length of a nonce.
const NonceBytes = 12

// derive returns the key for one purpose (HKDF-SHA-256).
func (k Key) derive(purpose string) ([]byte, error) {
	return hkdf.Key(sha256.New, k.Secret[:], nil, purpose, 32)
}

// must returns the result of a constructor that fails only for a key or nonce of the wrong length.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (s *scratch) nonce() []byte {
	s.mac.Reset()
	s.mac.Write(binary.BigEndian.AppendUint64(s.sum[:0], uint64(len(s.aad))))
	s.mac.Write(s.aad)
	s.mac.Write(s.padded)
	return s.mac.Sum(s.sum[:0])[:NonceBytes]
}
