package command

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Upper bounds on the size of an entry without its commands, and of a Publish without its ops.
const (
	entryOverhead   = maxHeaderBytes + trailerBytes
	publishOverhead = 400
)

// Split divides c into consecutive commands that each fit into an entry of maxBytes, or have only one
// op. The commands keep the encoding of their ops, which must not change afterwards.
func (c *Publish) Split(maxBytes int) []*Publish {
	whole := *c
	whole.changes = crdt.AppendChanges(make([]byte, 0, estimateChanges(c.Ops)), c.Ops)
	if len(c.Ops) < 2 || entryOverhead+publishOverhead+len(whole.changes) <= maxBytes {
		return []*Publish{&whole}
	}
	first, second, half := *c, *c, len(c.Ops)/2
	if start := slices.IndexFunc(c.Ops, func(op crdt.Op) bool { return op.Batch == c.Ops[half].Batch }); start > 0 {
		half = start // a signed batch that is divided must be encoded again
	} else if end := slices.IndexFunc(c.Ops, func(op crdt.Op) bool { return op.Batch != c.Ops[0].Batch }); end > 0 {
		half = end
	}
	first.Ops, second.Ops, second.After = c.Ops[:half], c.Ops[half:], c.Ops[half-1].ID()
	return slices.Concat(first.Split(maxBytes), second.Split(maxBytes))
}

// estimateChanges returns a size that usually suffices for the encoding of ops.
func estimateChanges(ops []crdt.Op) (size int) {
	const typicalOverhead = 32
	for i := range ops {
		size += len(ops[i].Value) + typicalOverhead
	}
	return size
}

// Split divides c into consecutive commands that each fit into an entry of maxBytes, or have only one
// register. Only the first one has c.Lineage, and only the last one has c.End.
func (c *Reseed) Split(maxBytes int) []*Reseed {
	if len(c.Registers) < 2 || entryOverhead+len(EncodeCommand(c)) <= maxBytes {
		return []*Reseed{c}
	}
	first, second, half := *c, *c, len(c.Registers)/2
	first.Registers, first.End = c.Registers[:half], nil
	second.Registers, second.Lineage = c.Registers[half:], nil
	return slices.Concat(first.Split(maxBytes), second.Split(maxBytes))
}
