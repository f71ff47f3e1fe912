package crdt

import (
	"encoding/binary"
	"encoding/hex"
	"math/bits"

	"golang.org/x/crypto/blake2b"
)

// Digest is the BLAKE2b-256 (RFC 7693) of an op's canonical encoding. Signing does not change it. It identifies
// the op's content, is what the author's signature covers, and is the final tie-breaker of the join.
//
// Each process hashes each op. On processors without instructions for SHA-256, that would take over twice as long.
type Digest [blake2b.Size256]byte

// String returns 64 hexadecimal digits.
func (d Digest) String() string { return hex.EncodeToString(d[:]) }

// digestBufferBytes is enough for the header of any op with ordinary names, and for most whole ops.
const digestBufferBytes = 512

// Digest returns the digest of o. It is computed only once for an unmodified op of a [Batch].
func (o *Op) Digest() Digest {
	if i, ok := o.isInBatch(); ok {
		at := o.Batch.ops[i].place
		return o.Batch.change(at.change).digests[at.op]
	}
	return o.computeDigest()
}

func (o *Op) computeDigest() Digest {
	b := o.appendHeader(make([]byte, 0, digestBufferBytes))
	return blake2b.Sum256(append(b, o.Value...))
}

// Multiset is an order-independent digest of a set of ops: their count and the sum of their digests
// modulo 2^256 (AdHash; Bellare and Micciancio, 1997). It detects corruption and missing keys, but
// does not resist an attacker who can choose among 2^80 ops. The zero Multiset is empty.
type Multiset struct {
	sum   [4]uint64
	count uint64
}

// Add adds d to m.
func (m *Multiset) Add(d Digest) {
	var carry uint64
	for i := range m.sum {
		m.sum[i], carry = bits.Add64(m.sum[i], binary.LittleEndian.Uint64(d[8*i:]), carry)
	}
	m.count++
}

// Remove removes d, which must have been added, from m.
func (m *Multiset) Remove(d Digest) {
	var borrow uint64
	for i := range m.sum {
		m.sum[i], borrow = bits.Sub64(m.sum[i], binary.LittleEndian.Uint64(d[8*i:]), borrow)
	}
	m.count--
}

// Merge adds the ops that were added to other, and removes those that were removed from it.
func (m *Multiset) Merge(other *Multiset) {
	var carry uint64
	for i := range m.sum {
		m.sum[i], carry = bits.Add64(m.sum[i], other.sum[i], carry)
	}
	m.count += other.count
}

// Count returns the number of ops in m.
func (m *Multiset) Count() uint64 { return m.count }

// MultisetBytes is the length of an encoded Multiset.
const MultisetBytes = 40

// Bytes encodes m: sum, then count, little-endian.
func (m *Multiset) Bytes() [MultisetBytes]byte {
	var out [MultisetBytes]byte
	for i, s := range m.sum {
		binary.LittleEndian.PutUint64(out[8*i:], s)
	}
	binary.LittleEndian.PutUint64(out[32:], m.count)
	return out
}

// MultisetFrom decodes the result of Multiset.Bytes.
func MultisetFrom(b [MultisetBytes]byte) Multiset {
	var m Multiset
	for i := range m.sum {
		m.sum[i] = binary.LittleEndian.Uint64(b[8*i:])
	}
	m.count = binary.LittleEndian.Uint64(b[32:])
	return m
}

// String returns the first 8 bytes of the sum in hexadecimal, for display.
func (m *Multiset) String() string {
	b := m.Bytes()
	return hex.EncodeToString(b[:8])
}
