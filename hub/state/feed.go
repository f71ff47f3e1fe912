package state

import (
	"slices"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/quota"
	"github.com/entente-sync/entente/proto/wire"
)

// StoredRegister is a version of a register, with its offset. It is immutable.
type StoredRegister = wire.Entry

// FeedBatch is one part of a feed.
type FeedBatch struct {
	Changes     []byte        // the ops of the versions, in the encoding of package crdt
	Entries     []FeedEntry   // one for each op, ascending by offset
	Cursor      crdt.Position // where to resume
	Head        crdt.Offset
	PactVersion uint32
	Lineage     crdt.Lineage // immutable
	Full        []quota.Full // immutable
}

// FeedEntry is the part of a version that the hub has added to its op.
type FeedEntry struct {
	Offset crdt.Offset
	Origin crdt.Position
}

// Registers decodes the versions of the batch. It is meant for simulations, and panics if the state is damaged.
func (b *FeedBatch) Registers() []*StoredRegister {
	ops, err := crdt.DecodeChanges(nil, b.Changes)
	if err != nil {
		panic(err)
	}
	out := make([]*StoredRegister, len(ops))
	for i, e := range b.Entries {
		out[i] = &StoredRegister{Register: crdt.NewRegister(ops[i], e.Origin), Offset: e.Offset}
	}
	return out
}

// maxFeedSpan limits the offsets that one call of Feed examines, because it blocks Apply meanwhile.
const maxFeedSpan = 256 * feedMapSpan

// Feed returns the current versions after a cursor. Overwritten versions are skipped. The batch has at
// most maxEntries versions and maxBytes of ops, but neither limit applies to the first
// version. A signed batch whose ops are all current is passed on as it is stored; any other is pruned.
// It can be empty although its cursor has advanced and is not yet at the head.
//
// Offset 0 reads from the start, in any epoch. Any other cursor must be in the current epoch
// (ErrEpoch) and not beyond the head (ErrCursor). Other errors are ErrPactUnknown and read errors.
func (m *Machine) Feed(name crdt.Pact, after crdt.Position, maxEntries, maxBytes int) (FeedBatch, error) {
	batch, r, err := m.openFeed(name, after, max(maxEntries, 1)+1)
	if err != nil {
		return FeedBatch{}, m.reportDamage(err)
	}
	defer r.view.Close()
	batch.Entries = make([]FeedEntry, 0, len(r.refs))
	for refs := r.refs; len(refs) > 0; {
		n := 1
		for n < len(refs) && refs[n].change == refs[0].change {
			n++
		}
		added, err := batch.addRow(r, refs[:n], maxEntries, maxBytes)
		if err != nil {
			return FeedBatch{}, m.reportDamage(err)
		}
		if added < n {
			batch.Cursor.Offset = batch.Entries[len(batch.Entries)-1].Offset
			break
		}
		refs = refs[n:]
	}
	return batch, nil
}

// addRow adds as many of some versions of one row as fit, and returns their number.
func (b *FeedBatch) addRow(r *feedReader, refs []versionRef, maxEntries, maxBytes int) (n int, err error) {
	c, err := r.change(refs[0].change)
	if err != nil {
		return 0, err
	}
	isWhole := slices.EqualFunc(refs, c.versions, func(ref versionRef, v storedVersion) bool { return ref.offset == v.offset })
	if fits := len(b.Entries)+len(refs) <= maxEntries; isWhole && fits && len(b.Changes)+len(c.encoded) <= maxBytes {
		for _, v := range c.versions {
			b.Entries = append(b.Entries, FeedEntry{v.offset, v.origin})
		}
		if b.Changes == nil { // the other rows are likely to be similar
			b.Changes = make([]byte, 0, min(maxBytes, (len(r.refs)/len(refs)+1)*len(c.encoded)))
		}
		b.Changes = append(b.Changes, c.encoded...)
		return len(refs), nil
	} else if len(b.Entries) > 0 && (isWhole || !fits) {
		return 0, nil // a row that is divided must be encoded again
	}
	var ops []crdt.Op
	bytes := int64(len(b.Changes))
	for _, ref := range refs {
		v, err := c.version(ref.offset)
		if err != nil {
			return 0, err
		}
		if bytes += quota.Size(&v.Op); len(b.Entries) > 0 && (len(b.Entries) >= maxEntries || bytes > int64(maxBytes)) {
			break
		}
		ops, b.Entries = append(ops, v.Op), append(b.Entries, FeedEntry{ref.offset, v.Origin})
	}
	b.Changes = crdt.AppendChanges(b.Changes, ops)
	return len(ops), nil
}

// feedReader reads the versions of one FeedBatch.
type feedReader struct {
	reader
	refs []versionRef
}

// openFeed does the part of Feed that needs the lock. It returns a batch without its versions. The caller
// must close the reader's view.
func (m *Machine) openFeed(name crdt.Pact, after crdt.Position, maxEntries int) (FeedBatch, *feedReader, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p, err := m.readablePact(name)
	switch {
	case err != nil:
		return FeedBatch{}, nil, err
	case after.Offset != 0 && after.Epoch != m.epoch:
		return FeedBatch{}, nil, ErrEpoch
	case after.Offset > p.head:
		return FeedBatch{}, nil, ErrCursor
	}
	view := m.store.View()
	refs, cursor, err := p.currentVersions(view, after.Offset, maxEntries)
	if err != nil {
		view.Close()
		return FeedBatch{}, nil, err
	}
	batch := FeedBatch{
		Cursor: crdt.Position{Epoch: m.epoch, Offset: cursor}, Head: p.head,
		PactVersion: p.pact.Version, Lineage: slices.Clip(p.lineage), Full: p.storage.full,
	}
	return batch, &feedReader{reader{view: view, pact: name}, refs}, nil
}

// currentVersions locates up to n current versions after an offset, and returns the offset at which to resume.
func (p *pactState) currentVersions(v View, after crdt.Offset, n int) (refs []versionRef, cursor crdt.Offset, err error) {
	end := min(p.head, after+maxFeedSpan)
	var f *feedMap
	for o := after + 1; o <= end; o++ {
		if f == nil || o > f.last {
			if f, err = p.readFeedMap(v, o); err != nil {
				return nil, 0, err
			}
		}
		if !f.current.has(o) {
			continue
		}
		if len(refs) == n {
			return refs, refs[n-1].offset, nil
		}
		if last := len(refs) - 1; last >= 0 && refs[last].offset == o-1 && !f.starts.has(o) {
			refs = append(refs, versionRef{o, refs[last].change})
		} else {
			refs = append(refs, f.ref(o))
		}
	}
	return refs, end, nil
}

// Get returns the current version of a register, or nil if it was never written. An error means
// that the store could not be read.
func (m *Machine) Get(key crdt.Key) (*StoredRegister, error) {
	m.mu.RLock()
	if m.pacts[key.Pact] == nil {
		m.mu.RUnlock()
		return nil, nil
	}
	r := reader{view: m.store.View(), pact: key.Pact}
	m.mu.RUnlock()
	defer r.view.Close()
	current, err := r.current(&key)
	return current, m.reportDamage(err)
}

// readablePact returns a pact whose state in memory matches the store. The caller must hold m.mu.
func (m *Machine) readablePact(name crdt.Pact) (*pactState, error) {
	switch p := m.pacts[name]; {
	case m.applyErr != nil:
		return nil, m.applyErr
	case p == nil:
		return nil, ErrPactUnknown
	default:
		return p, nil
	}
}

// reader reads the versions of one pact without the Machine's lock.
type reader struct {
	view View
	pact crdt.Pact
	last *change // consecutive versions are often in one row
}

func (r *reader) change(first crdt.Offset) (c *change, err error) {
	if r.last == nil || r.last.first != first {
		r.last, err = readChange(r.view, r.pact, first)
	}
	return r.last, err
}

func (r *reader) version(ref versionRef) (*StoredRegister, error) {
	c, err := r.change(ref.change)
	if err != nil {
		return nil, err
	}
	v, err := c.version(ref.offset)
	if err != nil {
		return nil, err
	}
	return &StoredRegister{Register: crdt.NewRegister(v.Op, v.Origin), Offset: ref.offset}, nil
}

func (r *reader) current(key *crdt.Key) (*StoredRegister, error) {
	rec, err := readRecord(r.view, key)
	if err != nil {
		return nil, err
	}
	reg, err := rec.readRegister(r.view, key.Field)
	if reg == nil {
		return nil, err
	}
	return r.version(reg.at)
}
