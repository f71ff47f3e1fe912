package store

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
)

// ErrBadSnapshot is wrapped by what is wrong with a snapshot itself: nothing was
// touched, and another one may be whole.
var ErrBadSnapshot = errors.New("the snapshot cannot be taken over")

// RestoreFrom replaces everything by what a snapshot says, and makes m that state,
// whose pages source has. The snapshot is read once and never held: it is written to
// a new database, which comes into force at once when all of it is checked and on
// stable storage. An error that wraps ErrBadSnapshot left everything as it was; among
// them is table.ErrUnordered, of a snapshot that only ReadSnapshot and Restore can
// take over. After another one the caller must stop.
func (s *Store) RestoreFrom(r io.Reader, m *state.Machine, source state.Source) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.usable(); err != nil {
		return err
	}
	l, err := s.receive(r)
	if err == nil {
		err = m.Load(l, source, keptMax)
	}
	if err != nil {
		err = fmt.Errorf("hub store: restore: %w", err)
		if !errors.Is(err, ErrBadSnapshot) {
			s.poison = err
		}
	}
	return err
}

// receive reads a snapshot into a new database and puts that in force.
func (s *Store) receive(r io.Reader) (*state.Loader, error) {
	in := &receiving{store: s, history: spooler{dir: s.dir}}
	err := inOrder(func(hand func(func(*loading)) error) error {
		err := in.read(r, hand)
		if err == nil || errors.Is(err, errSpool) {
			return err
		}
		return fmt.Errorf("%w: %w", ErrBadSnapshot, err)
	}, func(p *loading) { p.err = p.contents.Decode(p.data) }, in.take)
	if err == nil {
		err = in.end()
	}
	if err != nil && in.to != nil {
		return nil, errors.Join(err, in.to.close(), os.RemoveAll(in.to.dir))
	}
	if err != nil {
		return nil, err
	}
	return in.loader, s.install(in.to, in.head.Meta.Index)
}

// receiving is a snapshot on its way into a new database. One goroutine reads it,
// workers hash its pages, and a third writes them in order.
type receiving struct {
	store   *Store
	begun   bool
	head    state.Image // everything but registers; the reader's until the first page
	history spooler
	paging  table.PageBuilder

	loader *state.Loader
	to     *beside
}

// read reads all of a snapshot.
func (in *receiving) read(r io.Reader, hand func(func(*loading)) error) error {
	page := func(full *table.EncodedPage) error {
		if full == nil {
			return nil
		}
		return hand(func(p *loading) {
			in.paging.Spare = p.data
			p.name, p.data = full.PageKey, full.Data
		})
	}
	names := newInterner()
	err := readSnapshot(r, func(kind byte, value []byte) error {
		switch kind {
		case kindRegister:
			in.begun = true
			full, err := in.paging.Add(value)
			if err != nil {
				return err
			}
			return page(full)
		case kindKept:
			return in.history.add(value)
		}
		if in.begun {
			return fmt.Errorf("%w: a record of kind %q behind registers", ErrDamaged, kind)
		}
		return add(&in.head, kind, value, names)
	})
	if err != nil {
		return err
	}
	return page(in.paging.Finish())
}

// take writes a page, and adds it to the state.
func (in *receiving) take(p *loading) error {
	if in.to == nil {
		if err := in.start(); err != nil {
			return err
		}
	}
	err := p.err
	if err == nil {
		err = in.loader.AddPage(p.name, &p.contents)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadSnapshot, typed(err))
	}
	return in.to.page(p.name, p.data)
}

// start begins the new database: everything that comes before registers is there.
func (in *receiving) start() (err error) {
	if in.head.Meta.Index == 0 {
		return fmt.Errorf("%w: %w: image of index 0", ErrBadSnapshot, ErrDamaged)
	}
	if in.loader, err = state.NewImageLoader(&in.head); err != nil {
		return fmt.Errorf("%w: %w", ErrBadSnapshot, err)
	}
	if in.to, err = in.store.beside(in.head.Meta.Index); err == nil {
		in.to.begin()
	}
	return err
}

// end compares everything with its sums, and writes the rest.
func (in *receiving) end() error {
	if in.to == nil { // a state without registers
		if err := in.start(); err != nil {
			return err
		}
	}
	if err := in.loader.Check(); err != nil {
		return fmt.Errorf("%w: %w", ErrBadSnapshot, err)
	}
	archive, err := in.history.end()
	if err != nil {
		return err
	}
	c := &state.Changes{Meta: in.head.Meta, Membership: in.head.Membership, Pacts: in.head.Pacts, Authors: in.head.Authors, Archive: archive}
	return in.to.write(in.to.dir, c, false)
}
