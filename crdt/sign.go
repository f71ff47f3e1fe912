package crdt

import (
	"crypto/ed25519"
	"errors"
	"fmt"
)

// Errors of Verify, to be matched with errors.Is.
var (
	ErrUnsigned = errors.New("the op has no signature")
	ErrForged   = errors.New("the op's signature is invalid")
)

// signer is everything besides a batch on which the validity of its signature depends.
type signer struct{ key, pactID [32]byte }

// Sign divides ops into batches, signs each with Ed25519, and sets Op.Batch. pactID is the hash of the pact's first
// version; a signature is not valid in any other pact. It returns an error, and changes no op, if key has the wrong size.
func Sign(key ed25519.PrivateKey, pactID [32]byte, ops []*Op) error {
	if len(key) != ed25519.PrivateKeySize {
		return fmt.Errorf("sign: key of %d bytes", len(key))
	}
	for len(ops) > 0 {
		b := packBatch(ops)
		b.signature = ed25519.Sign(key, b.message(pactID))
		for _, op := range ops[:len(b.ops)] {
			op.Batch = b
		}
		ops = ops[len(b.ops):]
	}
	return nil
}

// message returns the bytes that are signed.
func (b *Batch) message(pactID [32]byte) []byte {
	const domain = "entente batch 1\x00"
	m := append(append(make([]byte, 0, len(domain)+(1+len(b.changes))*len(Digest{})), domain...), pactID[:]...)
	for i := range b.changes {
		m = append(m, b.change(uint8(i)).hash[:]...)
	}
	return m
}

// Verify checks that the owner of key signed op for the pact with the given ID, and otherwise returns ErrUnsigned or
// ErrForged. A valid signature is checked only once for all ops of a Batch. An op's digest does not cover the signature,
// so an equal digest never replaces verification.
func Verify(key ed25519.PublicKey, pactID [32]byte, op *Op) error {
	b := op.Batch
	if b == nil {
		return ErrUnsigned
	}
	if _, ok := op.isInBatch(); !ok || len(key) != ed25519.PublicKeySize {
		return ErrForged
	}
	if known := b.verified.Load(); known != nil && *known == (signer{[32]byte(key), pactID}) {
		return nil
	}
	if !ed25519.Verify(key, b.message(pactID), b.signature) {
		return ErrForged
	}
	b.verified.Store(&signer{[32]byte(key), pactID})
	return nil
}

// Authored returns the op whose signature vouches for op: the losing op if op is a conflict record, and
// otherwise op itself. The errors are those of DecodeConflict.
func Authored(op *Op) (*Op, error) {
	if !op.Key.Field.IsConflict() {
		return op, nil
	}
	conflict, err := DecodeConflict(op)
	if err != nil {
		return nil, err
	}
	return &conflict.Loser, nil
}
