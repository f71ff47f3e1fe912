package core_test

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/entente-sync/entente/agent/core/model"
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

func TestLargeCollectionIsRelinkedInBatches(t *testing.T) {
	for _, change := range []string{"moved", "recreated", "released", "discarded"} {
		t.Run(change, func(t *testing.T) {
			w, acme, _ := newKeyedWorld(t, 1, nil)
			w.sites = w.sites[:1]
			a := acme.createRecord("k1", "old")
			w.runUntilIdle()
			backup := acme.sys.Snapshot()
			acme.addManyComments("jane", a, "#")
			w.runUntilIdle()
			acme.store = smallTxStore{acme.store}
			before := w.hub.head
			switch change {
			case "moved":
				var err error
				a, err = acme.sys.Move(a)
				w.must(err)
			case "recreated":
				w.must(acme.sys.Delete(a))
				a = acme.createRecord("k1", "old")
				acme.addManyComments("jane", a, "#")
			default:
				acme.sys.Restore(backup)
				acme.observe(a)
				acme.addManyComments("jane", a, "#")
				acme.resolveBrake(model.BrakeRestored, change == "discarded")
			}
			w.runUntilIdle()
			if emitted := w.hub.head - before; emitted > 10 {
				t.Errorf("%d ops: entries were emitted again", emitted)
			}
			acme.wantCommentsStillSync(a, manyEntries)
		})
	}
}

// acme's system already has copies of globex's comments that the store has no links for. They are
// matched instead of added again.
func TestManyOwnCopiesAreMatchedInBatches(t *testing.T) {
	w, acme, globex, a, b := newSharedTicket(t, nil)
	globex.comment(b, "#")
	rec, _ := acme.sys.Get(a)
	globex.addManyComments("jane", b, "#")
	w.sites = []*site{globex}
	w.runUntilIdle()
	for acme.feed() {
		continue
	}
	acme.addManyComments(rec.Comments()[0].Author.Name, a, rec.Comments()[0].Body)
	acme.store, w.sites = smallTxStore{acme.store}, []*site{acme, globex}
	w.runUntilIdle()
	acme.wantCommentsStillSync(a, manyEntries+1)
	globex.wantCommentsStillSync(b, manyEntries+2)
}

// wantCommentsStillSync checks a record's number of comments, and that a new one is published.
func (s *site) wantCommentsStillSync(key connectors.Key, entries int) {
	s.w.t.Helper()
	rec, _ := s.sys.Get(key)
	before := s.w.hub.head
	s.comment(key, "next")
	if emitted := s.w.hub.head - before; len(rec.Comments()) != entries || emitted < 2 || emitted > 3 || len(s.holds()) > 0 {
		s.w.t.Errorf("%s: %d comments, want %d; %d ops for the next, want 2 and at most one checkpoint; holds %v", s.name, len(rec.Comments()), entries, emitted, s.holds())
	}
}
