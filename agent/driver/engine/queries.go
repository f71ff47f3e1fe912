package engine

import (
	"github.com/entente-sync/entente/agent/core"
	"github.com/entente-sync/entente/agent/core/event"
	"github.com/entente-sync/entente/agent/core/feed"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/wire"
)

// This compiles only if the hub reports as many incarnations in a handshake as the core expects.
var _ = [1]struct{}{}[event.MaxHandshakeAuthors-wire.MaxReportedAuthors]

// Queries implements the drivers' queries of the store.
type Queries struct{ DB store.Store }

// Incarnation implements uplink.Store.
func (r Queries) Incarnation() (uint64, error) {
	return store.Read(r.DB, txn.Incarnation)
}

// FeedCursor implements uplink.Store.
func (r Queries) FeedCursor(pact crdt.Pact) (crdt.Position, error) {
	return store.Read(r.DB, func(tx store.Tx) (crdt.Position, error) { return txn.Cursor(tx, pact) })
}

// Pending implements uplink.Store.
func (r Queries) Pending(pact crdt.Pact, from uint64, maxOps, maxBytes int) (after crdt.OpID, ops []crdt.Op, next uint64, err error) {
	var run outbox.Run
	err = r.DB.View(func(tx store.Tx) error {
		if allowed, err := maySend(tx, pact); err != nil || !allowed {
			return err
		}
		run, err = outbox.UnackedRun(tx, pact, from, maxOps, maxBytes, wire.OpBytes)
		return err
	})
	return run.After, run.Ops, run.Next, err
}

// maySend reports false during a reseed, which precedes all new ops, and in a superseded agent.
func maySend(tx store.Tx, pact crdt.Pact) (bool, error) {
	reseeding, err := feed.ReseedOpen(tx, pact)
	if err != nil {
		return false, err
	}
	supersededBy, err := txn.SupersededBy(tx)
	return !reseeding && supersededBy == 0, err
}

// NextReseed implements uplink.Store.
func (r Queries) NextReseed(pact crdt.Pact) (part feed.ReseedPart, open bool, err error) {
	err = r.DB.View(func(tx store.Tx) error {
		part, open, err = feed.NextReseedPart(tx, pact, wire.MaxBatchOps, wire.MaxBatchBytes, wire.OpBytes)
		return err
	})
	return part, open, err
}

// Cursor implements systemio.Cursors.
func (r Queries) Cursor(system string) (connectors.Cursor, error) {
	return store.Read(r.DB, func(tx store.Tx) (connectors.Cursor, error) { return core.SourceCursor(tx, system) })
}

// LastListing implements systemio.Cursors.
func (r Queries) LastListing(system string) (last model.Listing, err error) {
	err = r.DB.View(func(tx store.Tx) error {
		st, err := waits.LoadSystemState(tx, system)
		last = waits.LastListing(st)
		return err
	})
	return last, err
}

// LinkedKeys implements systemio.Links.
func (r Queries) LinkedKeys(system string, after connectors.Key, limit int) (keys []connectors.Key, err error) {
	err = r.DB.View(func(tx store.Tx) error {
		return shadow.Keys(tx, system, &after, store.Collect(&keys, limit))
	})
	return keys, err
}

// Synced implements systemio.Links.
func (r Queries) Synced(system string, keys []connectors.Key) ([]connectors.Key, error) {
	return store.Read(r.DB, func(tx store.Tx) ([]connectors.Key, error) { return core.SyncedKeys(tx, system, keys) })
}

// Unqueued implements systemio.Cursors.
func (r Queries) Unqueued(system string, keys []connectors.Key) ([]connectors.Key, error) {
	return store.Read(r.DB, func(tx store.Tx) ([]connectors.Key, error) { return waits.Unqueued(tx, system, keys) })
}

// Shadows implements systemio.Shadows for one system.
type Shadows struct {
	Engine *Engine
	System string
}

// ActiveKeys implements systemio.Shadows.
func (r Shadows) ActiveKeys(after connectors.Key, limit int) (keys []connectors.Key, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		return shadow.ActiveKeys(tx, r.System, after, store.Collect(&keys, limit))
	})
	return keys, err
}

// WithoutPendingDelete implements systemio.Shadows.
func (r Shadows) WithoutPendingDelete(keys []connectors.Key) (rest []connectors.Key, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		rest, err = waits.WithoutPendingDelete(tx, r.System, keys)
		return err
	})
	return rest, err
}

// SampleKeys implements systemio.Shadows.
func (r Shadows) SampleKeys() (keys []connectors.Key, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		keys, err = localfeed.SampleKeys(tx, r.System, model.SampleSize)
		return err
	})
	return keys, err
}

// Compare implements systemio.Shadows.
func (r Shadows) Compare(keys []connectors.Key, results []connectors.ReadResult) (s model.Sample, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		s, err = core.CompareSample(tx, r.Engine.Core(), r.Engine.config.Now().UnixMilli(), r.System, keys, results)
		return err
	})
	return s, err
}

// CountActive implements systemio.Shadows.
func (r Shadows) CountActive() (n int, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		linked, inactive, err := shadow.Count(tx, r.System)
		n = linked - inactive
		return err
	})
	return n, err
}

// GuardsDeletes implements systemio.Shadows.
func (r Shadows) GuardsDeletes() bool { return r.Engine.Core().GuardsDeletes(r.System) }

// GuardsEdits implements systemio.Shadows.
func (r Shadows) GuardsEdits() bool { return r.Engine.Core().GuardsEdits(r.System) }

// IsGuardReading implements systemio.Shadows.
func (r Shadows) IsGuardReading() (reading bool, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		reading, err = waits.IsGuardReading(tx, r.System)
		return err
	})
	return reading, err
}

// Recovery implements systemio.Shadows.
func (r Shadows) Recovery() (model.Recovery, error) {
	return store.Read(r.Engine.config.Store, func(tx store.Tx) (model.Recovery, error) {
		return core.Query(tx, r.Engine.Core(), r.System, links.RecoveryOf)
	})
}

// Position implements systemio.Shadows.
func (r Shadows) Position() (model.Position, error) {
	return store.Read(r.Engine.config.Store, func(tx store.Tx) (model.Position, error) {
		return core.Query(tx, r.Engine.Core(), r.System, links.CurrentPosition)
	})
}

// IsCheckingRestore implements systemio.Shadows.
func (r Shadows) IsCheckingRestore() (checking bool, err error) {
	err = r.Engine.View(func(tx store.Tx) error {
		since, err := waits.RestoreCheckStart(tx, r.System)
		checking = since != 0
		return err
	})
	return checking, err
}
