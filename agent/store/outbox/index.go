package outbox

import (
	"bytes"
	"crypto/subtle"
	"slices"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/crdt"
)

// Each sync of a record looks for its entries, and most entries leave the outbox within a second. A
// row for each record would cost more than the entries themselves. So the entries near the start of the
// outbox only add a short tag of their record to a shared row, and a lookup searches all tags. The
// entries that would make that search slow are indexed, with a row for each record.
const (
	tagBytes   = 4
	tagsPerRow = 512
)

// taggedMax is the distance from the first entry within which new entries are tagged.
const taggedMax = 32 * tagsPerRow

func tagOf(id crdt.RecordID) (tag [tagBytes]byte) {
	for i := 0; i < len(id); i += tagBytes {
		subtle.XORBytes(tag[:], tag[:], id[i:])
	}
	return tag
}

func addToIndex(tx store.Tx, s *State, at *slot) error {
	if at.indexed = at.Position-s.first >= taggedMax; at.indexed {
		s.indexed++
		row := recordRow(at.Op.Key)
		index, err := row.Load(tx)
		if err != nil {
			return err
		}
		index.Positions = append(index.Positions, at.Position)
		return row.Put(tx, index)
	}
	row := tagsRow(at.Op.Key.Pact, at.Position)
	tags, err := row.Load(tx)
	if err != nil {
		return err
	}
	if gap := int(at.Position%tagsPerRow)*tagBytes - len(tags); gap > 0 {
		tags = append(tags, make([]byte, gap)...)
	}
	tag := tagOf(at.Op.Key.Record)
	return row.Put(tx, append(tags, tag[:]...))
}

// removeFromIndex reverses addToIndex, except that a tag stays until dropTags.
func removeFromIndex(tx store.Tx, s *State, at *slot) error {
	if !at.indexed {
		return nil
	}
	s.indexed--
	row := recordRow(at.Op.Key)
	index, err := row.Load(tx)
	if err != nil {
		return err
	}
	if index.Positions = slices.DeleteFunc(index.Positions, func(p uint64) bool { return p == at.Position }); len(index.Positions) == 0 {
		return row.Delete(tx)
	}
	return row.Put(tx, index)
}

// dropTags deletes the rows of tags that have become useless since the first entry was at oldFirst.
func dropTags(tx store.Tx, pact crdt.Pact, s *State, oldFirst uint64) error {
	end := s.first / tagsPerRow
	if s.Len == 0 {
		end++
	}
	for n := oldFirst / tagsPerRow; n < end; n++ {
		if err := tagsRow(pact, n*tagsPerRow).Delete(tx); err != nil {
			return err
		}
	}
	return nil
}

// slotsOf returns the slots of key's record, oldest first. They are valid until the outbox changes.
func slotsOf(tx store.Tx, key crdt.Key) (slots []*slot, err error) {
	s, err := GetState(tx, key.Pact)
	if err != nil || s.Len == 0 {
		return nil, err
	}
	positions, err := findTagged(tx, key, &s)
	if err != nil {
		return nil, err
	}
	if s.indexed > 0 {
		index, err := recordRow(key).Load(tx)
		if err != nil {
			return nil, err
		}
		positions = append(positions, index.Positions...)
		slices.Sort(positions)
		positions = slices.Compact(positions) // a gap between tags looks like the tag zero
	}
	var p page
	slots = slices.Grow(slots, len(positions))
	for i, position := range positions {
		if i == 0 || position/pageSize != positions[i-1]/pageSize {
			if p, err = pageRow(key.Pact, position).Load(tx); err != nil {
				return nil, err
			}
		}
		if at := p.index(position); at >= 0 && p[at].Op.Key.Record == key.Record && p[at].Op.Key.Type == key.Type {
			slots = append(slots, &p[at])
		}
	}
	return slots, nil
}

// findTagged returns the positions that have the tag of key's record, in order.
func findTagged(tx store.Tx, key crdt.Key, s *State) (positions []uint64, err error) {
	tag := tagOf(key.Record)
	for base := s.first - s.first%tagsPerRow; base < min(s.Next, s.first+taggedMax); base += tagsPerRow {
		tags, err := tagsRow(key.Pact, base).Load(tx)
		if err != nil {
			return nil, err
		}
		for at := 0; ; at++ {
			i := bytes.Index(tags[at:], tag[:])
			if i < 0 {
				break
			}
			at += i
			if position := base + uint64(at/tagBytes); at%tagBytes == 0 && position >= s.first {
				positions = append(positions, position)
			}
		}
	}
	return positions, nil
}
