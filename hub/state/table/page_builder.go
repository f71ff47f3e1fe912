package table

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/entente-sync/entente/crdt"
)

// ErrUnordered means that registers are not grouped by pact in ascending order of offset.
var ErrUnordered = errors.New("registers are not in offset order")

// PageBuilder splits a stream of registers, such as a snapshot, into pages. The zero value is ready
// to use.
type PageBuilder struct {
	// Spare is an optional buffer to reuse for the next page.
	Spare []byte

	key  PageKey
	last crdt.Offset
	data []byte
	done map[crdt.Pact]bool
}

// EncodedPage is a finished page.
type EncodedPage struct {
	PageKey
	Data []byte // RegisterPage message of storage.proto
}

// Add copies one StoredRegister message into the current page. If that starts a new page, Add
// returns the previous one.
func (p *PageBuilder) Add(message []byte) (previous *EncodedPage, err error) {
	e, err := parseMessage(message)
	if err != nil {
		return nil, err
	}
	pact, ok := crdt.PactOf(e.Op)
	if !ok {
		return nil, fmt.Errorf("%w: op has no pact", ErrDamaged)
	}
	same := string(pact) == string(p.key.Pact)
	if same && e.Offset <= p.last || !same && p.done[crdt.Pact(pact)] {
		return nil, ErrUnordered
	}
	if !same || len(p.data) >= pageFull || e.Offset-p.key.First > math.MaxUint32 { // as in feed.appendable
		previous = p.Finish()
		if !same && p.key.Pact != "" {
			if p.done == nil {
				p.done = map[crdt.Pact]bool{}
			}
			p.done[p.key.Pact] = true
		}
		p.key = PageKey{Pact: crdt.Pact(pact), First: e.Offset}
		p.data, p.Spare = slices.Grow(p.Spare[:0], pageBytes), nil
	}
	p.last, p.data = e.Offset, appendEntry(p.data, &e)
	return previous, nil
}

// Finish returns the last page, or nil if there is none. Add must not be called afterwards.
func (p *PageBuilder) Finish() *EncodedPage {
	if len(p.data) == 0 {
		return nil
	}
	return &EncodedPage{p.key, p.data}
}

// parseMessage parses a single StoredRegister message.
func parseMessage(message []byte) (e Entry, err error) {
	err = e.parseMessage(message)
	return e, err
}
