package links

import (
	"bytes"
	"slices"

	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/wait"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// This file writes the references to a shared record again after a merge or an unmerge, which may give the record another local
// key. A merge joins two shared records that describe the same thing, such as two contacts for one person, and an unmerge
// undoes that. The references keep their value in the pact, so nothing else would cause a write. It finds the references by
// scanning the pact's local feed, over several steps.

// Limits per step on the registers scanned and the references rewritten. Each reference costs the
// write of a whole shadow.
const (
	maxRefRewriteReads = 4096
	maxRefRewrites     = 8
)

// startRefRewrite schedules rewriting all references to a record whose local key may have changed.
// Later steps do the work, since it may exceed one transaction.
func startRefRewrite(t *txn.Txn, p *pact.Pact, id crdt.RecordID) error {
	// A pact without reference fields has nothing to rewrite.
	if !slices.ContainsFunc(p.RecordTypes(), func(t pact.RecordType) bool {
		return slices.ContainsFunc(t.Fields, func(f pact.Field) bool { return len(f.Refs()) > 0 })
	}) {
		return nil
	}
	t.WakeAt(t.Now)
	return wait.OfPact(p.Name, wait.Rewritten).At(0, wait.Register(plan.RegisterKey(p, id, ""))).Put(t.Tx, nil)
}

// AdvanceRefRewrite processes one batch of the first pending rewrite of an active pact.
func AdvanceRefRewrite(t *txn.Txn) error {
	for _, name := range lists.SortedKeys(t.Config.Pacts) {
		first, err := wait.OfPact(name, wait.Rewritten).First(t.Tx, 1)
		if err != nil {
			return err
		}
		if len(first) > 0 {
			return rewriteRefs(t, t.Config.Pacts[name], first[0])
		}
	}
	return nil
}

// rewriteRefs continues the scan that the wait w stands for. It enqueues the records that refer to w's record, and then stores
// how far the scan has come, or deletes w at the end.
func rewriteRefs(t *txn.Txn, p *pact.Pact, w wait.Wait) error {
	t.WakeAt(t.Now)
	var found []crdt.Op
	var next []byte // where to continue; nil at the end
	id, reads := w.Register(p.Name).Record, 0
	err := localfeed.Scan(t.Tx, p.Name, w.Cursor, func(key []byte, r crdt.Register) error {
		if reads++; reads > maxRefRewriteReads || len(found) == maxRefRewrites {
			next = bytes.Clone(key)
			return store.ErrStop
		}
		if f, ok := p.FieldForKey(r.Op.Key); ok && len(f.Refs()) > 0 {
			if v, ok := txn.ReadableValue(t, p, &r); ok && refs.Contains(f, v, id) {
				found = append(found, r.Op)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	// Clear the version in each referring shadow, so that the field is written after the next read.
	for i := range found {
		if err := fields.ReplaceVersion(t, found[i].Key, found[i].ID(), shadow.Version{}); err != nil {
			return err
		}
		if err := waits.EnqueueInAllSystems(t, found[i].Key); err != nil {
			return err
		}
	}
	row := wait.OfPact(p.Name, wait.Rewritten).At(0, w.Subject)
	if next == nil {
		return row.Delete(t.Tx)
	}
	return row.Put(t.Tx, &agentv1.Wait{Cursor: next})
}
