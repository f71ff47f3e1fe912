package wire

import (
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// PackedEntries holds feed entries already encoded as the entries field of a SubscribeResponse. It
// lets a hub send stored ops without decoding them or allocating messages. The zero value is empty.
// It is not safe for concurrent use.
type PackedEntries struct {
	bytes       []byte
	count       int
	size        int // total size of the ops
	first, last crdt.Offset
}

// Reset empties p and keeps its buffer. Call it only after Send has returned.
func (p *PackedEntries) Reset() { *p = PackedEntries{bytes: p.bytes[:0]} }

// Len returns the number of entries. p may be nil.
func (p *PackedEntries) Len() int {
	if p == nil {
		return 0
	}
	return p.count
}

// Offsets returns the offsets of the first and last entry.
func (p *PackedEntries) Offsets() (first, last crdt.Offset) { return p.first, p.last }

// Add appends an entry with a copy of the canonical op. Offsets must be ascending.
func (p *PackedEntries) Add(offset crdt.Offset, origin crdt.Position, canonical []byte) {
	if p.count == 0 {
		p.first = offset
	}
	p.last = offset
	p.count++
	p.size += len(canonical)
	b, entry := beginMessage(p.bytes, entriesField)
	b = appendVarint(b, 1, uint64(offset))
	b = appendPosition(b, 2, origin)
	p.bytes = endMessage(appendBytes(b, 3, canonical), entry)
}

// attachTo adds the entries to m, which must be sent before the next Reset.
func (p *PackedEntries) attachTo(m *syncv1.SubscribeResponse) error {
	if p.count > MaxFeedEntries {
		return Errorf(ReasonOversize, "%d entries, limit %d", p.count, MaxFeedEntries)
	}
	if p.size > MaxFeedBytes && p.count > 1 {
		return Errorf(ReasonOversize, "feed batch has %d bytes, limit %d", p.size, MaxFeedBytes)
	}
	m.ProtoReflect().SetUnknown(p.bytes) // unknown fields are marshaled verbatim
	return nil
}

// appendOp appends the fields of an Op message. The field numbers in this file are those of
// sync.proto.
func appendOp(b []byte, o *crdt.Op) []byte {
	b = appendBytes(b, 1, o.Key.Type)
	b = protowire.AppendBytes(protowire.AppendTag(b, 2, protowire.BytesType), o.Key.Record[:])
	b = appendBytes(b, 3, o.Key.Field)
	b = appendFixed64(b, 4, uint64(o.Stamp))
	b = appendAuthor(b, 5, &o.Author)
	b = appendVarint(b, 6, uint64(o.Seq))
	b = appendBase(b, 7, &o.Base)
	b = appendVarint(b, 8, uint64(o.PactVersion))
	b = appendVarint(b, 9, uint64(o.Binding))
	b = appendVarint(b, 10, uint64(o.Evidence.Class))
	b = appendVarint(b, 11, uint64(o.Evidence.UncertaintyMillis))
	return appendBytes(b, 12, o.Value)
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
	b = protowire.AppendTag(b, n, protowire.BytesType)
	return append(protowire.AppendVarint(b, uint64(len(v))), v...)
}

func appendFixed64(b []byte, n protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendFixed64(protowire.AppendTag(b, n, protowire.Fixed64Type), v)
}

// beginMessage starts a nested message in field n, reserving one byte for its length. It returns
// the position to pass to endMessage.
func beginMessage(b []byte, n protowire.Number) ([]byte, int) {
	b = append(protowire.AppendTag(b, n, protowire.BytesType), 0)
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
