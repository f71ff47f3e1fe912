package state

import (
	"errors"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// FeedBatch is one piece of a feed.
type FeedBatch struct {
	Versions []EncodedRegister // ascending by offset
	// Cursor is where to resume: everything up to here has been read.
	Cursor      crdt.Position
	Head        crdt.Offset
	PactVersion uint32
	Lineage     crdt.Lineage // immutable; another slice when it has changed
}

// Decode decodes what is in s.
func (s *FeedBatch) Decode() ([]*StoredRegister, error) {
	var names crdt.Interner
	out := make([]*StoredRegister, len(s.Versions))
	for i := range s.Versions {
		var err error
		if out[i], err = s.Versions[i].Decode(&names); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// Feed reads the newest versions behind a cursor, at most entriesMax of them
// and at most bytesMax of ops (one entry may exceed it alone). Offset 0 reads
// from the start in any epoch; any other cursor must be of the current epoch and
// not beyond the head, else ErrEpoch or ErrCursor. What was overwritten is not
// read: no current version is skipped, and the cost is what is returned. It
// neither decodes nor hashes an op. Any other error says that a page could not be
// read.
func (m *Machine) Feed(name crdt.Pact, after crdt.Position, entriesMax, bytesMax int) (FeedBatch, error) {
	for try := 0; ; try++ {
		slice, err := m.feed(name, after, entriesMax, bytesMax)
		if !errors.Is(err, ErrPageGone) || try == triesMax {
			return slice, err
		}
	}
}

func (m *Machine) feed(name crdt.Pact, after crdt.Position, entriesMax, bytesMax int) (FeedBatch, error) {
	slice, views, r, err := m.look(name, after, entriesMax)
	if err != nil {
		return FeedBatch{}, err
	}
	slice.Versions, slice.Cursor.Offset, err = r.read(views, after.Offset, slice.Head, entriesMax, bytesMax)
	if err != nil {
		return FeedBatch{}, err
	}
	return slice, nil
}

// look takes what can be read of a feed from the state as it is now.
func (m *Machine) look(name crdt.Pact, after crdt.Position, entriesMax int) (FeedBatch, []view, reader, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p, ok := m.pacts[name]
	switch {
	case !ok:
		return FeedBatch{}, nil, reader{}, ErrPactUnknown
	case after.Offset != 0 && after.Epoch != m.epoch:
		return FeedBatch{}, nil, reader{}, ErrEpoch
	case after.Offset > p.head:
		return FeedBatch{}, nil, reader{}, ErrCursor
	}
	slice := FeedBatch{
		Cursor: crdt.Position{Epoch: m.epoch}, Head: p.head, PactVersion: p.agreed.Version,
		Lineage: slices.Clip(p.lineage),
	}
	return slice, p.feed.views(after.Offset, max(entriesMax, 1)), m.reader(name), nil
}
