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
	d := decoder{b: canonical, at: 1}
	name = d.name(NameBytesMax + 1)
	return name, len(name) > 0 && !d.failed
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
	d := decoder{b: canonical, at: min(at, len(canonical))}
	value = d.name(len(canonical))
	return value, d.done()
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
	d := decoder{b: b, at: 1}
	o.Key.Pact, o.Key.Type = d.pactAndType(n)
	if id := d.read(len(o.Key.Record)); id != nil {
		o.Key.Record = RecordID(id)
	}
	o.Key.Field = n.Field(d.name(FieldBytesMax))
	o.Stamp = Stamp(d.fixed64())
	d.author(n, 0, &o.Author)
	o.Seq = Seq(d.uvarint(1<<64 - 1))
	d.author(n, 1, &o.Base.Pred.Author)
	o.Base.Pred.Seq = Seq(d.uvarint(1<<64 - 1))
	o.Base.Origin.Epoch = Epoch(d.fixed64())
	o.Base.Origin.Offset = Offset(d.uvarint(1<<64 - 1))
	o.PactVersion = uint32(d.uvarint(1<<32 - 1))
	o.Binding = uint32(d.uvarint(1<<32 - 1))
	if c := d.read(1); c != nil {
		o.Evidence.Class = EvidenceClass(c[0])
	}
	o.Evidence.UncertaintyMillis = uint32(d.uvarint(1<<32 - 1))
	o.Value = d.read(int(d.uvarint(uint64(o.Key.Field.ValueBytesMax()))))
	if !d.done() {
		*o = Op{}
		return fmt.Errorf("op: %w", ErrMalformed)
	}
	return nil
}

func appendString(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

func appendAuthor(b []byte, a Author) []byte {
	b = appendString(b, string(a.Site))
	b = appendString(b, string(a.Agent))
	return binary.AppendUvarint(b, a.Incarnation)
}

func appendID(b []byte, id OpID) []byte {
	return binary.AppendUvarint(appendAuthor(b, id.Author), uint64(id.Seq))
}

// decoder reads a canonical encoding. After a failure, the results of its methods are meaningless.
type decoder struct {
	b      []byte
	at     int // of the next byte; at most len(b)
	failed bool
}

// done reports whether all bytes were read without a failure.
func (d *decoder) done() bool { return !d.failed && d.at == len(d.b) }

// read returns the next n bytes, or nil if there are fewer.
func (d *decoder) read(n int) []byte {
	if uint(n) > uint(len(d.b)-d.at) {
		d.failed = true
		return nil
	}
	d.at += n
	return d.b[d.at-n : d.at : d.at]
}

// skip reads the bytes of a recently decoded part if they come next.
func (d *decoder) skip(part []byte) bool {
	if len(part) == 0 || !bytes.HasPrefix(d.b[d.at:], part) {
		return false
	}
	d.at += len(part)
	return true
}

func (d *decoder) byte() byte {
	if b := d.read(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) readAuthor() Author {
	return Author{Site(d.name(NameBytesMax)), AgentName(d.name(NameBytesMax)), d.uvarint(1<<64 - 1)}
}

func (d *decoder) fixed64() uint64 {
	if b := d.read(8); b != nil {
		return binary.BigEndian.Uint64(b)
	}
	return 0
}

// uvarint rejects numbers above limit and overlong encodings, so that each value has one encoding.
func (d *decoder) uvarint(limit uint64) uint64 {
	if d.at < len(d.b) { // fast path
		if v := uint64(d.b[d.at]); v < 0x80 && v <= limit {
			d.at++
			return v
		}
	}
	v, n := binary.Uvarint(d.b[d.at:])
	if n <= 0 || v > limit || n > 1 && d.b[d.at+n-1] == 0 {
		d.failed = true
		return 0
	}
	d.at += n
	return v
}

func (d *decoder) name(bytesMax int) []byte { return d.read(int(d.uvarint(uint64(bytesMax)))) }

// pactAndType reads the two names, which are usually those of the previous op. A prefix comparison
// suffices to detect that, because no valid encoding is a prefix of another.
func (d *decoder) pactAndType(n *Interner) (Pact, Type) {
	if n != nil && d.skip(n.pactAndType) {
		return n.lastPact, n.lastType
	}
	begin := d.at
	pact, typ := d.name(NameBytesMax+1), d.name(TypeBytesMax)
	if n == nil || d.failed {
		return Pact(pact), Type(typ)
	}
	if string(n.lastPact) != string(pact) {
		n.lastPact = Pact(pact)
	}
	n.pactAndType, n.lastType = append(n.pactAndType[:0], d.b[begin:d.at]...), n.Type(typ)
	return n.lastPact, n.lastType
}

// author is like pactAndType for an author. role is an index of Interner.lastAuthors.
func (d *decoder) author(n *Interner, role int, a *Author) {
	if n != nil && d.skip(n.lastAuthors[role].encoded) {
		*a = n.lastAuthors[role].Author
		return
	}
	begin := d.at
	site, agent := d.name(NameBytesMax), d.name(NameBytesMax)
	*a = n.Author(site, agent, d.uvarint(1<<64-1))
	if n != nil && !d.failed {
		last := &n.lastAuthors[role]
		last.Author, last.encoded = *a, append(last.encoded[:0], d.b[begin:d.at]...)
	}
}
