package seal

import (
	"crypto/cipher"
	"fmt"

	"golang.org/x/crypto/chacha20"
	"golang.org/x/crypto/chacha20poly1305"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// ValueKey is the key of one envelope: the subkey that XChaCha20-Poly1305 (draft-irtf-cfrg-xchacha-03) derives from its nonce.
// It reveals nothing about the [Key] or its other envelopes, so a holder of the Key can disclose single values.
type ValueKey [32]byte

// Format hides the key from every fmt verb.
func (ValueKey) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, "value key ***") }

// ValueKey returns the key of op's envelope, or an error of Open. It authenticates the envelope, because
// a forged op could otherwise obtain the key of another value by copying its nonce.
func (c *Cipher) ValueKey(op *crdt.Op) (ValueKey, error) {
	if _, err := c.Open(op); err != nil {
		return ValueKey{}, err
	}
	return c.valueKey(Nonce(op.Value)), nil
}

// Open is like [Cipher.Open], but ignores the nonce, which has only selected k. It returns ErrForged if k is the key of another envelope.
func (k ValueKey) Open(op *crdt.Op) (value.Value, error) {
	id, body, err := crdt.SplitEnvelope(op.Value)
	if err != nil {
		return value.Value{}, err
	}
	if len(body) < NonceBytes {
		return value.Value{}, fmt.Errorf("%w: body of %d bytes", ErrInvalid, len(body))
	}
	return decode(new(scratch).open(k, op, id, body))
}

// Nonce returns the nonce of a sealed envelope, which it aliases, or nil.
func Nonce(envelope []byte) []byte {
	id, body, err := crdt.SplitEnvelope(envelope)
	if err != nil || len(id) == 0 || len(body) < NonceBytes {
		return nil
	}
	return body[:NonceBytes:NonceBytes]
}

func (k ValueKey) aead() cipher.AEAD { return must(chacha20poly1305.New(k[:])) }

// XChaCha20 gets an envelope's nonce followed by zeros. The first 16 bytes select the value key, so the nonce that remains is zero.
var zeroNonce = make([]byte, chacha20poly1305.NonceSize)

func (c *Cipher) valueKey(nonce []byte) ValueKey {
	var padded [16]byte
	copy(padded[:], nonce)
	return ValueKey(must(chacha20.HChaCha20(c.root, padded[:])))
}
