package outbox

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// Each sync of a record looks for its entries, and most entries leave the outbox within a second. A
// row for each record would cost more than the entries themselves. So near the start of the outbox, a
// record only adds a short tag for each of its pages to a shared row, and a lookup searches all tags.
// The entries that would make that search slow are indexed, with a row for each record.
const (
	hashBytes       = 3
	tagBytes        = hashBytes + 1 // the last is the number of the page within the row
	positionsPerRow = 64 * pageSize
)

// taggedMax is the distance from the first entry within which new entries are tagged.
const taggedMax = 8 * positionsPerRow

// tagRow is a row of tags. Its filter, which is not stored, has one bit set for each hash.
type tagRow struct {
	tags   []byte
	filter [positionsPerRow]byte
}

func (r *tagRow) bit(tag []byte) (word *byte, mask byte) {
	return &r.filter[binary.BigEndian.Uint16(tag)%positionsPerRow], 1 << (tag[2] % 8)
}

func (r *tagRow) mayHave(tag []byte) bool {
	word, mask := r.bit(tag)
	return *word&mask != 0
}

func (r *tagRow) addToFilter(tag []byte) {
	word, mask := r.bit(tag)
	*word |= mask
}

func tagOf(id *crdt.RecordID, position uint64) (tag [tagBytes]byte) {
	mixed := (binary.LittleEndian.Uint64(id[:]) ^ binary.LittleEndian.Uint64(id[8:])) * 0x9e3779b97f4a7c15
	binary.BigEndian.PutUint32(tag[:], uint32(mixed>>32))
	tag[hashBytes] = byte(position % positionsPerRow / pageSize)
	return tag
}

func (o *Outbox) addToIndex(at *slot) error {
	if at.indexed = at.Position-o.state.first >= taggedMax; at.indexed {
		o.state.indexed++
		row := recordRow(&at.Op.Key)
		index, err := row.Load(o.tx)
		if err != nil {
			return err
		}
		index.Positions = append(index.Positions, at.Position)
		return row.Put(o.tx, index)
	}
	row, err := tagsRow(o.pact, at.Position).Cell(o.tx)
	if err != nil {
		return err
	}
	if row.Row == nil {
		row.Row = new(tagRow)
	}
	tag := tagOf(&at.Op.Key.Record, at.Position)
	if bytes.HasSuffix(row.Row.tags, tag[:]) {
		return nil
	}
	row.Row.tags = append(row.Row.tags, tag[:]...)
	row.Row.addToFilter(tag[:])
	return row.Save()
}

// removeFromIndex reverses addToIndex, except that a tag stays until dropTags.
func (o *Outbox) removeFromIndex(at *slot) error {
	if !at.indexed {
		return nil
	}
	o.state.indexed--
	row := recordRow(&at.Op.Key)
	index, err := row.Load(o.tx)
	if err != nil {
		return err
	}
	if index.Positions = slices.DeleteFunc(index.Positions, func(p uint64) bool { return p == at.Position }); len(index.Positions) == 0 {
		return row.Delete(o.tx)
	}
	return row.Put(o.tx, index)
}

// dropTags deletes the rows of tags that have become useless since the first entry was at oldFirst.
func (o *Outbox) dropTags(oldFirst uint64) error {
	end := o.state.first / positionsPerRow
	if o.state.Len == 0 {
		end++
	}
	for n := oldFirst / positionsPerRow; n < end; n++ {
		if err := tagsRow(o.pact, n*positionsPerRow).Delete(o.tx); err != nil {
			return err
		}
	}
	return nil
}

// slotsOf returns the slots of key's record, oldest first.
func (o *Outbox) slotsOf(key *crdt.Key) (slots []*slot, err error) {
	if o.state.Len == 0 {
		return nil, nil
	}
	add := func(at *slot) error {
		if at.Op.Key.Record == key.Record && at.Op.Key.Type == key.Type {
			slots = append(slots, at)
		}
		return nil
	}
	if err := o.walkTagged(&key.Record, add); err != nil {
		return nil, err
	}
	if o.state.indexed > 0 {
		index, err := recordRow(key).Load(o.tx)
		for i := 0; err == nil && i < len(index.Positions); i++ {
			err = o.walk(index.Positions[i], index.Positions[i]+1, add)
		}
		if err != nil {
			return nil, err
		}
	}
	slices.SortFunc(slots, func(a, b *slot) int { return cmp.Compare(a.Position, b.Position) })
	return slices.CompactFunc(slots, func(a, b *slot) bool { return a.Position == b.Position }), nil
}

// walkTagged calls fn for the slots of each page that has a tag like that of a record.
func (o *Outbox) walkTagged(id *crdt.RecordID, fn func(*slot) error) error {
	s, tag := o.state, tagOf(id, 0)
	for base := s.first - s.first%positionsPerRow; base < min(s.Next, s.first+taggedMax); base += positionsPerRow {
		row, err := tagsRow(o.pact, base).Load(o.tx)
		if err != nil {
			return err
		}
		if row == nil || !row.mayHave(tag[:]) {
			continue
		}
		tags := row.tags
		for at, previous := 0, -1; ; at++ {
			i := bytes.Index(tags[at:], tag[:hashBytes])
			if i < 0 {
				break
			}
			if at += i; at%tagBytes != 0 || int(tags[at+hashBytes]) == previous {
				continue
			}
			previous = int(tags[at+hashBytes])
			start := base + uint64(previous)*pageSize
			if err := o.walk(start, start+pageSize, fn); err != nil {
				return err
			}
		}
	}
	return nil
}
