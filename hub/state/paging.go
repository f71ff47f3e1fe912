package state

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// ErrUnordered means that versions do not come pact by pact, in the order of their
// offsets: they are whole, but cannot be cut into pages as they come.
var ErrUnordered = errors.New("the versions are not in the order of their offsets")

// PageBuilder cuts versions that come one by one into pages, as Loader.AddPage takes them
// and a store keeps them. The zero Paging is ready for use.
type PageBuilder struct {
	// Spare is memory for the next page that is begun; it may be nil or too small.
	Spare []byte

	name PageKey
	last crdt.Offset
	data []byte
	done map[crdt.Pact]bool
}

// EncodedPage is a page that is full, or the last of its pact.
type EncodedPage struct {
	PageKey
	Data []byte // message RegisterPage of storage.proto
}

// Add takes one version, message StoredRegister of storage.proto, which is copied. It
// returns the page before it, if that is full or of another pact.
func (p *PageBuilder) Add(message []byte) (before *EncodedPage, err error) {
	e, err := readEntry(message)
	if err != nil {
		return nil, err
	}
	pact, ok := crdt.PactOf(e.op)
	if !ok {
		return nil, fmt.Errorf("%w: a version names no pact", ErrDamaged)
	}
	same := string(pact) == string(p.name.Pact)
	if same && e.offset <= p.last || !same && p.done[crdt.Pact(pact)] {
		return nil, ErrUnordered
	}
	if !same || len(p.data) >= pageFull || e.offset-p.name.First > math.MaxUint32 { // as in feed.appendable
		before = p.Finish()
		if !same && p.name.Pact != "" {
			if p.done == nil {
				p.done = map[crdt.Pact]bool{}
			}
			p.done[p.name.Pact] = true
		}
		p.name = PageKey{Pact: crdt.Pact(pact), First: e.offset}
		p.data, p.Spare = slices.Grow(p.Spare[:0], pageBytes), nil
	}
	p.last, p.data = e.offset, appendEntry(p.data, &e)
	return before, nil
}

// Finish returns the last page, nil if there is none. Nothing may be added afterwards.
func (p *PageBuilder) Finish() *EncodedPage {
	if len(p.data) == 0 {
		return nil
	}
	return &EncodedPage{p.name, p.data}
}

// readEntry reads one version by itself.
func readEntry(message []byte) (e entry, err error) {
	var at []byte
	var ok bool
	if e.op, at, ok = delimited(message, tagOp); !ok {
		return e, errPage
	}
	return e, e.place(at)
}
