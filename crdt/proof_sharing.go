package crdt

import (
	"crypto/sha256"
)

// ProofBlockBytes is the unit in which ProofSharing omits the end of a proof: one hash, or half a
// signature.
const ProofBlockBytes = sha256.Size

// ProofSharing shortens a sequence of envelopes, or restores it. Consecutive ops are usually
// neighbors in one tree, so their proofs end with the same hashes and signature. A shortened
// envelope lacks the last blocks of its proof that equal those of the previous proof in the
// sequence; their number is sent separately.
//
// The zero ProofSharing starts a sequence. It aliases the last complete envelope that had a proof,
// which must not change while the sequence continues.
type ProofSharing struct {
	previous EnvelopeProof
}

// Shorten returns the parts of the next envelope before and after the omitted blocks, and the
// number of those blocks.
func (s *ProofSharing) Shorten(envelope []byte) (before, after []byte, blocks byte) {
	proof, after, _ := splitHeader(envelope)
	if proof == nil {
		return envelope, nil, 0
	}
	kept, other := len(proof), len(s.previous)
	for kept > ProofBlockBytes && other > ProofBlockBytes {
		if *(*[ProofBlockBytes]byte)(proof[kept-ProofBlockBytes:]) != *(*[ProofBlockBytes]byte)(s.previous[other-ProofBlockBytes:]) {
			break
		}
		kept, other, blocks = kept-ProofBlockBytes, other-ProofBlockBytes, blocks+1
	}
	s.previous = proof
	return envelope[:2+kept], after, blocks
}

// AppendRestored appends the next envelope to b, given its shortened form and the number of omitted
// blocks. It reports false if the two proofs cannot have so many blocks in common.
func (s *ProofSharing) AppendRestored(b, short []byte, blocks byte) (_ []byte, ok bool) {
	start := len(b)
	if omitted := int(blocks) * ProofBlockBytes; omitted > 0 {
		if len(short) < 3 || short[1]&signedFlag == 0 || short[2] == 0 || omitted >= len(s.previous) {
			return b, false
		}
		end := 2 + proofBytes(short[2]) - omitted
		if end < 3 || end > len(short) {
			return b, false
		}
		b = append(append(b, short[:end]...), s.previous[len(s.previous)-omitted:]...)
		short = short[end:]
	}
	b = append(b, short...)
	if proof := ProofOf(b[start:]); proof != nil {
		s.previous = proof
	}
	return b, true
}
