package pact

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Format is the version byte of a pact's canonical encoding. Decode rejects any other.
const Format = 1

// DocumentBytesMax limits the size of a pact's canonical encoding.
const DocumentBytesMax = 1 << 20

// Errors of Decode, to be matched with errors.Is.
var (
	ErrMalformed = errors.New("malformed pact document")
	ErrNewer     = errors.New("pact document has a newer format than this version of Entente supports")
)

// Encode returns the canonical encoding of a valid pact, which testdata/pact-format-1.hex pins.
// Lists of sites are sorted and default policies are spelled out, so equivalent pacts have
// equal encodings.
func (p *Pact) Encode() []byte {
	p = p.Whole()
	b := []byte{Format}
	b = appendString(b, p.Name)
	b = binary.AppendUvarint(b, uint64(p.Version))
	b = appendStrings(b, sorted(p.Members))
	b = appendStrings(b, sorted(p.Former))
	b = appendBool(b, p.Unencrypted)
	b = appendStrings(b, sorted(p.Deletes))
	b = appendStrings(b, sorted(p.Merges))
	b = p.Limits.append(b)
	b = binary.AppendUvarint(b, uint64(1+len(p.Related)))
	definitions := map[string]uint64{}
	for _, t := range p.RecordTypes() {
		b = t.append(b, definitions)
	}
	return b
}

// primaryKeyMark precedes the fields of a primary key in the encoding. No field has that name.
const primaryKeyMark crdt.Field = ""

func (t RecordType) append(b []byte, definitions map[string]uint64) []byte {
	b = appendString(b, t.Name)
	if t.PrimaryKey {
		t.Key = append([]crdt.Field{primaryKeyMark}, t.Key...)
	}
	b = appendStrings(b, t.Key)
	if t.Table != nil {
		return t.appendDescribed(append(b, 0), definitions) // no valid type has 0 fields
	}
	b = binary.AppendUvarint(b, uint64(len(t.Fields)))
	for i := range t.Fields {
		b = t.Fields[i].appendWithParts(b)
	}
	return b
}

func (f *Field) appendWithParts(b []byte) []byte {
	switch b = f.append(b); {
	case f.Type != TypeItems:
		return b
	case f.Table != nil: // no valid item has 0 fields
		return f.appendChildTable(RecordType{Key: f.Key}.append(b, nil))
	}
	return f.item().append(b, nil)
}

func (l Limits) append(b []byte) []byte {
	for _, n := range []int{l.OpsPerSecond, l.BytesPerSecond, l.Records, l.Registers, l.HistoryDays - HistoryNone} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	b = binary.AppendUvarint(b, uint64(l.StoredBytes))
	return binary.AppendUvarint(b, uint64(l.MemberStoredBytes))
}

// Flags of a field.
const (
	flagNonNegative = 1 << iota
	flagIdentifies
	flagExact
	allFlags = 1<<iota - 1
)

func (f *Field) flags() (flags uint64) {
	if f.NonNegative {
		flags |= flagNonNegative
	}
	if f.Identifies {
		flags |= flagIdentifies
	}
	if f.Exact {
		flags |= flagExact
	}
	return flags
}

func (f *Field) append(b []byte) []byte {
	b = appendString(b, f.Name)
	b = appendString(b, f.Type)
	b = appendString(b, f.To)
	b = appendStrings(b, f.Values)
	b = appendStrings(b, sorted(f.Writers))
	b = binary.AppendUvarint(b, uint64(f.MaxLength))
	b = appendBool(b, f.Required)
	b = binary.AppendUvarint(b, f.flags())
	b = appendString(b, f.Default)
	b = appendString(b, f.Pattern)
	b = appendString(b, f.Policy())
	b = appendStrings(b, sorted(f.Share))
	b = appendBool(b, f.Withdraw)
	b = appendString(b, f.Visibility)
	if b = binary.AppendUvarint(b, uint64(f.Since)); f.Exact {
		b = appendString(b, f.Zone)
	}
	return b
}

// Decode decodes and validates b, which must be exactly one canonical pact. Errors wrap ErrNewer,
// ErrMalformed or ErrInvalid. It never panics.
func Decode(b []byte) (*Pact, error) {
	switch {
	case len(b) == 0 || b[0] == 0:
		return nil, fmt.Errorf("%w: no format", ErrMalformed)
	case b[0] > Format:
		return nil, fmt.Errorf("%w: format %d, known up to %d", ErrNewer, b[0], Format)
	case len(b) > DocumentBytesMax:
		return nil, fmt.Errorf("%w: %d bytes, limit %d", ErrMalformed, len(b), DocumentBytesMax)
	}
	d := decoder{rest: b[1:]}
	p := d.pact()
	if d.failed || len(d.rest) != 0 {
		return nil, fmt.Errorf("%w: %d bytes", ErrMalformed, len(b))
	}
	if err := p.Validate(); err != nil {
		return nil, err
	}
	if string(p.Encode()) != string(b) {
		return nil, fmt.Errorf("%w: not canonical", ErrMalformed)
	}
	return p, nil
}

func (d *decoder) pact() *Pact {
	p := &Pact{
		Name:        crdt.Pact(d.string()),
		Version:     uint32(d.uvarint(math.MaxUint32)),
		Members:     readStrings[crdt.Site](d),
		Former:      readStrings[crdt.Site](d),
		Unencrypted: d.uvarint(1) == 1,
		Deletes:     readStrings[crdt.Site](d),
		Merges:      readStrings[crdt.Site](d),
		Limits:      d.limits(),
	}
	for i := range d.uvarint(RecordTypesMax) {
		if t := d.recordType(); i == 0 {
			p.Record, p.Key, p.Fields = t.Name, t.Key, t.Fields
			p.Table = t.Table
			p.PrimaryKey = t.PrimaryKey
		} else {
			p.Related = append(p.Related, t)
		}
	}
	return p
}

func (d *decoder) limits() Limits {
	return Limits{
		OpsPerSecond:   int(d.uvarint(math.MaxInt32)),
		BytesPerSecond: int(d.uvarint(math.MaxInt32)),
		Records:        int(d.uvarint(math.MaxInt32)),
		Registers:      int(d.uvarint(math.MaxInt32)),
		HistoryDays:    int(d.uvarint(HistoryDaysMax-HistoryNone)) + HistoryNone,

		StoredBytes:       int64(d.uvarint(StoredBytesMax)),
		MemberStoredBytes: int64(d.uvarint(StoredBytesMax)),
	}
}

func (d *decoder) recordType() RecordType {
	t := d.structure(d.fieldWithParts)
	if len(t.Fields) == 0 {
		t.Table, t.Fields = d.described()
	}
	return t
}

func (d *decoder) fieldWithParts() Field {
	f := d.field()
	if f.Type == TypeItems {
		item := d.structure(d.field)
		if f.Key, f.Parts = item.Key, item.Fields; len(f.Parts) == 0 {
			f.Table, f.Parts = d.childTable()
		}
	}
	return f
}

// structure reads a record type, or the type of an item.
func (d *decoder) structure(field func() Field) RecordType {
	t := RecordType{Name: crdt.Type(d.string()), Key: readStrings[crdt.Field](d)}
	if len(t.Key) > 1 && t.Key[0] == primaryKeyMark {
		t.Key, t.PrimaryKey = t.Key[1:], true
	}
	for range d.count() {
		t.Fields = append(t.Fields, field())
		if d.failed {
			break
		}
	}
	return t
}

func (d *decoder) field() Field {
	var flags uint64
	readFlags := func() uint64 {
		flags = d.uvarint(allFlags)
		return flags
	}
	f := Field{
		Name:        crdt.Field(d.string()),
		Type:        FieldType(d.string()),
		To:          crdt.Type(d.string()),
		Values:      readStrings[string](d),
		Writers:     d.writers(),
		MaxLength:   int(d.uvarint(math.MaxInt32)),
		Required:    d.uvarint(1) == 1,
		NonNegative: readFlags()&flagNonNegative != 0,
		Default:     d.string(),
		Pattern:     d.string(),
		Conflict:    Policy(d.string()),
		Share:       readStrings[string](d),
		Withdraw:    d.uvarint(1) == 1,
		Visibility:  Visibility(d.string()),
		Since:       uint32(d.uvarint(math.MaxUint32)),
	}
	f.Identifies = flags&flagIdentifies != 0
	if f.Exact = flags&flagExact != 0; f.Exact {
		f.Zone = d.string()
	}
	return f
}

func (d *decoder) writers() []crdt.Site {
	sites := readStrings[crdt.Site](d)
	if d.afterWriters != nil {
		d.afterWriters()
	}
	return sites
}

func sorted[S ~string](names []S) []S {
	return slices.Sorted(slices.Values(names))
}

func appendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

func appendString[S ~string](b []byte, s S) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

func appendStrings[S ~string](b []byte, list []S) []byte {
	b = binary.AppendUvarint(b, uint64(len(list)))
	for _, s := range list {
		b = appendString(b, s)
	}
	return b
}

// decoder reads a canonical encoding. After the first failure, its methods return zero values.
type decoder struct {
	rest        []byte
	failed      bool
	definitions []Field // see RecordType.appendDescribed
	// afterWriters is nil except in convertV02.
	afterWriters func()
}

func (d *decoder) uvarint(limit uint64) uint64 {
	n, size := binary.Uvarint(d.rest)
	if d.failed || size <= 0 || n > limit {
		d.failed = true
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

// count reads the length of a list whose elements take at least one byte each.
func (d *decoder) count() int { return int(d.uvarint(uint64(len(d.rest)))) }

func (d *decoder) string() string {
	n := d.count()
	if d.failed || n > len(d.rest) {
		d.failed = true
		return ""
	}
	s := string(d.rest[:n])
	d.rest = d.rest[n:]
	return s
}

func readStrings[S ~string](d *decoder) []S {
	var list []S
	for range d.count() {
		list = append(list, S(d.string()))
		if d.failed {
			return nil
		}
	}
	return list
}
