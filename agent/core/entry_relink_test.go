package core_test

import (
	"errors"
	"strconv"
	"strings"
	"time"

	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/connectors"
)

// smallTxStore is a store whose transactions fail above maxSmallTxRows rows.
type smallTxStore struct{ store.Store }

const maxSmallTxRows = 2000

type smallTx struct {
	store.Tx
	rows map[string]bool
}

func (n smallTxStore) Update(fn func(store.Tx) error) error {
	return n.Store.Update(func(tx store.Tx) error { return fn(smallTx{tx, map[string]bool{}}) })
}

func (t smallTx) Set(key, value []byte) error {
	return errors.Join(t.countRow(key), t.Tx.Set(key, value))
}
func (t smallTx) Delete(key []byte) error { return errors.Join(t.countRow(key), t.Tx.Delete(key)) }

func (t smallTx) countRow(key []byte) error {
	if t.rows[string(key)] = true; len(t.rows) > maxSmallTxRows {
		return store.ErrTooBig
	}
	return nil
}

// manyEntries is a number of entries whose links exceed one transaction of a smallTxStore.
const manyEntries = 1100

// addManyComments adds manyEntries comments, replacing the # in text with a serial number.
func (s *site) addManyComments(who string, key connectors.Key, text string) {
	for i := range manyEntries {
		_, err := s.sys.AddComment(who, key, strings.Replace(text, "#", strconv.Itoa(i), 1), false, time.Time{})
		s.w.must(err)
	}
}

// wantCommentsStillSync checks a record's number of comments, and that a new one is published.
func (s *site) wantCommentsStillSync(key connectors.Key, entries int) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	before := s.w.hub.head
	s.comment(key, "next")
	if emitted := s.w.hub.head - before; len(rec.Comments()) != entries || emitted < 2 || emitted > 3 || len(s.holds()) > 0 {
		s.w.t.Errorf("%s: %d comments, want %d; %d ops for the next, want 2 and at most one shadow digest; holds %v", s.name, len(rec.Comments()), entries, emitted, s.holds())
	}
}
