// Package seal encrypts values into envelopes that only holders of a key can read. The hub stores
// and merges envelopes without opening them. See crdt.Plain for unencrypted envelopes.
package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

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

// Plain returns an unencrypted envelope of v.
func Plain(v value.Value) []byte { return crdt.Plain(v) }

// KeyID returns the ID of the key that sealed envelope, or "" if it is unencrypted.
func KeyID(envelope []byte) (string, error) {
	id, _, err := crdt.SplitEnvelope(envelope)
	return id, err
}

// OpenPlain decodes an unencrypted envelope. A sealed one gives ErrKey.
func OpenPlain(envelope []byte) (value.Value, error) { return crdt.OpenPlain(envelope) }

// Seal encrypts v with AES-256-GCM. All fields of op except Value are authenticated, so the
// envelope cannot be moved to another op. The nonce is a MAC of those fields and v. Sealing is
// therefore deterministic, and different contents never share a nonce, even with the same author
// and sequence number.
//
// It returns ErrInvalid if the key ID is empty or too long.
func Seal(k Key, op *crdt.Op, v value.Value) ([]byte, error) {
	keys, err := k.derive()
	if err != nil {
		return nil, err
	}
	aad, plain := additionalData(k.ID, op), v.Canonical()
	nonce := keys.nonce(aad, plain)
	out := append([]byte{Format, byte(len(k.ID))}, k.ID...)
	out = append(out, nonce...)
	return keys.aead.Seal(out, nonce, plain, aad), nil
}

// Open decrypts op.Value. It returns ErrNewer or ErrInvalid for an unreadable envelope, ErrKey if
// another key sealed it, and ErrForged if it was modified or sealed for another op.
func Open(k Key, op *crdt.Op) (value.Value, error) {
	id, body, err := crdt.SplitEnvelope(op.Value)
	if err != nil {
		return value.Value{}, err
	}
	if id != k.ID {
		return value.Value{}, fmt.Errorf("%w: key %q", ErrKey, id)
	}
	keys, err := k.derive()
	if err != nil {
		return value.Value{}, err
	}
	if len(body) < nonceBytes {
		return value.Value{}, fmt.Errorf("%w: body of %d bytes", ErrInvalid, len(body))
	}
	plain, err := keys.aead.Open(nil, body[:nonceBytes], body[nonceBytes:], additionalData(k.ID, op))
	if err != nil {
		return value.Value{}, fmt.Errorf("%w: op %s", ErrForged, op.ID())
	}
	return value.Decode(plain)
}

// additionalData returns the authenticated data: the op's canonical encoding with the key ID in
// place of the value.
func additionalData(keyID string, op *crdt.Op) []byte {
	bare := *op
	bare.Value = []byte(keyID)
	return bare.AppendCanonical([]byte("entente value 1\x00"))
}

const nonceBytes = 12

// derivedKeys holds the keys that are derived from a secret, one for each purpose.
type derivedKeys struct {
	aead     cipher.AEAD
	nonceKey []byte
}

func (k Key) derive() (derivedKeys, error) {
	if k.ID == "" || len(k.ID) > KeyIDBytesMax {
		return derivedKeys{}, fmt.Errorf("%w: key id of %d bytes", ErrInvalid, len(k.ID))
	}
	sealKey, err := hkdf.Key(sha256.New, k.Secret[:], nil, "entente seal 1 aead", 32)
	if err != nil {
		return derivedKeys{}, err
	}
	nonceKey, err := hkdf.Key(sha256.New, k.Secret[:], nil, "entente seal 1 nonce", 32)
	if err != nil {
		return derivedKeys{}, err
	}
	block, err := aes.NewCipher(sealKey)
	if err != nil {
		return derivedKeys{}, err
	}
	aead, err := cipher.NewGCM(block)
	return derivedKeys{aead: aead, nonceKey: nonceKey}, err
}

func (k derivedKeys) nonce(aad, plain []byte) []byte {
	mac := hmac.New(sha256.New, k.nonceKey)
	mac.Write(binary.BigEndian.AppendUint64(nil, uint64(len(aad))))
	mac.Write(aad)
	mac.Write(plain)
	return mac.Sum(nil)[:nonceBytes]
}
