package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// scanner parses the ops and entries of one pact directly from the protobuf wire format, since they
// dominate decoding time. It handles only what this package writes: known fields of valid size,
// each at most once. For anything else it falls back to the generated code. It retains input bytes,
// so use a new scanner for each message.
type scanner struct {
	pact         crdt.Pact
	names        *crdt.Interner
	author, pred cachedAuthor // the most recently parsed authors
}

// cachedAuthor is an author and the bytes that it was parsed from.
type cachedAuthor struct {
	message []byte
	author  crdt.Author
}

// typicalItemBytes is a low estimate of the size of an encoded op or entry.
const typicalItemBytes = 200

// splitRepeated unmarshals b into m, except for one repeated message field, whose encoded items it
// returns. It stops early after limit+1 items, which the caller must reject.
func splitRepeated(b []byte, field protowire.Number, m proto.Message, limit int) (items [][]byte, err error) {
	var others []byte
	items = make([][]byte, 0, min(len(b)/typicalItemBytes, limit)+1)
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return nil, malformed(protowire.ParseError(n))
		}
		if number == field && kind == protowire.BytesType {
			item, size := protowire.ConsumeBytes(b[n:])
			if size < 0 {
				return nil, malformed(protowire.ParseError(size))
			}
			if items = append(items, item[:len(item):len(item)]); len(items) > limit {
				return items, nil
			}
			b = b[n+size:]
			continue
		}
		size := protowire.ConsumeFieldValue(number, kind, b[n:])
		if size < 0 {
			return nil, malformed(protowire.ParseError(size))
		}
		others = append(others, b[:n+size]...)
		b = b[n+size:]
	}
	if err := proto.Unmarshal(others, m); err != nil {
		return nil, malformed(err)
	}
	return items, nil
}

func malformed(err error) error { return Errorf(ReasonMalformed, "unmarshal message: %w", err) }

// op parses an Op message into o, which must be zero.
func (s *scanner) op(b []byte, o *crdt.Op) (err error) {
	if s.tryOp(b, o) {
		return nil
	}
	var m syncv1.Op
	if err := proto.Unmarshal(b, &m); err != nil {
		return Errorf(ReasonOpMalformed, "%w", err)
	}
	*o, err = decodeOp(s.pact, &m)
	return err
}

// A tag is a field's number in sync.proto, shifted left by 3, ORed with one of these wire types or
// with 0 for a varint. All field numbers here are below 16, so a tag is one byte.
const (
	fixed64   = byte(protowire.Fixed64Type)
	delimited = byte(protowire.BytesType)
)

// tryOp is the fast path of op. It reports whether it could parse b.
func (s *scanner) tryOp(b []byte, o *crdt.Op) bool {
	f := fieldReader{rest: b}
	var record []byte
	var evidence uint64
	for f.next() {
		switch f.tag {
		case 1<<3 | delimited:
			o.Key.Type = s.names.Type(f.text(crdt.TypeBytesMax))
		case 2<<3 | delimited:
			record = f.bytes()
		case 3<<3 | delimited:
			o.Key.Field = s.names.Field(f.text(crdt.FieldBytesMax))
		case 4<<3 | fixed64:
			o.Stamp = crdt.Stamp(f.fixed64())
		case 5<<3 | delimited:
			o.Author = s.parseAuthor(&f, &s.author)
		case 6 << 3:
			o.Seq = crdt.Seq(f.uvarint())
		case 7<<3 | delimited:
			o.Base = s.parseBase(&f)
		case 8 << 3:
			o.PactVersion = uint32(f.uvarint())
		case 9 << 3:
			o.Binding = uint32(f.uvarint())
		case 10 << 3:
			evidence = f.uvarint()
		case 11 << 3:
			o.Evidence.UncertaintyMillis = uint32(f.uvarint())
		case 12<<3 | delimited:
			o.Value = f.bytes()
		default:
			return false
		}
	}
	if f.fallback || o.Key.Type == "" || o.Key.Field == "" || len(record) != len(o.Key.Record) ||
		len(o.Value) > o.Key.Field.ValueBytesMax() || evidence > uint64(syncv1.EvidenceClass_EVIDENCE_CLASS_POLL) {
		return false
	}
	o.Key.Pact, o.Key.Record = s.pact, crdt.RecordID(record)
	o.Evidence.Class = crdt.EvidenceClass(evidence)
	return true
}

// entry parses an Entry message into e, which must be zero, and hashes its op. It does not retain
// b.
func (s *scanner) entry(b []byte, e *Entry, values *valueReader) error {
	r := &e.Register
	f := fieldReader{rest: b}
	var op []byte
	for f.next() {
		switch f.tag {
		case 1 << 3:
			e.Offset = crdt.Offset(f.uvarint())
		case 2<<3 | delimited:
			r.Origin = parsePosition(&f)
		case 3<<3 | delimited:
			op = f.bytes()
		default:
			f.fallback = true
		}
	}
	if f.fallback {
		var m syncv1.Entry
		if err := proto.Unmarshal(b, &m); err != nil {
			return malformed(err)
		}
		e.Offset, r.Origin, op = crdt.Offset(m.GetOffset()), decodePosition(m.GetOrigin()), m.GetOp()
	}
	if err := s.canonical(op, &r.Op); err != nil {
		return err
	}
	header := crdt.HeaderOf(op, r.Op.Value)
	if err := values.restore(&r.Op); err != nil {
		return err
	}
	r.Digest = crdt.DigestOf(header, r.Op.Value)
	return nil
}

// canonical decodes a canonical op and applies the same checks as decodeOp.
func (s *scanner) canonical(b []byte, o *crdt.Op) error {
	if err := s.names.DecodeOp(o, b); errors.Is(err, crdt.ErrNewer) {
		return Errorf(ReasonVersionNewer, "%w", err)
	} else if err != nil {
		return Errorf(ReasonOpMalformed, "%w", err)
	}
	pred := &o.Base.Pred.Author
	switch {
	case o.Key.Pact != s.pact:
		return Errorf(ReasonOpMalformed, "an op of pact %q in the feed of %s", o.Key.Pact, s.pact)
	case o.Key.Type == "", o.Key.Field == "":
		return Errorf(ReasonOpMalformed, "op has no type or field")
	case o.Evidence.Class > crdt.EvidencePoll:
		return Errorf(ReasonOpMalformed, "unknown evidence class %d", o.Evidence.Class)
	case !validUTF8(o.Key.Type, o.Key.Field), !validUTF8(o.Author.Site, o.Author.Agent), !validUTF8(pred.Site, pred.Agent):
		return Errorf(ReasonOpMalformed, "a name is not valid UTF-8")
	}
	return nil
}

func validUTF8[A, B ~string](a A, b B) bool {
	return utf8.ValidString(string(a)) && utf8.ValidString(string(b))
}

// parseAuthor parses an Author message, which usually equals the previous one.
func (s *scanner) parseAuthor(f *fieldReader, last *cachedAuthor) crdt.Author {
	message := f.bytes()
	if bytes.Equal(message, last.message) {
		return last.author
	}
	var site, agent []byte
	var incarnation uint64
	inner := fieldReader{rest: message}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			site = inner.text(crdt.NameBytesMax)
		case 2<<3 | delimited:
			agent = inner.text(crdt.NameBytesMax)
		case 3 << 3:
			incarnation = inner.uvarint()
		default:
			inner.fallback = true
		}
	}
	author := s.names.Author(site, agent, incarnation)
	if inner.fallback { // incomplete, so do not cache it
		f.fallback = true
		return author
	}
	*last = cachedAuthor{message, author}
	return author
}

// parseBase parses a Base message.
func (s *scanner) parseBase(f *fieldReader) (base crdt.Base) {
	inner := fieldReader{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			base.Pred = s.parseOpID(&inner)
		case 2<<3 | delimited:
			base.Origin = parsePosition(&inner)
		default:
			inner.fallback = true
		}
	}
	f.fallback = f.fallback || inner.fallback
	return base
}

// parseOpID parses an OpID message.
func (s *scanner) parseOpID(f *fieldReader) (id crdt.OpID) {
	inner := fieldReader{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			id.Author = s.parseAuthor(&inner, &s.pred)
		case 2 << 3:
			id.Seq = crdt.Seq(inner.uvarint())
		default:
			inner.fallback = true
		}
	}
	f.fallback = f.fallback || inner.fallback
	return id
}

// parsePosition parses a Position message.
func parsePosition(f *fieldReader) (p crdt.Position) {
	inner := fieldReader{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | fixed64:
			p.Epoch = crdt.Epoch(inner.fixed64())
		case 2 << 3:
			p.Offset = crdt.Offset(inner.uvarint())
		default:
			inner.fallback = true
		}
	}
	f.fallback = f.fallback || inner.fallback
	return p
}

// fieldReader iterates over the fields of a message. It stops and sets fallback if the message is
// truncated, or if a field is repeated, since protobuf may merge the two values.
type fieldReader struct {
	rest     []byte
	tag      byte // of the current field
	seen     uint16
	fallback bool
}

// next reads the next tag. The caller must then read the field's value.
func (f *fieldReader) next() bool {
	if len(f.rest) == 0 || f.fallback {
		return false
	}
	f.tag, f.rest = f.rest[0], f.rest[1:]
	bit := uint16(1) << (f.tag >> 3)
	f.fallback = f.seen&bit != 0
	f.seen |= bit
	return !f.fallback
}

func (f *fieldReader) bytes() []byte {
	size := f.uvarint()
	if size > uint64(len(f.rest)) {
		f.fallback = true
		return nil
	}
	out := f.rest[:size:size]
	f.rest = f.rest[size:]
	return out
}

// text reads a string field, which must be valid UTF-8 of at most maxBytes.
func (f *fieldReader) text(maxBytes int) []byte {
	b := f.bytes()
	f.fallback = f.fallback || len(b) > maxBytes || !utf8.Valid(b)
	return b
}

func (f *fieldReader) uvarint() uint64 {
	if len(f.rest) > 0 && f.rest[0] < 0x80 { // fast path
		v := f.rest[0]
		f.rest = f.rest[1:]
		return uint64(v)
	}
	return f.longUvarint()
}

func (f *fieldReader) longUvarint() uint64 {
	v, n := binary.Uvarint(f.rest)
	if n <= 0 {
		f.fallback = true
		return 0
	}
	f.rest = f.rest[n:]
	return v
}

func (f *fieldReader) fixed64() uint64 {
	if len(f.rest) < 8 {
		f.fallback = true
		return 0
	}
	v := binary.LittleEndian.Uint64(f.rest)
	f.rest = f.rest[8:]
	return v
}
