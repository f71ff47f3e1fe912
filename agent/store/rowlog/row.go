package rowlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
)

// Row is a key with its value, or the deletion of a key.
type Row struct {
	Key, Value []byte
	Deleted    bool
}

const checksumBytes = 4

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (r *Row) appendTo(b []byte) []byte {
	start, size := len(b), uint64(len(r.Value))+1
	if r.Deleted {
		size = 0
	}
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(len(r.Key))), size)
	b = append(append(b, r.Key...), r.Value...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b[start:], castagnoli))
}

// parseRow returns the first row in b, which it aliases, and its size. That is 0 if b is too short.
func parseRow(b []byte) (r Row, size int) {
	keyBytes, n := binary.Uvarint(b)
	if n <= 0 {
		return r, 0
	}
	valueBytes, m := binary.Uvarint(b[n:])
	if r.Deleted = valueBytes == 0; !r.Deleted {
		valueBytes--
	}
	if m <= 0 || max(keyBytes, valueBytes) > uint64(len(b)) {
		return r, 0
	}
	keyEnd := n + m + int(keyBytes)
	end := keyEnd + int(valueBytes)
	if end+checksumBytes > len(b) {
		return r, 0
	}
	r.Key, r.Value = b[n+m:keyEnd:keyEnd], b[keyEnd:end:end]
	return r, end + checksumBytes
}

// verifyRow parses b, which must be exactly one row, and verifies its checksum.
func verifyRow(b []byte) (Row, error) {
	r, size := parseRow(b)
	end := size - checksumBytes
	if size == 0 || size != len(b) || binary.BigEndian.Uint32(b[end:]) != crc32.Checksum(b[:end], castagnoli) {
		return Row{}, fmt.Errorf("%w: row of %d bytes", ErrDamaged, len(b))
	}
	return r, nil
}

// Match is the result of comparing two rows.
type Match uint8

// The results.
const (
	OtherKey Match = iota
	SameKey
	SameRow
)

func (r *Row) compare(encoded []byte) Match {
	other, _ := parseRow(encoded)
	return r.compareRow(other)
}

func (r *Row) compareRow(other Row) Match {
	switch {
	case !bytes.Equal(r.Key, other.Key):
		return OtherKey
	case r.Deleted != other.Deleted || !bytes.Equal(r.Value, other.Value):
		return SameKey
	}
	return SameRow
}

// Pointer is the location of a row. The zero Pointer stands for no row.
type Pointer struct{ File, Offset, Size uint32 }

// IsZero reports whether p stands for no row.
func (p Pointer) IsZero() bool { return p.Size == 0 }

// Append appends the encoding of p to b: its three numbers as varints.
func (p Pointer) Append(b []byte) []byte {
	return appendNumbers(b, uint64(p.File), uint64(p.Offset), uint64(p.Size))
}

// ParsePointer reverses [Pointer.Append]. Its error wraps ErrDamaged.
func ParsePointer(b []byte) (Pointer, error) {
	n, ok := parseNumbers(b)
	if !ok || n[2] == 0 || n[2] > FrameBytesMax {
		return Pointer{}, fmt.Errorf("%w: invalid pointer", ErrDamaged)
	}
	return Pointer{uint32(n[0]), uint32(n[1]), uint32(n[2])}, nil
}

// Position is the start of a frame. The zero Position precedes all frames.
type Position struct {
	File, Offset uint32
	Frame        uint64 // counts all frames of the log from 0
}

// Append appends the encoding of p to b: its three numbers as varints.
func (p Position) Append(b []byte) []byte {
	return appendNumbers(b, uint64(p.File), uint64(p.Offset), p.Frame)
}

// ParsePosition reverses [Position.Append]. Its error wraps ErrDamaged.
func ParsePosition(b []byte) (Position, error) {
	n, ok := parseNumbers(b)
	if !ok {
		return Position{}, fmt.Errorf("%w: invalid position", ErrDamaged)
	}
	return Position{uint32(n[0]), uint32(n[1]), n[2]}, nil
}

func appendNumbers(b []byte, file, offset, last uint64) []byte {
	return binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(b, file), offset), last)
}

func parseNumbers(b []byte) (n [3]uint64, ok bool) {
	for i := range n {
		var size int
		if n[i], size = binary.Uvarint(b); size <= 0 {
			return n, false
		}
		b = b[size:]
	}
	return n, len(b) == 0 && max(n[0], n[1]) < 1<<31
}
