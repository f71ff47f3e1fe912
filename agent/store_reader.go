package agent

import (
	"slices"

	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/children"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/hubsync"
	"github.com/entente-sync/entente/agent/core/queue"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/driver/engine"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// This compiles only if the hub reports as many incarnations in a handshake as the core expects.
var _ = [1]struct{}{}[event.MaxHandshakeAuthors-wire.MaxReportedAuthors]

// storeReader implements the drivers' queries of the store.
type storeReader struct{ store store.Store }

// Incarnation implements uplink.Store.
func (r storeReader) Incarnation() (n uint64, err error) {
	err = r.store.View(func(tx store.Tx) error {
		n, err = txn.Incarnation(tx)
		return err
	})
	return n, err
}

// FeedCursor implements uplink.Store.
func (r storeReader) FeedCursor(pact crdt.Pact) (at crdt.Position, err error) {
	err = r.store.View(func(tx store.Tx) error {
		feed, err := inbox.GetFeed(tx, pact)
		at = feed.Cursor()
		return err
	})
	return at, err
}

// Pending implements uplink.Store. It returns only consecutive ops, because a batch
// names a single predecessor.
func (r storeReader) Pending(pact crdt.Pact, from uint64, maxOps, maxBytes int) (after crdt.OpID, ops []crdt.Op, next uint64, err error) {
	err = r.store.View(func(tx store.Tx) error {
		reseeding, err := hubsync.ReseedOpen(tx, pact)
		if err != nil {
			return err
		}
		supersededBy, err := txn.SupersededBy(tx)
		if err != nil {
			return err
		}
		if reseeding || supersededBy != 0 {
			return nil // a reseed precedes all new ops, and a superseded agent sends none
		}
		entries, err := outbox.Unacked(tx, pact, from, maxOps)
		ops = slices.Grow(ops, len(entries))
		bytes := 0
		for i := range entries {
			e := &entries[i]
			bytes += wire.OpBytes(&e.Op)
			if i > 0 && (bytes > maxBytes || e.After != ops[i-1].ID()) {
				break
			}
			if i == 0 {
				after = e.After
			}
			ops, next = append(ops, e.Op), e.Position+1
		}
		return err
	})
	return after, ops, next, err
}

// NextReseed implements uplink.Store.
func (r storeReader) NextReseed(pact crdt.Pact) (part hubsync.ReseedPart, open bool, err error) {
	err = r.store.View(func(tx store.Tx) error {
		part, open, err = hubsync.NextReseedPart(tx, pact, wire.MaxBatchOps, wire.MaxBatchBytes, wire.OpBytes)
		return err
	})
	return part, open, err
}

// Cursor implements poller.Cursors.
func (r storeReader) Cursor(system string) (c connectors.Cursor, err error) {
	err = r.store.View(func(tx store.Tx) error {
		c, err = core.SourceCursor(tx, system)
		return err
	})
	return c, err
}

// Unqueued implements poller.Cursors.
func (r storeReader) Unqueued(system string, keys []connectors.Key) (unqueued []connectors.Key, err error) {
	err = r.store.View(func(tx store.Tx) error {
		unqueued, err = queue.Unqueued(tx, system, keys)
		return err
	})
	return unqueued, err
}

// attachmentReader looks up attachments under the active bindings.
type attachmentReader struct{ engine *engine.Engine }

// LookupAttachment implements transfer.Store.
func (r attachmentReader) LookupAttachment(entry crdt.Key, site crdt.Site) (at children.AttachmentLocation, ok bool, err error) {
	err = r.engine.View(func(tx store.Tx) error {
		at, ok, err = children.LocateAttachment(tx, r.engine.Core(), entry, site)
		return err
	})
	return at, ok, err
}
