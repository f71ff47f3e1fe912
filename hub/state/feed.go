package state

import (
	"errors"
	"fmt"
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/proto/quota"
)

// ErrPageGone is returned by a Source for a page that a later checkpoint has rewritten or removed.
var ErrPageGone = errors.New("page is gone")

// Source reads persisted data that a Machine no longer has in memory. The index arguments identify
// a checkpoint. Implementations must be safe for concurrent use. Apply never calls a Source.
type Source interface {
	// Page returns the content of a page, which must not change afterwards, or ErrPageGone.
	Page(key table.PageKey, index uint64) ([]byte, error)
	// Pin keeps a checkpoint readable until release is called.
	Pin(index uint64) (release func())
	// ScanHistory calls visit with the HistoryVersion messages of a register in ascending order,
	// starting at an offset, until visit returns false. A message is valid until visit returns.
	// It may return ErrPageGone.
	ScanHistory(key *crdt.Key, from crdt.Offset, index uint64, visit func(message []byte) (more bool, err error)) error
	// ScanAllHistory is like ScanHistory for all registers.
	ScanAllHistory(index uint64, visit func(message []byte) error) error
}

// reader reads one pact's data from a checkpoint, without holding the Machine's lock.
type reader struct {
	source Source
	index  uint64
	pact   crdt.Pact
}

// reader returns a reader for the current checkpoint. The caller must hold m.mu.
func (m *Machine) reader(pact crdt.Pact) reader { return reader{m.source, m.savedIndex, pact} }

// ReadPage implements table.PageReader.
func (r *reader) ReadPage(first crdt.Offset) ([]byte, error) {
	if r.source == nil {
		return nil, fmt.Errorf("%w: page %d of pact %s is not in memory and there is no source", ErrDamaged, first, r.pact)
	}
	return r.source.Page(table.PageKey{Pact: r.pact, First: first}, r.index)
}

// readRegister reads and decodes one version.
func (r *reader) readRegister(ref table.EntryRef) (*StoredRegister, error) {
	e, err := ref.Read(r)
	if err != nil {
		return nil, err
	}
	v := encodedRegister(&e)
	return v.decode(nil)
}

// maxRetries limits how often a read restarts because a checkpoint rewrote a page meanwhile. One or
// two retries are enough unless the source has lost the page.
const maxRetries = 10

func retryIfPageGone[T any](read func() (T, error)) (T, error) {
	for try := 0; ; try++ {
		v, err := read()
		if !errors.Is(err, ErrPageGone) || try == maxRetries {
			return v, err
		}
	}
}

// EncodedRegister is the current version of a register, with its op still encoded. It is immutable.
// Op may alias a whole page, so copy it to keep it for long.
type EncodedRegister struct {
	Op     []byte // canonical encoding
	Offset crdt.Offset
	Origin crdt.Position
}

func encodedRegister(e *table.Entry) EncodedRegister {
	return EncodedRegister{Op: e.Op, Offset: e.Offset, Origin: e.Origin}
}

// StoredRegister is a decoded register and its feed offset. It is immutable.
type StoredRegister struct {
	Register crdt.Register
	Offset   crdt.Offset
}

// decode decodes and hashes the op. The value aliases v.Op, names may be nil, and an error wraps
// ErrDamaged.
func (v *EncodedRegister) decode(names *crdt.Interner) (*StoredRegister, error) {
	s := &StoredRegister{Offset: v.Offset}
	if err := v.decodeOp(names, &s.Register.Op); err != nil {
		return nil, err
	}
	s.Register.Digest, s.Register.Origin = s.Register.Op.DigestFrom(v.Op), v.Origin
	return s, nil
}

// decodeOp is like decode, but only decodes the op.
func (v *EncodedRegister) decodeOp(names *crdt.Interner, op *crdt.Op) error {
	if err := names.DecodeOp(op, v.Op); err != nil {
		return fmt.Errorf("%w: offset %d: %w", ErrDamaged, v.Offset, err)
	}
	return nil
}

// FeedBatch is one part of a feed.
type FeedBatch struct {
	Versions    []EncodedRegister // ascending by offset
	Cursor      crdt.Position     // where to resume
	Head        crdt.Offset
	PactVersion uint32
	Lineage     crdt.Lineage // immutable
	Full        []quota.Full // immutable
}

// Decode decodes all versions of the batch.
func (b *FeedBatch) Decode() ([]*StoredRegister, error) {
	var names crdt.Interner
	out := make([]*StoredRegister, len(b.Versions))
	for i := range b.Versions {
		var err error
		if out[i], err = b.Versions[i].decode(&names); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Feed returns the current versions after a cursor, without decoding them. Overwritten versions are
// skipped. The batch has at most maxEntries versions and maxBytes bytes of ops, but at least one
// version if there is any.
//
// Offset 0 reads from the start, in any epoch. Any other cursor must be in the current epoch
// (ErrEpoch) and not beyond the head (ErrCursor). Other errors are ErrPactUnknown and read errors.
func (m *Machine) Feed(name crdt.Pact, after crdt.Position, maxEntries, maxBytes int) (FeedBatch, error) {
	return retryIfPageGone(func() (FeedBatch, error) {
		batch, views, r, err := m.viewFeed(name, after, maxEntries)
		if err != nil {
			return FeedBatch{}, err
		}
		if err := batch.fill(&r, views, after.Offset, maxEntries, maxBytes); err != nil {
			return FeedBatch{}, err
		}
		return batch, nil
	})
}

// viewFeed does the part of Feed that needs the lock. It returns a batch with its cursor at the
// head, and the pages from which to fill it.
func (m *Machine) viewFeed(name crdt.Pact, after crdt.Position, maxEntries int) (FeedBatch, []table.View, reader, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p, ok := m.pacts[name]
	switch {
	case !ok:
		return FeedBatch{}, nil, reader{}, ErrPactUnknown
	case after.Offset != 0 && after.Epoch != m.epoch:
		return FeedBatch{}, nil, reader{}, ErrEpoch
	case after.Offset > p.table.Head():
		return FeedBatch{}, nil, reader{}, ErrCursor
	}
	batch := FeedBatch{
		Cursor: crdt.Position{Epoch: m.epoch, Offset: p.table.Head()}, Head: p.table.Head(),
		PactVersion: p.pact.Version, Lineage: slices.Clip(p.lineage), Full: p.storage.full,
	}
	return batch, p.table.Views(after.Offset, max(maxEntries, 1)), m.reader(name), nil
}

// fill reads versions from views. If it reaches a limit, it moves the cursor to the last one read.
func (b *FeedBatch) fill(r *reader, views []table.View, after crdt.Offset, maxEntries, maxBytes int) error {
	live := 0
	for i := range views {
		live += views[i].Live
	}
	b.Versions = make([]EncodedRegister, 0, max(min(maxEntries, live), 1))
	bytes := 0
	visit := func(e *table.Entry) bool {
		bytes += len(e.Op)
		if n := len(b.Versions); n == cap(b.Versions) || n > 0 && bytes > maxBytes {
			b.Cursor.Offset = b.Versions[n-1].Offset
			return false
		}
		b.Versions = append(b.Versions, encodedRegister(e))
		return true
	}
	for i := range views {
		more, err := views[i].Each(r, after, visit)
		if err != nil {
			return err
		}
		if !more {
			break
		}
	}
	return nil
}
