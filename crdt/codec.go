package crdt

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/bits"
)

// OpFormat is the version byte of an op's canonical encoding. Decoding rejects any other.
const OpFormat = 1

// Decoding errors, to be matched with errors.Is.
var (
	ErrMalformed = errors.New("malformed bytes")
	ErrNewer     = errors.New("format is newer than this version of Entente supports")
)

// AppendCanonical appends the canonical encoding of o to b, as specified in docs/develop/formats.md. An op
// has exactly one encoding.
func (o *Op) AppendCanonical(b []byte) []byte {
	return append(binary.AppendUvarint(o.AppendHeader(b), uint64(len(o.Value))), o.Value...)
}

// AppendHeader appends the op's header: the part of the canonical encoding that precedes the value
// and its length.
func (o *Op) AppendHeader(b []byte) []byte {
	b = append(b, OpFormat)
	b = appendString(b, string(o.Key.Pact))
	b = appendString(b, string(o.Key.Type))
	b = append(b, o.Key.Record[:]...)
	b = appendString(b, string(o.Key.Field))
	b = binary.BigEndian.AppendUint64(b, uint64(o.Stamp))
	b = appendID(b, o.ID())
	b = appendID(b, o.Base.Pred)
	b = binary.BigEndian.AppendUint64(b, uint64(o.Base.Origin.Epoch))
	b = binary.AppendUvarint(b, uint64(o.Base.Origin.Offset))
	b = binary.AppendUvarint(b, uint64(o.PactVersion))
	b = binary.AppendUvarint(b, uint64(o.Binding))
	b = append(b, byte(o.Evidence.Class))
	return binary.AppendUvarint(b, uint64(o.Evidence.UncertaintyMillis))
}

// DecodeOp decodes b, which must be exactly one canonical op. The op's Value aliases b. Errors wrap
// ErrMalformed or ErrNewer; no input causes a panic. Names are not validated; see Op.Validate.
func DecodeOp(b []byte) (Op, error) {
	var o Op
	err := (*Interner)(nil).DecodeOp(&o, b)
	return o, err
}

// PactOf returns the pact name of an encoded op without decoding the rest. The result aliases
// canonical. ok is false if there is no name.
func PactOf(canonical []byte) (name []byte, ok bool) {
	if len(canonical) == 0 || canonical[0] == 0 || canonical[0] > OpFormat {
		return nil, false
	}
	d := decoder{rest: canonical[1:]}
	name = d.name(NameBytesMax + 1)
	return name, len(name) > 0
}

// Kinds of parts in headerLayout. Any other number is the size of a part.
const (
	partUvarint = -1
	partString  = -2
)

// headerLayout lists the parts that AppendHeader writes.
var headerLayout = [...]int8{
	1, partString, partString, int8(len(RecordID{})), partString, 8,
	partString, partString, partUvarint, partUvarint,
	partString, partString, partUvarint, partUvarint,
	8, partUvarint, partUvarint, partUvarint, 1, partUvarint,
}

// ValueOf returns the value of an encoded op, which it aliases, without decoding or validating the
// rest. ok is false if there is no value.
func ValueOf(canonical []byte) (value []byte, ok bool) {
	at := 0
	for _, part := range &headerLayout {
		switch {
		case at >= len(canonical):
			return nil, false
		case part > 0:
			at += int(part)
		case part == partUvarint:
			for at < len(canonical) && canonical[at] >= 0x80 {
				at++
			}
			at++
		case canonical[at] < 0x80:
			at += 1 + int(canonical[at])
		default:
			size, n := binary.Uvarint(canonical[at:])
			if n <= 0 || size > FieldBytesMax {
				return nil, false
			}
			at += n + int(size)
		}
	}
	d := decoder{rest: canonical[min(at, len(canonical)):]}
	value = d.name(len(canonical))
	return value, !d.failed && len(d.rest) == 0
}

// HeaderOf returns the header of an encoded op with the given value. The result aliases canonical.
func HeaderOf(canonical, value []byte) []byte {
	lengthBytes := (bits.Len(uint(len(value))|1) + 6) / 7
	return canonical[:len(canonical)-len(value)-lengthBytes]
}

// DecodeOp is like the function DecodeOp, but overwrites o and shares strings with earlier ops.
// After an error, o is zero.
func (n *Interner) DecodeOp(o *Op, b []byte) error {
	if len(b) == 0 {
		*o = Op{}
		return fmt.Errorf("op: %w: empty", ErrMalformed)
	}
	if b[0] > OpFormat {
		*o = Op{}
		return fmt.Errorf("op: %w: format %d, known up to %d", ErrNewer, b[0], OpFormat)
	}
	if b[0] == 0 {
		*o = Op{}
		return fmt.Errorf("op: %w: format 0", ErrMalformed)
	}
	d := decoder{rest: b[1:]}
	o.Key.Pact = n.pact(d.name(NameBytesMax + 1))
	o.Key.Type = n.Type(d.name(TypeBytesMax))
	if id := d.read(len(o.Key.Record)); id != nil {
		o.Key.Record = RecordID(id)
	}
	o.Key.Field = n.Field(d.name(FieldBytesMax))
	o.Stamp = Stamp(d.fixed64())
	o.Author, o.Seq = d.id(n)
	o.Base.Pred.Author, o.Base.Pred.Seq = d.id(n)
	o.Base.Origin.Epoch = Epoch(d.fixed64())
	o.Base.Origin.Offset = Offset(d.uvarint(1<<64 - 1))
	o.PactVersion = uint32(d.uvarint(1<<32 - 1))
	o.Binding = uint32(d.uvarint(1<<32 - 1))
	if c := d.read(1); c != nil {
		o.Evidence.Class = EvidenceClass(c[0])
	}
	o.Evidence.UncertaintyMillis = uint32(d.uvarint(1<<32 - 1))
	o.Value = d.read(int(d.uvarint(uint64(o.Key.Field.ValueBytesMax()))))
	if d.failed || len(d.rest) != 0 {
		*o = Op{}
		return fmt.Errorf("op: %w", ErrMalformed)
	}
	return nil
}

func appendString(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

func appendID(b []byte, id OpID) []byte {
	b = appendString(b, string(id.Author.Site))
	b = appendString(b, string(id.Author.Agent))
	b = binary.AppendUvarint(b, id.Author.Incarnation)
	return binary.AppendUvarint(b, uint64(id.Seq))
}

// decoder reads a canonical encoding. After the first failure, its methods return zero values.
type decoder struct {
	rest   []byte
	failed bool
}

func (d *decoder) read(n int) []byte {
	if d.failed || n < 0 || n > len(d.rest) {
		d.failed = true
		return nil
	}
	out := d.rest[:n:n]
	d.rest = d.rest[n:]
	return out
}

func (d *decoder) fixed64() uint64 {
	if b := d.read(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// uvarint rejects numbers above limit and overlong encodings, so that each value has one encoding.
func (d *decoder) uvarint(limit uint64) uint64 {
	if len(d.rest) > 0 && d.rest[0] < 0x80 && !d.failed { // fast path
		v := uint64(d.rest[0])
		d.rest = d.rest[1:]
		d.failed = v > limit
		return v
	}
	return d.longUvarint(limit)
}

func (d *decoder) longUvarint(limit uint64) uint64 {
	v, n := binary.Uvarint(d.rest)
	if d.failed || n <= 0 || v > limit || n > 1 && d.rest[n-1] == 0 {
		d.failed = true
		return 0
	}
	d.rest = d.rest[n:]
	return v
}

func (d *decoder) name(bytesMax int) []byte { return d.read(int(d.uvarint(uint64(bytesMax)))) }

// id reads an OpID. Its author is usually the one read last. A prefix comparison suffices to detect
// that, because no author's encoding is a prefix of another's.
func (d *decoder) id(n *Interner) (Author, Seq) {
	if n != nil && len(n.authorBytes) > 0 && bytes.HasPrefix(d.rest, n.authorBytes) {
		d.rest = d.rest[len(n.authorBytes):]
		return n.author, Seq(d.uvarint(1<<64 - 1))
	}
	begin := d.rest
	site, agent := d.name(NameBytesMax), d.name(NameBytesMax)
	author := n.Author(site, agent, d.uvarint(1<<64-1))
	if n != nil && !d.failed && !author.IsZero() {
		n.authorBytes, n.author = append(n.authorBytes[:0], begin[:len(begin)-len(d.rest)]...), author
	}
	return author, Seq(d.uvarint(1<<64 - 1))
}
