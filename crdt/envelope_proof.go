package crdt

import (
	"crypto/sha256"
	"math/bits"
)

// EnvelopeProof shows who wrote an op. It is part of the op's envelope, so it goes wherever the op goes.
// Package sign creates and verifies proofs.
//
// Its first byte is the number of the op's leaf in a Merkle tree, in which the root is 1 and the
// children of n are 2n and 2n+1. It is followed by one 32-byte hash for each level from the leaf
// upward, and by a 64-byte signature.
type EnvelopeProof []byte

// Sizes of proofs.
const (
	// ProofDepthMax limits the number of hashes in a proof, because the leaf's number is one byte.
	ProofDepthMax = 7
	// ProofBytesMax is the size of the largest proof.
	ProofBytesMax = 1 + ProofDepthMax*sha256.Size + signatureBytes
)

// signedFlag is set in the second byte of an envelope that has a proof.
const signedFlag = 0x80

// proofBytes returns the size of the proof of a leaf, whose number is at least 1.
func proofBytes(leaf byte) int { return 1 + (bits.Len8(leaf)-1)*sha256.Size + signatureBytes }

// Parts splits a result of ProofOf, which they alias.
func (p EnvelopeProof) Parts() (leaf byte, path, signature []byte) {
	return p[0], p[1 : len(p)-signatureBytes], p[len(p)-signatureBytes:]
}

// ProofOf returns the proof of an envelope, which it aliases. It returns nil if the envelope has
// none or its header is malformed.
func ProofOf(envelope []byte) EnvelopeProof {
	proof, _, _ := splitHeader(envelope)
	return proof
}

// WithProof returns a copy of envelope in which proof replaces any previous one. It returns
// ErrMalformed or ErrNewer if the header of envelope cannot be decoded.
func WithProof(envelope []byte, proof EnvelopeProof) ([]byte, error) {
	return AppendWithProof(make([]byte, 0, len(envelope)+len(proof)), envelope, proof)
}

// AppendWithProof is like WithProof, but appends the copy to b.
func AppendWithProof(b, envelope []byte, proof EnvelopeProof) ([]byte, error) {
	_, rest, err := splitHeader(envelope)
	if err != nil {
		return nil, err
	}
	return append(append(append(b, envelope[0], envelope[1]|signedFlag), proof...), rest...), nil
}

// AppendWithoutProof appends envelope to b as it was before it was signed.
func AppendWithoutProof(b, envelope []byte) []byte {
	proof, rest, _ := splitHeader(envelope)
	if proof == nil {
		return append(b, envelope...)
	}
	return append(append(b, envelope[0], envelope[1]&^signedFlag), rest...)
}

// WithoutProof returns a copy of envelope as it was before it was signed.
func WithoutProof(envelope []byte) []byte { return AppendWithoutProof(nil, envelope) }
