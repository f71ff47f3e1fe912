package table

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/prefetch"
)

// A page is a sequence of entries in offset order, encoded as the RegisterPage message of
// storage.proto. Checkpoints write pages and feeds read them. An overwritten version stays in its
// page as a dead entry until the page is compacted.
const (
	pageBytes       = 16 << 10 // maximum size, unless the last entry is large
	pageEntryTag    = 1<<3 | 2 // RegisterPage.registers
	tagOp           = 1<<3 | 2 // this and the following tags belong to StoredRegister
	tagOffset       = 2 << 3
	tagOriginEpoch  = 3<<3 | 1
	tagOriginOffset = 4 << 3
)

// pageFull is the size at which a page is sealed.
var pageFull = pageBytes - 512

// SetPageSizeForTest makes all tables seal their pages at the given size until restore is called.
func SetPageSizeForTest(bytes int) (restore func()) {
	old := pageFull
	pageFull = bytes
	return func() { pageFull = old }
}

// Entry is one version of a register as stored in a page. Its slices alias the page.
type Entry struct {
	Message []byte // the whole StoredRegister message; set by parsing only
	Op      []byte // canonical encoding
	Offset  crdt.Offset
	Origin  crdt.Position
}

// appendEntry appends e to a page.
func appendEntry(b []byte, e *Entry) []byte {
	size := 1 + uvarintLen(uint64(len(e.Op))) + len(e.Op) + 1 + uvarintLen(uint64(e.Offset))
	if e.Origin.Epoch != 0 {
		size += 1 + 8
	}
	if e.Origin.Offset != 0 {
		size += 1 + uvarintLen(uint64(e.Origin.Offset))
	}
	b = binary.AppendUvarint(append(b, pageEntryTag), uint64(size))
	b = binary.AppendUvarint(append(b, tagOp), uint64(len(e.Op)))
	b = append(b, e.Op...)
	b = binary.AppendUvarint(append(b, tagOffset), uint64(e.Offset))
	if e.Origin.Epoch != 0 {
		b = binary.LittleEndian.AppendUint64(append(b, tagOriginEpoch), uint64(e.Origin.Epoch))
	}
	if e.Origin.Offset != 0 {
		b = binary.AppendUvarint(append(b, tagOriginOffset), uint64(e.Origin.Offset))
	}
	return b
}

func uvarintLen(v uint64) int { return (bits.Len64(v|1) + 6) / 7 }

// ParseEntry parses the first entry of a page and returns the remaining bytes.
func ParseEntry(page []byte) (e Entry, rest []byte, err error) {
	message, rest, ok := parseBytesField(page, pageEntryTag)
	if !ok {
		return e, nil, errMalformedPage
	}
	e.Message = message
	var at []byte
	if e.Op, at, ok = parseBytesField(message, tagOp); !ok {
		return e, nil, errMalformedPage
	}
	return e, rest, e.parsePosition(at)
}

// parsePosition parses the fields that follow the op.
func (e *Entry) parsePosition(at []byte) error {
	var ok bool
	if e.Offset, at, ok = ParseVarintField[crdt.Offset](at, tagOffset); !ok || e.Offset == 0 {
		return errMalformedPage
	}
	if len(at) >= 9 && at[0] == tagOriginEpoch {
		e.Origin.Epoch = crdt.Epoch(binary.LittleEndian.Uint64(at[1:]))
		at = at[9:]
	}
	if len(at) > 0 {
		if e.Origin.Offset, at, ok = ParseVarintField[crdt.Offset](at, tagOriginOffset); !ok {
			return errMalformedPage
		}
	}
	if len(at) > 0 {
		return errMalformedPage
	}
	return nil
}

var errMalformedPage = fmt.Errorf("%w: malformed page", ErrDamaged)

func parseBytesField(b []byte, tag byte) (inner, rest []byte, ok bool) {
	size, b, ok := ParseVarintField[uint64](b, tag)
	if !ok || size > uint64(len(b)) {
		return nil, nil, false
	}
	return b[:size:size], b[size:], true
}

// ParseVarintField parses a protobuf varint field with the given one-byte tag at the start of b.
func ParseVarintField[T ~uint64](b []byte, tag byte) (v T, rest []byte, ok bool) {
	if len(b) < 2 || b[0] != tag {
		return 0, nil, false
	}
	if b[1] < 0x80 {
		return T(b[1]), b[2:], true
	}
	n, size := binary.Uvarint(b[1:])
	if size <= 0 {
		return 0, nil, false
	}
	return T(n), b[1+size:], true
}

// page is the in-memory descriptor of a page.
type page struct {
	first crdt.Offset // identifies the page, even after that entry was compacted away
	epoch crdt.Epoch  // of the first entry that originated at its own offset; 0 if there is none
	count int         // number of entries, dead or live
	data  []byte      // nil if the page was evicted
	dead  []uint32    // offsets of dead entries relative to first, in the order of overwriting

	sealed bool // closed to appends
	grown  bool // listed in feed.grown
	taken  bool // a checkpoint has taken it, so only a checkpoint may remove entries
	stored bool // sealed and completely persisted
	sparse bool // listed in feed.sparse
}

// live returns the number of entries that are not dead.
func (pg *page) live() int { return pg.count - len(pg.dead) }

// countEntry counts e as the page's last entry. It returns false if e's offset is too far from the
// first.
func (pg *page) countEntry(e *Entry) bool {
	if e.Offset-pg.first > math.MaxUint32 {
		return false
	}
	if pg.epoch == 0 && e.Origin.Offset == e.Offset {
		pg.epoch = e.Origin.Epoch
	}
	pg.count++
	return true
}

// kill marks the entry at offset as dead.
func (pg *page) kill(offset crdt.Offset) {
	if pg.dead == nil {
		pg.dead = make([]uint32, 0, 8)
	}
	pg.dead = append(pg.dead, uint32(offset-pg.first))
}

// prefetch loads the memory that kill writes.
func (pg *page) prefetch() {
	if n := len(pg.dead); n > 0 {
		prefetch.Fetch(&pg.dead[n-1])
	}
}

// deadSet tests entries for being dead. It must be queried in ascending order of offset.
type deadSet []uint32

// newDeadSet sorts dead in place and returns it as a set.
func newDeadSet(dead []uint32) deadSet {
	slices.Sort(dead)
	return dead
}

// skipTo advances to the given relative offset and reports whether that entry is dead.
func (s *deadSet) skipTo(delta uint32) bool {
	for len(*s) > 0 && (*s)[0] < delta {
		*s = (*s)[1:]
	}
	return len(*s) > 0 && (*s)[0] == delta
}

// FindEntry returns the entry at offset. It is an error if the page does not contain it.
func FindEntry(data []byte, offset crdt.Offset) (Entry, error) {
	for len(data) > 0 {
		e, rest, err := ParseEntry(data)
		if err != nil {
			return Entry{}, err
		}
		if e.Offset == offset {
			return e, nil
		}
		data = rest
	}
	return Entry{}, fmt.Errorf("%w: offset %d is missing from its page", ErrDamaged, offset)
}

// compacted is the content of a page without its dead entries.
type compacted struct {
	data    []byte
	dropped int // number of entries removed
}

// compact removes the dead entries from data, a page that starts at first. It sorts dead in place.
func compact(data []byte, first crdt.Offset, dead []uint32) (compacted, error) {
	out := compacted{dropped: len(dead)}
	set := newDeadSet(dead)
	var runs [][]byte // parts of data to keep
	size, begin := 0, 0
	cut := func(end int) {
		if begin < end {
			runs = append(runs, data[begin:end])
			size += end - begin
		}
	}
	for rest := data; len(rest) > 0; {
		at := len(data) - len(rest)
		e, next, err := ParseEntry(rest)
		if err != nil {
			return out, err
		}
		if set.skipTo(uint32(e.Offset - first)) {
			cut(at)
			begin = len(data) - len(next)
		}
		rest = next
	}
	cut(len(data))
	if size > 0 {
		out.data = make([]byte, 0, size)
	}
	for _, run := range runs {
		out.data = append(out.data, run...)
	}
	return out, nil
}

// adopt replaces the page's content by c. Entries that died after c was computed stay dead.
func (pg *page) adopt(c *compacted) {
	pg.count -= c.dropped
	pg.dead = slices.Clone(pg.dead[c.dropped:])
	if pg.data != nil {
		pg.data = c.data
	}
}
