package store

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/dgraph-io/badger/v4"
)

// Checksums show that the rows and files of a store are intact, but not that all rows are there. So each commit also
// stores a digest of all rows, which Verify compares with the rows that it finds.

// digestKey holds the digest's two numbers, big-endian. No row can have this key; see isValidKey.
const digestKey = "!badger-digest"

// digest summarizes a set of rows. It changes if a row is lost, returns after its deletion, or falls back to an older value.
type digest struct {
	rows uint64
	sum  uint64 // of the rows' checksums
}

func (d *digest) add(checksum uint32)    { d.rows, d.sum = d.rows+1, d.sum+uint64(checksum) }
func (d *digest) remove(checksum uint32) { d.rows, d.sum = d.rows-1, d.sum-uint64(checksum) }

// after returns the digest that results from changes. The parts of large rows do not count, because valueOf notices a missing part.
func (d digest) after(changes []change) *digest {
	for i := range changes {
		c := &changes[i]
		if c.old.exists {
			d.remove(c.old.checksum)
		}
		if c.value != nil && isValidKey(c.key) {
			d.add(checksum(c.key, c.value))
		}
	}
	return &d
}

// change returns the write that stores d.
func (d digest) change() change {
	return change{key: []byte(digestKey), value: binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, d.rows), d.sum)}
}

// storedRow is what a commit needs to know about a row that it replaces.
type storedRow struct {
	exists   bool
	inParts  bool
	checksum uint32
}

// mayEqual reports whether the row may have a value, which is nil for no row.
func (r storedRow) mayEqual(key, value []byte) bool {
	if !r.exists || value == nil {
		return !r.exists && value == nil
	}
	return r.inParts || r.checksum == checksum(key, value)
}

// describe returns the storedRow of an item.
func describe(item *badger.Item) (row storedRow, err error) {
	err = item.Value(func(value []byte) error {
		if len(value) < crc32.Size {
			return errRowChecksum
		}
		row = storedRow{exists: true, inParts: item.UserMeta() == inParts, checksum: binary.BigEndian.Uint32(value[len(value)-crc32.Size:])}
		return nil
	})
	return row, err
}

// storedDigest returns the digest of t's snapshot, or nil if the store has none.
func (t *badgerTx) storedDigest() (d *digest, err error) {
	item, err := t.item([]byte(digestKey))
	if item == nil {
		return nil, err
	}
	value, err := checkedValue(item)
	if err != nil || len(value) != 16 {
		return nil, cmp.Or(err, ErrDamaged)
	}
	return &digest{binary.BigEndian.Uint64(value), binary.BigEndian.Uint64(value[8:])}, nil
}

// loadDigest sets s.digest while the store opens. A database without any commit gets its first digest.
func (s *Badger) loadDigest() (err error) {
	if s.db.MaxVersion() == 0 {
		s.digest = new(digest)
		return s.write([]change{s.digest.change()}, s.fronts)
	}
	tx := s.begin()
	defer tx.discard()
	s.digest, err = tx.storedDigest()
	return err
}

// AddDigest computes and stores the digest of a store from before format 6, which has none. Such a store can be read and
// updated, but Verify reports it as damaged. A digest that the store has is replaced, because it is stale if the user
// has gone back to format 5 in between.
//
// It reads all rows, in bounded memory, and calls progress every few thousand rows and at the end with the number read so
// far. Updates wait meanwhile. It commits only once, so after an error or a kill the store is unchanged.
func (s *Badger) AddDigest(ctx context.Context, progress func(rows int64)) error {
	return s.Update(func(Tx) error {
		tx := s.begin()
		defer tx.discard()
		found, err := tx.computeDigest(ctx, progress)
		if err != nil {
			return err
		}
		if err := s.write([]change{found.change()}, s.fronts); err != nil {
			return err
		}
		s.digest = &found
		return nil
	})
}

// verifyDigest compares a snapshot's rows with its digest. If they differ, it marks the store as damaged.
func (s *Badger) verifyDigest(ctx context.Context) error {
	tx := s.begin()
	defer tx.discard()
	found, err := tx.computeDigest(ctx, func(int64) {})
	var want *digest
	if err == nil {
		want, err = tx.storedDigest()
	}
	var finding string
	switch {
	case errors.Is(err, ErrDamaged) && !s.HasDamagedFile():
		finding = "a row is incomplete or does not match its checksum"
	case err != nil:
		return err
	case want == nil:
		finding = "the digest of the rows is missing"
	case found.rows != want.rows:
		finding = fmt.Sprintf("%d rows were stored, but %d were found", want.rows, found.rows)
	case found.sum != want.sum:
		finding = "the rows do not match their digest"
	default:
		return nil
	}
	return verifyError(s.unverified.RecordDamage(finding))
}

// digestChunkRows is the number of rows that computeDigest reads with one iterator. An iterator keeps the files that
// compactions have replaced, so it should not live long.
const digestChunkRows = 4096

// computeDigest verifies all files and all committed rows of t, and returns their digest.
func (t *badgerTx) computeDigest(ctx context.Context, progress func(rows int64)) (d digest, err error) {
	if err := t.unverified.VerifyAll(ctx); err != nil { // an iterator would skip a damaged block
		return d, verifyError(err)
	}
	for from := []byte{0}; from != nil; {
		if err := ctx.Err(); err != nil {
			return d, err
		}
		if from, err = t.addChunk(&d, from); err != nil {
			return d, err
		}
		progress(int64(d.rows))
	}
	return d, nil
}

// addChunk adds up to digestChunkRows rows to d, starting at the key from. It returns the next key, or nil after the last row.
func (t *badgerTx) addChunk(d *digest, from []byte) (next []byte, err error) {
	it := t.txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	end := d.rows + digestChunkRows
	for it.Seek(from); it.Valid(); it.Next() {
		item := it.Item()
		if !isValidKey(item.Key()) {
			continue
		}
		if d.rows == end {
			return item.KeyCopy(nil), nil
		}
		row, err := describe(item)
		if err != nil {
			return nil, err
		}
		if _, err := t.valueOf(item); err != nil {
			return nil, err
		}
		d.add(row.checksum)
	}
	return nil, nil
}
