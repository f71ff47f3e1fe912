package outbox

import (
	"cmp"
	"fmt"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// pageSize is the number of positions that belong to one page.
const pageSize = localfeed.PageSize

// page holds the entries of one signed batch. Their positions have the same quotient by pageSize, which is the number of both
// the page and the batch. An empty page stays until all earlier ones are gone, so that pages can be searched by op.
type page struct {
	first   crdt.OpID           // of the entry with index 0
	m       *agentv1.OutboxPage // outdated if entries is set
	entries []*Entry            // by index, and nil where removed; nil until the ops are needed
	packer  *crdt.Packer        // set while the page can take further entries
}

// Flags of an entry.
const (
	flagPresent = 1 << iota
	flagAcked
	flagAwaited
	flagApplied
)

// flagsOf returns the flags of an entry, which may be nil.
func flagsOf(e *Entry) (flags byte) {
	if e == nil {
		return 0
	}
	if e.Acked {
		flags |= flagAcked
	}
	if e.Awaited {
		flags |= flagAwaited
	}
	if e.Applied {
		flags |= flagApplied
	}
	return flags | flagPresent
}

func (p *page) len() int { return max(len(p.entries), len(p.m.Flags)) }

func (p *page) flags(position uint64) byte {
	if p.entries != nil {
		return flagsOf(p.entries[position%pageSize])
	}
	return p.m.Flags[position%pageSize]
}

// offset returns Entry.Offset of a present entry.
func (p *page) offset(position uint64) crdt.Offset {
	if p.entries != nil {
		return p.entries[position%pageSize].Offset
	}
	return crdt.Offset(p.m.Offsets[position%pageSize])
}

// turnTo sets o.page, and returns its row, which is nil if there is no such page.
func (o *Outbox) turnTo(number uint64) (*page, error) {
	if o.page == nil || o.pageNumber != number {
		cell, err := pageRow(o.pact, number).Cell(o.tx)
		if err != nil {
			return nil, err
		}
		o.page, o.pageNumber = cell, number
	}
	return o.page.Row, nil
}

// pageWith turns to the page of a position, and returns it if it has an entry there.
func (o *Outbox) pageWith(position uint64) (*page, error) {
	p, err := o.turnTo(position / pageSize)
	if p == nil || position%pageSize >= uint64(p.len()) || p.flags(position)&flagPresent == 0 {
		return nil, err
	}
	return p, nil
}

// entriesOf turns to a page and returns its entries.
func (o *Outbox) entriesOf(number uint64) ([]*Entry, error) {
	p, err := o.turnTo(number)
	if p == nil {
		return nil, err
	}
	if p.entries == nil {
		ops, err := localfeed.OwnBatch(o.tx, o.pact, number)
		if err != nil {
			return nil, err
		}
		if err := p.decodeEntries(number, ops, o.scratch); err != nil {
			return nil, err
		}
	}
	return p.entries, nil
}

// entryAt returns the entry at a position, or nil, and turns to its page.
func (o *Outbox) entryAt(position uint64) (*Entry, error) {
	entries, err := o.entriesOf(position / pageSize)
	if i := position % pageSize; i < uint64(len(entries)) {
		return entries[i], nil
	}
	return nil, err
}

// addToPage sets the position of a new entry, and stores it.
func (o *Outbox) addToPage(e *Entry) (err error) {
	e.Position = o.state.Next
	var p *page
	if e.Position%pageSize != 0 {
		if p, err = o.turnTo(e.Position / pageSize); err != nil {
			return err
		}
	}
	if p == nil || p.packer == nil || p.m.SinceMillis != e.SinceMillis || !p.packer.Add(&e.Op) {
		e.Position = (e.Position + pageSize - 1) / pageSize * pageSize
		o.pageNumber = e.Position / pageSize
		if o.page, err = pageRow(o.pact, o.pageNumber).NewCell(o.tx); err != nil {
			return err
		}
		if err := localfeed.PutOwnBatch(o.tx, o.pact, o.pageNumber, nil); err != nil { // which saves looking for it
			return err
		}
		p = &page{first: e.Op.ID(), m: &agentv1.OutboxPage{First: table.EncodeOpID(e.Op.ID()), SinceMillis: e.SinceMillis}, packer: new(crdt.Packer)}
		p.packer.Add(&e.Op)
		o.page.Row = p
	}
	p.entries = append(p.entries, e)
	if err := localfeed.AddOwnOp(o.tx, o.pageNumber, &e.Op); err != nil {
		return err
	}
	return o.page.Save()
}

// locate returns the position of the entry with an op and turns to its page, or returns 0.
func (o *Outbox) locate(id crdt.OpID) (uint64, error) {
	s := o.state
	if s.Len == 0 || id.Author.Site != s.Author.Site || id.Author.Agent != s.Author.Agent {
		return 0, nil
	}
	low, high := max(s.first, pageSize)/pageSize, (s.Next-1)/pageSize
	// Most searches are for the page that was used last, or for the next one.
	for number, tries := min(max(o.pageNumber, low), high), 0; low <= high; tries++ {
		p, err := o.turnTo(number)
		if p == nil {
			return 0, cmp.Or(err, fmt.Errorf("%w: outbox page %d is missing", table.ErrCorrupt, number))
		}
		switch position := number*pageSize + uint64(id.Seq-p.first.Seq); {
		case cmp.Or(id.Author.Compare(p.first.Author), cmp.Compare(id.Seq, p.first.Seq)) < 0:
			high = number - 1
		case id.Author != p.first.Author || id.Seq-p.first.Seq >= crdt.Seq(p.len()):
			low = number + 1
		case p.flags(position)&flagPresent == 0:
			return 0, nil
		default:
			return position, nil
		}
		if number = (low + high) / 2; tries == 0 {
			number = low
		}
	}
	return 0, nil
}

// update applies change to the entry at a position, if there is one.
func (o *Outbox) update(position uint64, change func(*Entry)) error {
	e, err := o.entryAt(position)
	if e == nil {
		return err
	}
	change(e)
	return o.page.Save()
}

// walkFlags calls fn for the entries from the position from up to but excluding end, until fn returns
// store.ErrStop. At each call, o.page is the entry's page.
func (o *Outbox) walkFlags(from, end uint64, fn func(position uint64, flags byte) error) error {
	for position := max(from, o.state.first, pageSize); position < end; position++ {
		p, err := o.turnTo(position / pageSize)
		switch {
		case err != nil:
		case p == nil || position%pageSize >= uint64(p.len()):
			position |= pageSize - 1
		case p.flags(position)&flagPresent != 0:
			err = fn(position, p.flags(position))
		}
		if err != nil {
			return store.IgnoreStop(err)
		}
	}
	return nil
}

// walk is walkFlags for the whole entries.
func (o *Outbox) walk(from, end uint64, fn func(*Entry) error) error {
	return o.walkFlags(from, end, func(position uint64, _ byte) error {
		e, err := o.entryAt(position)
		if err != nil {
			return err
		}
		return fn(e)
	})
}

// seek moves *position up to the first entry that matches, or to the end of the outbox.
func (o *Outbox) seek(position *uint64, match func(flags byte) bool) error {
	found := o.state.Next
	err := o.walkFlags(*position, o.state.Next, func(at uint64, flags byte) error {
		if !match(flags) {
			return nil
		}
		found = at
		return store.ErrStop
	})
	*position = found
	return err
}

// remove removes the entry at a position, if there is one. The caller must then call advance.
func (o *Outbox) remove(position uint64) error {
	p, err := o.pageWith(position)
	if p == nil {
		return err
	}
	if !p.m.Echoed { // otherwise the record has forgotten the position already
		e, err := o.entryAt(position)
		if err != nil {
			return err
		}
		record, err := localfeed.OpenRecord(o.tx, &e.Op.Key)
		if err != nil {
			return err
		}
		if err := record.RemovePending(position, &e.Op); err != nil {
			return err
		}
	}
	if o.state.Len--; p.entries != nil {
		p.entries[position%pageSize] = nil
	} else {
		p.m.Flags[position%pageSize] = 0
	}
	return o.page.Save()
}
