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

// A manifest (format version 8; see Badger's manifest.go) is a magic number followed by change
// sets. Each has a header with its length and CRC32C, big-endian.
const (
	magicBytes  = 8
	headerBytes = 8
	sectorBytes = 512
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// changeSetBytes returns the length of the complete change set at the start of b, or 0.
func changeSetBytes(b []byte) int {
	if len(b) < headerBytes {
		return 0
	}
	n, set := int64(binary.BigEndian.Uint32(b)), b[headerBytes:]
	if n == 0 || n > int64(len(set)) || crc32.Checksum(set[:n], castagnoli) != binary.BigEndian.Uint32(b[4:]) {
		return 0
	}
	return headerBytes + int(n)
}

// truncateTorn removes the last change set if one of its sectors was never written. Its sync did
// not finish, so nothing depends on it. Other corruption is left in place.
func truncateTorn(f *os.File) error {
	b, err := os.ReadFile(f.Name())
	if err != nil {
		return err
	}
	end := magicBytes // of the last complete change set
	for at := end; at < len(b); at++ {
		if n := changeSetBytes(b[at:]); n > 0 {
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

// tablesOf returns the manifest's tables that exist, and its level 0 tables that are missing. Any
// other missing table is an error, because its directory entry was synced.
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

// removeFromManifest appends a change set that deletes tables to a manifest that ends at end. The
// set is Badger's protobuf message ManifestChangeSet. Each change is in field 1, and has the
// table's ID in field 1 and DELETE (1) in field 2.
func removeFromManifest(f *os.File, end int64, tables []uint64) error {
	if len(tables) == 0 {
		return nil
	}
	var set []byte
	for _, id := range tables {
		change := append(binary.AppendUvarint([]byte{1 << 3}, id), 2<<3, 1)
		set = append(append(set, 1<<3|2, byte(len(change))), change...) // the length fits in one byte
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
