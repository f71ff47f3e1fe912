package store

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/maphash"

	"github.com/dgraph-io/badger/v4"
	"github.com/entente-sync/entente/agent/store/valuelog"
)

// row is a key and its value, or a key that has none. One allocation serves the write set, the
// commit and the cache.
type row struct {
	// data is the key. If the row exists, a checksum of key and value follows, and then the value.
	// These two are stored, because Badger does not detect all corruption.
	data   []byte
	keyLen uint32
	hash   uint32 // keyHash of the key
}

const checksumBytes = 4

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	hashSeed   = maphash.MakeSeed()
)

// keyHash returns a hash that is valid only within this process.
func keyHash(key []byte) uint32 { return uint32(maphash.Bytes(hashSeed, key)) }

// newRow returns a row that exists.
func newRow(key, value []byte) row {
	var sum [checksumBytes]byte
	r := joinRow(key, sum[:], value)
	binary.LittleEndian.PutUint32(r.stored(), r.checksum())
	return r
}

// missingRow returns a row that does not exist.
func missingRow(key []byte) row { return joinRow(key, nil, nil) }

func joinRow(key, sum, value []byte) row {
	return row{bytes.Join([][]byte{key, sum, value}, nil), uint32(len(key)), keyHash(key)}
}

// metaPointer marks an item of Badger whose value is a valuelog.Pointer to the stored bytes.
const metaPointer = 1

// readRow returns a copy of the row in item after verifying its checksum.
func readRow(values *valuelog.Log, item *badger.Item) (r row, err error) {
	if item.UserMeta() == metaPointer {
		p, err := pointerOf(item)
		if err != nil {
			return row{}, err
		}
		return readPointed(values, item.Key(), p)
	}
	err = item.Value(func(stored []byte) error {
		r = joinRow(item.Key(), nil, stored)
		return nil
	})
	if err != nil {
		return row{}, readError(err)
	}
	return r.verified()
}

func pointerOf(item *badger.Item) (p valuelog.Pointer, err error) {
	err = item.Value(func(b []byte) (err error) {
		p, err = valuelog.ParsePointer(b)
		return err
	})
	if err != nil {
		return p, readError(err)
	}
	return p, nil
}

// readPointed returns a row from the value log after verifying its checksum.
func readPointed(values *valuelog.Log, key []byte, p valuelog.Pointer) (row, error) {
	if p.Size > commitBytesMax {
		return row{}, fmt.Errorf("%w: row of %d bytes", ErrDamaged, p.Size)
	}
	data, err := values.AppendValue(append(make([]byte, 0, len(key)+int(p.Size)), key...), p)
	if err != nil {
		return row{}, readError(err)
	}
	return row{data, uint32(len(key)), keyHash(key)}.verified()
}

func readError(err error) error {
	if errors.Is(err, valuelog.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return fmt.Errorf("agent store: read: %w", err)
}

// verified returns r if it matches its checksum.
func (r row) verified() (row, error) {
	if stored := r.stored(); len(stored) < checksumBytes || binary.LittleEndian.Uint32(stored) != r.checksum() {
		return row{}, fmt.Errorf("%w: row of %d bytes", ErrDamaged, len(stored))
	}
	return r, nil
}

func (r row) key() []byte    { return r.data[:r.keyLen:r.keyLen] }
func (r row) stored() []byte { return r.data[r.keyLen:] }
func (r row) exists() bool   { return len(r.data) > int(r.keyLen) }

func (r row) value() []byte {
	if !r.exists() {
		return nil
	}
	return r.data[r.keyLen+checksumBytes : len(r.data) : len(r.data)]
}

func (r row) checksum() uint32 {
	return crc32.Update(crc32.Checksum(r.key(), castagnoli), castagnoli, r.value())
}
