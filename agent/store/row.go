package store

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"hash/maphash"

	"github.com/dgraph-io/badger/v4"
)

// row is a key and its value, or a key that has none. One allocation serves the write set, the
// commit and the cache.
type row struct {
	// data is the key. If the row exists, a checksum of key and value follows, and then the value.
	// Badger stores these two, because it does not detect all corruption.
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

// newRow returns a row that exists. Its checksum is set by seal.
func newRow(key, value []byte) row {
	var sum [checksumBytes]byte
	return joinRow(key, sum[:], value)
}

// missingRow returns a row that does not exist.
func missingRow(key []byte) row { return joinRow(key, nil, nil) }

func joinRow(key, sum, value []byte) row {
	return row{bytes.Join([][]byte{key, sum, value}, nil), uint32(len(key)), keyHash(key)}
}

// readRow returns a copy of item after verifying its checksum.
func readRow(item *badger.Item) (r row, err error) {
	err = item.Value(func(stored []byte) error {
		r = joinRow(item.Key(), nil, stored)
		return nil
	})
	if err != nil {
		return row{}, fmt.Errorf("agent store: read: %w", err)
	}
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

// seal sets the checksum of a row that exists.
func (r row) seal() { binary.LittleEndian.PutUint32(r.stored(), r.checksum()) }
