package erasure

import (
	"cmp"
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/links"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/core/waits"
	"github.com/entente-sync/entente/agent/store/localfeed"
	"github.com/entente-sync/entente/agent/store/outbox"
	"github.com/entente-sync/entente/agent/store/pactrows"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/crdt/value"
)

// This file ends the links of an erased record. Each link is replaced by a copy, which remembers the local record until it is
// deleted or an operator keeps it. Until then, the copy is open. The copies are also published in the link register, so that a
// lost store can recover them.

// systemsOf returns the systems for which the store may have rows of a record. Systems without a binding count too, because
// their rows stay in the store. It returns nil for an entry.
func systemsOf(t *txn.Txn, key crdt.Key) ([]string, error) {
	if isEntry(key) {
		return nil, nil
	}
	known, err := pactrows.SystemsOf(t.Tx, key.Pact)
	known = slices.DeleteFunc(known, func(system string) bool { return t.PactOf(system) != nil })
	return append(known, t.SystemsForKey(key)...), err
}

// unlinkAll removes the record's shadows, intents and holds in all systems, and adds a copy for each link. creating is true if
// a create of the record has an unknown result. The intent of that create stays, because the create may add another copy.
func (e *erasure) unlinkAll(t *txn.Txn) (creating bool, err error) {
	systems, err := systemsOf(t, e.key)
	if err != nil {
		return false, err
	}
	for _, system := range systems {
		in, err := intents.Load(t, system, e.key.Record)
		if err != nil {
			return false, err
		}
		if in != nil && in.Kind == connectors.WriteCreate && in.Key == "" && t.PactOf(system) != nil {
			creating = true
		} else if err := dropIntent(t, system, in); err != nil {
			return false, err
		}
		if err := e.unlink(t, system); err != nil {
			return false, err
		}
	}
	return creating, nil
}

// dropIntent deletes the intent in, which may be nil. The result of a write in flight is then ignored, so the write is taken
// off the system's count of calls in flight now.
func dropIntent(t *txn.Txn, system string, in *plan.Intent) error {
	if in == nil {
		return nil
	}
	if in.State == plan.IntentInFlight && t.PactOf(system) != nil {
		if err := waits.AddInFlight(t, system, model.CallWrite, -1); err != nil {
			return err
		}
	}
	return intents.Delete(t, system, in)
}

// unlink closes the record's holds in one system, and replaces its link and shadow by a copy. If the store has neither a link
// nor a copy in that system, it looks for copies in the link register.
func (e *erasure) unlink(t *txn.Txn, system string) error {
	id := e.key.Record
	held, err := waits.HoldsOfRecord(t.Tx, system, id)
	if err != nil {
		return err
	}
	for _, h := range held {
		if err := waits.CloseHold(t, system, id, h.Field); err != nil {
			return err
		}
	}
	sh, err := t.LoadShadow(system, id)
	if err != nil {
		return err
	}
	if sh == nil {
		if len(e.copiesIn(system)) > 0 {
			return nil
		}
		return e.restoreCopies(t, system)
	}
	c, err := e.copyOf(t, system, sh, held)
	if err != nil {
		return err
	}
	// A record that was deleted here must stay away in the next sync, if another system has kept it.
	if sh.State().IsDetached() && isExpiry(t, e.tombstones) {
		if err := pactrows.PutFormerKey(t.Tx, system, sh, shadow.Former{Record: id, State: shadow.FormerPaused, EndedMillis: t.Now}); err != nil {
			return err
		}
	}
	if err := localfeed.DeleteShadow(t.Tx, system, id); err != nil {
		return err
	}
	if err := shadow.Unlink(t.Tx, system, sh); err != nil {
		return err
	}
	if t.PactOf(system) != nil {
		if err := links.StopSyncing(t, system, id); err != nil {
			return err
		}
	}
	if isExpiry(t, e.tombstones) {
		if err := settleExpired(t, c, sh.State()); err != nil {
			return err
		}
	}
	return e.putCopy(t, c)
}

// copyOf returns the copy that replaces the link sh. held has the holds of the linked record.
func (e *erasure) copyOf(t *txn.Txn, system string, sh *shadow.Record, held []model.Hold) (*localCopy, error) {
	c := newCopy(t, system, sh.Key)
	c.Number, c.CreatedMillis, c.KeySpace, c.Exempt = sh.Number, sh.Created, sh.KeySpace, sh.Exempt
	// Linked is true if the local key certainly still names the linked record. That is not so if the local record was deleted
	// (the link is detached), or if a hold says that another record has taken its key.
	c.Linked = !sh.State().IsDetached() &&
		!slices.ContainsFunc(held, func(h model.Hold) bool { return h.Code == model.CodeKeyReused || h.Code == model.CodeReplaced })
	pending, err := t.PendingEntriesOf(e.key)
	hasHeldEdit := slices.ContainsFunc(held, func(h model.Hold) bool { return h.Outgoing })
	hasUnsentEdit := slices.ContainsFunc(pending, func(p *outbox.Entry) bool { return !p.Op.Key.Field.Reserved() })
	// Synced is true if the local record was syncing, and had no edit that had yet to reach the hub. Reserved fields have the
	// agent's own registers, and no user's edits.
	c.Synced = c.Linked && sh.State() == shadow.Synced && !hasHeldEdit && !hasUnsentEdit
	for _, f := range sh.Fields.All() {
		c.WroteMillis = max(c.WroteMillis, f.WroteMillis)
	}
	return c, err
}

func (e *erasure) linkKey(t *txn.Txn, system string) crdt.Key {
	return e.key.Sibling(crdt.LinkField(t.Config.Site, system))
}

// publishCopies overwrites a system's link register, including its shadow digest, with the list of the system's copies. A
// rebuilt store learns the copies from that list. Each element is [hash of the key, key, creation time, state, time of closing,
// released]. The key is empty unless the copy is open, because a key may be personal data.
func (e *erasure) publishCopies(t *txn.Txn, system string) error {
	var all []value.Value
	for _, c := range e.copiesIn(system) {
		key, state := "", stateOf(c)
		if state.IsOpen() {
			key, state = c.Key, model.CopyPending
		}
		all = append(all, value.List(
			value.Bytes(c.KeyHash), value.Text(key), value.Int(c.CreatedMillis), value.Int(int64(state)), value.Int(c.ClosedMillis), value.Bool(c.Released)))
	}
	// If the register was never written and there are no copies, there is nothing to overwrite or to publish.
	if id, err := txn.DesiredID(t, e.linkKey(t, system)); err != nil || id.IsZero() && len(all) == 0 {
		return err
	}
	return setRegister(t, e.linkKey(t, system), value.Map(map[string]value.Value{"copies": value.List(all...)}))
}

// restoreCopies adds the copies that the link register of a system names. The store has no link for such a copy if the store
// was lost or is stale, or if an operator or a merge has unlinked the local record.
func (e *erasure) restoreCopies(t *txn.Txn, system string) error {
	r, err := t.DesiredRegister(e.linkKey(t, system))
	if err != nil {
		return err
	}
	// v is null unless this agent has sealed the register.
	v, _ := t.LinkKey().Open(&r.Op)
	// The register has either the ordinary link from before the erasure, or the list that publishCopies has written. A key that
	// is linked to another record by now is no copy.
	if key := model.ParseLink(v).Key; key != "" {
		if _, taken, err := t.RecordByKey(system, key); err != nil || taken {
			return err
		}
		return e.restoreCopy(t, newCopy(t, system, key))
	}
	all, _ := v.Get("copies")
	for i := range all.Len() {
		c := all.At(i)
		err := e.restoreCopy(t, &localCopy{
			System: system, KeyHash: c.At(0).AsBytes(), Key: c.At(1).AsText(), CreatedMillis: c.At(2).AsInt(),
			State: uint32(c.At(3).AsInt()), ClosedMillis: c.At(4).AsInt(), Released: c.At(5).AsBool(),
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// restoreCopy adds the copy c from a link register. If the store already has that copy, c replaces it only if c was closed
// later.
func (e *erasure) restoreCopy(t *txn.Txn, c *localCopy) error {
	known := e.find(c.System, hashOf(c))
	if known == nil {
		return e.putCopy(t, c)
	}
	if c.ClosedMillis <= known.ClosedMillis {
		return nil
	}
	// A closed copy is published without its local key, but the purge needs the key.
	c.Key = cmp.Or(c.Key, known.Key)
	if err := waits.CloseHold(t, c.System, hashOf(c), ""); err != nil {
		return err
	}
	return e.putCopy(t, c)
}
