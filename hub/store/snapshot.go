package store

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
)

// SnapshotFormat is the format version of snapshots and of the rows in them.
const SnapshotFormat = 3

const (
	snapshotMagic = "entente hub state\n"

	rowHeaderBytes = 2 + 4 // the sizes of the key and of the value
	maxRowBytes    = 4 << 20
	bufferBytes    = 256 << 10
)

// WriteSnapshot writes rows as a snapshot: magic, format, each row with its sizes, an empty row, and the
// SHA-256 of all preceding bytes.
func WriteSnapshot(w io.Writer, rows state.Rows) error {
	if err := writeSnapshot(w, rows); err != nil {
		return fmt.Errorf("hub snapshot: write: %w", err)
	}
	return nil
}

func writeSnapshot(w io.Writer, rows state.Rows) error {
	sum := sha256.New()
	out := bufio.NewWriterSize(io.MultiWriter(w, sum), bufferBytes)
	if _, err := out.Write(append([]byte(snapshotMagic), SnapshotFormat)); err != nil {
		return err
	}
	writeRow := func(key, value []byte) error {
		b := binary.BigEndian.AppendUint16(out.AvailableBuffer(), uint16(len(key)))
		b = binary.BigEndian.AppendUint32(b, uint32(len(value)))
		_, err := out.Write(append(append(b, key...), value...))
		return err
	}
	if err := rows(writeRow); err != nil {
		return err
	}
	if err := writeRow(nil, nil); err != nil {
		return err
	}
	if err := out.Flush(); err != nil {
		return err
	}
	_, err := w.Write(sum.Sum(nil))
	return err
}

// SnapshotRows returns the rows of the snapshot in r, which can be read once. Bytes after the snapshot
// are an error. An error wraps ErrDamaged, ErrNewer or crdt.ErrOlder, or comes from r. It does not check the rows
// themselves; state.Verify does.
//
// The rows of an earlier version are converted in a copy in the system's temporary directory.
func SnapshotRows(r io.Reader) state.Rows {
	return func(visit func(key, value []byte) error) error {
		if err := readSnapshot(bufio.NewReaderSize(r, bufferBytes), visit); err != nil {
			return fmt.Errorf("hub snapshot: %w", err)
		}
		return nil
	}
}

func readSnapshot(r *bufio.Reader, visit func(key, value []byte) error) error {
	sum := sha256.New()
	format, err := readHeader(io.TeeReader(r, sum))
	if err != nil {
		return err
	}
	rows := func(visit func(key, value []byte) error) error { return readRows(r, sum, visit) }
	if format != Format {
		return visitUpgraded(rows, format, visit)
	}
	return rows(visit)
}

// readRows reads the rest of a snapshot, whose earlier bytes sum has received.
func readRows(r *bufio.Reader, sum hash.Hash, visit func(key, value []byte) error) error {
	in := io.TeeReader(r, sum)
	var sizes [rowHeaderBytes]byte
	var row []byte
	for {
		if err := readFull(in, sizes[:]); err != nil {
			return err
		}
		keySize, valueSize := int(binary.BigEndian.Uint16(sizes[:])), binary.BigEndian.Uint32(sizes[2:])
		if keySize == 0 && valueSize == 0 {
			return readTrailer(r, sum.Sum(nil))
		}
		if valueSize > maxRowBytes {
			return fmt.Errorf("%w: invalid row size %d", ErrDamaged, valueSize)
		}
		row = append(row[:0], make([]byte, keySize+int(valueSize))...)
		if err := readFull(in, row); err != nil {
			return err
		}
		if err := visit(row[:keySize], row[keySize:]); err != nil {
			return err
		}
	}
}

// readHeader checks the magic, and returns the format of a store that has such rows.
func readHeader(r io.Reader) (format int, err error) {
	head := make([]byte, len(snapshotMagic)+1)
	if err := readFull(r, head); err != nil {
		return 0, err
	}
	version := head[len(snapshotMagic)]
	switch format = formatOfSnapshot[version]; {
	case !bytes.HasPrefix(head, []byte(snapshotMagic)), version == 0:
		return 0, fmt.Errorf("%w: not a hub snapshot", ErrDamaged)
	case version > SnapshotFormat:
		return 0, fmt.Errorf("%w: snapshot format %d, but this version supports %d", ErrNewer, version, SnapshotFormat)
	case format == 0:
		return 0, fmt.Errorf("%w: snapshot format %d", crdt.ErrOlder, version)
	}
	return format, nil
}

// readTrailer checks that r has the given hash and nothing more.
func readTrailer(r *bufio.Reader, want []byte) error {
	var sum [sha256.Size]byte
	if err := readFull(r, sum[:]); err != nil {
		return err
	}
	if !bytes.Equal(sum[:], want) {
		return fmt.Errorf("%w: the snapshot does not match its hash", ErrDamaged)
	}
	if _, err := r.ReadByte(); !errors.Is(err, io.EOF) {
		return errors.Join(fmt.Errorf("%w: bytes after the trailer", ErrDamaged), err)
	}
	return nil
}

// readFull is io.ReadFull, but reports a short read as ErrDamaged.
func readFull(r io.Reader, b []byte) error {
	_, err := io.ReadFull(r, b)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: truncated", ErrDamaged)
	}
	return err
}
