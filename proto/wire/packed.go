package wire

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// PackedEntries holds feed entries already encoded as the entries field of a SubscribeResponse. It
// lets a hub send stored ops without decoding them or allocating messages. The zero value is empty.
// It is not safe for concurrent use.
type PackedEntries struct {
	bytes       []byte
	size        int // total size of the ops
	first, last crdt.Offset
	sharing     crdt.ProofSharing
	blocks      []byte // omitted from the proof of each entry
}

// Reset empties p and keeps its buffer. Call it only after Send has returned.
func (p *PackedEntries) Reset() { *p = PackedEntries{bytes: p.bytes[:0], blocks: p.blocks[:0]} }

// Len returns the number of entries. p may be nil.
func (p *PackedEntries) Len() int {
	if p == nil {
		return 0
	}
	return len(p.blocks)
}

// Offsets returns the offsets of the first and last entry.
func (p *PackedEntries) Offsets() (first, last crdt.Offset) { return p.first, p.last }

// Add appends an entry with a copy of the canonical op, which must not change until the next Reset.
// Offsets must be ascending.
func (p *PackedEntries) Add(offset crdt.Offset, origin crdt.Position, canonical []byte) {
	if len(p.blocks) == 0 {
		p.first = offset
	}
	p.last = offset
	p.size += len(canonical)
	b, entry := beginLongMessage(p.bytes, entriesField)
	b = appendVarint(b, 1, uint64(offset))
	b = appendPosition(b, 2, origin)
	var blocks byte
	if value, ok := crdt.ValueOf(canonical); ok {
		var before, after []byte
		before, after, blocks = p.sharing.Shorten(value)
		header, size := crdt.HeaderOf(canonical, value), len(before)+len(after)
		b = binary.AppendUvarint(append(b, 3<<3|delimited), uint64(len(header)+protowire.SizeBytes(size)))
		b = append(append(binary.AppendUvarint(append(b, header...), uint64(size)), before...), after...)
	} else {
		b = appendBytes(b, 3, canonical) // for the subscriber to reject
	}
	p.bytes, p.blocks = endLongMessage(b, entry), append(p.blocks, blocks)
}

// attachTo adds the entries to m, which must be sent before the next Reset.
func (p *PackedEntries) attachTo(m *syncv1.SubscribeResponse) error {
	if len(p.blocks) > MaxFeedEntries {
		return Errorf(ReasonOversize, "%d entries, limit %d", len(p.blocks), MaxFeedEntries)
	}
	if p.size > MaxFeedBytes && len(p.blocks) > 1 {
		return Errorf(ReasonOversize, "feed batch has %d bytes, limit %d", p.size, MaxFeedBytes)
	}
	m.SharedProofBlocks = unlessAllZero(p.blocks)
	m.ProtoReflect().SetUnknown(p.bytes) // unknown fields are marshaled verbatim
	return nil
}

// appendOp appends an Op message with a shortened value as field n, and returns the number of
// omitted blocks. The field numbers in this file are those of sync.proto.
func appendOp(b []byte, n protowire.Number, o *crdt.Op, sharing *crdt.ProofSharing) (_ []byte, blocks byte) {
	b, at := beginLongMessage(b, n)
	b = appendBytes(b, 1, o.Key.Type)
	b = protowire.AppendBytes(appendTag(b, 2, protowire.BytesType), o.Key.Record[:])
	b = appendBytes(b, 3, o.Key.Field)
	b = appendFixed64(b, 4, uint64(o.Stamp))
	b = appendAuthor(b, 5, &o.Author)
	b = appendVarint(b, 6, uint64(o.Seq))
	b = appendBase(b, 7, &o.Base)
	b = appendVarint(b, 8, uint64(o.PactVersion))
	b = appendVarint(b, 9, uint64(o.Binding))
	b = appendVarint(b, 10, uint64(o.Evidence.Class))
	b = appendVarint(b, 11, uint64(o.Evidence.UncertaintyMillis))
	before, after, blocks := sharing.Shorten(o.Value)
	b = binary.AppendUvarint(append(b, 12<<3|delimited), uint64(len(before)+len(after)))
	return endLongMessage(append(append(b, before...), after...), at), blocks
}

func appendAuthor(b []byte, n protowire.Number, a *crdt.Author) []byte {
	if a.IsZero() {
		return b
	}
	b, at := beginMessage(b, n)
	b = appendBytes(b, 1, a.Site)
	b = appendBytes(b, 2, a.Agent)
	return endMessage(appendVarint(b, 3, a.Incarnation), at)
}

func appendBase(b []byte, n protowire.Number, base *crdt.Base) []byte {
	if *base == (crdt.Base{}) {
		return b
	}
	b, at := beginMessage(b, n)
	if !base.Pred.IsZero() {
		var pred int
		b, pred = beginMessage(b, 1)
		b = appendAuthor(b, 1, &base.Pred.Author)
		b = endMessage(appendVarint(b, 2, uint64(base.Pred.Seq)), pred)
	}
	return endMessage(appendPosition(b, 2, base.Origin), at)
}

func appendPosition(b []byte, n protowire.Number, p crdt.Position) []byte {
	if p.IsZero() {
		return b
	}
	b, at := beginMessage(b, n)
	b = appendFixed64(b, 1, uint64(p.Epoch))
	return endMessage(appendVarint(b, 2, uint64(p.Offset)), at)
}

func appendBytes[T ~string | ~[]byte](b []byte, n protowire.Number, v T) []byte {
	if len(v) == 0 {
		return b
	}
	return append(binary.AppendUvarint(appendTag(b, n, protowire.BytesType), uint64(len(v))), v...)
}

func appendFixed64(b []byte, n protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendFixed64(appendTag(b, n, protowire.Fixed64Type), v)
}

// beginMessage starts a nested message in field n, reserving one byte for its length. It returns
// the position to pass to endMessage.
func beginMessage(b []byte, n protowire.Number) ([]byte, int) {
	b = append(appendTag(b, n, protowire.BytesType), 0)
	return b, len(b)
}

// endMessage writes the length of the message that starts at at, moving the message if the length
// needs more than one byte.
func endMessage(b []byte, at int) []byte {
	size := uint64(len(b) - at)
	if size < 1<<7 {
		b[at-1] = byte(size)
		return b
	}
	var length [10]byte
	head := protowire.AppendVarint(length[:0], size)
	b = append(b, head[1:]...)
	copy(b[at-1+len(head):], b[at:at+int(size)])
	copy(b[at-1:], head)
	return b
}

// beginLongMessage is like beginMessage for a message that usually has 128 bytes to 16 KiB. It
// reserves two bytes.
func beginLongMessage(b []byte, n protowire.Number) ([]byte, int) {
	b = append(appendTag(b, n, protowire.BytesType), 0, 0)
	return b, len(b)
}

// endLongMessage is endMessage for beginLongMessage.
func endLongMessage(b []byte, at int) []byte {
	if size := len(b) - at; size >= 1<<7 && size < 1<<14 {
		b[at-2], b[at-1] = byte(size)|0x80, byte(size>>7)
		return b
	}
	return endMessage(slices.Delete(b, at-1, at), at-1)
}

// appendTag is like protowire.AppendTag, but can be inlined.
func appendTag(b []byte, n protowire.Number, kind protowire.Type) []byte {
	return binary.AppendUvarint(b, uint64(n)<<3|uint64(kind))
}

func appendVarint(b []byte, n protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return binary.AppendUvarint(appendTag(b, n, protowire.VarintType), v)
}
