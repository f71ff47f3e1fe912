package crdt

import (
	"cmp"
	"math"

	"google.golang.org/protobuf/encoding/protowire"
)

// message reads a protobuf message whose fields are in the order of their numbers, which are below 16. Each method consumes the
// field with a number if that is next, and otherwise returns zero.
//
// The bytes of a batch are stored and passed on, so they must not hide anything that no signature or quota covers. Therefore only
// the shortest encoding is accepted: no unknown or repeated field, no padded varint, and no field that has its default.
type message struct {
	rest []byte
	err  *error // is set to ErrMalformed at the first fault
}

// check ends the message with an error unless ok is true.
func (m *message) check(ok bool) {
	if !ok {
		m.rest, *m.err = nil, cmp.Or(*m.err, ErrMalformed)
	}
}

func (m *message) isNext(field byte, typ protowire.Type) bool {
	return len(m.rest) > 0 && m.rest[0] == field<<3|byte(typ)
}

// has reports whether the next field is a string or a message with a number.
func (m *message) has(field byte) bool { return m.isNext(field, protowire.BytesType) }

// varint consumes a tag and the varint after it.
func (m *message) varint() uint64 {
	n, size := protowire.ConsumeVarint(m.rest[1:])
	if m.check(size == protowire.SizeVarint(n)); m.rest == nil {
		return 0
	}
	m.rest = m.rest[1+size:]
	return n
}

func (m *message) number(field byte, limit uint64) (n uint64) {
	if m.isNext(field, protowire.VarintType) {
		n = m.varint()
		m.check(n > 0 && n <= limit)
	}
	return n
}

func (m *message) fixed64(field byte) uint64 {
	if !m.isNext(field, protowire.Fixed64Type) {
		return 0
	}
	n, size := protowire.ConsumeFixed64(m.rest[1:])
	if m.check(n > 0); m.rest != nil {
		m.rest = m.rest[1+size:]
	}
	return n
}

func (m *message) message(field byte) message {
	inner := message{err: m.err}
	if m.has(field) {
		n := m.varint()
		if m.check(n <= uint64(len(m.rest))); m.rest != nil {
			inner.rest, m.rest = m.rest[:n:n], m.rest[n:]
		}
	}
	return inner
}

// text returns a string or bytes. The result aliases the message.
func (m *message) text(field byte, bytesMax int) (b []byte) {
	if m.has(field) {
		b = m.message(field).rest
		m.check(len(b) > 0 && len(b) <= bytesMax)
	}
	return b
}

// hash reports whether the message is pruned. It then has only the field 1, which is copied.
func (m *message) hash(to *Digest) bool {
	if !m.has(1) {
		return false
	}
	m.check(copy(to[:], m.text(1, len(to))) == len(to) && len(m.rest) == 0)
	return true
}

// skipBefore consumes the numbers, strings and messages that precede a field.
func (m *message) skipBefore(field byte) {
	for earlier := range field {
		m.number(earlier, math.MaxUint64)
		m.message(earlier)
	}
}
