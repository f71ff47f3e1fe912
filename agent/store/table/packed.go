package table

import (
	"encoding/binary"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/entente-sync/entente/crdt"
)

// Every change decodes and encodes its record's row. As a protobuf message with a submessage for each field, that was a sixth
// of an agent's time. So that row and the intents are packed instead: a sequence of varints, and of byte strings that are each
// preceded by their length. Decoding one copies the row once, and allocates nothing for its parts.

// Pack returns a view of t whose rows are packed. read must consume exactly what write has appended.
func Pack[R any](t *Table[[]byte], write func(*Writer, R), read func(*Reader) R) *Table[R] {
	return &Table[R]{
		layout:  t.layout,
		missing: func() (zero R) { return zero },
		encode: func(buf *[]byte, row R) error {
			write((*Writer)(buf), row)
			return nil
		},
		decode: func(b []byte) (R, error) {
			in := &Reader{bytes: b, text: string(b)}
			row := read(in)
			if in.at != len(b) {
				in.Fail("wrong length")
			}
			return row, in.err
		},
	}
}

// Writer appends to a packed row.
type Writer []byte

// Uint appends n.
func (w *Writer) Uint(n uint64) { *w = binary.AppendUvarint(*w, n) }

// Int appends n.
func (w *Writer) Int(n int64) { *w = binary.AppendVarint(*w, n) }

// Text appends s.
func (w *Writer) Text(s string) { *w = append(binary.AppendUvarint(*w, uint64(len(s))), s...) }

// Bytes appends b.
func (w *Writer) Bytes(b []byte) { *w = append(binary.AppendUvarint(*w, uint64(len(b))), b...) }

// Flags appends a number that has bit i set if flags[i] is true.
func (w *Writer) Flags(flags ...bool) {
	var n uint64
	for i, set := range flags {
		if set {
			n |= 1 << i
		}
	}
	w.Uint(n)
}

// OpID appends id.
func (w *Writer) OpID(id crdt.OpID) {
	w.Text(string(id.Author.Site))
	w.Text(string(id.Author.Agent))
	w.Uint(id.Author.Incarnation)
	w.Uint(uint64(id.Seq))
}

// Position appends p.
func (w *Writer) Position(p crdt.Position) {
	w.Uint(uint64(p.Epoch))
	w.Uint(uint64(p.Offset))
}

// Reader reads a packed row. Each method reverses the one of [Writer] with its name. At the end of the row, they mark it as
// corrupt and return zero.
type Reader struct {
	Decoder
	bytes []byte
	text  string // the same as bytes
	at    int
}

// Uint reads a number.
func (r *Reader) Uint() uint64 {
	if r.at < len(r.bytes) && r.bytes[r.at] < 0x80 { // most have one byte
		r.at++
		return uint64(r.bytes[r.at-1])
	}
	n, size := binary.Uvarint(r.bytes[r.at:])
	if size <= 0 {
		r.Fail("invalid number")
		return 0
	}
	r.at += size
	return n
}

// Int reads a signed number.
func (r *Reader) Int() int64 { return protowire.DecodeZigZag(r.Uint()) }

// Count reads the length of a list whose elements take at least a byte each.
func (r *Reader) Count() int {
	n := r.Uint()
	if n > uint64(len(r.bytes)-r.at) {
		r.Fail("invalid length")
		return 0
	}
	return int(n)
}

// Text reads a string.
func (r *Reader) Text() string {
	n := r.Count()
	r.at += n
	return r.text[r.at-n : r.at]
}

// Bytes reads a byte string, which aliases the row. It returns nil for an empty one.
func (r *Reader) Bytes() []byte {
	n := r.Count()
	if r.at += n; n == 0 {
		return nil
	}
	return r.bytes[r.at-n : r.at : r.at]
}

// Flags reads a number, and sets *flags[i] to its bit i.
func (r *Reader) Flags(flags ...*bool) {
	n := r.Uint()
	for i, flag := range flags {
		*flag = n&(1<<i) != 0
	}
}

// OpID reads the ID of an op.
func (r *Reader) OpID() crdt.OpID {
	return crdt.OpID{Author: crdt.Author{Site: crdt.Site(r.Text()), Agent: crdt.AgentName(r.Text()), Incarnation: r.Uint()}, Seq: crdt.Seq(r.Uint())}
}

// Position reads a position in a feed.
func (r *Reader) Position() crdt.Position {
	return crdt.Position{Epoch: crdt.Epoch(r.Uint()), Offset: crdt.Offset(r.Uint())}
}
