package wire

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"unicode/utf8"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"github.com/entente-sync/entente/crdt"
	syncv1 "github.com/entente-sync/entente/proto/entente/sync/v1"
)

// scanner reads ops and entries of one pact in place, on the wire format, since
// nearly all that a hub and its subscribers decode is these. It reads what this
// package writes: known fields, each at most once, of sane sizes. Whatever else it
// meets it leaves to protobuf and decodeOp, which read it or say what is wrong. It
// is for one goroutine, and for one message: it holds on to its bytes.
type scanner struct {
	pact         crdt.Pact
	names        *crdt.Interner
	author, pred said // the ones read last
}

// said is an author, and the message that said so.
type said struct {
	message []byte
	author  crdt.Author
}

// apart reads m from b but for a repeated field of messages, which it returns: one
// more than most of them at the most, for the caller to refuse.
func apart(b []byte, field protowire.Number, m proto.Message, most int) (items [][]byte, err error) {
	var others []byte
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
			if items = append(items, item[:len(item):len(item)]); len(items) > most {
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

func malformed(err error) error { return Errorf(ReasonMalformed, "unmarshal a message: %w", err) }

// op reads message Op into o, which is zero before.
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

// Tags of fields, whose numbers are below 16.
const (
	varint    = byte(protowire.VarintType)
	fixed64   = byte(protowire.Fixed64Type)
	delimited = byte(protowire.BytesType)
)

// tryOp reads a usual op into o, which is zero before.
func (s *scanner) tryOp(b []byte, o *crdt.Op) bool {
	f := fields{rest: b}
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
			o.Author = s.authorOf(&f, &s.author)
		case 6 << 3:
			o.Seq = crdt.Seq(f.uvarint())
		case 7<<3 | delimited:
			o.Base = s.baseOf(&f)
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
	if f.odd || o.Key.Type == "" || o.Key.Field == "" || len(record) != len(o.Key.Record) ||
		len(o.Value) > o.Key.Field.ValueBytesMax() || evidence > uint64(syncv1.EvidenceClass_EVIDENCE_CLASS_POLL) {
		return false
	}
	o.Key.Pact, o.Key.Record = s.pact, crdt.RecordID(record)
	o.Evidence.Class = crdt.EvidenceClass(evidence)
	return true
}

// entry reads message Entry into e, which is zero before, and hashes its op. It
// keeps nothing of b.
func (s *scanner) entry(b []byte, e *Entry) error {
	r := &e.Register
	f := fields{rest: b}
	var op []byte
	for f.next() {
		switch f.tag {
		case 1 << 3:
			e.Offset = crdt.Offset(f.uvarint())
		case 2<<3 | delimited:
			r.Origin = positionOf(&f)
		case 3<<3 | delimited:
			op = f.bytes()
		default:
			f.odd = true
		}
	}
	if f.odd {
		var m syncv1.Entry
		if err := proto.Unmarshal(b, &m); err != nil {
			return malformed(err)
		}
		e.Offset, r.Origin, op = crdt.Offset(m.GetOffset()), decodePosition(m.GetBirth()), m.GetOp()
	}
	if err := s.canonical(op, &r.Op); err != nil {
		return err
	}
	r.Digest, r.Op.Value = sha256.Sum256(op), bytes.Clone(r.Op.Value)
	return nil
}

// canonical reads an op's canonical bytes, and asks of it what a message must be.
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
		return Errorf(ReasonOpMalformed, "an op without a type or a field")
	case o.Evidence.Class > crdt.EvidencePoll:
		return Errorf(ReasonOpMalformed, "unknown evidence class %d", o.Evidence.Class)
	case !text(o.Key.Type, o.Key.Field), !text(o.Author.Site, o.Author.Agent), !text(pred.Site, pred.Agent):
		return Errorf(ReasonOpMalformed, "a name is no text")
	}
	return nil
}

func text[A, B ~string](a A, b B) bool {
	return utf8.ValidString(string(a)) && utf8.ValidString(string(b))
}

// authorOf reads message Author, which is nearly always that of last.
func (s *scanner) authorOf(f *fields, last *said) crdt.Author {
	message := f.bytes()
	if bytes.Equal(message, last.message) {
		return last.author
	}
	var site, agent []byte
	var incarnation uint64
	inner := fields{rest: message}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			site = inner.text(crdt.NameBytesMax)
		case 2<<3 | delimited:
			agent = inner.text(crdt.NameBytesMax)
		case 3 << 3:
			incarnation = inner.uvarint()
		default:
			inner.odd = true
		}
	}
	author := s.names.Author(site, agent, incarnation)
	if inner.odd { // half read: protobuf reads it, each time anew
		f.odd = true
		return author
	}
	*last = said{message, author}
	return author
}

// baseOf reads message Base.
func (s *scanner) baseOf(f *fields) (base crdt.Base) {
	inner := fields{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			base.Pred = s.idOf(&inner)
		case 2<<3 | delimited:
			base.Origin = positionOf(&inner)
		default:
			inner.odd = true
		}
	}
	f.odd = f.odd || inner.odd
	return base
}

// idOf reads message OpID.
func (s *scanner) idOf(f *fields) (id crdt.OpID) {
	inner := fields{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | delimited:
			id.Author = s.authorOf(&inner, &s.pred)
		case 2 << 3:
			id.Seq = crdt.Seq(inner.uvarint())
		default:
			inner.odd = true
		}
	}
	f.odd = f.odd || inner.odd
	return id
}

// positionOf reads message Position.
func positionOf(f *fields) (p crdt.Position) {
	inner := fields{rest: f.bytes()}
	for inner.next() {
		switch inner.tag {
		case 1<<3 | fixed64:
			p.Epoch = crdt.Epoch(inner.fixed64())
		case 2 << 3:
			p.Offset = crdt.Offset(inner.uvarint())
		default:
			inner.odd = true
		}
	}
	f.odd = f.odd || inner.odd
	return p
}

// fields walks over a message. It is odd, and ends, where the message is cut off,
// and where a field comes again, since protobuf may have to join the two.
type fields struct {
	rest []byte
	tag  byte // of the field at hand
	seen uint16
	odd  bool
}

// next reads the tag of the next field; its content must be read then.
func (f *fields) next() bool {
	if len(f.rest) == 0 || f.odd {
		return false
	}
	f.tag, f.rest = f.rest[0], f.rest[1:]
	bit := uint16(1) << (f.tag >> 3)
	f.odd = f.seen&bit != 0
	f.seen |= bit
	return !f.odd
}

func (f *fields) bytes() []byte {
	size := f.uvarint()
	if size > uint64(len(f.rest)) {
		f.odd = true
		return nil
	}
	out := f.rest[:size:size]
	f.rest = f.rest[size:]
	return out
}

// text is bytes that protobuf takes for a string, of at most that length.
func (f *fields) text(bytesMax int) []byte {
	b := f.bytes()
	f.odd = f.odd || len(b) > bytesMax || !utf8.Valid(b)
	return b
}

func (f *fields) uvarint() uint64 {
	if len(f.rest) > 0 && f.rest[0] < 0x80 { // most of them
		v := f.rest[0]
		f.rest = f.rest[1:]
		return uint64(v)
	}
	return f.longUvarint()
}

func (f *fields) longUvarint() uint64 {
	v, n := binary.Uvarint(f.rest)
	if n <= 0 {
		f.odd = true
		return 0
	}
	f.rest = f.rest[n:]
	return v
}

func (f *fields) fixed64() uint64 {
	if len(f.rest) < 8 {
		f.odd = true
		return 0
	}
	v := binary.LittleEndian.Uint64(f.rest)
	f.rest = f.rest[8:]
	return v
}
