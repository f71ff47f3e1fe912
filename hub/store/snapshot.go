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
	"sync/atomic"

	"github.com/entente-sync/entente/hub/codec"
	"github.com/entente-sync/entente/hub/state"
	storagev1 "github.com/entente-sync/entente/proto/entente/storage/v1"
)

// SnapshotFormat is the format version of snapshots. It is independent of Format.
const SnapshotFormat = 1

const (
	snapshotMagic     = "entente hub state\n"
	kindTrailer       = 'z'
	maxRecordBytes    = 4 << 20
	recordHeaderBytes = 1 + 4 // kind, length
)

// WriteSnapshot writes img as a snapshot: magic, format, the meta record, one record per row, and a
// trailer with the record count and the SHA-256 of all preceding bytes.
func WriteSnapshot(w io.Writer, img *state.Image) error {
	return writeSnapshot(w, img, func(out *recordWriter) error {
		for _, s := range img.Registers {
			out.writeRecord(kindRegister, func(b []byte) []byte { return appendRegister(b, s) })
		}
		if img.History == nil || img.Meta.ClockMillis == 0 {
			return nil
		}
		return img.History.Each(out.writeHistory)
	})
}

// streamSnapshot is WriteSnapshot for a state that may not fit in memory.
func streamSnapshot(w io.Writer, snap *state.Snapshot) error {
	head := &state.Image{Meta: snap.Meta, Membership: snap.Membership, Ledgers: snap.Ledgers, Pacts: snap.Pacts, Authors: snap.Authors}
	return writeSnapshot(w, head, func(out *recordWriter) error {
		if err := writeChunks(out, snap); err != nil {
			return err
		}
		return snap.ScanHistory(out.writeHistory)
	})
}

// chunkJob carries a chunk of registers through orderedPipeline.
type chunkJob struct {
	state.Chunk
	records []byte
	count   uint64
	err     error
}

func (p *chunkJob) encode() {
	p.records, p.count = p.records[:0], 0
	p.err = p.Each(func(message []byte) {
		p.records = appendRecord(p.records, kindRegister, func(b []byte) []byte { return append(b, message...) })
		p.count++
	})
}

func writeChunks(out *recordWriter, snap *state.Snapshot) error {
	return orderedPipeline(func(submit func(func(*chunkJob)) error) error {
		for chunk := range snap.Chunks() {
			if err := submit(func(p *chunkJob) { p.Chunk = chunk }); err != nil {
				return err
			}
		}
		return nil
	}, (*chunkJob).encode, func(p *chunkJob) error {
		if p.err != nil {
			return p.err
		}
		out.writeEncoded(p.records, p.count)
		return out.checkFailed()
	})
}

func (o *recordWriter) writeHistory(message []byte) error {
	o.writeRecord(kindHistory, func(b []byte) []byte { return append(b, message...) })
	return o.checkFailed()
}

// writeSnapshot writes img, except for its registers and history, which versions writes.
func writeSnapshot(w io.Writer, img *state.Image, versions func(*recordWriter) error) error {
	out := newRecordWriter(w)
	defer func() { _ = out.wait() }()
	out.writeRaw(append([]byte(snapshotMagic), SnapshotFormat))
	out.writeRecord(kindMeta, func(b []byte) []byte { return appendMeta(b, &img.Meta) })
	if img.Membership != nil {
		out.writeRecord(kindMembership, func(b []byte) []byte { return appendMembership(b, img.Membership) })
	}
	for i := range img.Ledgers {
		out.writeRecord(kindLedger, func(b []byte) []byte { return appendLedger(b, &img.Ledgers[i]) })
	}
	for i := range img.Pacts {
		out.writeRecord(kindPact, func(b []byte) []byte { return appendPact(b, &img.Pacts[i]) })
	}
	for i := range img.Authors {
		out.writeRecord(kindAuthor, func(b []byte) []byte { return appendAuthor(b, &img.Authors[i]) })
	}
	err := versions(out)
	if err == nil {
		err = out.wait()
	}
	if err == nil {
		err = out.writeTrailer()
	}
	if err != nil {
		return fmt.Errorf("hub snapshot: write: %w", err)
	}
	return nil
}

// recordWriter encodes records into buffers. A background goroutine hashes and writes them, so that
// encoding and I/O overlap.
type recordWriter struct {
	w     io.Writer
	count uint64
	buf   []byte // not yet passed to the goroutine

	sum    hash.Hash // of the bytes written; owned by the goroutine until wait returns
	filled chan []byte
	empty  chan []byte
	done   chan error
	failed atomic.Bool // a write has failed
	ended  bool
	err    error
}

const writeBufferBytes = 256 << 10

func newRecordWriter(w io.Writer) *recordWriter {
	o := &recordWriter{w: w, sum: sha256.New(), filled: make(chan []byte, 2), empty: make(chan []byte, 3), done: make(chan error, 1)}
	for range cap(o.empty) - 1 { // o.buf is the third buffer
		o.empty <- make([]byte, 0, writeBufferBytes+writeBufferBytes/4)
	}
	o.buf = make([]byte, 0, writeBufferBytes+writeBufferBytes/4)
	go func() {
		var err error
		for b := range o.filled {
			if err == nil {
				o.sum.Write(b)
				if _, err = o.w.Write(b); err != nil {
					o.failed.Store(true)
				}
			}
			o.empty <- b[:0]
		}
		o.done <- err
	}()
	return o
}

// writeRecord adds one record. value appends its content.
func (o *recordWriter) writeRecord(kind byte, value func([]byte) []byte) {
	o.buf = appendRecord(o.buf, kind, value)
	o.count++
	if len(o.buf) >= writeBufferBytes {
		o.flush()
	}
}

// writeEncoded adds n records that are already encoded.
func (o *recordWriter) writeEncoded(b []byte, n uint64) {
	o.buf = append(o.buf, b...)
	o.count += n
	if len(o.buf) >= writeBufferBytes {
		o.flush()
	}
}

func appendRecord(buf []byte, kind byte, value func([]byte) []byte) []byte {
	from := len(buf)
	buf = value(append(buf, kind, 0, 0, 0, 0))
	binary.BigEndian.PutUint32(buf[from+1:], uint32(len(buf)-from-recordHeaderBytes))
	return binary.BigEndian.AppendUint32(buf, codec.Checksum(buf[from:]))
}

func (o *recordWriter) writeRaw(b []byte) { o.buf = append(o.buf, b...) }

func (o *recordWriter) flush() {
	o.filled <- o.buf
	o.buf = <-o.empty
}

// wait flushes all records and returns the first write error. It is idempotent.
func (o *recordWriter) wait() error {
	if !o.ended {
		o.ended = true
		o.filled <- o.buf
		close(o.filled)
		o.err = <-o.done
	}
	return o.err
}

// writeTrailer ends the snapshot. The caller must call wait first.
func (o *recordWriter) writeTrailer() error {
	end := &storagev1.SnapshotTrailer{Records: o.count, Sha256: o.sum.Sum(nil)}
	_, err := o.w.Write(appendRecord(nil, kindTrailer, func(b []byte) []byte { return marshal(b, end) }))
	return err
}

// checkFailed returns the write error, if there has been one.
func (o *recordWriter) checkFailed() error {
	if o.failed.Load() {
		return o.wait()
	}
	return nil
}

// ReadSnapshot reads a snapshot into memory. Bytes after the trailer are an error. An error wraps
// ErrDamaged or ErrNewer, or comes from r. It does not check the digests in Meta;
// state.Machine.Restore does.
func ReadSnapshot(r io.Reader) (*state.Image, error) {
	img, names := &state.Image{}, newInterner()
	var history spoolWriter
	err := readSnapshot(r, func(kind byte, value []byte) error {
		if kind == kindHistory {
			return history.add(value)
		}
		return decodeRow(img, kind, value, names)
	})
	if err == nil {
		img.History, err = history.finish()
	}
	if err != nil {
		return nil, fmt.Errorf("hub snapshot: %w", err)
	}
	return img, nil
}

// errStop ends readSnapshot early, without an error.
var errStop = errors.New("stop")

// readSnapshot calls visit for each record before the trailer. visit must not retain value.
func readSnapshot(r io.Reader, visit func(kind byte, value []byte) error) error {
	in := &recordReader{r: bufio.NewReaderSize(r, 256<<10), sum: sha256.New()}
	if err := in.readHeader(); err != nil {
		return err
	}
	for {
		kind, value, err := in.readRecord()
		switch {
		case err != nil:
			return err
		case kind == kindTrailer && in.count > 0:
			return in.checkTrailer(value)
		case (in.count == 1) != (kind == kindMeta): // the first record, and no other, is the meta record
			return fmt.Errorf("%w: record %d of kind %q", ErrDamaged, in.count, kind)
		}
		if err := visit(kind, value); errors.Is(err, errStop) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// recordReader reads snapshot records. A returned value is valid until the next read.
type recordReader struct {
	r     *bufio.Reader
	sum   hash.Hash // of everything before the trailer
	count uint64    // of records before the trailer
	buf   []byte
}

// readHeader checks the magic and the format.
func (in *recordReader) readHeader() error {
	head := make([]byte, len(snapshotMagic)+1)
	if err := readFull(in.r, head); err != nil {
		return err
	}
	if !bytes.HasPrefix(head, []byte(snapshotMagic)) {
		return fmt.Errorf("%w: not a hub snapshot", ErrDamaged)
	}
	if err := checkFormat("snapshot", uint64(head[len(snapshotMagic)]), SnapshotFormat); err != nil {
		return err
	}
	in.sum.Write(head)
	return nil
}

func (in *recordReader) readRecord() (kind byte, value []byte, err error) {
	var head [recordHeaderBytes]byte
	if err := readFull(in.r, head[:]); err != nil {
		return 0, nil, err
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size > maxRecordBytes {
		return 0, nil, fmt.Errorf("%w: invalid record size %d", ErrDamaged, size)
	}
	if need := int(size) + 4; cap(in.buf) < need {
		in.buf = make([]byte, need)
	}
	b := in.buf[:size+4]
	if err := readFull(in.r, b); err != nil {
		return 0, nil, err
	}
	value = b[:size]
	if codec.Checksum(head[:], value) != binary.BigEndian.Uint32(b[size:]) {
		return 0, nil, fmt.Errorf("%w: record %d does not match its checksum", ErrDamaged, in.count+1)
	}
	if head[0] != kindTrailer {
		in.sum.Write(head[:])
		in.sum.Write(b)
		in.count++
	}
	return head[0], value, nil
}

// checkTrailer checks the trailer, and that nothing follows it.
func (in *recordReader) checkTrailer(value []byte) error {
	var end storagev1.SnapshotTrailer
	if err := unmarshal(value, &end); err != nil {
		return err
	}
	if end.Records != in.count || !bytes.Equal(end.Sha256, in.sum.Sum(nil)) {
		return fmt.Errorf("%w: the trailer does not match %d records", ErrDamaged, in.count)
	}
	if _, err := in.r.ReadByte(); !errors.Is(err, io.EOF) {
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
