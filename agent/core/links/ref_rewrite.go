package links

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/effect"
	"github.com/entente-sync/entente/agent/core/fields"
	"github.com/entente-sync/entente/agent/core/refs"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store"
	"github.com/entente-sync/entente/agent/store/inbox"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/agent/store/table"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/pact"
	agentv1 "github.com/entente-sync/entente/proto/entente/agent/v1"
)

// Limits per step on the registers scanned and the references rewritten. Each reference costs the
// write of a whole shadow.
const (
	maxRefRewriteReads = 4096
	maxRefRewrites     = 8
)

// refRewrite is the state of a scan of a pact's registers for references to one record.
type refRewrite struct {
	Pact   crdt.Pact
	Record crdt.RecordID
	From   string // key of the next register; "" at the start
}

func (scan refRewrite) row() table.Row[*agentv1.RefRewrite] {
	return table.RefRewrites.At(string(scan.Pact), table.ID(scan.Record))
}

// startRefRewrite schedules rewriting all references to a record whose local key may have changed.
// Later steps do the work, since it may exceed one transaction.
func startRefRewrite(t *txn.Txn, p *pact.Pact, id crdt.RecordID) error {
	if !slices.ContainsFunc(p.RecordTypes(), func(t pact.RecordType) bool {
		return slices.ContainsFunc(t.Fields, func(f pact.Field) bool { return len(f.Refs()) > 0 })
	}) {
		return nil
	}
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	scan := refRewrite{Pact: p.Name, Record: id}
	return scan.row().Put(t.Tx, &agentv1.RefRewrite{From: scan.From})
}

// AdvanceRefRewrite processes one batch of the first pending rewrite of an active pact.
func AdvanceRefRewrite(t *txn.Txn) error {
	var scan refRewrite
	var p *pact.Pact
	err := table.RefRewrites.Range().Scan(t.Tx, func(key table.Key, m *agentv1.RefRewrite) error {
		scan = refRewrite{Pact: crdt.Pact(key.Text(0)), Record: key.ID(1), From: m.From}
		if p = t.Config.Pacts[scan.Pact]; p != nil {
			return store.ErrStop
		}
		return nil
	})
	if err != nil || p == nil {
		return err
	}
	t.AddEffect(effect.Wake{AtMillis: t.Now})
	found, next, err := nextRefsTo(t, p, scan)
	if err != nil {
		return err
	}
	for i := range found { // clear the shadow's version, so that the next read writes the field
		if err := fields.ReplaceVersion(t, found[i].Key, found[i].ID(), shadow.Version{}); err != nil {
			return err
		}
		if err := waits.EnqueueInAllSystems(t, found[i].Key); err != nil {
			return err
		}
	}
	if next == "" {
		return scan.row().Delete(t.Tx)
	}
	return scan.row().Put(t.Tx, &agentv1.RefRewrite{From: next})
}

// nextRefsTo returns the next references of a scan and the key at which it continues, or "" at its
// end.
func nextRefsTo(t *txn.Txn, p *pact.Pact, scan refRewrite) (found []crdt.Op, next string, err error) {
	var from []byte
	if scan.From != "" {
		from = []byte(scan.From)
	}
	reads := 0
	err = inbox.Scan(t.Tx, p.Name, from, func(key []byte, r crdt.Register) error {
		if reads++; reads > maxRefRewriteReads || len(found) == maxRefRewrites {
			next = string(key)
			return store.ErrStop
		}
		if f, ok := p.FieldForKey(r.Op.Key); ok && len(f.Refs()) > 0 {
			if v, ok := txn.ReadableValue(t, p, &r); ok && refs.Contains(f, v, scan.Record) {
				found = append(found, r.Op)
			}
		}
		return nil
	})
	return found, next, err
}
