package wire

import (
	"slices"
	"sync"

	"github.com/entente-sync/entente/crdt"
)

// slabBytes is the size of the allocations that the values of a feed batch share. It limits the
// memory that one retained value keeps alive.
const slabBytes = 16 << 10

// valueReader copies the values of a message's ops, and restores the ends of their proofs; see
// shared_proof_blocks in sync.proto.
type valueReader struct {
	sharing crdt.ProofSharing
	blocks  []byte // of the remaining ops, or empty
	free    []byte // the rest of the current slab, as capacity
	left    int    // upper bound on the size of the remaining values
}

// newValueReader returns a reader for the values in the given encoded ops or entries.
func newValueReader(items [][]byte, blocks []byte) (valueReader, error) {
	if len(blocks) != 0 && len(blocks) != len(items) {
		return valueReader{}, Errorf(ReasonMalformed, "%d counts of shared proof blocks for %d ops", len(blocks), len(items))
	}
	r := valueReader{blocks: blocks}
	for _, item := range items {
		r.left += len(item)
	}
	for _, n := range blocks {
		r.left += min(int(n)*crdt.ProofBlockBytes, crdt.ProofBytesMax)
	}
	return r, nil
}

// restore replaces the value of the next op by a complete copy.
func (r *valueReader) restore(o *crdt.Op) error {
	var blocks byte
	if len(r.blocks) > 0 {
		blocks, r.blocks = r.blocks[0], r.blocks[1:]
	}
	size := len(o.Value) + int(blocks)*crdt.ProofBlockBytes
	if limit := o.Key.Field.ValueBytesMax(); size > limit {
		return Errorf(ReasonOpOversize, "value of %d bytes, limit %d", size, limit)
	}
	if size > cap(r.free) {
		r.free = make([]byte, 0, max(size, min(r.left, slabBytes)))
	}
	v, ok := r.sharing.AppendRestored(r.free, o.Value, blocks)
	if !ok {
		return Errorf(ReasonOpMalformed, "the op cannot share %d blocks with the previous proof", blocks)
	}
	o.Value, r.free, r.left = slices.Clip(v), v[len(v):], r.left-size
	return nil
}

// unlessAllZero returns the counts of shared proof blocks as they are sent.
func unlessAllZero(blocks []byte) []byte {
	if slices.ContainsFunc(blocks, func(n byte) bool { return n != 0 }) {
		return blocks
	}
	return nil
}

// batchMemory holds the ops of a received Batch and their values.
type batchMemory struct {
	ops    []crdt.Op // zero while pooled
	values []byte
}

var batchPool = sync.Pool{New: func() any { return new(batchMemory) }}

// Release lets later batches reuse the memory of a received batch. Calling it is optional.
// Afterwards, b.Ops and the ops' values must not be used, even through a copy of b.
func (b *Batch) Release() {
	if b.memory != nil {
		clear(b.memory.ops)
		batchPool.Put(b.memory)
		b.Ops, b.memory = nil, nil
	}
}

// entryPool holds slices whose entries are zero.
var entryPool = sync.Pool{New: func() any { return new([]Entry) }}

// Release lets later batches reuse the Entries of a received batch. Calling it is optional.
// Afterwards, the slice must not be used, but copies of its entries stay valid.
func (b *FeedBatch) Release() {
	if b.memory != nil {
		clear(*b.memory)
		entryPool.Put(b.memory)
		b.Entries, b.memory = nil, nil
	}
}
