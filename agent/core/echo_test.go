package core_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt/value"
)

// recordRows returns the stored bytes of all records.
func (s *site) recordRows() (rows [][]byte) {
	s.view(func(tx store.Tx) error {
		return table.Records.Range().Keys(tx, func(key table.Key) error {
			row, _, err := tx.Get(key)
			rows = append(rows, row)
			return err
		})
	})
	return rows
}

// An edit comes with a shadow digest of its link. The hub's echo of both must not write the record's row again.
func TestEchoOfAnEditWithAShadowDigestWritesNoRecord(t *testing.T) {
	t.Parallel()
	w, acme, globex, a, b := newSharedTicket(t, nil)
	acme.edit(a, "title", "lamp")
	for acme.list(); acme.work(); {
	}
	var batch []outbox.Entry
	var feed localfeed.Feed
	acme.view(func(tx store.Tx) (err error) {
		if feed, err = localfeed.GetFeed(tx, "ops"); err != nil {
			return err
		}
		batch, err = outbox.Unacked(tx, "ops", 0, 10)
		return err
	})
	if len(batch) < 2 || !slices.ContainsFunc(batch, func(e outbox.Entry) bool { return model.IsShadowDigestOp(&e.Op) }) {
		t.Fatalf("%d ops, want the edit and a shadow digest", len(batch))
	}
	acked := event.Acked{NowMillis: acme.clock(), HubMillis: w.now, Pact: "ops", Epoch: w.hub.epoch}
	for _, e := range batch {
		acked.Results = append(acked.Results, w.hub.publish(e, w.now))
	}

	before := acme.recordRows()
	acme.step(acked)
	acme.step(w.hub.feed("ops", feed.Cursor(), 10, acme.clock()))
	if !slices.EqualFunc(acme.recordRows(), before, bytes.Equal) {
		t.Error("the echo has written the record's row")
	}
	w.runUntilIdle()
	if got, _ := globex.sys.Get(b); !got.Fields["title"].Equal(value.Text("lamp")) || acme.hasPendingWork() {
		t.Errorf("globex has the title %v", got.Fields["title"])
	}
}
