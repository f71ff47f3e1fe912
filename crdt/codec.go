package crdt

import (
	"encoding/binary"
	"errors"
)

// OpFormat is the version byte of an op's canonical encoding.
const OpFormat = 1

// Decoding errors, to be matched with errors.Is.
var (
	ErrMalformed = errors.New("malformed bytes")
	ErrNewer     = errors.New("format is newer than this version of Entente supports")
	// ErrOlder is the error for the data of version 0.1, which no later version reads.
	ErrOlder = errors.New("the data was written by Entente 0.1, whose formats this version cannot read")
)

// AppendCanonical appends the canonical encoding of o to b, as specified in docs/develop/formats.md. An op
// has exactly one, which does not include its proof. It is only hashed; see [AppendChanges] for the
// encoding that is sent and stored.
func (o *Op) AppendCanonical(b []byte) []byte { return append(o.appendHeader(b), o.Value...) }

// appendHeader appends the part of the canonical encoding that precedes the bytes of the value.
func (o *Op) appendHeader(b []byte) []byte {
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
	b = binary.AppendUvarint(b, uint64(o.Evidence.UncertaintyMillis))
	return binary.AppendUvarint(b, uint64(len(o.Value)))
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

// decoder reads encoded changes. After a failure, the results of its methods are meaningless.
type decoder struct {
	b      []byte
	at     int // of the next byte; at most len(b)
	failed bool
}

// read returns the next n bytes, or nil if there are fewer.
func (d *decoder) read(n int) []byte {
	if uint(n) > uint(len(d.b)-d.at) {
		d.failed = true
		return nil
	}
	d.at += n
	return d.b[d.at-n : d.at : d.at]
}

func (d *decoder) byte() byte {
	if b := d.read(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) author() Author {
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
