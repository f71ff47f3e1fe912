package store

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/dgraph-io/badger/v4"
)

// Badger's transactions hold about a megabyte, and a record with many long fields needs more. Its value log would take
// those, but hardly ever shrinks (badger#2334). So such a transaction first commits its largest values in numbered parts, and
// its rows then refer to them. The parts of a transaction that did not commit are overwritten by the next one.

const (
	// partsKey begins with the next free number. It is also the prefix of the parts' keys.
	// No row can have it; see isValidKey.
	partsKey  = "!badger-parts"
	partBytes = valueBytesMax / 2
	// inParts is the user metadata of a row whose value is its first part's number, and the number after its last.
	inParts = 1
	// movedBytesMin is the size of the smallest value that is stored in parts.
	movedBytesMin = 256
)

func partKey(number uint64) []byte { return binary.BigEndian.AppendUint64([]byte(partsKey), number) }

// partKeys returns the keys of a row's parts, if it has any.
func partKeys(item *badger.Item) (keys [][]byte, err error) {
	if item.UserMeta() != inParts {
		return nil, nil
	}
	ref, err := checkedValue(item)
	if err != nil || len(ref) != 16 {
		return nil, cmp.Or(err, ErrDamaged)
	}
	for n := binary.BigEndian.Uint64(ref); n < binary.BigEndian.Uint64(ref[8:]); n++ {
		keys = append(keys, partKey(n))
	}
	return keys, nil
}

// valueOf returns the verified value of a row.
func (t *badgerTx) valueOf(item *badger.Item) (value []byte, err error) {
	if item.UserMeta() != inParts {
		return checkedValue(item)
	}
	keys, err := partKeys(item)
	for _, key := range keys {
		item, err := t.item(key)
		if item == nil {
			return nil, cmp.Or(err, fmt.Errorf("%w: a part of a row is missing", ErrDamaged))
		}
		part, err := checkedValue(item)
		if err != nil {
			return nil, err
		}
		value = append(value, part...)
	}
	return slices.Clip(value), err
}

// item returns nil if there is no such key.
func (t *badgerTx) item(key []byte) (*badger.Item, error) {
	if err := t.unverified.VerifyKey(key); err != nil {
		return nil, verifyError(err)
	}
	item, err := t.txn.Get(key)
	if err != nil && !errors.Is(err, badger.ErrKeyNotFound) {
		return nil, fmt.Errorf("agent store: read: %w", err)
	}
	return item, nil
}

// fit returns the changes of tx in a form that fits into one transaction of Badger, unless it has too many small rows.
func (s *Badger) fit(tx *badgerTx, changes []change) ([]change, error) {
	changes, err := tx.deleteOldParts(changes)
	if err != nil {
		return nil, err
	}
	size := sizeOf(changes)
	switch {
	case size > TxBytesMax:
		return nil, ErrTooBig
	case size < valueBytesMax:
		return changes, nil
	}
	next, err := tx.nextPart()
	if err != nil {
		return nil, err
	}
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(len(b.value)-len(a.value), bytes.Compare(a.key, b.key)) })
	var parts []change
	for i := 0; i < len(changes) && size >= valueBytesMax && len(changes[i].value) >= movedBytesMin; i++ {
		c, ref := &changes[i], binary.BigEndian.AppendUint64(nil, next)
		for part := range slices.Chunk(c.value, partBytes) {
			parts, next = append(parts, change{key: partKey(next), value: part}), next+1
		}
		size -= len(c.value) - 16
		c.value, c.meta = binary.BigEndian.AppendUint64(ref, next), inParts
	}
	for len(parts) > 0 {
		n := 0
		for size := 0; n < len(parts) && size < partBytes; n++ {
			size += sizeOf(parts[n : n+1])
		}
		if err := s.write(parts[:n], s.fronts); err != nil {
			return nil, err
		}
		parts = parts[n:]
	}
	return append(changes, change{key: []byte(partsKey), value: binary.BigEndian.AppendUint64(nil, next)}), nil
}

// nextPart returns the first number that no row's part has had.
func (t *badgerTx) nextPart() (uint64, error) {
	counter, err := t.item([]byte(partsKey))
	if counter == nil {
		return 0, err
	}
	value, err := checkedValue(counter)
	if err != nil || len(value) < 8 {
		return 0, cmp.Or(err, ErrDamaged)
	}
	return binary.BigEndian.Uint64(value), nil
}

// deleteOldParts adds the deletions of the parts that the changed rows have had.
func (t *badgerTx) deleteOldParts(changes []change) ([]change, error) {
	for _, c := range changes {
		if !c.old.inParts {
			continue
		}
		item, err := t.item(c.key)
		var keys [][]byte
		if item != nil {
			keys, err = partKeys(item)
		}
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			changes = append(changes, change{key: key})
		}
	}
	return changes, nil
}
