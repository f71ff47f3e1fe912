package model

import (
	"bytes"
	"encoding/binary"
	"iter"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Amendment is the difference between a checkpoint and the one in the record's link register. It is
// an encoded agentv1.Amendment, and is void once the register has another version.
type Amendment []byte

// AmendmentTo returns the amendment that turns base, the checkpoint in the op link, into c. ok is false
// unless the two differ only in the digests of their fields.
func (c *Checkpoint) AmendmentTo(base *Checkpoint, link crdt.OpID) (a Amendment, ok bool) {
	sameName := func(a, b CheckpointField) bool { return a.name == b.name }
	if base.IsMissing() || c.HistoryID != base.HistoryID || !slices.Equal(c.Copies, base.Copies) ||
		!slices.Equal(c.Respelled, base.Respelled) || !slices.EqualFunc(c.fields, base.fields, sameName) {
		return nil, false
	}
	changed := make([]CheckpointField, 0, 8)
	for i, f := range c.fields {
		if f != base.fields[i] {
			changed = append(changed, f)
		}
	}
	m := &agentv1.Amendment{Link: hashID(link)}
	m.Hashes, m.Stamps = encodeFields(changed)
	return marshal(m), true
}

// Amended returns a copy of c, the checkpoint in the op link, with a applied. It returns c itself if a is
// void or invalid.
func (c *Checkpoint) Amended(a Amendment, link crdt.OpID) *Checkpoint {
	var m agentv1.Amendment
	if proto.Unmarshal(a, &m) != nil || m.Link != hashID(link) {
		return c
	}
	changed := decodeFields(m.Hashes, m.Stamps)
	if changed == nil {
		return c
	}
	out := *c
	out.fields = slices.Clone(c.fields)
	for _, f := range changed {
		if i, ok := c.search(f.name); ok {
			out.fields[i] = f
		}
	}
	return &out
}

// AmendmentBatch collects the amendments of several records for one op.
type AmendmentBatch struct {
	// Carrier is the record whose register gets that op, or zero while the batch is empty.
	Carrier crdt.RecordID
	// Emptied lists further records whose batches this one replaces.
	Emptied []crdt.RecordID
	// Offered counts the checkpoints that could have been added.
	Offered int

	records    []crdt.RecordID // in the order of their first Put
	amendments map[crdt.RecordID]Amendment
	size       int
}

// EntrySize returns an upper bound for the bytes that a takes in a Batch.
func (a Amendment) EntrySize() int { return len(crdt.RecordID{}) + protowire.SizeBytes(len(a)) }

// Size returns an upper bound for the bytes of all entries.
func (b *AmendmentBatch) Size() int { return b.size }

// Get returns the amendment of a record, or nil.
func (b *AmendmentBatch) Get(record crdt.RecordID) Amendment { return b.amendments[record] }

// Put adds or replaces the amendment of a record.
func (b *AmendmentBatch) Put(record crdt.RecordID, a Amendment) {
	if b.amendments == nil {
		b.amendments = map[crdt.RecordID]Amendment{}
	}
	if old := b.amendments[record]; old != nil {
		b.size -= old.EntrySize()
	} else {
		b.records = append(b.records, record)
	}
	b.amendments[record], b.size = a, b.size+a.EntrySize()
}

// headerBytes is the size of the start of a batch's value, before its entries.
const headerBytes = 1 + 8 + 8

// Value returns the value of the op: checkpointVersion, the agent's incarnation and the op's position in the
// outbox as big-endian numbers of 8 bytes, then each record's ID and its amendment as a string. It is not
// protobuf, because each of its records searches it in place.
func (b *AmendmentBatch) Value(incarnation, position uint64) value.Value {
	out := append(make([]byte, 0, headerBytes+b.size), checkpointVersion)
	out = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(out, incarnation), position)
	for _, record := range b.records {
		out = protowire.AppendBytes(append(out, record[:]...), b.amendments[record])
	}
	return value.Bytes(out)
}

// IsOlderBatch reports whether a was collected before b. Both are results of [AmendmentBatch.Value], so their headers
// decide. The IDs of their ops could not, because a refused op is reissued after newer ones.
func IsOlderBatch(a, b value.Value) bool { return bytes.Compare(a.AsBytes(), b.AsBytes()) < 0 }

// Amendments returns the entries in the result of [AmendmentBatch.Value], as far as they are valid.
func Amendments(batch value.Value) iter.Seq2[crdt.RecordID, Amendment] {
	return func(yield func(crdt.RecordID, Amendment) bool) {
		const idBytes = len(crdt.RecordID{})
		rest := batch.AsBytes()
		if len(rest) < headerBytes || rest[0] != checkpointVersion {
			return
		}
		for rest = rest[headerBytes:]; len(rest) > idBytes; {
			a, n := protowire.ConsumeBytes(rest[idBytes:])
			if n < 0 || !yield(crdt.RecordID(rest), a) {
				return
			}
			rest = rest[idBytes+n:]
		}
	}
}
