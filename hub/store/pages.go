package store

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/hub/state"
	"github.com/entente-sync/entente/hub/state/table"
	"github.com/entente-sync/entente/hub/store/pagefile"
)

// rowSum is an order-independent checksum of a set of rows. It detects missing, extra and stale
// rows.
type rowSum struct{ count, sum uint64 }

func (s *rowSum) add(hash uint64)    { s.count, s.sum = s.count+1, s.sum+hash }
func (s *rowSum) remove(hash uint64) { s.count, s.sum = s.count-1, s.sum-hash }

// Errors for a rowSum that differs from the one in the meta row.
var (
	errPageSum    = fmt.Errorf("%w: pages are missing, extra or stale", ErrDamaged)
	errHistorySum = fmt.Errorf("%w: history rows are missing, extra or stale", ErrDamaged)
)

// rowHash returns a row's contribution to a rowSum. It hashes the key and the row's checksum, which
// for a page row also covers the page's checksum.
func rowHash(key, row []byte) uint64 {
	h := sha256.New()
	h.Write(key)
	h.Write(row[:rowHeaderBytes])
	return binary.BigEndian.Uint64(h.Sum(nil))
}

// pageIndex tracks the hash and the file of every page. It lets a checkpoint update the sum without
// reading unchanged rows, and find unused files.
type pageIndex struct {
	sum       rowSum
	byPact    map[crdt.Pact]map[crdt.Offset]pageEntry
	liveBytes map[uint64]int64 // by file number
}

type pageEntry struct {
	hash uint64
	file uint64
	size int
}

func newPageIndex() *pageIndex {
	return &pageIndex{byPact: map[crdt.Pact]map[crdt.Offset]pageEntry{}, liveBytes: map[uint64]int64{}}
}

func (p *pageIndex) set(name table.PageKey, hash uint64, loc pagefile.Location) {
	p.remove(name)
	entries := p.byPact[name.Pact]
	if entries == nil {
		entries = map[crdt.Offset]pageEntry{}
		p.byPact[name.Pact] = entries
	}
	entries[name.First] = pageEntry{hash, loc.File, loc.Size}
	p.sum.add(hash)
	p.liveBytes[loc.File] += int64(loc.Size)
}

func (p *pageIndex) remove(name table.PageKey) {
	if e, ok := p.byPact[name.Pact][name.First]; ok {
		delete(p.byPact[name.Pact], name.First)
		p.sum.remove(e.hash)
		if p.liveBytes[e.file] -= int64(e.size); p.liveBytes[e.file] == 0 {
			delete(p.liveBytes, e.file)
		}
	}
}

// addRow adds the page that a row points to.
func (p *pageIndex) addRow(key, row []byte) error {
	name, ok := parsePageKey(key)
	loc, err := locationOf(key, row)
	if err != nil {
		return err
	}
	if !ok {
		return fmt.Errorf("%w: malformed page key", ErrDamaged)
	}
	p.set(name, rowHash(key, row), loc)
	return nil
}

// locationOf decodes a page row.
func locationOf(key, row []byte) (pagefile.Location, error) {
	value, err := openRow(key, row)
	if err != nil {
		return pagefile.Location{}, err
	}
	loc, err := pagefile.ParseLocation(value)
	return loc, classify(err)
}

// pageOf reads the page that a row points to, into buf if that is large enough.
func pageOf(files *pagefile.Set, key, row, buf []byte) ([]byte, error) {
	loc, err := locationOf(key, row)
	if err != nil {
		return nil, err
	}
	data, err := files.Read(key, loc, buf)
	switch {
	case errors.Is(err, pagefile.ErrCorrupt):
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	case errors.Is(err, pagefile.ErrNewer):
		return nil, fmt.Errorf("%w: %w", ErrNewer, err)
	}
	return data, err
}

// Page implements state.Source. It blocks only while the database is being replaced.
func (s *Store) Page(name table.PageKey, index uint64) ([]byte, error) {
	s.swapMu.RLock()
	defer s.swapMu.RUnlock()
	if s.db == nil {
		return nil, ErrClosed
	}
	ts, ok := s.timestampOf(index)
	if !ok {
		return nil, state.ErrPageGone
	}
	data, err := readPage(s.db, s.files, name, ts)
	if err != nil && !errors.Is(err, state.ErrPageGone) {
		if _, ok := s.timestampOf(index); !ok { // the checkpoint expired and its file was deleted meanwhile
			return nil, state.ErrPageGone
		}
		return nil, fmt.Errorf("hub store: page %d of pact %s: %w", name.First, name.Pact, err)
	}
	return data, err
}

func readPage(db *badger.DB, files *pagefile.Set, name table.PageKey, ts uint64) (data []byte, err error) {
	defer recoverDamage(&err)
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
