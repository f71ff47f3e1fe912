package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
)

// pageFormat is the format of a page's row that says where the page stands. Up to
// version 3 the page itself was in its row; such rows are read until they change.
const pageFormat = 4

// pageSum says which pages there are and what is in each: a row that is missing,
// left over or of another time changes it.
type pageSum struct{ count, sum uint64 }

func (s *pageSum) add(term uint64)    { s.count, s.sum = s.count+1, s.sum+term }
func (s *pageSum) remove(term uint64) { s.count, s.sum = s.count-1, s.sum-term }

// pageTerm is what a row, which carries its checksum, adds to the sum. The row of a
// page carries the page's.
func pageTerm(key, row []byte) uint64 {
	h := sha256.New()
	h.Write(key)
	h.Write(row[:rowHeaderBytes])
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// pages remembers the term of each page and where it stands, so that a checkpoint
// knows the sum without reading what it does not change, and which files are waste.
type pages struct {
	sum   pageSum
	terms map[crdt.Pact]map[crdt.Offset]stood
	live  map[uint64]int64 // bytes of pages by file; 0 is the database
}

// stood is one page in a checkpoint.
type stood struct {
	term uint64
	file uint64
	size int
}

func newPages() *pages {
	return &pages{terms: map[crdt.Pact]map[crdt.Offset]stood{}, live: map[uint64]int64{}}
}

func (p *pages) set(name table.PageKey, term uint64, at place) {
	p.remove(name)
	of := p.terms[name.Pact]
	if of == nil {
		of = map[crdt.Offset]stood{}
		p.terms[name.Pact] = of
	}
	of[name.First] = stood{term, at.file, at.size}
	p.sum.add(term)
	p.live[at.file] += int64(at.size)
}

func (p *pages) remove(name table.PageKey) {
	if s, ok := p.terms[name.Pact][name.First]; ok {
		delete(p.terms[name.Pact], name.First)
		p.sum.remove(s.term)
		if p.live[s.file] -= int64(s.size); p.live[s.file] == 0 {
			delete(p.live, s.file)
		}
	}
}

// row takes in the row of a page.
func (p *pages) row(key, row []byte) error {
	name, ok := pageName(key)
	at, _, err := placeOf(key, row)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("%w: a page's key is malformed", ErrDamaged)
	}
	p.set(name, pageTerm(key, row), at)
	return nil
}

// placeOf reads the row of a page: where the page stands, or, in a row of an older
// format, the page itself, which aliases the row.
func placeOf(key, row []byte) (at place, inline []byte, err error) {
	value, err := open(key, row)
	if err != nil {
		return place{}, nil, err
	}
	if row[0] < pageFormat {
		return place{size: len(value)}, value, nil
	}
	at, err = readPlace(value)
	return at, nil, err
}

// pageOf returns the page that a row names, in memory if that is large enough. It may
// alias the row.
func pageOf(files *pageFiles, key, row, memory []byte) ([]byte, error) {
	at, inline, err := placeOf(key, row)
	if err != nil || at.file == 0 {
		return inline, err
	}
	data, err := files.read(key, at, memory)
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return data, err
}

// Page implements state.Source. It waits for nothing but a database that is being
// replaced.
func (s *Store) Page(name table.PageKey, index uint64) ([]byte, error) {
	s.reading.RLock()
	defer s.reading.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	ts, ok := s.stampOf(index)
	if !ok {
		return nil, state.ErrPageGone
	}
	data, err := readPage(s.db, s.files, name, ts)
	if err != nil && !errors.Is(err, state.ErrPageGone) {
		if _, ok := s.stampOf(index); !ok { // its file went meanwhile
			return nil, state.ErrPageGone
		}
		return nil, fmt.Errorf("hub store: page %d of pact %s: %w", name.First, name.Pact, err)
	}
	return data, err
}

func readPage(db *badger.DB, files *pageFiles, name table.PageKey, ts uint64) (data []byte, err error) {
	defer rescue(&err)
	txn := db.NewTransactionAt(ts, false)
	defer txn.Discard()
	key := pageKey(name)
	item, err := txn.Get(key)
	if errors.Is(err, badger.ErrKeyNotFound) {
		return nil, state.ErrPageGone
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	row, err := item.ValueCopy(nil)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return pageOf(files, key, row, nil)
}
