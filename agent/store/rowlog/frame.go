package rowlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"os"
	"slices"
)

// A frame begins with its checksum, the size of its rows, and its number.
const (
	sizeOffset   = 4
	numberOffset = 8
	headerBytes  = 16
)

// finishFrame fills in the header of the frame at a position.
func finishFrame(frame []byte, at Position) {
	binary.BigEndian.PutUint32(frame[sizeOffset:], uint32(len(frame)-headerBytes))
	binary.BigEndian.PutUint64(frame[numberOffset:], at.Frame)
	binary.BigEndian.PutUint32(frame, frameChecksum(frame, at.Offset))
}

// frameChecksum depends on the offset, so that a frame within a stored value does not count as one.
func frameChecksum(frame []byte, offset uint32) uint32 {
	return crc32.Checksum(frame[sizeOffset:], castagnoli) ^ offset
}

// frameReader reads the frames of a file in order. It does not use the mapping, which would then
// count toward the memory of the process.
type frameReader struct {
	from   io.ReaderAt
	offset uint32 // after the current frame
	frame  []byte
}

// next reads a frame, and reports whether it is complete and matches its checksum.
func (r *frameReader) next() (ok bool, err error) {
	var header [headerBytes]byte
	if _, err := r.from.ReadAt(header[:], int64(r.offset)); err != nil {
		return false, ignoreEOF(err)
	}
	size := headerBytes + int(binary.BigEndian.Uint32(header[sizeOffset:]))
	if size > 2*FrameBytesMax {
		return false, nil
	}
	r.frame = slices.Grow(r.frame[:0], size)[:size]
	if _, err := r.from.ReadAt(r.frame, int64(r.offset)); err != nil {
		return false, ignoreEOF(err)
	}
	if binary.BigEndian.Uint32(r.frame) != frameChecksum(r.frame, r.offset) {
		return false, nil
	}
	r.offset += uint32(size)
	return true, nil
}

func ignoreEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func (r *frameReader) number() uint64 { return binary.BigEndian.Uint64(r.frame[numberOffset:]) }

// eachRow calls fn for the rows of the current frame, which is in the given file.
func (r *frameReader) eachRow(file uint32, fn func(Row, Pointer) error) error {
	for rest := r.frame[headerBytes:]; len(rest) > 0; {
		row, size := parseRow(rest)
		if size == 0 || len(row.Key) == 0 {
			return fmt.Errorf("%w: %s has an invalid row", ErrDamaged, fileName(file))
		}
		if err := fn(row, Pointer{file, r.offset - uint32(len(rest)), uint32(size)}); err != nil {
			return err
		}
		rest = rest[size:]
	}
	return nil
}

// Walk calls fn for the rows of a file, up to its first invalid frame, and returns the offset of that
// frame or of the file's end. A row is valid only during the call. If fn is nil, Walk only verifies.
func (l *Log) Walk(number uint32, fn func(Row, Pointer) error) (end uint32, err error) {
	f, err := l.file(number)
	if err != nil {
		return 0, err
	}
	for r := (frameReader{from: f}); ; {
		if ok, err := r.next(); err != nil || !ok {
			return r.offset, err
		}
		if fn == nil {
			continue
		}
		if err := r.eachRow(number, fn); err != nil {
			return r.offset, err
		}
	}
}

// Verify checks that the frames of a file are valid up to the offset end.
func (l *Log) Verify(number, end uint32) error {
	valid, err := l.Walk(number, nil)
	if err == nil && valid < end {
		return fmt.Errorf("%w: %s is too short or does not match its checksums", ErrDamaged, fileName(number))
	}
	return err
}

// Replay calls fn for the rows of all commits from a position on, and makes sure that they are on
// stable storage. A row is valid only during the call. Only the last commit may be incomplete, and is
// then left out; otherwise the error wraps ErrDamaged.
func (l *Log) Replay(from Position, fn func(Row, Pointer) error) error {
	if from.Offset > 0 {
		if f, err := l.file(from.File); err != nil {
			return err
		} else if f.size < int64(from.Offset) {
			return fmt.Errorf("%w: %s is too short", ErrDamaged, fileName(from.File))
		}
	}
	l.end.File, l.end.Frame = max(l.end.File, from.File), from.Frame
	files := *l.files.Load()
	for _, number := range slices.Sorted(maps.Keys(files)) {
		r := frameReader{from: files[number]}
		if number < from.File {
			continue
		} else if number == from.File {
			r.offset = from.Offset
		}
		if err := l.replayFile(number, files[number], &r, fn); err != nil {
			return err
		}
	}
	return nil
}

func (l *Log) replayFile(number uint32, f *file, r *frameReader, fn func(Row, Pointer) error) error {
	if int64(r.offset) == f.size {
		return nil
	}
	errGap := fmt.Errorf("%w: %s follows or contains a lost commit", ErrDamaged, fileName(number))
	for {
		if ok, err := r.next(); err != nil {
			return err
		} else if !ok {
			break
		}
		if r.number() != l.end.Frame {
			return errGap
		}
		l.end.Frame++
		if err := r.eachRow(number, fn); err != nil {
			return err
		}
	}
	rest, err := io.ReadAll(io.NewSectionReader(f, int64(r.offset), f.size))
	if err != nil {
		return err
	}
	if hasLaterFrame(rest, r.offset, l.end.Frame) {
		return errGap
	}
	writable, err := os.OpenFile(f.Name(), os.O_WRONLY, 0) // the process may have died before its sync
	if err != nil {
		return err
	}
	return errors.Join(writable.Sync(), writable.Close())
}

// hasLaterFrame reports whether b, which starts at an offset of its file, contains a valid frame that closely
// follows the one with a number.
func hasLaterFrame(b []byte, offset uint32, number uint64) bool {
	const framesMax = 1 << 20 // only limits the work on other data
	for ; len(b) > headerBytes; b, offset = b[1:], offset+1 {
		n, size := binary.BigEndian.Uint64(b[numberOffset:]), headerBytes+int64(binary.BigEndian.Uint32(b[sizeOffset:]))
		if n > number && n-number < framesMax && size <= int64(len(b)) && binary.BigEndian.Uint32(b) == frameChecksum(b[:size], offset) {
			return true
		}
	}
	return false
}
