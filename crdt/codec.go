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
	// ErrOlder is the error for a data directory or a backup whose format is too old to be upgraded.
	ErrOlder = errors.New("the data was written by a version of Entente before 0.2, or by an unreleased one")
)

// AppendCanonical appends the canonical encoding of o to b, as specified in docs/develop/formats.md. An op
// has exactly one, which does not include its signature. It is only hashed; see [AppendChanges] for the
// encoding that is sent and stored.
func (o *Op) AppendCanonical(b []byte) []byte { return append(o.appendHeader(b), o.Value...) }

// appendHeader appends the part of the canonical encoding that precedes the bytes of the value.
func (o *Op) appendHeader(b []byte) []byte {
	b = append(b, OpFormat)
	b = appendString(b, o.Key.Pact)
	b = appendString(b, o.Key.Type)
	b = append(b, o.Key.Record[:]...)
	b = appendString(b, o.Key.Field)
	b = binary.BigEndian.AppendUint64(b, uint64(o.Stamp))
	b = AppendOpID(b, o.ID())
	b = AppendOpID(b, o.Base.Pred)
	b = binary.BigEndian.AppendUint64(b, uint64(o.Base.Origin.Epoch))
	b = binary.AppendUvarint(b, uint64(o.Base.Origin.Offset))
	b = binary.AppendUvarint(b, uint64(o.PactVersion))
	b = binary.AppendUvarint(b, uint64(o.Binding))
	b = append(b, byte(o.Evidence.Class))
	b = binary.AppendUvarint(b, uint64(o.Evidence.UncertaintyMillis))
	return binary.AppendUvarint(b, uint64(len(o.Value)))
}

func appendString[S ~string](b []byte, s S) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// AppendOpID appends the canonical encoding of id to b.
func AppendOpID(b []byte, id OpID) []byte {
	b = appendString(appendString(b, id.Author.Site), id.Author.Agent)
	return binary.AppendUvarint(binary.AppendUvarint(b, id.Author.Incarnation), uint64(id.Seq))
}
