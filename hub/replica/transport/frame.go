package transport

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/entente-sync/entente/hub/command"
)

// MaxAppendEntries is the maximum number of log entries in one message. The Raft configuration must
// use the same value.
const MaxAppendEntries = 64

// Limits of one message. Raft's decoder has none: it allocates whatever a length
// field claims.
const (
	maxFrameBytes  = MaxAppendEntries*(command.MaxEntryBytes+entryOverhead) + 64<<10
	entryOverhead  = 512 // MessagePack bytes per entry, including field names
	maxMapFields   = 32  // fields of one object
	maxFrameDepth  = 4   // message, entries, entry, field
	maxExtBytes    = 32  // payload of an extension type; Raft uses them for times
	readChunkBytes = 64 << 10
)

// errMalformed reports bytes that do not have the structure of a Raft message.
var errMalformed = errors.New("malformed Raft message")

// frame is one Raft message in wire format: a kind byte and one MessagePack value. Reading a frame
// allocates only for bytes that have arrived, up to maxFrameBytes.
type frame struct {
	bytes []byte
}

// read replaces f with the next message from in. The caller has already read the kind byte.
func (f *frame) read(kind byte, in io.Reader) error {
	f.bytes = append(f.bytes[:0], kind)
	return f.readValue(in, 1)
}

// readValue reads one value at the given nesting depth.
func (f *frame) readValue(in io.Reader, depth int) error {
	if depth > maxFrameDepth {
		return fmt.Errorf("%w: nested deeper than %d", errMalformed, maxFrameDepth)
	}
	tag, err := f.readUint(in, 1)
	if err != nil {
		return err
	}
	switch t := byte(tag); {
	case t <= 0x7f, t >= 0xe0, t == 0xc0, t == 0xc2, t == 0xc3: // fixint, nil, false, true
		return nil
	case t <= 0x8f:
		return f.readValues(in, depth, 2*uint64(t&0x0f), 2*maxMapFields)
	case t <= 0x9f:
		return f.readValues(in, depth, uint64(t&0x0f), MaxAppendEntries)
	case t <= 0xbf:
		return f.readBytes(in, uint64(t&0x1f))
	default:
		return f.readTagged(in, depth, t)
	}
}

// readTagged reads the rest of a value whose tag does not contain its length.
func (f *frame) readTagged(in io.Reader, depth int, tag byte) error {
	switch tag {
	case 0xcc, 0xd0:
		return f.readBytes(in, 1)
	case 0xcd, 0xd1:
		return f.readBytes(in, 2)
	case 0xca, 0xce, 0xd2:
		return f.readBytes(in, 4)
	case 0xcb, 0xcf, 0xd3:
		return f.readBytes(in, 8)
	case 0xd4, 0xd5, 0xd6, 0xd7, 0xd8: // fixext of 1, 2, 4, 8 or 16 bytes
		return f.readBytes(in, 1+1<<(tag-0xd4))
	case 0xc4, 0xc5, 0xc6:
		return f.readLength(in, 1<<(tag-0xc4), maxFrameBytes, f.bytesReader(in))
	case 0xd9, 0xda, 0xdb:
		return f.readLength(in, 1<<(tag-0xd9), maxFrameBytes, f.bytesReader(in))
	case 0xc7, 0xc8, 0xc9:
		return f.readLength(in, 1<<(tag-0xc7), maxExtBytes, func(n uint64) error { return f.readBytes(in, n+1) })
	case 0xdc, 0xdd:
		return f.readLength(in, 2<<(tag-0xdc), MaxAppendEntries, func(n uint64) error { return f.readValues(in, depth, n, MaxAppendEntries) })
	case 0xde, 0xdf:
		return f.readLength(in, 2<<(tag-0xde), maxMapFields, func(n uint64) error { return f.readValues(in, depth, 2*n, 2*maxMapFields) })
	}
	return fmt.Errorf("%w: unknown tag %#x", errMalformed, tag)
}

func (f *frame) bytesReader(in io.Reader) func(uint64) error {
	return func(n uint64) error { return f.readBytes(in, n) }
}

// readLength reads a length field of the given width and, if it is at most limit, passes it to
// then.
func (f *frame) readLength(in io.Reader, bytes int, limit uint64, then func(uint64) error) error {
	n, err := f.readUint(in, bytes)
	if err != nil {
		return err
	}
	if n > limit {
		return fmt.Errorf("%w: length %d exceeds the limit of %d", errMalformed, n, limit)
	}
	return then(n)
}

func (f *frame) readValues(in io.Reader, depth int, n, limit uint64) error {
	if n > limit {
		return fmt.Errorf("%w: %d values exceed the limit of %d", errMalformed, n, limit)
	}
	for range n {
		if err := f.readValue(in, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// readUint reads a big-endian number of 1, 2, 4 or 8 bytes.
func (f *frame) readUint(in io.Reader, bytes int) (uint64, error) {
	var raw [8]byte
	if err := f.readBytes(in, uint64(bytes)); err != nil {
		return 0, err
	}
	copy(raw[8-bytes:], f.bytes[len(f.bytes)-bytes:])
	return binary.BigEndian.Uint64(raw[:]), nil
}

// readBytes appends n bytes, growing the buffer only as they arrive.
func (f *frame) readBytes(in io.Reader, n uint64) error {
	if n > maxFrameBytes || uint64(len(f.bytes))+n > maxFrameBytes {
		return fmt.Errorf("%w: longer than %d bytes", errMalformed, maxFrameBytes)
	}
	for n > 0 {
		from, step := len(f.bytes), int(min(n, readChunkBytes))
		f.bytes = slices.Grow(f.bytes, step)[:from+step]
		if _, err := io.ReadFull(in, f.bytes[from:]); err != nil {
			return unexpectedEOF(err)
		}
		n -= uint64(step)
	}
	return nil
}

// unexpectedEOF converts io.EOF, for a connection that ends in the middle of a message.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// isSingleValue reports whether b is exactly one MessagePack value within the frame limits.
func isSingleValue(b []byte) bool {
	in := bytes.NewReader(b)
	var f frame
	return f.readValue(in, 1) == nil && in.Len() == 0
}
