package record

import (
	"slices"

	"github.com/entente-sync/entente/agent/core/intents"
	"github.com/entente-sync/entente/agent/core/model"
	"github.com/entente-sync/entente/agent/core/plan"
	"github.com/entente-sync/entente/agent/core/txn"
	"github.com/entente-sync/entente/agent/store/shadow"
	"github.com/entente-sync/entente/connectors"
	"github.com/entente-sync/entente/crdt"
	"github.com/entente-sync/entente/proto/platform/lists"
)

// What arrived through one sync leaves through another only if the setup says so. The evidence is what the agent has
// stored about its own writes for the other sync: links, shadows and intents, and the traces of links that have ended.
// Neither a partner nor a user can forge that.

// LoadOrigin sets rc.Origin for rc.Rec.
func LoadOrigin(t *txn.Txn, rc *plan.Context) error {
	stored, err := loadTraces(t, rc)
	if err != nil {
		return err
	}
	named := slices.Contains(stored.SharedIn, rc.Sys.Source.PactID)
	for i := range stored.Traces {
		addTrace(t, rc, &stored.Traces[i], named)
	}
	if len(stored.Traces) == 0 && !named {
		if rc.Origin.InDoubt, err = isInDoubt(t, rc); err != nil {
			return err
		}
	}
	return addNeighbors(t, rc, stored.Traces)
}

// addNeighbors adds the links that rc.Rec has in other syncs to rc.Origin. An ended sync keeps its links until it is removed, but its traces
// stand for them.
func addNeighbors(t *txn.Txn, rc *plan.Context, traces []shadow.Trace) error {
	o := &rc.Origin
	for _, n := range rc.Sys.Neighbors {
		if slices.ContainsFunc(traces, func(trace shadow.Trace) bool {
			return trace.Retired && trace.Pact == n.Pact && t.Config.Pacts[n.Pact] == nil
		}) {
			continue
		}
		link, err := loadNeighborLink(t, rc, n)
		if err != nil {
			return err
		}
		if replaced, err := isPredecessor(t, rc, &link); err != nil {
			return err
		} else if replaced {
			continue
		}
		if !link.ID.IsZero() {
			o.Links = append(o.Links, link)
		}
		if n.Passes {
			continue
		}
		o.Entries = append(o.Entries, addedEntries(t, rc, &link)...)
		values := writtenValues(&link)
		arrived, err := hasArrived(t, &link, rc, len(values) > 0)
		if err != nil {
			return err
		}
		if o.Values = append(o.Values, values...); arrived {
			o.Source, o.KeptApart = n.Pact, n.KeptApart
		}
		o.Undecided = o.Undecided || n.Undecided && len(values) > 0
		if link.Shadow != nil && !link.Shadow.State().IsOutOfScope() && n.Role == model.RoleProvider && rc.Sys.Role == model.RoleProvider {
			o.Customer = n.Pact
		}
	}
	return nil
}

// isPredecessor reports whether l is the link of an ended sync that this one adopts.
func isPredecessor(t *txn.Txn, rc *plan.Context, l *plan.NeighborLink) (bool, error) {
	if l.Shadow == nil || t.PactOf(l.System) != nil || rc.Sys.Lineage.IsAlone() {
		return false, nil
	}
	f, err := rc.Sys.Lineage.ByKey(rc.Rec.Key).Load(t.Tx)
	return f.Record == l.Shadow.Shared(), err
}

func loadNeighborLink(t *txn.Txn, rc *plan.Context, n model.Neighbor) (plan.NeighborLink, error) {
	link := plan.NeighborLink{Neighbor: n}
	id, linked, err := t.RecordByKey(n.System, rc.Rec.Key)
	if err != nil {
		return link, err
	}
	if !linked {
		if !n.Apart { // otherwise the key may be another record's
			link.ID, _, err = shadow.UnlinkedFrom(t.Tx, n.System, rc.Rec.Key)
		}
		return link, err
	}
	sh, err := t.LoadShadow(n.System, id)
	if err != nil || sh == nil {
		return link, err
	}
	if created := model.Millis(rc.Rec.Created); sh.Created != created && (n.Apart || sh.Created != 0 && created != 0) {
		return link, nil // another record with the same key
	}
	link.ID, link.Shadow = id, sh
	link.Write, err = intents.Load(t, n.System, id)
	return link, err
}

// addedEntries returns Origin.Entries for one neighbor. Its copies look like a user's entries if it has another account.
func addedEntries(t *txn.Txn, rc *plan.Context, l *plan.NeighborLink) (fields []string) {
	b := t.BindingOf(l.System) // nil if it is stopped
	for _, c := range connectors.StandardCollections() {
		adds := b == nil || slices.ContainsFunc(b.Collections(), func(r model.CollectionRule) bool { return r.Collection() == c && r.Receives() })
		if _, isRead := rc.Rec.Fields[model.EntriesField(c)]; isRead && adds && !l.ID.IsZero() {
			fields = append(fields, model.EntriesField(c))
		}
	}
	return fields
}

// writtenValues returns the local values that the agent has written for the neighbor, or is writing.
func writtenValues(l *plan.NeighborLink) (values []model.Tuple) {
	if l.Shadow == nil {
		return nil
	}
	for _, f := range l.Shadow.Fields.All() {
		if f.WroteMillis != 0 {
			values = append(values, f.Observed.Tuple())
		}
	}
	if l.Write != nil {
		for _, f := range l.Write.Fields.All() {
			values = append(values, f.Writes)
		}
	}
	return values
}

// hasArrived reports whether the record came from the neighbor's partner, or has one of its values, which may be the
// reason why it matches here. The developers behind a desk create no ticket, and select none.
func hasArrived(t *txn.Txn, l *plan.NeighborLink, rc *plan.Context, wrote bool) (bool, error) {
	if l.Role == model.RoleDesk {
		return false, nil
	}
	p := t.PactOf(l.System)
	if wrote || p == nil {
		return wrote, nil
	}
	// The record may not be linked yet, or the store may have been lost.
	if id, ok := t.CorrelatedID(p, rc.Rec.Correlation); ok {
		life, err := t.Life(p, id)
		return !life.IsZero(), err
	}
	if !l.ID.IsZero() || !rc.Rec.CreatedBy.Self {
		return rc.Rec.CreatedBy.Self && l.ID != t.RecordID(l.System, rc.Rec.Key), nil
	}
	open, err := intents.List(t.Tx, l.System)
	return !rc.Sys.Capabilities.Correlation && slices.ContainsFunc(open, func(in *plan.Intent) bool { return in.Kind == connectors.WriteCreate }), err
}

// SendsDelete reports whether the deletion of rc.Rec is sent. It is not if the agent has deleted the record for a sync
// that does not pass that on.
func SendsDelete(t *txn.Txn, rc *plan.Context) (bool, error) {
	for _, l := range rc.Origin.Links {
		p := t.PactOf(l.System)
		if l.Passes || p == nil || l.Shadow == nil {
			continue
		}
		life, err := t.Life(p, l.ID)
		if err != nil {
			return false, err
		}
		state, _ := crdt.DecodeLifecycle(life.Op.Value) // one that is unreadable has deleted nothing
		if sentFromHere := t.IsOwnAuthor(life.Op.Author) && life.Op.Binding == t.BindingOf(l.System).Revision(); state.Deleted && !sentFromHere {
			return false, nil
		}
	}
	if rc.Shadow != nil && rc.Sys.RestoresDeletes && rc.Sys.WithinCompany && rc.Pact.MayDelete(t.Config.Site) {
		return isOnlyCopy(t, rc) // such as a row that a CRM has rejected, which must not come back
	}
	return t.Config.SendsDeletes(rc.System), nil
}

// isOnlyCopy reports whether no other system of the agent has the record of rc, or may be creating it.
func isOnlyCopy(t *txn.Txn, rc *plan.Context) (bool, error) {
	others := lists.Without(t.SystemsFor(rc.Pact.Name, rc.Pact.Record), func(system string) bool { return system == rc.System })
	for _, system := range others {
		sh, err := t.LoadShadow(system, rc.Shadow.ID)
		if err != nil {
			return false, err
		}
		isWriting, err := intents.WriteOpen(t.Tx, system, rc.Shadow.ID)
		if err != nil {
			return false, err
		}
		if sh != nil || isWriting {
			return false, nil
		}
	}
	return len(others) > 0, nil // a system whose rules have an error is not configured, but keeps its records
}

// Copies returns the local keys of the entries that the agent has added for other syncs. The value is true for those
// that may be passed on.
func Copies(t *txn.Txn, rc *plan.Context, collection connectors.Collection) (map[string]bool, error) {
	o := &rc.Origin
	if len(o.Links)+len(o.TracedEntries) == 0 {
		return nil, nil
	}
	copies := map[string]bool{}
	for i := range rc.Rec.Children[collection] {
		key := rc.Rec.Children[collection][i].Key
		if passes, traced := o.TracedEntries[plan.EntryFingerprint(collection, key)]; traced {
			copies[key] = passes
		}
	}
	for _, l := range o.Links {
		entries, err := shadow.EntryLinks(t.Tx, l.System, l.ID, collection)
		if err != nil {
			return nil, err
		}
		for key, entry := range entries {
			if !entry.CreatedHere {
				copies[key] = l.Passes
			}
		}
	}
	return copies, nil
}
