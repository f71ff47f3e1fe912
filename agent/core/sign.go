package core

import (
	"fmt"
	"maps"
	"slices"

	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/sign"
)

// SignOps signs the ops that the steps of a transaction have emitted. It must be called after the
// last [Step] of every transaction, and may be called after each. The proofs are then committed with their ops, so an op that is
// sent again has the same bytes. cache, which may be nil, receives the signatures. On an error the
// caller must roll tx back.
//
// With the transaction of a [RowCache], Step leaves its flush to SignOps, so that new ops are encoded only once.
func SignOps(tx store.Tx, cfg *model.Config, cache *sign.Cache) error {
	rows := table.BufferOf(tx)
	if cfg.Keyring == nil {
		return rows.Flush()
	}
	for _, name := range slices.Sorted(maps.Keys(cfg.Pacts)) {
		o, err := outbox.Open(rows, name)
		if err == nil {
			err = o.SignNew(func(ops []crdt.Op) error { return cfg.Keyring.Sign(name, ops, cache) })
		}
		if err != nil {
			return fmt.Errorf("agent core: %w", err)
		}
	}
	return rows.Flush()
}

// RowCache lets the steps of consecutive transactions share their decoded rows; see [table.Cache].
type RowCache struct{ cache table.Cache }

// Update calls fn with a wrapper of tx for [Step] and [SignOps]. Nothing else may write to tx meanwhile.
func (c *RowCache) Update(tx store.Tx, nowMillis int64, fn func(store.Tx) error) error {
	return c.cache.Update(tx, nowMillis, func(rows *table.Buffer) error { return fn(rows) })
}
