package table

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
)

var (
	encoders = sync.Pool{New: func() any { return new(Encoder) }}
	decoders = sync.Pool{New: func() any { return new(Decoder) }}
)

// ConvertWire is like [Convert], but encode and decode work on the wire format of the row's message. It is
// for the few tables whose rows hold many ops or lines, where generated messages would copy each
// of them. decode may keep its bytes but not modify them.
func ConvertWire[R any, M proto.Message](t *Table[M], encode func(*Encoder, R), decode func(*Decoder, []byte) R) *Table[R] {
	return &Table[R]{
		layout:  t.layout,
		encode:  encode,
		missing: func() (zero R) { return zero },
		decode: func(b []byte) (row R, err error) {
			body, n := protowire.ConsumeBytes(b)
			if n != len(b) {
				return row, fmt.Errorf("%w: wrong length", ErrCorrupt)
			}
			return Decode(body, decode)
		},
	}
}

// Decode calls decode for a part of a row that was left encoded, and returns the Decoder's error.
func Decode[R any](b []byte, decode func(*Decoder, []byte) R) (R, error) {
	d := decoders.Get().(*Decoder)
	defer decoders.Put(d)
	d.err = nil
	row := decode(d, b)
	return row, d.err
}

// Encoder writes the fields of a message. Like generated code, it omits zero numbers and empty bytes.
type Encoder struct {
	b   []byte
	err error
}

// appendHeader appends a tag and the varint that follows it.
func appendHeader(b []byte, field protowire.Number, typ protowire.Type, v uint64) []byte {
	tag := protowire.EncodeTag(field, typ)
	if tag|v < 0x80 { // most have one byte each
		return append(b, byte(tag), byte(v))
	}
	return binary.AppendUvarint(binary.AppendUvarint(b, tag), v)
}

// Uint writes a varint field.
func (e *Encoder) Uint(field protowire.Number, v uint64) {
	if v != 0 {
		e.b = appendHeader(e.b, field, protowire.VarintType, v)
	}
}

// Fixed64 writes a fixed64 field.
func (e *Encoder) Fixed64(field protowire.Number, v uint64) {
	if v != 0 {
		e.b = binary.LittleEndian.AppendUint64(binary.AppendUvarint(e.b, protowire.EncodeTag(field, protowire.Fixed64Type)), v)
	}
}

// Bool writes a bool field.
func (e *Encoder) Bool(field protowire.Number, v bool) { e.Uint(field, protowire.EncodeBool(v)) }

// Bytes writes a bytes field.
func (e *Encoder) Bytes(field protowire.Number, v []byte) {
	if len(v) > 0 {
		e.b = append(appendHeader(e.b, field, protowire.BytesType, uint64(len(v))), v...)
	}
}

// Text writes a string field.
func (e *Encoder) Text(field protowire.Number, v string) {
	if v != "" {
		e.b = append(appendHeader(e.b, field, protowire.BytesType, uint64(len(v))), v...)
	}
}

// Message writes a message field. A nil message is written as an empty one.
func (e *Encoder) Message(field protowire.Number, m proto.Message) {
	start := e.Begin(field)
	e.Merge(m)
	e.End(start)
}

// Merge writes the fields of m.
func (e *Encoder) Merge(m proto.Message) {
	if e.err == nil {
		e.b, e.err = proto.MarshalOptions{Deterministic: true}.MarshalAppend(e.b, m)
	}
}

// Begin starts a message field, whose own fields follow until End is called with the result.
func (e *Encoder) Begin(field protowire.Number) (start int) {
	e.b = appendHeader(e.b, field, protowire.BytesType, 0) // End sets the length
	return len(e.b)
}

// End ends a message field.
func (e *Encoder) End(start int) {
	n := len(e.b) - start
	if n < 0x80 {
		e.b[start-1] = byte(n)
		return
	}
	var size [binary.MaxVarintLen64]byte
	e.b = slices.Replace(e.b, start-1, start, binary.AppendUvarint(size[:0], uint64(n))...)
}

// lengthBytesMax is the room that beginRow leaves for the length of a row.
const lengthBytesMax = binary.MaxVarintLen64

// beginRow empties e.
func (e *Encoder) beginRow() { e.b, e.err = append(e.b[:0], make([]byte, lengthBytesMax)...), nil }

// row returns the fields since beginRow, preceded by their length. It is valid until e is reused.
func (e *Encoder) row() []byte {
	n := uint64(len(e.b) - lengthBytesMax)
	row := e.b[lengthBytesMax-protowire.SizeVarint(n):]
	binary.PutUvarint(row, n)
	return row
}

// Field is one field of an encoded message.
type Field struct {
	Number protowire.Number
	Uint   uint64 // if it is a varint or a fixed64
	Bytes  []byte // if it has a length; aliases the message
}

// Fields returns the fields of an encoded message.
func (d *Decoder) Fields(b []byte) iter.Seq[Field] {
	return func(yield func(Field) bool) {
		for len(b) > 0 {
			f, n := consumeField(b)
			if n < 0 {
				d.Fail("invalid field")
				return
			}
			if b = b[n:]; !yield(f) {
				return
			}
		}
	}
}

// Count returns how often a field occurs in an encoded message.
func (d *Decoder) Count(b []byte, field protowire.Number) (n int) {
	for f := range d.Fields(b) {
		if f.Number == field {
			n++
		}
	}
	return n
}

// consumeField returns the first field in b and its length, which is negative if it is invalid.
func consumeField(b []byte) (f Field, n int) {
	if len(b) > 1 && b[0]|b[1] < 0x80 && b[0] >= 1<<3 { // most tags and lengths have one byte
		switch number, n := protowire.Number(b[0]>>3), 2+int(b[1]); protowire.Type(b[0] & 7) {
		case protowire.VarintType:
			return Field{Number: number, Uint: uint64(b[1])}, 2
		case protowire.BytesType:
			if n <= len(b) {
				return Field{Number: number, Bytes: b[2:n:n]}, n
			}
		}
	}
	number, typ, tagLen := protowire.ConsumeTag(b)
	if tagLen < 0 {
		return f, tagLen
	}
	switch f.Number, b = number, b[tagLen:]; typ {
	case protowire.VarintType:
		f.Uint, n = protowire.ConsumeVarint(b)
	case protowire.Fixed64Type:
		f.Uint, n = protowire.ConsumeFixed64(b)
	case protowire.BytesType:
		f.Bytes, n = protowire.ConsumeBytes(b)
	default:
		n = protowire.ConsumeFieldValue(number, typ, b)
	}
	if n < 0 {
		return f, n
	}
	return f, tagLen + n
}

// Unmarshal decodes b into m and returns m.
func Unmarshal[M proto.Message](d *Decoder, b []byte, m M) M {
	if err := merge(b, m); d.err == nil {
		d.err = err
	}
	return m
}
