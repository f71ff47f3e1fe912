package badgerdir

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
)

// A manifest (Badger's manifest.go, version 8 of the format) is a magic and sets of
// changes, each behind a head of its length and CRC32C, big-endian.
const (
	magicBytes  = 8
	headBytes   = 8
	sectorBytes = 512
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// setBytes returns the length of the whole set of changes that b begins with, 0 if none.
func setBytes(b []byte) int {
	if len(b) < headBytes {
		return 0
	}
	n, set := int64(binary.BigEndian.Uint32(b)), b[headBytes:]
	if n == 0 || n > int64(len(set)) || crc32.Checksum(set[:n], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return 0
	}
	return headBytes + int(n)
}

// cutTorn takes a last set of changes away of which a sector was never written. Nothing
// rests on it, since its sync did not end. Whatever else is wrong stays.
func cutTorn(f *os.File) error {
	b, err := os.ReadFile(f.Name())
	if err != nil {
		return err
	}
	end := magicBytes // of the last set that is whole
	for at := end; at < len(b); at++ {
		if n := setBytes(b[at:]); n > 0 {
			end = at + n
			at = end - 1
		}
	}
	for at := end; at < len(b); {
		sector := b[at:min(len(b), at-at%sectorBytes+sectorBytes)]
		if bytes.Count(sector, []byte{0}) == len(sector) {
			return errors.Join(f.Truncate(int64(end)), f.Sync())
		}
		at += len(sector)
	}
	return nil
}

// tablesOf returns the tables of a manifest that are there, and those of level 0 that are
// not. The names of all others were synced.
func tablesOf(dir string, m *badger.Manifest) (tables, lost []uint64, err error) {
	for _, id := range slices.Sorted(maps.Keys(m.Tables)) {
		_, err := os.Stat(table.NewFilename(id, dir))
		switch {
		case err == nil:
			tables = append(tables, id)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, nil, err
		case m.Tables[id].Level == 0:
			lost = append(lost, id)
		default:
			return nil, nil, fmt.Errorf("%w: %s is missing", ErrDamaged, table.IDToFilename(id))
		}
	}
	return tables, lost, nil
}

// forget takes tables out of a manifest whose last set ends at end. The set is Badger's
// message ManifestChangeSet: field 1 for each change, which has the table's id as field 1
// and DELETE, which is 1, as field 2.
func forget(f *os.File, end int64, tables []uint64) error {
	if len(tables) == 0 {
		return nil
	}
	var set []byte
	for _, id := range tables {
		change := append(binary.AppendUvarint([]byte{1 << 3}, id), 2<<3, 1)
		set = append(append(set, 1<<3|2, byte(len(change))), change...) // always short
	}
	b := binary.BigEndian.AppendUint32(nil, uint32(len(set)))
	b = binary.BigEndian.AppendUint32(b, crc32.Checksum(set, castagnoli))
	if err := f.Truncate(end); err != nil {
		return err
	}
	if _, err := f.WriteAt(append(b, set...), end); err != nil {
		return err
	}
	return f.Sync()
}
