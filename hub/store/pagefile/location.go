package pagefile

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/entente-sync/entente/hub/codec"
)

// MaxLocationBytes is the maximum size of an encoded Location.
const MaxLocationBytes = 3*binary.MaxVarintLen64 + 4

// maxPageBytes limits the size in a decoded Location, and thus the allocation in Read.
const maxPageBytes = 1 << 20

// Location identifies a stored page.
type Location struct {
	File     uint64 // starts at 1
	Offset   int64
	Size     int
	Checksum uint32 // CRC32C of the page's key and data
}

// AppendLocation appends the encoding of loc to b.
func AppendLocation(b []byte, loc Location) []byte {
	b = codec.AppendUvarint(b, loc.File)
	b = codec.AppendUvarint(b, uint64(loc.Offset))
	b = codec.AppendUvarint(b, uint64(loc.Size))
	return binary.BigEndian.AppendUint32(b, loc.Checksum)
}

// ParseLocation decodes a Location, or returns ErrCorrupt.
func ParseLocation(b []byte) (Location, error) {
	r := codec.NewReader(b)
	file, offset, size, sum := r.Uvarint(math.MaxUint64), r.Uvarint(math.MaxInt64), r.Uvarint(maxPageBytes), r.Take(4)
	if !r.Done() || file == 0 || offset < uint64(headerBytes) {
		return Location{}, fmt.Errorf("%w: malformed location", ErrCorrupt)
	}
	return Location{File: file, Offset: int64(offset), Size: int(size), Checksum: binary.BigEndian.Uint32(sum)}, nil
}
